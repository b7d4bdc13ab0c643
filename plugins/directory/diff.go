package directory

import (
	"cmp"
	"slices"
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/internal/place"
)

// Diff compares one directory with its declaration.
func Diff(in guest.Input) *guest.Decision {
	p := place.FromInput(in)
	switch {
	case setIDFiles(in.Declared) != nil:
		return setIDFiles(in.Declared)
	case in.Declared.Has("implied"):
		return implied(p)
	case place.Absent(in.Declared) && !p.Stat.Exists():
		return nil
	case place.Absent(in.Declared) && p.Stat.Kind() != place.Directory:
		return p.InTheWay("remove", guest.Record("kind", p.Stat.Kind()), place.Directory)
	case place.Absent(in.Declared):
		return remove(in, p)
	case !p.Stat.Exists():
		return p.Missing(p.Params())
	case p.Stat.Kind() != place.Directory:
		return p.InTheWay("write", p.Params(), place.Directory)
	}
	if undeclared := in.Observed.Get("undeclared").Texts(); len(undeclared) > 0 {
		return withContents(in, p, removeUndeclared(in, p, undeclared))
	}
	return p.OrACL(cmp.Or(withContents(in, p, p.Metadata()), skippedMounts(in)))
}

// removeUndeclared returns the decision to remove from a directory what no resource declares, together with differences of mode and
// owners.
func removeUndeclared(in guest.Input, p place.Place, names []string) *guest.Decision {
	d := p.Rewrite(p.Params().With("remove", guest.Strings(names)), guest.Object(),
		guest.Reason{Code: "undeclared", Text: "no resource declares " + shown(names, namesInReason)})
	d.Changes = append([]guest.Change{{What: "remove", To: shown(names, len(names))}}, d.Changes...)
	if digest := in.Observed.Get("digest"); !digest.IsNull() {
		d.Params = d.Params.With("digest", digest)
	}
	folder := slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix(name, "/") })
	switch {
	case p.Stat.Refused() != "":
		d.Blocked = p.Stat.Refused()
	case in.Facts.Get("more").True():
		d.Blocked = "more than 1000 entries of " + p.Path() + " are not declared, and gyrum does not remove that many; check the path"
	case folder >= 0 && !in.Declared.Get("force").True():
		d.Blocked = p.Path() + " has a directory that no resource declares (" + names[folder] + "); declare it, remove it, or set force: " +
			"true to remove such directories recursively"
	}
	return d
}

// namesInReason is how many undeclared entries a reason names.
const namesInReason = 10

// shown returns the first names, and counts the others. It names none for which the host sent a
// dot.
func shown(names []string, most int) string {
	var listed []string
	for _, name := range names {
		isHidden := name == "." || name == "./"
		if !isHidden && len(listed) < most {
			listed = append(listed, name)
		}
	}

	rest := guest.Shown(guest.Int(int64(len(names) - len(listed))))
	switch {
	case len(listed) == len(names):
		return guest.Shown(guest.Strings(listed))
	case len(listed) > 0:
		return guest.Shown(guest.Strings(listed)) + " and " + rest + " more"
	case len(names) == 1:
		return "1 entry"
	}
	return rest + " entries"
}

// remove returns the decision to remove a directory. It is blocked unless the directory is empty or the rest of the
// plan empties it.
func remove(in guest.Input, p place.Place) *guest.Decision {
	d := &guest.Decision{
		Verb: "remove", Params: guest.Record("kind", place.Directory), Changes: []guest.Change{{What: "remove", To: place.Directory}},
		Reason: guest.Reason{Code: "present", Text: "exists, declared absent"},
	}
	entries, more := in.Facts.Get("entries").Texts(), in.Facts.Get("more").True()
	if in.Declared.Get("force").True() && !p.Stat.Empty() {
		d.Params = d.Params.With("force", guest.Bool(true))
		d.Changes = []guest.Change{{What: "remove", To: "directory with everything in it"}}
		return d
	}
	if len(entries) == 0 && !more {
		return d
	}
	rest := slices.DeleteFunc(entries, func(entry string) bool { return slices.Contains(in.Inputs, entry) })
	switch {
	case more && len(entries) == 0:
		rest = []string{"its names are private"}
	case more:
		rest = append(rest, "with more than this plan removes")
	}
	if len(rest) > 0 {
		d.Reason = guest.Reason{Code: "not-empty", Text: "declared absent, but it is not empty"}
		d.Blocked = "the directory is not empty (" + rest[0] + "); declare what is in it absent, empty it, or set force: true to remove it " +
			"recursively"
		return d
	}
	d.Note = "other items of this plan empty it first"
	return d
}
