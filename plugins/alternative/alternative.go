// Package alternative is the resource type alternative: the choice for a link group of update-alternatives.
package alternative

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
)

const (
	program = "/usr/bin/update-alternatives"
	auto    = "auto"
	// broken is the choice of a group whose link is missing.
	broken = "none"
)

// Observe reads one link group. Its choice is a path only in manual mode, since a new package can change an automatic one.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	id := declared.GetText("id")
	groups, err := h.ProgramQuery(id, "groups")
	if o := live.Unanswered(groups.Value, err); o != nil {
		return *o
	}
	isDeclared := func(line string) bool { return live.Split(line, " ")[0] == declared.GetText("name") }
	if !slices.ContainsFunc(live.Split(groups.Output(), "\n"), isDeclared) {
		return guest.Observation{}
	}
	group, err := h.ProgramQuery(id, "group")
	if o := live.Unanswered(group.Value, err); o != nil {
		return *o
	}
	var offered []string
	header := guest.Object()
	for _, row := range live.Rows(group.Output(), ": ", 2) {
		if row[0] == "Alternative" {
			offered = append(offered, row[1])
		}
		header = header.WithText(row[0], row[1])
	}
	choice := header.GetText("Value")
	if header.GetText("Status") == auto && choice == header.GetText("Best") {
		choice = auto
	}
	observed := guest.Object().With("exists", guest.Bool(true))
	if choice != broken {
		observed = observed.WithText("choice", choice)
	}
	facts := guest.Record("status", header.GetText("Status")).With("offered", guest.Strings(offered))
	links, err := h.ProgramQuery(id, "links")
	if o := live.Unanswered(links.Value, err); o != nil {
		return *o
	}
	if wrong := wrongLinks(links.Output(), slavesOf(group.Output(), header.GetText("Value"))); len(wrong) > 0 {
		observed = observed.With("wrong_links", guest.Strings(wrong))
	}
	return guest.Observation{Observed: observed, Facts: facts}
}

// slavesOf returns the targets that one alternative has for the other links of its group, by their names.
func slavesOf(group, alternative string) guest.Value {
	targets := guest.Object()
	for _, paragraph := range live.Split(group, "\n\n") {
		lines := live.Split(paragraph, "\n")
		if lines[0] != "Alternative: "+alternative {
			continue
		}
		for _, line := range lines {
			if words := live.Split(line, " "); len(words) > 2 && words[0] == "" {
				name := words[1]
				targets = targets.WithText(name, line[len(" "+name+" "):])
			}
		}
	}
	return targets
}

// wrongLinks returns the paths in the output of the query links that do not lead to the current alternative.
func wrongLinks(output string, slaves guest.Value) []string {
	var wrong []string
	for _, row := range live.Rows(output, "\t", 4) {
		name, path, target, chosen := row[0], row[1], row[2], row[3]
		bypassesGroup := target != "/etc/alternatives/"+name
		followsAnother := slaves.Has(name) && chosen != slaves.GetText(name)
		if bypassesGroup || followsAnother {
			wrong = append(wrong, path)
		}
	}
	return wrong
}

// Diff compares one link group with its declaration.
func Diff(in guest.Input) *guest.Decision {
	have := in.Observed.GetText("choice")
	want := in.Declared.GetText("choice")
	step := live.Step("set")
	status := "manual"
	if want == auto {
		step = live.Step(auto)
		status = auto
	}
	if d := live.Await(in, program, "", step); d != nil {
		d.Changes = append(d.Changes, guest.Set(in.Declared, "choice")...)
		return d
	}
	if have == want && in.Facts.GetText("status") == status {
		return repair(in.Observed.Get("wrong_links").Texts(), step)
	}
	d := live.Decide("write", "attributes-differ", "the choice is not fixed to "+want, step)
	if want == auto {
		d.Reason.Text = "the choice is not automatic"
	}
	d.Changes = []guest.Change{{What: "choice", From: have, To: want}}
	name := in.Declared.GetText("name")
	offered := in.Facts.Get("offered").Texts()
	switch {
	case in.Observed.IsNull():
		d.Reason = guest.Reason{Code: "missing", Text: "the link group does not exist"}
		d.Needs = []guest.Need{{Kind: guest.NeedFile, Name: "/etc/alternatives/" + name,
			Text: "there is no link group " + name + "; declare a package that provides it before this"}}
	case want != auto && !slices.Contains(offered, want):
		d.Needs = []guest.Need{{Kind: guest.NeedFile, Name: want,
			Text: want + " is not an alternative for " + name + "; declare its package before this, or choose one of " + guest.Words(offered)}}
	}
	return d
}

// repair returns the decision for a group with the right choice. Choosing it again restores the links.
func repair(wrong []string, step guest.Value) *guest.Decision {
	if len(wrong) == 0 {
		return nil
	}
	d := live.Decide("write", "attributes-differ", "the choice is not in effect for "+guest.Words(wrong), step)
	d.Changes = []guest.Change{{What: "restore the link " + guest.Words(wrong)}}
	return d
}

// Apply runs the commands of the plan.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	if action.Verb != "write" {
		return guest.Null, guest.UnknownVerb(action)
	}
	return guest.Null, h.ProgramChange(declared.GetText("id"))
}
