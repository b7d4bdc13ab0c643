package catalog

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"gyrum.ai/engine/drift"
)

// value describes what a field, a list item or a label accepts: one of several alternatives.
type value struct {
	Alts []*alt
	// Hint describes the allowed values. It begins with a rule, such as "R11: ", when a wrong value breaks a numbered
	// rule.
	Hint string
	// Default is the value that applies when the field is left out. It is nil, a string or a bool.
	Default any
}

// words reports whether the value accepts only certain words.
func (v *value) words() bool {
	return !slices.ContainsFunc(v.Alts, func(a *alt) bool { return len(a.Enum) == 0 })
}

// secret reports whether the value may contain a secret. It recognizes such values by the names of their definitions,
// which refuse literal secrets (R11).
func (v *value) secret() bool {
	return slices.ContainsFunc(v.Alts, func(a *alt) bool {
		return a.Def == "Text" || a.Def == "Value" || a.Def == "Reference" || a.Items != nil && a.Items.secret() ||
			slices.ContainsFunc(a.Labels, func(l label) bool { return l.secret() })
	})
}

// alt is one alternative of a value: a kind and its constraints.
type alt struct {
	Kind kind // string, bool, int, list, struct, any
	// Enum lists the allowed strings. A string must match every pattern in Match and no pattern in Reject.
	Enum     []string
	Match    []*pattern
	Reject   []*pattern
	NonEmpty bool
	// Min and Max are the limits of an int. A Max of 0 means that there is no upper limit.
	Min, Max int64
	MinItems int
	Items    *value
	// Def is the name of the definition in cue/ that the alternative comes from.
	Def    string
	Fields []fieldValue
	Labels []label
	// Open is true for a struct that may contain any fields.
	Open bool
	// ID names the field that an id is made of, as in <type>:<field>. For two fields it contains both names with #
	// between them.
	ID string
	// Made is the text that a field gets from others: texts and names of fields in turn.
	Made []string
	// last is the latest string that was accepted. Owners and modes repeat often, and this avoids matching them again.
	last atomic.Pointer[string]
	// sorted is Fields sorted by name. byName fills it when it is first called.
	sorted     []*fieldValue
	sortedOnce sync.Once
	// paths has the names of the fields that are paths. pathFields fills it when it is first called.
	paths     []string
	pathsOnce sync.Once
}

// byName returns the fields sorted by name, which is the order of canonical JSON.
func (a *alt) byName() []*fieldValue {
	a.sortedOnce.Do(func() {
		for i := range a.Fields {
			a.sorted = append(a.sorted, &a.Fields[i])
		}
		slices.SortFunc(a.sorted, func(x, y *fieldValue) int { return strings.Compare(x.Name, y.Name) })
	})
	return a.sorted
}

// fieldValue is a named field of a struct.
type fieldValue struct {
	Name     string
	Required bool
	Doc      string
	value
}

// fallback returns the default value as a manifest writes it, or "" when there is none.
func (f *fieldValue) fallback() string {
	if f.Default == nil {
		return ""
	}
	return fmt.Sprint(f.Default)
}

// label describes the fields whose names match its patterns.
type label struct {
	Match  []*pattern
	Reject []*pattern
	value
}

// table contains all definitions that catalog files are checked against. tools/schemagen generates it from the
// definitions in cue/. For each type of a catalog's own, tools/schemagen writes one row of the table as JSON.
type table struct {
	Role, Host, Catalog, Resource *alt
	RoleDoc, HostDoc, CatalogDoc  string
	Types                         []typeDef
	// RestartOn lists the types whose resources a unit's restart_on may name.
	RestartOn []string
	// Secrets holds the patterns that recognize secrets (R11).
	Secrets []*pattern
}

// typeDef is one resource type.
type typeDef struct {
	Name string
	Doc  string
	Def  *alt
	// Synonyms lists other words that people use for the type.
	Synonyms []string `json:"-"`
	// Traits describes how resources of the type depend on others. It is empty for a catalog's own types.
	drift.Traits `json:"-"`
	Rules        []rule
	// paths and changed are those of SetPaths; empty for gyrum's own types.
	paths, changed []string `json:"-"`
}

// rule is a check across several fields of a type. It sets one of Need, Refuse, Program and Expression. See #Rule in
// cue/rules.cue.
type rule struct {
	// If names a field that must have the value Is. Otherwise the rule does not apply. When If is empty, the rule
	// always applies.
	If, Is     string
	Need       []string
	Refuse     string
	Beside     string
	Matching   *pattern
	Program    string
	Expression string
	Message    string
	Hint       string
}

// find returns one of gyrum's resource types, or an empty one when the name is unknown.
func (t *table) find(name string) *typeDef {
	for i := range t.Types {
		if t.Types[i].Name == name {
			return &t.Types[i]
		}
	}
	return &typeDef{}
}

// anyField returns the field with a name of the first type that has one. A name means the same in every type.
func (t *table) anyField(name string) *fieldValue {
	for i := range t.Types {
		if f := t.Types[i].Def.field(name); f != nil {
			return f
		}
	}
	return &fieldValue{}
}

// declaresContent reports whether a resource of the type is a file whose content the manifest states.
func (t *typeDef) declaresContent() bool { return t.OwnsA(drift.File) && t.Def.field("content") != nil }

// pattern is a regular expression (RE2). It is compiled when it is first used.
type pattern struct {
	text string
	// needs lists strings. Every text that matches contains at least one of them, so other texts are refused quickly.
	// It is nil when there are no such strings.
	needs []string
	once  sync.Once
	re    *regexp.Regexp
}

func (p *pattern) match(s string) bool {
	if p.needs != nil && !slices.ContainsFunc(p.needs, func(part string) bool { return strings.Contains(s, part) }) {
		return false
	}
	p.once.Do(func() { p.re = regexp.MustCompile(p.text) })
	return p.re.MatchString(s)
}

// meets reports whether s matches every pattern in match and no pattern in reject.
func meets(s string, match, reject []*pattern) bool {
	return !slices.ContainsFunc(match, func(p *pattern) bool { return !p.match(s) }) &&
		!slices.ContainsFunc(reject, func(p *pattern) bool { return p.match(s) })
}

// field returns a named field of a struct, or nil when there is none.
func (a *alt) field(name string) *fieldValue {
	for i := range a.Fields {
		if a.Fields[i].Name == name {
			return &a.Fields[i]
		}
	}
	return nil
}

// accepts reports whether the alternative accepts a string.
func (a *alt) accepts(s string) bool {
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
	if !meets(s, a.Match, a.Reject) {
		return false
	}
	if len(s) <= 64 {
		a.last.Store(&s)
	}
	return true
}

// names returns the names of the fields of a struct.
func (a *alt) names() (names []string) {
	for i := range a.Fields {
		names = append(names, a.Fields[i].Name)
	}
	return names
}
