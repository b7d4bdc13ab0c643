package systemd

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/lazy"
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

// ReloadRejected returns the evidence that a service has not taken up a reload that began at since, or "". logged reports whether the
// service wrote an error; otherwise it may still be loading.
func ReloadRejected(ctx context.Context, mainPID uint32, since time.Time) (evidence string, logged bool) {
	pid := fmt.Sprint(mainPID)
	if !strings.HasPrefix(processTitle("/proc/"+pid), "nginx: master process") {
		stamp := func(t time.Time) string { return fmt.Sprintf("@%d.%06d", t.Unix(), t.Nanosecond()/1000) }
		messages := process.Ask(ctx, journalTime, "journalctl", "--quiet", "--no-pager", "--output=cat",
			"--since="+stamp(since), "--until="+stamp(since.Add(rejectionTime)), "_PID="+pid)
		if phrase := reloadFailed().FindString(messages); phrase != "" {
			return fmt.Sprintf("it logged %q", phrase), true
		}
		return "", false
	}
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

// processTitle returns the command line of the process with a directory in /proc, or "" if it has ended.
func processTitle(dir string) string {
	title, _ := os.ReadFile(dir + "/cmdline")
	return strings.TrimRight(string(title), "\x00 ")
}

// hasWorkerFrom reports whether an nginx master has a worker that started before a time and is not shutting down.
func hasWorkerFrom(master string, before time.Time) bool {
	booted, ok := bootTime()
	if !ok {
		return false
	}
	limit := before.Sub(booted) - 2*tick
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		if processTitle(dir) != "nginx: worker process" {
			continue
		}
		if parent, started, ok := processOrigin(dir); ok && parent == master && started < limit {
			return true
		}
	}
	return false
}

// errorLog returns the name of the file that is a process's standard error, and its end if it was written to since a time.
func errorLog(pid string, since time.Time) (name, tail string) {
	const length = 4096
	fd := "/proc/" + pid + "/fd/2"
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

// lastAcceptedReload returns when the last reload began, or zero if that is unknown or the service rejected it.
func (u *Units) lastAcceptedReload(ctx context.Context, p Properties) int64 {
	began := u.Reloaded(ctx, p.ID)
	if began != 0 && p.MainPID != 0 && u.Rejected != nil {
		// systemd logs the beginning after it has started the reload command, so a new worker can be slightly older.
		if evidence, _ := u.Rejected(ctx, p.MainPID, time.Unix(0, began).Add(-100*time.Millisecond)); evidence != "" {
			return 0
		}
	}
	return began
}

// awaitReload returns an error if the service does not take up the job's reload.
func (w *Writer) awaitReload(ctx context.Context, j *job, p Properties) error {
	const step = 250 * time.Millisecond
	for spent := time.Duration(0); p.MainPID != 0 && w.units.Rejected != nil; spent += step {
		evidence, logged := w.units.Rejected(ctx, p.MainPID, j.queued)
		if evidence == "" {
			break
		}
		if logged && time.Since(j.queued) >= rejectionTime || spent >= slowReload || ctx.Err() != nil {
			return fault.New(fault.Failed, "%s rejected the reload and runs with its old configuration: %s", j.Name, evidence)
		}
		w.sleep(ctx, step)
	}
	return nil
}
