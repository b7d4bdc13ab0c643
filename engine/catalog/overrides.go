package catalog

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
)

// overrides are the file resources without content that amend a file from the source of a directory in the same role, by path. They
// give one file its own mode or owners. The mode of a source file cannot serve, because a signed release does not record it.
type overrides map[string]*node

func (d *decoder) overrides(items []*node) overrides {
	found := overrides{}
	for _, dir := range items {
		if dir.str("type") != string(drift.Directory) || dir.str("source") == "" || dir.str("state") == "absent" || d.sources().problem != nil {
			continue
		}
		for _, n := range items {
			if n.str("type") != string(drift.File) || n.get("content") != nil || n.get("source") != nil || n.str("state") == "absent" {
				continue
			}
			p := path.Clean(n.str("path"))
			rest, below := strings.CutPrefix(p, path.Clean(dir.str("path"))+"/")
			if !below || slices.ContainsFunc(strings.Split(rest, "/"), noSource().MatchString) {
				continue
			}
			if info, err := d.sources().root.Lstat(path.Join(dir.str("source"), rest)); err == nil && !info.IsDir() {
				found[p] = n
			}
		}
	}
	return found
}

// has reports whether an item of the manifest is an override, and so not a resource of its own.
func (o overrides) has(item *node) bool { return len(o) > 0 && o[path.Clean(item.str("path"))] == item }

// amend puts the fields of the overrides into the resources that a source declares.
func (o overrides) amend(nodes []*node) []*node {
	for _, n := range nodes {
		if over := o[n.str("path")]; over != nil {
			n.fields = append(slices.DeleteFunc(n.fields, func(f field) bool { return over.get(f.name) != nil }), over.fields...)
			n.line, n.column = over.line, over.column
		}
	}
	return nodes
}
