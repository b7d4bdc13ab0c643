package controller

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
)

// maxSuccessors limits the other accounts that are tried, because each refusal counts for fail2ban.
const maxSuccessors = 2

// proof is the new login after the change of one host.
type proof struct {
	*Controller
	host *host
	*login
}

// logIn returns the reply to a new login, with the account of the host record or with one that the change puts in its place.
func (p *proof) logIn() (*remote.Reply, error) {
	h := p.host
	if p.Lockout != "" { // a login may work now, and its confirmation would keep the lock-out
		return nil, atNextStart(p.Lockout)
	}
	if p.OldPort != "" {
		p.Transport.Follow(p.ctx, &h.target, &remote.Access{Before: []string{p.OldPort}, After: p.Ports})
	}
	reply, refusal := p.tryAccount()
	if refusal == nil || remote.Unanswered(refusal) {
		return reply, refusal
	}

	usual := h.target.Destination
	for _, account := range p.successors() {
		h.target.Destination = remote.WithUser(usual, account)
		reply, err := p.tryAccount()
		if err == nil {
			p.successor = account
			return reply, nil
		}
		refusal = fmt.Errorf("%w\nas %s: %v", refusal, account, err)
	}
	h.target.Destination = usual
	return nil, refusal
}

// atNextStart is the reason why a login will fail once sshd has read its files or the host has rebooted.
type atNextStart string

func (reason atNextStart) Error() string { return string(reason) }

// tryAccount logs in at the target's present destination: first against a configuration that sshd has not read, and then for real.
func (p *proof) tryAccount() (*remote.Reply, error) {
	h := p.host
	if p.Unread {
		err := p.Transport.Trial(p.ctx, &h.target)
		if errors.Is(err, remote.ErrNoTrial) {
			p.noTrial = err
		} else if err != nil {
			why := strings.TrimPrefix(err.Error(), remote.ErrUnreachable.Error()+": ")
			return nil, atNextStart("sshd has not read its new configuration yet, and a test against it failed: " + why)
		}
	}

	r := remote.Request{Kind: remote.Ping, Host: h.Name, Keep: true}
	if p.confirms {
		r = p.changeRequest(h, change.Request{Kind: change.Confirm, Run: p.Run})
		r.Keep = true
		r.Ledger.ReviewAfter = h.reply.Exit == drift.ExitOK
	}
	p.proving.Store(h.target.Destination, h.beforePassword())
	defer p.proving.Delete(h.target.Destination)
	return p.Transport.Reconnect(p.ctx, &h.target, r, cmp.Or(h.confirmWithin, p.ConnectTimeout))
}

// beforePassword returns why a new login asks for a password although no earlier one has, and what depends on the answer.
func (h *host) beforePassword() string {
	lines := h.Name + " is changed, and sudo now asks the new login for a password.\n"
	switch {
	case h.reply.Pending != "":
		lines += fmt.Sprintf("Unless that login works within %s, the host undoes the change.\n", h.timer())
	case h.undoes:
		lines += "If that login fails, the change is undone.\n"
	}
	return lines
}

// accountName matches the names that a host may suggest. They become a part of ssh's destination.
var accountName = regexp.MustCompile(`^\w[\w.-]*$`)

// successors returns the accounts that may be meant to replace the one of the host record: those
// that an undo has restored, and those of the catalog. The change must have withdrawn the login.
func (p *proof) successors() (distinct []string) {
	if !p.Withdrawn {
		return nil
	}

	isInvalid := func(name string) bool { return !accountName.MatchString(name) }
	restored := slices.DeleteFunc(slices.Clone(p.Restored), isInvalid)
	for _, account := range slices.Concat(restored, p.declaredSuccessors()) {
		if !slices.Contains(distinct, account) && len(distinct) < maxSuccessors {
			distinct = append(distinct, account)
		}
	}
	return distinct
}

// declaredSuccessors returns the accounts to which the plan adds a key, and then those for which
// the catalog declares one if the login is root's.
func (p *proof) declaredSuccessors() (accounts []string) {
	h := p.host
	if h.declared == nil || h.planned.Plan == nil {
		return nil
	}
	var declaredEarlier []string
	for _, r := range h.declared.Resources {
		account := r.Text("user")
		if !r.Traits().Checks(drift.ConflictSSHKey) || r.Text("state") == "absent" || account == p.User {
			continue
		}
		if h.plans(r.ID) {
			accounts = append(accounts, account)
		} else if p.User == "root" {
			declaredEarlier = append(declaredEarlier, account)
		}
	}
	return slices.Concat(accounts, declaredEarlier)
}

// plans reports whether the host's plan changes a resource.
func (h *host) plans(id string) bool {
	return slices.ContainsFunc(h.planned.Plan.Items, func(it drift.Item) bool {
		return it.Resource.ID == id && it.Severity == drift.SeverityDrift
	})
}
