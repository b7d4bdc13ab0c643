package readers

import (
	"context"
	"fmt"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/tool"
)

// This file decides where and in which words a run reports the loads that are due. A run may see only a part of the host: it has a
// selection, or the temporary catalog of an undo or a cleanup.

// The reason codes of the warnings.
const (
	reasonNotLoaded   = drift.NotLoaded
	reasonNotCompiled = drift.NotCompiled
)

// aboutTheHost marks a warning that has no resource of its own.
func aboutTheHost(warning drift.Reason) drift.Reason {
	warning.Text = drift.AboutHost + warning.Text
	warning.AboutHost = true
	return warning
}

// Unloaded returns the warnings about services that have not loaded a resource's file, and about a table that is not compiled. If willChange
// is set, they describe the change that an apply is about to make. Warnings about a file that is not declared go to the unit.
func (s *Survey) Unloaded(ctx context.Context, res *drift.Resource, willChange bool) []drift.Reason {
	if p := declares.FilePath(res); p != "" && willChange {
		return drift.Predictions(s.willBeUnloaded(ctx, res, p))
	}
	if willChange && declares.Tree(res) {
		var warnings []drift.Reason
		for _, file := range s.loadedFilesIn(ctx, res) {
			warnings = append(warnings, s.willBeUnloaded(ctx, res, file)...)
		}
		return drift.Predictions(slices.Compact(warnings))
	}
	recorded, err := s.recordedLoads()
	if err != nil {
		all := s.host.Resources()
		isFirst := len(all) > 0 && res.ID == all[0].ID
		if !isFirst || fault.Of(err).Code == fault.PermissionDenied {
			return nil
		}
		text := "gyrum cannot tell whether services have loaded their changed files: " + err.Error()
		return []drift.Reason{{Code: drift.MaybeNotLoaded, Text: text, AboutHost: true}}
	}
	var warnings []drift.Reason
	for _, d := range recorded {
		reporter, isRelated := s.reporterOf(ctx, d)
		if reporter == nil || reporter.ID != res.ID {
			continue
		}
		isDriftOfUnit := d.Unit != "" && d.Setting == "" && s.declaresLoad(ctx, s.serviceOf(ctx, d.Unit), d.Path)
		isWrongGuess := d.Guessed && s.namesReader(withoutSelection(ctx), d.Path)
		isNeedless := (isDriftOfUnit || isWrongGuess) && !s.redefines(d)
		if isNeedless || (d.MayAct && s.willImply(ctx, d)) {
			continue
		}
		reloader := s.reloaderOf(ctx, d)
		isBeingLoaded := reloader != "" && s.mayRun(ctx, dueLoad{Unit: reloader})
		due, err := s.isDue(ctx, d)
		switch {
		case err != nil:
			text := fmt.Sprintf("gyrum cannot tell whether the change of %s is in effect: %v", d.Path, err)
			warnings = append(warnings, drift.Reason{Code: drift.MaybeNotLoaded, Text: text})
		case due && !isBeingLoaded:
			warning := s.warningOf(d)
			if d.Guessed {
				warning.Code = drift.MaybeNotLoaded
			}
			if d.Compiled != "" && s.lacksCompileStep(ctx, d.Path) {
				warning.Text += ", and declare that command with run_on"
			}
			if !isRelated {
				warning = aboutTheHost(warning)
			}
			warnings = append(warnings, warning)
		}
	}
	return warnings
}

func (d dueLoad) warning() drift.Reason {
	if d.Compiled != "" {
		return drift.Reason{Code: reasonNotCompiled, Text: fmt.Sprintf("%s was not compiled; run %s", d.Path, d.Command)}
	}
	if d.isRefusedValue() {
		const text = "the kernel has refused a value of %s (%s); correct it in the catalog, and apply"
		return drift.Reason{Code: reasonNotLoaded, Text: fmt.Sprintf(text, d.Path, d.Setting)}
	}
	if d.Setting != "" {
		remedy := "run systemctl restart " + tool.ShellQuote(d.Unit)
		if d.Command != "" {
			remedy = d.Command + ", and " + remedy
		}
		return drift.Reason{Code: reasonNotLoaded, Text: fmt.Sprintf("%s has not loaded the change of %s, because %s needs a restart; %s", d.Unit, d.Path, d.Setting, remedy)}
	}
	verb := "has not"
	if d.Guessed {
		verb = "may not have"
	}
	return drift.Reason{Code: reasonNotLoaded, Text: fmt.Sprintf("%s %s loaded the change of %s; run systemctl %s %s",
		d.Unit, verb, d.Path, d.Load, tool.ShellQuote(d.Unit))}
}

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
func (s *Survey) serviceOf(ctx context.Context, unit string) services.Service {
	for _, service := range s.installedServices(ctx) {
		if service.RunsIn(unit) {
			return service.Service
		}
	}
	return services.Service{Unit: unit}
}

// loadsLeftOut returns the loads of the units that declare a path as their input, and that the selection leaves out. It omits those that
// known has for certain.
func (s *Survey) loadsLeftOut(ctx context.Context, p string, known []dueLoad) (more []dueLoad) {
	for _, res := range s.units() {
		if isSelected(ctx, res) {
			continue
		}
		unit, err := s.host.UnitInputs(res)
		if err != nil {
			continue // no apply begins without the inputs of all units
		}
		at := slices.IndexFunc(unit.Inputs, func(in Input) bool { return s.inputsFor(p)[in.Path] })
		if at < 0 && unit.File != p {
			continue
		}
		service := s.serviceOf(ctx, unit.Name)
		if slices.ContainsFunc(known, func(d dueLoad) bool { return !d.Guessed && service.RunsIn(d.Unit) }) {
			continue
		}
		due := dueLoad{Path: p, Unit: unit.Name, Load: services.Restart}
		if at >= 0 && unit.Inputs[at].Reload {
			due.Load = services.Reload
		}
		more = append(more, due)
	}
	return more
}

// reporterOf returns the resource whose item shows a warning, or nil. That is the closest selected one among those that concern the
// file or its service. If the catalog has none at all, it is the host's first resource, and isRelated is false.
func (s *Survey) reporterOf(ctx context.Context, d dueLoad) (reporter *drift.Resource, isRelated bool) {
	if changer := s.host.ByID(d.Resource); changer != nil && isSelected(ctx, changer) { // the usual case needs no search
		return changer, true
	}
	related := s.relatedTo(ctx, d)
	if at := slices.IndexFunc(related, func(res *drift.Resource) bool { return isSelected(ctx, res) }); at >= 0 {
		return related[at], true
	}
	if len(related) > 0 || s.undoing {
		return nil, false
	}
	return s.host.Resources()[0], false
}

// relatedTo returns the resources that concern a due load, the closest first.
func (s *Survey) relatedTo(ctx context.Context, d dueLoad) []*drift.Resource {
	related := []*drift.Resource{s.host.ByID(d.Resource), s.host.Owner(d.Path), s.treeAround(d.Path), s.host.UnitOwner(d.Unit)}
	for _, service := range s.installedServices(ctx) {
		hasTable := slices.ContainsFunc(service.config.Tables, func(t services.Table) bool { return t.Compiled == d.Compiled })
		if !service.RunsIn(d.Unit) && !hasTable && (d.Unit != "" || !service.Covers(d.Path)) {
			continue
		}
		for _, unit := range service.Units() {
			related = append(related, s.host.UnitOwner(unit))
		}
		related = append(related, s.host.PackageOwner(service.Package))
		for _, main := range service.Main {
			related = append(related, s.host.Owner(main))
		}
	}
	return slices.DeleteFunc(related, func(res *drift.Resource) bool { return res == nil })
}

// hasCompileStep reports whether a selected command runs when a table changes.
func (s *Survey) hasCompileStep(ctx context.Context, table string) bool {
	return slices.ContainsFunc(s.host.Resources(), func(res *drift.Resource) bool { return s.runsOn(res, table) && isSelected(ctx, res) })
}

// lacksCompileStep reports whether the user should declare the command that compiles a table. An undo does not know the catalog.
func (s *Survey) lacksCompileStep(ctx context.Context, table string) bool {
	return !s.undoing && s.host.Owner(table) != nil && !s.hasCompileStep(withoutSelection(ctx), table)
}

// willBeUnloaded returns the warnings for a plan that changes a path through a resource.
func (s *Survey) willBeUnloaded(ctx context.Context, res *drift.Resource, p string) []drift.Reason {
	var warnings []drift.Reason
	for _, d := range s.loadsNeededFor(ctx, p) {
		switch {
		case s.willImply(ctx, d):
		case s.redefines(d) && s.mayRun(ctx, d) && !s.returnsToLoaded(ctx, res, d):
			warnings = append(warnings, s.warningOf(d))
		case d.Compiled == "" && s.mayRun(ctx, d) && !s.returnsToLoaded(ctx, res, d) && s.reloaderOf(ctx, d) == "":
			warnings = append(warnings, drift.Reason{Code: reasonNotLoaded, Text: s.willNotLoad(ctx, res, d)})
		case d.Compiled != "" && !declares.Absent(res) && !s.hasCompileStep(ctx, p):
			text := fmt.Sprintf("nothing in this run compiles this table; run %s afterwards", d.Command)
			if s.lacksCompileStep(ctx, p) {
				text = fmt.Sprintf("nothing compiles this table; declare the command %s with run_on: [%q]", d.Command, res.ID)
			}
			warnings = append(warnings, drift.Reason{Code: reasonNotCompiled, Text: text})
		}
	}
	return warnings
}

func (s *Survey) willNotLoad(ctx context.Context, res *drift.Resource, d dueLoad) string {
	if s.undoing || s.declaresLoad(withoutSelection(ctx), s.serviceOf(ctx, d.Unit), d.Path) || s.isImplied(ctx, d) {
		return fmt.Sprintf("nothing in this run makes %s load this change; run systemctl %s %s afterwards",
			d.Unit, d.Load, tool.ShellQuote(d.Unit))
	}

	remedy := fmt.Sprintf("add %s to the unit's %s", res.ID, d.Load.Field())
	needsOnlyUnit := unitfile.Holds(d.Path) || (d.Load == services.Reload && !declares.Tree(res))
	if needsOnlyUnit && s.startedUnitOf(ctx, d) == nil {
		remedy = "declare that unit with state: started"
	}
	return fmt.Sprintf("nothing makes %s load this change; %s", d.Unit, remedy)
}

// returnsToLoaded reports whether a resource is known to take back a change that the unit has not loaded.
func (s *Survey) returnsToLoaded(ctx context.Context, res *drift.Resource, d dueLoad) bool {
	recorded, err := s.recordedLoads()
	if err != nil {
		return false
	}
	at := slices.IndexFunc(recorded, d.sameSubject)
	if at < 0 || recorded[at].Was == "" || declares.FilePath(res) != d.Path {
		return false
	}
	planned, err := s.host.Planned(ctx, res, nil)
	if err != nil {
		return false
	}
	due, err := s.isDue(ctx, recorded[at])
	if err != nil || !due {
		return false
	}
	was := recorded[at].Was
	if planned.Kind != fsys.KindFile {
		return planned.Kind == "" && was == absent
	}
	plain, keyed, err := s.host.DigestsOf(planned.Content)
	return err == nil && (was == plain || was == keyed)
}
