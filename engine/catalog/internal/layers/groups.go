package layers

import (
	"bytes"
	"slices"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// Where has the labels by which a group selects hosts.
type Where []document.Field

// Narrows reports whether a group has all labels of another one, and more. Both must have a host in
// common, so that equal names have equal values.
func (w Where) Narrows(other Where) bool {
	for _, label := range other {
		if !slices.ContainsFunc(w, func(own document.Field) bool { return own.Name == label.Name }) {
			return false
		}
	}
	return len(w) > len(other)
}

// Offer is a value as one group sets it.
type Offer struct {
	document.Field
	Where Where
}

func (o Offer) isMapping() bool { return o.Value.Kind == schema.Map }

// yieldsTo reports whether a narrower group replaces the value. Two mappings are merged instead.
func (o Offer) yieldsTo(other Offer) bool {
	areMappings := o.isMapping() && other.isMapping()
	return other.Where.Narrows(o.Where) && !areMappings
}

// OfGroups returns the mapping of what the groups of one host set. The result for a name does not
// depend on the order of the offers, unless it is a conflict.
func OfGroups(offers []Offer, layer, file string) *Setting {
	mapping := &Setting{}
	byName := map[string][]Offer{}
	for _, o := range offers {
		if byName[o.Name] == nil {
			mapping.Fields = append(mapping.Fields, member{name: o.Name})
		}
		byName[o.Name] = append(byName[o.Name], o)
	}

	for i, f := range mapping.Fields {
		mapping.Fields[i].of = decide(byName[f.name], layer, file)
	}
	return mapping
}

// decide returns the setting that results from the offers for one name.
func decide(offers []Offer, layer, file string) *Setting {
	var standing []Offer
	var replaced []*Setting
	mappings := 0
	for _, o := range offers {
		if o.isMapping() {
			mappings++
		}
		if slices.ContainsFunc(offers, o.yieldsTo) {
			replaced = append(replaced, decide([]Offer{o}, layer, file))
		} else {
			standing = append(standing, o)
		}
	}
	slices.SortStableFunc(replaced, func(a, b *Setting) int { return len(b.Where) - len(a.Where) })

	first := standing[0]
	s := &Setting{Node: first.Value, Layer: layer, File: file, Key: first.Field, Where: first.Where, Over: replaced,
		isDisputed: mappings < len(offers)}
	var entries []Offer
	for i, o := range standing {
		switch {
		case first.isMapping() && o.isMapping():
			for _, f := range o.Value.Fields {
				entries = append(entries, Offer{f, o.Where})
			}
		case i > 0 && !bytes.Equal(first.Value.JSON(), o.Value.JSON()):
			s.rivals = append(s.rivals, decide([]Offer{o}, layer, file))
		}
	}
	s.Fields = OfGroups(entries, layer, file).Fields
	return s
}
