package readers

import (
	"context"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
)

// Loads is what an apply asks about services, such as whether to restart one that it has started.
type Loads interface {
	// LookAhead examines the services as they are before the first effect. That effect waits for it,
	// or else examines them itself.
	LookAhead()
	// IsDue reports whether the service of a unit has yet to load a file that it is known or
	// guessed to read.
	IsDue(ctx context.Context, unit string) bool
	// MayRestart reports whether the service's files are complete and tested, and its restart would
	// disturb no other unit. pending are the files that the apply has yet to change.
	MayRestart(ctx context.Context, unit string, pending []string) bool
	// HasDueInput reports whether a unit has yet to load a file that is its input without
	// being listed.
	HasDueInput(ctx context.Context, unit *drift.Resource) bool
}

// IsDue implements Loads.
func (a *Apply) IsDue(ctx context.Context, unit string) bool {
	recorded, _ := a.survey.readDueLoads() // checks report that
	for _, d := range recorded {
		if d.Unit == "" || !a.survey.serviceOf(ctx, d.Unit).RunsIn(unit) {
			continue
		}
		due, err := a.survey.isDue(ctx, d)
		if err == nil && due {
			return true
		}
	}
	return false
}

// MayRestart implements Loads.
func (a *Apply) MayRestart(ctx context.Context, unit string, pending []string) bool {
	unvalidated, err := a.survey.readUnvalidated()
	if err != nil {
		return false
	}
	for file := range unvalidated {
		pending = append(pending, file)
	}

	reads := func(file string) bool { return a.survey.ServiceReads(ctx, unit, file) }
	return !slices.ContainsFunc(pending, reads) && !a.disturbsOthers(ctx, unit)
}

// disturbsOthers reports whether systemd would pass the restart of a unit on to a job, which must
// not run twice, or to a service that ran before the apply. It also does if that is unknown.
func (a *Apply) disturbsOthers(ctx context.Context, unit string) bool {
	manager, isRunning := a.survey.loads.(interface {
		Dependents(ctx context.Context, unit string) ([]string, error)
	})
	if !isRunning {
		return true
	}

	reached := []string{unit}
	for i := 0; i < len(reached); i++ {
		dependents, err := manager.Dependents(ctx, reached[i])
		if err != nil {
			return true
		}
		for _, name := range dependents {
			loaded, hasProcess, err := a.survey.loads.ConfigurationLoaded(ctx, name, "")
			if err != nil {
				return true
			}
			if loaded == 0 || slices.Contains(reached, name) {
				continue
			}

			started, err := a.survey.starts.StartedAt(ctx, name)
			isNewDaemon := err == nil && hasProcess && started >= a.began.UnixNano()
			isOwnPart := a.survey.serviceOf(ctx, name).RunsIn(unit) && started >= a.began.UnixNano()
			if strings.HasSuffix(name, ".service") && !isNewDaemon && !isOwnPart {
				return true
			}
			reached = append(reached, name)
		}
	}
	return false
}
