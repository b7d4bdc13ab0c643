package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/util/seed"
)

// report prints the results of jobs, and decides whether a run has passed.
type report struct {
	out io.Writer
	// requireAll makes it a failure if this machine cannot run a test.
	requireAll bool
	selection  selection
	// unselected describes the jobs of the selection that a landing has left out.
	unselected []string
	seed       uint64
	// progress records the jobs that pass, if the run can be resumed. resumed counts the jobs that it skips.
	progress *progress
	resumed  int
}

// begin prints what is needed to repeat a run that never reaches its summary.
func (r *report) begin(jobs int) {
	r.printResumed()
	fmt.Fprintf(r.out, "Running %d jobs with %s=%d.\n", jobs, seed.Env, r.seed)
}

func (r *report) printResumed() {
	if r.resumed > 0 {
		fmt.Fprintf(r.out, "Skipped %d jobs that have passed with the same files, seed and options. %s=0 runs them again.\n", r.resumed, resumeEnv)
	}
}

// lacking returns the tests of a job that were skipped because of this machine.
func (r *report) lacking(j *job) []test {
	isCoreCase := j.release != "" && j.isCore()
	countsOnItsRelease := isCoreCase || r.selection.tier == all // no other job of the run stands in for it
	return slices.DeleteFunc(slices.Clone(j.result.tests), func(t test) bool {
		switch {
		case t.action != "skip":
			return true
		case t.name == "TestMain":
			return false
		case j.group.raced != nil: // the group unit runs the same tests
			return true
		case r.selection.tier == quick: // any other reason may be -short
			return !strings.HasPrefix(t.reason, "needs ")
		case countsOnItsRelease && skipsItsRelease(t):
			return false
		}
		return strings.HasPrefix(t.reason, "runs on ") || strings.HasPrefix(t.reason, "runs in ") // another release, or make soak
	})
}

// skipsItsRelease reports whether a whole test was skipped because it needs another Debian release.
func skipsItsRelease(t test) bool {
	namesRelease := func(release string) bool { return t.reason == "runs on "+release+" only" }
	return !strings.Contains(t.name, "/") && slices.ContainsFunc(bothReleases, namesRelease)
}

// hasPassedCompletely reports whether the job has passed, and this machine has skipped none of its tests.
func (r *report) hasPassedCompletely(j *job) bool {
	return j.result.failure == "" && len(r.lacking(j)) == 0
}

func (r *report) failed(j *job) bool {
	return j.result.failure != "" || r.requireAll && len(r.lacking(j)) > 0
}

// finished prints the times of a job, and its output if it failed. It leaves out jobs whose tests all run elsewhere.
func (r *report) finished(j *job) {
	ran := slices.ContainsFunc(j.result.tests, func(t test) bool { return t.action != "skip" })
	switch {
	case strings.HasPrefix(j.result.failure, notRun):
	case r.failed(j):
		fmt.Fprintf(r.out, "FAIL %s  %s\n%s", times(j.result.wall, j.result.cpu), j.name, j.result.failure)
	case ran || len(j.result.tests) == 0:
		fmt.Fprintf(r.out, "ok   %s  %s\n", times(j.result.wall, j.result.cpu), j.name)
	}
}

func times(wall, cpu time.Duration) string {
	return fmt.Sprintf("%7.1f s %7.1f s CPU", wall.Seconds(), cpu.Seconds())
}

// summary prints the slowest tests, the time of each group, and what failed or was skipped. The failures come last, where a cut log
// still has them. It reports whether the run has passed.
func (r *report) summary(jobs []*job, elapsed time.Duration) bool {
	var all []test
	var order []*group
	wall, cpu, counts := map[*group]time.Duration{}, map[*group]time.Duration{}, map[string]int{}
	for _, j := range jobs {
		if !slices.Contains(order, j.group) {
			order = append(order, j.group)
		}
		wall[j.group] += j.result.wall
		cpu[j.group] += j.result.cpu
		for _, t := range j.result.tests {
			if !strings.Contains(t.name, "/") && t.action != "skip" {
				counts[t.action]++
				if !strings.Contains(j.name, t.name) {
					t.name = j.name + " " + t.name
				} else {
					t.name = j.name
				}
				all = append(all, t)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b test) int { return cmp.Compare(b.wall, a.wall) })
	fmt.Fprintln(r.out, "\n== Slowest tests")
	for _, t := range all[:min(len(all), 25)] {
		fmt.Fprintf(r.out, "%7.1f s  %s\n", t.wall.Seconds(), t.name)
	}
	fmt.Fprintln(r.out, "\n== Groups: the sum of their jobs")
	if whyNoCgroups() != nil {
		fmt.Fprintf(r.out, "The CPU times omit the services in test hosts, because jobs cannot get a cgroup: %v\n", whyNoCgroups())
	}
	for _, g := range order {
		fmt.Fprintf(r.out, "%s  %s\n", times(wall[g], cpu[g]), g.name)
	}
	fmt.Fprintln(r.out)
	for _, what := range slices.Concat(r.unselected, r.selection.otherTiers()) {
		fmt.Fprintln(r.out, "left out:", what)
	}
	failures, skips := 0, 0
	for _, j := range jobs {
		for _, t := range r.lacking(j) {
			skips++
			fmt.Fprintf(r.out, "skipped: %s %s: %s\n", j.name, t.name, t.reason)
		}
	}
	for _, j := range slices.DeleteFunc(slices.Clone(jobs), func(j *job) bool { return !r.failed(j) }) {
		failures++
		fmt.Fprintf(r.out, "FAILED: %s\n%s\n", j.name, tail(cmp.Or(j.result.failure, "GYRUM_REQUIRE_ALL allows no test to be skipped"), 3000))
	}
	r.printResumed()
	fmt.Fprintf(r.out, "%d of %d jobs passed in %v with %s=%d.\n", len(jobs)-failures, len(jobs), elapsed.Round(time.Second), seed.Env, r.seed)
	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", counts["pass"], max(counts["fail"], failures), skips)
	return failures == 0
}

func tail(text string, n int) string {
	return strings.TrimSpace(text[max(0, len(text)-n):])
}
