package doctor

import (
	"context"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/initroot"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/tool"
)

const (
	// stalled is the kind of a job that does not do its work, although it has not failed.
	stalled verdict.Kind = "job"
	// noticeDir has a file with the name of a timer while its job waits for a person. The first line is the reason, and the second the
	// command that helps.
	noticeDir = "/var/lib/job-notices"
	maxNotice = 4096
	// longestJob is the time after which a job without a time limit counts as hanging.
	longestJob = 24 * time.Hour
)

// jobs finds the jobs of declared timers that do not work, and that neither a failed unit nor a stopped timer shows.
func jobs(ctx context.Context, m Machine) (found []Finding) {
	if initroot.Check() != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, toolTime)
	defer cancel()
	bus := &sdbus.Client{}
	defer bus.Close()
	var forgotten []string
	for _, name := range slices.Sorted(maps.Keys(m.Started)) {
		if path.Ext(name) != ".timer" || isOfGyrumOrLogin(name) {
			continue
		}
		found = append(found, notice(name)...)
		timer, err := bus.Properties(ctx, name)
		if err != nil {
			next := "systemctl status " + tool.ShellQuote(name)
			return append(found, unanswered(name, "the job of "+name+" works", err, next)...)
		}
		if timer.ActiveState == "active" && slices.Contains(m.Enabled, name) {
			found = append(found, disabled(ctx, bus, name)...)
		}
		for _, service := range timer.Triggers {
			job, err := bus.Properties(ctx, service)
			if err != nil {
				next := "systemctl status " + tool.ShellQuote(service)
				return append(found, unanswered(service, service+" works", err, next)...)
			}
			found = append(found, hanging(job, m.Now)...)
			if mayHideFailure(job) {
				forgotten = append(forgotten, job.ID)
			}
		}
	}
	return append(found, failedEarlier(ctx, forgotten)...)
}

// mayHideFailure reports whether only the journal knows the last result of a job. systemd forgets a
// failure at the next start, at a reboot, and with reset-failed.
func mayHideFailure(job sdbus.Properties) bool {
	isStarting := job.ActiveState == "activating" && job.SubState == "start"
	return job.LoadState == "loaded" && (job.ActiveState == "inactive" || isStarting)
}

// disabled finds a timer that runs only until the next reboot.
func disabled(ctx context.Context, bus *sdbus.Client, timer string) []Finding {
	state, err := bus.FileState(ctx, timer)
	if err != nil {
		return unanswered(timer, timer+" is enabled", err, "systemctl is-enabled "+tool.ShellQuote(timer))
	}
	if state != "disabled" {
		return nil
	}
	return []Finding{{Kind: stalled, Subject: timer, Aspect: "disabled",
		What: timer + " is disabled, so its job will not run after a reboot",
		Next: "systemctl enable " + tool.ShellQuote(timer)}}
}

// notice returns what a timer's job has left for a person.
func notice(timer string) []Finding {
	file := path.Join(noticeDir, timer)
	tree := files.Tree{FS: fsys.System("/"), Self: uint32(os.Geteuid())}
	exists, _, err := tree.Exists(file)
	if err == nil && !exists {
		return nil
	}
	raw, err := tree.Read(file, maxNotice)
	if err != nil {
		return unanswered(timer, "the job of "+timer+" works", err, "cat "+tool.ShellQuote(file))
	}
	reason, next, _ := strings.Cut(strings.TrimSpace(string(raw)), "\n")
	next, _, _ = strings.Cut(next, "\n")
	if next == "" {
		next = "systemctl status " + tool.ShellQuote(timer)
	}
	return []Finding{{Kind: stalled, Subject: timer, Aspect: "notice", What: "the job of " + timer + " waits for you: " + reason, Next: next}}
}

// hanging finds a job that keeps its timer from starting it again. One with a time limit fails instead.
func hanging(job sdbus.Properties, now time.Time) []Finding {
	isUnlimited := job.Type == "oneshot" && job.StartTimeout == 0
	if job.ActiveState != "activating" || !isUnlimited || now.Sub(time.Unix(0, job.InactiveExit)) < longestJob {
		return nil
	}
	return []Finding{{Kind: stalled, Subject: job.ID, Aspect: "hanging",
		Next: "systemctl status " + tool.ShellQuote(job.ID),
		What: job.ID + " has been running for more than a day: if that is intended, give it a TimeoutStartSec="}}
}

// failedEarlier finds the jobs whose last finished run has failed, according to the journal.
func failedEarlier(ctx context.Context, names []string) (found []Finding) {
	if len(names) == 0 {
		return nil
	}
	histories, err := unitlog.Histories(ctx, names...)
	if err != nil {
		return unanswered("journal", "the last runs of jobs have succeeded", err, "journalctl --verify")
	}
	for _, name := range names {
		if failure := lastFailure(histories[name]); failure != "" {
			found = append(found, failedJob(name, failure))
		}
	}
	return found
}

// lastFailure returns the result of the last finished run, or "" after a success. It passes over the runs that a signal has ended,
// as a shutdown does.
func lastFailure(runs verdict.History) string {
	for _, run := range slices.Backward(runs) {
		if !run.End.IsZero() && run.Failure != "signal" {
			return run.Failure
		}
	}
	return ""
}
