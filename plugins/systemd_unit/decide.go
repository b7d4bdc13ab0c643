package systemdunit

import (
	"slices"
	"strings"

	"gyrum.ai/plugins/guest"
)

// decide combines the changes of the run state and the enable state into one decision, and adds a restart when the
// unit runs from old files. The verb names the change of the run state, if there is one.
func (u unit) decide(run, boot outcome) *guest.Decision {
	restart, reload, mask := u.restart(), u.reload(), u.mask()
	d := &guest.Decision{Params: guest.Object()}
	switch {
	case run.change && u.state() == "stopped":
		d.Verb, d.Reason = "stop", run.reason
	case run.change:
		d.Verb, d.Reason = "start", run.reason
		if running(u.ActiveState()) {
			// It has no workers, or its unit file is missing and will be created again.
			d.Params = d.Params.With("restart", guest.Bool(true))
		}
	case restart.change:
		d.Verb, d.Reason = "start", restart.reason
		d.Params = d.Params.With("restart", guest.Bool(true))
	case reload.change:
		d.Verb, d.Reason = "start", reload.reason
		d.Params = d.Params.With("reload", guest.Bool(true))
	case u.Unhealthy() != "":
		d.Verb, d.Reason = "start", guest.Reason{Code: "unhealthy", Text: "fails its health probe: " + u.Unhealthy()}
		d.Params = d.Params.With("restart", guest.Bool(true))
	case boot.change && enabled(u.declared):
		d.Verb, d.Reason = "enable", boot.reason
	case boot.change:
		d.Verb, d.Reason = "disable", boot.reason
	case mask.change && u.toMask():
		d.Verb, d.Reason = "disable", mask.reason
	case mask.change:
		d.Verb, d.Reason = "enable", mask.reason
	default:
		return u.reloadOrWarn()
	}
	if mask.change {
		d.Params = d.Params.With("mask", guest.Bool(u.toMask()))
		if mask.reason != d.Reason {
			d.Reason.Text = guest.Join(d.Reason.Text, "; ", mask.reason.Text)
		}
	}
	if boot.change && !u.toMask() && (mask.change || d.Verb == "start" || d.Verb == "stop") {
		d.Params = d.Params.With("enable", guest.Bool(enabled(u.declared)))
		if boot.reason != d.Reason {
			d.Reason.Text = guest.Join(d.Reason.Text, "; ", boot.reason.Text)
		}
	}
	if u.NeedDaemonReload() {
		d.Params = d.Params.With("daemon_reload", guest.Bool(true))
	}
	if run.need || boot.need {
		d.Needs = []guest.Need{{Kind: guest.NeedUnit, Name: u.name(),
			Text: d.Reason.Text + " and nothing earlier in the plan creates it; declare its package or its unit file before it"}}
		if u.Quadlet() != "" {
			d.Needs[0].Text = "is not generated from " + u.Quadlet() + "; install a Podman with quadlet support, or see its error with " +
				"/usr/lib/systemd/system-generators/podman-system-generator --dryrun"
		}
	}
	d.Note = u.note(d)
	return d
}

// restart decides whether a running unit must be restarted: because it runs from old files, or because this plan
// changes its files. When the run state is not declared, only a unit with restart_on or reload_on is restarted.
func (u unit) restart() outcome {
	inputs := slices.DeleteFunc(slices.Clone(u.in.Inputs), func(input string) bool { return u.canReadAgain(input) || u.appliesAtOnce(input) })
	switch {
	case !u.restartable():
		return fine()
	case u.Freshness() == "stale":
		return change("stale", "runs from inputs that changed after it was started: "+listed(u.StaleInputs()))
	case len(inputs) > 0:
		return change("input-changes", "this plan changes its inputs: "+listed(inputs))
	}
	return fine()
}

// reload decides whether a running unit must read its configuration again. It is not asked about a unit that is restarted.
func (u unit) reload() outcome {
	inputs := slices.DeleteFunc(slices.Clone(u.in.Inputs), func(input string) bool { return !u.canReadAgain(input) })
	switch {
	case !u.restartable():
		return fine()
	case u.Freshness() == "outdated":
		return change("outdated", "has not read its configuration since this changed: "+listed(u.StaleInputs()))
	case len(inputs) > 0:
		return change("input-changes", "this plan changes what it reads: "+listed(inputs))
	}
	return fine()
}

// listed joins the names of inputs. A reason has a limited length, so it counts those beyond 8 KiB.
func listed(inputs []string) string {
	length := 0
	for i, input := range inputs {
		length += len(input) + len(", ")
		if length > 8<<10 {
			return guest.Words(inputs[:i]) + " and " + guest.Shown(guest.Int(int64(len(inputs)-i))) + " more"
		}
	}
	return guest.Words(inputs)
}

// canReadAgain reports whether a reload is enough when an input changes.
func (u unit) canReadAgain(input string) bool {
	isInput := func(id guest.Value) bool { return id.Text() == input }

	if slices.ContainsFunc(u.Get("implied_reloads").Items(), isInput) {
		return true
	}

	inputs := u.Get("inputs").Items()
	if at := slices.IndexFunc(inputs, isInput); at > 0 && strings.HasPrefix(input, "/") {
		input = inputs[at-1].Text() // a link in reload_on leads to it
	}

	named := func(field string) bool { return slices.ContainsFunc(u.declared.Get(field).Items(), isInput) }
	return named("reload_on") && !named("restart_on")
}

// appliesAtOnce reports whether systemd applies a change of an input when it reads the unit files. It does so for a slice, whose restart
// would end everything that runs in it.
func (u unit) appliesAtOnce(input string) bool {
	return strings.HasSuffix(u.name(), ".slice") && strings.HasPrefix(input, "/")
}

// mayNotReload reports whether the unit needs a reload that its unit file does not offer.
func (u unit) mayNotReload() bool {
	return u.Has("can_reload") && !u.CanReload() && !u.restart().change && u.reload().change && !u.rewritten()
}

// mask compares whether the unit is masked.
func (u unit) mask() outcome {
	switch {
	case u.toUnmask():
		return change("masked", "is masked")
	case u.toMask() && enableState(u.Unit) != "masked": // a mask for this boot only is not enough
		return change("not-masked", "is not masked")
	}
	return fine()
}

// unmaskable says why a unit cannot be masked, and what to do. systemd masks a unit by a link in /etc/systemd/system, and never replaces
// a file there. Nor can a file resource manage the place of the mask.
func (u unit) unmaskable(d *guest.Decision) string {
	file := "/etc/systemd/system/" + u.name()
	linked := u.Fragment() != "" && !strings.Contains(u.Fragment(), "/systemd/") // a file elsewhere has a link in that folder
	switch {
	case !d.Params.Get("mask").True():
		return ""
	case u.AliasOf() != "" && u.Fragment() == file: // the link of the alias is where the mask belongs
		return "is an alias of " + u.AliasOf() + ", which a mask of the alias would not stop; declare that unit masked"
	case u.Fragment() != file && !linked && !slices.Contains(u.in.Inputs, file):
		return ""
	}
	return "cannot be masked, because the mask would take the place of its own file " + file +
		"; declare it stopped and disabled instead, or remove that file and its resource"
}

// unstoppable returns why a unit cannot be stopped or restarted by hand, unless the plan changes the file or a drop-in that forbids it, or a
// package, whose scripts can do it.
func (u unit) unstoppable(d *guest.Decision) string {
	if d.Verb != "stop" && !d.Params.Get("restart").True() || !u.Has("can_stop") || u.CanStop() || u.rewritten() || u.changesDropIn() {
		return ""
	}
	if len(u.in.Packages) > 0 || slices.ContainsFunc(u.in.Inputs, func(input string) bool { return strings.HasPrefix(input, "package:") }) {
		return ""
	}
	return "cannot be stopped or restarted by hand, because RefuseManualStop= says so; use reload_on, or set RefuseManualStop=no in a drop-in"
}

func (u unit) restartable() bool {
	inputs := len(u.declared.Get("restart_on").Items()) + len(u.declared.Get("reload_on").Items())
	return (u.state() == "started" || u.state() == "" && inputs > 0 && !u.toMask()) && running(u.ActiveState())
}

// reloadOrWarn returns the decision for a unit whose states are as declared. It returns nil, except when systemd needs
// a daemon-reload, or when nobody knows whether the unit runs from its current files.
func (u unit) reloadOrWarn() *guest.Decision {
	switch {
	case u.NeedDaemonReload():
		return &guest.Decision{
			Verb: u.namedVerb(), Params: guest.Object().With("daemon_reload", guest.Bool(true)),
			Reason: guest.Reason{Code: "reload-needed", Text: "systemd works from an older version of its unit files"},
		}
	case u.restartable() && u.Freshness() == "unknown":
		return &guest.Decision{Verb: "noop", Severity: guest.SeverityWarn,
			Reason: guest.Reason{Code: "freshness-unknown", Text: u.unknown()}}
	}
	return nil
}

func (u unit) unknown() string {
	return guest.Join("gyrum cannot tell whether it runs with the current version of its files", ": ", u.FreshnessText())
}

// namedVerb returns the verb that leads to the declared state.
func (u unit) namedVerb() string {
	switch {
	case u.state() == "started":
		return "start"
	case u.state() == "stopped":
		return "stop"
	case enabled(u.declared):
		return "enable"
	}
	return "disable"
}

func (u unit) note(d *guest.Decision) string {
	switch {
	case d.Verb == "stop" && len(u.TriggeredBy()) > 0:
		return guest.Words(u.TriggeredBy()) + " is active and may start it again; declare that stopped too"
	case d.Params.Get("restart").True() && strings.HasSuffix(u.name(), ".socket") && u.SubState() == "running":
		return "its service runs, so it is restarted too"
	case d.Params.Get("restart").True() && d.Reason.Code == "input-changes" && strings.HasSuffix(u.name(), ".mount"):
		return "it stays mounted if only its options change"
	case !d.Params.Get("restart").True() && u.restartable() && u.Freshness() == "unknown":
		return u.unknown()
	}
	return ""
}
