package main

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// job is one entry of the queue: a check, the tests of a package, one test on real hosts, or a preparation for those.
type job struct {
	name    string
	group   *group
	after   []*job // must pass first
	command command
	// dir is the directory of the package whose tests the job runs, and tests are their names. Other jobs have neither.
	dir   string
	tests []string
	// release is the Debian release on which its tests boot hosts, if they do. make test-all leaves the job to make test-deep if
	// isOnOtherRelease is set.
	release          string
	isOnOtherRelease bool
	// subtests are the full names of the cases to which the job is limited. Each of them must run.
	subtests []string
	// unable is the reason why this machine cannot run the job, which then has no command.
	unable string

	result result
	state  state
}

type state int

const (
	waiting state = iota
	running
	done
)

// result is the outcome of a job.
type result struct {
	wall, cpu time.Duration
	tests     []test
	// failure is the output that explains why the job failed. It is empty if the job passed.
	failure string
}

// queue runs jobs, the longest first. Test hosts often wait, so it starts more jobs than there are cores, but only while CPU time is unused.
type queue struct {
	min, max int // jobs at a time
	// idle reports whether CPU time was unused since its last call.
	idle     func() bool
	interval time.Duration
	execute  func(context.Context, *job) result
	finished func(*job)
}

// run returns when all jobs are done. A job fails without running if a job that it needs has failed, or if ctx has ended.
func (q queue) run(ctx context.Context, jobs []*job, times map[string]time.Duration) {
	jobs = longestFirst(jobs, times)
	ended := make(chan *job)
	tick := time.NewTicker(q.interval)
	defer tick.Stop()
	active, spare := 0, false
	for {
		for active < q.min || spare && active < q.max {
			i := slices.IndexFunc(jobs, (*job).ready)
			if i < 0 {
				break
			}
			j := jobs[i]
			j.state, active, spare = running, active+1, false
			go func() {
				j.result = j.attempt(ctx, q.execute)
				ended <- j
			}()
		}
		if active == 0 {
			return
		}
		select {
		case j := <-ended:
			j.state, active = done, active-1
			q.finished(j)
		case <-tick.C:
			spare = q.idle()
		}
	}
}

func (j *job) ready() bool {
	return j.state == waiting && !slices.ContainsFunc(j.after, func(other *job) bool { return other.state != done })
}

func (j *job) attempt(ctx context.Context, execute func(context.Context, *job) result) result {
	if ctx.Err() != nil {
		return result{failure: notRun + "interrupted"}
	}
	for _, other := range j.after {
		if other.result.failure != "" {
			return result{failure: notRun + other.name + " failed"}
		}
	}
	return execute(ctx, j)
}

// notRun begins the failure of a job that was never started.
const notRun = "not run: "

// usualTime is assumed for a job without a recorded time.
const usualTime = 15 * time.Second

// longestFirst sorts jobs by their own time plus that of the longest chain of jobs that wait for them. A job must come after those it needs.
func longestFirst(jobs []*job, times map[string]time.Duration) []*job {
	chain := map[*job]time.Duration{}
	for _, j := range slices.Backward(jobs) {
		chain[j] += cmp.Or(times[j.name], usualTime)
		for _, needed := range j.after {
			chain[needed] = max(chain[needed], chain[j])
		}
	}
	return slices.SortedStableFunc(slices.Values(jobs), func(a, b *job) int { return cmp.Compare(chain[b], chain[a]) })
}

// idleMeter returns a function for queue.idle. Without /proc/stat it always reports false.
func idleMeter() func() bool {
	last := 0
	return func() bool {
		raw, _ := os.ReadFile("/proc/stat")
		fields := strings.Fields(string(raw))
		if len(fields) < 6 {
			return false
		}
		idle, _ := strconv.Atoi(fields[4])
		iowait, _ := strconv.Atoi(fields[5])
		unused := idle + iowait - last
		last = idle + iowait
		return unused > 2 // in hundredths of a second
	}
}
