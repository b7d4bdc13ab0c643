// Package aptsource is the resource type apt_source: a file that declares a repository to apt, with the repository's key. The catalog
// makes the content of the fields. Everything else is as for the type file, except that no other source file may give another key for the
// repository: apt would then read none of them.
package aptsource

import (
	"strings"

	"gyrum.ai/plugins/file"
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/place"
	"gyrum.ai/plugins/internal/warning"
)

// Observe reads the state of the file. The host looks for another file that contradicts it.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	o := file.Observe(h, declared)
	refused := read.Stat{Value: o.Facts.Get("stat")}.Refused()
	if other, _, _ := strings.Cut(refused, " "); strings.HasPrefix(other, "/") { // a file, which the plan may remove or change
		o.Inputs = []string{other}
	}
	return o
}

// Diff compares the file with the declared source.
func Diff(in guest.Input) *guest.Decision {
	d, refused := file.Diff(in), place.FromInput(in).Stat.Refused()
	switch unlisted := place.FromInput(in).Stat.Unlisted(); {
	case d == nil && refused == "" && unlisted != "":
		return warning.Decision("source-unusable", "apt's last update got no package list for "+unlisted+
			"; run apt-get update, and correct uris, suites, components or key if that fails again")
	case refused == "":
	case len(in.Inputs) > 0: // the plan removes or changes the other file
		if d != nil && d.Blocked == refused {
			d.Blocked = ""
		}
	case d == nil:
		return guest.ErrorDecision("key-differs", refused)
	default:
		d.Reason, d.Blocked = guest.Reason{Code: "key-differs", Text: "another file gives another key for the repository"}, refused
	}
	return d
}

// Apply performs one action on the file.
func Apply(r read.Host, w write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	return file.Apply(r, w, declared, action)
}
