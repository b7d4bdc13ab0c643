package document

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/linediff"
)

// ByteOrderMark is what some editors write at the start of a file in UTF-8.
const ByteOrderMark = "\ufeff"

var (
	errLayout = errors.New("the layout of this YAML cannot be edited safely")
	errShared = errors.New("this YAML cannot be edited safely, because it shares values through anchors")
)

// Update returns a YAML or JSON file with other data. It calls change with a copy of the file's root, and edits the text wherever that
// copy differs afterwards, so any number of changes take one pass. Comments, quotes, indentation, flow style, line ends and a byte order
// mark stay as they are, and JSON stays JSON. UTF-16 becomes UTF-8. Update reads the result again, and fails unless it has exactly the
// wanted data. For example, it does not change a value that an alias repeats.
func Update(raw []byte, change func(root *Node) error) ([]byte, error) {
	report := &Report{}
	f := Read(report, raw)
	if f == nil {
		first := report.Findings[0]
		return nil, fmt.Errorf("line %d: %s", first.Pos.Line, first.Message)
	}
	wanted := f.Root.Clone()
	if err := change(wanted); err != nil {
		return nil, err
	}
	original := UTF8(raw)
	f.isJSON = json.Valid(original)
	if f.isJSON {
		wanted = respelledForJSON(wanted)
	}

	data := withoutRemarks(wanted)
	for _, usesBlocks := range []bool{true, false} { // what follows a block scalar can change its value
		edited := f.edited(wanted, usesBlocks)
		if edited == f.text && Equal(data, f.Root) {
			return raw, nil
		}
		text := []byte(withoutRepairs(string(original), f.text, edited))
		after := Read(&Report{}, text)
		hasData := after != nil && Equal(data, after.Root)
		keepsJSON := !f.isJSON || json.Valid(text)
		if hasData && keepsJSON {
			return WithMarkOf(raw, text), nil
		}
	}
	for n := range f.Root.All() {
		if n.alias != nil {
			return nil, errShared
		}
	}
	return nil, errLayout
}

// WithMarkOf returns a new text of a file with the byte order mark of the old one, if that has the mark of UTF-8.
func WithMarkOf(old, text []byte) []byte {
	mark := []byte(ByteOrderMark)
	if !bytes.HasPrefix(old, mark) {
		return text
	}
	return slices.Concat(mark, bytes.TrimPrefix(text, mark))
}

// respelledForJSON returns a copy in which scalars such as True and 0x10 are written as JSON requires.
func respelledForJSON(root *Node) *Node {
	root = root.Clone()
	for n := range root.All() {
		isLiteral := n.Kind != schema.String && n.Text != ""
		if isLiteral && !json.Valid([]byte(n.Text)) {
			n.Text = string(n.JSON())
		}
	}
	return root
}

func withoutRemarks(root *Node) *Node {
	root = root.Clone()
	for n := range root.All() {
		n.Items = slices.DeleteFunc(n.Items, (*Node).isRemark)
	}
	return root
}

// withoutRepairs undoes what Read has done to the lines that were not edited. Read keeps the number of each line.
func withoutRepairs(original, repaired, edited string) string {
	if original == repaired {
		return edited
	}
	split := func(text string) []string { return strings.SplitAfter(text, "\n") }
	originalLines, repairedLines, lines := split(original), split(repaired), split(edited)
	for old, now := range linediff.Kept(repairedLines, lines) {
		if now >= 0 {
			lines[now] = originalLines[old]
		}
	}
	return strings.Join(lines, "")
}
