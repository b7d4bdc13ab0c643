package systemdunit

import (
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
)

// running reports whether an active state means that the unit runs. It does not while it fails, waits for a restart
// after a crash, or is still starting.
func running(active string) bool {
	return active == "active" || active == "reloading" || active == "refreshing"
}

// stopped reports whether an active state means that no process of the unit runs. Some states are neither running nor
// stopped, because the unit is changing.
func stopped(active string) bool {
	return active == "inactive" || active == "failed" || active == "maintenance" || active == ""
}

// crashing reports whether systemd is about to restart a unit that keeps ending.
func crashing(u read.Unit) bool {
	return u.ActiveState() == "activating" && strings.HasPrefix(u.SubState(), "auto-restart")
}

// momentary reports whether the unit ends as soon as its work is done, so that it can never stay started.
func momentary(u read.Unit) bool { return u.ServiceType() == "oneshot" && !u.RemainAfterExit() }

// enableState returns the enable state of the unit in systemd's words. For an alias it is the state of the unit that the alias names.
func enableState(u read.Unit) string {
	if u.UnitFileState() == "alias" && u.AliasState() != "" {
		return u.AliasState()
	}
	return fileState(u)
}

// partlyEnabled is the host's own word for an enabled unit without some of the links that its [Install] section asks for.
const partlyEnabled = "enabled-partly"

// noWorkers is the host's own sub-state for an nginx whose master runs alone.
const noWorkers = "no-workers"

func fileState(u read.Unit) string {
	if u.UnitFileState() == partlyEnabled {
		return "enabled"
	}
	return u.UnitFileState()
}

func masked(u read.Unit) bool {
	w := enableState(u)
	return w == "masked" || w == "masked-runtime"
}

// outcome is the result for one of the two states: nothing to do, a change, or an error.
type outcome struct {
	change bool
	reason guest.Reason
	// wrong means that the change is impossible. need means that it becomes possible once the unit exists.
	wrong, need bool
}

func fine() outcome { return outcome{} }
func change(code, text string) outcome {
	return outcome{change: true, reason: guest.Reason{Code: code, Text: text}}
}
func wrong(code, text string) outcome {
	return outcome{wrong: true, reason: guest.Reason{Code: code, Text: text}}
}
func need(code, text string) outcome {
	return outcome{change: true, need: true, reason: guest.Reason{Code: code, Text: text}}
}

// boot returns what to do when the unit must be enabled, for each state of systemctl is-enabled.
func boot(u read.Unit) outcome {
	switch w := enableState(u); w {
	case "enabled":
		if u.UnitFileState() == partlyEnabled {
			return change("not-enabled", "is enabled, but not with all links that its [Install] section asks for now")
		}
		return fine()
	case "disabled", "linked", "linked-runtime":
		return change("not-enabled", "is "+w)
	case "enabled-runtime":
		return change("not-persistent", "is enabled until the next boot only")
	case "static":
		return wrong("cannot-enable", "is static: its file has no [Install] section, so it is started by what needs it")
	case "indirect":
		return wrong("cannot-enable", "is indirect: it is enabled through the units that its Also= names; declare those, or an instance")
	case "generated":
		return wrong("cannot-enable", "is generated, such as from /etc/fstab; change what it is generated from")
	case "transient":
		return wrong("cannot-enable", "is transient: it has no file that could be enabled")
	case "alias":
		return wrong("cannot-enable", "is an alias of "+u.AliasOf()+"; declare that unit")
	case "bad", "invalid":
		return wrong("bad-unit", "has a unit file that systemd cannot read")
	case "":
		return wrong("cannot-enable", "has no unit file that could be enabled")
	default:
		return wrong("cannot-enable", "has the unknown enable state "+w)
	}
}

// up returns what to do when the unit must be started.
func up(u read.Unit) outcome {
	is := "is " + u.ActiveState()
	if u.SubState() != "" {
		is += " (" + u.SubState() + ")"
	}
	switch {
	case u.SubState() == noWorkers:
		return change("not-running", "is active, but serves nothing, because its worker processes have exited")
	case running(u.ActiveState()):
		return fine()
	case momentary(u):
		return wrong("cannot-stay-started", is+": a oneshot service without RemainAfterExit=yes exits when its work is done; set that, "+
			"declare its timer, or use a command")
	case u.Has("can_start") && !u.CanStart():
		return wrong("cannot-start", is+" and cannot be started by hand: RefuseManualStart= says so, or this system does "+
			"not support such units")
	case crashing(u):
		return change("crash-loop", is+": it exits and is restarted repeatedly")
	case u.ActiveState() == "failed":
		return change("failed-state", "has failed ("+u.Result()+")")
	}
	return change("not-running", is)
}
