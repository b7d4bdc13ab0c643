package engine

import (
	"context"
	"os"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/pkgdb"
)

// ChangedService reports whether the items of an apply have changed the unit of a service, its package, or a file that it reads.
// declaredBy is the resource that declares the service or the unit of which it is a part, or "".
func (e *Engine) ChangedService(ctx context.Context, items []drift.Item, service, declaredBy string) bool {
	executed := executedOf(items)
	if verdict.IsContainer(service) && e.changedContainer(ctx, executed, service) {
		return true
	}
	return slices.ContainsFunc(executed, func(it drift.Item) bool {
		return it.Resource.ID == declaredBy || e.isInput(it, declaredBy) || e.belongsTo(ctx, it, service)
	})
}

// executedOf returns the items whose action was begun.
func executedOf(items []drift.Item) []drift.Item {
	return slices.DeleteFunc(slices.Clone(items), func(it drift.Item) bool { return !it.WasBegun() })
}

// resourceOfItem returns the resource of an item, also if the catalog no longer has it.
func (e *Engine) resourceOfItem(it drift.Item) drift.Resource {
	if declared, is := e.Resource(it.Resource.ID); is {
		return declared
	}
	return drift.Resource{Type: it.Resource.Type, ID: it.Resource.ID, Declared: it.Declared}
}

// UndoRisks returns undo.Applied.Risks for the undo of a run, whose catalog the engine has.
func (e *Engine) UndoRisks(ctx context.Context, log *journal.Log) ([]string, error) {
	plan, err := e.Check(ctx, CheckOptions{})
	if err != nil {
		return nil, err
	}
	return e.Applied().Risks(log, plan, e.machine.Reading().Packages), nil
}

// isInput reports whether an item is an input of the declared unit with some id.
func (e *Engine) isInput(it drift.Item, unitID string) bool {
	unit, _ := e.Resource(unitID) // an unknown one has no inputs
	return drift.Item{Declared: unit.Declared}.HasInput(it)
}

// belongsTo reports whether an item is about a service's unit, its package or one of its files, whatever the catalog says.
func (e *Engine) belongsTo(ctx context.Context, it drift.Item, service string) bool {
	r := e.resourceOfItem(it)
	switch kind, name := r.Owned(); kind {
	case drift.Unit:
		return name == service
	case drift.Package:
		return slices.ContainsFunc(e.filesOfPackage(name), func(file string) bool { return e.isFileOf(ctx, file, service) })
	}
	file := r.Text("path")
	return file != "" && e.isFileOf(ctx, file, service)
}

func (e *Engine) isFileOf(ctx context.Context, file, service string) bool {
	return unitfile.Defines(file, service) || e.reader.ServiceReads(ctx, service, file)
}

// filesOfPackage returns the configuration files and the unit files of an installed package.
func (e *Engine) filesOfPackage(name string) (files []string) {
	for _, list := range pkgdb.Open("/").FileLists() {
		if list.Package != pkgdb.BaseName(name) {
			continue
		}
		raw, err := os.ReadFile(list.Path)
		e.logError(err)
		for file := range strings.SplitSeq(string(raw), "\n") {
			isConfiguration := strings.HasPrefix(file, "/etc/") && path.Dir(file) != "/etc"
			if isConfiguration || unitfile.Holds(file) {
				files = append(files, file)
			}
		}
	}
	return files
}
