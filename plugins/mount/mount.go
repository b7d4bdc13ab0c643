// Package mount is the resource type mount: a file system, mounted now and at boot.
package mount

import (
	"cmp"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/warning"
)

// Observe returns the fields that declare the mount point as it is.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	s, err := h.MountState(declared.GetText("id"))
	if err != nil {
		return guest.Unobservable(err)
	}
	observed := guest.Record("state", "absent").With("mounted", guest.Bool(s.Mounted()))
	if s.Saved() {
		observed = observed.WithText("state", "present").With("pass", s.Get("pass"))
	}
	for _, field := range []string{"device", "fstype", "options", "running"} {
		if s.Has(field) {
			observed = observed.With(field, s.Get(field))
		}
	}
	return guest.Observation{Observed: observed, Facts: s.Value}
}

// Diff turns the differences in the kernel and in /etc/fstab into one action.
func Diff(in guest.Input) *guest.Decision {
	s := read.Mount{Value: in.Facts}
	if s.Action() == "" && !s.BootDiffers() && s.Directory() == "" && s.Obstacle() == "" {
		if s.Pending() != "" && s.WarningCode() == "" {
			return warning.Decision("mount-pending", guest.Join("pending: "+s.Pending(), "; ", s.Warning()))
		}
		return warning.Decision(cmp.Or(s.WarningCode(), "mount-unverified"), s.Warning())
	}
	d := &guest.Decision{Verb: "write", Params: guest.Object(), Blocked: s.Obstacle(), Note: s.Pending()}
	warning.Add(d, s.Warning())
	d.Reason = guest.Reason{Code: "boot-differs", Text: "the next boot would not mount it as declared"}
	add := func(param, what, from, to string) {
		d.Params, d.Changes = d.Params.WithText(param, guest.Join(what, " ", to)), append(d.Changes, guest.Change{What: what, From: from, To: to})
	}
	if s.Directory() == "create" {
		add("directory", "create the mount point", "", "")
	}
	switch device := in.Declared.GetText("device"); s.Action() {
	case "mount":
		d.Reason = guest.Reason{Code: "missing", Text: "it is not mounted"}
		add("kernel", "mount", "", device)
	case "remount":
		d.Reason = guest.Reason{Code: "mount-differs", Text: "it is mounted without " + s.Lacks()}
		add("kernel", "remount with", "", s.Lacks())
	case "replace":
		if d.Reason = (guest.Reason{Code: "mount-differs", Text: "another file system is mounted"}); s.Lacks() != "" {
			d.Reason.Text = "a remount cannot set " + s.Lacks()
		}
		add("kernel", "unmount, then mount", "", guest.Join(device, " with ", s.Lacks()))
	case "unmount":
		d.Verb, d.Reason = "stop", guest.Reason{Code: "present", Text: "it is mounted"}
		add("kernel", "unmount", "", "")
	}
	if s.AlsoChanges() != "" {
		add("shared", "the file system's options also apply to", "", s.AlsoChanges())
	}
	if s.Unproven() != "" {
		add("prove", "unmount and mount, unless the kernel confirms", "", s.Unproven())
	}
	if s.Hides() {
		add("hide", "hide the existing files", "", "")
	}
	if s.Discards() {
		add("discard", "discard its files in memory", "", "")
	}
	if s.BootDiffers() && s.Wanted() == "" {
		add("fstab", "remove from /etc/fstab", "", s.Entry())
	} else if s.BootDiffers() {
		add("fstab", "/etc/fstab", s.Entry(), s.Wanted())
	}
	if s.Directory() == "remove" {
		add("directory", "remove the mount point if it is empty", "", "")
	}
	if in.Declared.GetText("state") == "absent" {
		if d.Verb = "remove"; s.Action() == "" && s.BootDiffers() {
			d.Reason = guest.Reason{Code: "present", Text: "/etc/fstab has an entry, declared absent"}
		}
	}
	d.Needs = needs(s)
	return d
}

func needs(s read.Mount) (all []guest.Need) {
	if dir := s.MissingParent(); dir != "" {
		all = append(all, guest.Need{Kind: guest.NeedPath, Name: dir, Text: dir + " does not exist; declare the directory before this"})
	}
	if source := s.MissingSource(); source != "" {
		need := guest.Need{Kind: guest.NeedFile, Name: source, Text: source + " does not exist; correct the device, or declare before this what creates it"}
		if s.Binds() {
			need.Kind = guest.NeedPath
		}
		all = append(all, need)
	}
	if unit := s.MissingUnit(); unit != "" {
		all = append(all, guest.Need{Kind: guest.NeedUnit, Name: unit,
			Text: "it depends on " + unit + ", which does not exist, so the next boot could not mount it; declare its package or file before this"})
	}
	return all
}

// Apply performs one action.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	switch action.Verb {
	case "write", "stop":
		return guest.Null, h.MountWrite(declared.GetText("id"))
	case "remove":
		return guest.Null, h.MountRemove(declared.GetText("id"))
	}
	return guest.Null, guest.UnknownVerb(action)
}
