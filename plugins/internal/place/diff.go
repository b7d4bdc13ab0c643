package place

import (
	"gyrum.ai/plugins/guest"
)

// Missing returns the decision to create something that does not exist. The action needs the parent directory and the
// owners. contents lists changes that describe what the new thing contains.
func (p Place) Missing(params guest.Value, contents ...guest.Change) *guest.Decision {
	d := &guest.Decision{
		Verb: "write", Params: params, Changes: p.made(guest.Change{What: "create"}, contents),
		Reason: guest.Reason{Code: "missing", Text: "does not exist"}, Needs: p.Owners(),
	}
	if bad := p.Stat.BadParent(); bad.Path() != "" {
		d.Blocked = bad.Path() + " is " + Named(bad.Kind()) + ", not a directory; move it away or declare another path"
	}
	if missing := p.Stat.MissingParent(); missing != "" {
		d.Needs = append(d.Needs, guest.Need{Kind: guest.NeedPath, Name: missing,
			Text: "the directory " + missing + " does not exist; declare it as a directory before this"})
	}
	return d
}

// made lists the changes of an action that creates the whole thing.
func (p Place) made(first guest.Change, contents []guest.Change) []guest.Change {
	changes := append([]guest.Change{first}, contents...)
	if !p.Declared.Has("target") {
		changes = append(changes, guest.Set(p.Params(), "mode")...)
	}
	return append(changes, guest.Change{To: p.access().Owner + ":" + p.access().Group})
}

// InTheWay returns a blocked decision: the path holds something of another kind, and gyrum does not touch it.
func (p Place) InTheWay(verb string, params guest.Value, declared string) *guest.Decision {
	found := Named(p.Stat.Kind())
	change := guest.Change{From: p.found(), To: declared}
	if verb == "remove" {
		change = guest.Change{What: verb, To: p.found()}
	}
	return &guest.Decision{
		Verb: verb, Params: params, Changes: []guest.Change{change},
		Reason:  guest.Reason{Code: "kind-differs", Text: found + " is at the path, declared is " + Named(declared)},
		Blocked: found + " is at " + p.Path() + ", and gyrum does not remove it; check it and move it away",
	}
}

// Differences compares mode, owner and group. It returns the main verb with its parameters and its reason, or the verb
// "" when nothing differs. The parameter "from" has the old values of the fields that change.
func (p Place) Differences() (verb string, params guest.Value, reason guest.Reason) {
	want := p.access()
	from, text := p.Ownership()
	if text != "" {
		verb, reason.Code = "chown", "owner-differs"
	}
	if p.Stat.Mode() != want.Mode {
		from, text = from.WithText("mode", p.Stat.Mode()), guest.Join(text, "; ", change("mode", p.Stat.Mode(), want.Mode))
		if verb == "" {
			verb, reason.Code = "chmod", "mode-differs"
		}
	}
	if label := p.Label(); label != "" {
		if text = guest.Join(text, "; ", label); verb == "" {
			verb, reason.Code = "chmod", "label-differs"
		}
		from = from.WithText("label", p.Stat.Label())
	}
	switch verb {
	case "chown":
		params = p.Params().With("from", from)
	case "chmod":
		params = guest.Record("mode", want.Mode).With("from", from)
	}
	reason.Text = text
	return verb, params, reason
}

// Ownership compares owner and group. It returns the old values of what differs and a text about it, or "" when
// nothing differs.
func (p Place) Ownership() (from guest.Value, text string) {
	want := p.access()
	if p.otherOwner() {
		from, text = from.WithText("owner", p.Stat.Owner()), change("owner", p.Stat.Owner(), want.Owner)
	}
	if p.otherGroup() {
		from, text = from.WithText("group", p.Stat.Group()), guest.Join(text, "; ", change("group", p.Stat.Group(), want.Group))
	}
	return from, text
}

// Metadata returns the decision for a resource of which only mode, owner or group can differ. It returns nil when
// nothing differs.
func (p Place) Metadata() *guest.Decision {
	verb, params, reason := p.Differences()
	if verb == "" {
		return nil
	}
	d := &guest.Decision{
		Verb: verb, Params: params, Changes: p.changes(params.Get("from")), Reason: reason, Blocked: p.Stat.Refused(),
	}
	if verb == "chown" {
		d.Needs = p.Owners()
	}
	if p.Stat.Kind() == File && p.Stat.Links() > 1 {
		d.Note = p.links("they change too")
	}
	return d
}

// changes lists the changes of mode, owner and group that from has.
func (p Place) changes(from guest.Value) []guest.Change {
	return append(guest.Changes(from, p.Params(), "mode", "owner", "group"), p.Relabeling()...)
}

// ReplaceLink returns the decision to replace a symlink by a file. contents describes what the file contains.
func (p Place) ReplaceLink(params guest.Value, contents ...guest.Change) *guest.Decision {
	d := p.Rewrite(params, p.Link(), guest.Reason{})
	d.Changes = p.made(guest.Change{From: p.found(), To: File}, contents)
	d.Reason = guest.Reason{Code: "kind-differs", Text: "a symbolic link" + p.to() +
		" is at the path; it is replaced, its target is not touched"}
	return d
}

// Rewrite returns the decision to replace a file. params are the parameters of the whole write, reason is the main
// reason, and content lists what changes in the file. Differences of mode, owner and group are added.
func (p Place) Rewrite(params, from guest.Value, reason guest.Reason, content ...guest.Change) *guest.Decision {
	if _, other, more := p.Differences(); more.Text != "" {
		for _, f := range other.Get("from").Fields() {
			from = from.With(f.Name, f.Value)
		}
		reason.Text = guest.Join(reason.Text, "; ", more.Text)
	}
	d := &guest.Decision{
		Verb: "write", Params: params.With("from", from), Changes: append(content, p.changes(from)...), Reason: reason, Needs: p.Owners(),
	}
	if p.Stat.Kind() == File && p.Stat.Links() > 1 {
		d.Note = p.links("they keep the old content")
	}
	return d
}

// MayCome reports whether a package can bring what is declared absent: not even its folder exists yet. Then diff gets the packages that
// come first.
func (p Place) MayCome() bool {
	return Absent(p.Declared) && !p.Stat.Exists() && p.Stat.MissingParent() != ""
}

// Gone returns the decision for something that is declared absent and does not exist. It is nil, unless a package that comes first may
// bring it. Then the same apply removes it, before a unit uses it.
func (p Place) Gone(in guest.Input, kind string) *guest.Decision {
	if len(in.Packages) == 0 || !p.MayCome() {
		return nil
	}
	return &guest.Decision{
		Verb: "remove", Params: guest.Record("kind", kind), Changes: []guest.Change{{What: "remove", To: kind}},
		Reason: guest.Reason{Code: "package-may-bring", Text: guest.Words(in.Packages) + " may bring it"},
	}
}

// Remove returns the decision for a file or symlink that is declared absent.
func (p Place) Remove() *guest.Decision {
	params := guest.Record("kind", p.Stat.Kind())
	changes := []guest.Change{{What: "remove", To: p.found()}}
	switch p.Stat.Kind() {
	case File:
		d := &guest.Decision{Verb: "remove", Params: params, Changes: changes,
			Reason: guest.Reason{Code: "present", Text: "exists, declared absent"}}
		if p.Stat.Links() > 1 {
			d.Note = p.links("they are not removed")
		}
		return d
	case Symlink:
		return &guest.Decision{
			Verb: "remove", Params: p.Link(), Changes: changes,
			Reason: guest.Reason{Code: "present", Text: "a symbolic link" + p.to() +
				" is at the path, declared absent; only the link is removed"},
		}
	}
	return p.InTheWay("remove", params, File)
}

// Owners returns the declared user and group as needs if the host does not have them.
func (p Place) Owners() []guest.Need {
	var needs []guest.Need
	if p.Declared.Has("owner") && !p.Accounts.User().Exists() {
		needs = append(needs, unknown(guest.NeedUser, p.access().Owner))
	}
	if p.Declared.Has("group") && !p.Accounts.Group().Exists() {
		needs = append(needs, unknown(guest.NeedGroup, p.access().Group))
	}
	return needs
}

func unknown(kind, name string) guest.Need {
	return guest.Need{Kind: kind, Name: name, Text: "the " + kind + " " + name +
		" does not exist; declare it before this, or the package that creates it"}
}

func (p Place) links(what string) string {
	return "the file has other hard links; " + what
}

// found returns a short name of what is at the path.
func (p Place) found() string {
	if p.Stat.Kind() == Symlink {
		return "symlink" + p.to()
	}
	return p.Stat.Kind()
}

// to returns the target of the symlink at the path, for a sentence. It is empty if the target is private.
func (p Place) to() string {
	if p.Stat.Private() {
		return ""
	}
	return " to " + p.Stat.Target()
}

// Link describes the symlink at the path in the parameters of an action.
func (p Place) Link() guest.Value {
	link := guest.Record("kind", Symlink)
	if p.Stat.Private() {
		return link
	}
	return link.WithText("target", p.Stat.Target())
}

func change(what, from, to string) string { return what + " is " + from + ", declared " + to }
