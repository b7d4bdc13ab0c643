// Command testrun runs groups of tests and checks from one queue, and prints their times. scripts/test installs what they need and
// calls it in the root of the repository:
//
//	testrun [-match REGEXP] [-stress N] [-measure] [-list] TIER | GROUP...
//
// The tier quick is make test, ci is .ci/run, all is make test-all, and deep is make test-deep. groups.go lists the groups and their
// tiers. The tier ci is a landing, which runs only some of its jobs: see landing.go. Any other run can be resumed: see resume.go.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"runtime"
	"slices"
	"syscall"
	"time"

	"gyrum.ai/internal/util/seed"
)

type options struct {
	names   []string
	match   *regexp.Regexp
	stress  int
	measure bool
	list    bool
	plan    plan
	out     io.Writer
}

func main() {
	o := options{out: os.Stdout}
	flag.Func("match", "run only the jobs whose name matches this `regexp`", func(text string) (err error) {
		o.match, err = regexp.Compile(text)
		return err
	})
	flag.IntVar(&o.stress, "stress", 0, "run each job this `number` of times, each with another seed, on a saturated CPU")
	flag.StringVar(&o.plan.fuzzTime, "fuzztime", "2000x", "run each fuzz target for this `duration` or number of inputs")
	flag.BoolVar(&o.measure, "measure", false, "write the times of the jobs that pass to "+costsFile+", and give new jobs a share")
	flag.BoolVar(&o.list, "list", false, "print the jobs and what is left out, and run nothing")
	flag.StringVar(&o.plan.noHosts, "no-hosts", "", "skip the tests on real hosts for this `reason`")
	flag.StringVar(&o.plan.noRace, "no-race", "", "skip the race detector for this `reason`")
	flag.Parse()
	o.names = flag.Args()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, o)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "testrun:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) error {
	start := time.Now()
	runSeed, err := seed.Parse(os.Getenv(seed.Env))
	if err != nil {
		return err
	}
	recorded, err := readCosts()
	if err != nil {
		return err
	}
	p := o.plan
	p.seed = runSeed
	p.selection, err = selectGroups(o.names)
	if err != nil {
		return err
	}
	if o.measure {
		err = checkMeasurable(o, p.tier)
		if err != nil {
			return err
		}
	}
	p.uncached = o.stress > 0 || o.measure
	p.cache, err = os.UserCacheDir()
	if err != nil {
		return err
	}
	p.work, err = os.MkdirTemp("", "gyrum-tests-")
	if err != nil {
		return err
	}
	defer remove(p.work)
	packages, err := listPackages(ctx)
	if err != nil {
		return err
	}
	r := &report{out: o.out, selection: p.selection, seed: runSeed, requireAll: os.Getenv("GYRUM_REQUIRE_ALL") == "1"}
	if p.tier == ci { // a changed test may be in any group
		p.groups = groups
	}
	if err := errors.Join(os.Chmod(p.work, 0o755), p.build(packages)); err != nil {
		return err
	}
	isWanted := func(j *job) bool { return o.match == nil || o.match.MatchString(j.name) }
	if p.tier == quick && o.match == nil {
		p.batchSmallPackages(recorded)
	}
	jobs := p.jobs
	if p.tier == ci {
		l, err := newLanding(ctx, recorded, packages)
		if err != nil {
			return err
		}
		l.describe(o.out, jobs)
		r.unselected = l.leftOut(jobs)
		jobs = withPreparations(jobs, l.runs)
	}
	jobs = withPreparations(jobs, isWanted)
	if len(jobs) == 0 {
		return errors.New("no job matches")
	}
	if o.list {
		for _, j := range jobs {
			fmt.Fprintln(o.out, j.name)
		}
		for _, what := range p.leftOut() {
			fmt.Fprintln(o.out, "left out:", what)
		}
		return nil
	}

	if o.mayResume(p.tier) {
		jobs = r.resume(ctx, p, jobs)
	}

	finished := func(j *job) {
		r.finished(j)
		r.remember(ctx, j)
	}
	cores := runtime.GOMAXPROCS(0)
	q := queue{min: cores, max: 4 * cores, idle: idleMeter(), interval: 500 * time.Millisecond, execute: execute, finished: finished}
	if o.stress > 0 {
		jobs = repeated(jobs, o.stress, runSeed)
		q.min = q.max
	}
	r.begin(len(jobs))
	q.run(ctx, jobs, recorded.wallTimes())

	if o.measure {
		err = writeCosts(recorded, packages, filter(jobs, r.hasPassedCompletely))
		if err != nil {
			return err
		}
	}
	if !r.summary(jobs, time.Since(start)) {
		return errors.New("the run failed")
	}
	return nil
}

func filter(jobs []*job, keep func(*job) bool) []*job {
	return slices.DeleteFunc(slices.Clone(jobs), func(j *job) bool { return !keep(j) })
}

// withPreparations returns the wanted jobs and those that they need. A job must come after those it needs.
func withPreparations(jobs []*job, isWanted func(*job) bool) []*job {
	kept := map[*job]bool{}
	for _, j := range slices.Backward(jobs) {
		if kept[j] || isWanted(j) {
			kept[j] = true
			for _, needed := range j.after {
				kept[needed] = true
			}
		}
	}
	return filter(jobs, func(j *job) bool { return kept[j] })
}

// remove deletes the work directory, in which root may have prepared fixtures.
func remove(dir string) {
	if os.RemoveAll(dir) != nil {
		if out, err := exec.Command("scripts/as-root", "rm", "-rf", "--", dir).CombinedOutput(); err != nil {
			fmt.Fprintf(os.Stderr, "testrun: cannot remove %s: %v: %s", dir, err, out)
		}
	}
}
