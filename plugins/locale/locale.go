// Package locale is the resource type locale: a generated locale, and optionally the system's default.
package locale

import (
	"cmp"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/warning"
)

// Observe returns the fields that declare the locale as it is.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	s, err := h.LocaleState(declared.GetText("id"))
	if err != nil {
		return guest.Unobservable(err)
	}
	observed := guest.Record("state", "absent")
	if s.Generated() || s.Listed() {
		observed = guest.Record("state", "present")
	}
	switch {
	case !s.IsDefault() && (s.Generated() || s.Listed()) && !declared.Get("default").True():
		// An undo of this resource must leave LANG to the others.
	case !s.IsDefault():
		observed = observed.WithText("successor", s.Lang())
	case !s.Generated() && !s.Listed(): // LANG named it before it existed, and may do so again
		observed = observed.WithText("successor", declared.GetText("name"))
	default:
		observed = observed.With("default", guest.Bool(true))
	}
	return guest.Observation{Observed: observed, Facts: s.Value}
}

// Diff compares the locale and the default with the declaration. The action has no parameters, because an earlier action on another
// locale can take over a part of it.
func Diff(in guest.Input) *guest.Decision {
	s := read.Locale{Value: in.Facts}
	d := &guest.Decision{Verb: "write", Params: guest.Object(), Blocked: s.Obstacle()}
	warning.Add(d, s.Warning())
	switch absent := in.Declared.GetText("state") == "absent"; {
	case absent && (s.Generated() || s.Listed()):
		d.Verb, d.Reason, d.Changes = "remove", guest.Reason{Code: "present", Text: "exists, declared absent"}, []guest.Change{{What: "remove"}}
	case absent:
		d.Verb = "remove"
	case !s.Generated():
		d.Reason, d.Changes = guest.Reason{Code: "missing", Text: "is not generated"}, []guest.Change{{What: "generate"}}
	case !s.Listed():
		d.Reason = guest.Reason{Code: "boot-differs", Text: "is not in /etc/locale.gen, so the next upgrade of locales deletes it"}
		d.Changes = []guest.Change{{What: "list in", To: "/etc/locale.gen"}}
	}
	if len(s.Edits()) > 0 {
		change := guest.Change{What: "LANG", From: s.Lang(), To: cmp.Or(in.Declared.GetText("successor"), in.Declared.GetText("name"))}
		if s.IsDefault() == in.Declared.Get("default").True() { // the files disagree
			change.What, change.From = "LANG in "+guest.Words(s.Edits()), ""
		}
		if d.Changes == nil {
			d.Reason = guest.Reason{Code: "default-differs", Text: "LANG in " + guest.Words(s.Edits()) + " is not " + change.To}
		}
		d.Changes = append(d.Changes, change)
	}
	if d.Changes == nil {
		return warning.Decision(cmp.Or(s.WarningCode(), "overridden"), s.Warning())
	}
	if s.Missing() != "" {
		d.Needs = []guest.Need{{Kind: guest.NeedFile, Name: s.Missing(), Text: s.Missing() + " does not exist; declare the package locales before this"}}
	}
	return d
}

// Apply performs one action.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	switch action.Verb {
	case "write":
		return guest.Null, h.LocaleWrite(declared.GetText("id"))
	case "remove":
		return guest.Null, h.LocaleRemove(declared.GetText("id"))
	}
	return guest.Null, guest.UnknownVerb(action)
}
