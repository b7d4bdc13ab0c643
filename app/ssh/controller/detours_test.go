package controller_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/internal/drift"
)

// detour is what the user of a simulated rollout does between the accident and the repeat.
type detour string

const (
	none          detour = ""
	look          detour = "the user looks at the hosts"
	undoRollout   detour = "the user undoes the rollout"
	undoAtConsole detour = "the user undoes the change on each host"
	pauseAndGoOn  detour = "the user pauses the hosts for a moment"
	mistype       detour = "the user makes typing errors"
)

var detours = []detour{none, look, undoRollout, undoAtConsole, pauseAndGoOn, mistype}

func (p *performance) takeDetour() {
	p.t.Helper()
	fmt.Fprintf(&p.log, "=== %s\n", p.detour)
	switch {
	case p.detour == look:
		p.look()
	case p.detour == pauseAndGoOn:
		p.pauseAndGoOn()
	case p.detour == mistype:
		p.mistype()
	case p.edit.file == "": // the last run of the other stories may be their preparation
	case p.detour == undoRollout:
		p.undoRollout()
	case p.detour == undoAtConsole:
		for _, name := range p.names {
			p.undoAtConsole(p.hosts[name])
		}
	}
}

// look verifies that commands which only read change nothing, and that a check does not hide a timer.
func (p *performance) look() {
	dryRun := func(o *options) { o.DryRun = true }
	for _, ended := range []ending{p.relay("status", ""), p.relay("doctor", ""), p.relay("history", ""), p.cleanup(dryRun)} {
		p.log.WriteString(ended.output)
		p.require(ended.started == "", "a command that reads has changed a host")
	}
	for name, h := range p.hosts {
		checked := p.check(name)
		p.log.WriteString(checked.output)
		p.require(checked.code != drift.ExitOK || !h.Timer.IsRunning(), "a check passes, but "+name+" will revert")
	}
}

// mistype verifies that a command with an error fails, and neither changes a host nor ends its wait for a confirmation.
func (p *performance) mistype() {
	hadTimer := p.hosts["a"].Timer.IsRunning()
	endings := []ending{p.apply(on("-host:typo")), p.apply(on("label.typo=x")), p.apply(only("typo")), p.undo("00000000000000000000000000")}
	correct := p.catalog
	p.declare("- {type: fiel, path: /etc/motd}\n")
	endings = append(endings, p.apply(), p.relay("doctor", ""))
	p.catalog = correct
	for _, ended := range endings {
		p.log.WriteString(ended.output)
		p.require(ended.code != drift.ExitOK && ended.started == "", "a command with an error has succeeded or started a host")
	}
	local := change.New(change.Apply)
	local.Selection.Only = []string{"typo"}
	p.require(p.hosts["b"].atConsole(local).code != drift.ExitOK, "a local apply with an error has succeeded")
	p.require(p.hosts["a"].Timer.IsRunning() == hadTimer, "a command with an error has stopped the timer")
}

// pauseAndGoOn verifies that no host changes while it is paused.
func (p *performance) pauseAndGoOn() {
	paused := p.send("", change.Request{Kind: change.Pause, PauseFor: time.Hour, Reason: "lunch"})
	p.log.WriteString(paused.output)
	if paused.code == drift.ExitOK && p.edit.file != "" {
		p.require(p.task.run().started == "", "a paused host has started")
		for _, h := range p.hosts {
			local := h.atConsole(change.New(change.Apply))
			p.require(local.code == drift.ExitRefused, "a paused host has begun a local apply: "+local.output)
		}
	}
	for _, h := range p.hosts {
		p.log.WriteString(h.atConsole(change.Request{Kind: change.Pause, EndPause: true}).output)
	}
}

// undoRollout verifies that an undo which exits with 0 has left the change on no host.
func (p *performance) undoRollout() {
	p.starting = nil // an undo goes to the hosts that have not passed
	defer func() { p.starting = p.verifyStart }()
	for _, name := range p.names {
		if p.hosts[name].Timer.IsRunning() {
			rejected := p.send("host:"+name, change.Request{Kind: change.Confirm, Reject: true})
			p.log.WriteString(rejected.output)
			p.require(rejected.code != drift.ExitOK || !p.isDone(p.hosts[name]), "the rejection has left the change on "+name)
		}
	}
	ended := p.undo("last")
	p.log.WriteString(ended.output)
	for _, h := range p.hosts {
		p.require(ended.code != drift.ExitOK || !p.isDone(h), "the undo has succeeded, but "+h.Name+" has the change")
	}
}

// undoAtConsole verifies that a host which has the change can show its undo, and undo it.
func (p *performance) undoAtConsole(h *fakeHost) {
	if !p.isDone(h) {
		return
	}
	run, err := ledger.Journal(h.StateDir).LastChange() // the last run may be an undo that has failed
	p.must(err)
	shown, err := change.PlanUndo(p.t.Context(), h.Runner(h.catalog, change.ViaSSH).Config, run.ID)
	restoresFile := func(c view.Change) bool { return c.Resource.ID == "file:"+p.edit.file }
	p.require(err == nil && slices.ContainsFunc(shown.Changes, restoresFile), fmt.Sprintf("the plan of the undo lacks the file: %+v, %v", shown, err))
	q := change.New(change.Undo)
	q.Run = run.ID
	p.log.WriteString(h.atConsole(q).output)
	p.require(!p.isDone(h) && !h.Timer.IsRunning(), "the undo has left the change or its timer on "+h.Name)
	confirmed := h.atConsole(change.New(change.Confirm))
	p.require(strings.Contains(confirmed.output, "were undone"), "a confirmation after the undo reports: "+confirmed.output)
	if p.edit.file == networkSource { // a manual undo repeats no command
		h.FS.AddFile(changetest.NetworkConfig, h.Content(networkSource), 0o644)
	}
}
