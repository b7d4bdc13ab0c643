// Package sysctl is the resource type sysctl: a kernel parameter, now and at boot.
package sysctl

import (
	"cmp"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/warning"
)

// Observe returns the fields that declare the parameter as it is.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	s, err := h.SysctlState(declared.GetText("id"))
	if err != nil {
		return guest.Unobservable(err)
	}
	observed := guest.Record("state", "absent")
	if s.Saved() && s.BootFile() != "" {
		observed = guest.Record("state", "present")
		if s.Missing() == "" {
			observed = observed.WithText("value", s.Boot())
		}
	}
	if s.Missing() == "" {
		observed = observed.WithText("running", s.Running())
	}
	return guest.Observation{Observed: observed, Facts: s.Value}
}

// Diff compares the running and the persistent value with the declared one.
func Diff(in guest.Input) *guest.Decision {
	s, value := read.Sysctl{Value: in.Facts}, guest.Shown(in.Declared.Get("value"))
	d := &guest.Decision{Verb: "write", Params: guest.Object(), Blocked: s.Obstacle()}
	edit := "disable its line in"
	if in.Declared.GetText("state") == "absent" {
		d.Verb, edit = "remove", "restore its line in"
		if s.Saved() || len(s.Edits()) > 0 {
			d.Reason = guest.Reason{Code: "present", Text: "gyrum's setting exists, declared absent"}
			d.Changes = []guest.Change{{What: "remove", To: in.Declared.GetText("file")}}
		}
	} else if s.BootDiffers() {
		d.Reason = guest.Reason{Code: "boot-differs", Text: "the declared value is not the one at boot"}
		d.Params, d.Changes = guest.Record("boot", value), []guest.Change{{What: "at boot", To: value}}
		if s.Boot() != value {
			d.Changes[0].From = s.Boot()
		}
	}
	if s.RunningDiffers() {
		if in.Declared.Has("running") {
			value = guest.Shown(in.Declared.Get("running"))
		}
		d.Reason = guest.Reason{Code: "kernel-differs", Text: "the running value is " + guest.Shown(s.Get("running")) + ", declared " + value}
		d.Params, d.Changes = d.Params.WithText("running", value), append(d.Changes, guest.Change{What: "running", From: s.Running(), To: value})
		if s.Missing() != "" {
			d.Reason = guest.Reason{Code: "missing", Text: "the kernel has no such parameter"}
			d.Needs = []guest.Need{{Kind: guest.NeedFile, Name: s.Missing(), Text: s.Missing() + " does not exist; correct the name, or declare before this what loads its module"}}
		}
	}
	if d.Changes == nil && s.Shadowed() != "" {
		return warning.Decision(cmp.Or(s.WarningCode(), "overridden"), guest.Join(s.Shadowed(), "; ", s.Warning()))
	}
	if d.Changes == nil {
		return warning.Decision("boot-uncertain", s.Warning())
	}
	warning.Add(d, s.Warning())
	if s.Former() != "" {
		d.Params, d.Changes = d.Params.WithText("remove", s.Former()), append(d.Changes, guest.Change{What: "remove", To: s.Former()})
	}
	for _, file := range s.Edits() {
		d.Params, d.Changes = d.Params.With("edits", s.Get("edits")), append(d.Changes, guest.Change{What: edit, To: file})
	}
	return d
}

// Apply performs one action.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	switch action.Verb {
	case "write":
		return guest.Null, h.SysctlWrite(declared.GetText("id"))
	case "remove":
		return guest.Null, h.SysctlRemove(declared.GetText("id"))
	}
	return guest.Null, guest.UnknownVerb(action)
}
