package expand

import (
	"fmt"
	"slices"
	"strconv"
	"text/template"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/inventory"
	"gyrum.ai/engine/catalog/internal/layers"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
)

// The limits for one role on one host. A step is an entry of a loop, a value in the manifest, or an action or a text of a template.
const (
	maxResources = 10_000
	maxText      = 4 << 20
	maxSteps     = 300_000
)

var (
	errResources = fmt.Errorf("the role expands to more than %d resources", maxResources)
	errText      = fmt.Errorf("the role expands to more than %d MiB of text", maxText>>20)
	errSteps     = fmt.Errorf("the role takes more than %d steps to expand", maxSteps)
)

// Result is the manifest of a role on one host, or why there is none.
type Result struct {
	// Manifest is nil if there are Problems, or a function of the Request has reported an error.
	Manifest *document.Node
	Problems []evaluate.Problem
	// Partial is set if a manifest without a host lacks its resources, because they need one.
	Partial bool
	// Loops numbers the outermost loop of each resource, from 1. It has 0 for one outside of loops.
	Loops []int

	uses [][]use // by resource
	by   *renderer
}

// datum is a value or a fact with its path, which begins with values or host. A part of a for_each that the role lists itself has none.
type datum struct {
	*document.Node
	path []string
}

func (d datum) below(name string, n *document.Node) datum {
	if d.path == nil {
		return datum{Node: n}
	}
	return datum{n, append(slices.Clip(d.path), name)}
}

// entry is the current entry of a loop.
type entry struct {
	key, value datum
	parent     *entry
	native     map[string]any // for templates
}

type renderer struct {
	role         *Role
	settings     *layers.Setting
	values, host *document.Node
	request      Request
	problems     []evaluate.Problem
	unknown      bool // something is missing that a host could have
	resources    []*document.Node
	uses         [][]use
	steps, size  int
	// templates has this renderer's copy of each template, and data what they share.
	templates map[*template.Template]*template.Template
	data      any
	hostData  any
	// selected has the hosts of each selection by its name, matches the same in the role's order,
	// and selectedData the same for templates.
	selected     *document.Node
	matches      []*inventory.Match
	selectedData map[string]any
	// lacksShared is set if the role reads the shared values of a host on which they are invalid.
	lacksShared bool
	// writing is the text that a template is writing.
	writing output
	// unescaped has what was written into texts without a filter.
	unescaped []insertion
	// actions has the field action of each resource's item.
	actions []string
	// loops is Result.Loops, and outerLoops the number of outermost loops so far.
	loops      []int
	outerLoops int
	// visit, unless it is nil, is called for each resource in place of rendering it.
	visit func(it *item, in *entry)
}

// Check returns what is wrong with the values that a host and its groups set.
func (ro *Role) Check(q Request) []evaluate.Problem {
	return ro.renderer(q).problems
}

func (ro *Role) renderer(q Request) *renderer {
	settings := q.Settings
	r := &renderer{role: ro, settings: settings, request: q}
	if settings.Node == nil {
		settings = nil
	}
	r.values = r.resolve(ro.values, settings, []string{"values"})
	return r
}

// Request names the values and the host with which a role is rendered.
type Request struct {
	Settings *layers.Setting
	// Host has what a role can read of the record in HostFile. It is nil for the role's defaults,
	// and so are the functions.
	Host     *document.Node
	HostName string
	HostFile string
	Selector Selector
	// Shared returns the values of the base role on a host, and reports their errors.
	Shared func(host string) *Shared
	// Expand is OnHost and WithAddresses for this host. Settings has been through them already.
	Expand func(value *document.Node) *document.Node
}

// enter gives the renderer its host and the selected ones. It reports whether the expansion can go on.
func (r *renderer) enter(q Request) bool {
	r.host = q.Host
	if q.Host == nil {
		return !r.role.Selects()
	}
	if r.role.testedHost.namesShared() {
		withShared := *q.Host
		withShared.Fields = slices.Clip(withShared.Fields)
		r.host = withShared.Add(sharedField, r.sharedOn(q.HostName).Values())
	}
	return !r.role.Selects() || r.selectHosts()
}

// Render returns the manifest for a host.
func (ro *Role) Render(q Request) *Result {
	r := ro.renderer(q)
	own := r.problems
	isReady := r.enter(q)
	if r.lacksShared {
		return &Result{Problems: own}
	}
	for _, label := range q.Host.Get("labels").Members() {
		if message, hint := unusable(document.StringNode(label.Value.Text)); message != "" {
			r.wrong(datum{label.Value, []string{scopeHost}}, ro.root, document.RuleValue, message, hint)
		}
	}
	if !isReady {
		return &Result{Problems: r.problems}
	}
	return r.result()
}

// WithoutHost returns the manifest with the role's defaults.
func (ro *Role) WithoutHost() *Result {
	if ro.Selects() {
		return &Result{Manifest: ro.manifest(nil), Partial: true}
	}
	r := ro.renderer(Request{Settings: &layers.Setting{}})
	out := r.result()
	if r.unknown {
		return &Result{Manifest: ro.manifest(nil), Partial: true}
	}
	return out
}

func (r *renderer) result() *Result {
	r.items(r.role.items, nil)
	var backups *document.Node
	if r.role.backups != nil && !r.failed() {
		backups = r.expand(r.role.backups, nil, nil)
	}
	if r.failed() {
		return &Result{Problems: r.problems}
	}
	manifest := r.role.manifest(r.resources).Add(backupsField, backups)
	return &Result{Manifest: manifest, Loops: r.loops, uses: r.uses, by: r}
}

func (ro *Role) manifest(resources []*document.Node) *document.Node {
	n := ro.root.Without("values", "resources", backupsField).Without(compiledFields...)
	n.Line, n.Column = ro.root.Line, ro.root.Column
	return n.Add("resources", &document.Node{Kind: schema.List, Items: resources})
}

func (r *renderer) failed() bool { return len(r.problems) > 0 }

func (r *renderer) place(n *document.Node) evaluate.Place {
	return evaluate.Place{File: r.role.File, Line: n.Line, Column: n.Column}
}

// spend counts against the limits.
func (r *renderer) spend(steps, size int) error {
	r.steps, r.size = r.steps+steps, r.size+size
	switch {
	case r.steps > maxSteps:
		return errSteps
	case r.size > maxText:
		return errText
	case len(r.resources) > maxResources:
		return errResources
	}
	return nil
}

// proceed counts a step at a node of the role, and reports whether the expansion goes on.
func (r *renderer) proceed(at *document.Node, size int) bool {
	if err := r.spend(1, size); err != nil && !r.failed() {
		r.problems = append(r.problems, evaluate.Problem{Kind: document.RuleValue, Message: err.Error(), Hint: "loop over fewer entries, or split the role", Place: r.place(at)})
	}
	return !r.failed()
}

func (r *renderer) items(items []*item, in *entry) {
	for _, it := range items {
		if !r.proceed(it.node, 0) {
			return
		}
		if it.over == nil {
			if r.hold(it.before, in) {
				r.body(it, in)
			}
		} else if r.hold(it.before, &entry{parent: in}) {
			r.loop(it, in)
		}
	}
}

func (r *renderer) loop(it *item, in *entry) {
	if in == nil {
		r.outerLoops++
	}

	var over datum
	if it.over.whole {
		if r.isUnset(it.over, in) {
			return
		}
		over = r.lookup(it.over.text.refs[0], in, it.over.node)
	} else {
		over.Node = r.expand(it.over, in, nil)
	}
	if r.failed() {
		return
	}
	if over.IsScalar() {
		r.wrong(over, it.over.node, document.RuleType, "this is "+over.Kind.Article()+", and for_each takes a list or a mapping", "")
	}
	visit := func(key, value *document.Node) {
		if r.proceed(it.node, 0) {
			d := over.below(key.Text, value)
			r.body(it, &entry{key: datum{key, d.path}, value: d, parent: in})
		}
	}
	for i, n := range over.Items {
		visit(&document.Node{Kind: schema.Int, Text: strconv.Itoa(i), Line: n.Line, Column: n.Column}, n)
	}
	for _, f := range slices.SortedFunc(slices.Values(over.Fields), byName) {
		visit(&document.Node{Kind: schema.String, Text: f.Name, Line: f.Line, Column: f.Column}, f.Value)
	}
}

func (r *renderer) body(it *item, in *entry) {
	if !r.hold(it.within, in) {
		return
	}
	if it.resource == nil {
		r.items(it.items, in)
		return
	}
	if r.visit != nil {
		r.visit(it, in)
		return
	}
	var uses []use
	n := r.expand(it.resource, in, &uses)
	r.checkSecretsAreSet(it.resource, n.Str("content"), in)
	r.resources, r.uses = append(r.resources, n), append(r.uses, uses)
	r.actions = append(r.actions, it.action)
	loop := 0
	if in != nil {
		loop = r.outerLoops
	}
	r.loops = append(r.loops, loop)
	if r.proceed(it.node, 0) {
		validate.Normalizer{File: &document.File{}, Type: r.role.typeOf}.Resource(n, "resources")
	}
}

// hold reports whether all conditions hold.
func (r *renderer) hold(conditions []condition, in *entry) bool {
	for _, c := range conditions {
		if r.matchesValue(c, in) == c.negated || r.failed() {
			return false
		}
	}
	return true
}

// matchesValue tests a condition without its negation. A label that the host lacks has no value, as in a group's where.
func (r *renderer) matchesValue(c condition, in *entry) bool {
	d, missing := r.find(c.ref, in)
	if c.set != nil {
		r.unknown = r.unknown || c.scope == scopeHost && r.host == nil
		has := missing == nil && isSet(d.Node)
		return has == *c.set
	}
	lacksLabel := missing != nil && d.isLabels()
	isLeftOut := d.Node != nil && isUnset(d.Node)
	if lacksLabel || isLeftOut {
		return false
	}
	d = r.lookup(c.ref, in, c.at)
	if r.failed() {
		return false
	}
	if want := c.anyOf[0]; !d.IsScalar() || (want.Kind == schema.Bool) != (d.Kind == schema.Bool) {
		r.wrong(d, c.at, document.RuleType, "this is "+d.Kind.Article()+", and when compares it with "+want.Kind.Article(), "a boolean is true or false, without quotes")
		return false
	}
	if !slices.ContainsFunc(c.anyOf, func(want *document.Node) bool { return plain(want) == plain(d.Node) }) {
		r.checkLabelSpelling(c, d)
		return false
	}
	return true
}

// isLabels reports whether a datum is the labels of this host or of a selected one.
func (d datum) isLabels() bool {
	return len(d.path) > 1 && !d.isValue() && d.path[len(d.path)-1] == "labels"
}

// checkLabelSpelling refuses a label that misses a condition only because one of them says yes where the other says true.
func (r *renderer) checkLabelSpelling(c condition, label datum) {
	truth, isBoolean := document.Boolean(label.Text)
	if !isBoolean || len(label.path) == 0 || label.isValue() || label.Kind != schema.String {
		return
	}
	for _, want := range c.anyOf {
		wanted, wantsBoolean := document.Boolean(want.Text)
		word := strconv.FormatBool(truth)
		if wantsBoolean && wanted == truth && (want.Text == word || label.Text == word) {
			r.wrong(label, c.at, document.RuleType, fmt.Sprintf("this is the text %q, and when compares it with %s", label.Text, want.Text), "write the same word in both places")
		}
	}
}

func (r *ref) isLabel() bool {
	return r.scope == scopeHost && len(r.path) == 2 && r.path[0] == "labels"
}
