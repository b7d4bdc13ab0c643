package judge

import (
	"context"
	"os"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/pkgdb"
)

// ChangedService reports whether the items of an apply have changed the unit of a service, its package, or a file that it reads.
// declaredBy is the resource that declares the service or the unit of which it is a part, or "".
func (h Host) ChangedService(ctx context.Context, items []drift.Item, service, declaredBy string) bool {
	executed := drift.Begun(items)
	if verdict.IsContainer(service) && h.changedContainer(ctx, executed, service) {
		return true
	}
	return slices.ContainsFunc(executed, func(it drift.Item) bool {
		return it.Resource.ID == declaredBy || h.isInput(it, declaredBy) || h.BelongsTo(ctx, it, service)
	})
}

// isInput reports whether an item is an input of the declared unit with some id.
func (h Host) isInput(it drift.Item, unitID string) bool {
	unit, _ := h.Resource(unitID) // an unknown one has no inputs
	return drift.Item{Declared: unit.Declared}.HasInput(it)
}

// BelongsTo reports whether an item is about a service's unit, its package or one of its files, whatever the catalog says.
func (h Host) BelongsTo(ctx context.Context, it drift.Item, service string) bool {
	r := h.Resource.OfItem(it)
	switch kind, name := r.Owned(); kind {
	case drift.Unit:
		return name == service
	case drift.Package:
		return slices.ContainsFunc(h.filesOfPackage(name), func(file string) bool { return h.isFileOf(ctx, file, service) })
	}
	file := r.Text("path")
	return file != "" && h.isFileOf(ctx, file, service)
}

func (h Host) isFileOf(ctx context.Context, file, service string) bool {
	return unitfile.Defines(file, service) || h.Reader.ServiceReads(ctx, service, file)
}

// filesOfPackage returns the configuration files and the unit files of an installed package.
func (h Host) filesOfPackage(name string) (files []string) {
	for _, list := range pkgdb.Open("/").FileLists() {
		if list.Package != pkgdb.BaseName(name) {
			continue
		}
		raw, err := os.ReadFile(list.Path)
		h.LogError(err)
		for file := range strings.SplitSeq(string(raw), "\n") {
			isConfiguration := strings.HasPrefix(file, "/etc/") && path.Dir(file) != "/etc"
			if isConfiguration || unitfile.Holds(file) {
				files = append(files, file)
			}
		}
	}
	return files
}
