package verdict

import (
	"testing"
	"time"
)

const ms, sec = time.Millisecond, time.Second

var (
	up       = Answer{Outlook: StaysUp}
	loop     = Answer{Outlook: Loops}
	down     = Answer{Outlook: IsDown}
	recycled = Answer{Outlook: StaysUp, Recycled: true}
)

func wait(d time.Duration) Answer { return Answer{Outlook: MustWait, Wait: d} }

func crashAfter(d time.Duration) Exit { return Exit{Lasted: d, Failure: "exit-code"} }

type stayCases map[string]struct {
	service Service
	want    Answer
}

func (cases stayCases) run(t *testing.T, on Occasion) {
	t.Helper()
	for name, c := range cases {
		c.service.Changed = second(0)
		if got := Stays(c.service, on); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

// worker returns the runs of a service that exited every 1.4 seconds before the change, and one more.
func worker(next Run) History { return History{exited(-3, -1.6), exited(-1.5, -0.1), next} }

func TestAStartedServiceMustNotExit(t *testing.T) {
	limited := Run{Start: second(-4), End: second(-2.2), Restarted: true, Failure: "timeout"}
	limitedAgain := Run{Start: second(0.1), End: second(1.9), Restarted: true, Failure: "timeout"}
	stayCases{
		"just started":               {Service{Phase: Running}, wait(2 * sec)},
		"nearly proven":              {Service{Phase: Running, Age: 1999 * ms}, wait(ms)},
		"proven":                     {Service{Phase: Running, Age: 2 * sec}, up},
		"old restarts do not count":  {Service{Phase: Running, Age: 2 * sec, Restarts: 9}, up},
		"it has exited":              {Service{Phase: Ended, Age: 3 * sec}, down},
		"it is exiting":              {Service{Phase: Ending}, down},
		"it waits for its restart":   {Service{Phase: Pausing}, down},
		"it was restarted":           {Service{Phase: Running, Replaced: true, Age: 3 * sec}, loop},
		"others are restarting it":   {Service{Phase: Starting, Replaced: true}, wait(0)},
		"that takes too long":        {Service{Phase: Starting, Overdue: true}, down},
		"a worker recycles":          {Service{Phase: Running, Replaced: true, Runs: worker(exited(0.1, 1.5))}, recycled},
		"a worker pauses":            {Service{Phase: Pausing, Runs: worker(exited(0.1, 1.5))}, recycled},
		"a worker reaches its limit": {Service{Phase: Pausing, Runs: History{limited, limitedAgain}}, recycled},
		"a worker now fails":         {Service{Phase: Running, Replaced: true, Runs: worker(crashed(0.1, 1.5))}, loop},
		"a worker now exits at once": {Service{Phase: Running, Replaced: true, Runs: worker(exited(0.1, 0.4))}, loop},
		"a new service exits":        {Service{Phase: Pausing, Runs: History{exited(0.1, 1.5)}}, down},
	}.run(t, AfterStart)
	stayCases{
		"ready":         {Service{Phase: Running}, up},
		"already ended": {Service{Phase: Ended}, down},
	}.run(t, AfterReadiness)
	stayCases{"just booted": {Service{Phase: Running}, wait(2 * sec)}}.run(t, BeforeProbesAfterBoot)
}

func TestAProbedServiceMustStayHealthy(t *testing.T) {
	usual := worker(exited(0.1, 1.5))
	stayCases{
		"a slow start":                    {Service{Phase: Running, Unhealthy: true}, wait(0)},
		"never healthy":                   {Service{Phase: Running, Unhealthy: true, Overdue: true}, down},
		"the first answer":                {Service{Phase: Running}, wait(sec)},
		"a late first answer":             {Service{Phase: Running, Overdue: true}, wait(sec)},
		"steady":                          {Service{Phase: Running, Age: sec}, up},
		"ill again":                       {Service{Phase: Running, Age: sec, Unhealthy: true}, wait(0)},
		"a crash after the first answer":  {Service{Phase: Ended, Age: 250 * ms}, down},
		"the same, with a restart":        {Service{Phase: Running, Age: sec, Replaced: true}, loop},
		"a worker was healthy to its end": {Service{Phase: Pausing, Age: 250 * ms, Unhealthy: true, Runs: usual}, recycled},
		"a worker had not answered yet":   {Service{Phase: Pausing, Unhealthy: true, Runs: usual}, Answer{Outlook: MustWait, Recycled: true}},
	}.run(t, AfterStartWithProbe)
	stayCases{
		"never restarted":          {Service{Phase: Running}, up},
		"restarted once":           {Service{Phase: Running, Restarts: 1}, wait(sec)},
		"it answers between exits": {Service{Phase: Running, Restarts: 2, Replaced: true}, loop},
	}.run(t, AfterProbeOfCheck)
}

func TestARestartIsAwaitedUnlessItIsPartOfALoop(t *testing.T) {
	stayCases{
		"a worker pauses":               {Service{Phase: Pausing, Restarts: 99, Last: Exit{Lasted: sec, Ago: 5 * sec}}, wait(30 * sec)},
		"it has reached its limit":      {Service{Phase: Starting, Restarts: 99, Last: Exit{Lasted: sec, Failure: "timeout"}}, wait(35 * sec)},
		"it stops slowly":               {Service{Phase: Ending, RestartDelay: time.Hour, Last: Exit{Ago: sec}}, wait(34 * sec)},
		"it does not stop":              {Service{Phase: Ending, Last: Exit{Ago: 35 * sec}}, down},
		"it has not worked":             {Service{Phase: Pausing, Last: Exit{Lasted: 999 * ms}}, loop},
		"two failures":                  {Service{Phase: Pausing, Restarts: 2, Last: crashAfter(sec)}, wait(35 * sec)},
		"three failures":                {Service{Phase: Pausing, Restarts: 3, Last: crashAfter(9999 * ms)}, loop},
		"three rare failures":           {Service{Phase: Pausing, Restarts: 3, Last: crashAfter(10 * sec)}, wait(35 * sec)},
		"a long pause":                  {Service{Phase: Pausing, RestartDelay: 34 * sec, Last: Exit{Lasted: sec}}, wait(35 * sec)},
		"too long a pause":              {Service{Phase: Pausing, RestartDelay: 35 * sec, Last: Exit{Lasted: sec}}, down},
		"the restart does not come":     {Service{Phase: Pausing, Last: Exit{Lasted: sec, Ago: 35 * sec}}, down},
		"nobody restarts it":            {Service{Phase: Ended, Last: Exit{Lasted: sec}}, down},
		"a worker is back":              {Service{Phase: Running, Last: Exit{Lasted: sec}}, up},
		"it must outlast its failure":   {Service{Phase: Running, Last: crashAfter(3 * sec)}, wait(4 * sec)},
		"but not a long run":            {Service{Phase: Running, Last: crashAfter(time.Hour)}, wait(10 * sec)},
		"an unknown result is no proof": {Service{Phase: Running, Last: Exit{Lasted: sec, Failure: FailureOf("")}}, wait(2 * sec)},
	}.run(t, AfterExit)
}

func TestARecoveryMustOutlastTheFailures(t *testing.T) {
	stayCases{
		"after a quick failure": {Service{Phase: Running, Last: crashAfter(ms)}, wait(2 * sec)},
		"after a slow one":      {Service{Phase: Running, Age: 31 * sec, Last: crashAfter(8 * sec)}, wait(sec)},
		"after a rare one":      {Service{Phase: Running, Age: 10 * time.Minute, Last: crashAfter(time.Hour)}, up},
	}.run(t, AfterFailures)
	stayCases{
		"one restart":  {Service{Phase: Running, Restarts: 1}, up},
		"two restarts": {Service{Phase: Running, Restarts: 2, Age: 500 * ms}, wait(1500 * ms)},
	}.run(t, BeforeSurvey)
}

func TestASurveyTellsLoopsFromWorkers(t *testing.T) {
	crashes := History{crashed(1, 2), crashed(2, 3), running(3)}
	polls := History{exited(1, 1.1), exited(3, 3.1)}
	stayCases{
		"it has failed":                   {Service{Phase: Ended, Restarts: 5}, down},
		"it is being stopped":             {Service{Phase: Ending, Restarts: 5}, down},
		"two restarts":                    {Service{Phase: Running, Restarts: 2, Runs: crashes}, up},
		"between two crashes":             {Service{Phase: Running, Restarts: 3, Age: 59 * sec, Runs: crashes}, loop},
		"starting again":                  {Service{Phase: Starting, Restarts: 3, Age: time.Hour, Runs: crashes}, loop},
		"the crashes are over":            {Service{Phase: Running, Restarts: 3, Age: time.Minute, Runs: crashes}, up},
		"a long pause after a crash":      {Service{Phase: Pausing, Runs: History{crashed(1, 2)}}, loop},
		"a declared worker":               {Service{Phase: Pausing, Declared: true, Runs: History{exited(1, 2)}}, recycled},
		"a task that polls":               {Service{Phase: Pausing, Runs: polls}, recycled},
		"a declared service does so":      {Service{Phase: Pausing, Declared: true, Runs: polls}, loop},
		"a task without a pause":          {Service{Phase: Pausing, Runs: History{exited(1, 1.1), exited(1.2, 1.3)}}, loop},
		"no journal, and a clean exit":    {Service{Phase: Pausing}, recycled},
		"no journal, and it is declared":  {Service{Phase: Pausing, Declared: true}, loop},
		"no journal, and a failure":       {Service{Phase: Pausing, Last: crashAfter(0)}, loop},
		"no journal, and it runs for now": {Service{Phase: Running, Restarts: 3}, loop},
	}.run(t, InSurvey)
}

func TestAServiceMustSettleAfterABoot(t *testing.T) {
	stayCases{
		"young":                  {Service{Phase: Running, Age: 9 * sec, Watched: 9 * sec}, wait(21 * sec)},
		"settled after failures": {Service{Phase: Running, Age: 10 * sec, Watched: 30 * sec, Restarts: 4}, up},
		"between two failures":   {Service{Phase: Pausing, Age: 20 * sec, Watched: 29 * sec}, wait(sec)},
		"still pausing":          {Service{Phase: Pausing, Watched: 30 * sec}, loop},
		"still young":            {Service{Phase: Running, Age: 9 * sec, Watched: 30 * sec, Restarts: 1}, loop},
		"started by a timer":     {Service{Phase: Running, Watched: 30 * sec}, up},
	}.run(t, AfterBoot)
}

func TestAServiceOfWhichNothingIsKnownIsDown(t *testing.T) {
	for on := range occasions {
		if got := Stays(Service{}, Occasion(on)); got != down {
			t.Errorf("occasion %d: got %+v", on, got)
		}
	}
}

func TestASuccessorMayRecycleButNotCrashAgain(t *testing.T) {
	for name, c := range map[string]struct {
		runs History
		want Outlook
	}{
		"its first run ends cleanly":       {History{exited(1, 5), running(5)}, StaysUp},
		"it ends cleanly at once":          {History{exited(1, 1.5), running(2)}, Loops},
		"its first run crashes":            {History{crashed(1, 5), running(5)}, Loops},
		"it crashes as in two attempts":    {History{crashed(-20, -16), crashed(-10, -6), crashed(1, 5)}, Loops},
		"the journal lacks the latest run": {History{exited(-10, -6)}, Loops},
	} {
		s := Service{Phase: Running, Replaced: true, Runs: c.runs, Changed: second(0), IsSuccessor: true}
		got := Stays(s, AfterRestart).Outlook
		if got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
