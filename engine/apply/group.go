package apply

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/record/outcome"
)

// member is one step of a group on its way to a result.
type member struct {
	step  *plan.Step
	index int // of its item among the run's items
	item  drift.Item
	// now is the step as it is just before its action. It is nil for a step whose action is not executed.
	now *plan.Step
	// left reports that the run did not look at the resource, or left it as it was.
	left bool
	// heldBackBy is what failed and holds the member back. It is empty for all others.
	heldBackBy string
	// sharesCause reports that it has failed for the same reason as heldBackBy, not through it.
	sharesCause bool
	// note is added to the result of its action.
	note string
}

// finish sets the result of the member.
func (m *member) finish(status drift.Status, why string) {
	m.now, m.item.Result = nil, &drift.Result{Status: status, Error: why}
}

// holdBack sets the result that another member's failure causes.
func (m *member) holdBack(by string) {
	m.finish(drift.Skipped, outcome.HeldBack(by))
	m.left, m.heldBackBy = true, by
	m.item.HeldBack = by[:max(0, strings.LastIndexByte(by, ' '))] // without how it ended
	m.item.Warnings = slices.Concat(m.item.Warnings, m.step.WarningsIfHeld())
}

// applyGroup executes a group, after the restarts that it may need.
func (r *run) applyGroup(ctx context.Context, g *plan.Group) {
	r.restartNewServices(g)
	r.noteCommands(g)
	r.executeGroup(ctx, g)
}

// executeGroup executes the actions of a group together, or records why they are not executed. The
// intents of all of them are on disk before the first effect, and their outcomes after the last
// one.
func (r *run) executeGroup(ctx context.Context, g *plan.Group) {
	members := r.chooseMembers(g)
	started := r.Now()
	for acting := r.begin(members); len(acting) > 0; {
		acting = r.execute(ctx, acting, started)
	}
	r.end(r.withoutFailedStarts(members))
	r.validatePostponed()
}

// execute performs the actions of some members, and sets their results. If a test refuses a file,
// all files are dropped. execute then returns the members of the roles that the test does not
// concern, which can go on without the others.
func (r *run) execute(ctx context.Context, acting []*member, started time.Time) (unrelated []*member) {
	inputs := make([]drift.ApplyInput, len(acting))
	for i, m := range acting {
		inputs[i] = drift.ApplyInput{Resource: m.step.Resource, Observation: m.now.Observation, Action: m.item.Action}
	}
	outputs := r.executor.Apply(r.postponed.Context(ctx), inputs)
	took := max(0, r.Now().Sub(started).Milliseconds())

	dropped := make([]readers.Dropped, len(acting))
	var stopped []*plan.Step
	for i, m := range acting {
		m.item.Result = &drift.Result{Status: drift.Applied, Note: outputs[i].Note, DurationMS: took}
		m.item.Result.Note = plan.JoinNotes(m.note, m.item.Result.Note)
		m.item.Result.Output = withoutEmpty(outputs[i].Output)
		if err := outputs[i].Err; err != nil {
			m.item.Result.Status, m.item.Result.Error = drift.Failed, err.Error()
		}
		if !errors.As(outputs[i].Err, &dropped[i]) || dropped[i].With == m.step.Resource.ID {
			dropped[i] = readers.Dropped{}
		}
		if outputs[i].Err != nil && !dropped[i].IsUnrelated {
			stopped = append(stopped, m.step)
		}
	}

	reliesOnStopped := plan.Relying(stopped, &r.Target)
	for i, m := range acting {
		role := m.step.Resource.Role
		isOfRole := func(s *plan.Step) bool { return s.Resource.Role == role && !history.MixesRoles(role) }
		switch {
		case dropped[i].With == "":
		case len(stopped) > 0 && !slices.ContainsFunc(stopped, isOfRole) && !reliesOnStopped(m.step):
			unrelated = append(unrelated, m)
		default:
			m.sharesCause = true
			m.holdBack(dropped[i].With + " " + string(drift.Failed))
		}
	}
	return unrelated
}

// chooseMembers returns the members of a group. Those whose action is not executed, whatever the host is like now, have a result.
func (r *run) chooseMembers(g *plan.Group) []*member {
	r.mu.Lock()
	defer r.mu.Unlock()
	var members []*member
	for _, s := range g.Steps {
		if r.pass.again.putsOff(s, &r.Target) {
			continue
		}
		index := r.pass.index[s]
		m := &member{step: s, index: index, item: r.items[index]}
		members = append(members, m)
		r.withoutLooking(m)
		if m.item.Result != nil {
			r.noteFailure(m)
		} else if r.Progress != nil {
			r.Progress(m.item)
		}
	}
	return members
}

// begin looks at the members' resources once more and records the intents of those that have something to do. It returns
// these members. The others have a result then.
func (r *run) begin(members []*member) (acting []*member) {
	var open []*member
	for _, m := range members {
		if m.item.Result == nil {
			open = append(open, m)
		}
	}
	if len(open) == 0 {
		return nil
	}
	for {
		r.mu.Lock()
		known := len(r.begun)
		r.mu.Unlock()
		r.recheck(open)
		r.mu.Lock()
		if !r.disturbed(open, known) {
			break
		}
		r.mu.Unlock()
		for _, m := range open { // another role began an action in the meantime that may have changed a resource
			*m = member{step: m.step, index: m.index, item: r.itemOf(m)}
		}
	}
	defer r.mu.Unlock()
	for _, m := range open {
		if m.now == nil && m.step.IsUnit() {
			r.noteFailure(m) // it may be the successor of an earlier member
		}
	}
	var intents []journal.Intent
	for _, m := range open {
		if m.now == nil {
			m.left = m.left || m.item.Result.Status == drift.Blocked
			r.noteFailure(m)
			continue
		}
		if by := r.failures.HoldBack(m.step, &r.Target); by != "" { // a member before it just proved to be blocked
			m.holdBack(by)
			r.noteFailure(m)
			continue
		}
		acting = append(acting, m)
		intents = append(intents, r.intent(m))
	}
	<-r.pass.recorded
	if err := r.record(r.journal.Intents(intents...)); err != nil {
		for _, m := range acting {
			m.finish(drift.Skipped, "not begun: the journal can no longer be written")
		}
		return nil
	}
	for _, m := range acting {
		r.begun = append(r.begun, m.step)
		r.changes.Add(m.step)
		if !m.item.Idempotent {
			r.ranOnce[m.step.Resource.ID] = true
		}
	}
	return acting
}

// disturbed reports whether an action that began after the first known ones may have changed one of the members' resources.
// The caller holds mu.
func (r *run) disturbed(members []*member, known int) bool {
	if len(r.begun) == known {
		return false
	}
	var changes plan.Changes
	for _, s := range r.begun[known:] {
		changes.Add(s)
	}
	return slices.ContainsFunc(members, func(m *member) bool { return changes.Disturb(m.step) })
}

func (r *run) itemOf(m *member) drift.Item {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.items[m.index]
}

func (r *run) intent(m *member) journal.Intent {
	it := &m.item
	return journal.Intent{Item: m.index, Pass: it.Pass, Resource: it.Resource.ID, Role: it.Role, Action: it.Action, Changes: it.Changes,
		PlanHash: r.pass.hash, Plugin: r.Type(m.step.Resource.Type).Apply, Observed: it.Observed, Ciphertexts: m.step.Resource.Ciphertexts}
}

// end records the results of a group.
func (r *run) end(members []*member) {
	r.mu.Lock()
	defer r.mu.Unlock()
	outcomes := make([]journal.Outcome, len(members))
	for i, m := range members {
		if m.item.Result.Status == drift.Failed {
			if by := r.failures.HoldBack(m.step, &r.Target); by != "" && m.item.Action.Verb != drift.Start {
				m.holdBack(by) // it failed because of another member, such as its folder
			}
			r.noteFailure(m)
		}
		r.limitOutput(m)
		it := m.item
		r.items[m.index], r.pass.done[m.step] = it, true
		outcomes[i] = journal.Outcome{Item: m.index, Pass: it.Pass, Resource: it.Resource.ID, Result: *it.Result, Left: m.left}
	}
	for _, m := range members {
		if m.sharesCause { // only now, or a dropped directory would hold back the refused file in it
			r.failed[m.step.Resource.ID] = true
			r.noteFailure(m)
		}
	}
	<-r.pass.recorded
	r.record(r.journal.Outcomes(outcomes...))
	if r.Progress != nil {
		for _, m := range members {
			r.Progress(m.item)
		}
	}
}

// noteFailure has a member without success hold back what could have needed it. The caller holds mu.
func (r *run) noteFailure(m *member) {
	id := m.step.Resource.ID
	switch status := m.item.Result.Status; {
	case m.heldBackBy != "":
		r.failures.Add(m.step, m.heldBackBy)
	case status == drift.Failed, status == drift.Blocked:
		r.failed[id] = true
		r.failures.Add(m.step, id+" "+string(status))
	}
}

// maxOutput is how much output of all actions together a run records, in bytes.
const maxOutput = 8 << 20

// limitOutput drops the output of a member if the run has recorded too much of it. The caller holds mu.
func (r *run) limitOutput(m *member) {
	result := m.item.Result
	if len(result.Output) <= maxOutput-r.output {
		r.output += len(result.Output)
		return
	}
	result.Output = nil
	result.Note = plan.JoinNotes(result.Note, fmt.Sprintf("what %s printed is not recorded, because a run records %d MiB of output: "+
		"have its commands print less, or write to a file", m.step.Resource.ID, maxOutput>>20))
}

// withoutEmpty drops an output that holds nothing.
func withoutEmpty(output json.RawMessage) json.RawMessage {
	if s := strings.TrimSpace(string(output)); s == "" || s == "null" || s == "{}" {
		return nil
	}
	return output
}
