// Package schema holds the definitions of catalog files and resource types, and conceals secrets in messages.
package schema

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/lazy"
)

// Value describes what a field, a list item or a label accepts: one of several alternatives.
type Value struct {
	Alts []*Alt
	// Hint describes the allowed values. It begins with a rule, such as "R11: ", when a wrong value breaks a numbered
	// rule.
	Hint string
	// Default is the value that applies when the field is left out. It is nil, a string or a bool.
	Default any
}

// Secret reports whether the value may contain a secret. It recognizes such values by the names of their definitions,
// which refuse literal secrets (R11).
func (v *Value) Secret() bool {
	return slices.ContainsFunc(v.Alts, func(a *Alt) bool {
		return a.Def == "Text" || a.Def == "Value" || a.Def == "Reference" || a.Items != nil && a.Items.Secret() ||
			slices.ContainsFunc(a.Labels, func(l Label) bool { return l.Secret() })
	})
}

// Alt is one alternative of a value: a kind and its constraints.
type Alt struct {
	Kind Kind // string, bool, int, list, struct, any
	// Enum lists the allowed strings. A string must match every pattern in Match and no pattern in Reject.
	Enum     []string
	Match    []*Pattern
	Reject   []*Pattern
	NonEmpty bool
	// Min and Max are the limits of an int. A Max of 0 means that there is no upper limit.
	Min, Max int64
	MinItems int
	Items    *Value
	// Def is the name of the definition in cue/ that the alternative comes from.
	Def    string
	Fields []FieldValue
	Labels []Label
	// Open is true for a struct that may contain any fields.
	Open bool
	// ID names the field that an id is made of, as in <type>:<field>. For two fields it contains both names with #
	// between them.
	ID string
	// Made is the text that a field gets from others: texts and names of fields in turn.
	Made []string
	// Replace has, for each field in Made, the replacements in its value: old and new strings in turn. It is nil if there are none.
	Replace [][]string
	// Around has, for each field in Made that can be omitted, the texts before and after its value. They are omitted with it.
	// A third text replaces an omitted field.
	Around map[string][]string
	// last is the latest string that was accepted. Owners and modes repeat often, and this avoids matching them again.
	last atomic.Pointer[string]
	// sorted is Fields sorted by name. byName fills it when it is first called.
	sorted     []*FieldValue
	sortedOnce sync.Once
	// paths has the names of the fields that are paths. pathFields fills it when it is first called.
	paths     []string
	pathsOnce sync.Once
}

// ByName returns the fields sorted by name, which is the order of canonical JSON.
func (a *Alt) ByName() []*FieldValue {
	a.sortedOnce.Do(func() {
		for i := range a.Fields {
			a.sorted = append(a.sorted, &a.Fields[i])
		}
		slices.SortFunc(a.sorted, func(x, y *FieldValue) int { return strings.Compare(x.Name, y.Name) })
	})
	return a.sorted
}

// FieldValue is a named field of a struct.
type FieldValue struct {
	Name     string
	Required bool
	Doc      string
	// Restricts is set if leaving the field out allows more than a value could.
	Restricts bool
	Value
}

// Fallback returns the default value as a manifest writes it, or "" when there is none.
func (f *FieldValue) Fallback() string {
	if f.Default == nil {
		return ""
	}
	return fmt.Sprint(f.Default)
}

// Label describes the fields whose names match its patterns.
type Label struct {
	Match  []*Pattern
	Reject []*Pattern
	Value
}

// Table contains all definitions that catalog files are checked against. tools/schemagen generates it from the
// definitions in cue/. For each type of a catalog's own, tools/schemagen writes one row of the table as JSON.
type Table struct {
	Role, Host, Catalog, Resource *Alt
	// Formats has a field for each kind of value that restricts a text or an integer.
	Formats                      *Alt
	RoleDoc, HostDoc, CatalogDoc string
	Types                        []Type
	// RestartOn lists the types whose resources a unit's restart_on may name.
	RestartOn []string
	// Secrets holds the patterns that recognize secrets (R11).
	Secrets []*Pattern
}

// Type is one resource type.
type Type struct {
	Name string
	Doc  string
	Def  *Alt
	// Synonyms lists other words that people use for the type.
	Synonyms []string `json:"-"`
	// Traits describes how resources of the type depend on others. It is empty for a catalog's own types.
	drift.Traits `json:"-"`
	// Custom has the traits of a custom type.
	Custom *drift.Traits `json:"-"`
	Rules  []Rule
	// Paths and Changed are those of SetPaths; empty for gyrum's own types.
	Paths, Changed []string `json:"-"`
}

// Rule is a check across several fields of a type. It sets one of Need, Refuse, Program and Expression. See #Rule in
// cue/rules.cue.
type Rule struct {
	// If names a field that must have the value Is. Otherwise the rule does not apply. When If is empty, the rule
	// always applies.
	If, Is     string
	Need       []string
	Refuse     string
	Beside     string
	Matching   *Pattern
	Program    string
	Expression string
	Message    string
	Hint       string
}

// Find returns one of gyrum's resource types, or an empty one when the name is unknown.
func (t *Table) Find(name string) *Type {
	for i := range t.Types {
		if t.Types[i].Name == name {
			return &t.Types[i]
		}
	}
	return &Type{}
}

// AnyField returns the field with a name of the first type that has one. A name means the same in every type.
func (t *Table) AnyField(name string) *FieldValue {
	for i := range t.Types {
		if f := t.Types[i].Def.Field(name); f != nil {
			return f
		}
	}
	return &FieldValue{}
}

// DeclaresContent reports whether a resource of the type is a file whose content the manifest states.
func (t *Type) DeclaresContent() bool { return t.OwnsA(drift.File) && t.Render == drift.RenderContent }

// Pattern is a regular expression (RE2). It is compiled when it is first used.
type Pattern struct {
	Text string
	// needs lists strings. Every text that matches contains at least one of them, so other texts are refused quickly.
	// It is nil when there are no such strings.
	needs    []string
	once     sync.Once
	Compiled *regexp.Regexp
}

func (p *Pattern) Match(s string) bool {
	if p.needs != nil && !slices.ContainsFunc(p.needs, func(part string) bool { return strings.Contains(s, part) }) {
		return false
	}
	p.once.Do(func() { p.Compiled = regexp.MustCompile(p.Text) })
	return p.Compiled.MatchString(s)
}

// Meets reports whether s matches every pattern in match and no pattern in reject.
func Meets(s string, match, reject []*Pattern) bool {
	return !slices.ContainsFunc(match, func(p *Pattern) bool { return !p.Match(s) }) &&
		!slices.ContainsFunc(reject, func(p *Pattern) bool { return p.Match(s) })
}

// Field returns a named field of a struct, or nil when there is none.
func (a *Alt) Field(name string) *FieldValue {
	for i := range a.Fields {
		if a.Fields[i].Name == name {
			return &a.Fields[i]
		}
	}
	return nil
}

// Accepts reports whether the alternative accepts a string.
func (a *Alt) Accepts(s string) bool {
	switch {
	case a.Kind == "any" || a.ID != "":
		return true
	case len(a.Enum) > 0:
		return slices.Contains(a.Enum, s)
	case a.NonEmpty && s == "":
		return false
	}
	if last := a.last.Load(); last != nil && *last == s {
		return true
	}
	if !Meets(s, a.Match, a.Reject) {
		return false
	}
	if len(s) <= 64 {
		a.last.Store(&s)
	}
	return true
}

// Names returns the names of the fields of a struct.
func (a *Alt) Names() (names []string) {
	for i := range a.Fields {
		names = append(names, a.Fields[i].Name)
	}
	return names
}

// Kind is the kind of a value in the core schema of YAML 1.2. CUE's decoder reads values in the same way: yes, no, on
// and off are strings.
type Kind string

const (
	String Kind = "string"
	Bool   Kind = "bool"
	Int    Kind = "int"
	Float  Kind = "float"
	Null   Kind = "null"
	List   Kind = "list"
	Map    Kind = "struct"
)

// Article returns the kind with its article, as messages name it.
func (k Kind) Article() string {
	switch k {
	case Int, Float:
		return "a number"
	case Bool:
		return "a boolean"
	case Null:
		return "empty"
	case Map:
		return "a mapping"
	case "any":
		return "any value"
	}
	return "a " + string(k)
}

// Wanted returns the kind as messages ask for it.
func (k Kind) Wanted() string {
	if k == Int {
		return "an integer"
	}
	return k.Article()
}

// AnyPath is the definition of an absolute path below /.
var AnyPath = sync.OnceValue(func() *Alt { return Definitions.AnyField("path").Alts[0] })

// takesPaths reports whether a field accepts nothing but absolute paths.
func (f *FieldValue) takesPaths() bool {
	return !slices.ContainsFunc(f.Alts, func(a *Alt) bool {
		return a.Kind != String || len(a.Enum) > 0 || a.ID != "" || !a.Accepts("/a/b") || a.Accepts("a") || a.Accepts("/a/../b")
	})
}

// PathFields returns the names of the fields that are paths.
func (a *Alt) PathFields() []string {
	a.pathsOnce.Do(func() {
		for i := range a.Fields {
			if f := &a.Fields[i]; f.Name == "path" || f.takesPaths() {
				a.paths = append(a.paths, f.Name)
			}
		}
	})
	return a.paths
}

// Example returns a hint that shows how to write a missing field.
func (f *FieldValue) Example() string {
	switch {
	case f.Hint != "":
		_, hint := SplitHint(f.Hint)
		return "give " + f.Name + ": " + hint
	case len(f.Alts) > 0 && f.Alts[0].Kind == List:
		return "give " + f.Name + ": [..], which may be empty"
	}
	return "give " + f.Name
}

// SplitHint splits a hint of the definitions into the rule at its beginning, if there is one, and the rest.
func SplitHint(hint string) (rule, rest string) {
	if parts := ruleHint().FindStringSubmatch(hint); parts != nil {
		return parts[1], parts[2]
	}
	return "", hint
}

var ruleHint = lazy.Regexp(`(?s)^(R\d+): (.*)$`)

// maxReplaced limits the growth of a value, which is exponential in the number of replacements.
const maxReplaced = 8 << 20

// Replaced returns the value of the nth field in Made after its replacements. ok is false if it gets too large.
func (a *Alt) Replaced(n int, value string) (text string, ok bool) {
	for i := 1; n < len(a.Replace) && i < len(a.Replace[n]); i += 2 {
		from, to := a.Replace[n][i-1], a.Replace[n][i]
		if int64(len(value))+int64(strings.Count(value, from))*int64(len(to)) > maxReplaced {
			return "", false
		}
		value = strings.ReplaceAll(value, from, to)
	}
	return value, true
}

// Of returns the first alternative that accepts a kind, or nil.
func (v *Value) Of(kind Kind) *Alt {
	for _, a := range v.Alts {
		if a.Kind == kind || a.Kind == "any" {
			return a
		}
	}
	return nil
}

// Accepts reports whether one of the alternatives accepts a string.
func (v *Value) Accepts(s string) bool {
	return slices.ContainsFunc(v.Alts, func(a *Alt) bool { return (a.Kind == String || a.Kind == "any") && a.Accepts(s) })
}

// Derived reports whether the field is made of other fields.
func (f *FieldValue) Derived() bool { return len(f.Alts) > 0 && f.Alts[0].Made != nil }
