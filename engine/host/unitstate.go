package host

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/failedprobes"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
)

var unitCapabilities = []Capability{
	{
		Name: "unit", Side: Read, Keys: []string{"name"}, DependsOn: []string{"unit_file", "restart_on", "reload_on", "health"}, Handler: ask((*Reader).unit),
		Doc: "returns the state of a unit in systemd's words (systemctl(1), org.freedesktop.systemd1(5)), " +
			"and whether the unit runs from its inputs as they are now",
	},
	{
		Name: "unit_disable", Side: Write, Keys: []string{"name"},
		Requires: Requirement{Field: "enabled", Value: "false", Explicit: true}, Handler: joint(unitEffect("unit_disable")),
		Doc: "keeps systemd from starting a unit at boot",
	},
	{
		Name: "unit_enable", Side: Write, Keys: []string{"name"},
		Requires: Requirement{Field: "enabled", Value: "true", Explicit: true}, Handler: joint(unitEffect("unit_enable")),
		Doc: "makes systemd start a unit at boot",
	},
	{
		Name: "unit_mask", Side: Write, Param: "mask", Keys: []string{"name"},
		Requires: Requirement{Field: "masked", Value: "true", Explicit: true}, Handler: joint(unitEffect("unit_mask")),
		Doc: "makes it impossible to start a unit",
	},
	{
		Name: "unit_refresh", Side: Write, Param: "reload", Keys: []string{"name"},
		Requires: Requirement{Field: "state", Value: `"started"`, Explicit: true, Or: "reload_on"},
		Handler:  joint(unitEffect("unit_refresh")),
		Doc:      "makes a running unit read its configuration again, as systemctl reload does, and checks that it keeps running",
	},
	{
		Name: "unit_reload", Side: Write, Keys: []string{"name"}, Handler: joint(unitEffect(DaemonReload)),
		Doc: "makes systemd read its unit files again",
	},
	{
		Name: "unit_restart", Side: Write, Keys: []string{"name"},
		Requires: Requirement{Field: "state", Value: `"started"`, Explicit: true, Or: "restart_on"},
		Handler:  joint(unitEffect("unit_restart")),
		Doc:      "restarts a unit and checks that it keeps running",
	},
	{
		Name: "unit_start", Side: Write, Keys: []string{"name"},
		Requires: Requirement{Field: "state", Value: `"started"`, Explicit: true}, Handler: joint(unitEffect("unit_start")),
		Doc: "starts a unit and checks that it keeps running",
	},
	{
		Name: "unit_stop", Side: Write, Keys: []string{"name"},
		Requires: Requirement{Field: "state", Value: `"stopped"`, Explicit: true}, Handler: joint(unitEffect("unit_stop")),
		Doc: "stops a unit",
	},
	{
		Name: "unit_unmask", Side: Write, Param: "mask", Keys: []string{"name"},
		Requires: Requirement{Field: "masked", Value: "false", Explicit: true}, Handler: joint(unitEffect("unit_unmask")),
		Doc: "makes it possible again to start a unit",
	},
}

// unitReply is the state of a unit in systemd's words, and whether the unit runs from its inputs as they are now.
type unitReply UnitState

type unitRequest struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

func (r *Reader) unit(ctx context.Context, q unitRequest) (unitReply, error) {
	res, err := r.resource(q.ID)
	if err != nil {
		return unitReply{}, err
	}
	query, err := r.unitQuery(res)
	if err != nil {
		return unitReply{}, err
	}
	if query.Name != q.Name {
		return unitReply{}, misusef("%s is not about the unit %q", q.ID, q.Name)
	}
	s, err := r.cfg.Units.Unit(ctx, query)
	if other := r.resources[res.Type+":"+s.AliasOf]; err == nil && s.AliasOf != "" && other != nil {
		// Otherwise two resources would manage the same unit.
		err = fault.New(fault.Invalid, "%s is an alias of %s, which %s declares: declare that one only", q.Name, s.AliasOf, other.ID)
	}
	if err == nil {
		r.addImplied(ctx, res, &s)
	}
	if err == nil && s.Unhealthy == "" && s.ActiveState == "active" {
		s.Unhealthy, err = failedprobes.Why(ctx, r.own, r.cfg.StateDir, res)
	}
	declared := func(name string) bool { return r.resources[res.Type+":"+name] != nil }
	s.UndeclaredTriggers = slices.DeleteFunc(slices.Clone(s.TriggeredBy), declared)
	s.PartsDown = slices.DeleteFunc(s.PartsDown, func(name string) bool {
		part := r.resources[res.Type+":"+name]
		return part != nil && (part.Text("state") == "started" || declares.KeepsDown(part))
	})
	fillNil(&s.TriggeredBy, &s.Inputs, &s.StaleInputs)
	return unitReply(s), err
}

// unitQuery returns the query for a unit, with the inputs that its resource declares.
func (r *Reader) unitQuery(res *drift.Resource) (UnitQuery, error) {
	var d struct {
		Name      string   `json:"name"`
		UnitFile  string   `json:"unit_file"`
		RestartOn []string `json:"restart_on"`
		ReloadOn  []string `json:"reload_on"`
	}
	if err := declaredOf(res, &d); err != nil {
		return UnitQuery{}, err
	}
	log, err := r.inputLog()
	if err != nil {
		return UnitQuery{}, err
	}
	q := UnitQuery{Name: d.Name, UnitFile: d.UnitFile, Inspect: r.InspectInput, Declared: r.declaredLike, Definitions: log.definitionsOf(d.Name)}
	if q.Inputs, err = r.namedInputs(res, slices.Concat(d.RestartOn, d.ReloadOn)); err != nil {
		return UnitQuery{}, err
	}
	for i := range q.Inputs {
		q.Inputs[i].Reload = i >= len(d.RestartOn)
	}
	mounts, err := r.mountInputs(d.Name, log)
	if err != nil {
		return UnitQuery{}, err
	}
	q.Inputs = append(q.Inputs, mounts...)
	if q.UnitFile != "" {
		q.UnitFile = path.Clean(q.UnitFile)
	}
	q.Health, err = HealthOf(res)
	return q, err
}

// declaredLike returns the sorted paths that match a shell pattern, of resources and of files that applies have changed or removed.
func (r *Reader) declaredLike(pattern string) []string {
	found := slices.Collect(maps.Keys(r.byPath))
	if log, err := r.inputLog(); err == nil { // unitQuery has returned the error
		found = slices.AppendSeq(found, maps.Keys(log.Changes))
	}
	found = slices.DeleteFunc(found, func(p string) bool {
		ok, _ := path.Match(pattern, p)
		return !ok || p != path.Clean(p)
	})
	slices.Sort(found)
	return slices.Compact(found)
}

// unitEffect returns the handler for an action on a unit. It passes the action on to the group.
func unitEffect(name string) func(*Writer, context.Context, nameRequest) (done, error) {
	return func(w *Writer, ctx context.Context, q nameRequest) (done, error) {
		groupOf(ctx).add(drift.BatchUnits, &change{Effect: Effect{Resource: w.r.ownerID(typeUnit, q.Name), Name: name, Target: q.Name}})
		return done{}, nil
	}
}

// unitJobs has the jobs of the effects that start or stop a unit.
var unitJobs = map[string]UnitJobKind{"unit_start": StartUnit, "unit_stop": StopUnit, "unit_restart": RestartUnit, "unit_refresh": ReloadUnit}

// changeUnits performs actions on units. First come those that take no time, with one daemon-reload for all. Then all units
// are started and stopped together. The actions on one unit stay in their order and end with the first that fails.
func (w *Writer) changeUnits(ctx context.Context, changes []*change) {
	for len(changes) > 0 {
		var definitions, jobs, rest []*change
		waits := map[string]bool{} // for a job of this round
		for _, c := range changes {
			switch _, isJob := unitJobs[c.Name]; {
			case waits[c.Resource]:
				rest = append(rest, c)
			case isJob:
				waits[c.Resource], jobs = true, append(jobs, c)
			default:
				definitions = append(definitions, c)
			}
		}
		w.changeDefinitions(ctx, definitions, jobs)
		for _, c := range jobs {
			unit := w.r.resources[c.Resource]
			willLoad := c.err == nil && unit != nil && unitJobs[c.Name] != StopUnit
			if willLoad {
				c.err = w.readers.ValidateInputs(ctx, unit)
			}
			willRestart := willLoad && c.err == nil && unitJobs[c.Name] == RestartUnit
			if willRestart {
				c.err = w.readers.TestRenewal(ctx, unit, func() ([]string, error) {
					state, err := w.r.unit(ctx, unitRequest{ID: unit.ID, Name: c.Target})
					return state.StaleInputs, err
				})
			}
		}

		begun := ctx
		if len(rest) > 0 {
			begun = WhenStarted(ctx, func() {}) // there are more jobs to come
		}
		w.runJobs(begun, withoutFailed(jobs, definitions))
		changes = withoutFailed(rest, slices.Concat(definitions, jobs))
	}
}

// withoutFailed returns the changes of resources for which no earlier change has failed.
func withoutFailed(changes, earlier []*change) []*change {
	return slices.DeleteFunc(slices.Clone(changes), func(c *change) bool { // the caller still needs all of them
		return c.err != nil || slices.ContainsFunc(earlier, func(e *change) bool { return e.err != nil && e.Resource == c.Resource })
	})
}

// changeDefinitions enables, disables and masks units and has systemd read their files again if that is necessary. If it cannot, the
// jobs that wait for it fail.
//
// After a change of the links, newer versions of systemd (such as 257) report that all units need a daemon-reload. It runs at
// once, as for systemctl enable.
func (w *Writer) changeDefinitions(ctx context.Context, definitions, jobs []*change) {
	var linked []string
	var asked, last *unitChange
	for _, c := range definitions {
		if act := map[string]func(UnitWriter, context.Context, string) error{
			"unit_enable": UnitWriter.Enable, "unit_disable": UnitWriter.Disable, "unit_mask": UnitWriter.Mask, "unit_unmask": UnitWriter.Unmask,
		}[c.Name]; act != nil {
			c.err = w.effect(c.Effect, func() error {
				defer w.r.cfg.Units.Forget()
				if c.Name == "unit_disable" && w.r.removesQuadletOf(c.Target) {
					return nil // the generated links go with the quadlet
				}
				return act(w.cfg.Units, ctx, c.Target)
			})
		}
		if c.err != nil {
			continue
		}
		last = &unitChange{Path: c.Target, Resource: c.Resource}
		switch c.Name {
		case "unit_enable", "unit_disable":
			linked = append(linked, c.Target)
		default: // systemd notices a mask only when it reads the unit files
			asked = last
		}
	}
	if asked == nil && len(linked) > 0 {
		if outdated, err := w.cfg.Units.LinksOutdate(ctx, linked); outdated || err != nil {
			asked = last
		}
	}
	if asked == nil {
		asked = w.outdatedByGenerator(ctx, jobs)
	}
	if err := w.reload(ctx, asked); err != nil {
		for _, c := range slices.Concat(definitions, jobs) {
			c.err = cmp.Or(c.err, err)
		}
	}
}

// runJobs starts and stops units.
func (w *Writer) runJobs(ctx context.Context, jobs []*change) {
	w.effects(jobs, func() {
		defer w.r.cfg.Units.Forget()
		wanted := make([]UnitJob, len(jobs))
		marks := make([]unitlog.Mark, len(jobs))
		succeeded := make([]func(), len(jobs))
		for i, c := range jobs {
			wanted[i] = UnitJob{Name: c.Target, Kind: unitJobs[c.Name]}
			marks[i] = unitlog.MarkErrorLog(c.Target)
			if res := w.r.resources[c.Resource]; res != nil && wanted[i].Kind != StopUnit {
				wanted[i].Query, _ = w.r.unitQuery(res) // observing the unit needed it too
				succeeded[i] = w.beginLoad(ctx, res, &wanted[i])
			}
		}
		began := time.Now()
		for i, err := range w.cfg.Units.Run(ctx, wanted) {
			jobs[i].err = w.withUnitLog(ctx, err, wanted[i], began, marks[i])
			if err == nil && succeeded[i] != nil {
				succeeded[i]()
			}
		}
	})
}

// withUnitLog adds the service's own messages to the error of a start or reload.
func (w *Writer) withUnitLog(ctx context.Context, err error, job UnitJob, since time.Time, mark unitlog.Mark) error {
	if err == nil || w.cfg.UnitLog == nil || job.Kind == StopUnit || fault.Of(err).Code == fault.Unavailable {
		return err
	}
	hide := w.r.knowSecrets(ctx).Hide
	lines := slices.Concat(w.cfg.UnitLog(ctx, job.Name, since, hide), mark.Since(hide))
	if len(lines) == 0 {
		return err
	}
	return fault.New(fault.Of(err).Code, "%w\n%s", err, strings.Join(lines, "\n"))
}
