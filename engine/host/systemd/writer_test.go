package systemd

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/sdbus"
)

// watchTime is how long a started service of the type simple is watched.
const watchTime = 2 * time.Second

// asked is a manager with one unit. It records the jobs.
type asked struct {
	Manager
	p    sdbus.Properties
	jobs []host.UnitJobKind
}

func (a *asked) Properties(context.Context, string) (sdbus.Properties, error) { return a.p, nil }
func (a *asked) Activity(context.Context, string) (sdbus.Properties, error)   { return a.p, nil }
func (a *asked) Loads(context.Context) (sdbus.Loads, error)                   { return sdbus.Loads{}, nil }

// control is its changing side. Every job makes the unit active.
type control struct {
	Control
	a *asked
}

func (c control) ResetFailed(context.Context, string) error { return nil }
func (c control) Hold(context.Context, string) func()       { return func() {} }
func (c control) Job(_ context.Context, kind host.UnitJobKind, _ string) (func(context.Context) (string, error), error) {
	c.a.jobs = append(c.a.jobs, kind)
	c.a.p.ActiveState, c.a.p.SubState = "active", "running"
	return func(context.Context) (string, error) { return "done", nil }, nil
}

// If a unit waits for its next automatic restart, a start job waits too. A restart job begins at once.
func TestAStartDoesNotWaitForARestart(t *testing.T) {
	for sub, want := range map[string]host.UnitJobKind{"auto-restart": host.RestartUnit, "auto-restart-queued": host.RestartUnit, "start": host.StartUnit, "start-pre": host.StartUnit} {
		a := &asked{p: sdbus.Properties{ID: "a.service", LoadState: "loaded", ActiveState: "activating", SubState: sub, Type: "notify"}}
		w := NewWriter(NewUnits(a, Config{}), control{a: a}, nil, sdbus.Sleep)
		if err := w.Run(context.Background(), []host.UnitJob{{Name: "a.service", Kind: host.StartUnit}})[0]; err != nil || len(a.jobs) != 1 || a.jobs[0] != want {
			t.Errorf("%s: jobs %v, %v", sub, a.jobs, err)
		}
	}
}

func TestOnlyTheFirstLongWatchIsAnnounced(t *testing.T) {
	for name, c := range map[string]struct {
		kind         host.UnitJobKind
		typ          string
		judgesOutage bool
		notices      int
	}{
		"a restart":                {host.RestartUnit, "simple", true, 1},
		"an outage would stay":     {host.RestartUnit, "simple", false, 0},
		"the unit reports a start": {host.RestartUnit, "notify", true, 0},
		"a start":                  {host.StartUnit, "simple", true, 0},
	} {
		a := &asked{p: sdbus.Properties{LoadState: "loaded", ActiveState: "active", SubState: "running", Type: c.typ}}
		pauses := 0
		w := NewWriter(NewUnits(a, Config{}), control{a: a}, nil, func(context.Context, time.Duration) { pauses++ })
		var notices []string
		ctx := verdict.AnnouncingWatches(t.Context(), func(notice string) {
			notices = append(notices, notice)
			if pauses > 0 || !strings.Contains(notice, "a.service and 1 other unit stay up for 10 s") {
				t.Errorf("%s: got %q after %d pauses", name, notice, pauses)
			}
		})
		if c.judgesOutage {
			ctx = host.JudgingOutages(ctx)
		}

		jobs := []host.UnitJob{{Name: "a.service", Kind: c.kind}, {Name: "b.service", Kind: c.kind}}
		if err := errors.Join(append(w.Run(ctx, jobs), w.Run(ctx, jobs)...)...); err != nil || len(notices) != c.notices {
			t.Errorf("%s: got %q, %v", name, notices, err)
		}
	}
}

// While a started unit is watched, another group can restart it. That is no crash.
func TestARestartByOthersIsNoCrash(t *testing.T) {
	up := func(invocation string, restarts uint32) sdbus.Properties {
		return sdbus.Properties{ID: "a.service", LoadState: "loaded", ActiveState: "active", SubState: "running", Type: "simple", Invocation: invocation, Restarts: restarts}
	}
	restarting := up("1", 0)
	restarting.ActiveState, restarting.SubState, restarting.Job = "deactivating", "stop-sigterm", "restart"
	down, again := restarting, up("1", 0)
	down.ActiveState, down.SubState, down.Job = "inactive", "dead", ""
	again.ActiveState, again.SubState = "activating", "auto-restart"
	for name, c := range map[string]struct {
		then []sdbus.Properties // what it is like after each look
		ok   bool
	}{
		"stays":                   {nil, true},
		"restarted by others":     {[]sdbus.Properties{restarting, restarting, up("2", 0)}, true},
		"restarted between looks": {[]sdbus.Properties{up("1", 0), up("2", 0)}, true},
		"crashed":                 {[]sdbus.Properties{up("1", 0), up("2", 1)}, false},
		"waits after a crash":     {[]sdbus.Properties{up("1", 0), again}, false},
		"ended":                   {[]sdbus.Properties{up("1", 0), down}, false},
		"restarted for ever":      {[]sdbus.Properties{up("2", 0), up("3", 0), up("4", 0), up("5", 0), up("6", 0), up("7", 0), up("8", 0)}, false},
	} {
		a := &asked{p: up("1", 0)}
		started, slept := 0, time.Duration(0)
		w := NewWriter(NewUnits(a, Config{}), control{a: a}, nil, func(_ context.Context, d time.Duration) {
			if slept += d; started != 1 {
				t.Errorf("%s: the next groups were let go %d times before the first pause", name, started)
			}
			if len(c.then) > 0 {
				a.p, c.then = c.then[0], c.then[1:]
			}
		})
		ctx := host.WhenStarted(t.Context(), func() { started++ })
		err := w.Run(ctx, []host.UnitJob{{Name: "a.service", Kind: host.StartUnit}})[0]
		if (err == nil) != c.ok || c.ok && slept < watchTime-100*time.Millisecond {
			t.Errorf("%s: %v after %v", name, err, slept)
		}
	}
}
