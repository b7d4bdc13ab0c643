package judge

import (
	"context"
	"time"

	"gyrum.ai/engine/doctor"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/verdict"
)

// UnitLog returns the last journal lines of a unit's most recent failure on this machine, with known secrets hidden. It also takes
// the subject of a finding about a container, whose log Examine does not read.
func (h Host) UnitLog(ctx context.Context, unit string) []string {
	if h.IsTape {
		return nil
	}
	if verdict.IsContainer(unit) {
		return h.Containers().Log(ctx, unit, h.Examined(ctx).Hide)
	}
	return unitlog.Last(ctx, unit, h.Examined(ctx).Hide)
}

// Examined returns what package doctor needs to know about the host.
func (h Host) Examined(ctx context.Context) doctor.Machine {
	m := doctor.Machine{StateDir: h.StateDir, Secrets: h.Reader.UnresolvedSecrets, Now: time.Now(),
		Hide: func(text string) string { return h.Reader.Hide(ctx, text) }, Started: map[string]string{}}
	if !h.IsTape {
		m.Endpoints = h.Machine.Reading().Endpoints
	}

	keeps := h.Keeper()
	for _, r := range h.Resources {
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

// Examine finds out whether what is deployed on this machine works, apart from the health probes.
func (h Host) Examine(ctx context.Context) []doctor.Finding {
	m := h.Examined(ctx)
	m.Containers = new(h.Containers().Examine(ctx))
	return append(doctor.Examine(ctx, m), h.projectsDown(ctx, *m.Containers)...)
}
