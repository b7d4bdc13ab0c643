package engine

import (
	"context"
	"slices"
	"time"

	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/verdict"
)

// Examine finds out whether what is deployed on this machine works. It returns nothing for a tape.
func (e *Engine) Examine(ctx context.Context) []doctor.Finding {
	if e.tape != nil {
		return nil
	}
	m := e.examined(ctx)
	m.Containers = new(e.containers().Examine(ctx))
	found := append(doctor.Examine(ctx, m), e.projectsDown(ctx, *m.Containers)...)

	isOfPort := func(f doctor.Finding) bool { return f.Kind == verdict.Port }
	if slices.ContainsFunc(found, isOfPort) && e.hasOutdatedPorts(ctx) {
		found = slices.DeleteFunc(found, isOfPort)
	}
	return append(found, e.ProbeUnits(ctx, false)...)
}

// UnitLog returns the last journal lines of a unit's most recent failure on this machine, with known secrets hidden. It also takes
// the subject of a finding about a container, whose log Examine does not read.
func (e *Engine) UnitLog(ctx context.Context, unit string) []string {
	if e.tape != nil {
		return nil
	}
	if verdict.IsContainer(unit) {
		return e.containers().Log(ctx, unit, e.examined(ctx).Hide)
	}
	return unitlog.Last(ctx, unit, e.examined(ctx).Hide)
}

func (e *Engine) examined(ctx context.Context) doctor.Machine {
	m := doctor.Machine{StateDir: e.config.StateDir, Secrets: e.reader.UnresolvedSecrets, Now: time.Now(),
		Hide: func(text string) string { return e.reader.Hide(ctx, text) }, Started: map[string]string{}}
	keeps := e.withIgnored(plan.Selection{}).Keeper()
	for _, r := range e.target.Resources {
		kind, name := r.Owned()
		switch state := r.Text("state"); {
		case kind == drift.Unit && (state == "stopped" || state == "absent" || r.Enables("masked")):
			m.Stopped = append(m.Stopped, name)
		case state == "absent":
		case kind == drift.Unit:
			if m.Units = append(m.Units, name); state == "started" && keeps(r) {
				m.Started[name] = r.ID
			}
			if enabled, _ := declares.Enabled(&r); enabled {
				m.Enabled = append(m.Enabled, name)
			}
		case kind == drift.File:
			m.Files = append(m.Files, name)
		}
	}
	return m
}
