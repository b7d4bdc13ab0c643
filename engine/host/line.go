package host

import (
	"cmp"
	"context"
	"regexp"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/lines"
)

var lineCapabilities = []Capability{
	{
		Name: "line_state", Side: Read, Keys: []string{"id"}, DependsOn: []string{"path", "key", "line", "block", "comment", "match", "after", "before", "secrets"},
		Handler: ask(byID(entryOf((*Reader).managedPart).inspect)),
		Doc:     "describes the resource's line or block in its file",
	},
	{
		Name: "line_remove", Side: Write, Keys: []string{"path"}, Requires: declaredAbsent, Handler: joint(entryOf((*Reader).managedPart).edit(true)),
		Doc: "removes the resource's line or block from its file",
	},
	{
		Name: "line_write", Side: Write, Keys: []string{"path"}, Requires: declaredPresent, Handler: joint(entryOf((*Reader).managedPart).edit(false)),
		Doc: "writes the resource's line or block into its file. It makes the file if the resource declares create",
	},
}

// lineReply describes the managed line in a file, and nothing else of the file.
type lineReply struct {
	lines.State
	// TooLarge reports whether the file was too large to be read.
	TooLarge bool `json:"too_large,omitempty"`
	// Note says why a program may read something else from the file than the counts suggest. Only entry_state sets it.
	Note string `json:"note,omitempty"`
	// Overridden is why a program does not use the declared part of its configuration, or "".
	Overridden string `json:"overridden,omitempty"`
	// OverriddenCode is the reason code for Overridden.
	OverriddenCode string `json:"overridden_code,omitempty"`
	// Misplaced reports whether the line or block is on the wrong side of the line that after or before matches.
	Misplaced bool `json:"misplaced,omitempty"`
}

// managedPart returns the part of a file that a resource declares: a line or a block.
func (r *Reader) managedPart(ctx context.Context, res *drift.Resource) (format.Entry, error) {
	var d struct {
		Line                                             *string
		Block, Key, Comment, Match, After, Before, State string
	}
	err := declaredOf(res, &d)
	compile := func(text string) (re *regexp.Regexp) {
		if text != "" && err == nil {
			re, err = regexp.Compile(text)
		}
		return re
	}
	rule := lines.Rule{
		Match: compile(d.Match), After: compile(d.After), Before: compile(d.Before),
		Place: r.sshd.PlaceOf(res),
	}
	switch {
	case err != nil:
		return nil, misusef("%s: %w", res.ID, err)
	case d.Block != "":
		if d.Block, err = r.expandLines(ctx, res, d.Block, true, nil); err != nil {
			return nil, err
		}
		block := lines.Block{
			Name: d.Key, Comment: cmp.Or(d.Comment, "#"), Text: d.Block,
			After: rule.After, Before: rule.Before, Place: rule.Place,
		}
		entry := format.Lines{Part: lines.AfterBOM{Part: block}, After: rule.After, Before: rule.Before}
		if d.State != absent {
			entry.Damage = block.Damage
		}
		return entry, nil
	case d.Line != nil:
		if rule.Line, err = r.expandLines(ctx, res, strings.TrimPrefix(*d.Line, lines.BOM), false, rule.Match); err != nil {
			return nil, err
		}
	case rule.Match != nil: // only to remove lines
		rule = lines.Rule{Line: "\n", Match: rule.Match} // no line has this text
	default:
		return nil, misusef("%s declares no line", res.ID)
	}
	return format.Lines{Part: lines.AfterBOM{Part: rule}, After: rule.After, Before: rule.Before}, nil
}
