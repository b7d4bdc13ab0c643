// Package place has what the types file, directory, env and symlink share: comparing mode, owner and group of
// something at a path, and the decisions that follow. It does not compare contents.
//
//	p := place.FromInput(in)
//	if !p.Stat.Exists() {
//		return p.Missing(p.Params())
//	}
//	return p.Metadata()
package place

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
)

// The kinds of things at a path that a resource can declare.
const (
	File      = "file"
	Directory = "directory"
	Symlink   = "symlink"
)

// Place is one path, as it is declared and as it was observed.
type Place struct {
	Declared guest.Value
	Stat     read.Stat
	Accounts read.Accounts
}

// Accounts looks up the declared owner and group. It asks nothing for a resource that is declared absent
// or that declares neither.
func Accounts(h read.Host, declared guest.Value) (read.Accounts, *guest.Error) {
	if Absent(declared) || !declared.Has("owner") && !declared.Has("group") {
		return read.Accounts{}, nil
	}
	return lookUp(h, declared.GetText("owner"), declared.GetText("group"))
}

// Absent reports whether the resource is declared absent.
func Absent(declared guest.Value) bool { return declared.GetText("state") == "absent" }

// Record returns the fields of the observed record that all these types share. It is null when nothing is at the path.
func Record(s read.Stat) guest.Value {
	if !s.Exists() {
		return guest.Null
	}
	record := guest.Record("kind", s.Kind(), "mode", s.Mode(), "owner", s.Owner(), "group", s.Group()).With("exists", guest.Bool(true))
	if s.Kind() == Symlink && !s.Private() {
		record = record.WithText("target", s.Target())
	}
	return record
}

// Facts returns the facts that an observation keeps for FromInput.
func (p Place) Facts() guest.Value {
	facts := guest.Object().With("stat", p.Stat.Value)
	if !p.Accounts.IsNull() {
		facts = facts.With("accounts", p.Accounts.Value)
	}
	return facts
}

// FromInput returns the place that diff has to compare.
func FromInput(in guest.Input) Place {
	return Place{
		Declared: in.Declared,
		Stat:     read.Stat{Value: in.Facts.Get("stat")},
		Accounts: read.Accounts{Value: in.Facts.Get("accounts")},
	}
}

// Path returns the declared path.
func (p Place) Path() string { return p.Declared.GetText("path") }

// access returns the declared mode, owner and group, and those of the host for what is not declared.
func (p Place) access() write.Access {
	text := func(field, found string) string {
		if p.Declared.Has(field) {
			return p.Declared.GetText(field)
		}
		return found
	}
	if !p.Declared.Has("target") && (!p.Stat.Exists() || p.Stat.Kind() == Symlink) { // there is nothing to keep
		return write.Access{Mode: text("mode", p.newMode()), Owner: text("owner", "root"), Group: text("group", "root")}
	}
	mode := p.Stat.Mode()
	if p.Stat.Kind() == File && (p.Declared.Has("content") || p.Declared.Has("vars")) && mode != "" && (p.otherOwner() || p.otherGroup()) {
		mode = "0" + mode[1:] // the old owner must not choose set-id bits for the new one
	}
	return write.Access{Mode: text("mode", mode), Owner: text("owner", p.Stat.Owner()), Group: text("group", p.Stat.Group())}
}

// newMode returns the mode of a new path whose manifest says keep.
func (p Place) newMode() string {
	switch {
	case p.Declared.Has("vars"):
		return "0640"
	case p.Declared.Has("secrets"), p.Declared.Get("content").Has("secret_ref"):
		return "0600"
	case p.Declared.Has("content"):
		return "0644"
	}
	return "0755"
}

func (p Place) otherOwner() bool {
	return p.Declared.Has("owner") && (!p.Accounts.User().Exists() || p.Accounts.User().ID() != p.Stat.UID())
}

func (p Place) otherGroup() bool {
	return p.Declared.Has("group") && (!p.Accounts.Group().Exists() || p.Accounts.Group().ID() != p.Stat.GID())
}

// Params returns the parameters that every action on mode, owner and group has.
func (p Place) Params() guest.Value {
	a := p.access()
	return guest.Record("mode", a.Mode, "owner", a.Owner, "group", a.Group)
}

// Access returns mode, owner and group from the parameters of an action.
func Access(a guest.Action) write.Access {
	return write.Access{Mode: a.Text("mode"), Owner: a.Text("owner"), Group: a.Text("group")}
}

// Named returns a kind as a phrase, such as "a regular file".
func Named(kind string) string {
	switch kind {
	case File:
		return "a regular file"
	case Symlink:
		return "a symbolic link"
	case "block":
		return "a block device"
	case "char":
		return "a character device"
	case "":
		return "something unknown"
	}
	return "a " + kind
}
