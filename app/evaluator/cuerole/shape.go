package cuerole

import (
	"reflect"
	"slices"

	"cuelang.org/go/cue"

	"gyrum.ai/engine/catalog/evaluate"
)

// shape returns the type that v declares, or nil if it is unknown. It descends only as far as the given values do, because a
// type can be recursive. wrapped is true if they are single values in place of a list.
func shape(v cue.Value, given []any, wrapped bool) *evaluate.Shape {
	kinds := v.IncompleteKind()
	if !v.Exists() || kinds == cue.BottomKind || kinds == cue.TopKind {
		return nil
	}
	s := &evaluate.Shape{Fields: map[string]*evaluate.Shape{}}
	for _, kind := range []cue.Kind{cue.NullKind, cue.BoolKind, cue.IntKind, cue.FloatKind, cue.StringKind, cue.ListKind, cue.StructKind} {
		if kinds&kind != 0 {
			s.Kinds = append(s.Kinds, kind.String())
		}
	}
	options := alternatives(v, 0)
	for _, option := range options {
		if word, err := option.String(); err == nil && option.IsConcrete() {
			s.Words = append(s.Words, word)
		} else if option.IncompleteKind()&cue.StringKind != 0 {
			s.Words = nil
			break
		}
	}
	fields, items, single := map[string][]any{}, []any{}, true
	for _, value := range given {
		if list, is := value.([]any); is {
			items, single = append(items, list...), false
		} else if !wrapped {
			items = append(items, value)
		}
		mapping, _ := value.(map[string]any)
		for name, field := range mapping {
			fields[name] = append(fields[name], field)
		}
	}
	for name, values := range fields {
		if field := shapeAt(options, cue.Str(name).Optional(), values, false); field != nil {
			s.Fields[name] = field
		}
	}
	if len(items) > 0 {
		s.Items = shapeAt(options, cue.AnyIndex, items, single)
	}
	return s
}

// shapeAt returns the shape of a field or of the items, or nil if the alternatives disagree about it.
func shapeAt(options []cue.Value, at cue.Selector, given []any, wrapped bool) (found *evaluate.Shape) {
	for _, option := range options {
		v := option.LookupPath(cue.MakePath(at))
		if !v.Exists() {
			continue
		}
		s := shape(v, given, wrapped)
		if s == nil || found != nil && !slices.Equal(s.Kinds, found.Kinds) {
			return nil
		}
		if found != nil && !reflect.DeepEqual(s, found) {
			s = &evaluate.Shape{Kinds: s.Kinds}
		}
		found = s
	}
	return found
}

// alternatives splits a disjunction. CUE omits a default that another alternative includes.
func alternatives(v cue.Value, depth int) (all []cue.Value) {
	op, parts := cue.Dereference(v).Expr()
	if op == cue.NoOp && len(parts) == 1 {
		if _, has := v.Default(); has {
			return parts
		}
	}
	if op != cue.OrOp || depth > 8 {
		return []cue.Value{v}
	}
	for _, part := range parts {
		all = append(all, alternatives(part, depth+1)...)
	}
	return all
}
