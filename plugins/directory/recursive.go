package directory

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/internal/place"
	"gyrum.ai/plugins/internal/warning"
)

// withContents adds the ownership of the contents to the decision about a directory, which may be nil.
func withContents(in guest.Input, p place.Place, d *guest.Decision) *guest.Decision {
	count, modes := in.Observed.Get("misowned").Number(), in.Observed.Get("wrong_mode").Number()
	switch {
	case count == 0 && modes == 0:
		return d
	case d == nil && count == 0:
		d = &guest.Decision{Reason: guest.Reason{Code: "mode-differs"}}
	case d == nil:
		d = &guest.Decision{Reason: guest.Reason{Code: "owner-differs"}}
	}
	if d.Verb != "write" {
		from := d.Params.Get("from")
		if d.Verb, d.Params, d.Needs = "chown", p.Params(), p.Owners(); !from.IsNull() {
			d.Params = d.Params.With("from", from)
		}
	}
	d.Params = d.Params.With("recursive", guest.Bool(true))
	// The count stays out of the action, so that a confirmed plan survives a new file.
	if count > 0 {
		d.Changes = append(d.Changes, guest.Change{What: "chown contents to", To: p.Declared.GetText("owner") + ":" + p.Declared.GetText("group")})
		d.Reason.Text = guest.Join(d.Reason.Text, "; ", "entries with another owner or group: "+guest.Shown(guest.Int(count)))
	}
	if modes > 0 {
		addModes(d, p.Declared, modes)
	}
	if in.Facts.Get("unsafe").Number() > 0 {
		d.Blocked = guest.Join(d.Blocked, "; ", "it contains devices or files with a hard link outside it, and gyrum does not change their owner; "+
			"list them with find -xdev ! -type d -links +1 -o -type b,c, then copy, remove or chown them")
	}
	return d
}

// addModes adds the declared modes of the contents to a decision.
func addModes(d *guest.Decision, declared guest.Value, count int64) {
	add := func(field, entries string) {
		if mode := declared.GetText(field); mode != "" && mode != "keep" {
			d.Params = d.Params.WithText(field, mode)
			d.Changes = append(d.Changes, guest.Change{What: "chmod " + entries + " to", To: mode})
		}
	}
	add("file_mode", "files")
	add("executable_mode", "executable files")
	add("directory_mode", "subdirectories")

	entries := "files"
	if d.Params.Has("directory_mode") {
		entries = "entries"
	}
	d.Reason.Text = guest.Join(d.Reason.Text, "; ", entries+" with another mode: "+guest.Shown(guest.Int(count)))
}

// skippedMounts warns of mounts that keep another owner or group.
func skippedMounts(in guest.Input) *guest.Decision {
	mounts := in.Facts.Get("mounts")
	if mounts.Number() == 0 {
		return nil
	}
	return warning.Decision("mount-skipped", "recursive skips mount points and subvolumes, and these have another owner or group: "+
		guest.Shown(mounts)+"; declare each as a directory")
}

// setIDFiles refuses a file_mode with a set-id bit for a whole tree.
func setIDFiles(declared guest.Value) *guest.Decision {
	mode := declared.GetText("file_mode")
	if !declared.Get("recursive").True() || declared.Has("source") || place.Absent(declared) || len(mode) < 4 || mode[len(mode)-4] < '2' || mode[len(mode)-4] > '7' {
		return nil
	}
	return guest.ErrorDecision("mode-differs", "file_mode "+mode+" would give a set-id bit to every file that somebody puts there; declare such files one by one")
}
