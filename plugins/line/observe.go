// Package line is the resource type line: one managed line in a file that others own, or a block of lines. The rest of the file is
// not changed, and a symlink is not followed.
//
// The plugin never sees the lines of the file. The host returns only how many lines match.
package line

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/internal/place"
)

// Observe counts the lines that the resource is about.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	o, l := place.ObservePart(h, declared, h.LineState)
	if n := l.Managed(); n > 0 {
		o.Observed = guest.Object().With("exists", guest.Bool(true)).With("lines", guest.Int(n)).With("same", guest.Bool(l.Same() == n))
	}
	if !l.IsNull() && anchored(declared) && l.Managed() == 0 && l.Anchors() != 1 {
		o.Inputs = []string{declared.GetText("path")} // another item of the plan may add the line that after or before looks for
	}
	return o
}

func anchored(declared guest.Value) bool { return declared.Has("after") || declared.Has("before") }
