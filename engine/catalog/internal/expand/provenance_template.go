package expand

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/template/parse"

	"gyrum.ai/engine/catalog/internal/reverse"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// tracer is the output of a template that records which node printed what. It learns where the execution is from marks, which are
// text nodes that it has added and recognizes by their address.
type tracer struct {
	r      *renderer
	source string
	marks  map[*byte]func()
	out    strings.Builder
	spans  []reverse.Span
	// finish ends the span of the node that is printing.
	finish func()
}

// operand returns what an expression of a template stands for at the time of the call. The datum is empty if that is unknown.
type operand func() datum

func unknownOperand() datum { return datum{} }

// scope is what the names in a part of a template stand for.
type scope struct {
	dot       operand
	variables map[string]operand
	depth     int
	// entry returns the current entry of the innermost loop, or nil.
	entry func() *reverse.Entry
}

func (s scope) inner() scope {
	s.variables = maps.Clone(s.variables)
	s.depth++
	return s
}

// traceTemplate renders a template. It returns nil if that fails.
func (r *renderer) traceTemplate(e *expr, in *entry) *reverse.Text {
	parsed, err := parseTemplate(e.template.source)
	if err != nil {
		return nil
	}
	t := &tracer{r: r, source: e.template.source, marks: map[*byte]func(){}, finish: func() {}}
	root := func() datum { return datum{path: []string{}} }
	outermost := func() *reverse.Entry { return nil }
	for _, defined := range parsed.Templates() {
		s := scope{dot: unknownOperand, variables: map[string]operand{}, depth: 1, entry: outermost}
		if defined == parsed {
			s.dot, s.depth = root, 0
		}
		s.variables["$"] = s.dot
		(&walker{tracer: t, in: in}).list(defined.Root, s)
	}

	r.writing = output{e, &t.out}
	if parsed.Funcs(r.funcs()).Execute(t, r.templateData(e, in)) != nil {
		return nil
	}
	t.finish()
	end := reverse.Span{From: len(t.source), To: len(t.source), Literal: true}
	return &reverse.Text{Source: t.source, Spans: slices.Concat([]reverse.Span{{Literal: true}}, t.spans, []reverse.Span{end}), Escape: escapeTemplate}
}

func (t *tracer) Write(p []byte) (int, error) {
	if len(p) > 0 && t.marks[&p[0]] != nil {
		t.finish()
		t.finish = func() {}
		t.marks[&p[0]]()
		return len(p), nil
	}
	return t.out.Write(p)
}

// mark returns a node that calls a function when the template reaches it.
func (t *tracer) mark(reached func()) parse.Node {
	node := &parse.TextNode{NodeType: parse.NodeText, Text: make([]byte, 1)}
	t.marks[&node.Text[0]] = reached
	return node
}

// markOutput returns a mark for a node that prints. record gets the output of the node, and the output before it.
func (t *tracer) markOutput(record func(printed, before string)) parse.Node {
	return t.mark(func() {
		before := t.out.String()
		t.finish = func() { record(t.out.String()[len(before):], before) }
	})
}

// walker adds the marks to a template. in is the entry of the role's loop around the resource.
type walker struct {
	*tracer
	in *entry
}

func (w *walker) list(list *parse.ListNode, s scope) {
	if list == nil {
		return
	}
	var nodes []parse.Node
	for _, node := range list.Nodes {
		mark := w.node(node, s)
		if mark != nil {
			nodes = append(nodes, mark)
		}
		nodes = append(nodes, node)
	}
	list.Nodes = nodes
}

// node adds the marks inside a node, and returns the mark that goes before it, or nil.
func (w *walker) node(node parse.Node, s scope) parse.Node {
	switch n := node.(type) {
	case *parse.TextNode:
		return w.markOutput(func(printed, _ string) {
			w.add(reverse.Span{Text: printed, From: int(n.Pos), To: int(n.Pos) + len(n.Text), Literal: true}, s)
		})
	case *parse.ActionNode:
		if len(n.Pipe.Decl) > 0 {
			s.variables[n.Pipe.Decl[0].Ident[0]] = w.operand(n.Pipe, s)
			return nil
		}
		return w.action(n, s)
	case *parse.IfNode:
		if action := printsCondition(n); action != nil {
			return w.fallback(action, s)
		}
		w.list(n.List, s.inner())
		w.list(n.ElseList, s.inner())
	case *parse.WithNode:
		inside := s.inner()
		inside.dot = w.operand(n.Pipe, s)
		for _, variable := range n.Pipe.Decl {
			inside.variables[variable.Ident[0]] = inside.dot
		}
		w.list(n.List, inside)
		w.list(n.ElseList, s.inner())
	case *parse.RangeNode:
		return w.loop(n, s)
	}
	return nil
}

func (w *walker) add(span reverse.Span, s scope) {
	span.Depth, span.Entry = s.depth, s.entry()
	w.spans = append(w.spans, span)
}

// loop counts the passes through a range, so that the dot and the loop's variable stand for the current entry.
func (w *walker) loop(n *parse.RangeNode, s scope) parse.Node {
	over := w.operand(n.Pipe, s)
	var remaining []datum
	var current datum
	var pass *reverse.Entry

	inside := s.inner()
	inside.dot = func() datum { return current }
	inside.entry = func() *reverse.Entry { return pass }
	for i, variable := range n.Pipe.Decl {
		inside.variables[variable.Ident[0]] = unknownOperand
		if i == len(n.Pipe.Decl)-1 {
			inside.variables[variable.Ident[0]] = inside.dot
		}
	}
	w.list(n.List, inside)
	w.list(n.ElseList, s.inner())

	next := w.mark(func() {
		current, pass = datum{}, &reverse.Entry{}
		if len(remaining) > 0 {
			current, remaining = remaining[0], remaining[1:]
		}
		if current.Node != nil && over().Kind == schema.List {
			pass.Item = w.r.settable(current)
		}
	})
	n.List.Nodes = slices.Insert(n.List.Nodes, 0, next)
	return w.mark(func() { remaining = entriesOf(over()) })
}

// entriesOf returns the entries of a list or a mapping in the order of a template's range.
func entriesOf(d datum) []datum {
	if d.Node == nil {
		return nil
	}
	var entries []datum
	for i, item := range d.Items {
		entries = append(entries, d.below(strconv.Itoa(i), item))
	}
	for _, f := range slices.SortedFunc(slices.Values(d.Fields), byName) {
		entries = append(entries, d.below(f.Name, f.Value))
	}
	return entries
}

// printsCondition returns the action of {{if .x}}{{.x}}{{else}}DEFAULT{{end}}, or nil for another condition.
func printsCondition(n *parse.IfNode) *parse.ActionNode {
	if len(n.List.Nodes) != 1 || n.ElseList == nil {
		return nil
	}
	action, isAction := n.List.Nodes[0].(*parse.ActionNode)
	if !isAction || action.Pipe.String() != n.Pipe.String() {
		return nil
	}
	return action
}

// fallback takes all that a value with a default prints for that value, so that an edit of the default sets it.
func (w *walker) fallback(action *parse.ActionNode, s scope) parse.Node {
	value := w.operand(action.Pipe, s)
	from, to := w.extent(action)
	return w.markOutput(func(printed, before string) {
		w.add(reverse.Span{Text: printed, From: from, To: to, Value: printedAs(w.r.settable(value()), "", before)}, s)
	})
}

// action records the output of an action, split at the values in it.
func (w *walker) action(n *parse.ActionNode, s scope) parse.Node {
	from, to := w.extent(n)
	operands, filter := w.arguments(n.Pipe, s)
	_, isConstant := n.Pipe.Cmds[0].Args[0].(*parse.StringNode)
	if isConstant && len(n.Pipe.Cmds) == 1 { // escaped literal text
		return w.markOutput(func(printed, _ string) { w.add(reverse.Span{Text: printed, From: from, To: to, Literal: true}, s) })
	}

	return w.markOutput(func(printed, before string) {
		add := func(text string, value *reverse.Value) {
			w.add(reverse.Span{Text: text, From: from, To: to, Value: printedAs(value, filter, before)}, s)
		}
		w.add(reverse.Span{From: from, To: from, Literal: true}, s)
		scalars := scalarsOf(operands)
		for _, d := range scalars {
			text, _ := filtered(before, plain(d.Node), filter)
			head, tail, found := strings.Cut(printed, text)
			isDefault := len(scalars) == 1 && !isSet(d.Node) // as in {{or .x "default"}}
			switch {
			case filter == filterSlug:
			case isDefault:
				add(printed, w.r.settable(d))
				printed = ""
			case found && text != "":
				add(head, nil)
				add(text, w.r.settable(d))
				printed = tail
			}
		}
		add(printed, nil)
		w.add(reverse.Span{From: to, To: to, Literal: true}, s)
	})
}

// scalarsOf returns what operands stand for, with the entries of a list in its place.
func scalarsOf(operands []operand) []datum {
	var scalars []datum
	for _, of := range operands {
		d := of()
		switch {
		case d.Node == nil || d.Kind == schema.Map:
		case d.Kind == schema.List:
			scalars = append(scalars, entriesOf(d)...)
		default:
			scalars = append(scalars, d)
		}
	}
	return scalars
}

// actionEnd matches the rest of an action.
var actionEnd = lazy.Regexp("^(?s:\"(?:[^\"\\\\]|\\\\.)*\"|`[^`]*`|.)*?\\}\\}")

// extent returns the offsets of an action with its delimiters.
func (w *walker) extent(n *parse.ActionNode) (from, to int) {
	from = max(0, strings.LastIndex(w.source[:n.Pos], "{{"))
	return from, from + len(actionEnd().FindString(w.source[from:]))
}

// arguments returns the operands that a pipeline may print, and its filter.
func (w *walker) arguments(pipe *parse.PipeNode, s scope) (operands []operand, filter string) {
	for _, command := range pipe.Cmds {
		if command.Args[0].String() == "index" {
			operands = append(operands, w.operand(command, s))
			continue
		}
		for _, argument := range command.Args {
			switch a := argument.(type) {
			case *parse.IdentifierNode:
				if slices.Contains(filters(), a.Ident) {
					filter = a.Ident
				}
			case *parse.PipeNode:
				inner, innerFilter := w.arguments(a, s)
				operands = append(operands, inner...)
				if filter == "" {
					filter = innerFilter
				}
			default:
				operands = append(operands, w.operand(a, s))
			}
		}
	}
	return operands, filter
}

// operand returns what a name, a chain of fields or a call of index stands for.
func (w *walker) operand(node parse.Node, s scope) operand {
	switch n := node.(type) {
	case *parse.DotNode:
		return s.dot
	case *parse.FieldNode:
		return w.fields(s.dot, n.Ident)
	case *parse.ChainNode:
		return w.fields(w.operand(n.Node, s), n.Field)
	case *parse.VariableNode:
		if variable := s.variables[n.Ident[0]]; variable != nil {
			return w.fields(variable, n.Ident[1:])
		}
	case *parse.PipeNode:
		if len(n.Cmds) == 1 {
			return w.operand(n.Cmds[0], s)
		}
	case *parse.CommandNode:
		if len(n.Args) == 1 {
			return w.operand(n.Args[0], s)
		}
		if n.Args[0].String() == "index" {
			var names []string
			for _, key := range n.Args[2:] {
				names = append(names, strings.Trim(key.String(), "\"`"))
			}
			return w.fields(w.operand(n.Args[1], s), names)
		}
	}
	return unknownOperand
}

// fields follows names from an operand. A datum with a path and without a node is the template's data, or a loop of the role in it.
func (w *walker) fields(of operand, names []string) operand {
	return func() datum {
		d := of()
		for _, name := range names {
			d = w.field(d, name)
		}
		return d
	}
}

func (w *walker) field(d datum, name string) datum {
	if d.Node != nil {
		for _, entry := range entriesOf(d) {
			if len(entry.path) > 0 && entry.path[len(entry.path)-1] == name {
				return entry
			}
		}
		return datum{}
	}

	isData := d.path != nil && len(d.path) == 0
	isLoop := len(d.path) > 0
	switch {
	case isData && name == "values":
		return datum{w.r.values, []string{"values"}}
	case isData && name == scopeEach, isLoop && name == "parent":
		return datum{path: append(slices.Clip(d.path), name)}
	case isLoop && name == "value":
		in := w.in
		for up := 1; up < len(d.path) && in != nil; up++ {
			in = in.parent
		}
		if in != nil {
			return in.value
		}
	}
	return datum{}
}
