package layers

import (
	"slices"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// Miss is a name that Drop did not find.
type Miss struct {
	Name *document.Node
	// Path leads to the mapping or list, such as .web.sites. Known has the names in it.
	Path  string
	Known []string
}

// Drop removes entries from the setting with a name. dropped, which may be nil, has the structure of that setting, with the names
// of the entries in place of a mapping, or with the entries themselves in place of a list.
func (s *Setting) Drop(name string, dropped *document.Node) (misses []Miss) {
	if dropped == nil {
		return nil
	}
	from := s.Get(name)
	if from == nil {
		from = &Setting{}
	}
	switch dropped.Kind {
	case schema.Map:
		for _, f := range dropped.Fields {
			misses = append(misses, from.Drop(f.Name, f.Value)...)
		}
	case schema.List:
		misses = from.dropEntries(dropped.Items)
	default:
		misses = from.dropEntries([]*document.Node{dropped})
	}
	for i := range misses {
		misses[i].Path = "." + schema.Printable(name) + misses[i].Path
	}
	return misses
}

func (s *Setting) dropEntries(names []*document.Node) (misses []Miss) {
	var known []string
	for _, f := range s.Fields {
		known = append(known, f.name)
	}
	isList := s.Node != nil && s.Node.Kind == schema.List
	if isList {
		known = document.Texts(s.Node.Items)
		s.Node = s.Node.Clone() // hosts share the values of a group
	}
	for _, name := range names {
		switch {
		case !name.IsScalar() || !slices.Contains(known, name.Text):
			misses = append(misses, Miss{Name: name, Known: known})
		case isList:
			s.Node.Items = slices.DeleteFunc(s.Node.Items, func(item *document.Node) bool { return item.IsScalar() && item.Text == name.Text })
			s.IsEmptied = len(s.Node.Items) == 0
		default:
			s.Fields = slices.DeleteFunc(s.Fields, func(f member) bool { return f.name == name.Text })
		}
	}
	return misses
}
