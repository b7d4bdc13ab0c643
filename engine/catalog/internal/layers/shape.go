package layers

import (
	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
)

// Normalized returns a copy of the values that one layer sets for a role, converted to the types that the role wants. Without a
// shape, it returns the values themselves.
func Normalized(values *document.Node, wanted *evaluate.Shape) *document.Node {
	if wanted != nil {
		values = values.Clone() // hosts share the values of a group
		validate.Normalizer{File: &document.File{}}.Value(values, definition(wanted), "values")
	}
	return values
}

func definition(s *evaluate.Shape) *schema.Value {
	if s == nil {
		return nil
	}
	var fields []schema.FieldValue
	for name, field := range s.Fields {
		fields = append(fields, schema.FieldValue{Name: name, Value: *definition(field)})
	}
	v, items := &schema.Value{}, definition(s.Items)
	for _, kind := range s.Kinds {
		v.Alts = append(v.Alts, &schema.Alt{Kind: schema.Kind(kind), Enum: s.Words, Fields: fields, Items: items})
	}
	return v
}
