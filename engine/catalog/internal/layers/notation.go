package layers

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// thousands matches a number such as 1_000_000, whose separators are only for the reader.
var thousands = lazy.Regexp(`^-?[1-9][0-9]{0,2}(_[0-9]{3})+$`)

// unusuallySpelled reports whether a role may print a scalar differently from how it is typed.
func unusuallySpelled(n *document.Node) bool {
	switch n.Kind {
	case schema.Bool:
		return n.Text != strings.ToLower(n.Text)
	case schema.Int:
		return document.BigInteger(n.Text).String() != n.Text && !thousands().MatchString(n.Text)
	case schema.Float:
		f, err := strconv.ParseFloat(n.Text, 64)
		return err == nil && fmt.Sprint(f) != n.Text
	}
	return false
}

// Notation is a value such as 0x1F, 1e3 or 22.10, which may be meant as a number or as text. The role decides: it is evaluated
// once more with the value quoted, to see whether it takes text there and would then print the value as typed.
type Notation struct {
	Node       *document.Node
	file, path string
}

// Notations returns the unusually spelled scalars in a setting.
func (s *Setting) Notations(at string) (found []Notation) {
	for _, f := range s.Fields {
		found = append(found, f.of.Notations(schema.Join(at, f.name))...)
	}
	if s.Node != nil && s.Node.Kind != schema.Map {
		found = notationsIn(s.Node, s.File, at)
	}
	return found
}

func notationsIn(n *document.Node, file, at string) (found []Notation) {
	if unusuallySpelled(n) {
		return []Notation{{n, file, at}}
	}
	for i, item := range n.Items {
		found = append(found, notationsIn(item, file, at+"["+strconv.Itoa(i)+"]")...)
	}
	for _, f := range n.Fields {
		found = append(found, notationsIn(f.Value, file, schema.Join(at, f.Name))...)
	}
	return found
}

// Check returns a finding if the value is ambiguous, or if the role prints it as typed only when it is quoted.
func (n Notation) Check(plain, quoted evaluate.Result) []document.Finding {
	r, text := &document.Report{File: n.file}, []byte(n.Node.Text)
	if len(plain.Problems) == 0 && (document.LeadingZero(n.Node) || bytes.Count(quoted.Manifest, text) > bytes.Count(plain.Manifest, text)) {
		message, hint := Misread(n.Node)
		r.At(n.Node, document.RuleValue, n.path, message, hint)
	}
	return r.Findings
}

// Misread returns a message and a hint if a role may print a scalar differently from how it is typed. Otherwise both are empty.
func Misread(n *document.Node) (message, hint string) {
	if !unusuallySpelled(n) {
		return "", ""
	}
	text, read := n.Text, string(n.JSON())
	if f, err := strconv.ParseFloat(text, 64); err == nil && read == text {
		read = fmt.Sprint(f) // as a template prints it
	}
	if document.LeadingZero(n) {
		return text + " would be read as the octal number " + read, fmt.Sprintf("write %q for text, or a number without the leading zero", text)
	}
	return text + " would be written as " + read, fmt.Sprintf("write %q to keep it as typed, or write %s", text, read)
}
