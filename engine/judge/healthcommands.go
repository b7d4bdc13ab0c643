package judge

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/engine/containers"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/failedprobes"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/record/verdict"
)

// This file runs the commands in health.run. ADR 0231 says who may do so.

// healthCommand is a resource with such a command.
type healthCommand struct {
	drift.Resource
	// passedBefore is set if the command has passed before the first action.
	passedBefore bool
	// failure is nil unless the last run has failed.
	failure *host.HealthFailure
}

func (h Host) writer() *host.Writer { return host.NewWriter(h.Reader, h.Machine.Writing(), nil) }

// runCommands runs some commands at the same time, and sets their failures.
func (h Host) runCommands(ctx context.Context, commands []healthCommand, wait bool) {
	var all sync.WaitGroup
	for i := range commands {
		c := &commands[i]
		all.Go(func() { c.failure = h.writer().RunHealthCommand(ctx, &c.Resource, wait) })
	}
	all.Wait()
}

// commandsBefore returns the commands of the services that a confirmed plan starts, restarts or
// reloads. An apply runs no others, because an approval covers only the items with an action.
func (h Host) commandsBefore(ctx context.Context, plan *drift.Report) []healthCommand {
	if !h.RunsCommands {
		return nil
	}

	var running, others []healthCommand
	for _, it := range plan.Items {
		c := healthCommand{Resource: h.Resource.OfItem(it)}
		acts := it.Action.Verb == drift.Start && it.Blocked == "" && it.Severity != drift.SeverityError
		switch {
		case !acts || declares.HealthCommand(&c.Resource) == nil:
		case drift.IsRunning(it.Observed) && verdict.JudgesAnswers(ctx):
			running = append(running, c)
		default:
			others = append(others, c)
		}
	}

	h.runCommands(ctx, running, false)
	for i := range running {
		running[i].passedBefore = running[i].failure == nil
	}
	return slices.Concat(running, others)
}

// forgetFailedCommand follows each start of a service, also one after which no command is run.
func (h Host) forgetFailedCommand(it drift.Item) {
	if h.hasVerdict() {
		h.LogError(h.writer().RecordHealthCommand(new(h.Resource.OfItem(it)), false))
	}
}

// commandsAfter waits for the commands of the services that run as the plan has wanted, and returns
// them. A package may have restarted a service in place of its action.
func (j *Run) commandsAfter(ctx context.Context) []healthCommand {
	isUp := map[string]bool{}
	for _, it := range j.processed {
		isUp[it.Resource.ID] = it.Result.Status == drift.Applied || outcome.IsNeedless(it.Result.Error)
	}
	commands := slices.DeleteFunc(j.commands, func(c healthCommand) bool { return !isUp[c.ID] })

	j.host.runCommands(ctx, commands, true)
	return commands
}

// brokenBy returns the services whose commands have passed before the change, and now say that the
// service does not work.
func (h Host) brokenBy(commands []healthCommand, watched containers.Examination) (services []string) {
	for _, c := range commands {
		if c.passedBefore && c.failure != nil && c.failure.IsAnswer {
			services = append(services, h.servicesOf(c.ID, watched)...)
		}
	}
	return services
}

// reportCommands adds the results of some commands to the last report of an apply, and records the
// failures. It returns the first of them.
func (h Host) reportCommands(ctx context.Context, commands []healthCommand, after *drift.Report) (first error) {
	for _, c := range commands {
		if c.failure == nil {
			_, name, _ := strings.Cut(c.ID, ":")
			after.Passed = append(after.Passed, "health command of "+strings.TrimSuffix(name, ".service"))
			continue
		}

		f := h.failsProbe(ctx, &c.Resource, c.failure.Lines...)
		found := verdict.Finding{Kind: f.Kind, Subject: f.Subject, Resource: c.ID, Text: f.What, Log: f.Details}
		after.Verdict.Findings = append(after.Verdict.Findings, found)
		if c.passedBefore {
			after.Verdict.Result = verdict.Worse
		} else if after.Verdict.Result == verdict.Good { // the command itself may be wrong
			after.Verdict.Result = verdict.Unknown
		}
		after.Verdict.Fails = true
		first = cmp.Or(first, errors.New(f.What))
		h.LogError(h.writer().RecordHealthCommand(&c.Resource, true))
	}
	return first
}

// HealthCommands returns the resources that are to run and have a health command, unless the
// catalog ignores them.
func (h Host) HealthCommands() (found []drift.Resource) {
	keeps := h.Keeper()
	for _, res := range h.Resources {
		isToRun := res.Text("state") == "started" || res.Text("state") == "up"
		if isToRun && declares.HealthCommand(&res) != nil && keeps(res) {
			found = append(found, res)
		}
	}
	return found
}

// RunHealthCommands runs each of HealthCommands once, and brings some findings up to date with the
// results. Only a doctor that a person has started may call it.
func (h Host) RunHealthCommands(ctx context.Context, found []doctor.Finding) []doctor.Finding {
	var commands []healthCommand
	for _, res := range h.HealthCommands() {
		commands = append(commands, healthCommand{Resource: res})
	}

	h.runCommands(ctx, commands, false)
	for _, c := range commands {
		at := slices.IndexFunc(found, func(f doctor.Finding) bool {
			return f.Kind == verdict.Probe && f.Subject == probeSubject(&c.Resource)
		})
		if at >= 0 { // it may rest on a recorded failure
			found = slices.Delete(found, at, at+1)
		}

		if c.failure != nil {
			found = append(found, h.failsProbe(ctx, &c.Resource, c.failure.Lines...))
		} else if at >= 0 {
			found = append(found, h.probeUnit(failedprobes.AfterPass(ctx), &c.Resource, time.Now())...)
		}
	}
	return found
}
