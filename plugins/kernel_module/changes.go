package kernelmodule

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/internal/answer"
)

// decide returns the decision to run some steps, and describes them.
func (m module) decide(verb, code, reason string, steps []guest.Value) *guest.Decision {
	d := live.Decide(verb, code, reason, steps...)
	d.Changes = nil
	for _, step := range steps {
		d.Changes = append(d.Changes, m.describe(step)...)
	}
	return d
}

// describe returns what a step changes.
func (m module) describe(step guest.Value) []guest.Change {
	switch name := step.GetText("change"); name {
	case "configure", "unconfigure":
		return m.configChanges(step.GetText("settings"))
	case "enable":
		return []guest.Change{{What: "load at boot"}}
	case "disable":
		return []guest.Change{{What: "stop loading at boot"}}
	case "set":
		parameter := step.GetText("parameter")
		return []guest.Change{{What: "running " + parameter, From: m.state.Get("running " + parameter), To: step.GetText("value")}}
	case "mark_outdated":
		return []guest.Change{{What: "the change takes effect at the next load"}}
	default: // block, load and unload
		return []guest.Change{{What: name}}
	}
}

// configChanges describes the replacement of the module's own file by one with these options, which may be none.
func (m module) configChanges(settings string) []guest.Change {
	var changes []guest.Change
	if m.isBlockedByOwnFile() {
		changes = append(changes, guest.Change{What: "unblock"})
	}
	switch saved := answer.Join(m.savedOptions(), " "); {
	case settings != "":
		changes = append(changes, guest.Change{What: "options", From: saved, To: settings})
	case saved != "":
		changes = append(changes, guest.Change{What: "remove the options", To: saved})
	case len(changes) == 0:
		changes = append(changes, guest.Change{What: "remove its file in /etc/modprobe.d"})
	}
	return changes
}
