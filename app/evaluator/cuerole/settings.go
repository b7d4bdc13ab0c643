package cuerole

import (
	"cuelang.org/go/cue"

	"gyrum.ai/engine/catalog/evaluate"
)

// settings returns each setting of a role with its value and its declaration. A setting without a value is included.
func (r *role) settings(v cue.Value) []evaluate.Setting {
	var out []evaluate.Setting
	var add func(v cue.Value, path []string)
	add = func(v cue.Value, path []string) {
		if v.IncompleteKind() == cue.StructKind {
			all, err := v.Fields(cue.Optional(true))
			if err != nil {
				return
			}
			empty := true
			for all.Next() {
				empty = false
				add(all.Value(), append(path[:len(path):len(path)], all.Selector().Unquoted()))
			}
			if !empty || len(path) == 0 {
				return
			}
		}
		s := evaluate.Setting{Path: path}
		s.Value, _ = v.MarshalJSON()
		s.Rule, s.Place = r.rule(path)
		out = append(out, s)
	}
	add(v, nil)
	return out
}
