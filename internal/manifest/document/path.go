package document

import (
	"fmt"
	"iter"
	"slices"
	"strconv"

	"gyrum.ai/internal/manifest/schema"
)

// Child returns the value of a mapping's key or of a list's index, or nil.
func (n *Node) Child(step string) *Node {
	if n == nil || n.Kind != schema.List {
		return n.Get(step)
	}
	i, err := strconv.Atoi(step)
	if err != nil || i < 0 || i >= len(n.Items) {
		return nil
	}
	return n.Items[i]
}

// At returns the node at a path, or nil.
func (n *Node) At(path []string) *Node {
	for _, step := range path {
		n = n.Child(step)
	}
	return n
}

// Paths returns the path of the node at each line and column. That is the innermost mapping that
// begins there, if there is one, and the first among the copies that aliases make.
func (n *Node) Paths() map[[2]int][]string {
	paths := map[[2]int][]string{}
	hasMapping := map[[2]int]bool{}
	var visit func(n *Node, path []string)
	visit = func(n *Node, path []string) {
		for i, item := range n.Items {
			visit(item, append(slices.Clip(path), strconv.Itoa(i)))
		}
		for _, field := range n.Fields {
			visit(field.Value, append(slices.Clip(path), field.Name))
		}

		at := [2]int{n.Line, n.Column}
		if n.Kind == schema.Map && !hasMapping[at] {
			paths[at], hasMapping[at] = path, true
		} else if paths[at] == nil {
			paths[at] = path
		}
	}
	visit(n, []string{})
	return paths
}

// Equal reports whether two nodes mean the same, whatever the order of their fields. Both may be nil.
func Equal(a, b *Node) bool {
	if a == nil || b == nil {
		return a == b
	}
	isSameText := a.Text == b.Text || a.Kind == schema.Null
	if a.Kind != b.Kind || !isSameText || len(a.Fields) != len(b.Fields) {
		return false
	}
	others := b.byName()
	for _, field := range a.Fields {
		if !Equal(field.Value, others[field.Name]) {
			return false
		}
	}
	return slices.EqualFunc(a.Items, b.Items, Equal)
}

func (n *Node) byName() map[string]*Node {
	values := make(map[string]*Node, len(n.Fields))
	for _, field := range n.Fields {
		values[field.Name] = field.Value
	}
	return values
}

// Put gives a path another value. The path has the keys of mappings and the indexes of lists. Missing mappings are added, and the index
// after a list's last item appends one. A nil value removes one.
func (n *Node) Put(path []string, value *Node) error {
	child := n.Child(path[0])
	switch {
	case value == nil && child == nil:
	case value == nil && len(path) == 1:
		n.Fields = slices.DeleteFunc(n.Fields, func(field Field) bool { return field.Value == child })
		n.Items = slices.DeleteFunc(n.Items, func(item *Node) bool { return item == child })
	case child != nil && (len(path) == 1 || child.Kind == schema.Null):
		*child = *nested(path[1:], value)
	case child != nil:
		return child.Put(path[1:], value)
	case n.Kind == schema.List && path[0] == strconv.Itoa(len(n.Items)):
		n.Items = append(n.Items, nested(path[1:], value))
	case n.Kind == schema.Map:
		n.Add(path[0], nested(path[1:], value))
	default:
		return fmt.Errorf("line %d has %s, which cannot take the field %s", n.Line, n.Kind.Article(), path[0])
	}
	return nil
}

// nested returns a value inside mappings with the keys of a path.
func nested(path []string, value *Node) *Node {
	if value == nil {
		return &Node{Kind: schema.Null}
	}
	for _, key := range slices.Backward(path) {
		value = (&Node{Kind: schema.Map}).Add(key, value)
	}
	return value
}

// All returns a node and everything in it.
func (n *Node) All() iter.Seq[*Node] {
	return func(yield func(*Node) bool) { n.walk(yield) }
}

func (n *Node) walk(yield func(*Node) bool) bool {
	stopsInItem := func(item *Node) bool { return !item.walk(yield) }
	stopsInField := func(field Field) bool { return !field.Value.walk(yield) }
	return yield(n) && !slices.ContainsFunc(n.Items, stopsInItem) && !slices.ContainsFunc(n.Fields, stopsInField)
}

// SetAfter gives a field of a mapping a value. A new field follows the one named previous, or else all others.
func (n *Node) SetAfter(previous, name string, value *Node) {
	at := slices.IndexFunc(n.Fields, func(field Field) bool { return field.Name == name })
	if at >= 0 {
		n.Fields[at].Value = value
		return
	}
	at = slices.IndexFunc(n.Fields, func(field Field) bool { return field.Name == previous }) + 1
	if at == 0 {
		at = len(n.Fields)
	}
	n.Fields = slices.Insert(n.Fields, at, Field{Name: name, Value: value})
}

// Insert puts items into a list, before an index. Like the rest of gyrum, it takes an empty value or a single one for a list.
func (n *Node) Insert(at int, items ...*Node) {
	*n = Node{Kind: schema.List, Items: slices.Insert(n.AsList(), at, items...), alias: n.alias}
}

// AsList returns the items of a list, none for an empty or missing value, and a copy of any other value as the only one.
func (n *Node) AsList() []*Node {
	switch {
	case n == nil || n.Kind == schema.Null:
		return nil
	case n.Kind == schema.List:
		return n.Items
	}
	return []*Node{n.Clone()}
}

// IsCopy reports whether a value is written at an anchor, and only brought here by an alias around it or by a merge key.
func (n *Node) IsCopy() bool {
	return n.alias != nil && (n.Line != n.alias.Line || n.Column != n.alias.Column)
}

func (n *Node) isCollection() bool { return n.Kind == schema.Map || n.Kind == schema.List }
