package document

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/catalog/internal/schema"
	"gyrum.ai/engine/internal/lazy"
)

// These limits keep the cost of refusing bad input low.
const (
	// MaxFile is the maximum size of a manifest, in bytes.
	MaxFile = 8 << 20
	// maxSeparators is the maximum number of commas, colons, brackets, dashes and line breaks in a manifest. Each of them can
	// begin a value, and a value takes a few hundred bytes of memory. A manifest with 30,000 resources has fewer.
	maxSeparators = 400_000
	// maxDepth is the maximum depth of nested values. The definitions need six levels.
	maxDepth = 50
	// maxFindings is the maximum number of findings that are listed for one file.
	maxFindings = 100
)

// parser turns the bytes of one file into nodes. It refuses constructs that YAML readers interpret in different ways.
type parser struct {
	*Report
	lines [][]byte
	// last is the latest position that offset looked up, with its byte in the line. Nodes come in the order of the
	// file, and one line can contain millions of them. So offset continues from here instead of from the start of the
	// line.
	last struct{ line, column, byte int }
}

// Parse reads one YAML document. It returns nil when the file cannot be used at all.
func Parse(r *Report, raw []byte) (root *Node) {
	p := &parser{Report: r}
	if !p.bytes(raw) {
		return nil
	}
	defer func() {
		// yaml.v3 reports some errors by panicking. A bad file must not end the program.
		if e := recover(); e != nil {
			p.Add(1, 1, RuleSyntax, "", "the file is not YAML that can be read", "check quotes, brackets and indentation")
			root = nil
		}
	}()
	p.lines = splitLines(raw)
	dec := yaml.NewDecoder(bytes.NewReader(raw))
	var doc yaml.Node
	if err := dec.Decode(&doc); err != nil || len(doc.Content) == 0 {
		p.failed(cmp.Or(err, io.EOF))
		return nil
	}
	before := len(p.Findings)
	root = p.convert(doc.Content[0], 0)
	if len(p.Findings) > before {
		root = nil // YAML readers may disagree about this file, so nothing more in it is checked
	}
	var next yaml.Node
	switch err := dec.Decode(&next); {
	case err == nil:
		p.Add(p.separator(next.Line), 1, "R12", "", "the file holds several YAML documents", "keep one document a file and delete the --- line between")
		return nil
	case !errors.Is(err, io.EOF):
		p.failed(err)
		return nil
	}
	return root
}

// bytes checks what can be checked before parsing: size, encoding and directives.
func (p *parser) bytes(raw []byte) bool {
	switch {
	case len(raw) > MaxFile:
		p.Add(1, 1, RuleSyntax, "", fmt.Sprintf("the file has more than %d bytes (8 MiB)", MaxFile), "move long contents into the role's files folder and name them with source, or divide the role into several")
		return false
	case separators(raw) > maxSeparators:
		p.Add(1, 1, RuleSyntax, "", fmt.Sprintf("the file has more than %d commas, colons, brackets, dashes and line breaks, and reading it would take too much memory", maxSeparators), "move long contents into the role's files folder and name them with source, or divide the role into several")
		return false
	case bytes.HasPrefix(raw, []byte("\xef\xbb\xbf")), bytes.HasPrefix(raw, []byte("\xfe\xff")), bytes.HasPrefix(raw, []byte("\xff\xfe")):
		p.Add(1, 1, "R12", "", "the file begins with a byte order mark", "save it as UTF-8 without a byte order mark")
		return false
	}
	line, start := 1, 0
	for i := 0; i < len(raw); {
		c := raw[i]
		if c < utf8.RuneSelf {
			if c == '\n' {
				line, start = line+1, i+1
			}
			if c < 0x20 && c != '\n' && c != '\r' && c != '\t' || c == 0x7f {
				p.Add(line, 1+utf8.RuneCount(raw[start:i]), "R12", "", fmt.Sprintf("the control character U+%04X", c), `write it as an escape in a string in double quotes, such as "\x01"`)
				return false
			}
			i++
			continue
		}
		r, n := utf8.DecodeRune(raw[i:])
		switch {
		case r == utf8.RuneError && n == 1:
			p.Add(line, 1+utf8.RuneCount(raw[start:i]), "R12", "", fmt.Sprintf("the byte 0x%02x is not UTF-8", c), "save the file as UTF-8")
			return false
		case r == 0x85 || r == 0x2028 || r == 0x2029 || r == 0xfeff:
			p.Add(line, 1+utf8.RuneCount(raw[start:i]), "R12", "", fmt.Sprintf("the character U+%04X, which some YAML readers take for a line break and some do not", r), fmt.Sprintf(`write it as "\u%04x" in a string in double quotes`, r))
			return false
		}
		i += n
	}
	for i, l := range splitLines(raw) {
		if len(l) > 0 && l[0] == '%' {
			p.Add(i+1, 1, "R12", "", "a YAML directive", "delete the line; manifests are YAML 1.2 without directives")
			return false
		}
		if t := bytes.TrimSpace(l); len(t) > 0 && t[0] != '#' {
			break
		}
	}
	return true
}

// separators counts what can begin a value. The number of values is at most twice as high.
func separators(raw []byte) (n int) {
	for _, s := range []string{",", ":", "[", "{", "- ", "-\t", "? ", "\n", "\r"} {
		n += bytes.Count(raw, []byte(s))
	}
	return n
}

// splitLines splits a file at the line breaks that yaml.v3 counts.
func splitLines(raw []byte) [][]byte {
	raw = bytes.ReplaceAll(raw, []byte("\r\n"), []byte("\n"))
	return bytes.Split(bytes.ReplaceAll(raw, []byte("\r"), []byte("\n")), []byte("\n"))
}

var yamlLine = lazy.Regexp(`line (\d+): `)

// failed reports an error of yaml.v3. The text of such an error quotes the file only when it names an alias. failed
// replaces that text.
func (p *parser) failed(err error) {
	if errors.Is(err, io.EOF) {
		p.Add(1, 1, RuleSyntax, "", "the file is empty", "write what it declares, or delete it")
		return
	}
	text, line := strings.TrimPrefix(err.Error(), "yaml: "), 1
	if m := yamlLine().FindStringSubmatchIndex(text); m != nil {
		line, _ = strconv.Atoi(text[m[2]:m[3]])
		text = text[m[1]:]
	}
	line = min(max(line, 1), len(p.lines))
	column := 1
	if i := bytes.IndexFunc(p.lines[line-1], func(r rune) bool { return r != ' ' && r != '\t' }); i >= 0 {
		column = i + 1
	}
	rule, hint := RuleSyntax, "check quotes, brackets and indentation here and in the lines above"
	switch {
	case strings.HasPrefix(text, "unknown anchor"):
		rule, text, hint = "R12", "an alias (*name)", "write the value out, or put it in quotes where it is meant to be text"
		line, column = p.find('*')
	case strings.Contains(text, "undefined tag handle"):
		rule, text, hint = "R12", "a tag (!name)", "delete it, or put the value in quotes where it is meant to be text"
		line, column = p.find('!')
	case strings.Contains(text, "tab character"), strings.Contains(text, "cannot start any token") && p.tabbed(line):
		for !p.tabbed(line) && line < len(p.lines) { // the error names the first line of the block
			line++
		}
		column = bytes.IndexByte(p.lines[line-1], '\t') + 1
		rule, text, hint = "R12", "a tab in the indentation", "indent with spaces"
	case strings.Contains(text, "mapping values are not allowed"):
		hint = "check the indentation, and put a text with a colon in quotes"
	case strings.Contains(text, "cannot start any token"):
		hint = "put a text that begins with such a character in quotes"
	case strings.Contains(text, "did not find expected key"), strings.Contains(text, "could not find expected ':'"):
		hint = "check the indentation of this line and of the ones above"
	}
	p.Add(line, column, rule, "", text, hint)
}

// find returns the first position where a value begins with c.
func (p *parser) find(c byte) (line, column int) {
	for i, l := range p.lines {
		for j := range l {
			if l[j] == c && (j == 0 || strings.IndexByte(" \t[{,", l[j-1]) >= 0) {
				return i + 1, 1 + utf8.RuneCount(l[:j])
			}
		}
	}
	return 1, 1
}

// tabbed reports whether the indentation of a line contains a tab.
func (p *parser) tabbed(line int) bool {
	l := p.lines[line-1]
	return bytes.IndexByte(l[:len(l)-len(bytes.TrimLeft(l, " \t-?"))], '\t') >= 0
}

// separator returns the line of the --- that begins a further document.
func (p *parser) separator(line int) int {
	for i := min(max(line, 1), len(p.lines)); i > 0; i-- {
		if bytes.HasPrefix(p.lines[i-1], []byte("---")) {
			return i
		}
	}
	return max(line, 1)
}

// octalLike matches text that looks like an octal number of YAML 1.1. When it contains the digit 8 or 9, yaml.v3 reads
// a float, but CUE reads a string.
var octalLike = lazy.Regexp(`^[-+]?0[0-9_]+$`)

// convert turns a node of yaml.v3 into a node of this package and reports everything that R12 forbids.
func (p *parser) convert(y *yaml.Node, depth int) *Node {
	n := &Node{Line: y.Line, Column: y.Column}
	if depth > maxDepth {
		p.At(n, RuleSyntax, "", fmt.Sprintf("values nest more than %d levels deep", maxDepth), "no definition needs more than six")
		return n
	}
	p.place(y, n)
	switch y.Kind {
	case yaml.MappingNode:
		n.Kind = schema.Map
		n.Fields = make([]Field, 0, len(y.Content)/2)
		seen := make(map[string]int, len(y.Content)/2)
		for i := 0; i+1 < len(y.Content); i += 2 {
			k := y.Content[i]
			key := p.convert(k, depth+1)
			value := p.convert(y.Content[i+1], depth+1)
			switch {
			case k.Kind == yaml.ScalarNode && k.Tag == "!!merge":
				p.At(key, "R12", "", "a merge key (<<)", "write the fields out")
				continue
			case key.Kind != schema.String:
				p.At(key, "R12", "", "a key that is "+key.Kind.Article()+", not a string", "put the key in quotes")
				continue
			}
			if first, twice := seen[key.Text]; twice {
				p.At(key, "R12", "", fmt.Sprintf("the key %s occurs twice", schema.Printable(key.Text)), fmt.Sprintf("it stands in line %d too; keep one", first))
				continue
			}
			seen[key.Text] = key.Line
			n.Fields = append(n.Fields, Field{Name: key.Text, Line: key.Line, Column: key.Column, Value: value})
		}
	case yaml.SequenceNode:
		n.Kind = schema.List
		n.Items = make([]*Node, 0, len(y.Content))
		for _, c := range y.Content {
			n.Items = append(n.Items, p.convert(c, depth+1))
		}
	case yaml.ScalarNode:
		n.Text = y.Value
		n.Kind = scalarKind(y)
	case yaml.AliasNode:
		n.Kind = schema.Null // place has already reported the alias
	}
	return n
}

// scalarKind returns the kind that CUE's YAML decoder uses for a scalar.
func scalarKind(y *yaml.Node) schema.Kind {
	if y.Style&(yaml.DoubleQuotedStyle|yaml.SingleQuotedStyle|yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
		return schema.String
	}
	switch y.ShortTag() {
	case "!!bool":
		return schema.Bool
	case "!!int":
		return schema.Int
	case "!!float":
		if octalLike().MatchString(y.Value) {
			return schema.String
		}
		return schema.Float
	case "!!null":
		return schema.Null
	}
	return schema.String
}

// place reports anchors, aliases, tags, and tabs in the indentation. It checks the text before and at a node.
func (p *parser) place(y *yaml.Node, n *Node) {
	if y.Line < 1 || y.Line > len(p.lines) {
		return
	}
	line := p.lines[y.Line-1]
	at := p.offset(y.Line, y.Column)
	for _, c := range line[:at] {
		if c == '\t' {
			p.At(n, "R12", "", "a tab in the indentation", "indent with spaces")
			break
		}
		if c != ' ' && c != '-' && c != '?' {
			break
		}
	}
	begins := byte(0)
	if at < len(line) {
		begins = line[at]
	}
	switch {
	case y.Kind == yaml.AliasNode:
		p.At(n, "R12", "", "an alias (*name)", "write the value out, or put it in quotes where it is meant to be text")
	case y.Anchor != "":
		p.At(n, "R12", "", "an anchor (&name)", "write the value out where it is used, or put it in quotes where it is meant to be text")
	case y.Style&yaml.TaggedStyle != 0, begins == '!' && y.Kind != 0:
		p.At(n, "R12", "", "a tag (!name)", "delete it, or put the value in quotes where it is meant to be text")
	}
}

// offset returns the index of the byte at which a column begins in a line. Lines and columns count from 1.
func (p *parser) offset(line, column int) int {
	last := &p.last
	if line != last.line || column < last.column {
		last.line, last.column, last.byte = line, 1, 0
	}
	for l := p.lines[line-1]; last.column < column && last.byte < len(l); last.column++ {
		_, size := utf8.DecodeRune(l[last.byte:])
		last.byte += size
	}
	return last.byte
}

// YAML returns a node as YAML.
func (n *Node) YAML() []byte {
	var out bytes.Buffer
	enc := yaml.NewEncoder(&out)
	enc.SetIndent(2)
	if err := enc.Encode(n.yamlNode()); err != nil {
		panic(err) // nodes have only kinds that YAML has
	}
	return out.Bytes()
}

func (n *Node) yamlNode() *yaml.Node {
	y := &yaml.Node{Kind: yaml.ScalarNode, Value: n.Text}
	switch n.Kind {
	case schema.Map:
		y.Kind = yaml.MappingNode
		for _, f := range n.Fields {
			key := &yaml.Node{}
			key.SetString(f.Name)
			y.Content = append(y.Content, key, f.Value.yamlNode())
		}
	case schema.List:
		y.Kind = yaml.SequenceNode
		if !slices.ContainsFunc(n.Items, func(item *Node) bool { return item.Kind == schema.Map || item.Kind == schema.List }) {
			y.Style = yaml.FlowStyle
		}
		for _, item := range n.Items {
			y.Content = append(y.Content, item.yamlNode())
		}
	case schema.String:
		y.SetString(n.Text)
	case schema.Null:
		y.Tag, y.Value = "!!null", "null"
	}
	return y
}
