// Package acl is the resource type acl: the POSIX ACL of a file or directory, and the default ACL of a directory.
package acl

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/answer"
)

func declaredLists(declared guest.Value) (access, defaults list) {
	return parseList(declared.Get("entries").Texts()), parseList(declared.Get("default").Texts())
}

// Observe reads both ACLs of the path. Its inputs are the path, because a new file may lack the ACL, and the accounts that it names.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	wantAccess, wantDefaults := declaredLists(declared)
	wanted := slices.Concat(wantAccess, wantDefaults)
	o := observe(h, declared)
	o.Inputs = []string{declared.GetText("path")}
	for _, e := range wanted.named() {
		if !slices.Contains(o.Inputs, e.key()) {
			o.Inputs = append(o.Inputs, e.key())
		}
	}
	return o
}

func observe(h read.Host, declared guest.Value) guest.Observation {
	stat, err := h.FileStat(declared.GetText("path"))
	if err != nil {
		return guest.Unobservable(err)
	}
	facts := guest.Record("kind", stat.GetText("kind"))
	if !stat.Get("exists").True() {
		return guest.Observation{Facts: facts}
	}
	facts = facts.With("linked", guest.Bool(stat.Get("nlink").Number() > 1))
	for _, query := range []string{"real", "names", "numbers"} {
		reply, err := h.ProgramQuery(declared.GetText("id"), query)
		if o := live.Unanswered(reply.Value, err); o != nil {
			return *o
		}
		facts = facts.WithText(query, reply.Output())
	}

	wantAccess, wantDefaults := declaredLists(declared)
	access, defaults := parseOutput(facts.GetText("names"), facts.GetText("numbers"), wantAccess, wantDefaults)
	observed := guest.Record("state", "absent")
	if access.isExtended() || len(defaults) > 0 {
		observed = guest.Record("state", "present")
	}
	// The other entries belong to the mode, which an undo of this resource must not change.
	ownsGroupBits := access.isExtended() || wantAccess.has("group:") || wantAccess.has("mask:")
	own := slices.DeleteFunc(slices.Clone(access), func(e entry) bool {
		isGroupOrMask := e.key() == "group:" || e.key() == "mask:"
		return e.name == "" && !(isGroupOrMask && ownsGroupBits)
	})
	if len(own) > 0 {
		observed = observed.With("entries", guest.Strings(own.texts()))
	}
	if len(defaults) > 0 {
		observed = observed.With("default", guest.Strings(defaults.texts()))
	}
	return guest.Observation{Observed: observed, Facts: facts}
}

// Diff compares the ACLs of one path with their declaration.
func Diff(in guest.Input) *guest.Decision {
	wantAccess, wantDefaults := declaredLists(in.Declared)
	access, defaults := parseOutput(in.Facts.GetText("names"), in.Facts.GetText("numbers"), wantAccess, wantDefaults)
	if d := answer.Await(in, "/usr/bin/getfacl", "entries", "default"); d != nil {
		d.Needs[0].Text = "getfacl is not installed; declare the package acl before this"
		return d
	}
	if in.Declared.GetText("state") == "absent" {
		return remove(in, access, defaults, wantAccess)
	}
	if key := guest.Join(wantAccess.repeated(), " and ", wantDefaults.repeated()); key != "" {
		return guest.ErrorDecision("attributes-differ", "there are two entries for "+key+"; keep one")
	}

	path := in.Declared.GetText("path")
	isReplaced := slices.Contains(in.Inputs, path)
	if isReplaced {
		access, defaults = nil, nil
	}
	changes := slices.Concat(accessChanges(access, wantAccess, len(wantAccess) == 0), defaultChanges(defaults, wantDefaults))
	var steps []guest.Value
	if len(wantAccess) == 0 && access.isExtended() {
		steps = append(steps, live.Step("clear"))
		access, defaults = nil, nil
	}
	steps = slices.Concat(steps, accessSteps(access, wantAccess), defaultSteps(defaults, wantDefaults))
	if len(steps) == 0 {
		return nil
	}

	d := live.Decide("write", "attributes-differ", "its entries are not as declared", steps...)
	d.Changes = changes
	switch {
	case in.Facts.GetText("kind") == "":
		d.Reason = guest.Reason{Code: "missing", Text: "the path does not exist"}
		if !isReplaced {
			d.Needs = []guest.Need{{Kind: guest.NeedFile, Name: path, Text: path + " does not exist; declare the file or directory"}}
		}
	case isReplaced:
		d.Reason = guest.Reason{Code: "input-changes", Text: "this plan changes the path, which can remove its ACL"}
	case in.Facts.GetText("kind") == "file" && len(wantDefaults) > 0:
		d.Blocked = "only a directory has a default ACL; remove default"
	default:
		d.Blocked = obstacle(in)
	}
	return d
}

// remove keeps one of the declared entries, the owning group's. An undo restores the mode with it.
func remove(in guest.Input, access, defaults, wantAccess list) *guest.Decision {
	var steps []guest.Value
	if access.isExtended() || len(defaults) > 0 {
		steps = append(steps, live.Step("clear"))
	}
	group := entry{tag: "group", permissions: wantAccess.permissionsOf("group:")}
	isUndo := len(wantAccess) == 1 && group.permissions != ""
	if isUndo && len(access) > 0 && (len(steps) > 0 || !slices.Contains(access, group)) {
		steps = append(steps, live.Step("modify", "list", group.String()))
	}
	if len(steps) == 0 {
		return nil
	}
	d := live.Decide("remove", "present", "has an ACL, declared absent", steps...)
	var kept list
	if isUndo {
		kept = list{group}
	}
	d.Changes = slices.Concat(accessChanges(access, kept, true), defaultChanges(defaults, nil))
	d.Blocked = obstacle(in)
	return d
}

// obstacle returns why the ACL of an existing path must not be changed, or "".
func obstacle(in guest.Input) string {
	path := in.Declared.GetText("path")
	kind := in.Facts.GetText("kind")
	resolved := live.Split(in.Facts.GetText("real"), "\n")[0]
	switch {
	case resolved != path:
		return path + " leads through a symbolic link; declare " + resolved
	case kind != "file" && kind != "directory":
		return path + " is neither a regular file nor a directory"
	case in.Facts.Get("linked").True():
		return path + " has other hard links, which would get the same ACL"
	}
	return ""
}

func accessSteps(have, wanted list) []guest.Value {
	var steps []guest.Value
	if keys := have.undeclared(wanted); keys != "" {
		steps = append(steps, live.Step("remove", "list", keys))
	}
	// A new mask is a copy of the owning group's entry, so the mode stays only if the mask exists before that entry changes.
	needsMask := !have.isExtended() && wanted.has("group:") && !wanted.has("mask:")
	if needsMask && len(wanted.named()) > 0 {
		steps = append(steps, live.Step("modify", "list", wanted.named().String()))
	}
	if !have.includes(wanted) {
		steps = append(steps, live.Step("modify", "list", wanted.String()))
	}
	return steps
}

func defaultSteps(have, wanted list) []guest.Value {
	if len(wanted) == 0 && len(have) > 0 {
		return []guest.Value{live.Step("clear_default")}
	}
	var steps []guest.Value
	if keys := have.undeclared(wanted); keys != "" {
		steps = append(steps, live.Step("remove_default", "list", keys))
	}
	// Both steps compute the default mask, unless an entry declares it.
	isLimited := have.masked() != "" && !wanted.has("mask:")
	if len(steps) > 0 || isLimited || !have.includes(wanted) {
		steps = append(steps, live.Step("modify_default", "list", wanted.String()))
	}
	return steps
}

// Apply runs the commands of the plan.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	if action.Verb != "write" && action.Verb != "remove" {
		return guest.Null, guest.UnknownVerb(action)
	}
	err := h.ProgramChange(declared.GetText("id"))
	if err != nil && len(live.Split(err.Text, "Invalid argument near character")) > 1 {
		err.Text += "; check that each user and group in the entries exists"
	}
	return guest.Null, err
}
