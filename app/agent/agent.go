package agent

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/util/words"
)

const (
	// debounce is how long the agent waits after a change, since changes seldom come alone.
	debounce = 50 * time.Millisecond
	// whileApplying is how often the agent looks whether an apply has ended. The apply records what it finds.
	whileApplying = time.Second
	// firstRetry and lastRetry limit the time until the agent tries again after it could not check. It doubles each time.
	firstRetry, lastRetry = time.Second, time.Minute
	// applyAgain is the time until the agent tries the same changes again.
	applyAgain = 5 * time.Minute
	// tellAgain is the least time between two calls of PassOn. Somebody may get a mail for each of them.
	tellAgain = time.Minute

	// load and credit keep a file that changes all the time from keeping a processor busy: in the long run, checks take one part in load
	// of one processor. At first, there is a credit of idle time.
	load   = 20
	credit = 5 * time.Minute
)

// Host is one machine with one version of its catalog.
type Host interface {
	// Watch begins to report changes. An error means that it does not see all of them.
	Watch(ctx context.Context, due *Due) error
	// Check compares resources with the machine and records the result. Nil stands for all of them. known is what differed before.
	Check(ctx context.Context, ids map[string]bool, known []status.Difference) (Result, error)
	// Plan returns the plan of the enforced roles. It has no changes if the machine is as they declare, or if nothing may be applied now.
	Plan(ctx context.Context) (Apply, error)
	// Apply starts an apply of the plan and does not wait for its end.
	Apply(ctx context.Context, plan Apply) error
	// Enforced are the enforced roles.
	Enforced() []string
	Close()
}

// Result is what a check found.
type Result struct {
	// Known is what differs now, and Changes what is new about it.
	Known   []status.Difference
	Changes []status.Change
	// Resources counts the resources of the host, and Differ those that are not as declared.
	Resources, Differ int
	// Problem is a reason to check everything again soon, for example that later changes may go unseen. It is nil if there is none.
	Problem error
}

// Config configures an agent.
type Config struct {
	// Open reads the catalog and opens the machine. The agent opens it again for each check of everything. An error that wraps
	// journal.ErrLocked means that an apply runs.
	Open func(context.Context) (Host, error)
	// Interval is the time between two checks of everything, if nothing else causes one. Each time is a little shorter or longer, so that
	// many hosts do not check at once.
	Interval time.Duration
	// MaxChanges is how many resources the agent may change within an hour.
	MaxChanges int
	// Reload asks for a check of everything, and lets an agent go on that has stopped applying.
	Reload <-chan os.Signal
	// Ask delivers reasons for a check of everything, such as the wish of a hub. It may be nil.
	Ask <-chan string
	// Notify tells the service manager the state, in the words of sd_notify(3). Watchdog is how often it wants to hear that the loop runs.
	Notify   func(state string)
	Watchdog time.Duration
	// State is what the agent before this one remembered. Remember stores it.
	State    State
	Remember func(State) error
	// Log records an event.
	Log func(Event)
	// PassOn starts what tells people and other programs that the host's status has changed.
	PassOn func(context.Context) error
	// CPU returns the processor time that this process has used.
	CPU func() time.Duration
}

type agent struct {
	Config
	due   *Due
	host  Host
	state State
	// busy is the time until which the checks so far keep a processor busy, at the load that they may cause.
	busy  time.Time
	retry time.Duration
	// tried is the last apply, while the host still needs the same changes.
	tried Apply
	// told is when other programs were last told that the status of the host has changed.
	told time.Time
}

// Run observes the host until the context ends.
func Run(ctx context.Context, c Config) error {
	a := &agent{Config: c, due: newDue(), state: c.State, busy: time.Now()}
	a.state.StartedAt, a.state.MaxChanges = time.Now().UTC(), c.MaxChanges
	defer a.close()
	a.due.Everything("the agent has started")
	a.Notify("READY=1")
	everything := time.NewTimer(c.Interval)
	var look, tell, alive <-chan time.Time
	if c.Watchdog > 0 {
		ticker := time.NewTicker(c.Watchdog / 2)
		defer ticker.Stop()
		alive = ticker.C
	}
	for {
		select {
		case <-ctx.Done():
			a.Notify("STOPPING=1")
			return nil
		case <-a.Reload:
			if a.state.Stopped != "" {
				a.state.Stopped, a.state.Applies = "", nil
			}
			a.due.Everything("it was requested")
			look = time.After(debounce) // also if the agent waits to try something again
		case why := <-a.Ask:
			a.due.Everything(why)
		case <-everything.C:
			a.due.Everything("it was scheduled")
		case <-a.due.wake:
			if look == nil {
				look = time.After(max(debounce, time.Until(a.busy)-credit))
			}
		case <-look:
			look = nil
			next, again := a.look(ctx)
			if a.state.Untold && tell == nil {
				tell = time.After(time.Until(a.told.Add(tellAgain)))
			}
			if again > 0 {
				look = time.After(again)
			}
			if next > 0 {
				everything.Reset(next)
			}
		case <-tell:
			tell = nil
			a.tell(ctx)
		case <-alive:
		}
		a.Notify("WATCHDOG=1")
	}
}

// look checks what is due. next is the time until everything is checked again, or 0 if that stays as it is. again is the time after which
// look has to be called again, because it could not do its work now.
func (a *agent) look(ctx context.Context) (next, again time.Duration) {
	due, begin, used := a.due.take(), time.Now(), a.CPU()
	result, missed, err := a.check(ctx, due)
	now := time.Now()
	if a.busy.Before(begin) {
		a.busy = begin
	}
	a.busy = a.busy.Add(load * (a.CPU() - used))
	switch {
	case ctx.Err() != nil:
		return 0, 0
	case errors.Is(err, journal.ErrLocked):
		a.Notify("STATUS=An apply runs.")
		a.due.Everything("an apply has ended")
		return 0, whileApplying
	case err != nil:
		a.close()
		a.due.Everything("it could not be checked before")
		return 0, a.wait(err, lastRetry)
	}
	a.report(result)
	next, err = a.enforce(ctx, now)
	if missed = errors.Join(missed, err); missed != nil {
		next = a.wait(missed, a.Interval)
	}
	if due.why == "" { // only a check of everything can come later than it was planned, and can show that a problem is over
		if next > 0 && now.Add(next).After(a.state.NextAt) {
			next = 0
		}
		return next, 0
	}
	if next == 0 || next > a.Interval { // a pause can take weeks
		next = time.Duration(float64(a.Interval) * (0.9 + 0.2*rand.Float64()))
	}
	if missed == nil && a.state.Problem != "" {
		a.state.Problem, a.retry = "", 0
		a.say(Event{Text: "full checks succeed again"})
	}
	a.state.CheckedAt, a.state.Why, a.state.NextAt = begin.UTC(), due.why, now.Add(next).UTC()
	a.remember()
	return next, 0
}

// wait reports a problem, and returns the time until the agent tries again.
func (a *agent) wait(problem error, most time.Duration) time.Duration {
	if text := problem.Error(); text != a.state.Problem {
		a.state.Problem = text
		a.say(Event{Text: text, Level: Failed})
		a.remember()
	}
	line, _, _ := strings.Cut(a.state.Problem, "\n")
	a.Notify("STATUS=" + line)
	a.retry = min(max(2*a.retry, firstRetry), most)
	return a.retry
}

// check checks what is due, and begins with a new host if that is everything. missed says why later changes may go unseen.
func (a *agent) check(ctx context.Context, due work) (result Result, missed, err error) {
	if due.why != "" {
		a.close()
		due.ids = nil
		host, err := a.Open(ctx)
		if err != nil {
			return result, nil, err
		}
		a.host, a.state.Enforced = host, host.Enforced()
		missed = host.Watch(ctx, a.due)
	}
	result, err = a.host.Check(ctx, due.ids, a.state.Known)
	return result, errors.Join(missed, result.Problem), err
}

// report says what a check has found.
func (a *agent) report(r Result) {
	for _, c := range r.Changes {
		a.say(eventOf(c))
	}
	if a.state.Known = r.Known; len(r.Changes) > 0 {
		a.remember()
	}
	if r.Differ == 0 {
		a.Notify(fmt.Sprintf("STATUS=In sync: %d resources.", r.Resources))
	} else {
		a.Notify(fmt.Sprintf("STATUS=%d of %d resources differ from the catalog.", r.Differ, r.Resources))
	}
}

// enforce applies the enforced roles if the host differs from them. next is the time until the agent has to look again.
func (a *agent) enforce(ctx context.Context, now time.Time) (next time.Duration, err error) {
	if len(a.host.Enforced()) == 0 || a.state.Stopped != "" {
		return 0, nil
	}
	plan, err := a.host.Plan(ctx)
	if err != nil {
		return 0, fmt.Errorf("the enforced roles could not be applied: %w", err)
	}
	if plan.Waits != a.state.Waits {
		a.state.Waits = plan.Waits
		a.remember()
	}
	if plan.Waits != "" {
		return plan.Again, nil
	}
	if len(plan.Changes) == 0 {
		a.tried = Apply{}
		return 0, nil
	}
	if left := applyAgain - now.Sub(a.tried.At); left > 0 && slices.Equal(plan.Changes, a.tried.Changes) && !plan.Converged.After(a.tried.At) {
		return left, nil
	}
	a.state.forgetOld(now)
	if done := a.state.Changes(now); done+len(plan.Changes) > a.MaxChanges {
		a.state.Stopped = fmt.Sprintf("%s within the last hour and %d more, such as %s, are over the limit of %d",
			words.Count(done, "change"), len(plan.Changes), plan.Changes[0], a.MaxChanges)
		a.say(Event{Text: "the agent has stopped applying: " + a.state.Stopped, Level: Failed})
		a.remember()
		return 0, nil
	}
	plan.At = now.UTC()
	a.state.Applies, a.tried = append(a.state.Applies, plan), plan
	if err := a.Remember(a.state); err != nil { // without a record there would be no limit
		return 0, err
	}
	a.Log(Event{Text: fmt.Sprintf("the agent applies %s to change %s", plan.PlanHash, plan.Changes)})
	return applyAgain, a.host.Apply(ctx, plan)
}

func (a *agent) remember() {
	if err := a.Remember(a.state); err != nil {
		a.Log(Event{Text: err.Error(), Level: Failed})
	}
}

// say logs an event that changes the status of the host.
func (a *agent) say(e Event) {
	a.Log(e)
	a.state.Untold = true
}

func (a *agent) tell(ctx context.Context) {
	a.told = time.Now()
	err := a.PassOn(ctx)
	if err != nil && ctx.Err() == nil {
		a.Log(Event{Text: "the change notification failed: " + err.Error(), Level: Failed})
	}
	a.state.Untold = err != nil
	a.remember()
}

func (a *agent) close() {
	if a.host != nil {
		a.host.Close()
		a.host = nil
	}
}
