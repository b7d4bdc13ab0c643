package host

import (
	"context"
	"errors"
	"fmt"

	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/system/secret"
)

// AcceptInputs records that some commands have succeeded, and that some running units and Compose projects were started, with their present inputs. It also
// records which files have secrets.
func (w *Writer) AcceptInputs(ctx context.Context, ids []string) error {
	if _, err := secret.EnsureKey(w.own, w.r.cfg.StateDir); err != nil { // the digests of private files need it
		return err
	}
	errs := []error{w.rememberSecrets()}
	for _, id := range ids {
		if err := w.acceptInputsOf(ctx, w.r.resources[id]); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", id, err))
		}
	}
	return errors.Join(errs...)
}

func (w *Writer) acceptInputsOf(ctx context.Context, res *drift.Resource) error {
	if res == nil {
		return errors.New("the host does not declare it")
	}
	if livestate.IsProject(res) {
		return compose.Accept(ctx, liveWriter{liveReader{w.r}, w}, res)
	}
	if !res.Traits().OwnsA(drift.Unit) {
		run, _, err := w.r.presentRun(ctx, res)
		if err != nil {
			return err
		}
		return w.rememberRun(res.ID, run)
	}
	query, err := w.r.unitQuery(res)
	if err != nil {
		return err
	}
	query.Accepted = true
	return errors.Join(w.cfg.Units.Remember(ctx, []UnitQuery{query})...)
}
