package expand

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
	"gyrum.ai/internal/util/canonical"
)

// maxNesting is how many groups can be around a resource. cue/values.cue has the same limit.
const maxNesting = 3

// keywordNot negates a condition.
const keywordNot = "not"

// compiledFields are the fields of a role that only a role with values can have. A rendered manifest does not have them.
var compiledFields = []string{"constraints", "selections"}

// backupsField is the only field besides the resources that can have placeholders. It is checked once they are replaced.
const backupsField = "backups"

// Role is a YAML role with values. It is safe for concurrent use.
type Role struct {
	File string
	// ReadsHost is false if hosts with the same values get the same manifest.
	ReadsHost bool
	// Labels has the name of each label that a condition tests, at its position.
	Labels []*document.Node

	// base has the values of the base role. It is nil if they have errors.
	base       *Role
	root       *document.Node
	values     *decl
	items      []*item
	backups    *expr            // nil without that field
	templates  map[string]*tmpl // by their names in the role's files directory
	typeOf     func(string) *schema.Type
	selections []selection
	// tested is the slot of all values. It shows which of them a condition takes as true if they are not empty.
	tested *slot
	// testedHost and testedSelections are the same for the host's record and for the selected hosts.
	testedHost, testedSelections *slot
	// slips has the warnings that hold for every host.
	slips []manifest.Pitfall
	// sources has the first placeholder in each file that a resource has named in source so far.
	sources sync.Map
	// hostLists caches the results of hostsOf.
	hostLists sync.Map
	// hostTests has the sets of conditions that some host should meet.
	hostTests [][]condition
}

// item is an entry of resources: one resource, or a group of items.
type item struct {
	node *document.Node
	// before has the conditions that are tested before the loop, and within those that are tested for each entry.
	before, within []condition
	over           *expr // nil without for_each
	resource       *expr // nil for a group
	typ            *schema.Type
	items          []*item
	// action is a name such as values.port that a field of the resource has in the syntax of a template, or "".
	action string
}

// condition is an entry of when. It holds if the text of the reference is one of those in anyOf.
type condition struct {
	*ref
	at    *document.Node
	anyOf []*document.Node
	// set is the result that {set: true} or {set: false} wants. It is nil for a comparison.
	set *bool
	// negated is set for {not: VALUE}, which holds wherever VALUE alone would not.
	negated bool
}

// expr is a node of the role, and how to render it.
type expr struct {
	node     *document.Node
	at       string        // the path below the resource
	def      *schema.Value // of the field, if it is known
	children []*expr       // one for each item or field
	text     text          // of a string
	template *tmpl
	lead     string // what precedes it in its line of a file: the key of a setting
	isItem   bool   // it is an item of a list
	whole    bool   // the string is one placeholder
	shell    bool   // the placeholders are in single quotes
	command  bool   // it is a command, or one of its arguments
	path     bool   // it is a path
	regexp   bool   // it is a regular expression, in which a value matches only itself
	secrets  bool   // the host expands the placeholders of secrets in it
	dynamic  bool   // it or something in it has a placeholder or a template
}

type compiler struct {
	*document.Report
	role   *Role
	name   string
	loader *manifest.Loader
	// loops has the declarations of the key and the value of each enclosing loop.
	loops [][2]*decl
	// entry is the slot of the innermost loop's entry, with the members value and parent. It is nil outside of loops.
	entry *slot
}

// Compile checks all of a normalized role that does not depend on a host, whatever its conditions are. It returns nil if it reports an error.
// base is the result of CompileBase.
func Compile(name string, root *document.Node, base *Role, l *manifest.Loader, r *document.Report) *Role {
	return CompileUnfinished(name, root, base, l, r, nil)
}

// CompileUnfinished is Compile for a role in which the fields with some names may still be wrong.
func CompileUnfinished(name string, root *document.Node, base *Role, l *manifest.Loader, r *document.Report,
	fields []string) *Role {
	ro := &Role{File: r.File, base: base, root: root, templates: map[string]*tmpl{}, typeOf: l.Type}
	c := &compiler{Report: r, role: ro, name: name, loader: l}
	(&validate.Checker{Report: r}).Structure(root.Without(backupsField), schema.Definitions.Role, "")
	values := cmp.Or(root.Get("values"), &document.Node{Kind: schema.Map, Line: root.Line, Column: root.Column})
	if values.Kind == schema.Map {
		ro.testedHost = &slot{decl: recordDecl(base, scopeHost)}
		ro.values = c.declare(values, nil, "values", "")
		c.constraints(root.Get("constraints"))
		ro.tested = &slot{decl: ro.values}
		c.selections(root.Get("selections"))
		ro.testedSelections = &slot{decl: ro.selectionsDecl()}
		ro.items = c.items(root.List("resources"), "resources", 0)
		if n := root.Get(backupsField); n != nil {
			ro.backups = c.expr(expr{node: n, at: backupsField, def: &schema.Definitions.Role.Field(backupsField).Value}, "")
			c.noteStray(n)
		}
	}
	r.Findings = slices.DeleteFunc(r.Findings, func(f document.Finding) bool {
		return slices.Contains(fields, f.Path[strings.LastIndex(f.Path, ".")+1:])
	})
	if c.failed() {
		return nil
	}
	return ro
}

func (c *compiler) failed() bool {
	return slices.ContainsFunc(c.Findings, func(f document.Finding) bool { return f.Severity == document.SeverityError })
}

// RefuseWithoutValues reports the fields of a role without values that would have no effect.
func RefuseWithoutValues(root *document.Node, r *document.Report) {
	for _, f := range root.Fields {
		if slices.Contains(compiledFields, f.Name) {
			r.Add(f.Line, f.Column, document.RuleFields, f.Name, "only a role with values can have this field", "declare the role's values, or add values: {}")
		}
	}
}

// Sources returns the paths of the role's file and of its templates.
func (ro *Role) Sources() []string {
	names := []string{ro.File}
	for _, name := range slices.Sorted(maps.Keys(ro.templates)) {
		names = append(names, ro.templates[name].file)
	}
	return names
}

// Optional returns an example of the id of each resource that depends on a loop or a condition, whether or not a host has it.
func (ro *Role) Optional() (ids []string) {
	var list func(items []*item, optional bool)
	list = func(items []*item, optional bool) {
		for _, it := range items {
			optional := optional || it.over != nil || len(it.before) > 0
			if list(it.items, optional); !optional || it.resource == nil {
				continue
			}
			for _, e := range it.resource.children {
				switch example := strings.Join(e.text.literals, "x"); e.at {
				case ".id":
					ids = append(ids, example)
				case ".path", ".name":
					ids = append(ids, it.typ.Name+":"+example)
				}
			}
		}
	}
	list(ro.items, false)
	return ids
}

// Meaning returns a digest of the defaults, their constraints, the resources and the templates.
func (ro *Role) Meaning() string {
	doc := append(ro.values.JSON(), ro.root.Get("resources").JSON()...)
	for _, field := range append([]string{backupsField}, compiledFields...) {
		if n := ro.root.Get(field); n != nil {
			doc = append(doc, n.JSON()...)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(ro.templates)) {
		doc = canonical.AppendString(doc, ro.templates[name].source)
	}
	return canonical.Digest(doc)
}

// wrong reports an error whose text is a message and a hint, separated by a semicolon.
func (c *compiler) wrong(n *document.Node, at string, err error) {
	message, hint, _ := strings.Cut(err.Error(), "; ")
	c.At(n, document.RuleValue, at, message, hint)
}

func (c *compiler) items(nodes []*document.Node, at string, depth int) (items []*item) {
	for i, n := range nodes {
		items = append(items, c.item(n, at+"["+strconv.Itoa(i)+"]", depth))
	}
	return items
}

func (c *compiler) item(n *document.Node, at string, depth int) *item {
	it := &item{node: n}
	if n.Kind != schema.Map {
		c.At(n, document.RuleType, at, "this is "+n.Kind.Article()+", not a resource", "write - type: ... and the type's fields; a value cannot be a resource")
		return it
	}
	if over := n.Get("for_each"); over != nil {
		it.over = c.loop(over, at+".for_each")
		outer := c.entry
		c.entry = c.entryOf(it.over)
		defer func() { c.loops, c.entry = c.loops[:len(c.loops)-1], outer }()
	}
	if when := n.Get("when"); when != nil {
		c.conditions(it, when, at+".when")
	}
	rest := n.Without("for_each", "when")
	rest.Line, rest.Column = n.Line, n.Column
	list := n.Get("resources")
	switch {
	case list == nil || n.Get("type") != nil:
		c.resource(it, rest, at)
	case list.Kind != schema.List:
		c.At(list, document.RuleType, at+".resources", "this is "+list.Kind.Article()+", not a list", "write a list, one - item per line")
	case depth == maxNesting:
		c.At(n, document.RuleValue, at, "groups nest more than "+strconv.Itoa(maxNesting)+" levels deep", toCUE)
	default:
		for _, f := range rest.Without("resources").Fields {
			c.Add(f.Line, f.Column, document.RuleUnknown, at, "a group has no field "+schema.Printable(f.Name), "the fields here are for_each, when, resources")
		}
		it.items = c.items(list.Items, at+".resources", depth+1)
	}
	return it
}

// named parses what for_each or a key of when names. A name without a scope is a value.
func (c *compiler) named(name string, n *document.Node, at string) *ref {
	if inside, is := strings.CutPrefix(name, "${"); is {
		name = strings.TrimSuffix(inside, "}")
	}
	if selected, is := strings.CutPrefix(name, scopeSelection+":"); is {
		return c.selection(selected, n, at)
	}
	r, exact := parseRef(name)
	if first, _, _ := strings.Cut(name, "."); r == nil || !exact && c.role.values.fields[first] != nil {
		r, _ = parseRef(scopeValue + ":" + name)
	}
	if r == nil {
		c.At(n, document.RuleValue, at, "this is not a name such as sites, host:name or each:value.root, and there are no expressions", toCUE)
		return nil
	}
	if !c.bind(r, n, at) {
		return nil
	}
	return r
}

// bind sets the declaration of a reference, or reports that there is none.
func (c *compiler) bind(r *ref, n *document.Node, at string) bool {
	d, path := c.role.values, r.path
	switch r.scope {
	case scopeHost:
		d, c.role.ReadsHost = c.role.testedHost.decl, true
	case scopeEach:
		i := slices.Index([]string{"key", "value"}, path[0])
		if r.up >= len(c.loops) {
			c.At(n, document.RuleValue, at, r.String()+": there is no such loop around this", "add for_each to the resource or to a group around it")
			return false
		}
		if i < 0 {
			c.At(n, document.RuleUnknown, at, r.String()+" does not exist", "write each:key, each:value or each:value."+schema.Clip(path[0]))
			return false
		}
		d, path = c.loops[len(c.loops)-1-r.up][i], path[1:]
	}
	sharedBy := ""
	for _, name := range path {
		next := d.field(name)
		if next == nil {
			hint := "declare it under values"
			switch {
			case d.Kind != schema.Map:
				hint = "only a mapping has fields; " + toCUE
			case d.fields[sharedField] != nil && d.fields[sharedField].sharedBy != "":
				hint = "there are " + strings.Join(d.names, ", ") + ", " + sharedField + "; " + toCUE
			case sharedBy != "":
				hint = UndeclaredShared
			case r.scope == scopeHost:
				hint = "there are " + strings.Join(d.names, ", ") + "; " + toCUE
			}
			c.At(n, document.RuleUnknown, at, r.String()+" does not exist", cmp.Or(schema.DidYouMean(name, d.names), hint))
			return false
		}
		d = next
		sharedBy = cmp.Or(sharedBy, d.sharedBy)
		if sharedBy == scopeSelection && d.fields["secret_ref"] != nil {
			c.At(n, document.RuleValue, at, r.String()+" is a secret of a selected host, which no role can read",
				"give this host the secret too, and read it as a value of its own")
			return false
		}
	}
	r.decl = d
	if sharedBy != "" {
		c.slotsOf(r) // this records that the role names the shared values
	}
	return true
}

// hostDecl declares a part of a host record.
func hostDecl(a *schema.Alt) *decl {
	d := ofKind(a.Kind)
	d.names, d.fields = a.Names(), map[string]*decl{}
	for i := range a.Fields {
		d.fields[a.Fields[i].Name] = hostDecl(a.Fields[i].Alts[0])
	}
	if len(a.Labels) > 0 {
		d.other = ofKind(schema.String)
		d.other.isLabel = true
	}
	return d
}

// loop compiles for_each and enters its loop.
func (c *compiler) loop(n *document.Node, at string) *expr {
	e, key, value := &expr{node: n}, anything, anything
	kind := n.Kind
	if kind != schema.String {
		e = c.expr(expr{node: n}, at)
		c.noteStray(n)
		each(n, func(n *document.Node) {
			if message, hint := unusable(n); message != "" {
				c.At(n, document.RuleValue, at, message, hint)
			}
		})
	} else if r := c.named(n.Text, n, at); r != nil {
		e.text, e.whole, kind = text{[]string{"", ""}, []*ref{r}}, true, r.decl.Kind
		if r.decl.other != nil && len(r.decl.names) == 0 {
			value = r.decl.other
		}
		value = cmp.Or(r.decl.item, value)
	} else {
		kind = schema.List // it has its finding
	}
	switch {
	case kind == schema.Map:
		key = ofKind(schema.String)
	case kind == schema.List:
		key = ofKind(schema.Int)
	case kind != schema.Null || !e.whole:
		c.At(n, document.RuleType, at, "this is "+kind.Article()+", not a list or a mapping", "name a value whose default is [] or {}; "+toCUE)
	}
	c.loops = append(c.loops, [2]*decl{key, value})
	return e
}

func (c *compiler) conditions(it *item, when *document.Node, at string) {
	if len(when.Fields) == 0 {
		c.At(when, document.RuleType, at, "this is not a mapping of required values, and there are no expressions", "write when: {NAME: VALUE}; "+toCUE)
	}
	var plausible []condition
	for _, f := range when.Fields {
		key := &document.Node{Line: f.Line, Column: f.Column}
		if f.Name == keywordNot && c.role.values.fields[keywordNot] == nil {
			c.At(key, document.RuleValue, at, "not belongs to a value", "write when: {NAME: {not: VALUE}}")
			continue
		}
		isNegated := len(f.Value.Fields) == 1 && f.Value.Get(keywordNot) != nil
		if isNegated {
			f.Value = f.Value.Get(keywordNot)
		}
		cond := condition{ref: c.named(f.Name, key, at), at: key, anyOf: []*document.Node{f.Value}, negated: isNegated}
		if cond.ref == nil {
			continue
		}
		if cond.isLabel() {
			c.role.Labels = append(c.role.Labels, &document.Node{Kind: schema.String, Text: cond.path[1], Line: f.Line, Column: f.Column})
		}
		if len(f.Value.Items) > 0 {
			cond.anyOf = f.Value.Items
		}
		if wanted, is := wantedSet(f.Value); is {
			cond.set, cond.anyOf = &wanted, nil
			c.slotsOf(cond.ref).markTested(cond.path[len(cond.path)-1])
		}
		slips := len(c.role.slips)
		for _, want := range cond.anyOf {
			c.checkWanted(cond.ref, want, at)
			c.reviewWanted(cond.ref, want)
		}
		if len(c.role.slips) == slips {
			plausible = append(plausible, cond)
		}
		if cond.scope == scopeEach && cond.up == 0 {
			it.within = append(it.within, cond)
		} else {
			it.before = append(it.before, cond)
		}
	}
	c.noteHostTests(plausible)
}

// wantedSet reads the condition {set: true} or {set: false}.
func wantedSet(n *document.Node) (wanted, is bool) {
	if len(n.Fields) != 1 || n.Get("set") == nil {
		return false, false
	}
	return document.Boolean(n.Get("set").Text)
}

// checkWanted refuses a value in a condition that could never match.
func (c *compiler) checkWanted(r *ref, want *document.Node, at string) {
	d := r.decl
	truth, isBool := document.Boolean(want.Text)
	message, hint := unusable(want)
	switch {
	case !want.IsScalar() || d.Kind == schema.Map || d.Kind == schema.List || Placeholder(want.Text) != "":
		c.At(want, document.RuleType, at, r.String()+": when only compares a text, a number or a boolean with a constant, or with a list of them", "write {set: true} to test that it is set and not empty, or {not: VALUE}; "+toCUE)
	case d.Kind == schema.Bool && isBool:
		want.Kind, want.Text = schema.Bool, strconv.FormatBool(truth)
	case d.Kind == schema.String && want.Kind != schema.Bool:
		want.Kind = schema.String
	case message != "":
		c.At(want, document.RuleValue, at, message, hint)
	case d.Kind == schema.String && (r.isFact() || d.isLabel): // a label such as public: true
		want.Kind = schema.String
	case !d.accepts(want.Kind):
		c.At(want, document.RuleType, at, r.String()+" is "+d.Kind.Article()+", so it is never "+want.Kind.Article(), "compare it with "+d.rule()+"; "+toCUE)
	}
}
