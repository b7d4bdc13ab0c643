package expand

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"text/template/parse"

	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/manifest/schema"
)

// filterMark surrounds each part of a rewritten template's output that still needs its filter. No value contains NUL.
const filterMark = "\x00|\x00"

func selectedHosts(name string) string { return "selected_" + name + ".hosts" }

// selection returns the top-level field for a selection.
func (w *writer) selection(s selection) string {
	var fields []string
	criterion := func(e *expr) string {
		e = new(*e)
		e.def = &schema.Value{Alts: []*schema.Alt{{Kind: schema.String}}}
		return w.expr(e)
	}
	if s.role != nil {
		fields = append(fields, "role: "+criterion(s.role))
	}
	if s.labels != nil {
		for i, l := range s.labels.children {
			fields = append(fields, "labels: "+quote(s.labels.node.Fields[i].Name)+": "+criterion(l))
		}
	}
	if s.optional {
		fields = append(fields, "optional: true")
	}
	return "selected_" + s.key.Name + ": gyrum.#Hosts & {" + strings.Join(fields, ", ") + "}\n\n"
}

// filtered returns an expression for a text as a filter writes it after some text.
func (w *writer) filtered(x, filter, before string) string {
	switch filter {
	case filterSlug:
		return w.call("strings.Trim", w.call("regexp.ReplaceAll", `"[^a-z0-9]+"`, w.call("strings.ToLower", x), `"-"`), `"-"`)
	case placeholder.JSON:
		return w.call("regexp.ReplaceAll", quote(`^"|"$`), w.call("encoding/json.Marshal", x), `""`)
	case placeholder.URL:
		return w.call("strings.Replace", w.call("net.QueryEscape", x), `"+"`, `"%20"`, "-1")
	}
	for _, r := range placeholder.Replacements(before, filter) {
		if r.Old != "\x00" {
			x = w.call("strings.Replace", x, quote(r.Old), quote(r.New), "-1")
		}
	}
	if filter == placeholder.Shell {
		return `("'" + ` + x + ` + "'")`
	}
	return x
}

// rewritten is a template without gyrum's own functions, which CUE's templates do not have. A join is a loop in it. The text for a
// filter is between two marks, after the index of its use and a colon.
type rewritten struct {
	source  string
	uses    []filterUse
	changed bool
	of      *tmpl
}

// filterUse is a filter with the template's text before it.
type filterUse struct{ filter, before string }

// rewrite returns nil if a template needs no change. It leaves a function as it is unless it makes the output of an action.
func rewrite(t *tmpl) *rewritten {
	parsed, _ := parseTemplate(t.source) // the role has compiled
	out := &rewritten{of: t}
	var defined []string
	byName := func(a, b *template.Template) int { return strings.Compare(a.Name(), b.Name()) }
	for _, one := range slices.SortedFunc(slices.Values(parsed.Templates()), byName) {
		out.list(one.Root)
		if one != parsed {
			defined = append(defined, fmt.Sprintf("{{define %q}}%s{{end}}", one.Name(), one.Root))
		}
	}
	if !out.changed {
		return nil
	}
	out.source = strings.Join(defined, "") + parsed.Root.String()
	return out
}

func (t *rewritten) list(list *parse.ListNode) {
	if list == nil {
		return
	}
	for i, node := range list.Nodes {
		var branch parse.BranchNode
		switch n := node.(type) {
		case *parse.ActionNode:
			if text := t.action(n); len(n.Pipe.Decl) == 0 && text != n.String() {
				list.Nodes[i] = &parse.TextNode{NodeType: parse.NodeText, Text: []byte(text)}
				t.changed = true
			}
		case *parse.IfNode:
			branch = n.BranchNode
		case *parse.RangeNode:
			branch = n.BranchNode
		case *parse.WithNode:
			branch = n.BranchNode
		}
		t.list(branch.List)
		t.list(branch.ElseList)
	}
}

func (t *rewritten) action(n *parse.ActionNode) string {
	function, operands := lastCall(n.Pipe)
	if !slices.Contains(filters(), function) || len(operands) != 1 {
		return printing(n.Pipe)
	}
	use := filterUse{filter: function}
	if function == placeholder.Systemd {
		use.before = placeholder.UnitSettingAt(t.of.source[:n.Pos]).Key + "="
	}
	if !slices.Contains(t.uses, use) {
		t.uses = append(t.uses, use)
	}
	mark := strconv.Quote(filterMark)
	return fmt.Sprintf("{{%s}}%d:%s{{%[1]s}}", mark, slices.Index(t.uses, use), printing(operands[0]))
}

// printing returns the actions that print an operand.
func printing(operand parse.Node) string {
	function, operands := lastCall(operand)
	if function == functionFail {
		// Calling a text is an error that quotes the action.
		message := "print"
		for _, part := range operands {
			message += " (" + part.String() + ")"
		}
		return "{{call (" + message + ")}}"
	}
	if function != functionJoin || len(operands) != 2 {
		return "{{" + operand.String() + "}}"
	}
	list, separator := operands[0], operands[1]
	if _, isText := list.(*parse.StringNode); isText {
		list, separator = separator, list
	}
	return fmt.Sprintf("{{$separator := %s}}{{range $index, $entry := %s}}{{if $index}}{{$separator}}{{end}}{{$entry}}{{end}}", separator, list)
}

// lastCall returns the function that makes the result of a pipeline, with its operands. The function is "" for anything else.
func lastCall(node parse.Node) (function string, operands []parse.Node) {
	pipe, isPipe := node.(*parse.PipeNode)
	if !isPipe {
		return "", nil
	}
	last := len(pipe.Cmds) - 1
	operands = slices.Clone(pipe.Cmds[last].Args[1:])
	if last > 0 {
		operands = append(operands, &parse.PipeNode{NodeType: parse.NodePipe, Cmds: pipe.Cmds[:last]})
	}
	return functionOf(pipe.Cmds[last]), operands
}

// applyFilters returns an expression for the output of a rewritten template with its filters applied.
func (w *writer) applyFilters(x string, uses []filterUse) string {
	if len(uses) == 0 {
		return x
	}
	cases := "if mod(eachOf1, 2) == 0 {eachOf}"
	for i, use := range uses {
		prefix := quote(strconv.Itoa(i) + ":")
		text := w.filtered(w.call("strings.TrimPrefix", "eachOf", prefix), use.filter, use.before)
		cases += ",\nif " + w.call("strings.HasPrefix", "eachOf", prefix) + " {" + text + "}"
	}
	return w.call("strings.Join", "[for eachOf1, eachOf in "+w.call("strings.Split", x, quote(filterMark))+" {[\n"+cases+",\n][0]}]", `""`)
}

func (w *writer) template(e *expr) string {
	data, entry := `"values": values`, ""
	if e.template.readsHost {
		data += `, "host": host`
	}
	var selected []string
	for _, s := range w.role.selections {
		hosts := selectedHosts(s.key.Name)
		if w.role.selectsShared(s.key.Name) { // a role in CUE has to name the values to get them
			hosts = "[for eachOf in " + hosts + ` {eachOf & {"values": eachOf.values}}]`
		}
		selected = append(selected, quote(s.key.Name)+": "+hosts)
	}
	if selected != nil {
		data += `, "selections": {` + strings.Join(selected, ", ") + "}"
	}
	for n := 1; n <= w.loops; n++ {
		entry = fmt.Sprintf("{key: %s, value: %s%s}", variable("eachKey", n), variable("eachValue", n), prefixed(", parent: ", entry))
	}
	source := "_templates[" + quote(e.node.Text) + "]"
	if e.secrets {
		source = w.call("regexp.ReplaceAll", quote(secretOpening), source, quote(secretMarked))
	}
	x := w.call("text/template.Execute", source, "{"+data+prefixed(", each: ", entry)+"}")
	if rewritten := rewrite(e.template); rewritten != nil {
		x = w.applyFilters(x, rewritten.uses)
	}
	if e.secrets {
		return w.escapeSecrets(x)
	}
	return x
}

// prefixed returns a text with a prefix, unless it is empty.
func prefixed(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + text
}
