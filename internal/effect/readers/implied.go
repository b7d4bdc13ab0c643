package readers

import (
	"context"
	"maps"
	"path"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/services"
)

// This file finds the implied inputs: the declared files that a started unit reads without listing
// them. Only the record of a due load makes one count, and never the times of the file.

// Implied is an implied input.
type Implied struct {
	Path string
	// Load is what the unit gets for a change. IsDue is set if it lacks one.
	Load  services.Load
	IsDue bool
}

// Reloads reports whether a change reloads the unit. Otherwise it restarts it.
func (in Implied) Reloads() bool { return in.Load == services.Reload }

// ImpliedInputs returns those of a unit, sorted by path. A unit that does not run has none.
func (s *Survey) ImpliedInputs(ctx context.Context, unit *drift.Resource) []Implied {
	byPath := map[string]Implied{}
	for p, d := range s.unlistedFiles(ctx)[unit.ID] {
		load := s.allowedLoad(ctx, unit, d)
		if load != "" {
			byPath[p] = Implied{Path: p, Load: load}
		}
	}
	for _, d := range s.dueInputs(ctx, unit) {
		byPath[d.Path] = Implied{Path: d.Path, Load: s.allowedLoad(ctx, unit, d), IsDue: true}
	}

	var all []Implied
	for _, p := range slices.Sorted(maps.Keys(byPath)) {
		all = append(all, byPath[p])
	}
	return all
}

// dueInputs returns the records of the implied inputs that a unit has yet to load. Their files need
// not be declared any more.
func (s *Survey) dueInputs(ctx context.Context, unit *drift.Resource) (all []dueLoad) {
	recorded, _ := s.recordedLoads() // checks report that
	for _, d := range recorded {
		reader := s.startedUnitOf(ctx, d)
		if !d.MayAct || reader == nil || reader.ID != unit.ID || !s.isImplied(ctx, d) {
			continue
		}
		due, err := s.isDue(ctx, d)
		if err == nil && due {
			all = append(all, d)
		}
	}
	return all
}

// isImplied reports whether a load is that of an implied input.
func (s *Survey) isImplied(ctx context.Context, d dueLoad) bool {
	unit := s.startedUnitOf(ctx, d)
	return unit != nil && s.isUnlisted(withoutSelection(ctx), d) && s.allowedLoad(ctx, unit, d) != ""
}

// awaitsOwnReload reports whether only a restart, or a reload that an apply has watched, ends a
// load. Other reloads show by new workers, but so do crashes.
func (s *Survey) awaitsOwnReload(ctx context.Context, d dueLoad) bool {
	return s.starts != nil && d.MayAct && d.Worker != "" && s.startedUnits()[d.Unit] != nil && s.isImplied(ctx, d)
}

// willImply reports whether this run has a unit load a change as that of an implied input.
func (s *Survey) willImply(ctx context.Context, d dueLoad) bool {
	return s.isImplied(ctx, d) && isSelected(ctx, s.startedUnitOf(ctx, d))
}

// impliesAny reports whether one of some paths is an implied input of a unit.
func (s *Survey) impliesAny(ctx context.Context, unit *drift.Resource, paths map[string]bool) bool {
	files := s.unlistedFiles(ctx)[unit.ID]
	for p := range paths {
		d, isRead := files[p]
		if isRead && s.allowedLoad(ctx, unit, d) != "" {
			return true
		}
	}
	return false
}

// startedUnitOf returns the resource that declares the service of a load as started, or nil.
func (s *Survey) startedUnitOf(ctx context.Context, d dueLoad) *drift.Resource {
	if d.Unit == "" {
		return nil
	}
	return s.startedAmong(s.serviceOf(ctx, d.Unit).Units())
}

func (s *Survey) startedAmong(units []string) *drift.Resource {
	for _, name := range units {
		unit := s.startedUnits()[name]
		if unit != nil {
			return unit
		}
	}
	return nil
}

// findStartedUnits returns the resources of the built-in type that keep a unit started,
// by its name.
func (s *Survey) findStartedUnits() map[string]*drift.Resource {
	started := map[string]*drift.Resource{}
	for _, res := range s.units() {
		_, name := res.Owned()
		if res.CustomTraits == nil && res.Text("state") == "started" {
			started[name] = res
		}
	}
	return started
}

// isUnlisted reports whether the catalog leaves a load to gyrum. A unit follows its definition by
// other rules, and no plan knows which files of a checkout or an archive will change.
func (s *Survey) isUnlisted(ctx context.Context, d dueLoad) bool {
	isDefinition := unitfile.Holds(d.Path) || unitfile.IsQuadletDefinition(d.Path)
	isInTree := s.host.Owner(d.Path) == nil && s.treeAround(d.Path) != nil
	if d.Setting != "" || isDefinition || isInTree {
		return false
	}

	isWrongGuess := d.Guessed && s.namesReader(ctx, d.Path)
	return !isWrongGuess && !s.declaresLoad(ctx, s.serviceOf(ctx, d.Unit), d.Path) && s.reloaderOf(ctx, d) == ""
}

// unlistedFiles returns the loads that changes of the declared files would leave to gyrum, by the
// id of the started unit and by path.
func (s *Survey) unlistedFiles(ctx context.Context) map[string]map[string]dueLoad {
	if s.loads == nil || len(s.startedUnits()) == 0 {
		return nil
	}
	s.implying.Lock()
	defer s.implying.Unlock()
	if s.unlisted != nil {
		return s.unlisted
	}

	ctx = withoutSelection(ctx)
	s.unlisted = map[string]map[string]dueLoad{}
	for _, p := range s.filesOfStartedUnits(ctx) {
		for _, d := range s.loadsOfReaders(ctx, p) {
			unit := s.startedUnitOf(ctx, d)
			if unit == nil || !s.isUnlisted(ctx, d) {
				continue
			}

			if s.unlisted[unit.ID] == nil {
				s.unlisted[unit.ID] = map[string]dueLoad{}
			}
			s.unlisted[unit.ID][p] = d
		}
	}
	return s.unlisted
}

// filesOfStartedUnits returns the paths that an apply can change and that a started unit may read.
// It spares most files of a large catalog the closer look of loadsOfReaders.
func (s *Survey) filesOfStartedUnits(ctx context.Context) []string {
	files := slices.Collect(maps.Keys(s.resourcesByPath()))
	for _, dir := range s.exclusive() {
		files = append(files, diskFiles{s.host}.Glob(path.Join(declares.Path(dir), "*"))...)
	}

	isUndeclared := func(service installedService) bool { return s.startedAmong(service.Units()) == nil }
	known := slices.DeleteFunc(slices.Clone(s.installedServices(ctx)), isUndeclared)
	realDirs := map[string]string{}
	isKnown := func(p string) bool {
		dir, name := path.Split(p)
		if realDirs[dir] == "" {
			realDirs[dir] = path.Dir(s.host.RealPath(p))
		}
		real := path.Join(realDirs[dir], name)

		owner := s.host.Owner(p)
		isLink := owner != nil && owner.LinkTarget() != ""
		return isLink || slices.ContainsFunc(known, func(service installedService) bool {
			return service.Covers(p) || service.config.Loads(p) || (real != p && service.config.Loads(real))
		})
	}

	return slices.DeleteFunc(files, func(p string) bool {
		others := slices.Concat(s.guessReaders(p), s.containersReading(ctx, p))
		return s.startedAmong(others) == nil && (len(known) == 0 || !isKnown(p))
	})
}

// HasDueInput implements Loads.
func (a *Apply) HasDueInput(ctx context.Context, unit *drift.Resource) bool {
	a.survey.facts.Clear()
	return len(a.survey.dueInputs(ctx, unit)) > 0
}

// BeginLoad is called before the job that starts, restarts or reloads a unit. Even if that fails,
// the service may have given up its old files, so their return needs a load too. The result is to
// be called if the job succeeds, because a host's clock and journal may not show that. Neither may
// run at the same time as MarkLoadsDue.
func (a *Apply) BeginLoad(ctx context.Context, unit *drift.Resource) (succeeded func() error, err error) {
	loading := a.survey.dueInputs(ctx, unit)
	if len(loading) == 0 {
		return func() error { return nil }, nil
	}
	isLoading := func(d dueLoad) bool {
		return slices.ContainsFunc(loading, func(one dueLoad) bool { return one.sameSubject(d) && one.At == d.At })
	}

	recorded, err := a.survey.readDueLoads()
	if err != nil {
		return nil, err
	}
	for i := range recorded {
		if isLoading(recorded[i]) {
			recorded[i].Was = ""
		}
	}

	_, name := unit.Owned()
	succeeded = func() error {
		recorded, err := a.survey.readDueLoads()
		if err != nil {
			return err
		}
		// The job of a unit that stands for others says nothing about these.
		isLoaded := func(d dueLoad) bool { return isLoading(d) && d.Unit == name }
		return a.writeDueLoads(slices.DeleteFunc(recorded, isLoaded))
	}
	return succeeded, a.writeDueLoads(recorded)
}

// HasEditedFor reports whether this apply has changed a file that the service of a unit reads.
func (a *Apply) HasEditedFor(ctx context.Context, unit *drift.Resource) bool {
	for p := range a.survey.unlistedFiles(ctx)[unit.ID] {
		if a.edited[p] != "" {
			return true
		}
	}
	return false
}
