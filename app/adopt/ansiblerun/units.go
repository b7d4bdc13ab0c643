package ansiblerun

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/system/inventory"
)

// declareUnits declares the unit that a step names, or those that a command changed.
func (d *deriver) declareUnits(s *step) {
	if s.is(serviceModules) {
		if s.unit() != "" && !s.Failed && s.Handler == "" {
			it := d.declareUnit(s, &s.task)
			it.at = d.place(s)
		}
		return
	}
	if s.is(fileModules) || len(s.Changes.Packages) > 0 {
		return
	}
	for _, name := range s.Changes.Names(inventory.KindUnit) {
		old, now := s.Changes.Units[name], d.State.Facts.Units[name]
		t := &task{Args: map[string]any{"name": name}}
		if cmp.Or(old.Boot, "disabled") != now.Boot && oneOf(now.Boot, "enabled disabled masked") {
			t.Args["enabled"] = now.Boot == "enabled"
		}
		if old.Boot == "masked" {
			t.Args["masked"] = false
		}
		if (old.Active()) != (now.Active()) && strings.Contains(s.commandLine(), strings.TrimSuffix(name, ".service")) {
			t.Args["state"] = map[bool]string{true: "started", false: "stopped"}[now.Active()]
		}
		if len(t.Args) > 1 {
			d.declareUnit(s, t)
		}
	}
}

// declareUnit declares the final value of each aspect that t manages.
func (d *deriver) declareUnit(s *step, t *task) *item {
	name := cmp.Or(d.UnitNames[t.unit()], t.unit())
	it, now := d.declare(s, discover.NewResource("systemd_unit", "name", name)), d.State.Facts.Units[name]
	switch state := t.arg("state"); {
	case state == "":
	case now.Active():
		it.Set("state", "started")
	case state == "stopped":
		it.Set("state", "stopped")
	case t.Handler == "" && oneOf(now.State, "failed activating"):
		it.Set("state", "started") // the proof fails, and says why
	case t.Handler == "" && !inventory.OnDemand(name) && !d.stoppedLater(s, name):
		d.refuse(s, name, "it does not stay active in the copy, so the roles do not start it")
	}
	switch {
	case now.Boot == "masked":
		it.Set("masked", true)
		return it
	case t.arg("enabled") == "":
	case oneOf(now.Boot, "enabled disabled"):
		it.Set("enabled", now.Boot == "enabled")
	case now.Boot == "" && t.no("enabled"): // an instance
		it.Set("enabled", false)
	}
	if t.arg("masked") != "" || len(it.Fields()) == 1 { // a unit must manage something
		it.Set("masked", false)
	}
	return it
}

func (d *deriver) stoppedLater(s *step, unit string) bool {
	return slices.ContainsFunc(d.Steps[d.place(s):], func(later *step) bool {
		return later.is(serviceModules) && d.UnitNames[later.unit()] == unit && later.arg("state") == "stopped"
	})
}

// triggerField maps the states of a service task to fields of a unit.
var triggerField = map[string]string{"restarted": "restart_on", "reloaded": "reload_on"}

// connectHandlers turns notifications into triggers, and moves each triggered item behind its inputs.
func (d *deriver) connectHandlers() {
	inputs := map[*step][]*item{}
	for _, it := range d.items {
		for _, s := range it.steps {
			implied := it.Type == hostscan.Directory && !slices.Contains(s.Named, it.Name()) ||
				it.Type == hostscan.Regular && s.is(entryModules) && it.content == nil && it.secrets == nil // its lines are the inputs
			if oneOf(it.Type, "file directory symlink line setting cron_job package command git") && !implied {
				inputs[s] = append(inputs[s], it)
			}
		}
	}
	var written []*item
	for _, s := range d.Steps {
		if s.refusal() != "" {
			continue
		}
		if s.is(fileModules) {
			written = append(written, inputs[s]...)
		}
		if it := d.byID["systemd_unit:"+d.UnitNames[s.unit()]]; it != nil && s.is(serviceModules) && s.Handler == "" {
			it.trigger(triggerField[s.arg("state")], written)
		}
		if command := refreshCommand[s.Module]; command != "" && !d.declaresRules(s) {
			d.declareRun(s, s.Module, command).trigger("run_on", slices.DeleteFunc(inputs[s], func(it *item) bool { return it.Type == "command" }))
		}
		for _, handler := range s.Notifies {
			d.connect(s, handler, inputs[s])
		}
	}
	for _, s := range d.Steps {
		if s.Handler != "" && d.replayed[s] && d.sameCommand(&s.task) == nil {
			d.judge(s, false)
		}
	}
	d.placeTriggered()
}

func (it *item) trigger(field string, inputs []*item) {
	for _, input := range inputs {
		if field != "" && input != it {
			it.triggers[field] = append(it.triggers[field], input)
		}
	}
}

// connect converts one notification. If the handler ran, its recorded steps replace its definition.
func (d *deriver) connect(s *step, handler task, inputs []*item) {
	var tasks []*task
	for _, run := range d.Steps {
		if run.Handler == handler.Handler {
			tasks = append(tasks, &run.task)
		}
	}
	ran := tasks != nil
	if !ran && (handler.Disabled || s.Changed && s.Handler == "" && s.is(fileModules)) {
		return // its condition is false
	} else if !ran {
		tasks = []*task{&handler}
	}
	for _, t := range tasks {
		usable := t.Delegate == "" && (ran || !strings.Contains(fmt.Sprint(t.Args), "{{"))
		switch {
		case t.readsOnly(), t.is(serviceModules) && t.unit() == "", strings.HasSuffix(t.commandLine(), "systemctl daemon-reload") && len(strings.Fields(t.commandLine())) == 2:
		case usable && t.is(serviceModules):
			if d.connectToDeclared(s, t, inputs) {
				continue
			}
			if triggerField[t.arg("state")] != "" && !(s.is("authorized_key") && d.UnitNames[t.unit()] == "ssh.service") { // sshd reads keys at each login
				d.checkInputs(s, t, inputs)
			}
			d.declareUnit(s, t).trigger(triggerField[t.arg("state")], inputs)
		case usable && t.is(commandModules):
			if d.checkInputs(s, t, inputs); len(inputs) > 0 {
				d.declareCommand(s, t).trigger("run_on", inputs)
			}
		case !ran && !(t.is("apt") && t.arg("name", "pkg", "upgrade") == ""): // gyrum updates the package lists itself
			d.refuse(s, "handler "+t.Name, "it did not run in the copy, and is not a plain service or command task")
		}
	}
}

// checkInputs reports a notification from a task whose resources cannot be triggers.
func (d *deriver) checkInputs(s *step, handler *task, inputs []*item) {
	if s.is("user group") || len(inputs) == 0 && (s.is("mount authorized_key") || strings.HasPrefix(s.Module, "postgresql_")) {
		d.refuse(s, "handler "+handler.Name, "a change of this task's resources cannot trigger it")
	}
}

// placeTriggered moves units and handlers to the end of the role that has their last input, as Ansible runs handlers last.
// A unit stays before a later task that may need it.
func (d *deriver) placeTriggered() {
	needsServices := map[int]bool{}
	for _, it := range d.items {
		if it.Type == "command" && len(it.triggers) == 0 || strings.HasPrefix(it.Type, "postgres_") {
			needsServices[it.at] = true
		}
	}
	for _, kind := range []string{"command", "systemd_unit"} {
		for _, it := range d.items {
			if it.Type != kind || kind == "command" && len(it.triggers) == 0 {
				continue
			}
			for _, inputs := range it.triggers {
				for _, input := range inputs {
					it.at = max(it.at, input.at)
				}
			}
			for _, file := range d.items {
				if file.Type == hostscan.Regular && (filepath.Base(file.Name()) == it.Name() || strings.Contains(file.Name(), "/"+it.Name()+".d/")) {
					it.at = max(it.at, file.at)
				}
			}
			if kind == "command" && it.handler == nil {
				continue // it stands for a task
			}
			for it.at+1 < len(d.Steps) && d.Steps[it.at+1].Role == d.Steps[it.at].Role && !needsServices[it.at+1] {
				it.at++
			}
		}
	}
}
