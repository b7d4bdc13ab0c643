package main

import (
	"context"
	"fmt"

	"gyrum.ai/app/change"
	"gyrum.ai/app/fleet/fleetplan"
	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
)

// defaultUndoOn returns the undo_on of the hosts' published catalog. If the hub does not know it,
// that of the checkout counts. Without either, it returns "".
func (p *program) defaultUndoOn(
	ctx context.Context, c *operator.Client, v *view.Fleet, hosts []string,
) (string, error) {
	status, err := c.PolicyStatus(ctx)
	if err != nil {
		return "", err
	}
	published, err := fleetplan.PublishedUndoOn(status.UndoOn, v, hosts)
	if err != nil || published != "" {
		return published, err
	}

	checkout, err := p.openCatalog()
	if err != nil {
		return "", nil // the plan says that a failed apply stays
	}
	defer checkout.Close()
	return string(change.Request{}.WithSetting(checkout.Catalog).UndoOn), nil
}

// showUndoing tells a signer which applies the hosts undo by themselves.
func (p *program) showUndoing(t *approval.Text, v *view.Fleet, hosts []string) {
	if sentences := fleetplan.Undoing(t, v, hosts); sentences != "" {
		fmt.Fprintln(p.out, p.out.wrapped(sentences))
	}
}

// followApproval gives an approved apply the undo_on that was signed. Call end after its undo.
func (p *program) followApproval(id string, q *change.Request) (end func() error, err error) {
	signed, end, err := member.BeginApply(p.flags.stateDir, id)
	q.UndoOn = change.UndoOn(signed)

	// The agent undoes the other failures. It knows that blocked resources are not part of the
	// approval, and that they are no failure.
	if q.UndoOn == change.OnFailure {
		q.UndoOn = change.OnUnhealthy
	}
	return end, err
}
