package host

import (
	"context"
	"errors"
	"slices"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/internal/effect/readers"
	"gyrum.ai/internal/certfile"
	"gyrum.ai/internal/outcome"
)

// hasCertificateOrKey reports whether a file has one of them in the PEM format.
func (r *Reader) hasCertificateOrKey(p string) bool {
	raw, _ := r.own.Read(p, certfile.MaxSize) // a larger file is something else
	return len(certfile.Blocks(raw, "CERTIFICATE")) > 0 || len(certfile.Blocks(raw, "PRIVATE KEY")) > 0
}

// renewedInputs returns the certificates and keys with once: true that make a unit's restart due.
func (r *Reader) renewedInputs(ctx context.Context, unit *drift.Resource) ([]UnitInput, error) {
	query, err := r.unitQuery(unit)
	if err != nil {
		return nil, err
	}

	var renewable []UnitInput
	for _, in := range query.Inputs {
		declared := r.byPath[in.Path]
		isOnce := declared != nil && declared.Enables("once")
		if isOnce && r.hasCertificateOrKey(r.realPath(in.Path)) {
			renewable = append(renewable, in)
		}
	}
	if len(renewable) == 0 {
		return nil, nil
	}

	state, err := r.cfg.Units.Unit(ctx, query)
	isLoaded := func(in UnitInput) bool { return !slices.Contains(state.StaleInputs, in.ID) }
	return slices.DeleteFunc(renewable, isLoaded), err
}

// testRenewal refuses the restart of a unit if a validator or its service's test rejects a renewed
// certificate. No apply has tested that file, and no undo could bring the old one back.
func (w *Writer) testRenewal(ctx context.Context, unit *drift.Resource) error {
	renewed, err := w.r.renewedInputs(ctx, unit)
	if err != nil || len(renewed) == 0 {
		return err
	}

	paths := map[string]bool{}
	var touched []readers.Touched
	for _, in := range renewed {
		paths[in.Path] = true
		touched = append(touched, readers.Touched{Path: in.Path, Resource: in.ID})
	}

	refusals, err := w.readers.ValidateAgain(ctx, paths)
	if err == nil && len(refusals) == 0 {
		refusals, err = w.readers.TestAgain(ctx, w.r.readers.TestsOf(ctx, touched))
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
