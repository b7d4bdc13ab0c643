package apply

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/manifest/declares"
)

// startedBeforeFile is the reason and the note of a restart that follows a planned start.
const startedBeforeFile = "this apply started it before writing a file that it reads, so it needed a restart"

// newService is a service that did not run before the apply, and whose start has had its turn.
type newService struct {
	// planned is its step in the plan, and now that step just before the action.
	planned, now *plan.Step
	// index is that of its last item among the run's items.
	index int
	// lacksInput is set if it has started before the pass has written one of its unit's inputs.
	lacksInput  bool
	isRestarted bool
	// isInUse is set once a command may have given it a state that a restart would lose.
	isInUse bool
}

// loads returns what the executor knows about the files that services read, or nil.
func (r *run) loads() readers.Loads {
	source, ok := r.executor.(interface{ Loads() readers.Loads })
	if !ok {
		return nil
	}
	return source.Loads()
}

// noteStart remembers a member if it starts a service that may be restarted. now is its step as it
// is just before the action.
func (r *run) noteStart(m *member, now *plan.Step) {
	id := now.Resource.ID
	isNew := now.IsUnit() && r.startsStopped(id) && !r.isRestarted(id) && !r.pass.isLoadingLate
	if !isNew || !isRestartable(now) || r.loads() == nil {
		return
	}
	isFile := func(input string) bool { return path.IsAbs(strings.TrimPrefix(input, string(drift.File)+":")) }
	lacksInput := slices.ContainsFunc(r.remainingInputs(now).Inputs, isFile)

	r.mu.Lock()
	defer r.mu.Unlock()
	r.newServices[id] = newService{planned: m.step, now: now, index: m.index, lacksInput: lacksInput}
}

// isRestarted reports whether the run has added a restart to the start of a unit.
func (r *run) isRestarted(id string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.newServices[id].isRestarted
}

// missesFile reports whether a step has started a service that runs without one of its files.
func (r *run) missesFile(s *plan.Step) bool {
	r.mu.Lock()
	service, isNew := r.newServices[s.Resource.ID]
	r.mu.Unlock()

	return isNew && (service.lacksInput || !service.isInUse && r.isLoadDue(s))
}

// isLoadDue reports whether the service of a unit's step is recorded to lack a change.
func (r *run) isLoadDue(s *plan.Step) bool {
	_, unit := s.Resource.Owned()
	return r.loads() != nil && r.loads().IsDue(r.work, unit)
}

// restartNewServices restarts the new services that miss a file, once all of their files are in
// place. It does so before a group that may use them, so that the restart takes nothing away from a
// command or another service. next is nil at the end of the pass.
func (r *run) restartNewServices(next *plan.Group) {
	if next != nil && !slices.ContainsFunc(next.Steps, (*plan.Step).Acts) {
		return
	}
	r.restarting.Lock()
	defer r.restarting.Unlock()

	for _, service := range r.startedServices() {
		if !r.missesFile(service.planned) {
			continue
		}
		relies := plan.Relying([]*plan.Step{service.planned}, &r.Target)
		mayUse := func(s *plan.Step) bool { return s.StartsUnit() || relies(s) }
		isTime := next == nil || !service.isRestarted && slices.ContainsFunc(next.Steps, mayUse)
		if isTime && r.mayRestart(service.now) {
			r.executeGroup(r.work, r.addRestart(service))
		}
	}
}

// noteCommands remembers which new services the commands of a group may use.
func (r *run) noteCommands(g *plan.Group) {
	for _, s := range g.Steps {
		if !s.Acts() || declares.Script(&s.Resource) == "" {
			continue
		}
		for _, service := range r.startedServices() {
			if plan.Relying([]*plan.Step{service.planned}, &r.Target)(s) {
				service.isInUse = true
				r.mu.Lock()
				r.newServices[service.planned.Resource.ID] = service
				r.mu.Unlock()
			}
		}
	}
}

// startedServices returns the new services whose action has ended and that no failure concerns, in
// the order of their actions.
func (r *run) startedServices() (started []newService) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.interrupted || r.broken != nil {
		return nil
	}

	for id, service := range r.newServices {
		hasEnded := r.items[service.index].Result != nil
		isHeldBack := r.failures.HoldBack(service.planned, &r.Target) != ""
		if hasEnded && !r.failed[id] && !isHeldBack {
			started = append(started, service)
		}
	}
	slices.SortFunc(started, func(a, b newService) int { return a.index - b.index })
	return started
}

// mayRestart reports whether a new service has all of its files, and its restart would do no harm.
func (r *run) mayRestart(now *plan.Step) bool {
	var pending []string
	r.mu.Lock()
	for _, s := range r.pass.todo {
		file := declares.FilePath(&s.Resource)
		if s.Acts() && !r.pass.done[s] && file != "" {
			pending = append(pending, file)
		}
	}
	r.mu.Unlock()

	_, unit := now.Resource.Owned()
	return len(r.remainingInputs(now).Inputs) == 0 && r.loads().MayRestart(r.work, unit, pending)
}

// addRestart gives a service a further item in the run and in its journal, and returns its group.
func (r *run) addRestart(service newService) *plan.Group {
	r.mu.Lock()
	defer r.mu.Unlock()

	step := r.addItem(service.planned, service.index)
	r.newServices[step.Resource.ID] = newService{
		planned: step, now: service.now, index: r.pass.index[step], isRestarted: true,
	}
	return &plan.Group{Steps: []*plan.Step{step}}
}

// addItem repeats the item with an index, and returns a copy of its step. The caller holds mu.
func (r *run) addItem(planned *plan.Step, of int) *plan.Step {
	step := *planned
	item := r.items[of]
	item.Pass = r.pass.number
	item.Note = ""
	item.Result = nil

	index := len(r.items)
	r.items = append(r.items, item)
	r.pass.index[&step] = index

	record := journal.Plan{Pass: item.Pass, PlanHash: r.pass.hash, First: index, Items: []drift.Item{item}}
	_ = r.journal.Plan(record) // if it cannot be written, the intent fails too
	return &step
}
