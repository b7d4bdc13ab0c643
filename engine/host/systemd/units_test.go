package systemd

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/tool/tooltest"
)

// observed is a manager with one service, which has the properties next from the first time that it is watched.
type observed struct {
	asked
	next    sdbus.Properties
	watched bool
}

func (o *observed) Activity(context.Context, string) (sdbus.Properties, error) {
	o.p = o.next
	o.watched = true
	return o.p, nil
}

// stateOf returns the state of a.service, whose file has a text.
func stateOf(t *testing.T, m Manager, text string) host.UnitState {
	t.Helper()
	units := NewUnits(m, Config{
		Records:  func() ([]byte, error) { return nil, fs.ErrNotExist },
		Glob:     func(string) ([]string, error) { return nil, nil },
		Read:     func(string) ([]byte, error) { return []byte(text), nil },
		Reloaded: func(context.Context, string) int64 { return 0 },
	})
	s, err := units.Unit(t.Context(), host.UnitQuery{
		Name:     "a.service",
		Inspect:  func(string) (host.InputFact, error) { return host.InputFact{Exists: true}, nil },
		Declared: func(string) []string { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func runningFor(age time.Duration, restarts uint32) sdbus.Properties {
	return sdbus.Properties{ID: "a.service", LoadState: "loaded", ActiveState: "active", SubState: "running", Type: "simple", FileState: "enabled",
		Fragment: "/etc/systemd/system/a.service", Restarts: restarts, ActiveEnter: time.Now().Add(-age).UnixNano()}
}

// fakeLastRun makes the journal show one run, and returns the path of a file that exists once the journal was asked.
func fakeLastRun(t *testing.T, lasted time.Duration, failure string) string {
	const event = `echo '{"__REALTIME_TIMESTAMP":"%d","INVOCATION_ID":"a","MESSAGE_ID":"%s","UNIT_RESULT":"%s"}'` + "\n"
	ended := "d9b373ed55a64feb8242e02dbe79a49c"
	if failure == "" {
		ended = "7ad2d189f7e94e70a38c781354912448"
	}
	mark := t.TempDir() + "/asked"
	tooltest.Fake(t, "journalctl", ": >'"+mark+"'\n"+fmt.Sprintf(event, lasted.Microseconds(), ended, failure)+fmt.Sprintf(event, 0, "", ""))
	return mark
}

func TestAServiceBetweenTwoCrashesDoesNotCountAsRunning(t *testing.T) {
	const short = 1500 * time.Millisecond
	const instant = 50 * time.Millisecond
	for name, c := range map[string]struct {
		age, lasted         time.Duration
		restarts, later     uint32
		failure             string
		asks, watches, down bool
	}{
		"in a loop":         {lasted: 3 * time.Second, failure: "exit-code", restarts: 5, later: 6, asks: true, watches: true, down: true},
		"just repaired":     {lasted: short, failure: "exit-code", restarts: 5, later: 5, asks: true, watches: true},
		"repaired":          {age: 3 * time.Second, lasted: short, failure: "exit-code", restarts: 5, asks: true},
		"a worker":          {lasted: short, restarts: 5, asks: true},
		"a time limit":      {lasted: short, failure: "timeout", restarts: 5, asks: true},
		"a crash each week": {lasted: 168 * time.Hour, failure: "signal", restarts: 5, asks: true},
		"old restarts":      {age: 11 * time.Second, lasted: short, failure: "exit-code", restarts: 5},
		"few restarts":      {lasted: short, failure: "exit-code", restarts: 2, asks: true},
		"a new, fast loop":  {lasted: instant, failure: "exit-code", restarts: 1, later: 2, asks: true, watches: true, down: true},
		"clean, fast exits": {lasted: instant, restarts: 5, later: 6, asks: true, watches: true, down: true},
		"never restarted":   {},
	} {
		mark := fakeLastRun(t, c.lasted, c.failure)
		m := &observed{asked: asked{p: runningFor(c.age, c.restarts)}, next: runningFor(0, c.later)}
		down := stateOf(t, m, "").SubState == "auto-restart"
		_, err := os.Stat(mark)
		asks := err == nil
		if down != c.down || m.watched != c.watches || asks != c.asks {
			t.Errorf("%s: down %v, watched %v, journal asked %v", name, down, m.watched, asks)
		}
	}
}

func TestAnAliasDoesNotKeepAUnitFromBeingEnabled(t *testing.T) {
	for install, want := range map[string]string{"WantedBy=multi-user.target": "disabled", "Also=b.service": "indirect"} {
		m := &asked{p: runningFor(time.Hour, 0)}
		m.p.FileState = "indirect"
		got := stateOf(t, m, "[Install]\n"+install+"\n").UnitFileState
		if got != want {
			t.Errorf("%s: got %s", install, got)
		}
	}
}
