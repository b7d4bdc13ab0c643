package manifest

import (
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
)

// placed is a resource with a path, prepared for the rules about lines.
type placed struct {
	*Declared
	role   *Role
	line   *document.Node // nil when it is missing or wrong
	match  *regexp.Regexp // nil when there is none
	entry  string         // the section and key of a keyed entry
	format string         // of a keyed entry
	block  []string       // the lines of a block that is to be there
}

// quarrel is a conflict between two resources of one file (R7). Each of them would undo the changes of the other.
type quarrel struct {
	a, b placed
	text string
}

// quarrels returns the conflicts between resources of the same file: a line in a file that another resource owns whole,
// two identical lines, and a line or a block that the match expression of another line finds. With several roles it compares only
// resources of different roles, because each role was checked when it was read. It compares only resources that share a
// path with a line, so that the cost grows with the number of resources.
func quarrels(roles []*Role) []quarrel {
	shared := map[string][]placed{}
	eachResource(roles, func(_ *Role, d *Declared) {
		if d.Traits().Shared && d.Path != "" {
			shared[d.Path] = nil
		}
	})
	var out []quarrel
	eachResource(roles, func(ro *Role, d *Declared) {
		before, ok := shared[d.Path]
		if !ok {
			return
		}
		b := place(ro, d)
		for _, a := range before {
			if a.role == ro && len(roles) > 1 {
				continue
			}
			if text := quarrelOf(a, b); text != "" {
				out = append(out, quarrel{a, b, text})
			}
		}
		shared[d.Path] = append(before, b)
	})
	return out
}

func place(ro *Role, d *Declared) placed {
	p := placed{Declared: d, role: ro}
	if d.Traits().Render == drift.RenderEntry && len(d.Wrong) == 0 {
		p.entry, p.format = entryPath(d), d.text("format")
	}
	if d.Traits().Render == drift.RenderLines && d.right("line") {
		p.line = d.Node.Get("line")
		if match := d.Node.Str("match"); match != "" {
			p.match, _ = regexp.Compile(match) // an invalid expression has its own finding
		}
	}
	if text := d.Node.Str("block"); d.Traits().Render == drift.RenderLines && d.present && text != "" {
		p.block = strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	}
	return p
}

// changes reports whether a line resource would change or remove a line of a block.
func (p placed) changes(block []string) bool {
	return slices.ContainsFunc(block, func(line string) bool {
		if p.line != nil && line == p.line.Text {
			return !p.present
		}
		return p.match != nil && p.match.MatchString(line)
	})
}

// finds reports whether the expression of a resource meets the line of another one.
func (p placed) finds(other placed) bool {
	return p.match != nil && other.line != nil && p.match.MatchString(other.line.Text)
}

// ownsContent reports whether a resource owns what is in its file, and not only the mode and owner.
func ownsContent(d *Declared) bool {
	once := d.interpreted("once")
	return !d.Schema.DeclaresContent() || !d.present || (once == nil || once.Text != "true") && (d.Node.Get("content") != nil || d.Node.Get("source") != nil)
}

// quarrelOf returns why two resources of one path conflict, or "" when they do not. Two resources that both own the
// whole file are reported by another check.
func quarrelOf(a, b placed) string {
	switch {
	case a.format != "" && a.format == b.format && a.Schema == b.Schema && !strings.HasPrefix(a.entry, b.entry) && !strings.HasPrefix(b.entry, a.entry):
		return "" // the usual pair of a file with many settings
	case a.ID == b.ID || !a.Traits().Shared && !b.Traits().Shared:
		return ""
	case !a.Traits().Shared && !ownsContent(a.Declared) || !b.Traits().Shared && !ownsContent(b.Declared):
		return ""
	case !a.Traits().Shared:
		return b.ID + " is a " + b.Type + " of a file that " + a.ID + " owns whole"
	case !b.Traits().Shared:
		return a.ID + " is a " + a.Type + " of a file that " + b.ID + " owns whole"
	case a.entry != "" && a.entry == b.entry:
		return a.ID + " and " + b.ID + " are the same key"
	case a.entry != "" && b.entry != "" && a.format != b.format:
		return a.ID + " and " + b.ID + " have different formats"
	case a.entry != "" && b.entry != "" && (a.present || b.present) && (strings.HasPrefix(a.entry, b.entry) || strings.HasPrefix(b.entry, a.entry)):
		return "one of " + a.ID + " and " + b.ID + " contains the other"
	case a.changes(b.block):
		return a.ID + " matches a line of the block " + b.ID
	case b.changes(a.block):
		return b.ID + " matches a line of the block " + a.ID
	case a.line != nil && b.line != nil && a.line.Text == b.line.Text:
		return a.ID + " and " + b.ID + " are the same line"
	case a.finds(b):
		return "match of " + a.ID + " meets " + b.ID
	case b.finds(a):
		return "match of " + b.ID + " meets " + a.ID
	}
	return ""
}
