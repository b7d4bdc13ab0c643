package manifest

import (
	"slices"
	"strconv"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// hasNames reports whether an item of a manifest lists several packages.
func hasNames(item *document.Node) bool {
	return item.Str("type") == string(drift.Package) && item.Get("names") != nil
}

// packagesOf returns one resource for each name of an item, at the position of the name. It validates the item first, so that a mistake
// in a shared field is reported once, and returns nothing after a mistake.
func (d *decoder) packagesOf(item *document.Node, index int) []*document.Node {
	at, typ := "resources["+strconv.Itoa(index)+"]", schema.Definitions.Find(item.Str("type"))
	d.Base, d.Wrong = at, nil
	d.Structure(item, typ.Def, at)
	d.Across(item, typ, at)
	d.Base = ""
	var packages []*document.Node
	for _, name := range item.List("names") {
		one := &document.Node{Kind: schema.Map, Line: name.Line, Column: name.Column, Fields: slices.Clone(item.Fields)}
		one.Fields[slices.IndexFunc(one.Fields, func(f document.Field) bool { return f.Name == "names" })] = document.Field{
			Name: "name", Line: name.Line, Column: name.Column, Value: name}
		packages = append(packages, one)
	}
	if len(d.Wrong) == 0 {
		return packages
	}
	for _, n := range append(packages, item) {
		d.role.lose(n)
	}
	return nil
}
