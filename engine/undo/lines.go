package undo

import (
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/journal"
)

// linesOf returns the lines and blocks that a run has written or removed. Everything else in a cleanup knows only their file.
func linesOf(log *journal.Log, types []drift.Type) (lines []*thing) {
	for _, rec := range log.Records {
		e := rec.Effect
		if e == nil || e.Name != "line_write" || e.Phase != "before" || e.Item < 0 || e.Item >= len(log.Items) {
			continue
		}
		if t := thingOf(log.Items[e.Item], withRecorded(types, log), true); t.traits != nil && t.traits.Render == drift.RenderLines {
			t.Kind, t.Name, t.gone = "", t.id, t.resource().Text("state") == "absent"
			lines = append(lines, t)
		}
	}
	return lines
}

// droppedLines returns the lines that no manifest declares any more, in files of which a manifest still declares something else.
func droppedLines(logs []*journal.Log, types []drift.Type, declared func(drift.ThingKind, string) bool) (dropped []*thing) {
	seen := map[string]bool{}
	for _, log := range slices.Backward(logs) {
		for _, t := range linesOf(log, types) {
			if seen[t.id] {
				continue
			}
			seen[t.id] = true
			res := t.resource()
			file := res.Text("path")
			if !t.gone && !declared("", t.id) && declared(drift.File, file) && !declared("", "the content of "+realPath(file)) &&
				!declared("", "the line "+res.Text("line")+" in "+realPath(file)) && containsLines(readKeys(file), res.Text("line")+res.Text("block")) {
				dropped = append(dropped, t)
			}
		}
	}
	slices.SortFunc(dropped, func(a, b *thing) int { return strings.Compare(a.id, b.id) })
	return dropped
}

// containsLines reports whether a file has a text as whole lines, with any value for each secret in it.
func containsLines(file []byte, text string) bool {
	pieces := regexp.MustCompile(`\$\{secret:[^}]*\}`).Split(strings.TrimSuffix(text, "\n"), -1)
	for i, piece := range pieces {
		pieces[i] = strings.ReplaceAll(regexp.QuoteMeta(piece), "\n", `\r?\n`)
	}
	found, err := regexp.Match(`(?m)^`+strings.Join(pieces, `(?s:.*)`)+`\r?$`, file)
	return found || err != nil // a block that is too large for a pattern may be there
}
