// Package fleetplan asks a hub what would change on its hosts: by a check, by another catalog, by a patch or by an undo.
package fleetplan

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/internal/drift"
)

// Hub answers questions about its hosts.
type Hub interface {
	Get(ctx context.Context, path string, out any) error
}

// Selected returns the state of the hosts that some words select. It is an error if they name no host of the catalog: with a typing error, all
// would seem to be well.
func Selected(ctx context.Context, c Hub, words ...string) (*view.Fleet, error) {
	v, text := &view.Fleet{}, strings.Join(words, " ")
	if err := c.Get(ctx, "/infra/hosts.json?q="+url.QueryEscape(text), v); err != nil {
		return nil, err
	}

	chosen, err := filter.Parse(text)
	if err != nil { // the hub has understood it
		return v, nil
	}
	if chosen.Fixed() && len(v.Hosts)+len(v.Pools) == 0 && v.Total > 0 {
		return nil, exit.NoHost(text)
	}
	for _, term := range chosen.Terms() {
		if term.MayAskState() && v.Search == nil && (term.Not || len(v.Hosts) == 0) {
			return nil, fmt.Errorf("%s: this hub does not know the states of resources; upgrade gyrum-hub", term.Word)
		}
	}
	return v, nil
}

// NotFound reports whether the hub does not have what was asked for.
func NotFound(err error) bool {
	refusal, is := errors.AsType[*operator.Refusal](err)
	return is && refusal.Status == 404
}

// Rollout returns a rollout with the text that was signed.
func Rollout(ctx context.Context, c Hub, id string) (*view.Rollout, error) {
	r := &view.Rollout{}
	if err := c.Get(ctx, "/infra/rollouts/"+id+".json", r); NotFound(err) {
		return nil, exit.Usage("there is no approval %s", id)
	} else if err != nil {
		return nil, err
	}
	signed, err := approval.Read(r.Record.Signed) // people sign this text, whatever the hub shows beside it
	if err != nil {
		return nil, err
	}
	r.Text = signed.Text
	return r, nil
}

// Undoable returns a rollout that can be undone, and the hosts that the words select.
func Undoable(ctx context.Context, c *operator.Client, id, words string) (*view.Rollout, *view.Fleet, error) {
	r, err := Rollout(ctx, c, id)
	switch {
	case err != nil:
		return nil, nil, err
	case !r.Record.Ended():
		return nil, nil, exit.With(drift.ExitRefused, fmt.Errorf("the rollout has not ended; stop it first: gyrum fleet stop %s", id))
	case r.Text.Undo != "":
		return nil, nil, exit.Usage("%s is itself an undo; to apply the change again, use gyrum fleet approve", id)
	}
	v, err := Selected(ctx, c, words)
	return r, v, err
}

// Undos asks hosts for their plans.
func Undos(ctx context.Context, c *operator.Client, id string, hosts []string) (map[string]*view.UndoPlan, error) {
	plans := map[string]*view.UndoPlan{}
	for _, host := range hosts {
		plans[host] = &view.UndoPlan{}
	}
	failures := make([]error, len(hosts))
	remote.Each(hosts, 16, func(host string) {
		own := *c // signing in again changes the client
		failures[slices.Index(hosts, host)] = own.Post(ctx, "/infra/rollouts/"+id+"/undo/"+url.PathEscape(host), nil, plans[host])
	})
	for i, err := range failures {
		if NotFound(err) {
			return nil, fmt.Errorf("the hub cannot ask %s: the host was removed, or gyrum-hub needs an upgrade", hosts[i])
		} else if err != nil {
			return nil, err
		}
	}
	return plans, nil
}
