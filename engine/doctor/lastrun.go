package doctor

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"sync"

	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/initroot"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/tool"
)

// This file tells quickly whether the last run of a timer's job has failed.

// exited is the ExecMainCode of a process that no signal has ended.
const exited = 1

// lastRun is a timer with its job.
type lastRun struct {
	timer, job sdbus.Properties
	// failure is the result of the job's last finished run, or "" after a success.
	failure string
}

// FailedJob returns the service of a timer if its last finished run has failed, and else "".
func FailedJob(ctx context.Context, timer string) (string, error) {
	last, err := lastRunOf(ctx, timer)
	if err != nil || last.failure == "" {
		return "", err
	}
	return last.job.ID, nil
}

// FailedJobs finds the active timers whose last finished run has failed. It omits the job that this
// process belongs to, which might otherwise fail for its own last run for ever.
func FailedJobs(ctx context.Context, timers []string) []Finding {
	own := os.Getenv("INVOCATION_ID")
	found := make([][]Finding, len(timers))
	var wait sync.WaitGroup
	for i, name := range timers {
		if isOfGyrumOrLogin(name) {
			continue
		}

		wait.Go(func() {
			last, err := lastRunOf(ctx, name)
			isOwn := own != "" && last.job.Invocation == own
			switch {
			case err != nil:
				found[i] = unanswered(name, "the job of "+name+" works", err, "systemctl status "+tool.ShellQuote(name))
			case last.failure != "" && last.timer.ActiveState == "active" && !isOwn:
				found[i] = []Finding{failedJob(last.job.ID, last.failure)}
			}
		})
	}

	wait.Wait()
	return slices.Concat(found...)
}

func failedJob(name, failure string) Finding {
	return Finding{Kind: verdict.Failed, Subject: name,
		Next: "journalctl -u " + tool.ShellQuote(name),
		What: fmt.Sprintf("%s has failed (%s): no run has succeeded since", name, failure)}
}

// lastRunOf does not read the journal for a job that systemd has seen succeed. Without systemd, no
// job has failed.
func lastRunOf(ctx context.Context, timer string) (last lastRun, err error) {
	if initroot.Check() != nil {
		return last, nil
	}

	ctx, cancel := context.WithTimeout(ctx, toolTime)
	defer cancel()
	bus := &sdbus.Client{}
	defer bus.Close()

	last.timer, err = bus.Properties(ctx, timer)
	if err != nil || len(last.timer.Triggers) == 0 {
		return last, err
	}
	job, err := bus.Properties(ctx, last.timer.Triggers[0])
	if err != nil {
		return last, err
	}
	last.job = job

	hasSucceeded := job.ActiveState == "inactive" && job.ExecMainCode == exited && job.ExecMainStatus == 0
	switch {
	case job.ActiveState == "failed":
		last.failure = cmp.Or(job.Result, job.ActiveState)
		return last, nil
	case hasSucceeded || !mayHideFailure(job):
		return last, nil
	}

	runs, err := runsOf(ctx, job)
	last.failure = lastFailure(runs)
	return last, err
}

// runsOf returns the latest runs of a job.
func runsOf(ctx context.Context, job sdbus.Properties) (verdict.History, error) {
	if job.InactiveExit == 0 {
		return unitlog.Earlier(ctx, job.ID)
	}

	histories, err := unitlog.Histories(ctx, job.ID)
	return histories[job.ID], err
}
