package keep

import (
	"cmp"
	"slices"

	"gyrum.ai/engine/catalog/internal/expand"
	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/canonical"
)

// draft is the catalog with other contents in some files, and the plan of the host in it.
type draft struct {
	plan  *Rendering
	files map[string][]byte
	// declared has the resources as their roles list them, by id, and atPosition one of each item.
	declared   map[string]*manifest.Declared
	atPosition map[drift.Position]*manifest.Declared
	// resources has those of the plan, by id.
	resources map[string]*drift.Resource

	// hosts has those that have been rendered.
	hosts map[string]declarations

	// These cache the results of originsOf and outline.
	origins  map[string]*expand.Origins
	outlines map[string]outline
}

func (k *keeper) newDraft(plan *Rendering, files map[string][]byte) *draft {
	d := &draft{
		plan:       plan,
		files:      files,
		declared:   map[string]*manifest.Declared{},
		atPosition: map[drift.Position]*manifest.Declared{},
		resources:  map[string]*drift.Resource{},
		hosts:      map[string]declarations{k.request.Host: declarationsOf(plan.Resources)},
		origins:    map[string]*expand.Origins{},
		outlines:   map[string]outline{},
	}
	for i := range plan.Resources {
		d.resources[plan.Resources[i].ID] = &plan.Resources[i]
	}
	for _, role := range plan.Roles {
		for i := range role.Resources {
			res := &role.Resources[i]
			d.declared[res.ID] = cmp.Or(d.declared[res.ID], res)
			d.atPosition[res.Pos] = res
		}
	}
	return d
}

// renders reports whether the draft declares exactly what an edit describes.
func (d *draft) renders(edit manualedit.Edit) bool {
	declared := d.declared[edit.Resource]
	if declared == nil {
		return false
	}
	if edit.Content != nil && !hasContent(declared, *edit.Content) {
		return false
	}
	record := document.FromJSON(declared.Declared)
	return !slices.ContainsFunc(edit.Fields, func(field manualedit.Field) bool {
		return !document.Equal(document.FromJSON(field.Value), record.At(field.Path()))
	})
}

func hasContent(declared *manifest.Declared, content []byte) bool {
	return declared.Content != nil && "sha256:"+declared.Content.SHA256 == canonical.Digest(content)
}

// originsOf returns nil for a role without values.
func (d *draft) originsOf(role string) *expand.Origins {
	origins, isKnown := d.origins[role]
	if !isKnown {
		origins = d.plan.Origins(role)
		d.origins[role] = origins
	}
	return origins
}

// inputsOf returns what Origins.Inputs does.
func (d *draft) inputsOf(declared *manifest.Declared) (values [][]string, templates []string) {
	origins := d.originsOf(declared.Role)
	if origins == nil {
		return nil, nil
	}
	return origins.Inputs(declared.Index)
}

// outline is a YAML file as it is written. It is empty if the file cannot be read.
type outline struct {
	root  *document.Node
	paths map[[2]int][]string
}

func outlineOf(raw []byte) outline {
	root := document.Parse(&document.Report{}, raw)
	if root == nil {
		return outline{}
	}
	return outline{root, root.Paths()}
}

// pathOf returns the path of the node at a position, or nil.
func (o outline) pathOf(pos drift.Position) []string { return o.paths[[2]int{pos.Line, pos.Column}] }

// itemOf returns the path of the item at a position of a manifest, or nil.
func (d *draft) itemOf(pos drift.Position) []string { return d.outline(pos.File).pathOf(pos) }

func (d *draft) outline(file string) outline {
	o, isKnown := d.outlines[file]
	if !isKnown {
		raw, _ := d.plan.Dir.Read(file)
		o = outlineOf(raw)
		d.outlines[file] = o
	}
	return o
}
