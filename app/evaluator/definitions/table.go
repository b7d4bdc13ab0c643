package definitions

import "gyrum.ai/internal/drift"

// Value describes what a field, an element or a label may be, which is one of Alts. engine/catalog reads the
// definitions in this form.
type Value struct {
	Alts []Alt `json:"alts"`
	// Hint describes the right value. It is empty if the definitions have no hint.
	Hint string `json:"hint,omitempty"`
	// Default is the value of a field that is left out.
	Default any `json:"default,omitempty"`
}

// Alt is one form of a value: a kind with its constraints.
type Alt struct {
	// Kind is string, bool, int, list, struct or any.
	Kind string `json:"kind"`
	// Enum lists the allowed strings.
	Enum []string `json:"enum,omitempty"`
	// Match and Reject are regular expressions (RE2). A string must match all of Match and none of Reject.
	Match  []Pattern `json:"match,omitempty"`
	Reject []Pattern `json:"reject,omitempty"`
	// NonEmpty refuses the empty string.
	NonEmpty bool `json:"nonEmpty,omitempty"`
	// Min and Max are the limits of an int. MinItems is the smallest length of a list.
	Min      *int64 `json:"min,omitempty"`
	Max      *int64 `json:"max,omitempty"`
	MinItems int    `json:"minItems,omitempty"`
	// Items describes every element of a list.
	Items *Value `json:"items,omitempty"`
	// Def is the name of the definition that a struct refers to. It is empty for a struct that is written in place.
	Def string `json:"def,omitempty"`
	// Fields and Labels describe the fields of a struct. A field that neither of them describes is an error.
	Fields []FieldValue `json:"fields,omitempty"`
	Labels []Label      `json:"labels,omitempty"`
	// Open is set for a struct that may have any fields.
	Open bool `json:"open,omitempty"`
	// ID is the field that an id consists of, as in <type>:<field>. If there are two fields, both are named, with #
	// between them.
	ID string `json:"id,omitempty"`
	// Made is the text that a field gets from others: texts and names of fields in turn.
	Made []string `json:"made,omitempty"`
	// Replace has, for each field in Made, the replacements in its value: old and new strings in turn. It is nil if there are none.
	Replace [][]string `json:"replace,omitempty"`
	// Around has, for each field in Made that can be omitted, the texts before and after its value. They are omitted with it.
	// A third text replaces an omitted field.
	Around map[string][]string `json:"around,omitempty"`
}

// FieldValue is a named field of a struct.
type FieldValue struct {
	Name     string `json:"name"`
	Required bool   `json:"required,omitempty"`
	Doc      string `json:"doc,omitempty"`
	// Restricts is set if leaving the field out allows more than a value could.
	Restricts bool `json:"restricts,omitempty"`
	Value
}

// Label describes all fields whose names match its patterns.
type Label struct {
	Match  []Pattern `json:"match,omitempty"`
	Reject []Pattern `json:"reject,omitempty"`
	Value
}

// Pattern is a regular expression (RE2).
type Pattern string

// Table contains everything that engine/catalog needs to validate files.
type Table struct {
	Role, Host, Catalog, Resource Alt
	// Formats has a field for each kind of value that restricts a text or an integer.
	Formats                      Alt
	RoleDoc, HostDoc, CatalogDoc string
	Types                        []TypeDef
	// RestartOn are the types whose resources a unit's restart_on may name.
	RestartOn []string
	// Secrets are patterns for values that look like secrets.
	Secrets []Pattern
}

// TypeDef is one resource type.
type TypeDef struct {
	Name, Doc string
	Def       Alt
	// Synonyms are other words that people write for the type.
	Synonyms []string
	// Traits are the traits in the type's plugin.cue.
	Traits drift.Traits
	// Rules are the rules across the type's fields.
	Rules []Rule
}
