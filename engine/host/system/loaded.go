//go:build linux

package system

import (
	"context"

	"gyrum.ai/engine/host/systemd"
	"gyrum.ai/internal/effect/readers"
)

// ConfigurationLoaded passes the question on to systemd.
func (l loggedUnits) ConfigurationLoaded(ctx context.Context, unit, worker string) (at int64, hasProcess bool, err error) {
	units, ok := l.Units.(*systemd.Units)
	if !ok {
		return 0, false, nil
	}
	return units.ConfigurationLoaded(ctx, unit, worker)
}

// StartedAt passes the question on to systemd.
func (l loggedUnits) StartedAt(ctx context.Context, unit string) (int64, error) {
	units, ok := l.Units.(*systemd.Units)
	if !ok {
		return 0, nil
	}
	return units.StartedAt(ctx, unit)
}

// FactsOf passes the question on to systemd.
func (l loggedUnits) FactsOf(ctx context.Context, unit string) (readers.UnitFacts, error) {
	units, ok := l.Units.(*systemd.Units)
	if !ok {
		return readers.UnitFacts{}, nil
	}
	return units.FactsOf(ctx, unit)
}

// SeemsVital passes the question on to systemd.
func (l loggedUnits) SeemsVital(ctx context.Context, unit string) bool {
	units, ok := l.Units.(*systemd.Units)
	return !ok || units.SeemsVital(ctx, unit)
}
