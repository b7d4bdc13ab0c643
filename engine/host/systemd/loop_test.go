package systemd

import (
	"context"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/tool/tooltest"
)

// inPhase returns a service with Restart= in a phase, which is "ActiveState SubState [Job]".
func inPhase(phase string, restarts uint32) sdbus.Properties {
	words := append(strings.Fields(phase), "")
	return sdbus.Properties{
		ID: "a.service", LoadState: "loaded", FileState: "enabled", Type: "notify", Invocation: "first",
		ActiveState: words[0], SubState: words[1], Job: words[2],
		Restarts: restarts, CanReload: true, MayRestart: true,
	}
}

// fakeFailedAttempt makes the journal show one run that has failed after two seconds.
func fakeFailedAttempt(t *testing.T, start time.Time) {
	const event = `echo '{"__REALTIME_TIMESTAMP":"%d","INVOCATION_ID":"a","MESSAGE_ID":"%s","UNIT_RESULT":"%s"}'` + "\n"
	end := start.Add(2 * time.Second).UnixMicro()

	restarted := fmt.Sprintf(event, end, "5eb03494b6584870a536b337290809b3", "")
	failed := fmt.Sprintf(event, end, "d9b373ed55a64feb8242e02dbe79a49c", "exit-code")
	tooltest.Fake(t, "journalctl", restarted+failed+fmt.Sprintf(event, start.UnixMicro(), "", ""))
}

func TestAllPhasesOfALoopAreOneState(t *testing.T) {
	up := time.Now().Add(-2 * time.Hour)
	down := up.Add(time.Hour)
	phases := []string{
		"activating condition start", "activating start-pre start", "activating start start",
		"activating start-post start", "deactivating stop-sigterm start", "deactivating stop-post",
		"inactive dead start",
	}

	for name, c := range map[string]struct {
		restarts    uint32
		hadWorked   bool
		lastAttempt time.Time
		isLoop      bool
	}{
		"it has never come up":     {restarts: 1, isLoop: true},
		"it fails since a run":     {restarts: 2, hadWorked: true, lastAttempt: down.Add(time.Minute), isLoop: true},
		"it recovers from a crash": {restarts: 7, hadWorked: true, lastAttempt: up},
		"its first start":          {},
		"it was stopped by hand":   {hadWorked: true, lastAttempt: up},
	} {
		fakeFailedAttempt(t, c.lastAttempt)
		for _, phase := range phases {
			p := inPhase(phase, c.restarts)
			if c.hadWorked {
				p.ActiveEnter = up.UnixNano()
				p.ActiveExit = down.UnixNano()
			}
			want := p.ActiveState + " " + p.SubState
			if c.isLoop {
				want = "activating auto-restart"
			}

			s := stateOf(t, &asked{p: p}, "")

			if got := s.ActiveState + " " + s.SubState; got != want {
				t.Errorf("%s, %s: got %s", name, phase, got)
			}
		}
	}
}

func TestTheEndOfALoopIsAChange(t *testing.T) {
	for _, phase := range []string{"inactive dead", "failed failed", "deactivating stop-sigterm stop"} {
		p := inPhase(phase, 5)
		if s := stateOf(t, &asked{p: p}, ""); s.SubState != p.SubState {
			t.Errorf("%s: got %s", phase, s.SubState)
		}
	}
}

// joining is a control whose start job joins the present attempt of a service.
type joining struct {
	control
	// joined changes the service as the end of that attempt does, and returns the job's result.
	joined func(*sdbus.Properties) string
	did    []string
}

func (c *joining) ResetFailed(context.Context, string) error {
	c.did = append(c.did, "reset")
	c.a.p.Restarts = 0
	return nil
}

func (c *joining) Job(_ context.Context, kind host.UnitJobKind, _ string) (waiter, error) {
	c.did = append(c.did, string(kind))
	p := &c.a.p
	p.ActiveState = "active"
	p.SubState = "running"
	p.Job = ""

	result := "done"
	if kind == host.RestartUnit {
		p.Invocation = "second"
	} else if kind == host.StartUnit && c.joined != nil {
		result = c.joined(p)
	}
	return func(context.Context) (string, error) { return result, nil }, nil
}

func TestAStartEndsWithThePresentInputs(t *testing.T) {
	const starting = "activating start start"
	began := time.Now().Add(-time.Minute)
	before := began.Add(-time.Second)
	during := began.Add(time.Second)
	fails := func(*sdbus.Properties) string { return "failed" }
	exits := func(p *sdbus.Properties) string {
		p.ActiveState = "inactive"
		return "done"
	}
	readsLater := func(p *sdbus.Properties) string {
		p.MainStart = time.Now().UnixNano()
		p.ActiveEnter = p.MainStart
		return "done"
	}

	for name, c := range map[string]struct {
		phase    string
		restarts uint32
		changed  time.Time
		reloadOn bool
		joined   func(*sdbus.Properties) string
		want     string
	}{
		"a slow start with current files":   {starting, 0, before, false, nil, "start"},
		"a recovery with current files":     {starting, 1, before, false, nil, "start"},
		"a slow start with old files":       {starting, 0, during, false, nil, "start reset restart"},
		"a slow start that can reload":      {starting, 0, during, true, nil, "start reload"},
		"a start that has yet to read":      {"activating start-pre start", 0, during, false, readsLater, "start"},
		"a loop comes up with old files":    {starting, 5, during, false, nil, "reset start reset restart"},
		"a loop with reload_on":             {starting, 5, during, true, nil, "reset start reset restart"},
		"a loop fails again":                {starting, 5, during, false, fails, "reset start reset restart"},
		"a loop exits after its start":      {starting, 5, before, false, exits, "start reset restart"},
		"a loop runs with old files":        {"active running", 5, during, false, nil, "reset start reset restart"},
		"a loop cleans up after a run":      {"deactivating stop-post", 0, during, false, nil, "reset restart"},
		"a loop cleans up after a start":    {"deactivating stop-post start", 5, during, false, nil, "reset restart"},
		"a loop pauses":                     {"activating auto-restart", 5, during, false, nil, "reset restart"},
		"a loop that nobody has repaired":   {"activating auto-restart", 5, before, false, nil, "restart"},
		"a loop has come up with the files": {"active running", 5, before, false, nil, "start"},
	} {
		p := inPhase(c.phase, c.restarts)
		p.InactiveEnter = began.UnixNano()
		p.InactiveExit = began.UnixNano()
		systemd := &joining{control: control{a: &asked{p: p}}, joined: c.joined}

		err := writerOf(systemd).Run(t.Context(), startWithInput(c.changed, c.reloadOn))[0]

		if got := strings.Join(systemd.did, " "); err != nil || got != c.want {
			t.Errorf("%s: did %q, want %q: %v", name, got, c.want, err)
		}
	}
}

func TestALoopThatAnApplyHasRepairedIsReset(t *testing.T) {
	systemd := &joining{control: control{a: &asked{p: inPhase("active running", 5)}}}
	w := writerOf(systemd)
	repaired := w.began.Add(time.Second)
	systemd.a.p.InactiveEnter = repaired.Add(time.Second).UnixNano()
	systemd.a.p.InactiveExit = systemd.a.p.InactiveEnter

	err := w.Run(t.Context(), startWithInput(repaired, false))[0]

	if got := strings.Join(systemd.did, " "); err != nil || got != "reset start" {
		t.Errorf("did %q: %v", got, err)
	}
}

func writerOf(systemd *joining) *Writer {
	units := NewUnits(systemd.a, Config{Records: func() ([]byte, error) { return nil, fs.ErrNotExist }})
	return NewWriter(units, systemd, nil, func(context.Context, time.Duration) {})
}

// startWithInput returns the start of a service whose only input has changed at a time.
func startWithInput(changed time.Time, reloadOn bool) []host.UnitJob {
	fact := host.InputFact{Exists: true, MTime: changed.UnixNano(), CTime: changed.UnixNano()}
	return []host.UnitJob{{Name: "a.service", Kind: host.StartUnit, Query: host.UnitQuery{
		Name:    "a.service",
		Inputs:  []host.UnitInput{{ID: "file:/etc/a", Path: "/etc/a", Reload: reloadOn}},
		Inspect: func(string) (host.InputFact, error) { return fact, nil },
	}}}
}
