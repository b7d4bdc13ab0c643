package document

import (
	"errors"
	"strings"
)

// wish says how Update is to write a node.
type wish struct {
	// comments and lines are the text of the node as a member in block style, with its key or dash and without indentation.
	comments, lines string
	// quote is the quotation mark for a new string, or 0.
	quote byte
	// quotesKey and quotesValue ask for double quotes, even if nothing else changes.
	quotesKey, quotesValue bool
}

func (n *Node) wishes() wish {
	if n.wish == nil {
		return wish{}
	}
	return *n.wish
}

// Commented makes Update write some lines of comments above the new member that has this value, if
// the file is in block style there.
func (n *Node) Commented(lines string) *Node {
	n.wish = &wish{comments: lines}
	return n
}

// isRemark reports whether an item of a list has no value, and only stands for comments.
func (n *Node) isRemark() bool { return n.Kind == "" }

// Template reads fields or items that are to be added to another file. Where that file is in block style, Update writes them as they are
// written here, and an item with the comments above it. For a text with only comments, the result has one item that adds just these.
func Template(text string) (*Node, error) {
	report := &Report{}
	f := Read(report, []byte(text))
	if f == nil {
		return nil, errors.New(report.Findings[0].Message)
	}
	if f.Empty {
		remark := &Node{wish: &wish{comments: reindented(text, spaces(text), 0, "\n")}}
		return &Node{Items: []*Node{remark}}, nil
	}
	f.flows = map[*Node]bool{}
	f.noteLayout(f.Root)
	f.Root.Place(0, 0) // Update would take an item for the one at the same position in the other file
	return f.Root, nil
}

func (f *File) noteLayout(n *Node) {
	if n.alias != nil || !n.isCollection() || f.isFlow(n) {
		return
	}
	for _, m := range members(n) {
		if m.Value.alias != nil {
			continue
		}
		start, indent := f.memberStart(m), f.indent(m)
		if f.beginsLine(start) {
			m.Value.wish = &wish{
				comments: reindented(f.text[f.commentsAbove(m):start-indent], indent, 0, "\n"),
				lines:    reindented(f.text[start-indent:f.memberEnd(m)], indent, 0, "\n"),
			}
		}
		f.noteLayout(m.Value)
	}
}

// reindented returns lines with another indentation and another line break. Empty lines stay empty.
func reindented(text string, old, wanted int, lineBreak string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line[min(old, spaces(line)):], "\r\n")
		if line != "" {
			out.WriteString(strings.Repeat(" ", wanted) + line)
		}
		out.WriteString(lineBreak)
	}
	return out.String()
}

// QuoteWhere asks Update to put the keys and the strings at some positions in double quotes.
func (n *Node) QuoteWhere(isWanted func(line, column int) bool) {
	for parent := range n.All() {
		for _, m := range members(parent) {
			quotesKey := len(parent.Fields) > 0 && isWanted(m.Line, m.Column)
			quotesValue := m.Value.IsScalar() && isWanted(m.Value.Line, m.Value.Column)
			if quotesKey || quotesValue {
				m.Value.wish = &wish{quotesKey: quotesKey, quotesValue: quotesValue}
			}
		}
	}
}
