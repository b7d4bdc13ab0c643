package place

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
)

// ObservePart observes a part of a file, such as a line. It also returns the reply of state, which is null unless the file was read.
func ObservePart(h read.Host, declared guest.Value, state func(id string) (read.Line, *guest.Error)) (guest.Observation, read.Line) {
	var none read.Line
	stat, err := h.FileStat(declared.GetText("path"))
	if err != nil {
		return guest.Unobservable(err), none
	}
	o := guest.Observation{Facts: guest.Object().With("stat", stat.Value)}
	resolves := !stat.Exists() && declared.Has("secrets") && !Absent(declared) // finds a wrong reference before anything changes
	if stat.Kind() != File && !resolves {
		o.PackageMayStart = Place{Declared: declared, Stat: stat}.MayCome()
		return o, none
	}
	l, err := state(declared.GetText("id"))
	if err != nil && err.Code == "secret-unresolved" {
		o.Facts = o.Facts.WithText("unresolved", err.Text)
		return o, none
	}
	if err != nil {
		return guest.Unobservable(err), none
	}
	if !stat.Exists() {
		return o, none
	}
	o.Facts = o.Facts.With("line", l.Value)
	return o, l
}

// PartInNewFile returns the decision for a file that does not exist. Either the resource creates it, or another one has to.
func PartInNewFile(in guest.Input, stat read.Stat, d *guest.Decision) *guest.Decision {
	path, mode := in.Declared.GetText("path"), in.Declared.GetText("create")
	d.Reason.Text = "the file is not there"
	if bad := stat.BadParent(); bad.Path() != "" {
		d.Blocked = bad.Path() + " is " + Named(bad.Kind()) + ", not a directory; move it away or declare another path"
		return d
	}
	missing := stat.MissingParent()
	switch {
	case mode != "" && missing != "":
		d.Needs = []guest.Need{{Kind: guest.NeedPath, Name: missing,
			Text: "the directory " + missing + " does not exist; declare it as a directory before this"}}
		fallthrough
	case mode != "":
		d.Params = d.Params.WithText("create", mode)
		d.Changes = append([]guest.Change{{What: "create", To: "file"}, {What: "mode", To: mode}}, d.Changes...)
	default:
		d.Needs = []guest.Need{{Kind: guest.NeedFile, Name: path,
			Text: path + " does not exist; give create: the mode of the new file, or declare before this what creates it"}}
	}
	return d
}

// PartInTheWay blocks the decision about a part of something that is not a regular file.
func PartInTheWay(in guest.Input, stat read.Stat, d *guest.Decision) *guest.Decision {
	found := Named(stat.Kind())
	d.Reason = guest.Reason{Code: "kind-differs", Text: found + " is at the path"}
	d.Blocked = found + " is at " + in.Declared.GetText("path") + ", and a " + in.Declared.GetText("type") + " needs a regular file; "
	if stat.Kind() == Symlink {
		d.Blocked += "declare the " + in.Declared.GetText("type") + " for the target of the link"
		if !stat.Private() {
			d.Blocked += ", " + stat.Target()
		}
	} else {
		d.Blocked += "check it and move it away, or declare another path"
	}
	return d
}
