package systemdunit

import (
	"slices"
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/internal/shell"
)

// unit is one unit, as it is declared and as it was observed.
type unit struct {
	read.Unit
	declared guest.Value
	in       guest.Input
}

func (u unit) name() string { return u.declared.GetText("name") }

func (u unit) state() string { return u.declared.GetText("state") }

func enabled(declared guest.Value) bool { return declared.Get("enabled").True() }

func disabled(declared guest.Value) bool {
	return declared.Has("enabled") && !declared.Get("enabled").True()
}

// wanted reports whether the unit is declared started or enabled, so that it must exist.
func (u unit) wanted() bool { return u.state() == "started" || enabled(u.declared) }

// Diff compares one unit with its declaration: first the run state and the enable state, then whether it runs from old
// files.
func Diff(in guest.Input) *guest.Decision {
	u := unit{read.Unit{Value: in.Facts}, in.Declared, in}
	if template(u.name()) {
		if !u.wanted() {
			return nil
		}
		return guest.ErrorDecision("template", "is a template; name an instance of it, such as "+
			strings.Replace(u.name(), "@.", "@name.", 1))
	}
	run, boot := u.run(), u.boot()
	if u.mayNotReload() {
		return guest.ErrorDecision("cannot-reload", "has no ExecReload= in its unit file; move the inputs from reload_on to restart_on")
	}
	for _, o := range []outcome{run, boot} {
		if o.wrong {
			return guest.ErrorDecision(o.reason.Code, o.reason.Text)
		}
	}
	if !run.change && !boot.change && u.fileMissing() {
		return guest.ErrorDecision("unit-file-missing", "its unit file "+u.declared.GetText("unit_file")+" does not exist")
	}
	d := u.decide(run, boot)
	onlyWarns := d != nil && d.Verb == "noop" && d.Severity == guest.SeverityWarn
	if d == nil || (onlyWarns && u.hasPartDown()) {
		return u.defeated()
	}
	d.Changes = u.changes(d)
	if d.Blocked = u.unmaskable(d); d.Blocked == "" {
		d.Blocked = u.unstoppable(d)
	}
	return d
}

// toMask reports whether the unit is declared masked, and toUnmask whether a mask is to be removed from it.
func (u unit) toMask() bool { return u.declared.Get("masked").True() }

func (u unit) toUnmask() bool {
	return u.declared.Has("masked") && !u.toMask() && masked(u.Unit)
}

// rewritten reports whether another item of the plan writes the unit's own file. Then the current errors of the unit
// do not count. Files that systemd ignores because a better one exists are left out; the host names them in Outranked.
func (u unit) rewritten() bool {
	names, outranked := fragments(u.name()), u.Outranked()
	return slices.ContainsFunc(u.in.Inputs, func(input string) bool {
		file := input[strings.LastIndexByte(input, '/')+1:]
		return (input == u.declared.GetText("unit_file") || slices.Contains(names, file)) && !slices.Contains(outranked, input)
	})
}

// mayBecomeInstallable reports whether the plan changes a drop-in of a unit that cannot be enabled only because it has no [Install]
// section. The drop-in may bring one.
func (u unit) mayBecomeInstallable() bool {
	return enableState(u.Unit) == "static" && u.changesDropIn()
}

// changesDropIn reports whether another item of the plan changes a drop-in of the unit.
func (u unit) changesDropIn() bool {
	return slices.ContainsFunc(u.in.Inputs, func(input string) bool {
		return slices.ContainsFunc(fragments(u.name()), func(name string) bool { return strings.Contains(input, "/"+name+".d/") })
	})
}

// blocked returns the problem of a unit that must exist but cannot be used, such as a masked one. Its states count
// only when there is no such problem.
func (u unit) blocked() (outcome, bool) {
	load := u.LoadState()
	switch {
	case u.rewritten(), u.toUnmask():
	case masked(u.Unit) || load == "masked" && !u.NeedDaemonReload():
		return wrong("masked", "is masked; add masked: false if you want it"), true
	case load == "not-found" && !u.NeedDaemonReload():
		return need("not-found", "does not exist"), true
	case (load == "bad-setting" || load == "error") && !u.NeedDaemonReload():
		return wrong("bad-unit", "has a unit file that systemd cannot load; "+
			"run systemctl status "+shell.Quote(u.name())+" to see why"), true
	case u.declared.Has("unit_file") && !u.UnitFilePresent():
		return need("unit-file-missing", "its unit file "+u.declared.GetText("unit_file")+" does not exist"), true
	}
	return fine(), false
}

func (u unit) run() outcome {
	switch u.state() {
	case "started":
		if o, found := u.blocked(); found {
			return o
		}
		if o := up(u.Unit); !o.wrong || !u.rewritten() && !u.toUnmask() {
			return o
		}
		return change("not-running", "is "+u.ActiveState())
	case "stopped":
		if !stopped(u.ActiveState()) {
			return change("running", "is "+u.ActiveState()+" ("+u.SubState()+")")
		}
		if len(u.in.Packages) > 0 && !masked(u.Unit) && !u.toMask() {
			return u.mayStart("start")
		}
	}
	return fine()
}

func (u unit) boot() outcome {
	switch {
	case enabled(u.declared):
		if o, found := u.blocked(); found {
			return o
		}
		if o := boot(u.Unit); !o.wrong || !u.rewritten() && !u.toUnmask() && !u.mayBecomeInstallable() {
			return o
		}
		return change("not-enabled", "is not enabled")
	case disabled(u.declared):
		if enableState(u.Unit) == "enabled" {
			return change("enabled", "is enabled")
		}
		if len(u.in.Packages) > 0 && !masked(u.Unit) {
			return u.mayStart("enable")
		}
	}
	return fine()
}

func (u unit) mayStart(what string) outcome {
	who := guest.Words(u.in.Packages)
	if len(u.in.Packages) > 3 {
		who = "a package of this plan"
	}
	return change("package-may-start", who+" may "+what+" it")
}

// fileMissing reports whether the declared unit file is missing although the unit does not have to exist. It does not
// count when the plan creates the file.
func (u unit) fileMissing() bool {
	return !u.wanted() && u.declared.Has("unit_file") && !u.UnitFilePresent() && !u.rewritten() && len(u.in.Packages) == 0
}
