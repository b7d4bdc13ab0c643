package document

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// indentStep is the indentation of a new mapping or list under its key.
const indentStep = 2

var (
	bareWord = lazy.Regexp(`^[A-Za-z][\w.@-]*$`)
	// numberLike matches strings that other readers of YAML take for a number, a time or a date.
	numberLike = lazy.Regexp(`^[-+]?[0-9][0-9_:eE-]*$`)
)

// Quote returns a string as YAML that is valid in any context. A simple word gets no quotes.
func Quote(text string) string {
	if _, isBool := Boolean(text); !isBool && !strings.EqualFold(text, "null") && bareWord().MatchString(text) {
		return text
	}
	return strconv.Quote(text)
}

// quote returns a string as it is valid anywhere in this file.
func (f *File) quote(text string) string {
	if !f.isJSON {
		return Quote(text)
	}
	// encoding/json leaves some control characters as they are, which YAML does not allow.
	var out strings.Builder
	for _, r := range text {
		switch {
		case strings.ContainsRune("\"\\\n\r\t", r):
			escaped := strconv.Quote(string(r))
			out.WriteString(escaped[1 : len(escaped)-1])
		case r <= 0xffff && !unicode.IsPrint(r):
			fmt.Fprintf(&out, `\u%04x`, r)
		default:
			out.WriteRune(r)
		}
	}
	return `"` + out.String() + `"`
}

// inline returns a node in flow style.
func (f *File) inline(n *Node) string {
	switch n.Kind {
	case schema.List:
		return "[" + strings.Join(f.flowMembers(n, members(n)), ", ") + "]"
	case schema.Map:
		return "{" + strings.Join(f.flowMembers(n, members(n)), ", ") + "}"
	case schema.String:
		return f.inQuotes(n.Text, n.wishes().quote)
	}
	return cmp.Or(n.Text, "null")
}

func (f *File) flowMembers(parent *Node, added []member) []string {
	var texts []string
	for _, m := range added {
		switch {
		case parent.Kind == schema.Map:
			texts = append(texts, f.quote(m.Name)+": "+f.inline(m.Value))
		case !m.Value.isRemark():
			texts = append(texts, f.inline(m.Value))
		}
	}
	return texts
}

// inQuotes returns a string with a certain quotation mark, if that can be used. Without one, it has quotes unless it is a simple word.
func (f *File) inQuotes(text string, mark byte) string {
	single := "'" + strings.ReplaceAll(text, "'", "''") + "'"
	switch {
	case f.isJSON || mark == 0:
		return f.quote(text)
	case mark == '\'' && readsAs("- "+single, text):
		return single
	}
	return strconv.Quote(text)
}

// readsAs reports whether some YAML is a list with just one string.
func readsAs(list, text string) bool {
	f := Read(&Report{}, []byte(list))
	return f != nil && f.text == list && len(f.Root.Items) == 1 && Equal(f.Root.Items[0], StringNode(text))
}

// quoteOf returns the quotation mark of a node, or 0.
func (f *File) quoteOf(n *Node) byte {
	if n.Kind != schema.String || !f.hasAt(f.begin(n), `"'`) {
		return 0
	}
	return f.text[f.begin(n)]
}

// quotedLike gives new items of a list the quotation mark of their neighbour.
func (f *File) quotedLike(neighbour member, added []member) []member {
	mark := f.quoteOf(neighbour.Value)
	for i, m := range added {
		if neighbour.parent.Kind == schema.List && m.Value.Kind == schema.String && m.Value.wish == nil {
			added[i].Value = &Node{Kind: schema.String, Text: m.Value.Text, wish: &wish{quote: mark}}
		}
	}
	return added
}

// inStyleOf returns the text for a value that replaces a scalar, with the same quotes or none if it can.
func (f *File) inStyleOf(m member, wanted *Node) string {
	text, mark := wanted.Text, f.quoteOf(m.Value)
	if wanted.Kind != schema.String {
		return f.inline(wanted)
	}
	if wanted.wishes().quotesValue {
		mark = '"'
	}
	list := "[" + text + "]"
	if f.inBlock(m) {
		list = "- " + text
	}
	_, isSwitch := Boolean(text)
	isSpecialKey := text == "<<" || text == "=" // YAML 1.1 gives them types of their own
	isDisputed := isSwitch || isSpecialKey || numberLike().MatchString(text)
	if mark == 0 && !f.isJSON && !isDisputed && readsAs(list, text) {
		return text
	}
	return f.inQuotes(text, mark)
}

// blockScalar returns the text for a value that replaces a block scalar. It keeps the comment in the header.
func (e *editor) blockScalar(m member, wanted *Node) string {
	from, text := e.begin(m.Value), wanted.Text
	header := e.lineAt(from)
	comment := strings.TrimLeft(e.text[from:e.start(header)+len(e.line(header))], "|>+-123456789")
	if !e.usesBlocks || wanted.Kind != schema.String || !e.inBlock(m) {
		return e.inline(wanted) + comment
	}

	indent, _ := e.block(header, m.Value.Text)
	if indent <= e.indent(m) { // the old one is empty
		indent = e.indent(m) + indentStep
	}
	indicators := ""
	if strings.IndexAny(text, " \t\n") == 0 { // the indentation cannot be told from the first line
		indicators = strconv.Itoa(indent - e.indent(m))
	}
	if !strings.HasSuffix(text, "\n") {
		indicators += "-"
	} else if strings.HasSuffix(text, "\n\n") || text == "\n" {
		indicators += "+"
	}
	if !readsAs("- |"+indicators+"\n"+reindented(text, 0, indent-e.indent(m), "\n"), text) {
		return e.inline(wanted) + comment
	}
	return strings.TrimSuffix("|"+indicators+comment+e.lineBreak+reindented(text, 0, indent, e.lineBreak), e.lineBreak)
}

// blockLines returns new members in block style. Mappings in a field are in block style too.
func (e *editor) blockLines(parent *Node, added []member, indent int) string {
	var out strings.Builder
	margin := strings.Repeat(" ", indent)
	for _, m := range added {
		wish := m.Value.wishes()
		out.WriteString(reindented(wish.comments, 0, indent, e.lineBreak))
		switch {
		case m.Value.isRemark():
		case wish.lines != "" && e.usesBlocks:
			out.WriteString(reindented(wish.lines, 0, indent, e.lineBreak))
		case parent.Kind == schema.List:
			out.WriteString(margin + "- " + e.inline(m.Value) + e.lineBreak)
		case len(m.Value.Fields) > 0:
			out.WriteString(margin + Quote(m.Name) + ":" + e.lineBreak + e.blockLines(m.Value, members(m.Value), indent+indentStep))
		default:
			out.WriteString(margin + Quote(m.Name) + ": " + e.inline(m.Value) + e.lineBreak)
		}
	}
	return out.String()
}
