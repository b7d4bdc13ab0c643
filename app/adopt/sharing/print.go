package sharing

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"gyrum.ai/app/adopt/keeping"
	"gyrum.ai/app/ui/text"
)

// Print shows the merges, with each edit of a file that was in the catalog before this adopt.
func (o *Offer) Print(w io.Writer, style text.Style) {
	for _, m := range o.Merges {
		line := fmt.Sprintf("%s can share the role %s with %s; that deletes the role %s",
			o.host.Name, m.Shared, text.SomeNames(m.Hosts), m.Own)
		fmt.Fprintln(w, style.Wrapped(line))
		for _, comment := range m.LostComments {
			fmt.Fprintln(w, "  this comment is not kept:", text.Clean(comment))
		}
	}

	diffs := keeping.Diffs(o.files)
	for _, file := range o.files {
		role, _, _ := strings.Cut(strings.TrimPrefix(file.Name, "host-roles/"), "/")
		switch {
		case file.After == nil || slices.Contains(o.host.New, strings.TrimSuffix(role, ".yaml")):
		case file.Before == nil:
			fmt.Fprintf(w, "  %s (new)\n", style.Bold(text.Clean(file.Name)))
		default:
			fmt.Fprint(w, style.FileDiff(file.Name, diffs[file.Name]))
		}
	}
}
