package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/fleet/fleetplan"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

// waitGrace is how long --wait bears with a hub that does not answer, and with hosts that are still busy when the rollout has ended.
const waitGrace = 5 * time.Minute

// follow prints the progress of a rollout until it ends, and returns its result.
func (p *program) follow(ctx context.Context, c fleetplan.Hub, id string) error {
	for said, deadline := "", time.Now().Add(waitGrace); ; {
		r, err := fleetplan.Rollout(ctx, c, id)
		late, line := time.Now().After(deadline), said
		switch {
		case err != nil && late:
			return fmt.Errorf("the result of rollout %s is unknown: %v", id, err)
		case err != nil && said != "" && ctx.Err() == nil: // at first, the hub may not list it yet
			line = "waiting for the hub: " + err.Error()
		case err != nil:
		case !r.Record.Ended():
			deadline = time.Now().Add(waitGrace)
			line = fmt.Sprintf("%s, wave %d of %d: %d of %s changed, %d soaking", r.Record.State, r.Record.Wave+1, len(r.Text.Waves)+1,
				r.Changed(), words.Count(len(r.Progress), "host"), r.Unverified())
			line = strings.TrimSuffix(line+"; "+text.HeldUp(r), "; ")
		case late || !stillBusy(r):
			fmt.Fprint(p.out, p.style().Rollouts([]view.Rollout{*r}, time.Now()))
			return rolloutResult(r)
		}
		if line != said {
			said = line
			p.say("%s", line)
		}
		if remote.Sleep(ctx, time.Second) != nil {
			return fmt.Errorf("stopped waiting; the rollout continues until gyrum fleet stop %s", id)
		}
	}
}

// stillBusy reports whether a host is applying the change or undoing it.
func stillBusy(r *view.Rollout) bool {
	return slices.ContainsFunc(r.Progress, func(p approval.Progress) bool { return p.Result == approval.Began }) ||
		slices.ContainsFunc(r.Restored, func(h view.Restoration) bool { return h.State == message.RestoreRunning })
}

func rolloutResult(r *view.Rollout) error {
	switch {
	case r.Record.State != approval.Done:
		return exit.With(drift.ExitError, fmt.Errorf("the rollout has stopped: %s", r.Record.Note))
	case slices.ContainsFunc(r.Progress, func(p approval.Progress) bool { return p.Result != approval.Good && p.Result != approval.Skipped }):
		return exit.With(drift.ExitDrift, errors.New("the rollout is done, but some hosts failed or refused it"))
	}
	return nil
}
