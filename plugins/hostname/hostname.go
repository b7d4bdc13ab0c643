// Package hostname is the resource type hostname: the machine's name, now and at boot.
package hostname

import (
	"cmp"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/warning"
)

// Observe returns the fields that declare the hostname as it is.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	s, err := h.HostnameState(declared.GetText("id"))
	if err != nil {
		return guest.Unobservable(err)
	}
	observed := guest.Record("name", cmp.Or(s.Boot(), s.Running()))
	if s.Boot() == "" {
		observed = observed.With("transient", guest.Bool(true))
	} else if s.Running() != s.Boot() {
		observed = observed.WithText("running", s.Running())
	}
	return guest.Observation{Observed: observed, Facts: s.Value}
}

// Diff compares the running name and the one at boot with the declared one.
func Diff(in guest.Input) *guest.Decision {
	s, name := read.Hostname{Value: in.Facts}, in.Declared.GetText("name")
	boot, running := name, cmp.Or(in.Declared.GetText("running"), name)
	if in.Declared.Get("transient").True() {
		boot = ""
	}
	d := &guest.Decision{Verb: "write", Params: guest.Object()}
	warning.Add(d, s.Warning())
	if s.Boot() != boot {
		from, to := cmp.Or(s.Boot(), "(none)"), cmp.Or(boot, "(none)")
		d.Reason = guest.Reason{Code: "boot-differs", Text: "the name at boot is " + from + ", declared " + to}
		d.Params, d.Changes = guest.Record("boot", boot), []guest.Change{{What: "at boot", From: from, To: to}}
	}
	if s.Running() != running {
		d.Reason = guest.Reason{Code: "kernel-differs", Text: "the running name is " + s.Running() + ", declared " + running}
		d.Params, d.Changes = d.Params.WithText("running", running), append(d.Changes, guest.Change{What: "running", From: s.Running(), To: running})
	}
	if d.Changes == nil {
		return warning.Decision(cmp.Or(s.WarningCode(), "boot-uncertain"), s.Warning())
	}
	if s.Unresolved() {
		warning.Add(d, "/etc/hosts has only the old name, and sudo warns if the new one does not resolve; declare a line there")
	}
	return d
}

// Apply performs one action.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	if action.Verb == "write" {
		return guest.Null, h.HostnameWrite(declared.GetText("id"))
	}
	return guest.Null, guest.UnknownVerb(action)
}
