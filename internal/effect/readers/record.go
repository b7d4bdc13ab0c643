package readers

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"gyrum.ai/internal/record/state"
)

// dueLoads lists the changed files that nothing in the catalog loads or compiles. Its file exists only while there are some, so a check
// of a healthy host asks no service.
type dueLoads struct {
	Format int       `json:"format"`
	Due    []dueLoad `json:"due"`
}

func (s *Survey) readDueLoads() ([]dueLoad, error) {
	var all dueLoads
	if _, err := state.DueLoads.Read(s.host.Tree(), s.stateDir, &all); err != nil {
		return nil, err
	}
	return all.Due, nil
}

// recordedLoads is a result of readDueLoads.
type recordedLoads struct {
	due []dueLoad
	err error
}

// recordedLoads is readDueLoads with a cache.
func (s *Survey) recordedLoads() ([]dueLoad, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.due == nil {
		due, err := s.readDueLoads()
		s.due = &recordedLoads{due, err}
	}
	return s.due.due, s.due.err
}

func (a *Apply) writeDueLoads(due []dueLoad) error {
	a.survey.mu.Lock()
	a.survey.due = nil
	a.survey.mu.Unlock()
	if len(due) == 0 {
		return state.DueLoads.Remove(a.writer.StateFiles(), a.survey.stateDir)
	}
	return state.DueLoads.Write(a.writer.StateFiles(), a.survey.stateDir, dueLoads{Format: state.DueLoads.Format, Due: due})
}

// Edit is a change that gives a cleaned path another content.
type Edit struct {
	Path, Resource string
	// Staged is the new file, if it waits beside its place.
	Staged    string
	IsRemoval bool
}

// Doubt is what could not be found out about the edit with an index.
type Doubt struct {
	Edit int
	Text string
}

// MarkLoadsDue records which loads some edits make due. It does so before they happen, so that a kill cannot lose the record. An edit
// that then fails leaves the file as the service has it, so its record is not due. Only one call of MarkLoadsDue or ForgetLoaded may run
// at a time.
func (a *Apply) MarkLoadsDue(ctx context.Context, edits []Edit) (doubts []Doubt, err error) {
	ctx = whileUnchanged(ctx)
	var marks []dueLoad
	for i, e := range edits {
		a.edited[e.Path] = e.Resource
		a.prepareLoader(ctx, e)
		restarts, unknown := a.restartsNeededFor(ctx, e)
		for _, text := range unknown {
			doubts = append(doubts, Doubt{Edit: i, Text: text})
		}
		marks = append(marks, a.marksOf(ctx, e, restarts)...)
	}
	if len(marks) == 0 {
		return doubts, nil
	}
	recorded, err := a.survey.readDueLoads()
	if err != nil {
		return nil, err
	}
	all := a.survey.stillDue(ctx, recorded)
	for _, d := range marks {
		if i := slices.IndexFunc(all, d.sameSubject); i >= 0 {
			all[i].At = d.At
			all[i].Resource = d.Resource
			all[i].MayAct = true
		} else {
			all = append(all, d)
		}
	}
	if err := a.writeDueLoads(all); err != nil {
		return nil, fmt.Errorf("recording the reloads that the change makes due: %w", err)
	}
	return doubts, nil
}

// Foresee finds the loads that some edits will need, so that MarkLoadsDue need not wait for that.
// Each result serves once, and only until Survey.Forget.
func (a *Apply) Foresee(ctx context.Context, edits []Edit) {
	ctx = whileUnchanged(ctx)
	foreseen := new(sync.Map)
	a.survey.foreseen.Store(foreseen)
	for _, e := range edits {
		foreseen.Store(e.Path, a.survey.loadsNeededFor(ctx, e.Path))
	}
}

// loadsOfEdit is loadsNeededFor with the results of Foresee.
func (s *Survey) loadsOfEdit(ctx context.Context, e Edit) []dueLoad {
	if foreseen := s.foreseen.Load(); foreseen != nil {
		if loads, ok := foreseen.LoadAndDelete(e.Path); ok {
			return loads.([]dueLoad)
		}
	}
	return s.loadsNeededFor(ctx, e.Path)
}

// marksOf returns the records for one edit. A restart covers the other loads of its unit, except
// one that the apply performs.
func (a *Apply) marksOf(ctx context.Context, e Edit, restarts []dueLoad) (marks []dueLoad) {
	for _, d := range slices.Concat(restarts, a.survey.loadsOfEdit(ctx, e)) {
		isCovered := d.Setting == "" && slices.ContainsFunc(restarts, func(restart dueLoad) bool { return restart.Unit == d.Unit })
		if isCovered && !a.survey.isImplied(ctx, d) {
			continue
		}
		if d.Compiled != "" || a.survey.mayRun(ctx, d) {
			d.At = a.writer.Now()
			d.Was = a.survey.stateAt(d.Path)
			d.Resource = e.Resource
			d.MayAct = true
			marks = append(marks, d)
		}
	}
	return marks
}

// stillDue returns the recorded loads that are not known to have happened.
func (s *Survey) stillDue(ctx context.Context, recorded []dueLoad) []dueLoad {
	return slices.DeleteFunc(slices.Clone(recorded), func(d dueLoad) bool {
		due, err := s.isDue(ctx, d)
		return err == nil && !due
	})
}

// ForgetLoaded drops the records of the changes that services have loaded by now.
func (a *Apply) ForgetLoaded(ctx context.Context) error {
	recorded, err := a.survey.readDueLoads()
	if err != nil {
		return nil // the record stays, and checks report that it cannot be read
	}
	due := a.survey.stillDue(ctx, recorded)
	if len(due) == len(recorded) {
		return nil
	}
	return a.writeDueLoads(due)
}
