// Package timezone is the resource type timezone: the system's time zone.
package timezone

import (
	"cmp"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/warning"
)

// Observe returns the zone in effect.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	s, err := h.TimezoneState(declared.GetText("id"))
	if err != nil {
		return guest.Unobservable(err)
	}
	return guest.Observation{Observed: guest.Record("name", cmp.Or(s.Zone(), "(unknown)")), Facts: s.Value}
}

// Diff compares /etc/localtime and /etc/timezone with the declared zone.
func Diff(in guest.Input) *guest.Decision {
	s, name, zone := read.Timezone{Value: in.Facts}, in.Declared.GetText("name"), in.Observed.GetText("name")
	d := &guest.Decision{Verb: "write", Params: guest.Record("name", name), Blocked: s.Obstacle()}
	warning.Add(d, s.Warning())
	switch {
	case s.Differs() && zone == name:
		d.Reason = guest.Reason{Code: "kind-differs", Text: "/etc/localtime is not a link to the zone, so upgrades of tzdata miss it"}
		d.Changes = []guest.Change{{What: "link to", To: name}}
	case s.Differs():
		d.Reason = guest.Reason{Code: "default-differs", Text: "the time zone is " + zone + ", declared " + name}
		d.Changes = []guest.Change{{What: "zone", From: zone, To: name}}
		warning.Note(d, "running services may keep the old zone until they restart")
	case s.Stale():
		d.Reason = guest.Reason{Code: "default-differs", Text: "/etc/timezone names another zone"}
		d.Changes = []guest.Change{{What: "update", To: "/etc/timezone"}}
	default:
		return warning.Decision(cmp.Or(s.WarningCode(), "overridden"), s.Warning())
	}
	if s.Copied() && s.Zone() == "" {
		warning.Note(d, "/etc/localtime is a file of an unknown zone, which an undo cannot restore")
	}
	if s.Missing() != "" {
		d.Needs = []guest.Need{{Kind: guest.NeedFile, Name: s.Missing(),
			Text: "there is no time zone " + name + "; correct the name, or declare the package tzdata before this (tzdata-legacy for names such as US/Pacific)"}}
	}
	return d
}

// Apply performs one action.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	if action.Verb == "write" {
		return guest.Null, h.TimezoneWrite(declared.GetText("id"))
	}
	return guest.Null, guest.UnknownVerb(action)
}
