package document

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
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

// maxAliased is the maximum number of values that the aliases of a file expand to. Their text is limited to MaxFile.
const maxAliased = 400_000

// File is a YAML file that has been read.
type File struct {
	// Root is an empty mapping if the file is Empty: it has nothing but comments.
	Root  *Node
	Empty bool
	// Plain reports whether the file has only syntax that every version of gyrum reads.
	Plain bool
	// Forms lists what gyrum accepts in the file and CUE does not.
	Forms []Form
	// Words has the unquoted strings that may be ambiguous.
	Words Words

	source
	// isJSON and flows are set only for a file that is edited. flows remembers which collections are in flow style.
	isJSON bool
	flows  map[*Node]bool
}

// parser turns the bytes of one file into nodes. It refuses constructs that YAML readers interpret in different ways.
type parser struct {
	*Report
	file *File
	// alias is the outermost alias that is being expanded. values and size count what all aliases have expanded to.
	alias        *Node
	values, size int
	stopped      bool // a limit was exceeded
	nbsp         int  // the first line with a no-break space in its indentation or after a colon
}

// Parse reads one YAML document that must not be empty. It returns nil when the file cannot be used at all.
func Parse(r *Report, raw []byte) *Node { return Read(r, raw).Required(r) }

// Required returns the root of a file, which may be nil, and reports an empty file.
func (f *File) Required(r *Report) *Node {
	if f == nil {
		return nil
	}
	if f.Empty {
		r.Add(1, 1, RuleSyntax, "", "the file is empty", "write what it declares, or delete it")
		return nil
	}
	return f.Root
}

// Read reads one YAML document and expands its aliases. It returns nil when the file cannot be used at all.
func Read(r *Report, raw []byte) *File {
	text := raw
	if len(raw) <= MaxFile { // a larger file may be truncated
		text = UTF8(raw)
	}
	f := &File{Root: &Node{Kind: schema.Map, Line: 1, Column: 1}, Empty: true, Plain: bytes.Equal(raw, text)}
	p := &parser{Report: r, file: f}
	wasUTF16 := !bytes.HasSuffix(raw, text)
	if !p.bytes(text, wasUTF16) {
		return nil
	}
	written := string(text)
	f.source = newSource(written)
	if wasUTF16 {
		f.note(1, "the file is UTF-16", "save it as UTF-8")
	}
	f.dropVersion()
	docs, err := documents(f.text)
	if err != nil {
		docs, err = f.repair(err)
	}
	if err != nil {
		p.failed(err)
		return nil
	}
	before := len(r.Findings)
	for _, doc := range docs {
		switch y := doc.Content[0]; {
		case y.Tag == "!!null" && y.Value == "" && y.Kind == yaml.ScalarNode:
			at := f.start(doc.Line)
			f.Forms = append(f.Forms, Form{Line: doc.Line, Column: 1, Message: "an empty YAML document", Hint: "delete the ---", edits: func() []edit { return f.dropMarkers(at) }})
		case y.Kind == yaml.ScalarNode && p.nbsp > 0:
			p.Add(p.nbsp, 1, "R12", "", noBreakSpace, "write ordinary spaces")
		case y.Style&yaml.FlowStyle == 0 && slashComment().MatchString(f.line(y.Line)):
			p.Add(y.Line, 1, RuleSyntax, "", foreignComment, "begin it with #")
		case !f.Empty:
			p.Add(doc.Line, 1, "R12", "", "the file holds several YAML documents", "keep one document a file and delete the --- line between")
			return nil
		default:
			f.Root, f.Empty = p.convert(y, 0), false
		}
	}
	if len(r.Findings) > before {
		return nil // YAML readers may disagree about this file, so nothing more in it is checked
	}
	if f.text != written {
		f.Words = nil // their columns are not those of the file
	}
	return f
}

// documents parses all documents of a text.
func documents(text string) (docs []*yaml.Node, err error) {
	defer func() {
		if recover() != nil { // yaml.v3 reports some errors by panicking
			err = errors.New("the file is not valid YAML")
		}
	}()
	for dec := yaml.NewDecoder(strings.NewReader(text)); ; {
		doc := &yaml.Node{}
		if err := dec.Decode(doc); errors.Is(err, io.EOF) {
			return docs, nil
		} else if err != nil {
			return nil, err
		}
		docs = append(docs, doc)
	}
}

// convert turns a node of yaml.v3 into a node of this package and reports everything that R12 forbids.
func (p *parser) convert(y *yaml.Node, depth int) *Node {
	n := &Node{Line: y.Line, Column: y.Column}
	if y.Kind == yaml.AliasNode {
		if y = y.Alias; p.alias == nil {
			p.alias = n
			defer func() { p.alias = nil }()
		}
	}
	if n.alias = p.alias; !p.withinLimits(n, y, depth) {
		return n
	}
	switch y.Kind {
	case yaml.MappingNode:
		n.Kind = schema.Map
		p.mapping(n, y, depth)
	case yaml.SequenceNode:
		n.Kind, n.Items = schema.List, make([]*Node, 0, len(y.Content))
		for _, c := range y.Content {
			n.Items = append(n.Items, p.convert(c, depth+1))
		}
		n.CommentedOut = len(n.Items) == 0 && p.file.opensWithComment(y.Line, y.Column)
	default:
		n.Kind, n.Text = scalarKind(y), y.Value
		if n.Kind == schema.String && y.Style == 0 && len(n.Text) > 1 && len(n.Text) < 4 {
			_, n.Switch = Boolean(n.Text)
		}
		p.noteWord(n, y)
		n.Swallowed = n.Kind == schema.Null && p.file.Swallowed(&Node{Text: y.Value, Line: y.Line, Column: y.Column})
	}
	if y.Style&yaml.TaggedStyle != 0 {
		p.tagged(n, y)
	} else if y.Kind == yaml.ScalarNode && y.Value != "" && p.alias == nil && strings.HasPrefix(p.file.from(y.Line, y.Column), "!") {
		p.At(n, "R12", "", "a value that begins with !, which YAML would drop", "put the value in quotes")
	}
	if y.Anchor != "" || p.file.tabbed[y.Line] {
		p.file.Plain = false
	}
	return n
}

func (p *parser) withinLimits(n *Node, y *yaml.Node, depth int) bool {
	if p.alias != nil {
		p.values, p.size = p.values+1, p.size+len(y.Value)
	}
	switch {
	case p.stopped:
	case depth > maxDepth && p.alias != nil:
		p.At(p.alias, "R12", "", fmt.Sprintf("the alias contains itself or nests more than %d levels deep", maxDepth), "write the value out")
	case depth > maxDepth:
		p.At(n, RuleSyntax, "", fmt.Sprintf("values nest more than %d levels deep", maxDepth), "no definition needs more than six")
	case p.values > maxAliased || p.size > MaxFile:
		p.At(p.alias, "R12", "", fmt.Sprintf("the aliases expand to more than %d values or 8 MiB", maxAliased), "use fewer aliases, or split the file")
	default:
		return true
	}
	p.stopped = true
	return false
}

// mapping converts the fields of a mapping. Its own keys take precedence over merged ones, and earlier merged ones over later ones.
func (p *parser) mapping(n *Node, y *yaml.Node, depth int) {
	n.Fields = make([]Field, 0, len(y.Content)/2)
	seen := make(map[string]int, len(y.Content)/2)
	var merged []*Node
	for i := 0; i+1 < len(y.Content); i += 2 {
		key, value := p.convert(y.Content[i], depth+1), p.convert(y.Content[i+1], depth+1)
		merge := y.Content[i].Tag == "!!merge"
		switch first, twice := seen[key.Text]; {
		case p.stopped:
			return
		case key.Kind == schema.Map && p.unquotedJinja(key.Line) != "":
			p.At(n, "R12", "", jinjaMessage, p.unquotedJinja(key.Line))
		case !key.IsScalar():
			p.At(key, "R12", "", "a key that is "+key.Kind.Article()+", not a string", "put the key in quotes")
		case y.Style&yaml.FlowStyle != 0 && p.alias == nil && key.Column > 1 && strings.HasPrefix(p.file.from(key.Line, key.Column-1), "?"):
			p.At(key, "R12", "", "text that begins with ?, which YAML would drop", "put the text in quotes")
		case strings.HasPrefix(key.Text, "\u00a0") && y.Content[i].Style == 0:
			p.At(key, "R12", "", noBreakSpace, "write ordinary spaces")
		case y.Content[i].Style == 0 && strings.HasPrefix(key.Text, "// "):
			p.At(key, RuleSyntax, "", foreignComment, "begin it with #")
		case twice && merge:
			p.At(key, "R12", "", "the merge key << occurs twice", "write one with a list, such as <<: [*a, *b]")
		case twice:
			p.At(key, "R12", "", fmt.Sprintf("the key %s occurs twice", schema.Printable(key.Text)), fmt.Sprintf("it is also on line %d; keep one", first))
		case merge:
			if merged, p.file.Plain = value.Items, false; value.Kind != schema.List {
				merged = []*Node{value}
			}
			overridden := func(f Field) bool { return seen[f.Name] > 0 }
			if len(n.Fields) > 0 && slices.ContainsFunc(merged, func(m *Node) bool { return slices.ContainsFunc(m.Fields, overridden) }) {
				p.file.lateMerge(n.Fields[0], key, value, y.Style&yaml.FlowStyle != 0)
			}
		default:
			if key.Kind != schema.String || key.alias == key {
				p.file.Set(key, schema.String, key.Text, "", "a key that is not written as a string", "put the key in quotes")
			}
			n.Fields = append(n.Fields, Field{Name: key.Text, Line: key.Line, Column: key.Column, Value: value})
		}
		seen[key.Text] = cmp.Or(seen[key.Text], key.Line)
	}
	for _, from := range merged {
		if from.Kind != schema.Map {
			p.At(from, "R12", "", "the merge key << has "+from.Kind.Article(), "give it a mapping or an alias of one")
		}
		for _, f := range from.Fields {
			if seen[f.Name] == 0 {
				n.Fields, seen[f.Name] = append(n.Fields, f), f.Line
			}
		}
	}
}

// tags has the kinds of the standard tags.
var tags = map[string]schema.Kind{"!!str": schema.String, "!!timestamp": schema.String, "!!binary": schema.String, "!!merge": schema.String,
	"!!bool": schema.Bool, "!!int": schema.Int, "!!float": schema.Float, "!!null": schema.Null, "!!seq": schema.List, "!!map": schema.Map}

// tagged applies the explicit tag of a node.
func (p *parser) tagged(n *Node, y *yaml.Node) {
	p.file.Plain = false
	want, standard := tags[y.Tag]
	if y.Kind == yaml.ScalarNode && want != schema.String {
		n.Kind = scalarKind(&yaml.Node{Kind: yaml.ScalarNode, Value: y.Value})
	}
	switch truth, isBool := Boolean(n.Text); {
	case !standard:
		p.At(n, "R12", "", "a tag (!name) that gyrum does not know", "delete it, or put the value in quotes where it is meant to be text")
	case want == schema.Bool && isBool:
		p.file.Set(n, want, strconv.FormatBool(truth), "", "a boolean with a tag", "write true or false")
	case want == schema.Float && n.Kind == schema.Int && decimal().MatchString(n.Text):
		p.file.Set(n, want, n.Text+".0", "", "an integer with the tag !!float", "write it with a decimal point")
	case n.Kind != want:
		p.At(n, "R12", "", "the value does not match its tag "+y.Tag, "delete the tag")
	case y.Tag == "!!binary":
		raw, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(n.Text), ""))
		if err != nil || !utf8.Valid(raw) {
			p.At(n, "R12", "", "the !!binary value is not UTF-8 text in base64", "put the data into a file and name it with source")
			return
		}
		p.file.Set(n, want, string(raw), "", "text with the tag !!binary", "write the text itself")
	}
}

// octalLike matches text that looks like an octal number of YAML 1.1. When it contains the digit 8 or 9, yaml.v3 reads
// a float, but CUE reads a string.
var octalLike = lazy.Regexp(`^[-+]?0[0-9_]+$`)

// scalarKind returns the kind that CUE's YAML decoder uses for a scalar.
func scalarKind(y *yaml.Node) schema.Kind {
	if y.Style&(yaml.DoubleQuotedStyle|yaml.SingleQuotedStyle|yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
		return schema.String
	}
	kind := tags[y.ShortTag()]
	if kind == schema.Bool || kind == schema.Int || kind == schema.Null || kind == schema.Float && !octalLike().MatchString(y.Value) {
		return kind
	}
	return schema.String
}

// opensWithComment reports whether a bracket is at a position, and a comment follows it.
func (f *File) opensWithComment(line, column int) bool {
	rest, isBracket := strings.CutPrefix(f.from(line, column), "[")
	return isBracket && strings.HasPrefix(strings.TrimLeft(rest, " \t\r\n"), "#")
}
