package host

import (
	"context"
	"fmt"
	"io"
	"slices"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/internal/services"
)

// This file decides where and in which words a run reports the loads that are due. A run may see only a part of the host: it has a
// selection, or the temporary catalog of an undo or a cleanup.

type selectionKey struct{}

// WithSelection returns the context of a run that acts only on the resources for which keeps reports true. The others load nothing.
func WithSelection(ctx context.Context, keeps func(drift.Resource) bool) context.Context {
	return context.WithValue(ctx, selectionKey{}, keeps)
}

func isSelected(ctx context.Context, res *drift.Resource) bool {
	keeps, _ := ctx.Value(selectionKey{}).(func(drift.Resource) bool)
	return keeps == nil || keeps(*res)
}

// withoutSelection returns a context for questions about the whole catalog.
func withoutSelection(ctx context.Context) context.Context { return WithSelection(ctx, nil) }

// serviceOf returns the service that runs in a unit, with the other units through which a catalog can declare it.
func (r *Reader) serviceOf(ctx context.Context, unit string) services.Service {
	for _, s := range r.installedServices(ctx) {
		if s.RunsIn(unit) {
			return s.Service
		}
	}
	return services.Service{Unit: unit}
}

// loadsLeftOut returns the loads of the units that declare a path as their input, and that the selection leaves out. It omits those that
// known has for certain.
func (r *Reader) loadsLeftOut(ctx context.Context, p string, known []dueLoad) (more []dueLoad) {
	for _, res := range r.unitOwners {
		if isSelected(ctx, res) {
			continue
		}
		query, err := r.unitQuery(res)
		at := slices.IndexFunc(query.Inputs, func(in UnitInput) bool { return r.inputsFor(p)[in.Path] })
		if err != nil || at < 0 && query.UnitFile != p {
			continue
		}
		s := r.serviceOf(ctx, query.Name)
		if slices.ContainsFunc(known, func(d dueLoad) bool { return !d.Guessed && s.RunsIn(d.Unit) }) {
			continue
		}
		due := dueLoad{Path: p, Unit: query.Name, Load: services.Restart}
		if at >= 0 && query.Inputs[at].Reload {
			due.Load = services.Reload
		}
		more = append(more, due)
	}
	return more
}

// reporterOf returns the resource whose item shows a warning, or nil. That is the closest selected one among those that concern the
// file or its service. If the catalog has none at all, it is the host's first resource, and isRelated is false.
func (r *Reader) reporterOf(ctx context.Context, d dueLoad) (reporter *drift.Resource, isRelated bool) {
	if changer := r.resources[d.Resource]; changer != nil && isSelected(ctx, changer) { // the usual case needs no search
		return changer, true
	}
	related := r.relatedTo(ctx, d)
	if at := slices.IndexFunc(related, func(res *drift.Resource) bool { return isSelected(ctx, res) }); at >= 0 {
		return related[at], true
	}
	if len(related) > 0 || r.cfg.Undoing {
		return nil, false
	}
	return r.ordered[0], false
}

// relatedTo returns the resources that concern a due load, the closest first.
func (r *Reader) relatedTo(ctx context.Context, d dueLoad) []*drift.Resource {
	related := []*drift.Resource{r.resources[d.Resource], r.byPath[d.Path], r.treeAround(d.Path), r.resources[r.ownerID(typeUnit, d.Unit)]}
	for _, s := range r.installedServices(ctx) {
		hasTable := slices.ContainsFunc(s.config.Tables, func(t services.Table) bool { return t.Compiled == d.Compiled })
		if !s.RunsIn(d.Unit) && !hasTable && (d.Unit != "" || !s.Covers(d.Path)) {
			continue
		}
		for _, unit := range s.Units() {
			related = append(related, r.resources[r.ownerID(typeUnit, unit)])
		}
		related = append(related, r.resources[r.ownerID(typePackage, s.Package)])
		for _, main := range s.Main {
			related = append(related, r.byPath[main])
		}
	}
	return slices.DeleteFunc(related, func(res *drift.Resource) bool { return res == nil })
}

// hasCompileStep reports whether a selected command runs when a table changes.
func (r *Reader) hasCompileStep(ctx context.Context, table string) bool {
	return slices.ContainsFunc(r.ordered, func(res *drift.Resource) bool { return r.runsOn(res, table) && isSelected(ctx, res) })
}

// lacksCompileStep reports whether the user should declare the command that compiles a table. An undo does not know the catalog.
func (r *Reader) lacksCompileStep(ctx context.Context, table string) bool {
	return !r.cfg.Undoing && r.byPath[table] != nil && !r.hasCompileStep(withoutSelection(ctx), table)
}

// willBeUnloaded returns the warnings for a plan that changes a path through a resource.
func (r *Reader) willBeUnloaded(ctx context.Context, res *drift.Resource, p string) []drift.Reason {
	var warnings []drift.Reason
	for _, d := range r.loadsNeededFor(ctx, p) {
		switch {
		case d.Compiled == "" && r.isRunning(ctx, d) && !r.returnsToLoaded(ctx, res, d):
			warnings = append(warnings, drift.Reason{Code: reasonNotLoaded, Text: r.willNotLoad(ctx, res, d)})
		case d.Compiled != "" && res.Text("state") != absent && !r.hasCompileStep(ctx, p):
			text := fmt.Sprintf("nothing in this run compiles this table; run %s afterwards", d.Command)
			if r.lacksCompileStep(ctx, p) {
				text = fmt.Sprintf("nothing compiles this table; declare the command %s with run_on: [%q]", d.Command, res.ID)
			}
			warnings = append(warnings, drift.Reason{Code: reasonNotCompiled, Text: text})
		}
	}
	return warnings
}

func (r *Reader) willNotLoad(ctx context.Context, res *drift.Resource, d dueLoad) string {
	if r.cfg.Undoing || r.declaresLoad(withoutSelection(ctx), r.serviceOf(ctx, d.Unit), d.Path) {
		return fmt.Sprintf("nothing in this run makes %s load this change; run systemctl %s %[1]s afterwards", d.Unit, d.Load)
	}
	return fmt.Sprintf("nothing makes %s load this change; add %s to the unit's %s", d.Unit, res.ID, d.Load.Field())
}

// returnsToLoaded reports whether a resource takes back a change that the unit has not loaded.
func (r *Reader) returnsToLoaded(ctx context.Context, res *drift.Resource, d dueLoad) bool {
	recorded := r.recordedLoads().Due
	at := slices.IndexFunc(recorded, d.sameSubject)
	if at < 0 || recorded[at].Was == "" || filePathOf(res) != d.Path {
		return false
	}
	planned, err := r.planned(ctx, res, nil)
	if due, _ := r.isDue(ctx, recorded[at]); err != nil || !due {
		return false
	}
	if planned.Kind != fsys.KindFile {
		return planned.Kind == "" && recorded[at].Was == absent
	}
	s, _ := r.tree.Stat(d.Path) // a missing file is not private
	digest, other, err := r.digestOf(r.hides(d.Path, s.Private), func(to io.Writer) error {
		_, err := to.Write(planned.Content)
		return err
	})
	return err == nil && (recorded[at].Was == digest || recorded[at].Was == other)
}
