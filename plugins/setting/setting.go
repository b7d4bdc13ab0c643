// Package setting is the resource type setting: one key in an INI or JSON file that others own. The plugin never sees the file. The host
// returns only how often the key occurs, and how often with the declared value.
package setting

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/place"
	"gyrum.ai/plugins/internal/warning"
)

// Observe counts the occurrences of the key.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	o, entry := place.ObservePart(h, declared, h.EntryState)
	if n := entry.Managed(); n > 0 {
		o.Observed = guest.Object().With("exists", guest.Bool(true)).With("count", guest.Int(n)).With("same", guest.Bool(entry.Same() == n))
	}
	return o
}

// Diff compares the key with its declaration.
func Diff(in guest.Input) *guest.Decision {
	l := read.Line{Value: in.Facts.Get("line")}
	return place.WithOverride(place.WithSecrets(in, decide(in)), l.OverriddenCode(), l.Overridden())
}

func decide(in guest.Input) *guest.Decision {
	p, entry, absent := place.FromInput(in), read.Line{Value: in.Facts.Get("line")}, place.Absent(in.Declared)
	d := action(in.Declared)
	list := in.Declared.GetText("format") == "ini" && len(in.Declared.Get("value").Items()) > 0
	switch n := entry.Managed(); {
	case !p.Stat.Exists() && absent:
		return p.Gone(in, "setting")
	case !p.Stat.Exists():
		return place.PartInNewFile(in, p.Stat, d)
	case p.Stat.Kind() != place.File:
		return place.PartInTheWay(in, p.Stat, d)
	case entry.TooLarge():
		d.Reason = guest.Reason{Code: "too-large", Text: "the file is too large to manage a setting in"}
		d.Blocked = p.Path() + " is larger than 4 MiB; declare the whole file"
	case absent && n == 0, !absent && n > 0 && entry.Same() == n:
		return warning.Decision("setting-unverified", entry.Note())
	case absent && n > 1:
		d.Changes[0].To += " (" + guest.Shown(guest.Int(n)) + " lines)"
	case n > 1 && list:
		d.Params, d.Changes[0].What = d.Params.With("replace", guest.Bool(true)), "replace "+guest.Shown(guest.Int(n))+" lines with"
		d.Reason = guest.Reason{Code: "content-differs", Text: "the key has other values"}
	case n > 1:
		d.Reason = guest.Reason{Code: "ambiguous", Text: "the key is set " + guest.Shown(guest.Int(n)) + " times in its section"}
		d.Blocked = d.Reason.Text + ", and programs differ in which value they use; list all values if it repeats on purpose, or else remove all but one"
	case !absent && n == 1:
		d.Params, d.Changes[0].What = d.Params.With("replace", guest.Bool(true)), "set to"
		d.Reason = guest.Reason{Code: "content-differs", Text: "the key has another value"}
	}
	if p.Stat.Links() > 1 {
		d.Note = "the file has other hard links; they keep the old content"
	}
	warning.Add(d, entry.Note())
	return d
}

// action returns the decision to add or remove the key.
func action(declared guest.Value) *guest.Decision {
	params := guest.Record("key", declared.GetText("key"))
	value := declared.Get("value")
	shown := string(guest.Encode(value))
	if text := value.GetText("$json"); text != "" { // it has a number that is not an integer
		shown = text
	}
	if place.Absent(declared) {
		what := "setting"
		if !value.IsNull() {
			what = "value " + shown
		}
		return &guest.Decision{Verb: "remove", Params: params, Changes: []guest.Change{{What: "remove", To: what}},
			Reason: guest.Reason{Code: "present", Text: "the key is set, declared absent"}}
	}
	return &guest.Decision{Verb: "write", Params: params.WithText("value", shown), Changes: []guest.Change{{What: "add", To: shown}},
		Reason: guest.Reason{Code: "missing", Text: "the key is not set"}}
}

// Apply sets or removes the key.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	switch id, path := declared.GetText("id"), declared.GetText("path"); action.Verb {
	case "write":
		return guest.Null, h.EntryWrite(id, path)
	case "remove":
		return guest.Null, h.EntryRemove(id, path)
	}
	return guest.Null, guest.UnknownVerb(action)
}
