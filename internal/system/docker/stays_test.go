package docker

import (
	"fmt"
	"testing"
	"time"
)

const (
	second  = time.Second
	forever = 1000 * time.Hour
)

// epoch is when the change of a test begins.
var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// model is a container under Docker's restart policy. Times are relative to epoch.
type model struct {
	created time.Duration
	// runs are the lengths of its runs, of which the last one repeats. code is their exit code.
	runs []time.Duration
	code int
	// health is the result of its health check once a run has lasted for probed.
	health Health
	probed time.Duration
	check  HealthCheck
}

func (m model) at(now time.Duration, id int) Container {
	c := Container{ID: fmt.Sprint(id), Created: epoch.Add(m.created), RestartPolicy: "always", HealthCheck: m.check.withDefaults()}
	pause := 50 * time.Millisecond
	for start := m.created; ; {
		run := m.runs[min(c.Restarts, len(m.runs)-1)]
		c.Started = epoch.Add(start)
		if m.health != "" {
			c.Health = Starting
		}
		if now < start+run {
			c.Status = Up
			if now >= start+m.probed {
				c.Health = m.health
			}
			return c
		}
		c.Restarts++
		c.Finished = epoch.Add(start + run)
		pause = min(2*pause, time.Minute)
		if run >= 10*second {
			pause = 100 * time.Millisecond
		}
		start += run + pause
		if now < start {
			c.Status = Restarting
			c.ExitCode = m.code
			return c
		}
	}
}

// judge returns the condition of the first container, and when it became final.
func judge(t *testing.T, from time.Duration, isWatch bool, models ...model) (Condition, time.Duration) {
	t.Helper()
	w := watch{since: epoch, selects: func(Container) bool { return isWatch }}
	for now := from; now < from+time.Hour; now += pollTime {
		var containers []Container
		for id, m := range models {
			containers = append(containers, m.at(now, id))
		}
		if w.look(containers, epoch.Add(now)) {
			return containers[0].Condition, now
		}
	}
	t.Fatal("the watch does not end")
	return 0, 0
}

func runs(lengths ...time.Duration) []time.Duration { return lengths }

func TestTheWatchOfAStartedContainer(t *testing.T) {
	const quick = 200 * time.Millisecond
	old := model{created: -time.Hour, runs: runs(forever)}
	fresh := model{created: second, runs: runs(forever)}
	waitsForDatabase := runs(quick, quick, quick, quick, quick, quick, quick, forever)
	for name, c := range map[string]struct {
		model, neighbour model
		want             Condition
		// earliest and latest bound the end of the watch, in seconds.
		earliest, latest time.Duration
	}{
		"left alone":                  {old, old, Works, 2, 2},
		"no health check":             {fresh, old, Works, 11, 12},
		"crashes after three seconds": {model{created: second, runs: runs(3 * second), code: 1}, old, Loops, 4, 5},
		"crashes after nine seconds":  {model{created: second, runs: runs(9 * second), code: 1}, old, Loops, 10, 11},
		"exits cleanly":               {model{created: second, runs: runs(3 * second)}, old, Loops, 4, 5},
		"crashes at once":             {model{created: second, runs: runs(quick), code: 1}, old, Loops, 2, 3},
		"crashes beside a new one":    {model{created: second, runs: runs(3 * second), code: 1}, fresh, Loops, 31, 42},
		"waits for its database":      {model{created: second, runs: waitsForDatabase, code: 1}, fresh, Works, 24, 27},
		"reconnects to its database":  {model{created: -time.Hour, runs: runs(time.Hour+second, quick, quick, quick, quick, forever), code: 1}, old, Works, 14, 16},
		"passes its health check":     {model{created: second, runs: runs(forever), health: Healthy, probed: 2 * second}, old, Works, 3, 4},
		"passes it late":              {model{created: second, runs: runs(forever), health: Healthy, probed: 90 * second}, old, Works, 91, 92},
		"fails it":                    {model{created: second, runs: runs(forever), health: Unhealthy, probed: 20 * second}, old, Sick, 21, 22},
		"never gets a result":         {model{created: second, runs: runs(forever), health: Starting}, old, Sick, 241, 242},
		"crashes before its probe":    {model{created: second, runs: runs(20 * second), code: 1, health: Healthy, probed: 30 * second}, old, Loops, 21, 22},
		"is probed once an hour":      {model{created: second, runs: runs(forever), health: Starting, check: HealthCheck{Interval: time.Hour}}, old, Works, 11, 12},
	} {
		got, end := judge(t, 2*second, true, c.model, c.neighbour)
		if got != c.want || end < c.earliest*second || end > c.latest*second {
			t.Errorf("%s: condition %d at %v, want %d", name, got, end, c.want)
		}
	}
}

// The answer must not depend on where in its cycle a container is found.
func TestOnlyALongWaitWithoutAHealthCheckIsAnnounced(t *testing.T) {
	for name, c := range map[string]struct {
		model model
		at    time.Duration
		want  int
	}{
		"no health check":        {model{created: second}, 2 * second, 1},
		"is probed once an hour": {model{created: second, health: Starting, check: HealthCheck{Interval: time.Hour}}, 2 * second, 1},
		"awaits its probe":       {model{created: second, health: Starting}, 2 * second, 0},
		"has nearly passed":      {model{created: second}, 10 * second, 0},
		"left alone":             {model{created: -time.Hour}, 2 * second, 0},
	} {
		c.model.runs = runs(forever)
		w := watch{since: epoch, selects: func(Container) bool { return true }}

		w.look([]Container{c.model.at(c.at, 0)}, epoch.Add(c.at))

		if len(w.unproven) != c.want {
			t.Errorf("%s: got %q", name, w.unproven)
		}
	}
}

func TestASurveyAtAnyMoment(t *testing.T) {
	for name, c := range map[string]struct {
		model
		want Condition
	}{
		"steady":                      {model{runs: runs(forever)}, Works},
		"unhealthy":                   {model{runs: runs(forever), health: Unhealthy}, Sick},
		"crashes at once":             {model{runs: runs(second / 10), code: 1}, Loops},
		"exits cleanly at once":       {model{runs: runs(second / 10)}, Loops},
		"crashes after three seconds": {model{runs: runs(3 * second), code: 1}, Loops},
		"has begun to crash":          {model{created: -forever, runs: runs(forever, 3*second), code: 1}, Loops},
		"crashes twice a minute":      {model{runs: runs(30 * second), code: 1}, Loops},
		"a worker with short runs":    {model{runs: runs(5 * second)}, Works},
		"a worker with a time limit":  {model{runs: runs(61 * second)}, Works},
		"has recovered":               {model{runs: runs(second, second, second, second, forever), code: 1}, Works},
		"crashes once":                {model{runs: runs(310*second, forever), code: 1}, Works},
	} {
		for from := 300 * second; from < 400*second; from += 70 * time.Millisecond {
			got, end := judge(t, from, false, c.model)
			if got != c.want || end-from > 11*second {
				t.Errorf("%s: from %v, condition %d at %v, want %d", name, from, got, end, c.want)
				break
			}
		}
	}
}

func TestHowAContainerHasEnded(t *testing.T) {
	for _, c := range []struct {
		Container
		want Condition
	}{
		{Container{Status: Exited, RestartPolicy: "no"}, Finished},
		{Container{Status: Exited, RestartPolicy: "on-failure"}, Finished},
		{Container{Status: Exited, RestartPolicy: "no", Publishes: true}, Halted},
		{Container{Status: Exited, RestartPolicy: "unless-stopped"}, Halted},
		{Container{Status: Exited, RestartPolicy: "always", ExitCode: 1}, Halted},
		{Container{Status: Exited, RestartPolicy: "no", ExitCode: 143}, Halted},
		{Container{Status: Paused, RestartPolicy: "no"}, Halted},
		{Container{Status: Created, RestartPolicy: "no"}, Halted},
		{Container{Status: Exited, RestartPolicy: "no", ExitCode: 137, OutOfMemory: true}, Crashed},
		{Container{Status: Exited, RestartPolicy: "on-failure", ExitCode: 1}, Crashed},
		{Container{Status: Created, RestartPolicy: "always", ExitCode: 128, FailedStart: true}, Crashed},
		{Container{Status: Dead}, Crashed},
	} {
		if got := c.ending(); got != c.want {
			t.Errorf("%+v: condition %d, want %d", c.Container, got, c.want)
		}
	}
}
