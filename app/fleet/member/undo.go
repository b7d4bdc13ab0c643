package member

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/drift"
)

// planUndo plans the way back from this host's apply of a rollout, and returns the record of that apply.
func (m *Member) planUndo(ctx context.Context, used []use, rollout string) (*view.UndoPlan, *use, error) {
	u := find(used, rollout)
	switch {
	case m.PlanUndo == nil:
		return nil, nil, errors.New("this host cannot undo rollouts")
	case u == nil || u.Run == "":
		return nil, nil, errors.New("this host has no finished apply of the rollout")
	}
	plan, err := m.PlanUndo(ctx, u.Run)
	return plan, u, err
}

func find(used []use, id string) *use {
	if i := slices.IndexFunc(used, func(u use) bool { return u.ID == id }); i >= 0 {
		return &used[i]
	}
	return nil
}

// previewUndo answers a request with message.PlanUndo. It changes nothing.
func (m *Member) previewUndo(ctx context.Context, link Link, request pipe.Message) {
	rollout, plan := strings.TrimPrefix(string(request.Body), message.PlanUndo), &view.UndoPlan{}
	used, err := m.used()
	switch u := find(used, rollout); {
	case err != nil:
	case m.busy(used):
		err = errors.New("an apply is running; try again when it has finished")
	case u != nil && (u.Run == "" || u.Restore == message.RestoreDone): // a second undo would revert what came after the first
	default:
		plan, _, err = m.planUndo(ctx, used, rollout)
	}
	body, _ := json.Marshal(plan)
	if len(body) > message.MaxReport {
		err = errors.New("the plan is too large to send; run gyrum undo on the host")
	}
	if err != nil {
		body, _ = json.Marshal(view.UndoPlan{Error: err.Error()})
	}
	_ = link.Send(ctx, pipe.Message{Subject: request.Reply, Body: body}) // the hub reports a missing answer
}

// undoJob returns what the host would do for an approval that undoes a rollout.
func (m *Member) undoJob(ctx context.Context, v *approval.Valid, used []use) (*job, error) {
	plan, applied, err := m.planUndo(ctx, used, v.Undo)
	if err != nil {
		return nil, err
	}
	return &job{change: plan.Digest(v.Undo), planned: &drift.Report{Items: itemsOf(plan)}, known: applied.baseline().Findings, start: func() error {
		if err := m.update(func(used []use) []use {
			if u := find(used, v.Undo); u != nil {
				u.Until = time.Time{} // the drift that follows is not a failure of that rollout
				u.Restore, u.RestoreNote = "", exceptions(plan)
			}
			return used
		}); err != nil {
			return err
		}
		m.Log(fmt.Sprintf("undoing rollout %s, as %v approved: %s", v.Undo, v.People, v.Why))
		return m.Undo(ctx, applied.Run, v.ID, v.People)
	}}, nil
}

// exceptions says what an undo leaves as it is.
func exceptions(plan *view.UndoPlan) string {
	if len(plan.Lost) == 0 {
		return ""
	}
	return "except " + strings.Join(plan.Lost, "; ")
}

func itemsOf(plan *view.UndoPlan) (items []drift.Item) {
	for _, c := range plan.Changes {
		items = append(items, drift.Item{Resource: c.Resource, Severity: c.Severity, Reason: drift.Reason{Text: "it is not as before the rollout"}})
	}
	return items
}

// noteUndone records the outcome of an approved undo in the rollout that it undoes.
func noteUndone(used []use, undo *use) {
	u := find(used, undo.Undoes)
	switch {
	case u == nil:
	case undo.Result == string(approval.Good):
		u.Restore, u.RestoreNote, u.Ongoing = message.RestoreDone, strings.TrimSpace("by rollout "+undo.ID+" "+u.RestoreNote), false
	case undo.Result == string(approval.Failed):
		u.Restore, u.RestoreNote = message.RestoreFailed, undo.Why
	}
}
