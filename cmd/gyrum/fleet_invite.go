package main

import (
	"cmp"
	"context"
	"net/url"
	"time"

	"gyrum.ai/app/fleet/fleetplan"
	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/fleet/publish"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
)

// inviteFlags say what an invitation allows.
type inviteFlags struct {
	valid    time.Duration
	replace  bool
	count    int
	identity string
}

// newInvitation creates an invitation for a host or a pool and registers it at the hub.
func (p *program) newInvitation(ctx context.Context, c *operator.Client, key, name, signers string, o inviteFlags) (*invite.Invite, error) {
	_, err := fleetplan.PoolStates(ctx, c, name)
	isPool := err == nil
	switch {
	case err != nil && !fleetplan.NotFound(err):
		return nil, err
	case !isPool && o.count != 0:
		return nil, usage("--count is for pools, and the hub has no pool %s; add pool to its host record and run gyrum fleet publish", name)
	case isPool && (o.count < 1 || o.replace):
		return nil, usage("%s is a pool: say with --count how many machines may join, and do not use --replace", name)
	case isPool && len(name) > invite.MaxPoolName:
		return nil, usage("the name of a pool has at most %d characters", invite.MaxPoolName)
	}
	i := invite.New(name, c.Hub, signers, o.valid, time.Now())
	var voucher *invite.Voucher
	if isPool {
		i.Pool = name
		if i.Identity, err = p.poolIdentity(ctx, name, cmp.Or(o.identity, key)); err != nil {
			return nil, err
		}
	} else {
		if err := c.Get(ctx, "/infra/hosts/"+url.PathEscape(name)+".json", &view.HostPage{}); err != nil {
			p.say("the hub's catalog has no host %s yet: add hosts/%[1]s.yaml and run gyrum fleet publish", name)
		}
		if voucher, err = i.Vouch(func(text []byte) ([]byte, error) { return signature.Sign(ctx, key, signature.Approval, text) }); err != nil {
			p.say("the invitation cannot vouch for the host's age key, so gyrum secret will need --trust: %v", err)
		}
	}
	entry := i.Entry(signers, o.replace)
	entry.Count, entry.Voucher = o.count, voucher
	return i, c.Post(ctx, "/infra/invites", entry, nil)
}

// catalogSigners returns the signers of the checkout.
func (p *program) catalogSigners() (signature.Signers, error) {
	text, err := publish.ReadSigners(p.flags.catalog)
	if err != nil {
		return nil, err
	}
	return signature.ParseSigners([]byte(text))
}
