package swap

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/internal/answer"
)

// entry is a line of /etc/fstab for the area.
type entry struct {
	// source is the path, or another name of the same device, such as UUID=….
	source string
	// options has all but pri and noauto, separated by commas.
	options  string
	priority string
	noauto   bool
}

func entriesOf(state answer.Lines) []entry {
	var all []entry
	for _, line := range state.All("entry") {
		source, options := answer.Cut(line, " ")
		e := entry{source: source}
		for _, option := range live.Split(options, ",") {
			name, value := answer.Cut(option, "=")
			switch {
			case name == "noauto":
				e.noauto = true
			case name != "pri":
				e.options = guest.Join(e.options, ",", option)
			case value != "" && value[0] != '-': // a negative priority leaves the choice to the kernel
				e.priority = value
			}
		}
		all = append(all, e)
	}
	return all
}

func (e entry) optionText() string {
	switch {
	case e.priority != "":
		return guest.Join(e.options, ",", "pri="+e.priority)
	case e.options == "":
		return "sw"
	}
	return e.options
}

func startsAtBoot(entries []entry) bool {
	return slices.ContainsFunc(entries, func(e entry) bool { return !e.noauto })
}

// wantedEntry returns the entry for the declaration. An existing one keeps its name for the device, and options such as discard.
func (a area) wantedEntry() entry {
	wanted := entry{source: a.path, options: "sw,nofail"}
	if len(a.entries) > 0 {
		wanted = entry{source: a.entries[0].source, options: a.entries[0].options}
	}
	if a.declared.Has("priority") {
		wanted.priority = string(guest.Encode(a.declared.Get("priority")))
	}
	return wanted
}

// replaceEntries returns the steps that leave one entry for the area, or none if wanted is nil.
func (a area) replaceEntries(wanted *entry) []guest.Value {
	var steps []guest.Value
	for _, e := range a.entries {
		steps = append(steps, live.Step("remove_entry", "source", literalPattern(e.source)))
	}
	if wanted != nil && a.state.Has("unterminated") {
		steps = append(steps, live.Step("end_line"))
	}
	if wanted != nil {
		steps = append(steps, live.Step("add_entry", "source", wanted.source, "options", wanted.optionText()))
	}
	if len(steps) == 0 {
		return nil
	}
	steps = append(steps, live.Step("flush"))
	if a.state.Has("systemd") {
		steps = append(steps, live.Step("reload"))
	}
	return steps
}

// literalPattern returns a regular expression that matches only the source. plugin.cue refuses the other special characters.
func literalPattern(source string) string {
	for _, special := range []string{".", "+", `\`} {
		source = answer.Join(live.Split(source, special), "["+special+"]")
	}
	return source
}
