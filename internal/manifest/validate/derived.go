package validate

import (
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// WithoutDerived returns a resource without the fields that its built-in type derives, since
// another version may derive other values. It returns n itself if there are none. The definition of
// a custom type is published with the catalog, so its fields stay.
func WithoutDerived(n *document.Node) *document.Node {
	def := schema.Definitions.Find(n.Str("type")).Def
	if def == nil {
		return n
	}
	for i := range def.Fields {
		if f := &def.Fields[i]; f.Derived() && n.Get(f.Name) != nil {
			n = n.Without(f.Name)
		}
	}
	return n
}
