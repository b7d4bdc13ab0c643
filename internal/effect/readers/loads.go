package readers

import (
	"context"
	"encoding/json"
	"math"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/services"
)

// absent stands for the digest of a path at which nothing is.
const absent = "absent"

// dueLoad is a change that takes effect only when a unit loads it, or when a command compiles it.
type dueLoad struct {
	Path string `json:"path"`
	// Resource is the id of the resource that changed the file last.
	Resource string `json:"resource,omitempty"`
	// At is the time just before the last change, in nanoseconds since the epoch. Was is the digest before the first one, or "absent".
	At  int64  `json:"at"`
	Was string `json:"was,omitempty"`

	// Unit has to load the file. Worker is that of services.Service.
	Unit   string        `json:"unit,omitempty"`
	Load   services.Load `json:"load,omitempty"`
	Worker string        `json:"worker,omitempty"`
	// Setting is a changed setting that only a restart applies, or the kind of a file that a reload skips, or "".
	Setting string `json:"setting,omitempty"`
	// Guessed is set if the table has no row for the unit.
	Guessed bool `json:"guessed,omitempty"`
	// MayAct is set if a later apply may perform the load. Versions before 0.12.0 only warned.
	MayAct bool `json:"may_act,omitempty"`

	// Compiled is the file that Command makes of a table. With Setting, Command is what to do before the restart, or "".
	Compiled string `json:"compiled,omitempty"`
	Command  string `json:"command,omitempty"`
}

func (d dueLoad) sameSubject(other dueLoad) bool {
	return d.Path == other.Path && d.Unit == other.Unit && d.Compiled == other.Compiled && (d.Setting == "") == (other.Setting == "")
}

// loadsNeededFor returns what a change of a path needs and this run does not do. A table is among them even if a command compiles it.
func (s *Survey) loadsNeededFor(ctx context.Context, p string) []dueLoad {
	all := slices.Concat(s.loadsOfReaders(ctx, p), s.loadsOfDefinition(ctx, p), s.loadsOfQuadlet(ctx, p))
	for _, unit := range s.undeclaredInstances(ctx, p) {
		if !s.declaresLoad(ctx, services.Service{Unit: unit}, p) {
			all = append(all, dueLoad{Path: p, Unit: unit, Load: services.Restart})
		}
	}

	leftOut := s.loadsLeftOut(ctx, p, all)
	all = slices.DeleteFunc(all, func(guess dueLoad) bool { return slices.ContainsFunc(leftOut, guess.sameSubject) })
	return append(all, leftOut...)
}

// loadsOfReaders is loadsNeededFor for the services that are known or guessed to read the path.
func (s *Survey) loadsOfReaders(ctx context.Context, p string) []dueLoad {
	var all []dueLoad
	resolved := s.resolve(p)
	real, inTable := resolved.real, false
	for _, service := range s.installedServices(ctx) {
		inTable = inTable || service.Covers(p)
		for _, t := range service.config.Tables {
			if t.Source == p || t.Source == real {
				all = append(all, dueLoad{Path: p, Compiled: t.Compiled, Command: strings.Join(t.Command, " ")})
			}
		}
		due := dueLoad{Path: p, Unit: service.Unit, Load: service.LoadOf(p), Worker: service.Worker}
		isLoaded := service.config.Loads(p) || service.config.Loads(real) ||
			s.host.Owner(p) != nil && s.leadsThrough(ctx, service.config.Loaded, resolved)
		isInspected := service.Inspection != "" && service.Covers(p)
		loads := due.Load != services.AtEachUse && (isLoaded || isInspected)
		if loads {
			all = append(all, s.neverCompiled(service)...)
		}
		if loads && !slices.ContainsFunc(all, due.sameSubject) && !s.declaresLoad(ctx, service.Service, p) {
			all = append(all, due)
		}
	}
	for _, unit := range s.containersReading(ctx, p) {
		if !s.declaresLoad(ctx, services.Service{Unit: unit}, p) {
			all = append(all, dueLoad{Path: p, Unit: unit, Load: services.Restart})
		}
	}
	if inTable || len(all) > 0 {
		return all
	}

	guessed := s.guessReaders(p)
	if len(guessed) == 0 || s.namesReader(ctx, p) {
		return nil
	}
	for _, unit := range guessed {
		restarts := s.restartsWithout(ctx, unit, p) || s.restartsForEnvironment(ctx, unit, p)
		if !restarts && !s.declaresLoad(ctx, services.Service{Unit: unit}, p) {
			all = append(all, dueLoad{Path: p, Unit: unit, Load: services.Restart, Guessed: true})
		}
	}
	return all
}

// inputsFor returns the paths by which a unit's inputs can name a file.
func (s *Survey) inputsFor(p string) map[string]bool {
	inputs := map[string]bool{p: true}
	if tree := s.treeAround(p); tree != nil && s.host.Owner(p) == nil {
		inputs[s.host.InputPath(tree)] = true
	}
	return inputs
}

// declaresLoad reports whether a selected resource stops a service, or has it load a changed path, by an input of its unit or by a command.
func (s *Survey) declaresLoad(ctx context.Context, service services.Service, p string) bool {
	inputs := s.inputsFor(p)
	return slices.ContainsFunc(s.reacting(), func(res *drift.Resource) bool {
		if !isSelected(ctx, res) {
			return false
		}
		if kind, name := res.Owned(); kind == drift.Unit {
			return service.RunsIn(name) && (res.Text("state") == "stopped" || s.lists(res, inputs))
		}
		return loadsService(declares.Script(res), service) && s.runsOn(res, p)
	})
}

// namesReader reports whether this run restarts or reloads any service when a path changes, so that
// there is nothing to guess.
func (s *Survey) namesReader(ctx context.Context, p string) bool {
	inputs := s.inputsFor(p)
	return slices.ContainsFunc(s.reacting(), func(res *drift.Resource) bool {
		byUnit := res.Traits().OwnsA(drift.Unit) && res.Text("state") != "stopped" && s.lists(res, inputs)
		byCommand := loadVerb().MatchString(declares.Script(res)) && s.runsOn(res, p)
		loads := byUnit || byCommand
		return loads && isSelected(ctx, res)
	})
}

// runsOn reports whether a resource is a command that runs when a path changes.
func (s *Survey) runsOn(res *drift.Resource, p string) bool {
	var ids []string
	if json.Unmarshal(res.Field("run_on"), &ids) != nil {
		return false
	}
	tree := s.treeAround(p)
	return slices.ContainsFunc(ids, func(id string) bool {
		input := s.host.ByID(id)
		return input != nil && (input == tree || declares.Path(input) == p)
	})
}

// isDue reports whether a change made at d.At has yet to take effect.
func (s *Survey) isDue(ctx context.Context, d dueLoad) (bool, error) {
	if d.Compiled != "" {
		return s.isCompileDue(d)
	}
	isAsLoaded := d.Was != "" && d.Was == s.stateAt(d.Path)
	if s.loads == nil || isAsLoaded {
		return false, nil
	}
	if s.redefines(d) {
		return s.hasOldDefinition(d)
	}
	if d.Setting != "" {
		return s.isRestartDue(ctx, d)
	}
	if unitfile.Holds(d.Path) && !unitfile.Quadlet(d.Path) {
		return s.hasOldProcess(ctx, d)
	}
	if s.awaitsOwnReload(ctx, d) {
		started, err := s.starts.StartedAt(ctx, d.Unit)
		return started != 0 && started < d.At, err
	}
	loaded, hasProcess, err := s.loads.ConfigurationLoaded(ctx, d.Unit, d.Worker)
	if err != nil || loaded == 0 || d.Guessed && !hasProcess {
		return false, err
	}
	return loaded < d.At, nil
}

// isCompileDue reports whether a table is newer than its compiled form.
func (s *Survey) isCompileDue(d dueLoad) (bool, error) {
	source, _, err := s.host.Tree().Follow(d.Path)
	if err != nil {
		return false, err
	}
	compiled, _, err := s.host.Tree().Follow(d.Compiled)
	if err != nil {
		return false, err
	}
	return source.Exists && (!compiled.Exists || compiled.MTime < source.MTime), nil
}

// mayRun reports whether a unit would miss a change that happened now. If the service manager gives no answer, it may.
func (s *Survey) mayRun(ctx context.Context, d dueLoad) bool {
	d.At = math.MaxInt64
	due, err := s.isDue(ctx, d)
	if err != nil {
		return fault.Of(err).Code != fault.Unavailable // without a service manager, nothing runs
	}
	return due
}

// stateAt returns a digest that identifies what is at a path, or "" if that is unknown. A load with an unknown state stays due.
func (s *Survey) stateAt(p string) string {
	digest, exists, err := s.host.DigestAt(p)
	switch {
	case err != nil:
		return ""
	case !exists:
		return absent
	}
	return digest
}
