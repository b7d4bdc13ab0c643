package expand

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

var (
	identifier    = lazy.Regexp(`^[A-Za-z][A-Za-z0-9_]*$`)
	indentedEmpty = lazy.Regexp(`(?m)^\t+$`)
	// reserved matches the keywords and the names that the generated role refers to. As bare labels they would hide those.
	reserved = lazy.Regexp(`^(if|for|in|let|null|true|false|package|import|string|int|float|number|bool|values|host|gyrum|mod|error|struct|net|list|strings|strconv|regexp|json|template|selected_\w+|(eachKey|eachValue|eachOf)[0-9]*)$`)
)

// writer writes a role in CUE.
type writer struct {
	imports  map[string]bool
	comments map[int][]string // those that are not written yet, by the line that they precede or end
	loops    int
	indent   int
	// optional is set if the role has a value that can be unset.
	optional bool
	role     *Role
}

// CUE returns the role in CUE, unformatted. source is the role's file, for its comments.
func (ro *Role) CUE(source []byte) string {
	w := &writer{imports: map[string]bool{}, comments: map[int][]string{}, optional: ro.values.hasLeftOut(), role: ro}
	var doc yaml.Node
	if yaml.Unmarshal(source, &doc) == nil {
		w.collect(&doc)
	}
	head, values := "", "values: {}\n"
	for _, f := range ro.root.Fields {
		switch comments := w.commentsUpTo(f.Line); f.Name {
		case "values":
			values = comments + "values: " + w.decl(ro.values) + "\n"
		case "constraints", "selections": // they are a part of values, and fields of their own
			head += comments
		case backupsField:
			head += comments + f.Name + ": " + w.expr(ro.backups) + "\n"
		case "resources":
			w.indent = 1
			head += comments + "resources: [\n" + w.items(ro.items) + "]\n"
			w.indent = 0
		default:
			head += comments + f.Name + ": " + w.literal(f.Value) + "\n"
		}
	}
	var top, inputs string
	if ro.ReadsHost {
		inputs = "host: _\n\n"
	}
	for _, s := range ro.selections {
		inputs += w.selection(s)
	}
	for _, name := range slices.Sorted(maps.Keys(ro.templates)) {
		if rewritten := rewrite(ro.templates[name]); rewritten != nil {
			inputs += fmt.Sprintf("_templates: %s: %s\n\n", quote(name), w.interpolation([]string{rewritten.source}, nil))
			continue
		}
		top = "@extern(embed)\n\n"
		inputs += fmt.Sprintf("_templates: %s: string @embed(file=%s,type=text)\n\n", quote(name), quote(strings.TrimPrefix(ro.templates[name].file, tree.RolesDir+"/")))
	}
	top += "package " + strings.ReplaceAll(ro.root.Str("role"), "-", "_") + "\n\nimport (\ngyrum \"gyrum.ai/cue:gyrum\"\n"
	for _, name := range slices.Sorted(maps.Keys(w.imports)) {
		top += quote(name) + "\n"
	}
	return top + ")\n\n" + inputs + "gyrum.#Role & {\n" + head + "}\n\n" + values + w.commentsUpTo(len(source))
}

func (w *writer) collect(y *yaml.Node) {
	for i, comment := range []string{y.HeadComment, y.LineComment, y.FootComment} {
		line := y.Line
		if i == 2 {
			line = lastLine(y) + 1
		}
		for text := range strings.Lines(comment) {
			if text, is := strings.CutPrefix(strings.TrimSpace(text), "#"); is && !strings.HasPrefix(text, " yaml-language-server:") {
				w.comments[line] = append(w.comments[line], "//"+text+"\n")
			}
		}
	}
	for _, child := range y.Content {
		w.collect(child)
	}
}

func lastLine(y *yaml.Node) int {
	if len(y.Content) == 0 {
		return y.Line
	}
	return lastLine(y.Content[len(y.Content)-1])
}

func (w *writer) commentsUpTo(last int) (text string) {
	for _, line := range slices.Sorted(maps.Keys(w.comments)) {
		if line <= last {
			text += strings.Join(w.comments[line], "")
			delete(w.comments, line)
		}
	}
	return text
}

// call returns a call of a function of a package, and imports that.
func (w *writer) call(function string, args ...string) string {
	pkg, _, _ := strings.Cut(function, ".")
	w.imports[pkg] = true
	return function[strings.LastIndexByte(pkg, '/')+1:] + "(" + strings.Join(args, ", ") + ")"
}

// escape returns a text for the inside of a CUE string.
func escape(s string) string {
	var b strings.Builder
	for _, r := range s {
		switch {
		case r == '"' || r == '\\' || r == '\n' || r == '\t':
			b.WriteString(strings.TrimSuffix(strconv.Quote(string(r))[1:], `"`))
		case r <= 0xffff && !unicode.IsPrint(r):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

func quote(s string) string { return `"` + escape(s) + `"` }

func label(name string) string {
	if identifier().MatchString(name) && !reserved().MatchString(name) {
		return name
	}
	return quote(name)
}

// interpolation returns a string of literals with expressions between them.
func (w *writer) interpolation(literals, exprs []string) string {
	all := strings.Join(literals, "x")
	lines := strings.Contains(strings.TrimSuffix(all, "\n"), "\n") && !strings.Contains(all, `"""`)
	newline := "\n" + strings.Repeat("\t", w.indent+1)
	var b strings.Builder
	for i, literal := range literals {
		if literal = escape(literal); lines {
			literal = strings.NewReplacer(`\\`, `\\`, `\"`, `"`, `\n`, newline).Replace(literal)
		}
		if b.WriteString(literal); i < len(exprs) {
			b.WriteString(`\(` + exprs[i] + ")")
		}
	}
	if lines {
		return indentedEmpty().ReplaceAllString(`"""`+newline+b.String()+newline+`"""`, "")
	}
	return `"` + b.String() + `"`
}

// literal returns a node without placeholders.
func (w *writer) literal(n *document.Node) string {
	var parts []string
	for _, item := range n.Items {
		parts = append(parts, w.literal(item))
	}
	for _, f := range n.Fields {
		parts = append(parts, label(f.Name)+": "+w.literal(f.Value))
	}
	switch n.Kind {
	case schema.List:
		return "[" + strings.Join(parts, ", ") + "]"
	case schema.Map:
		return "{" + strings.Join(parts, ", ") + "}"
	case schema.String:
		return quote(n.Text)
	}
	return string(n.JSON())
}

// variable returns the name of a variable of the nth enclosing loop, counted from the outermost.
func variable(name string, n int) string {
	if n > 1 {
		return name + strconv.Itoa(n)
	}
	return name
}

func (w *writer) ref(r *ref) string {
	out, path := "values", r.path
	switch r.scope {
	case scopeHost:
		out = scopeHost
	case scopeSelection:
		return selectedHosts(path[0])
	case scopeEach:
		out, path = variable(map[string]string{"key": "eachKey", "value": "eachValue"}[path[0]], w.loops-r.up), path[1:]
	}
	for _, name := range path {
		if l := label(name); l == name {
			out += "." + l
		} else {
			out += "[" + l + "]"
		}
	}
	return out
}

// asText returns an expression of a kind as a string.
func asText(x string, kind schema.Kind) string {
	if kind == schema.String {
		return x
	}
	return `"\(` + x + `)"`
}

func (w *writer) conditions(conditions []condition) (clauses string) {
	for _, c := range conditions {
		if c.negated {
			clauses += "if [" + w.condition(c) + "{false}, true][0] "
		} else {
			clauses += w.condition(c)
		}
	}
	return clauses
}

// condition returns the clauses of a condition without its negation.
func (w *writer) condition(c condition) (clauses string) {
	x := w.ref(c.ref)
	if c.set != nil {
		return "if " + w.isSet(c.ref, *c.set) + " "
	}
	if c.decl.isLabel {
		clauses += "if " + x + " != _|_ "
	}
	clauses += w.unlessUnset(c.ref)
	var anyOf []string
	for _, want := range c.anyOf {
		if c.decl.Kind == want.Kind || want.Kind == schema.Bool {
			anyOf = append(anyOf, x+" == "+w.literal(want))
		} else {
			anyOf = append(anyOf, asText(x, c.decl.Kind)+" == "+quote(plain(want)))
		}
	}
	return clauses + "if " + strings.Join(anyOf, " || ") + " "
}

func (w *writer) items(items []*item) (out string) {
	w.indent++
	defer func() { w.indent-- }()
	for _, it := range items {
		out += w.commentsUpTo(it.node.Line)
		outer, loop := w.loops, ""
		if it.over != nil {
			loop = w.loop(it.over)
		}
		clauses := w.conditions(it.before) + loop + w.conditions(it.within)
		if it.resource != nil {
			out += clauses + w.resource(it) + ",\n"
		} else {
			out += clauses + "for eachOf in [\n" + w.items(it.items) + "] {eachOf},\n"
		}
		w.loops = outer
	}
	return out
}

// loop returns the clauses of for_each, and enters its loop. CUE gets the values of a host sorted by key, but keeps the order of
// what the role itself writes.
func (w *writer) loop(e *expr) string {
	over, sorted := w.expr(e), e.node.Kind == schema.List
	if e.whole {
		sorted = len(e.text.refs[0].decl.names) == 0 && e.text.refs[0].scope != scopeEach || e.text.refs[0].decl.Kind == schema.List
	}
	guard := w.guard(e)
	w.loops++
	key, value := variable("eachKey", w.loops), variable("eachValue", w.loops)
	if sorted {
		return guard + fmt.Sprintf("for %s, %s in %s ", key, value, over)
	}
	keys := w.call("list.Sort", "[for eachOf, _ in "+over+" {eachOf}]", "list.Ascending")
	return guard + fmt.Sprintf("for %s in %s for %s in [%s[%[1]s]] ", key, keys, value, over)
}

func (w *writer) resource(it *item) string {
	n := it.resource.node
	oneLine := n.Fields[len(n.Fields)-1].Line == n.Line
	if !oneLine {
		w.indent++
		defer func() { w.indent-- }()
	}
	var fields []string
	for i, f := range n.Fields {
		e := it.resource.children[i]
		comments, x := w.commentsUpTo(f.Line), w.expr(e)
		if it.typ.OwnsA(drift.Unit) && f.Name == it.typ.Owns.Field && e.dynamic && !strings.Contains(e.text.literals[len(e.text.refs)], ".") {
			x = w.call("regexp.ReplaceAll", quote(`^([^.]*|.*\.[^.]*[^.A-Za-z][^.]*)$`), x, `"${1}.service"`)
		}
		fields = append(fields, comments+guarded(w.guard(e), label(f.Name)+": "+x))
	}
	if oneLine {
		return "{" + strings.Join(fields, ", ") + "}"
	}
	return "{\n" + strings.Join(fields, "\n") + "\n}"
}

// item returns an item of a list, or the clause that yields the entries of a spliced list.
func (w *writer) item(e *expr) string {
	if !e.whole || !e.text.refs[0].splice {
		return guarded(w.guard(e), w.expr(e))
	}
	entry := w.literalSecrets(w.converted("eachOf", schema.Null, e.def), e)
	return w.guard(e) + "for eachOf in " + w.ref(e.text.refs[0]) + " {" + entry + "}"
}

// literalSecrets returns an expression for a whole value in which nothing is the placeholder of a secret.
func (w *writer) literalSecrets(x string, e *expr) string {
	if !e.secrets {
		return x
	}
	return w.call("encoding/json.Unmarshal", w.call("regexp.ReplaceAll", quote(secretForeign), w.call("encoding/json.Marshal", x), quote(secretEscaped)))
}

func (w *writer) expr(e *expr) string {
	var parts []string
	for i, child := range e.children {
		if e.node.Kind == schema.Map {
			parts = append(parts, guarded(w.guard(child), label(e.node.Fields[i].Name)+": "+w.expr(child)))
		} else {
			parts = append(parts, w.item(child))
		}
	}
	switch {
	case e.template != nil:
		return w.template(e)
	case e.node.Kind == schema.Map:
		return "{" + strings.Join(parts, ", ") + "}"
	case e.node.Kind == schema.List:
		return "[" + strings.Join(parts, ", ") + "]"
	case e.node.Kind != schema.String:
		return w.literal(e.node)
	case e.whole && !e.shell:
		r := e.text.refs[0]
		return w.literalSecrets(w.converted(w.ref(r), r.decl.Kind, e.def), e)
	}
	for i, r := range e.text.refs {
		x := w.ref(r)
		if r.filter != "" {
			x = w.filtered(asText(x, r.decl.Kind), r.filter, e.lead+strings.Join(e.text.literals[:i+1], "x"))
		}
		if e.shell {
			x = w.call("strings.Replace", asText(x, r.decl.Kind), `"'"`, quote(tool.InSingleQuotes("'")), "-1")
		} else if e.regexp {
			x = w.call("regexp.QuoteMeta", asText(x, r.decl.Kind))
		}
		parts = append(parts, x)
	}
	x := w.interpolation(e.text.literals, parts)
	switch {
	case e.whole && e.text.refs[0].decl.Kind == schema.List:
		return w.ref(e.text.refs[0])
	case e.whole && e.text.refs[0].decl.Kind == schema.Null:
		return fmt.Sprintf("[if (%[1]s & [...]) != _|_ {%[1]s}, %s][0]", w.ref(e.text.refs[0]), x)
	case e.secrets:
		return w.escapeSecrets(x)
	}
	return w.converted(x, schema.String, e.def)
}

// converted returns an expression of a kind, which is Null if it is unknown, in a kind that a field accepts. YAML converts by itself.
func (w *writer) converted(x string, kind schema.Kind, def *schema.Value) string {
	if def == nil || len(def.Alts) == 0 || kind == schema.List || kind == schema.Map || kind != schema.Null && def.Of(kind) != nil {
		return x
	}
	var refused []string
	for _, k := range []schema.Kind{schema.String, schema.Int, schema.Float, schema.Bool} {
		if def.Of(k) == nil {
			refused = append(refused, string(k))
		}
	}
	to := asText(x, kind)
	switch {
	case len(refused) == 0:
		return x
	case def.Of(schema.String) != nil:
	case def.Of(schema.Int) != nil:
		to = w.call("strconv.Atoi", to)
	case def.Of(schema.Bool) != nil:
		to += ` =~ "(?i)^(true|yes|y|on|1)$"`
	case def.Of(schema.List) != nil:
		to = "[" + to + "]"
	default:
		return x
	}
	if kind != schema.Null {
		return to
	}
	return fmt.Sprintf("[if (%[1]s & (%s)) != _|_ {%s}, %[1]s][0]", x, strings.Join(refused, " | "), to)
}

func (w *writer) escapeSecrets(x string) string {
	return w.call("strings.Replace", w.call("regexp.ReplaceAll", quote(secretForeign), x, quote(secretEscaped)), quote("\x00"), `""`, "-1")
}
