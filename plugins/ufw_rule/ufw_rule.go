// Package ufwrule is the resource type ufw_rule: one rule of ufw, or its default policy.
package ufwrule

import (
	"cmp"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/warning"
)

// Observe returns the resource's part of ufw's saved configuration.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	s, err := h.UfwState(declared.GetText("id"))
	if err != nil {
		return guest.Unobservable(err)
	}
	o := guest.Observation{Facts: s.WithText("previous", "")}
	if s.Exists() {
		o.Observed = guest.Record("state", "present", "previous", s.Previous())
	} else if s.Previous() != "" {
		o.Observed = guest.Record("state", "absent", "previous", s.Previous())
	}
	return o
}

// Diff compares the saved configuration and the kernel with the declaration.
func Diff(in guest.Input) *guest.Decision {
	s, absent := read.Ufw{Value: in.Facts}, in.Declared.GetText("state") == "absent"
	steps := append(s.Edits(), s.Loads()...)
	d := &guest.Decision{Verb: "write", Params: guest.Object().With("steps", guest.Strings(steps)), Blocked: s.Obstacle()}
	warning.Add(d, s.Warning())
	switch {
	case absent && !s.Installed(), len(steps) == 0 && s.Obstacle() == "":
		return warning.Decision(cmp.Or(s.WarningCode(), "firewall-gap"), s.Warning())
	case absent:
		d.Verb, d.Reason = "remove", guest.Reason{Code: "present", Text: "exists, declared absent"}
	case !s.Exists() && in.Declared.Has("policy"):
		d.Reason = guest.Reason{Code: "missing", Text: "ufw is disabled"}
	case !s.Exists():
		d.Reason = guest.Reason{Code: "missing", Text: "ufw has no such rule"}
	case len(s.Edits()) == 0 && len(s.Loads()) > 0:
		d.Reason = guest.Reason{Code: "kernel-differs", Text: "the kernel does not have the rules that ufw has saved"}
	default:
		d.Reason = guest.Reason{Code: "boot-differs", Text: "ufw's saved configuration is not the declared one"}
	}
	if len(steps) == 0 {
		d.Changes = []guest.Change{{What: "put it into effect"}}
	}
	for _, step := range steps {
		d.Changes = append(d.Changes, guest.Change{What: step})
	}
	if !s.Installed() {
		d.Needs = []guest.Need{{Kind: guest.NeedFile, Name: "/usr/sbin/ufw", Text: "ufw is not installed; declare the package ufw before this"}}
	}
	return d
}

// Apply performs one action.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	switch action.Verb {
	case "write":
		return guest.Null, h.UfwWrite(declared.GetText("id"))
	case "remove":
		return guest.Null, h.UfwRemove(declared.GetText("id"))
	}
	return guest.Null, guest.UnknownVerb(action)
}
