package document

import (
	"strings"

	"gyrum.ai/internal/manifest/schema"
)

// member is a field of a mapping or an item of a list. An item has no name, and the root has no parent.
type member struct {
	Field
	parent *Node
}

func members(n *Node) []member {
	all := make([]member, 0, len(n.Fields)+len(n.Items))
	for _, field := range n.Fields {
		all = append(all, member{field, n})
	}
	for _, item := range n.Items {
		all = append(all, member{Field{Line: item.Line, Column: item.Column, Value: item}, n})
	}
	return all
}

// begin returns the offset of a node's value, after its anchor and tag.
func (f *File) begin(n *Node) int {
	at, _ := f.value(f.offset(n.Line, n.Column))
	return at
}

// end returns the offset after a node.
func (f *File) end(n *Node) int {
	switch {
	case n.alias == n:
		return f.scalarEnd(f.begin(n), "")
	case n.Kind == schema.Null && n.Text == "":
		return f.offset(n.Line, n.Column)
	case !n.isCollection():
		return f.endOfScalar(n)
	case f.isFlow(n):
		return f.flow(f.begin(n), func(int, string) {})
	}
	end := f.begin(n)
	for _, m := range members(n) {
		if !m.Value.IsCopy() {
			end = max(end, f.end(m.Value))
		}
	}
	return end
}

// endOfScalar includes the empty lines that a block scalar keeps.
func (f *File) endOfScalar(n *Node) int {
	from := f.begin(n)
	end := f.scalarEnd(from, n.Text)
	emptyLines := len(n.Text) - len(strings.TrimRight(n.Text, "\n")) - 1
	if f.isBlockScalar(from) && emptyLines > 0 {
		return f.start(f.lineAt(end) + emptyLines)
	}
	return end
}

func (f *File) hasAt(offset int, characters string) bool {
	return offset < len(f.text) && strings.IndexByte(characters, f.text[offset]) >= 0
}

func (f *File) isBlockScalar(begin int) bool { return f.hasAt(begin, "|>") }

// isFlow reports whether a mapping or a list is in brackets. It is asked for each member, so it remembers its answers.
func (f *File) isFlow(n *Node) bool {
	isFlow, isKnown := f.flows[n]
	if !isKnown {
		isFlow = f.hasAt(f.begin(n), "[{")
		f.flows[n] = isFlow
	}
	return isFlow
}

func (f *File) inBlock(m member) bool { return m.parent != nil && !f.isFlow(m.parent) }

func (f *File) beginsLine(offset int) bool {
	return strings.TrimRight(f.text[f.start(f.lineAt(offset)):offset], " \t") == ""
}

// indent returns the number of characters before the key or the dash of a member in block style.
func (f *File) indent(m member) int {
	if m.parent.Kind == schema.Map {
		return m.Column - 1
	}
	_, column := f.position(f.begin(m.parent))
	return column - 1
}

// memberStart returns the offset of a field's key, or of an item with its dash.
func (f *File) memberStart(m member) int {
	if m.parent.Kind == schema.Map || f.isFlow(m.parent) {
		return f.offset(m.Line, m.Column)
	}
	indent := f.indent(m)
	hasDash := func(line string) bool {
		return len(line) > indent && line[indent] == '-' && !strings.Contains(line[:indent], "#")
	}
	line := m.Line
	for line > 1 && !hasDash(f.line(line)) {
		line--
	}
	return f.offset(line, indent+1)
}

// memberEnd returns the offset of the line after a member in block style, and after the comments that are indented like a part of it.
func (f *File) memberEnd(m member) int {
	last := f.lineAt(max(f.memberStart(m), f.end(m.Value)))
	indent := f.indent(m)
	for n := last + 1; n <= len(f.starts); n++ {
		line := f.line(n)
		if strings.TrimSpace(line) == "" {
			continue
		}
		if spaces(line) <= indent {
			break
		}
		last = n
	}
	return f.start(last + 1)
}

// commentsAbove returns the offset of the first line of a member in block style. An item includes the comments right above it. Those
// above a field may describe the whole mapping.
func (f *File) commentsAbove(m member) int {
	line := f.lineAt(f.memberStart(m))
	comment := strings.Repeat(" ", f.indent(m)) + "#"
	for m.parent.Kind == schema.List && line > 1 && strings.HasPrefix(f.line(line-1), comment) {
		line--
	}
	return f.start(line)
}
