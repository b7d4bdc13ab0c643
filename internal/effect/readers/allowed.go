package readers

import (
	"context"
	"path"
	"slices"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/services"
)

// This file decides what gyrum may do to a unit without being told to.

// UnitFacts is what the service manager knows about the consequences of a reload or a restart.
type UnitFacts struct {
	// The others are set only if it Runs.
	Runs      bool
	CanReload bool
	// CanRestart is not set for a job, which must not run twice, or if the unit refuses to stop.
	CanRestart bool
	// HasSocket is set if a socket unit listens for it.
	HasSocket bool
	// Dependents are the units to which systemd passes on its restart.
	Dependents []string
}

// RunningUnits is a running service manager that can describe its units.
type RunningUnits interface {
	FactsOf(ctx context.Context, unit string) (UnitFacts, error)
	// SeemsVital reports whether a unit seems to hold data, to run workloads, or to be a part of
	// the firewall or the network. It also does if that is unknown.
	SeemsVital(ctx context.Context, unit string) bool
}

// knownUnit is an entry of Survey.facts.
type knownUnit struct {
	UnitFacts
	seemsVital func() bool
}

// allowedLoad returns how a unit may get a file that it does not list, or "" if it may not.
func (s *Survey) allowedLoad(ctx context.Context, unit *drift.Resource, d dueLoad) services.Load {
	_, name := unit.Owned()
	facts := s.factsOf(ctx, name)
	service := s.serviceOf(ctx, d.Unit)

	needsOnlyReload := d.Load == services.Reload || service.StartSettings != "" // the apply finds what needs more
	diesAtReload := service.Name == services.SSHD && facts.HasSocket            // it tries to bind the socket's port
	switch {
	case needsOnlyReload && facts.CanReload && !diesAtReload:
		return services.Reload
	case s.mayRestart(ctx, []string{name}):
		return services.Restart
	}
	return ""
}

// mayRestart reports whether gyrum may restart the last unit of a chain, and all that systemd would
// restart with it. Each unit of the chain passes its restart on to the next.
func (s *Survey) mayRestart(ctx context.Context, chain []string) bool {
	name := chain[len(chain)-1]
	facts := s.factsOf(ctx, name)
	if !facts.Runs {
		return len(chain) > 1
	}

	hasNoProcess := len(chain) > 1 && slices.Contains([]string{".target", ".socket", ".timer", ".path"}, path.Ext(name))
	if !hasNoProcess && !s.takesRestarts(ctx, name) {
		return false
	}
	return !slices.ContainsFunc(facts.Dependents, func(next string) bool {
		return !slices.Contains(chain, next) && !s.mayRestart(ctx, append(slices.Clip(chain), next))
	})
}

// takesRestarts is mayRestart for one running unit alone.
func (s *Survey) takesRestarts(ctx context.Context, name string) bool {
	unit := s.startedUnits()[name]
	facts := s.factsOf(ctx, name)
	if unit == nil || unit.Field("restart_on") != nil || unit.Field("reload_on") != nil || !facts.CanRestart {
		return false
	}

	service := s.serviceOf(ctx, name)
	if service.Name != "" {
		return !service.IsVital
	}
	return !facts.seemsVital()
}

// factsOf describes a unit. If the service manager gives no answer, the unit's item reports that.
func (s *Survey) factsOf(ctx context.Context, name string) knownUnit {
	cached, isCached := s.facts.Load(name)
	if isCached {
		return cached.(knownUnit)
	}
	manager, isRunning := s.loads.(RunningUnits)
	if !isRunning {
		return knownUnit{}
	}

	facts, err := manager.FactsOf(ctx, name)
	if err != nil {
		facts = UnitFacts{Runs: true} // nothing may be done to it
	}
	seemsVital := sync.OnceValue(func() bool { return manager.SeemsVital(context.WithoutCancel(ctx), name) })
	known := knownUnit{facts, seemsVital}
	s.facts.Store(name, known)
	return known
}
