package filediff

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Detail chooses what a plan shows of the files that it writes. By default, that is the first changed lines of each.
type Detail struct {
	// Whole is --diff, and Private is --show-private, which counts only with it.
	Whole, Private bool
	// Terminal is set if a person reads the plan. Otherwise it may end up in a log, and gets the host's lines only with Whole.
	Terminal bool
	// Columns is the width of that terminal, or 0.
	Columns int
	// Edited has the files that somebody has changed since the run that the plan undoes.
	Edited []string `json:"-"`
}

// briefNewFiles is how many files a plan can create and still show their lines by default.
const briefNewFiles = 10

// planned shows the files of one plan.
type planned struct {
	Detail
	engine *engine.Engine
	// restores is set if the plan's new contents are earlier ones of the host, as in an undo.
	restores bool
	// created has the ids of the files that the plan creates.
	created []string
}

// OfPlan returns a function that has the lines that an item of a plan changes, or a remark on why
// it has none. restores is set for the plan of an undo or a cleanup.
func OfPlan(ctx context.Context, e *engine.Engine, items []drift.Item, d Detail, restores bool) func(drift.Item) ([]string, string) {
	p := &planned{Detail: d, engine: e, restores: restores}
	for _, it := range items {
		if isAbsent(it) && p.writesText(it) {
			p.created = append(p.created, it.Resource.ID)
		}
	}
	return func(it drift.Item) ([]string, string) {
		switch block := append(p.replaced(ctx, it), p.block(it)...); {
		case len(block) > 0 && d.Whole:
			return block, ""
		case len(block) > 0:
			return firstChanges(block, p.signs(it), p.width()), ""
		case d.Whole && (it.Action.Verb == drift.Write || p.removesEdit(it)):
			return allLines(ctx, e, it, d.Private, p.showsPartly(it))
		}
		return p.brief(ctx, it)
	}
}

// replaced returns the host's lines that an item replaces in a shared file, as those of a diff. It has none where the plan would not show
// the old lines of a whole file.
func (p *planned) replaced(ctx context.Context, it drift.Item) []string {
	isEdit := it.Action.Verb == drift.Write && it.Blocked == "" && !p.restores && it.Pruned == ""
	showsOldLines := p.Terminal || p.Whole
	if !isEdit || !showsOldLines {
		return nil
	}
	c, ok, err := p.engine.CompareEntry(ctx, it.Resource.ID, MaxSize)
	showsPrivate := p.Whole && p.Private
	isHidden := c.Private && !showsPrivate
	if !ok || whyNoLines(c, err) != "" || isHidden {
		return nil
	}
	return slices.DeleteFunc(withoutSecrets(c.Have, c.Want), func(line string) bool { return line[0] != '-' })
}

// block returns the declared lines that an item writes into a shared file, as those of a diff. An undo's may be private.
func (p *planned) block(it drift.Item) (lines []string) {
	if it.Action.Verb != drift.Write || it.Blocked != "" || p.restores || it.Pruned != "" {
		return nil
	}
	res, isDeclared := p.engine.Resource(it.Resource.ID)
	if !isDeclared || !res.Traits().Shared || res.Text("state") == "absent" {
		return nil
	}
	for line := range strings.Lines(res.Text("block")) {
		lines = append(lines, "+"+strings.TrimSuffix(line, "\n"))
	}
	HideSecrets(lines)
	return lines
}

// signs returns the first characters of those lines of an item's diff that the plan may show by default.
func (p *planned) signs(it drift.Item) string {
	switch {
	case p.Terminal:
		return "+-"
	case p.showsCatalog(it):
		return "+"
	}
	return ""
}

// showsCatalog reports whether an item's new content is the catalog's, and not an earlier one.
func (p *planned) showsCatalog(it drift.Item) bool { return !p.restores && it.Pruned == "" }

// showsPartly reports whether the plan shows those lines of an item's private file that come from the catalog.
func (p *planned) showsPartly(it drift.Item) bool {
	return p.Terminal && p.showsCatalog(it)
}

func isAbsent(it drift.Item) bool { return len(it.Observed) == 0 || string(it.Observed) == "null" }

// writesText reports whether an item writes a whole file with a declared content. The types for parts of a file name their changes.
func (p *planned) writesText(it drift.Item) bool {
	if it.Action.Verb != drift.Write || it.Blocked != "" {
		return false
	}
	res, isDeclared := p.engine.Resource(it.Resource.ID)
	return isDeclared && res.Content != nil && !res.Traits().Shared
}

// removesEdit reports whether an item of an undo removes a file that somebody has edited.
func (p *planned) removesEdit(it drift.Item) bool {
	return it.Action.Verb == drift.Remove && slices.Contains(p.Edited, canonical.Members(it.Declared).Text("path"))
}

func (p *planned) brief(ctx context.Context, it drift.Item) (lines []string, remark string) {
	if !p.writesText(it) && !p.removesEdit(it) {
		return nil, ""
	}
	isOneOfMany := isAbsent(it) && len(p.created) > briefNewFiles
	switch {
	case isOneOfMany && it.Resource.ID == p.created[0]:
		return nil, fmt.Sprintf("(--diff shows the lines of the %d new files)", len(p.created))
	case isOneOfMany:
		return nil, ""
	}
	c, ok, err := p.engine.Compare(ctx, it.Resource.ID, MaxSize)
	isPrivate := c.Private || (c.WillBePrivate && len(c.Have) == 0)
	switch {
	case !ok:
		return nil, ""
	case err == nil && isPrivate && !c.TooLarge && !p.showsPartly(it):
		return nil, "(" + whyPrivate(c) + "; --diff --show-private shows the lines)"
	case whyNoLines(c, err) != "":
		return nil, "(" + whyNoLines(c, err) + ")"
	case isPrivate:
		c.Have = fromCatalog(c)
	case p.showsPartly(it):
		c.Have = revealed(ctx, p.engine, it, c.Have, c.Want)
	}

	diff := withoutSecrets(c.Have, c.Want)
	if !p.showsCatalog(it) { // an unchanged line may have a password of which the catalog knows nothing
		diff = slices.DeleteFunc(diff, func(line string) bool { return line[0] == ' ' })
	}
	return firstChanges(diff, p.signs(it), p.width()), ""
}

// width returns how many characters of a file's line fit beside the margin and the sign.
func (d Detail) width() int {
	const margin = 8
	if d.Columns == 0 {
		return briefWidth
	}
	return min(briefWidth, max(3*around, d.Columns-margin))
}
