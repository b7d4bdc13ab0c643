package change

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

// Outage describes the services that a change has brought down.
type Outage struct {
	Services []string `json:"services"`
	// Lost lists what the undo cannot restore, and Risks has those of Engine.UndoRisks and of containers.
	// Either keeps it from being automatic.
	Lost  []string `json:"lost,omitempty"`
	Risks []string `json:"risks,omitempty"`
	// Undone is set if the undo has ended the outage.
	Undone bool `json:"undone,omitempty"`
}

// Error returns a clause that names the services.
func (o *Outage) Error() string {
	return "the change has brought down " + strings.Join(o.Services, " and ")
}

// Objections returns the reasons against the undo.
func (o *Outage) Objections() []string {
	var lost []string
	for _, line := range o.Lost {
		lost = append(lost, "it cannot restore "+line)
	}
	return slices.Concat(lost, o.Risks)
}

// noteOutage adds the outage of the last report to the outcome, if it matters to the request.
func (r *run) noteOutage(ctx context.Context, e *engine.Engine, result *apply.Result) {
	v := result.After.Verdict
	if v != nil && len(v.Outages) > 0 && r.UndoesOutage() {
		r.outcome.Outage = &Outage{Services: v.Outages, Risks: e.Judge().ContainerRisks(ctx, result.Executed.Items, result.After, v.Outages)}
	}
}

// endLateOutage is endOutage for those findings of a soak that are an outage of Request.Run.
func (r *run) endLateOutage(ctx context.Context) error {
	recorded, err := r.state.Newest(mayHaveChanged)
	if err != nil {
		return err
	}
	if recorded == nil || recorded.Summary.RunID != r.Run { // the cause may be a later run, and the undo would revert that too
		return nil
	}
	e, err := r.open(ctx, r.Config)
	if err != nil {
		return err
	}
	defer e.Close()
	var services []string
	for _, f := range r.Harm {
		service := f.ServiceDown()
		isOutage := service != "" && !wasInactive(recorded.Log, f.Resource) && e.Judge().ChangedService(ctx, recorded.Log.Items, service, f.Resource)
		if isOutage && !slices.Contains(services, service) {
			services = append(services, service)
		}
	}
	if len(services) == 0 {
		return nil
	}
	r.outcome.Outage = &Outage{Services: services, Risks: e.Judge().ContainerRisks(ctx, recorded.Log.Items, recorded.Log.After, services)}
	return r.endOutage(ctx, r.Run, nil)
}

// wasInactive reports whether a run has found a declared unit inactive, or a declared project not up.
func wasInactive(log *journal.Log, id string) bool {
	before := log.Before(id)
	return before != nil && !drift.IsRunning(before)
}

// endOutage undoes the change if nothing speaks against that. failure is the error of the change,
// which may be nil.
func (r *run) endOutage(ctx context.Context, id string, failure error) error {
	outage := r.outcome.Outage
	undoing := r.unattended(id)
	undoing.keepsRevoked = true
	if err := undoing.examineUndo(ctx, outage); err != nil {
		outage.Risks = append(outage.Risks, "it cannot be planned: "+err.Error())
	}

	objections := outage.Objections()
	if len(objections) > 0 {
		r.Observer.List("The undo is not automatic, because:", objections)
		return r.outageRemains(id, failure)
	}

	r.announceUndo(outage.Error())
	code, why := exit.Split(undoing.restore(ctx))
	r.dropPending()
	switch code {
	case drift.ExitOK:
		outage.Undone = true
		r.outcome.Reverted = true
		next := "correct the catalog before you apply again"
		if r.patchesImages() {
			next = "the next patch tries the same images, unless their tags have moved again"
		}
		return exit.With(drift.ExitError, besides(failure, fmt.Errorf("%w, and was undone; %s", outage, next)))
	case drift.ExitRefused:
		return r.outageRemains(id, failure)
	}
	return exit.With(drift.ExitError, besides(failure, errors.Join(why, r.withUndoAdvice(fmt.Errorf("%w, and its undo has failed", outage), "try again with", id))))
}

// outageRemains returns the error of a change whose outage was not undone. The exit code stays.
func (r *run) outageRemains(id string, failure error) error {
	code, _ := exit.Split(failure)
	return exit.With(code, besides(failure, r.withUndoAdvice(fmt.Errorf("%w, and stays", r.outcome.Outage), "to undo it, run", id)))
}

// besides joins the message of a change's failure with what has become of its outage, unless it says nothing but the outage.
func besides(failure, ending error) error {
	_, message := exit.Split(failure)
	if _, isOutage := errors.AsType[*Outage](message); isOutage {
		return ending
	}
	return errors.Join(message, ending)
}

// examineUndo adds to an outage what speaks against the undo of Request.Run.
func (r *run) examineUndo(ctx context.Context, outage *Outage) error {
	return r.withUndo(func(run *local.Run, result *undo.Result, c engine.Config) error {
		if len(run.Log.Damage) > 0 {
			return fmt.Errorf("the record of the run is damaged: %s", run.Log.Damage[0])
		}
		outage.Lost = result.Impossible
		e, err := engine.Open(c)
		if err != nil {
			return err
		}
		defer e.Close()
		risks, err := e.UndoRisks(ctx, run.Log)
		outage.Risks = append(outage.Risks, risks...)
		return err
	})
}
