package readers

import (
	"context"
	"errors"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/certfile"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/outcome"
)

// IsRenewable reports whether a cleaned path is declared with once: true, and has a certificate or a
// private key in the PEM format.
func (s *Survey) IsRenewable(p string) bool {
	declared := s.host.Owner(p)
	if declared == nil || !declared.Enables("once") {
		return false
	}

	raw, _ := s.host.Tree().Read(s.host.RealPath(p), certfile.MaxSize) // a larger file is something else
	return len(certfile.Blocks(raw, "CERTIFICATE")) > 0 || len(certfile.Blocks(raw, "PRIVATE KEY")) > 0
}

// StaleInputs returns the names of the inputs that make a unit's restart due.
type StaleInputs func() ([]string, error)

// renewedInputs returns the renewable ones among the stale inputs of a unit.
func (s *Survey) renewedInputs(unit *drift.Resource, stale StaleInputs) (renewable []Touched, err error) {
	declared, err := s.host.UnitInputs(unit)
	if err != nil {
		return nil, err
	}

	for _, in := range declared.Inputs {
		if s.IsRenewable(in.Path) {
			renewable = append(renewable, Touched{Path: in.Path, Resource: s.host.Owner(in.Path).ID})
		}
	}
	if len(renewable) == 0 {
		return nil, nil
	}

	names, err := stale()
	isLoaded := func(in Touched) bool { return !slices.Contains(names, in.Resource) }
	return slices.DeleteFunc(renewable, isLoaded), err
}

// TestRenewal refuses the restart of a unit if a validator or its service's test rejects a renewed
// certificate. No apply has tested that file, and no undo could bring the old one back.
func (a *Apply) TestRenewal(ctx context.Context, unit *drift.Resource, stale StaleInputs) error {
	renewed, err := a.survey.renewedInputs(unit, stale)
	if err != nil || len(renewed) == 0 {
		return err
	}

	paths := map[string]bool{}
	for _, in := range renewed {
		paths[in.Path] = true
	}
	refusals, err := a.ValidateAgain(ctx, paths)
	if err == nil && len(refusals) == 0 {
		refusals, err = a.TestAgain(ctx, a.survey.TestsOf(ctx, renewed))
	}

	switch {
	case len(refusals) > 0:
		return fault.New(fault.Invalid, "%s\nthe host has renewed %s; correct the error there, and apply again",
			outcome.Refused(refusals[0].Message()), renewed[0].Path)
	case errors.Is(err, ErrNoPreview):
		return nil
	}
	return err
}
