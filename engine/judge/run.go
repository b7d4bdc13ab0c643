package judge

import (
	"context"
	"errors"
	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/containers"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"slices"
	"time"
)

// Run compares the units and containers of the machine before and after the actions of one apply.
// The apply's checks supply the drift and the probes.
type Run struct {
	host   Host
	change verdict.Change
	// before is nil if there is nothing to judge.
	before           *verdict.Snapshot
	containersBefore containers.Examination
	// passing has the HTTP probes that have passed before the first action, by resource.
	passing map[string]host.UnitHealth
	// commands are the health commands of the confirmed plan.
	commands []healthCommand
	// hasSettled is set once the projects had their time to settle.
	hasSettled bool
	// processed has the items that have a result, and failed the resources whose action has failed.
	processed []drift.Item
	failed    []string
}

// Follow returns a Run that follows the progress of an apply.
func (h Host) Follow(o *apply.Options) *Run {
	j := &Run{host: h, change: verdict.Change{Partial: len(o.Selection.Only)+len(o.Selection.Skip) > 0, Undo: h.IsUndo, Settling: true}}
	progress := o.Progress
	o.Progress = func(it drift.Item) {
		if it.Result != nil {
			j.record(it)
		}
		if progress != nil {
			progress(it)
		}
	}
	return j
}

func (j *Run) record(it drift.Item) {
	j.processed = append(j.processed, it)
	if it.Action.Verb == drift.Start && it.WasBegun() {
		j.change.Started = append(j.change.Started, it.Resource.ID)
		j.host.forgetFailedCommand(it)
	}
	switch it.Result.Status {
	case drift.Applied:
		j.change.Resources = append(j.change.Resources, it.Resource.ID)
	case drift.Failed:
		j.failed = append(j.failed, it.Resource.ID)
	}
}

// ObserveBefore precedes the first action.
func (j *Run) ObserveBefore(ctx context.Context, plan *drift.Report) {
	if j.host.hasVerdict() {
		j.passing = j.host.passingProbes(ctx, plan)
		j.commands = j.host.commandsBefore(ctx, plan)
		j.containersBefore = j.host.Containers().Examine(ctx)
		j.before = new(j.host.unitSnapshot(ctx).WithContainers(j.containersBefore.Snapshot()).With(drift.Findings(plan.Items)))
	}
}

// LetProjectsSettle precedes the check after the actions, which would take a container that waits for its database for one in a loop.
func (j *Run) LetProjectsSettle(ctx context.Context) {
	if j.before != nil && !j.hasSettled {
		j.hasSettled = j.host.Containers().Settle(ctx, j.containersBefore, j.change.Resources)
	}
}

// Compare adds the verdict to the last report. It returns an error if the verdict fails the apply.
// Only the watch of containers and the health commands end with the context, because they can take
// minutes.
func (j *Run) Compare(ctx context.Context, after *drift.Report) error {
	if j.before == nil {
		return nil
	}
	h := j.host
	began := time.Now()
	watched := h.Containers().ExamineAfter(ctx, j.containersBefore, j.change.Resources)
	commands := j.commandsAfter(ctx)
	if len(watched.Services)+len(commands) > 0 { // the watch is a part of the apply
		after.FinishedAt = after.FinishedAt.Add(time.Since(began).Truncate(time.Millisecond))
	}
	ctx = context.WithoutCancel(ctx)
	now := h.unitSnapshot(ctx).WithContainers(watched.Snapshot()).With(drift.Findings(after.Items))
	after.Verdict = &drift.Verdict{Verdict: verdict.Judge(*j.before, now, j.change), NewImages: verdict.NewImages(*j.before, now)}
	for _, service := range verdict.Outages(*j.before, now, after.Verdict.Findings, j.failed) {
		if h.ChangedService(ctx, j.processed, service, now.Units[service].Resource) {
			after.Verdict.Outages = append(after.Verdict.Outages, service)
		}
	}
	for _, service := range slices.Concat(j.wronglyAnswering(ctx, watched), h.brokenBy(commands, watched)) {
		if !slices.Contains(after.Verdict.Outages, service) {
			after.Verdict.Outages = append(after.Verdict.Outages, service)
		}
	}
	broken := after.Broken()
	if h.Model == nil {
		doctor.AddLogs(ctx, h.Examined(ctx), broken)
	}
	for _, f := range broken {
		if verdict.IsContainer(f.Subject) {
			f.Log = h.UnitLog(ctx, f.Subject)
		}
	}
	if err := h.reportCommands(ctx, commands, after); err != nil {
		return err
	}
	for _, f := range broken {
		if f.Resource != "" || h.IsStrict {
			after.Verdict.Fails = true
			return errors.New(f.Text)
		}
	}
	return nil
}
