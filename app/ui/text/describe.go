package text

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// name returns the part of an id after its type, such as the path or the name of the package.
func name(ref drift.ResourceRef) string {
	_, n, ok := strings.Cut(ref.ID, ":")
	if !ok {
		return Clean(ref.ID)
	}
	return Clean(n)
}

// itemGlyph returns the glyph of a planned item.
func itemGlyph(it drift.Item) glyph {
	if it.Severity == drift.SeverityError || it.Blocked != "" {
		return gError
	}
	switch it.Action.Verb {
	case drift.Install:
		return gAdd
	case drift.Remove:
		return gRemove
	case drift.Write:
		if len(it.Observed) == 0 || string(it.Observed) == "null" {
			return gAdd
		}
		return gChange
	case drift.Upgrade, drift.Chmod, drift.Chown:
		return gChange
	case drift.Start:
		if restarts(it) {
			return gRestart
		}
		return gStart
	case drift.Enable, drift.Run:
		return gStart
	case drift.Stop, drift.Disable:
		return gStop
	}
	return gNote
}

// restarts reports whether an item restarts or reloads a unit that runs.
func restarts(it drift.Item) bool {
	var params struct{ Restart, Reload bool }
	return json.Unmarshal(it.Action.Params, &params) == nil && (params.Restart || params.Reload) || it.Reason.Code == "reload-needed"
}

// changes returns the changes of an item, safe to print. line has those for the item's own line. If whole is true, beneath
// has the texts of several lines, which are printed below it: a plan must show them completely, because a person approves it.
// Otherwise line has only their first lines. Default values of a new thing, and the command lines of a built-in type, are left out unless
// always is true.
func changes(it drift.Item, whole, always bool) (line, beneath []drift.Change) {
	if it.Action.Verb == drift.Noop {
		return nil, nil
	}
	if len(it.Changes) == 0 { // an older version recorded it, or its type does not list them
		what := string(it.Action.Verb)
		if it.Reason.Text != "" {
			what += ": " + it.Reason.Text
		}
		return []drift.Change{{What: Clean(what)}}, nil
	}
	shown := it.Changes
	if !always {
		shown = essential(it)
	}
	for _, c := range shown {
		if lines := strings.Count(c.To, "\n"); lines > 0 && c.From == "" {
			if whole {
				beneath = append(beneath, c)
				continue
			}
			first, _, _ := strings.Cut(c.To, "\n")
			c.To = fmt.Sprintf("%s [%d lines]", first, lines+1)
		}
		line = append(line, drift.Change{What: Clean(c.What), From: Clean(c.From), To: Clean(c.To)})
	}
	return line, beneath
}

// essential returns the changes of an item without the command lines that its other changes describe, or else without default values.
func essential(it drift.Item) []drift.Change {
	words, commands := splitCommands(it.Resource, it.Changes)
	if len(commands) > 0 {
		return words
	}
	return slices.DeleteFunc(slices.Clone(words), func(c drift.Change) bool { return isDefault(it, c) })
}

// splitCommands separates the changes that a built-in type has described from the command lines that the engine has added behind them.
// The command lines of a custom type stay among its words, because the catalog supplies that code. So do those of an older version
// that has described nothing.
func splitCommands(ref drift.ResourceRef, all []drift.Change) (words, commands []drift.Change) {
	at := slices.IndexFunc(all, func(c drift.Change) bool { return c.What == "run" })
	isDescribed := at > 0 && all[0] != drift.Change{What: "change"}
	if !isDescribed || strings.HasPrefix(ref.Type, catalog.OwnPrefix) {
		return all, nil
	}
	return slices.Concat(all[:at], all[at+1:]), all[at : at+1]
}

// described returns the changes of a resource, with the command lines of a built-in type only if the style asks for them.
func (s Style) described(ref drift.ResourceRef, all []drift.Change) []drift.Change {
	if s.Commands {
		return all
	}
	words, _ := splitCommands(ref, all)
	return words
}

// commands writes the command lines of a built-in type below its result, if the style asks for them.
func (s Style) commands(b *strings.Builder, it drift.Item) {
	if !s.Commands || it.Blocked != "" {
		return
	}
	_, commands := splitCommands(it.Resource, it.Changes)
	for _, c := range commands {
		s.longChange(b, c)
	}
}

// isDefault reports whether a change says nothing that the glyph, or the documentation of the type, does not say already: that a new
// thing is created, with the default mode and owner.
func isDefault(it drift.Item, c drift.Change) bool {
	if c.From != "" {
		return false
	}
	fields := defaults()[it.Resource.Type]
	switch c.What {
	case "":
		return fields["owner"] != "" && c.To == fields["owner"]+":"+fields["group"]
	case "create":
		return c.To == "" && itemGlyph(it) == gAdd
	}
	return c.To != "" && c.To == fields[c.What]
}

// defaults returns the default values of the fields of each type.
var defaults = sync.OnceValue(func() map[string]map[string]string {
	types := map[string]map[string]string{}
	for _, t := range catalog.DescribeTypes() {
		types[t.Name] = map[string]string{}
		for _, f := range t.Fields {
			if value, ok := f.Default.(string); ok {
				types[t.Name][f.Name] = value
			}
		}
	}
	return types
})

// longChange writes a change of several lines below its item, without shortening it.
func (s Style) longChange(b *strings.Builder, c drift.Change) {
	pre := strings.Repeat(" ", indent)
	b.WriteString(pre + s.paint(dim, Clean(c.What)+":") + "\n")
	for _, l := range strings.Split(c.To, "\n") {
		if l != "" {
			l = pre + "  " + Clean(l)
		}
		b.WriteString(l + "\n")
	}
}
