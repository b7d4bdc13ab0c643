package manifest

import (
	"fmt"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// allowsKeep reports whether a type accepts keep for mode, owner and group. The declared record omits such a field.
func allowsKeep(def *schema.Alt) bool {
	mode := def.Field("mode")
	return mode != nil && slices.ContainsFunc(mode.Alts, func(a *schema.Alt) bool { return a.Def == "ModeOrKeep" })
}

// keeps reports whether the resource leaves its owner or group as it is by the word keep.
func (d *Declared) keeps(f declares.KeepField) bool {
	return d.present && d.Node.Str(f.Name) == declares.Keep && d.CustomTraits == nil && allowsKeep(d.Schema.Def)
}

// ForHost returns the resource with the marks that make the host look for an account named keep. They enter no digest of the catalog.
func (d *Declared) ForHost() drift.Resource {
	res := d.Resource
	for _, f := range declares.KeepFields {
		if d.keeps(f) {
			f.Mark(&res)
		}
	}
	return res
}

// ambiguousKeeps checks R7 for the word keep: the host's roles declare no account of that name.
func ambiguousKeeps(roles []*Role, r *document.Report) {
	declared := map[drift.ThingKind]*Declared{}
	eachResource(roles, func(_ *Role, d *Declared) {
		if owns := d.Schema.Owns; owns != nil && d.present && d.Node.Str(owns.Field) == declares.Keep {
			declared[owns.Kind] = d
			if owns.Kind == drift.User && d.Node.Get("group") == nil && declared[drift.AccountGroup] == nil {
				declared[drift.AccountGroup] = d // useradd creates it
			}
		}
	})
	if len(declared) == 0 {
		return
	}
	reported := map[*document.Node]bool{} // the files from a directory's source share its fields
	eachResource(roles, func(_ *Role, d *Declared) {
		for _, f := range declares.KeepFields {
			if by, n := declared[f.Kind], d.Node.Get(f.Name); by != nil && d.keeps(f) && !reported[n] {
				reported[n] = true
				d.report(r, n, "R7", f.Name, fmt.Sprintf("%s (%s:%d)", f.Ambiguous(), by.Pos.File, by.Node.Line), declares.KeepHint)
			}
		}
	})
}
