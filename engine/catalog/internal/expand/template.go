package expand

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"text/template"
	"text/template/parse"
	"unicode/utf8"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/inventory"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
	"gyrum.ai/internal/util/lazy"
)

const (
	maxTemplate = 1 << 20
	// maxWidth is the largest width or precision in a format of printf.
	maxWidth = 999
	// printable is the function through which every action prints.
	printable = "_print"
	// missingKey is the hint for a key that does not exist.
	missingKey = "a template has .values, .host, .selections and, in a loop, .each; " + declareDefault
	// declareDefault says how a value gets a key that it lacks.
	declareDefault = `declare a default in the role, for the entries of a mapping under the key "*", ` +
		"and for those of a list as constraints: {LIST: {fields: {KEY: DEFAULT}}}"
	// literalBraces is the hint for what may be the template of another program.
	literalBraces = `for literal braces, write {{"{{"}}, as in {{"{{"}} $labels.instance }}`
)

var (
	jinja         = lazy.Regexp(`\{%[-+]? *(if|for|set|include|macro|block)\b`)
	templateError = lazy.Regexp(`(?s)^template: t:([0-9]+)(?::[0-9]+)?: (?:executing "[^"]*" at <(.*?)>: )?(?:error calling \w+: )?(.*)$`)
	valueName     = lazy.Regexp(`\.values((?:\.\w+)+)`)
	wideFormat    = lazy.Regexp(`%[-+# 0-9.\[\]]*(\*|[0-9]{4})`)
)

// tmpl is a template in the role's files directory.
type tmpl struct {
	file, source string
	readsHost    bool
	// parsed has the template as it is, and with the placeholders of secrets marked.
	parsed, marked *template.Template
}

// template reads the template that a node names. It returns nil if it reports an error.
func (c *compiler) template(n *document.Node, at string) *tmpl {
	before := len(c.Findings)
	if p := Placeholder(n.Text); p != "" {
		c.At(n, document.RuleValue, at, "the name of a template cannot have a placeholder", "write one resource with when for each template")
	} else {
		(&validate.Checker{Report: c.Report}).Value(n, &schema.Definitions.AnyField("source").Value, at)
	}
	if t, known := c.role.templates[n.Text]; known || len(c.Findings) > before {
		return t
	}
	content, refused := c.loader.Dir.OpenSources(c.name).Content(n.Text)
	if refused != nil {
		c.At(n, "R10", at, refused.Message, refused.Hint)
		return nil
	}
	raw, err := content.Open()
	if err == nil && (len(raw) > maxTemplate || !utf8.Valid(raw) || strings.Contains(string(raw), "\x00")) {
		err = fmt.Errorf("%s is not UTF-8 text of at most %d MiB; name it in source to copy it as it is", content.Source, maxTemplate>>20)
	}
	if err != nil {
		c.wrong(n, at, err)
		return nil
	}
	t := &tmpl{file: content.Source, source: string(raw)}
	t.readsHost = strings.Contains(t.source, scopeHost)
	c.role.templates[n.Text], c.role.ReadsHost = t, c.role.ReadsHost || t.readsHost
	if line, message, hint := t.parse(); message != "" {
		c.AddIn(t.file, line, 1, document.RuleSyntax, at, message, hint)
	} else {
		c.checkNames(t, t.parsed.Root, true, n)
	}
	for i, line := range strings.Split(t.source, "\n") {
		if found := c.role.stray(line, false, false); found != "" {
			c.role.noteSlip(drift.Position{File: t.file, Line: i + 1, Column: 1}, found+" stays literal text",
				StrayHint)
		}
	}
	return t
}

// parse parses the source. If that fails, it returns why.
func (t *tmpl) parse() (line int, message, hint string) {
	const syntax = "write Go's text/template: {{.values.port}}, {{if .values.tls}}...{{end}}, {{range .values.names}}{{.}}{{end}}"
	for text := range strings.Lines(t.source) {
		line++
		if p := Placeholder(text); p != "" {
			placeholders, _ := parseText(text)
			return line, "a template does not expand " + p, "write " + asAction(placeholders.refs[0]) + `, or {{"$"}} in place of the $ for the literal text`
		}
		if jinja().MatchString(text) {
			return line, "this is Jinja", syntax + `; for the literal text, write {{"{"}}%`
		}
	}
	var err error
	if t.parsed, err = instrumented(t.source); err == nil {
		t.marked, err = instrumented(markSecrets(t.source))
	}
	if err != nil {
		line, _, message = explain(err)
		return line, message, syntax + "; " + literalBraces + "; " + toCUE
	}
	return 0, "", ""
}

// explain splits an error of text/template into its line, the action if there is one, and the message.
func explain(err error) (line int, action, message string) {
	m := templateError().FindStringSubmatch(err.Error())
	if m == nil {
		return 1, "", err.Error()
	}
	line, _ = strconv.Atoi(m[1])
	return line, m[2], m[3]
}

// functionNames returns gyrum's own functions for the parser, which needs only their names.
var functionNames = sync.OnceValue(func() template.FuncMap {
	names := template.FuncMap{functionJoin: fmt.Sprint, functionFail: fmt.Sprint}
	for _, name := range append(filters(), textFunctions...) {
		names[name] = fmt.Sprint
	}
	return names
})

func parseTemplate(source string) (*template.Template, error) {
	return template.New("t").Option("missingkey=error").Funcs(functionNames()).Parse(source)
}

// instrumented parses a template so that each step writes to the output, which can stop it, and each action prints through printable.
func instrumented(source string) (*template.Template, error) {
	t, err := parseTemplate(source)
	if err != nil {
		return nil, err
	}
	for _, defined := range t.Templates() {
		instrument(defined.Tree, defined.Root)
	}
	return t, nil
}

func instrument(tree *parse.Tree, list *parse.ListNode) {
	if list == nil {
		return
	}
	step := &parse.TextNode{NodeType: parse.NodeText}
	nodes := []parse.Node{step}
	for _, node := range list.Nodes {
		nodes = append(nodes, node)
		var branch parse.BranchNode
		switch n := node.(type) {
		case *parse.TextNode:
			continue
		case *parse.ActionNode:
			if len(n.Pipe.Decl) == 0 {
				call := parse.NewIdentifier(printable).SetTree(tree).SetPos(n.Pos)
				n.Pipe.Cmds = append(n.Pipe.Cmds, &parse.CommandNode{NodeType: parse.NodeCommand, Pos: n.Pos, Args: []parse.Node{call}})
				continue
			}
		case *parse.IfNode:
			branch = n.BranchNode
		case *parse.RangeNode:
			branch = n.BranchNode
		case *parse.WithNode:
			branch = n.BranchNode
		}
		instrument(tree, branch.List)
		instrument(tree, branch.ElseList)
		nodes = append(nodes, step)
	}
	list.Nodes = nodes
}

// metered is the output of a template.
type metered struct {
	*renderer
	out *strings.Builder
}

func (m metered) Write(p []byte) (int, error) {
	if err := m.spend(1, len(p)); err != nil {
		return 0, err
	}
	return m.out.Write(p)
}

// execute renders the template of an expression.
func (r *renderer) execute(e *expr, in *entry, out *strings.Builder) {
	shared := e.template.parsed
	if e.secrets {
		shared = e.template.marked
	}
	if r.templates == nil {
		r.templates, r.data = map[*template.Template]*template.Template{}, native(r.values)
	}
	if r.templates[shared] == nil {
		r.templates[shared] = template.Must(shared.Clone()).Option("missingkey=error").Funcs(r.funcs()) // Clone cannot fail
	}
	r.writing = output{e, out}
	err := r.templates[shared].Execute(metered{r, out}, r.templateData(e, in))
	if err == nil {
		return
	}
	line, action, message := explain(err)
	message, hint, _ := strings.Cut(message, "; ")
	rule := document.RuleValue
	if key, missing := strings.CutPrefix(message, "map has no entry for key "); missing {
		rule, r.unknown = document.RuleMissing, true
		message = "there is no key " + key
		hint = missingKey
		if lacking := inventory.Lacking(r.matches, "undefined field: "+key); strings.Contains(lacking, " is missing in ") {
			hint = lacking
		} else if r.role.testedSelections.namesShared() {
			hint = "in a selected host, .values has the values of the base role, without secrets; " + hint
		}
	}
	if action == printable && errors.Is(err, errNoValue) {
		lines := strings.Split(e.template.source, "\n")
		action = strings.TrimSpace(lines[min(line, len(lines))-1])
	}
	_, isRefusal := errors.AsType[refusal](err)
	if action != "" && action != printable && !isRefusal {
		message = schema.Clip(action) + ": " + message
	}
	hint = strings.TrimPrefix(fmt.Sprintf("%s; %s:%d uses the template", hint, r.role.File, e.node.Line), "; ")
	if in != nil {
		o := r.origin(in.key)
		hint += fmt.Sprintf(" for %s (%s:%d)", o.name, o.File, o.Line)
	}
	hint += r.setters(e.template, line, err)
	r.problems = append(r.problems, evaluate.Problem{Kind: rule, Message: message, Hint: hint, Place: evaluate.Place{File: e.template.file, Line: line, Column: 1}})
}

// templateData returns what the template of an expression can read.
func (r *renderer) templateData(e *expr, in *entry) map[string]any {
	data := map[string]any{"values": r.data}
	if e.template.readsHost && r.host != nil {
		if r.hostData == nil {
			r.hostData = native(r.host)
		}
		data[scopeHost] = r.hostData
	}
	if in != nil {
		data[scopeEach] = r.nativeEntry(in)
	}
	if r.selected != nil {
		data["selections"] = r.selectedData
	}
	return data
}

// setters returns a note for each value in a line of a template that a host or a group sets. err is the error in that line.
func (r *renderer) setters(t *tmpl, line int, err error) (notes string) {
	add := func(d datum) {
		o := r.origin(d)
		if note := fmt.Sprintf("; %s:%d sets %s", o.File, o.Line, o.name); o.File != r.role.File && !strings.Contains(notes, note) {
			notes += note
		}
	}
	if printed, is := errors.AsType[unprintable](err); is {
		if d := locate(datum{r.values, []string{"values"}}, r.data, printed.value); d.Node != nil {
			add(d)
			return notes
		}
	}
	lines := strings.SplitN(t.source, "\n", line+1)
	for _, m := range valueName().FindAllStringSubmatch(lines[min(line, len(lines))-1], 3) {
		d := datum{r.values, []string{"values"}}
		for name := range strings.SplitSeq(m[1][1:], ".") {
			if d.Get(name) == nil {
				break
			}
			d = d.below(name, d.Get(name))
		}
		if len(d.path) == 1 {
			continue // it is a shared value
		}
		add(d)
		for _, f := range d.Fields { // a group and the host can each add entries
			if entry := d.below(f.Name, f.Value); !strings.Contains(notes, r.origin(entry).File+":") {
				add(entry)
			}
		}
	}
	return notes
}

// locate returns the part of a datum from which a list or a mapping in a template's data was made. data is that of the datum.
func locate(d datum, data, wanted any) datum {
	if d.IsScalar() || data == nil {
		return datum{}
	}
	if length(d.Node) > 0 && reflect.ValueOf(data).Pointer() == reflect.ValueOf(wanted).Pointer() {
		return d
	}
	for i, n := range d.Items {
		if found := locate(d.below(strconv.Itoa(i), n), data.([]any)[i], wanted); found.Node != nil {
			return found
		}
	}
	for _, f := range d.Fields {
		if found := locate(d.below(f.Name, f.Value), data.(map[string]any)[f.Name], wanted); found.Node != nil {
			return found
		}
	}
	return datum{}
}

// nativeEntry returns .each. It is converted once, because inner loops use it again.
func (r *renderer) nativeEntry(in *entry) map[string]any {
	if in.native == nil {
		in.native = map[string]any{"key": native(in.key.Node), "value": native(in.value.Node)}
		each(in.value.Node, func(*document.Node) { r.steps++ })
		if in.parent != nil {
			in.native["parent"] = r.nativeEntry(in.parent)
		}
	}
	return in.native
}
