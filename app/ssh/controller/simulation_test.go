package controller_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/seed"
)

// accident is what goes wrong at one point of a rollout.
type accident string

const (
	cutOnce        accident = "the connection is cut"
	cutForLong     accident = "the host leaves the network"
	killController accident = "the controller is killed"
	interrupt      accident = "the controller is interrupted"
	killHost       accident = "the host is killed"
	failStep       accident = "the step fails"
	failRequest    accident = "the request fails on the host"
	pauseHost      accident = "somebody pauses the host"
	rejectChange   accident = "somebody rejects the change"
)

// accidentsAt returns those that can happen at a point. A controller does not notice what happens to it during a host's steps.
// Writes fail only on the first host, since they are many and the second host has no successor to endanger.
func accidentsAt(host, point string) []accident {
	atCall := []accident{cutOnce, cutForLong, killController, interrupt, killHost}
	switch {
	case strings.HasPrefix(point, "write") && host != "a":
		return nil
	case strings.HasPrefix(point, "write") || point == "trial of sshd":
		return []accident{failStep}
	case strings.HasPrefix(point, "timer") || strings.HasSuffix(point, "an action"):
		return []accident{killHost, failStep}
	case point == "before confirm":
		return append(atCall, failRequest, pauseHost, rejectChange)
	case strings.HasPrefix(point, "before"):
		return append(atCall, failRequest, pauseHost)
	}
	return atCall
}

// scene is one rollout with one accident, and the commands that follow it.
type scene struct {
	story string
	// draw is the seed of the differences between the hosts.
	draw uint64
	// point names the accident's place, and passed counts the points before it.
	point    string
	passed   int
	accident accident
	// delay precedes the first repeat, which a colleague may run.
	delay       time.Duration
	byColleague bool
	detour      detour
	// isAbandoned is set if the repeat soon finds a whole change that nobody has confirmed.
	isAbandoned bool
	// isSplit is set if a crash may separate a file from the command that loads it.
	isSplit bool
}

// TestSimulatedRollouts interrupts rollouts, and then repeats the command as its user would. The seed chooses scenes in which each
// point, each accident and each detour occurs. Under -short, it chooses a story of each kind, and leaves out most points.
// everyscene_test.go plays each accident at each point of each story.
func TestSimulatedRollouts(t *testing.T) {
	changetest.NeedRoot(t)
	random := seed.Rand(t)
	names := storyNames()
	choose := sample
	if testing.Short() {
		names = storyOfEachKind(random)
		choose = shortSample
	}
	synctest.Test(t, func(t *testing.T) {
		plugins := changetest.Plugins(t)
		all := allScenes(t, plugins, random, names)
		random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		chosen := choose(all)
		for _, s := range chosen {
			s.play(newFleet(t, plugins))
		}
		t.Logf("played %d of %d scenes", len(chosen), len(all))
	})
}

func storyNames() []string { return slices.Sorted(maps.Keys(stories)) }

// storyOfEachKind returns a harmless edit, an outage, a lock-out, and a story that is no edit.
func storyOfEachKind(random *rand.Rand) (chosen []string) {
	var harmlessEdits, outages, lockouts, others []string
	for _, name := range storyNames() {
		e, isEdit := stories[name].(edit)
		switch {
		case !isEdit:
			others = append(others, name)
		case e.harm == harmless:
			harmlessEdits = append(harmlessEdits, name)
		case e.harm == locksOut:
			lockouts = append(lockouts, name)
		default:
			outages = append(outages, name)
		}
	}
	for _, kind := range [][]string{harmlessEdits, outages, lockouts, others} {
		chosen = append(chosen, kind[random.IntN(len(kind))])
	}
	return chosen
}

// shortSample returns the first scene of each accident, and further ones until each story and each detour occurs.
func shortSample(all []scene) (chosen []scene) {
	addFirst := func(matches func(scene) bool) {
		if !slices.ContainsFunc(chosen, matches) {
			chosen = append(chosen, all[slices.IndexFunc(all, matches)])
		}
	}
	for _, s := range all {
		addFirst(func(other scene) bool { return other.accident == s.accident })
	}
	for _, s := range all {
		addFirst(func(other scene) bool { return other.story == s.story })
		addFirst(func(other scene) bool { return other.detour == s.detour })
	}
	return chosen
}

// sample returns the abandoned and the split changes, and the first scene of each point, accident and detour.
func sample(all []scene) (chosen []scene) {
	seen := map[string]bool{}
	for _, s := range all {
		before := len(seen)
		seen["point "+s.point] = true
		seen[fmt.Sprint("accident ", s.accident, s.point == "before apply")] = true
		seen["detour "+string(s.detour)] = true
		if len(seen) > before || s.isAbandoned || s.isSplit {
			chosen = append(chosen, s)
		}
	}
	return chosen
}

// allScenes finds the points of each named story in a rollout without an accident, which it verifies too.
func allScenes(t *testing.T, plugins *plugin.Store, random *rand.Rand, names []string) (scenes []scene) {
	abandoned := slices.Index(storyNames(), names[0]) // tests of a few stories must not all begin with the same detour
	for _, name := range names {
		draw := random.Uint64()
		p := scene{story: name, draw: draw}.begin(newFleet(t, plugins))
		passed := 0
		p.at = func(h *fakeHost, point string) error {
			for _, a := range accidentsAt(h.Name, point) {
				s := scene{story: name, point: point, passed: passed, accident: a, delay: time.Duration(random.IntN(2)) * time.Hour}
				s.draw = draw
				s.byColleague = random.IntN(2) == 0
				s.detour = detours[random.IntN(len(detours))]
				s.isAbandoned = h.Name == "a" && a == killController && slices.Contains([]string{"after apply", "after cleanup", "after patch"}, point)
				if s.isAbandoned { // these take turns, so that each detour meets a host that has the change
					s.detour = detours[abandoned%len(detours)]
					s.delay = 0
					abandoned++
				}
				s.isSplit = h.Name == "a" && a == killHost && point == "after an action" && p.edit.file == networkSource
				if s.isSplit {
					s.detour = none
				}
				scenes = append(scenes, s)
			}
			passed++
			return nil
		}
		p.require(p.runAndVerify() == (p.edit.harm == harmless), "the exit code is wrong without an accident")
		p.awaitTimers()
		p.verifyUndo()
	}
	return scenes
}

// performance is a scene while it is played.
type performance struct {
	scene
	*fleet
	task
	// edit is zero if the story is no edit.
	edit edit
	log  strings.Builder
	// struck is the host of the accident.
	struck string
	// hasFailed keeps the consequences of a failure out of the log.
	hasFailed bool
}

func (s scene) begin(f *fleet) *performance {
	f.vary(drawVariety(rand.New(rand.NewPCG(s.draw, 0)), f.names...))
	p := &performance{scene: s, fleet: f, task: stories[s.story].begin(f)}
	p.edit, _ = stories[s.story].(edit)
	f.starting = p.verifyStart
	return p
}

func (s scene) play(f *fleet) {
	p := s.begin(f)
	passed := 0
	f.at = func(h *fakeHost, _ string) error {
		passed++
		if passed != s.passed+1 {
			return nil
		}
		return p.strike(h)
	}
	p.runAndVerify()
	f.at = nil
	// If a failed host is gone, a colleague learns of that only from the other one.
	hasControllerEnded := s.accident == killController || s.accident == interrupt
	mayHaveToldNobody := hasControllerEnded || len(f.started) == 0 || p.struck != f.started[0]
	if s.byColleague && !(p.edit.harm == locksOut && mayHaveToldNobody) {
		f.handOver()
	}
	if s.delay > 0 {
		p.awaitTimers()
	} else if s.isAbandoned {
		wait(loadTime + 2*time.Second)
	}
	p.takeDetour()
	hasConverged := p.runAndVerify()

	for _, h := range f.hosts {
		h.down = false
		if p.edit.file != changetest.AppConfig { // no apply repairs a service that the catalog does not declare
			f.must(h.Units.Set(changetest.App, true))
		}
	}
	p.awaitTimers()
	if p.edit.harm == harmless {
		p.require(hasConverged || p.runAndVerify(), "a good change does not converge")
		return
	}
	p.require(!hasConverged && !p.runAndVerify(), "a bad change has converged")
	p.awaitTimers()
	hasHeld := func(h *fakeHost) bool { return h.held[p.edit.file+" "+h.rendered("site", p.edit.content)] }
	p.require(!hasHeld(f.hosts["a"]) || !hasHeld(f.hosts["b"]), "a bad change has reached a second host")
	p.verifyUndo()

	if f.hosts["a"].admitsLogin() && f.hosts["b"].admitsLogin() {
		p.edit.content = "fixed"
		p.edit.harm = harmless
		p.task = p.edit.begin(f)
		p.require(p.runAndVerify(), "the fix does not converge")
	}
}

func (p *performance) strike(h *fakeHost) error {
	fmt.Fprintf(&p.log, "=== %s on %s\n", p.accident, h.Name)
	p.struck = h.Name
	switch p.accident {
	case killController:
		p.killController()
	case interrupt:
		p.cancel()
	case killHost:
		h.kill()
	case cutForLong:
		h.down = true
	case failRequest:
		h.failsNext = true
	case pauseHost:
		h.atConsole(change.Request{Kind: change.Pause, PauseFor: 30 * time.Minute, Reason: "lunch"}).want(drift.ExitOK)
	case rejectChange:
		p.log.WriteString(h.atConsole(change.Request{Kind: change.Confirm, Reject: true}).output)
	default:
		return errInjected
	}
	return nil
}

func (p *performance) require(holds bool, otherwise string) {
	p.t.Helper()
	if !holds && !p.hasFailed {
		p.hasFailed = true
		p.t.Errorf("%s: %+v\n%s", otherwise, p.scene, &p.log)
	}
}

// hasPassed reports whether a host has the change, works, and will stay so.
func (p *performance) hasPassed(h *fakeHost) bool {
	needsService := p.edit.file == changetest.AppConfig
	return p.edit.harm == harmless && p.isDone(h) && !h.Timer.IsRunning() && (h.Runs(changetest.App) || !needsService)
}

// verifyStart verifies, when a host is about to start, that none has failed before it.
func (p *performance) verifyStart() {
	for _, name := range p.started {
		p.require(p.hasPassed(p.hosts[name]), "a further host has started although "+name+" has not passed")
	}
}

// runAndVerify runs the obvious command, and reports whether it has exited with 0. It verifies what that promises.
func (p *performance) runAndVerify() bool {
	p.t.Helper()
	ended := p.task.run()
	fmt.Fprintf(&p.log, "=== exit code %d at %s\n%s", ended.code, time.Now().Format(time.TimeOnly), ended.output)
	if ended.code != drift.ExitOK {
		return false
	}
	for _, h := range p.hosts {
		p.require(!h.Timer.IsRunning(), "exit code 0, but "+h.Name+" will revert")
		p.require(p.hasPassed(h), "exit code 0, but "+h.Name+" lacks the change or is broken")
	}
	return true
}

// awaitTimers verifies that each change that awaits a confirmation is undone in the end, and that no other one is.
func (p *performance) awaitTimers() {
	p.t.Helper()
	wait(loadTime + 2*time.Second)
	mustStay, mustReopen := map[string]bool{}, map[string]bool{}
	for name, h := range p.hosts {
		mustStay[name] = p.isDone(h) && !h.Timer.IsRunning()
		mustReopen[name] = h.Timer.IsRunning()
	}
	wait(time.Hour)
	for name, h := range p.hosts {
		_, err := os.Stat(filepath.Join(h.StateDir, "pending.json"))
		isSettled := os.IsNotExist(err) && !h.Timer.IsRunning()
		p.require(isSettled && p.isDone(h) == mustStay[name], "a change of "+name+" is neither confirmed nor undone")
		p.require(!mustReopen[name] || h.AdmitsLogin(), "the timer of "+name+" has not ended a lock-out")
	}
}

// isHostIntact reports whether the accident has left the host its chance to finish a run and to undo it.
func (s scene) isHostIntact() bool { return s.accident != killHost && s.accident != failStep }

// verifyUndo verifies that the harm of a change has ended if the policy promises that.
func (p *performance) verifyUndo() {
	p.t.Helper()
	a, b := p.hosts["a"], p.hosts["b"]
	servicesRun := a.Runs(changetest.App) && b.Runs(changetest.App)
	switch harm := p.edit.harm; {
	case harm == locksOut && p.isHostIntact():
		p.require(a.admitsLogin() && b.admitsLogin(), "a lock-out was not undone")
		p.require(a.Content(keptFile) != "" && b.Content(keptFile) != "", "the undo has not restored a removed directory")
	case harm == isUndone && p.isHostIntact(), harm == isUndoneByController && p.accident == "":
		p.require(servicesRun, "an outage was not undone")
	case harm == stays && p.accident == "":
		p.require(!servicesRun, "an outage was undone against the policy")
	}
}
