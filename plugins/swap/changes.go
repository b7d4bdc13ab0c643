package swap

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
)

// decide returns the decision to run some steps, and describes them.
func (a area) decide(verb, code, reason string, steps []guest.Value) *guest.Decision {
	d := live.Decide(verb, code, reason, steps...)
	d.Changes = nil
	keepsEntry := slices.ContainsFunc(steps, func(step guest.Value) bool { return step.GetText("change") == "add_entry" })
	for _, step := range steps {
		if step.GetText("change") == "resize" && a.state.Has("active") { // that step does it too
			d.Changes = append(d.Changes, guest.Change{What: "deactivate"})
		}
		change := a.describe(step, keepsEntry)
		if change.What != "" && !slices.Contains(d.Changes, change) {
			d.Changes = append(d.Changes, change)
		}
	}
	return d
}

// describe returns what a step changes. That is nothing for a step that only completes the edit of /etc/fstab.
func (a area) describe(step guest.Value, keepsEntry bool) guest.Change {
	switch name := step.GetText("change"); name {
	case "create", "resize":
		return guest.Change{What: "size", From: a.state.Get("size"), To: a.declared.GetText("size")}
	case "format":
		return guest.Change{What: "format if it is empty"}
	case "delete":
		return guest.Change{What: "delete the file"}
	case "own", "protect":
		return guest.Change{What: "restrict it to root"}
	case "deactivate":
		return guest.Change{What: name}
	case "activate":
		return guest.Change{What: guest.Join(name, " with priority ", a.wantedEntry().priority)}
	case "remove_entry":
		if !keepsEntry {
			return guest.Change{What: "remove from /etc/fstab"}
		}
	case "add_entry":
		if len(a.entries) == 0 {
			return guest.Change{What: "add to /etc/fstab"}
		}
		return guest.Change{What: "rewrite its entry in /etc/fstab with", To: step.GetText("options")}
	}
	return guest.Change{}
}
