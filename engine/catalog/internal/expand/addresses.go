package expand

import (
	"cmp"
	"slices"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/layers"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
)

// This file replaces {addresses_of: SELECTION} in values and in defaults with the addresses of
// hosts.

const addressesKey = "addresses_of"

const selectionExample = "write {" + addressesKey + ": {role: NAME, labels: {NAME: VALUE}}}, with role, labels or both"

// AddressLookup returns the addresses of the hosts in a selection. It returns nil if it has added
// an error to the report, and never an empty list.
type AddressLookup func(evaluate.Selection, *document.Report) []string

func isAddresses(n *document.Node) bool { return n != nil && n.Get(addressesKey) != nil }

// FindAddresses returns the first addresses_of in a value, or nil.
func FindAddresses(value *document.Node) (found *document.Node) {
	each(value, func(n *document.Node) {
		if found == nil && isAddresses(n) {
			found = n
		}
	})
	return found
}

// AddressesAsLists returns a role's values with each addresses_of as an entry of a list, so that
// one layer's selection replaces that of another, and is not merged with it.
func AddressesAsLists(values *document.Node) *document.Node {
	return replaceWithin(values, func(n *document.Node) []*document.Node { return []*document.Node{n} })
}

// replaceWithin returns a mapping or a list with other entries in place of each addresses_of in it.
// It changes only copies.
func replaceWithin(value *document.Node, entries func(*document.Node) []*document.Node) *document.Node {
	if FindAddresses(value) == nil {
		return value
	}

	out := *value
	out.Fields = slices.Clone(value.Fields)
	for i, f := range value.Fields {
		out.Fields[i].Value = replaceWithin(asList(f.Value), entries)
	}

	out.Items = nil
	for _, item := range value.Items {
		if isAddresses(item) {
			out.Items = append(out.Items, entries(item)...)
		} else {
			out.Items = append(out.Items, replaceWithin(item, entries))
		}
	}
	if value.Kind == schema.List {
		out.Written = cmp.Or(value.Written, value)
	}
	return &out
}

// asList returns a list of a value that is an addresses_of, and any other value as it is.
func asList(n *document.Node) *document.Node {
	if !isAddresses(n) {
		return n
	}
	return &document.Node{Kind: schema.List, Items: []*document.Node{n}, Line: n.Line, Column: n.Column, Written: n}
}

// WithAddresses returns a list or a mapping with the addresses in place of each addresses_of. One
// with an error stays, so that no list ever gets shorter.
func WithAddresses(value *document.Node, lookup AddressLookup, r *document.Report, at string) *document.Node {
	return replaceWithin(value, func(n *document.Node) (entries []*document.Node) {
		var addresses []string
		if selection, isValid := readAddresses(n, r, at); isValid {
			addresses = lookup(selection, r)
		}
		if len(addresses) == 0 {
			return []*document.Node{n}
		}

		for _, address := range addresses {
			entries = append(entries,
				&document.Node{Kind: schema.String, Text: address, Line: n.Line, Column: n.Column, Written: n})
		}
		return entries
	})
}

// FillAddresses is WithAddresses for merged settings. What a layer has replaced is not looked up.
func FillAddresses(s *layers.Setting, lookup AddressLookup, at string) (found []document.Finding) {
	for entry := range s.Entries() {
		found = append(found, FillAddresses(entry, lookup, schema.Join(at, entry.Key.Name))...)
	}
	if s.Node == nil || s.Node.Kind != schema.List {
		return found
	}

	r := &document.Report{File: s.File}
	s.Node = WithAddresses(s.Node, lookup, r, at)
	return r.Findings
}

// readAddresses returns the selection of an addresses_of, or reports what is wrong with its form.
// No criterion is ever left out, because that would select more hosts.
func readAddresses(n *document.Node, r *document.Report, at string) (s evaluate.Selection, isValid bool) {
	at = schema.Join(at, addressesKey)
	criteria := n.Get(addressesKey).Clone()
	if len(n.Fields) > 1 || criteria.Kind != schema.Map {
		r.At(n, document.RuleType, at, "this takes a selection, and has no field beside it", selectionExample)
		return s, false
	}

	own := &document.Report{File: r.File}
	definition := &schema.Definitions.Role.Field("selections").Of(schema.Map).Labels[0].Value
	validate.Normalizer{File: &document.File{}}.Value(criteria, definition, at)
	(&validate.Checker{Report: own}).Value(criteria, definition, at)
	if role := criteria.Get("role"); role != nil && role.Text == "" && len(own.Findings) == 0 {
		own.At(role, document.RuleValue, at, "the role is empty", selectionExample)
	}
	r.Findings = append(r.Findings, own.Findings...)

	s = evaluate.Selection{Name: at, Role: criteria.Str("role"), Labels: map[string]string{},
		Place: evaluate.Place{File: r.File, Line: n.Line, Column: n.Column}}
	for _, label := range criteria.Get("labels").Members() {
		s.Labels[label.Name] = label.Value.Text
	}
	return s, len(own.Findings) == 0
}

// defaultAddresses returns a default, which is no mapping of values, with each addresses_of as an
// entry of a list. It reports those that have the wrong form.
func (c *compiler) defaultAddresses(n *document.Node, at string) *document.Node {
	return replaceWithin(asList(n), func(n *document.Node) []*document.Node {
		readAddresses(n, c.Report, at)
		return []*document.Node{n}
	})
}

// isSelectedAddress reports whether a value is the address of a host that an addresses_of selects.
func isSelectedAddress(n *document.Node) bool { return n.IsScalar() && isAddresses(n.Written) }

// HasAddresses reports whether the values of a rendered role have the addresses of selected hosts.
func (result *Result) HasAddresses() (found bool) {
	if result.by != nil {
		each(result.by.values, func(n *document.Node) { found = found || isSelectedAddress(n) })
	}
	return found
}

// allowAddresses lets the editor accept an addresses_of in place of a list or of one of its
// entries.
func (s *EditorSchema) allowAddresses() {
	text := &EditorSchema{Type: []string{"string", "number", "boolean"}}
	selection := &EditorSchema{Type: []string{"object"}, AdditionalProperties: false,
		Description: "The addresses of the hosts that have this role and these labels.",
		Properties: map[string]*EditorSchema{
			"role":     text,
			"labels":   {Type: []string{"object"}, AdditionalProperties: text},
			"optional": {Description: "This has no effect here: an empty selection is always an error."},
		}}

	s.Type = append(s.Type, "object")
	s.Properties = map[string]*EditorSchema{addressesKey: selection}
	s.AdditionalProperties = false
	s.Else = &EditorSchema{If: &EditorSchema{Type: []string{"object"}, Required: []string{addressesKey}}, Else: s.Else}
}
