package systemd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

// Most reloads only send a signal, so systemd reports success even if the service then rejects the new configuration.

const (
	// rejectionTime is how long after a reload an error counts as its result. nginx retries a bind for 2.5 seconds.
	rejectionTime = 5 * time.Second
	// slowReload is how long a service that logs no error may take to load its configuration.
	slowReload = time.Minute
)

var (
	reloadFailed = lazy.Regexp(`(?i)\b(reload(ing)?( config(uration)?)? failed|(failed|unable) to reload|error reloading|loading failure!)`)
	bindFailed   = lazy.Regexp(`bind\(\) to \S+ failed \(\d+: [\w ]+\)`)
)

// ReloadEvidence returns the evidence that a service has not taken up a reload that began at since,
// or "". logged reports whether the service wrote an error; otherwise it may still be loading. The
// error means that the journal does not answer.
func ReloadEvidence(ctx context.Context, mainPID uint32, since time.Time) (evidence string, logged bool, err error) {
	pid := fmt.Sprint(mainPID)
	if isNginx(pid) {
		evidence, logged = nginxEvidence(pid, since)
		return evidence, logged, nil
	}
	messages, err := tool.Journal(ctx, "--output=cat", "--since="+tool.JournalTime(since), "--until="+tool.JournalTime(since.Add(rejectionTime)), "_PID="+pid)
	if err != nil {
		return "", false, err
	}
	phrase := reloadFailed().FindString(messages)
	if phrase == "" {
		return "", false, nil
	}
	return fmt.Sprintf("it logged %q", phrase), true, nil
}

// nginxEvidence is ReloadEvidence for the master process of nginx.
func nginxEvidence(pid string, since time.Time) (evidence string, logged bool) {
	if !hasWorkerFrom(pid, since) {
		return "", false
	}
	// nginx logs to a file. Other messages there can quote the configuration, and so a secret.
	name, tail := errorLog(pid, since)
	if found := bindFailed().FindAllString(tail, -1); found != nil {
		return found[len(found)-1] + "; see " + name, true
	}
	return "its old worker processes still serve requests; see " + name, strings.Contains(tail, "[emerg]")
}

// refusal returns what the master has logged against a reload that began at since, as
// ReloadEvidence does.
func (r *nginxReload) refusal(since time.Time) (evidence string, logged bool) {
	const longest = 16 << 20
	if r.master == "" || errorLogSize(r.master) <= r.logged {
		return "", false
	}
	f, err := os.Open(errorLogOf(r.master))
	if err != nil {
		return "", false
	}
	defer f.Close()

	text, _ := io.ReadAll(io.NewSectionReader(f, r.logged, longest))
	name, _ := errorLog(r.master, since)
	lastBind := ""
	for line := range strings.Lines(string(text)) {
		if !strings.Contains(line, "[emerg] "+r.master+"#") {
			continue
		}

		// nginx tries a bind again, and logs another line when it gives up.
		bind := bindFailed().FindString(line)
		isRetried := strings.Contains(bind, fmt.Sprintf("(%d:", syscall.EADDRINUSE))
		lastBind = cmp.Or(bind, lastBind)
		if !isRetried {
			return cmp.Or(lastBind, "it logged an error") + "; see " + name, true
		}
	}
	if lastBind != "" && time.Since(since) < rejectionTime {
		return lastBind + "; see " + name, false
	}
	return "", false
}

// errorLogOf returns the path of a process's standard error.
func errorLogOf(pid string) string { return procDir + "/" + pid + "/fd/2" }

// errorLogSize returns the size of that file, or zero if it is no regular one.
func errorLogSize(pid string) int64 {
	info, err := os.Stat(errorLogOf(pid))
	if err != nil || !info.Mode().IsRegular() {
		return 0
	}
	return info.Size()
}

// processTitle returns the command line of the process with a directory in /proc, or "" if it has ended.
func processTitle(dir string) string {
	title, _ := os.ReadFile(dir + "/cmdline")
	return strings.TrimRight(string(title), "\x00 ")
}

// hasWorkerFrom reports whether an nginx master has a worker that started before a time and is not shutting down.
func hasWorkerFrom(master string, before time.Time) bool {
	booted, ok := sdbus.BootTime()
	if !ok {
		return false
	}
	limit := before.Sub(booted) - 2*tick
	return slices.ContainsFunc(workersOf(master).serving, func(w nginxWorker) bool { return w.started < limit })
}

// errorLog returns the name of the file that is a process's standard error, and its end if it was written to since a time.
func errorLog(pid string, since time.Time) (name, tail string) {
	const length = 4096
	fd := errorLogOf(pid)
	info, err := os.Stat(fd)
	if err != nil || !info.Mode().IsRegular() {
		return "its error log", ""
	}
	name, _ = os.Readlink(fd)
	f, err := os.Open(fd)
	if err != nil {
		return name, ""
	}
	defer f.Close()
	if info.ModTime().Before(since) {
		return name, ""
	}
	end, _ := io.ReadAll(io.NewSectionReader(f, max(0, info.Size()-length), length))
	return name, string(end)
}

// reloadEvidence asks the function that the configuration has for it. There is no evidence without one, or without a main process.
func (u *Units) reloadEvidence(ctx context.Context, p sdbus.Properties, since time.Time) (evidence string, logged bool, err error) {
	if p.MainPID == 0 || u.Evidence == nil {
		return "", false, nil
	}
	return u.Evidence(ctx, p.MainPID, since)
}

// lastAcceptedReload returns when the last reload began, or zero if that is unknown or the service may have rejected it.
func (u *Units) lastAcceptedReload(ctx context.Context, p sdbus.Properties) int64 {
	began := u.Reloaded(ctx, p.ID)
	if began == 0 {
		return 0
	}
	// systemd logs the beginning after it has started the reload command, so a new worker can be slightly older.
	evidence, _, err := u.reloadEvidence(ctx, p, time.Unix(0, began).Add(-100*time.Millisecond))
	if err != nil || evidence != "" {
		return 0
	}
	return began
}

// awaitReload returns an error if the service does not take up the job's reload, or if that is unknown.
func (w *Writer) awaitReload(ctx context.Context, j *job, p sdbus.Properties) error {
	const step = 250 * time.Millisecond
	for spent := time.Duration(0); ; spent += step {
		evidence, logged, err := w.units.reloadEvidence(ctx, p, j.queued)
		if err != nil {
			return fault.New(fault.CodeOf(err), "%s was reloaded, but it is unknown whether it accepted its configuration: %w", j.Name, err)
		}
		if evidence == "" { // the old workers may only have crashed
			evidence, logged = j.nginx.refusal(j.queued)
		}
		if evidence == "" && j.nginx.hasLostWorkers() {
			return lostWorkersError(j, p)
		}
		if evidence == "" {
			return nil
		}
		if logged && time.Since(j.queued) >= rejectionTime || spent >= slowReload || ctx.Err() != nil {
			w.noteRejection(j, p)
			return fault.New(fault.Failed, "%s rejected the reload and runs with its old configuration: %s", j.Name, evidence)
		}
		w.sleep(ctx, step)
	}
}

func lostWorkersError(j *job, p sdbus.Properties) error {
	name, _ := errorLog(fmt.Sprint(p.MainPID), j.queued)
	return fault.New(fault.Failed, "%s serves nothing, because its new worker processes have exited; see %s",
		j.Name, name)
}

// rejected replaces the digest of an input that nginx has refused to load. Later, workers that have
// crashed and were replaced look like a reload, so only a restart or a watched reload ends this.
const rejected = "rejected"

// noteRejection keeps a reload of nginx due.
func (w *Writer) noteRejection(j *job, p sdbus.Properties) {
	if j.nginx.master == "" {
		return
	}

	inputs := slices.Clone(j.was.inputs)
	for i := range inputs {
		inputs[i].Digest = rejected
	}
	wasInput := func(in Input) bool { return slices.Contains(j.was.Inputs, in.Name) }
	w.units.noteRead(j.Name, p.Invocation, inputs, wasInput)
}
