package verdict

import (
	"testing"
	"time"
)

// second returns a time relative to the beginning of the change.
func second(n float64) time.Time {
	return time.Unix(1e9, 0).Add(time.Duration(n * float64(time.Second)))
}

func exited(start, end float64) Run {
	return Run{Start: second(start), End: second(end), Restarted: true}
}

func crashed(start, end float64) Run {
	return Run{Start: second(start), End: second(end), Restarted: true, Failure: "exit-code"}
}

func stopped(start, end float64) Run { return Run{Start: second(start), End: second(end)} }

func running(start float64) Run { return Run{Start: second(start)} }

// jobRuns returns one run for each letter, of which F has failed. The change begins at the space.
func jobRuns(results string) History {
	var history History
	at := -1000.0
	for _, result := range results {
		if result == ' ' {
			at = 1
			continue
		}
		run := stopped(at, at+1)
		if result == 'F' {
			run.Failure = "exit-code"
		}
		history = append(history, run)
		at += 2
	}
	return history
}

func TestTheLastExitIsComparedWithEarlierOnes(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	earlier := History{{Start: at(1), End: at(3), Restarted: true}, {Start: at(3), End: at(5), Restarted: true}}
	for name, c := range map[string]struct {
		history        History
		usual, planned bool
	}{
		"no runs":                 {},
		"no exit since":           {history: earlier, planned: true},
		"the same exit":           {history: append(History{earlier[0], earlier[1]}, Run{Start: at(7), End: at(9)}), usual: true, planned: true},
		"a run across the change": {history: append(History{earlier[0], earlier[1]}, Run{Start: at(5), End: at(7)}), usual: true, planned: true},
		"a new failure":           {history: append(History{earlier[0], earlier[1]}, Run{Start: at(7), End: at(9), Failure: "exit-code"})},
		"an exit at once":         {history: append(History{earlier[0], earlier[1]}, Run{Start: at(7), End: at(7)})},
		"a service that is new":   {history: History{{Start: at(7), End: at(9)}}, planned: true},
	} {
		if usual, planned := c.history.EndedAsUsual(at(6)), c.history.EndedAsPlanned(); usual != c.usual || planned != c.planned {
			t.Errorf("%s: usual %t, planned %t", name, usual, planned)
		}
	}
}

func TestRestartsAreJudgedByHistory(t *testing.T) {
	const name, id = "app.service", "systemd_unit:app.service"
	restarted := Change{Resources: []string{id}}
	for title, c := range map[string]struct {
		// history ends 20 seconds after the change began. before and now are systemd's counters.
		history     History
		before, now int
		change      Change
		want        Result
	}{
		"a worker exits at its time limit":    {History{exited(-12, -6), stopped(-6, 1), exited(1, 7), exited(7, 13), running(13)}, 1, 2, restarted, Good},
		"it now exits much sooner":            {History{exited(-90, -30), stopped(-30, 1), exited(1, 3), exited(3, 5), running(5)}, 1, 2, restarted, Worse},
		"it now crashes at the same rate":     {History{exited(-12, -6), stopped(-6, 1), crashed(1, 7), running(7)}, 1, 1, restarted, Worse},
		"a daemon begins to exit cleanly":     {History{stopped(-900, 1), exited(1, 7), running(7)}, 0, 1, restarted, Worse},
		"a daily limit is reached":            {History{exited(-86400, 7), running(7)}, 0, 1, Change{}, Good},
		"a new worker recycles":               {History{exited(1, 7), running(7)}, 0, 1, restarted, Good},
		"a new service exits at once":         {History{exited(3, 3.1), exited(4, 4.1), running(5)}, 0, 2, restarted, Worse},
		"it always ends with an error":        {History{crashed(-18, -12), crashed(-12, -6), stopped(-6, 1), crashed(1, 7), running(7)}, 2, 1, restarted, Good},
		"one earlier crash is no habit":       {History{crashed(-12, -6), stopped(-6, 1), crashed(1, 7), running(7)}, 0, 1, restarted, Worse},
		"a habit that had ended":              {History{crashed(-918, -912), crashed(-912, -906), stopped(-906, 1), crashed(1, 7), running(7)}, 0, 1, restarted, Worse},
		"the repair of a loop does not last":  {History{crashed(-2, -1.9), crashed(-1, -0.9), crashed(3, 3.1), running(4)}, 2, 1, restarted, Worse},
		"an untouched loop goes on":           {History{crashed(-2, -1.9), crashed(-1, -0.9), crashed(3, 3.1), crashed(4, 4.1)}, 2, 4, Change{}, Good},
		"an untouched worker begins to crash": {History{exited(-12, -6), exited(-6, 1), crashed(3, 3.1), crashed(4, 4.1)}, 1, 4, Change{}, Worse},
		"a rare crash happens again":          {History{crashed(-9000, -5000), crashed(-5000, 7), running(7)}, 1, 2, Change{}, Good},
		"a rare crash becomes a loop":         {History{crashed(-9000, -5000), crashed(-5000, 7), crashed(8, 8.1), crashed(9, 9.1)}, 1, 4, Change{}, Worse},
		"a client reconnects in the change":   {History{crashed(-900, 1), crashed(1.1, 1.2), crashed(1.3, 1.4), running(1.5)}, 0, 3, Change{}, Good},
		"the same, at the end of the change":  {History{crashed(-900, 1), crashed(1.1, 1.2), running(1.5)}, 0, 2, Change{Settling: true}, Good},
		"it is only between two crashes":      {History{crashed(-900, 1), crashed(2, 10), running(11)}, 0, 2, Change{Settling: true}, Worse},
	} {
		unit := func(restarts int) map[string]Unit {
			return map[string]Unit{name: {Resource: id, Running: true, Restarts: restarts}}
		}
		before := Snapshot{At: second(0), Units: unit(c.before)}
		if !c.change.Settling {
			counter := c.before
			if len(c.change.Resources) > 0 {
				counter = 0 // a restart on request resets it
			}
			before = before.Settled(Snapshot{At: second(2), Units: unit(counter)})
		}
		now := Snapshot{At: second(20), Units: unit(c.now), History: map[string]History{name: c.history}}
		if got := Judge(before, now, c.change); got.Result != c.want {
			t.Errorf("%s: got %+v, want %s", title, got, c.want)
		}
	}
}

func TestFailuresAreJudgedByHistory(t *testing.T) {
	const name, family = "a@2.service", "a@*.service"
	job := Unit{Job: true}
	for title, c := range map[string]struct {
		unit          Unit
		own, siblings string
		want          Result
	}{
		"a job had failed at its last run":       {job, "..F F", "", Good},
		"it had succeeded":                       {job, "... F", "", Worse},
		"it had been repaired":                   {job, "FFF. F", "", Worse},
		"it fails now and then":                  {job, "F.F. F", "", Good},
		"it now fails each time":                 {job, "F.F. FFF", "", Worse},
		"its first run fails":                    {job, " F", "", Worse},
		"a daemon had been started again":        {Unit{}, "F F", "", Worse},
		"connections had failed before":          {Unit{Family: family, Since: second(1)}, " F", ".F. F", Good},
		"none had":                               {Unit{Family: family, Since: second(1)}, " F", "... F", Worse},
		"a lasting instance fails":               {Unit{Family: family, Since: second(-5)}, " F", ".F. F", Worse},
		"an instance has its own, better record": {Unit{Family: family, Job: true}, ". F", "F. F", Worse},
	} {
		now := Snapshot{
			Findings: []Finding{{Kind: Failed, Subject: name}},
			Units:    map[string]Unit{name: c.unit},
			History:  map[string]History{name: jobRuns(c.own), family: jobRuns(c.siblings)},
		}
		if got := Judge(Snapshot{At: second(0)}, now, Change{}); got.Result != c.want {
			t.Errorf("%s: got %+v, want %s", title, got, c.want)
		}
	}
}

func TestNameServersMustAnswerAsBefore(t *testing.T) {
	for _, c := range []struct {
		before, now Resolver
		want        Result
	}{
		{Resolving, Resolving, Good}, {Resolving, Refusing, Worse}, {Resolving, Silent, Worse}, {Refusing, Silent, Worse},
		{Refusing, Refusing, Good}, {Silent, Silent, Good}, {Silent, Resolving, Good}, {NotAsked, Silent, Good},
	} {
		v := Judge(Snapshot{Resolver: c.before}, Snapshot{Resolver: c.now}, Change{})
		if v.Result != c.want {
			t.Errorf("%+v: got %+v", c, v)
		}
		if left := Remaining(v.Findings, Snapshot{Resolver: c.before}); len(left) > 0 {
			t.Errorf("%+v: the repair leaves %+v", c, left)
		}
	}
}

func TestRemaining(t *testing.T) {
	const name = "app.service"
	with := func(unit Unit, history ...Run) Snapshot {
		return Snapshot{At: second(20), Units: map[string]Unit{name: unit}, History: map[string]History{name: history}}
	}
	for title, c := range map[string]struct {
		now     Snapshot
		remains bool
	}{
		"it runs again":              {Snapshot{}, false},
		"its loop has hit the limit": {Snapshot{Findings: []Finding{{Kind: Failed, Subject: name}}}, true},
		"another unit has failed":    {Snapshot{Findings: []Finding{{Kind: Failed, Subject: "b.service"}}}, false},
		"it is declared and down":    {with(Unit{Resource: "unit", Inactive: true}), true},
		"the catalog now stops it":   {with(Unit{Stopped: true, Inactive: true}), false},
		"it is between two crashes":  {with(Unit{Restarts: 1}, crashed(10, 17), running(18)), true},
		"it has run much longer":     {with(Unit{Restarts: 1}, crashed(1, 2), running(3)), false},
		"a failing job is running":   {with(Unit{Job: true}, jobRuns(".F")...), true},
		"systemd does not answer":    {Snapshot{Findings: []Finding{{Kind: Unanswered, Text: "timeout"}}}, true},
	} {
		if got := Remaining([]Finding{{Kind: CrashLoop, Subject: name}}, c.now); (len(got) > 0) != c.remains {
			t.Errorf("%s: got %+v", title, got)
		}
	}
}
