package plan

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// diffType fills in the decisions of those steps of one type that could be observed. changing is nil in the first round.
func diffType(ctx context.Context, observer Observer, typ string, steps []*Step, changing func(*Step) drift.Changing) {
	steps = slices.DeleteFunc(slices.Clone(steps), func(s *Step) bool { return s.Observation.Unobservable != nil })
	if len(steps) == 0 {
		return
	}
	in := make([]drift.DiffInput, len(steps))
	for i, s := range steps {
		in[i] = drift.DiffInput{Resource: s.Resource, Observation: s.Observation}
		if changing != nil {
			in[i].Changing = changing(s)
		}
		if s.rerun {
			in[i].Changing.Inputs = append(slices.Clip(in[i].Changing.Inputs), s.Resource.ID)
		}
	}
	decisions, err := observer.Diff(ctx, typ, in)
	if err == nil && len(decisions) != len(steps) {
		err = fmt.Errorf("it answered for %d of %d resources", len(decisions), len(steps))
	}
	for i, s := range steps {
		if err != nil {
			s.Decision = &drift.Decision{Verb: drift.Noop, Severity: drift.SeverityError,
				Reason: drift.Reason{Code: ReasonPluginFailed, Text: fmt.Sprintf("the %s plugin could not compare: %v", typ, err)}}
			continue
		}
		s.Decision = spareData(s, rerunReason(s, decisions[i]))
		if d := s.Decision; d != nil && d.Idempotent != nil && !*d.Idempotent && s.Resource.Why != "" {
			d.Reason.Text += ": " + s.Resource.Why // a plugin knows no role
		}
	}
}

// diffUntilStable diffs those resources again whose inputs other steps will change, or that a package may start. It repeats that
// until no decision changes what other resources see: a folder can go once the folder in it goes, which goes once the file in it
// does.
func diffUntilStable(ctx context.Context, observer Observer, steps []*Step, displacements []displacement) {
	first := make([]*drift.Decision, len(steps))
	asked := make([]drift.Changing, len(steps))
	for i, s := range steps {
		first[i] = s.Decision
	}
	resolve := func() {
		for _, d := range displacements {
			d.settle(steps)
		}
		resolvePrerequisites(steps)
	}
	resolve()
	// A chain of dependencies is no longer than the plan.
	for range steps {
		acted := make([]bool, len(steps))
		again := map[string][]*Step{}
		changes := ChangesOf(steps)
		var packages []string // that the steps so far install or change
		for i, s := range steps {
			acted[i] = s.Acts()
			earlier := slices.Clip(packages)
			if s.footprint.kind == drift.Package && s.footprint.present && s.Acts() {
				packages = append(packages, s.Resource.ID)
			}
			if s.Observation.Unobservable != nil {
				continue
			}
			c := changes.Remaining(s, func(*Step) bool { return false })
			if s.Observation.PackageMayStart || len(c.Inputs) > 0 {
				c.Package = earlier
			}
			if slices.Equal(c.Inputs, asked[i].Inputs) && slices.Equal(c.Package, asked[i].Package) {
				continue
			}
			asked[i] = c
			again[s.Resource.Type] = append(again[s.Resource.Type], s)
		}
		for typ, some := range again {
			diffType(ctx, observer, typ, some, func(s *Step) drift.Changing { return asked[s.position] })
			for _, s := range some {
				s.Derived = s.Decision != nil && !SameAction(first[s.position], s.Decision)
				s.changedInputs = nil
				for _, by := range changes.changersOf(s) {
					s.changedInputs = append(s.changedInputs, by.Resource.ID)
				}

				s.becauseOf = nil
				if s.Derived {
					s.becauseOf = s.changedInputs
				}
				if s.Derived && len(s.changedInputs) == 0 {
					s.becauseOf = asked[s.position].Package
				}
			}
		}
		resolve()
		if !slices.ContainsFunc(steps, func(s *Step) bool { return s.Acts() != acted[s.position] }) {
			return
		}
	}
}

// SameAction reports whether two decisions would do the same.
func SameAction(a, b *drift.Decision) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Verb == b.Verb && a.Severity == b.Severity && a.Blocked == b.Blocked && sameJSON(a.Params, b.Params)
}

// sameJSON reports whether two documents hold the same value.
func sameJSON(a, b json.RawMessage) bool {
	if string(a) == string(b) {
		return true
	}

	ca, errA := canonical.Transform(OrNull(a))
	cb, errB := canonical.Transform(OrNull(b))
	return errA == nil && errB == nil && string(ca) == string(cb)
}
