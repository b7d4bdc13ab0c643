package filediff

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/linediff"
)

// This file lets one diff stand for the equal changes of files that differ in other lines.

// gaps are the marks that stand for a part of a line: for a secret, or for what does not fit.
var gaps = []string{"(hidden)", "[secret]", "(not printed)", "${secret:", omitted}

func isChanged(line string) bool { return strings.IndexAny(line, "+-") == 0 }

// isContext reports whether a line of a diff only says where a change is.
func isContext(line string) bool { return strings.IndexAny(line, " @") == 0 || line == omitted }

// ShowsWholeChange reports whether a printed diff has changed lines, and these are the whole
// change. They are not if a line has a gap, or if the diff has a remark instead of some lines.
func ShowsWholeChange(diff string) bool {
	hasChange := false
	for line := range strings.SplitSeq(diff, "\n") {
		if isContext(line) {
			continue
		}

		isRemark := !isChanged(line) && !strings.HasPrefix(line, `\`)
		hasGap := slices.ContainsFunc(gaps, func(gap string) bool { return strings.Contains(line, gap) })
		if isRemark || hasGap {
			return false
		}
		hasChange = true
	}
	return hasChange
}

// Access describes the mode, the owner and the group in the declaration of a file.
func Access(declared json.RawMessage) string {
	fields := canonical.Members(declared)
	return fmt.Sprintf("%s %s %s", fields.Get("mode"), fields.Get("owner"), fields.Get("group"))
}

// HaveSameOrder reports whether two declared contents, which may be nil, have their common lines in
// the same order. If not, the same changed lines may stand in different sections of the two.
func HaveSameOrder(one, other *drift.Content) bool {
	if one == nil || other == nil {
		return true
	}
	mine := linesOf(one)
	theirs := linesOf(other)

	hunks := linediff.Hunks(mine, theirs)
	isOnlyMine := map[string]bool{}
	for _, h := range hunks {
		for _, line := range mine[h.From:h.To] {
			isOnlyMine[line] = true
		}
	}

	for _, h := range hunks {
		for _, line := range theirs[h.NewFrom:h.NewTo] {
			if isOnlyMine[line] {
				return false
			}
		}
	}
	return true
}

func linesOf(c *drift.Content) []string {
	text, _ := c.Open() // the catalog has read it before
	return slices.Collect(strings.Lines(string(text)))
}
