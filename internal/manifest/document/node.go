// Package document reads YAML and JSON into nodes with positions, and collects the findings of a file.
package document

import (
	"cmp"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// Node is one value of a file with its position.
type Node struct {
	Kind         schema.Kind
	Text         string // a scalar as written, without quotes
	Fields       []Field
	Items        []*Node
	Line, Column int
	// Swallowed is set for an empty value that is followed by text such as #fff, which may be meant as the value.
	Swallowed bool
	// CommentedOut is set for an empty list that has a comment between its brackets.
	CommentedOut bool
	// Switch is set for yes, no, on and off without quotes, which are booleans in YAML 1.1 and strings in YAML 1.2.
	Switch bool
	// Template is the path of the file from which Text was rendered, if it was.
	Template string
	// Written is the value with references from which the node was expanded, if it was.
	Written *Node

	alias *Node // the outermost alias that the node is a part of
	wish  *wish // nil unless Update is to write the node in a certain way
}

// Field is one key of a mapping with its value.
type Field struct {
	Name         string
	Line, Column int
	Value        *Node
}

// Get returns the value of a mapping's field. It returns nil when the field is missing or n is not a mapping.
func (n *Node) Get(name string) *Node {
	if n == nil {
		return nil
	}
	for i := range n.Fields {
		if n.Fields[i].Name == name {
			return n.Fields[i].Value
		}
	}
	return nil
}

// Str returns the text of a field, or "" when the field is missing or not a string.
func (n *Node) Str(name string) string {
	if v := n.Get(name); v != nil && v.Kind == schema.String {
		return v.Text
	}
	return ""
}

// List returns the items of a list field.
func (n *Node) List(name string) []*Node {
	if v := n.Get(name); v != nil && v.Kind == schema.List {
		return v.Items
	}
	return nil
}

// Strings returns the string items of a list field.
func (n *Node) Strings(name string) []*Node {
	return slices.DeleteFunc(slices.Clone(n.List(name)), func(item *Node) bool { return item.Kind != schema.String })
}

// StringNode returns a string without a position.
func StringNode(text string) *Node { return &Node{Kind: schema.String, Text: text} }

// Add appends a field to a mapping, at the mapping's position, unless the value is nil. It returns the mapping.
func (n *Node) Add(name string, value *Node) *Node {
	if value != nil {
		n.Fields = append(n.Fields, Field{Name: name, Line: n.Line, Column: n.Column, Value: value})
	}
	return n
}

// AddList appends a list to a mapping, unless the list is empty.
func (n *Node) AddList(name string, items []*Node) {
	if len(items) > 0 {
		n.Add(name, &Node{Kind: schema.List, Items: items})
	}
}

// Members returns the fields of a mapping, which may be nil.
func (n *Node) Members() []Field { return cmp.Or(n, &Node{}).Fields }

// Without returns a mapping without some fields.
func (n *Node) Without(names ...string) *Node {
	return &Node{Kind: schema.Map, Fields: slices.DeleteFunc(slices.Clone(n.Fields), func(f Field) bool { return slices.Contains(names, f.Name) })}
}

// Place gives a node and everything in it a position.
func (n *Node) Place(line, column int) {
	n.Line, n.Column = line, column
	for _, item := range n.Items {
		item.Place(line, column)
	}
	for i := range n.Fields {
		n.Fields[i].Line, n.Fields[i].Column = line, column
		n.Fields[i].Value.Place(line, column)
	}
}

// Quoting returns a copy of a node in which one scalar is a string.
func (n *Node) Quoting(scalar *Node) *Node {
	c := *n
	if n == scalar {
		c.Kind = schema.String
	}
	c.Items, c.Fields = slices.Clone(n.Items), slices.Clone(n.Fields)
	for i, item := range n.Items {
		c.Items[i] = item.Quoting(scalar)
	}
	for i, f := range n.Fields {
		c.Fields[i].Value = f.Value.Quoting(scalar)
	}
	return &c
}

// Texts returns the texts of nodes. The result is never nil.
func Texts(ns []*Node) []string {
	out := make([]string, 0, len(ns))
	for _, n := range ns {
		out = append(out, n.Text)
	}
	return out
}

// Integer parses a whole number in the notation of YAML 1.2 and CUE.
func Integer(text string) (int64, error) {
	return strconv.ParseInt(strings.ReplaceAll(text, "_", ""), 0, 64)
}

// BigInteger parses an integer of any size. It returns nil if the text is not one.
func BigInteger(text string) *big.Int {
	i, _ := new(big.Int).SetString(strings.ReplaceAll(text, "_", ""), 0)
	return i
}

// LeadingZero reports whether a node is a number such as 027, which is 23 in YAML 1.1 and 27 in YAML 1.2.
func LeadingZero(n *Node) bool {
	if n.Kind != schema.Int || !octalLike().MatchString(n.Text) {
		return false
	}
	return len(strings.TrimLeft(n.Text, "+-0_")) > 1 // 07 is 7 in both
}

// IsScalar reports whether a node is a string, a number or a boolean.
func (n *Node) IsScalar() bool {
	return n.Kind != schema.Map && n.Kind != schema.List && n.Kind != schema.Null
}

// Clone returns a deep copy of a node.
func (n *Node) Clone() *Node { return n.Quoting(nil) }

// Boolean parses the booleans of YAML 1.1 in any case, and 1 and 0.
func Boolean(text string) (value, ok bool) {
	switch strings.ToLower(text) {
	case "true", "yes", "y", "on", "1":
		return true, true
	case "false", "no", "n", "off", "0":
		return false, true
	}
	return false, false
}

var decimal = lazy.Regexp(`^-?(0|[1-9][0-9]*)(\.[0-9]+)?$`)

// Decimal reports whether a text is a decimal number without a leading zero.
func Decimal(text string) bool { return decimal().MatchString(text) }
