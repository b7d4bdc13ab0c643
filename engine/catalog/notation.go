package catalog

import (
	"bytes"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/internal/lazy"
)

// bigInteger parses an integer of any size. It returns nil if the text is not one.
func bigInteger(text string) *big.Int {
	i, _ := new(big.Int).SetString(strings.ReplaceAll(text, "_", ""), 0)
	return i
}

// leadingZero reports whether a node is a number such as 027, which is 23 in YAML 1.1 and 27 in YAML 1.2.
func leadingZero(n *node) bool {
	if n.kind != kindInt || !octalLike().MatchString(n.text) {
		return false
	}
	return len(strings.TrimLeft(n.text, "+-0_")) > 1 // 07 is 7 in both
}

// thousands matches a number such as 1_000_000, whose separators are only for the reader.
var thousands = lazy.Regexp(`^-?[1-9][0-9]{0,2}(_[0-9]{3})+$`)

// unusuallySpelled reports whether a role may print a scalar differently from how it is typed.
func unusuallySpelled(n *node) bool {
	switch n.kind {
	case kindBool:
		return n.text != strings.ToLower(n.text)
	case kindInt:
		return bigInteger(n.text).String() != n.text && !thousands().MatchString(n.text)
	case kindFloat:
		f, err := strconv.ParseFloat(n.text, 64)
		return err == nil && fmt.Sprint(f) != n.text
	}
	return false
}

// notation is a value such as 0x1F, 1e3 or 22.10, which may be meant as a number or as text. The role decides: it is evaluated
// once more with the value quoted, to see whether it takes text there and would then print the value as typed.
type notation struct {
	node       *node
	file, path string
}

// notations returns the unusually spelled scalars in a setting.
func (s *setting) notations(at string) (found []notation) {
	for _, f := range s.fields {
		found = append(found, f.of.notations(join(at, f.name))...)
	}
	if s.node != nil && s.node.kind != kindMap {
		found = notationsIn(s.node, s.file, at)
	}
	return found
}

func notationsIn(n *node, file, at string) (found []notation) {
	if unusuallySpelled(n) {
		return []notation{{n, file, at}}
	}
	for i, item := range n.items {
		found = append(found, notationsIn(item, file, at+"["+strconv.Itoa(i)+"]")...)
	}
	for _, f := range n.fields {
		found = append(found, notationsIn(f.value, file, join(at, f.name))...)
	}
	return found
}

// quoting returns a copy of a node in which one scalar is a string.
func (n *node) quoting(scalar *node) *node {
	c := *n
	if n == scalar {
		c.kind = kindString
	}
	c.items, c.fields = slices.Clone(n.items), slices.Clone(n.fields)
	for i, item := range n.items {
		c.items[i] = item.quoting(scalar)
	}
	for i, f := range n.fields {
		c.fields[i].value = f.value.quoting(scalar)
	}
	return &c
}

// check returns a finding if the value is ambiguous, or if the role prints it as typed only when it is quoted.
func (n notation) check(plain, quoted evaluate.Result) []Finding {
	r, text := &report{file: n.file}, n.node.text
	read := string(n.node.json())
	if f, err := strconv.ParseFloat(text, 64); err == nil && read == text {
		read = fmt.Sprint(f) // as a template prints it
	}
	switch {
	case len(plain.Problems) > 0:
	case leadingZero(n.node):
		r.at(n.node, RuleValue, n.path, text+" would be read as the octal number "+read, fmt.Sprintf("write %q for text, or a number without the leading zero", text))
	case bytes.Count(quoted.Manifest, []byte(text)) > bytes.Count(plain.Manifest, []byte(text)):
		r.at(n.node, RuleValue, n.path, text+" would be written as "+read, fmt.Sprintf("write %q to keep it as typed, or write %s", text, read))
	}
	return r.findings
}
