package expand

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template/parse"

	"gyrum.ai/engine/catalog/internal/reverse"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// listsRead returns the lists that the template of an expression may print.
func (r *renderer) listsRead(e *expr, in *entry) (lists []reverse.List) {
	paths := e.template.valuesRead(in)
	slices.SortFunc(paths, slices.Compare)
	searched := []string{""} // no value has this path
	for _, path := range paths {
		if len(path) >= len(searched) && slices.Equal(path[:len(searched)], searched) {
			continue
		}
		searched = path

		d := datum{r.values, []string{"values"}}
		for len(path) > 0 && d.Node != nil && d.Written == nil {
			d, path = d.below(path[0], d.Child(path[0])), path[1:]
		}
		if d.Node != nil {
			lists = append(lists, r.listsOf(d, e, in)...)
		}
	}
	return lists
}

// listsOf returns the lists among some values whose names occur in a template.
func (r *renderer) listsOf(d datum, e *expr, in *entry) (lists []reverse.List) {
	if d.Written != nil {
		return nil
	}
	name := d.path[len(d.path)-1]
	if d.Kind == schema.List && strings.Contains(e.template.source, name) {
		list := reverse.List{Node: d.Node, Insert: func(index int, item *document.Node) (*reverse.Value, *reverse.Text, func()) {
			return r.withEntry(d, index, item, e, in)
		}}
		list.Fields, list.Optional = fieldsOfEntries(e.template.source, name)
		lists = append(lists, list)
	}
	for _, child := range entriesOf(d) {
		lists = append(lists, r.listsOf(child, e, in)...)
	}
	return lists
}

// withEntry implements reverse.List.Insert.
func (r *renderer) withEntry(list datum, index int, item *document.Node, e *expr, in *entry) (*reverse.Value, *reverse.Text, func()) {
	at, before := r.settable(list.below(strconv.Itoa(index), item)), list.Items
	set := func(items []*document.Node) {
		list.Items, r.steps = items, 0
		r.data = withNative(r.data, list.valuePath(), native(list.Node))
		for loop := in; loop != nil; loop = loop.parent {
			loop.native = nil
		}
	}
	set(slices.Insert(slices.Clone(before), index, item))
	return at, r.traceTemplate(e, in), func() { set(before) }
}

// withNative replaces the part at a path of a result of native, and returns the whole.
func withNative(data any, path []string, part any) any {
	if len(path) == 0 {
		return part
	}
	switch data := data.(type) {
	case map[string]any:
		data[path[0]] = withNative(data[path[0]], path[1:], part)
	case []any:
		i, _ := strconv.Atoi(path[0]) // it is the path of a datum
		data[i] = withNative(data[i], path[1:], part)
	}
	return data
}

// fieldsOfEntries returns the fields that a template's loops over a list may read of an entry, and those among them that it tests.
func fieldsOfEntries(source, list string) (fields, optional []string) {
	parsed, err := parseTemplate(source)
	if err != nil {
		return nil, nil
	}
	for _, loop := range loopsIn(parsed.Root) {
		if !strings.Contains(loop.Pipe.String(), list) {
			continue
		}
		variable := ""
		if declared := loop.Pipe.Decl; len(declared) > 0 {
			variable = regexp.QuoteMeta(declared[len(declared)-1].String())
		}
		field := regexp.MustCompile(`[\s({](?:` + variable + `)?\.(\w+)`)
		for _, action := range strings.Split(loop.List.String(), "{{")[1:] {
			action, _, _ = strings.Cut(action, "}}")
			keyword, _, _ := strings.Cut(action, " ")
			for _, found := range field.FindAllStringSubmatch(" "+action, -1) {
				fields = appendNew(fields, found[1])
				if slices.Contains([]string{"if", "with", "range", "or"}, keyword) {
					optional = appendNew(optional, found[1])
				}
			}
		}
	}
	return fields, optional
}

func appendNew(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}

// loopsIn returns the loops in a part of a template, at any depth.
func loopsIn(list *parse.ListNode) (loops []*parse.RangeNode) {
	if list == nil {
		return nil
	}
	for _, node := range list.Nodes {
		switch n := node.(type) {
		case *parse.IfNode:
			loops = slices.Concat(loops, loopsIn(n.List), loopsIn(n.ElseList))
		case *parse.WithNode:
			loops = slices.Concat(loops, loopsIn(n.List), loopsIn(n.ElseList))
		case *parse.RangeNode:
			loops = slices.Concat(loops, []*parse.RangeNode{n}, loopsIn(n.List))
		}
	}
	return loops
}
