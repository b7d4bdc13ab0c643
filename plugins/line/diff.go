package line

import (
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/internal/place"
	"gyrum.ai/plugins/internal/warning"
)

// Diff compares one line with its declaration.
func Diff(in guest.Input) *guest.Decision {
	l := read.Line{Value: in.Facts.Get("line")}
	return place.WithOverride(place.WithSecrets(in, decide(in)), l.OverriddenCode(), l.Overridden())
}

func decide(in guest.Input) *guest.Decision {
	stat, l := read.Stat{Value: in.Facts.Get("stat")}, read.Line{Value: in.Facts.Get("line")}
	if place.Absent(in.Declared) {
		return removeLines(in, stat, l)
	}
	d := &guest.Decision{
		Verb: "write", Params: text(in.Declared), Changes: change("add", in),
		Reason: guest.Reason{Code: "missing", Text: "the " + part(in.Declared) + " is not there"},
	}
	switch {
	case !stat.Exists():
		return place.PartInNewFile(in, stat, d)
	case stat.Kind() != place.File:
		return place.PartInTheWay(in, stat, d)
	case l.TooLarge():
		return tooLarge(in, d)
	case l.Same() == l.Managed() && l.Misplaced():
		return warning.Decision("line-misplaced", "the "+part(in.Declared)+" is on the wrong side of the line that "+anchorField(in.Declared)+
			" matches, and gyrum does not move it; move it, or omit "+anchorField(in.Declared))
	case l.Managed() > 0 && l.Same() == l.Managed():
		return nil
	case l.Managed() > 1:
		return ambiguous(in, l, d)
	case l.Managed() == 1:
		d.Params = d.Params.With("replace", guest.Bool(true))
		d.Changes = change("replace by", in)
		d.Reason = guest.Reason{Code: "line-differs", Text: "the matching line differs; it is replaced in place"}
		if in.Declared.Has("block") {
			d.Reason.Text = "the block differs; it is replaced in place"
		}
	case anchored(in.Declared) && l.Anchors() != 1:
		return anchor(in, l, d)
	}
	if stat.Links() > 1 {
		d.Note = "the file has other hard links; they keep the old content"
	}
	return d
}

// text returns the declared line or block, for the parameters of an action.
func text(declared guest.Value) guest.Value {
	return guest.Record(part(declared), declared.GetText(part(declared)))
}

// part returns what the resource manages, which is also the name of the field with its text.
func part(declared guest.Value) string {
	if declared.Has("block") {
		return "block"
	}
	return "line"
}

// change shows the declared line, or how many lines a block has. It does not show the old text, because the rest of the file belongs
// to others and may be secret.
func change(what string, in guest.Input) []guest.Change {
	if block := in.Declared.GetText("block"); block != "" {
		n := int64(1)
		for _, c := range strings.TrimSuffix(block, "\n") {
			if c == '\n' {
				n++
			}
		}
		return []guest.Change{{What: what, To: "block of " + count(n) + " lines"}}
	}
	if !in.Declared.Has("line") {
		return []guest.Change{{What: what, To: "the line that match finds"}}
	}
	return []guest.Change{{What: what, To: in.Declared.GetText("line")}}
}

func removeLines(in guest.Input, stat read.Stat, l read.Line) *guest.Decision {
	d := &guest.Decision{
		Verb: "remove", Params: guest.Object().With("lines", guest.Int(l.Managed())), Changes: change("remove", in),
		Reason: guest.Reason{Code: "present", Text: "the " + part(in.Declared) + " is there, declared absent"},
	}
	switch {
	case !stat.Exists():
		d := place.Place{Declared: in.Declared, Stat: stat}.Gone(in, part(in.Declared))
		if d != nil {
			d.Changes = change("remove", in)
		}
		return d
	case stat.Kind() != place.File:
		d.Params = guest.Null
		return place.PartInTheWay(in, stat, d)
	case l.TooLarge():
		d.Params = guest.Null
		return tooLarge(in, d)
	case l.Managed() == 0:
		return nil
	}
	if l.Managed() > 1 { // unlike for a change, there is no doubt which lines are meant: all of them
		d.Changes = []guest.Change{{What: "remove", To: count(l.Managed()) + " lines that line or match finds"}}
		d.Reason.Text = count(l.Managed()) + " lines match, declared absent; all of them are removed"
	}
	if stat.Links() > 1 {
		d.Note = "the file has other hard links; they keep the old content"
	}
	return d
}

func tooLarge(in guest.Input, d *guest.Decision) *guest.Decision {
	d.Reason = guest.Reason{Code: "too-large", Text: "the file is too large to manage a line in"}
	d.Blocked = in.Declared.GetText("path") + " is larger than 4 MiB, and gyrum does not manage lines in such large " +
		"files; change it with a command"
	return d
}

func ambiguous(in guest.Input, l read.Line, d *guest.Decision) *guest.Decision {
	n := count(l.Managed())
	if in.Declared.Has("block") {
		d.Reason = guest.Reason{Code: "ambiguous", Text: n + " blocks have the name " + in.Declared.GetText("key")}
		d.Blocked = n + " blocks have the name " + in.Declared.GetText("key") + ", and gyrum does not guess which one is meant; keep one"
		return d
	}
	d.Reason = guest.Reason{Code: "ambiguous", Text: n + " lines match, and not all of them are as declared"}
	d.Blocked = n + " lines match, and gyrum does not guess which one is meant; write a match that finds exactly one"
	return d
}

// anchor blocks a line when after or before does not find exactly one line, unless another item of the plan changes
// the file first.
func anchor(in guest.Input, l read.Line, d *guest.Decision) *guest.Decision {
	field := anchorField(in.Declared)
	if len(in.Inputs) > 0 {
		d.Note = "another line of this plan must first add the line that " + field + " looks for"
		return d
	}
	d.Reason = guest.Reason{Code: "no-place", Text: count(l.Anchors()) + " lines are matched by " + field + ", not one"}
	d.Blocked = count(l.Anchors()) + " lines of the file are matched by " + field + "; write an expression that matches exactly one"
	return d
}

func anchorField(declared guest.Value) string {
	if declared.Has("before") {
		return "before"
	}
	return "after"
}

func count(n int64) string { return string(guest.Encode(guest.Int(n))) }
