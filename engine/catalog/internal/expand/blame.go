package expand

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// use is a substitution in a resource.
type use struct {
	in *expr
	datum
	by *renderer
}

var inResource = lazy.Regexp(`^resources\[([0-9]+)\](.*)$`)

// Blame adds the origins of the values to a finding about the manifest. If a host or a group has set the wrong field, the finding moves
// to that line, and its hint names the line of the role.
func (res *Result) Blame(f document.Finding) document.Finding {
	m := inResource().FindStringSubmatch(f.Path)
	if m == nil {
		return f
	}
	i, _ := strconv.Atoi(m[1])
	if i >= len(res.uses) {
		return f
	}
	field, role := m[2], f.Pos
	var notes []string
	for _, u := range res.uses[i] {
		identifies := field == "" && slices.Contains([]string{".path", ".name", ".names", ".id"}, u.in.at)
		if !identifies && !within(field, u.in.at) {
			continue
		}
		o := u.by.origin(descend(u.datum, strings.TrimPrefix(field, u.in.at)))
		if o.File != role.File && f.Pos == role && !identifies {
			f.Pos = drift.Position{File: o.File, Line: o.Line, Column: o.Column}
			notes = append(notes, fmt.Sprintf("%s:%d uses %s", role.File, role.Line, o.name))
		} else if note := fmt.Sprintf("%s:%d sets %s", o.File, o.Line, o.name); len(notes) < 3 && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	f.Hint = strings.Trim(f.Hint+"; "+strings.Join(notes, "; "), "; ")
	return f
}

// descend returns the part of a datum at a path such as .a[1], as far as it exists.
func descend(d datum, path string) datum {
	for i, n := range d.Items {
		if step := "[" + strconv.Itoa(i) + "]"; within(path, step) {
			return descend(d.below(strconv.Itoa(i), n), path[len(step):])
		}
	}
	for _, f := range d.Fields {
		if step := "." + schema.Printable(f.Name); within(path, step) {
			return descend(d.below(f.Name, f.Value), path[len(step):])
		}
	}
	return d
}
