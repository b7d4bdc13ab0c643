package unitlog

import (
	"cmp"
	"context"
	"encoding/json"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/util/tool"
)

// Journal is the log of a running system.
type Journal interface {
	// Log returns the entries of this boot that journalctl selects with the arguments.
	Log(ctx context.Context, args ...string) (string, error)
	// Sync waits until journald has stored what it has received.
	Sync(ctx context.Context) error
}

// Message is what a service, or systemd, has logged.
type Message struct {
	// Unit is the service that wrote it, or about which systemd did. It may be "".
	Unit string
	Text string
	At   time.Time
	// IsWarning is set if it has the priority of a warning, or a higher one. What a program merely prints does not.
	IsWarning bool
}

// The ids of systemd's messages about a job.
const (
	idStarting  = "7d4958e842da4a758f6c1cdc7b36dcc5"
	idStarted   = "39f53479d3a045ac8e11786248231fbf"
	idReloading = "d34d037fff1847e6ae669a370e694725"
)

const (
	// loadTime is how long after a start or a reload a message counts as its result.
	loadTime = time.Minute
	// lateRecord is how much later than a service's first message systemd's record of the job can be.
	lateRecord = time.Second
)

type sourcedEntry struct {
	entry
	ID       string `json:"MESSAGE_ID"`
	Priority string `json:"PRIORITY"`
	Writer   string `json:"_SYSTEMD_UNIT"`
	Subject  string `json:"UNIT"`
}

// query returns entries, the newest first.
func query(ctx context.Context, j Journal, args ...string) (entries []sourcedEntry, err error) {
	options := []string{"--all", "--reverse", "--output=json", "--output-fields=MESSAGE,MESSAGE_ID,PRIORITY,_PID,_SYSTEMD_UNIT,UNIT,INVOCATION_ID,_SYSTEMD_INVOCATION_ID"}
	text, err := j.Log(ctx, append(options, args...)...)
	for line := range strings.Lines(text) {
		var e sourcedEntry
		if json.Unmarshal([]byte(line), &e) == nil {
			entries = append(entries, e)
		}
	}
	return entries, err
}

// messagesOf omits what the kernel, login sessions and gyrum itself have logged.
func messagesOf(entries []sourcedEntry) (all []Message) {
	for _, e := range entries {
		unit := cmp.Or(e.Subject, e.Writer)
		isService := path.Ext(e.Writer) == ".service" && !strings.HasPrefix(unit, "gyrum")
		hasEnded := e.Writer == "" && e.PID != "" // before journald could look up its unit
		if e.PID == "1" {
			unit = e.Subject
		} else if !isService && !hasEnded {
			continue
		}
		all = append(all, Message{Unit: unit, Text: e.text(), At: time.UnixMicro(e.Time), IsWarning: e.Priority != "" && e.Priority <= "4"})
	}
	return all
}

// All returns the latest messages of all services since a time, the newest first.
func All(ctx context.Context, j Journal, since time.Time) ([]Message, error) {
	err := j.Sync(ctx)
	if err != nil {
		return nil, err
	}
	entries, err := query(ctx, j, "--lines=20000", "--since="+tool.JournalTime(since))
	return messagesOf(entries), err
}

// OfLoad returns when a unit last started or reloaded before a time, and what it logged then. began is zero if the journal does not know.
func OfLoad(ctx context.Context, j Journal, unit string, before time.Time) (began time.Time, logged []Message, err error) {
	jobs, err := query(ctx, j, "--lines=2", "--until="+tool.JournalTime(before), "_PID=1", "UNIT="+unit,
		"MESSAGE_ID="+idStarting, "MESSAGE_ID="+idStarted, "MESSAGE_ID="+idReloading)
	if err != nil || len(jobs) == 0 {
		return began, nil, err
	}
	if len(jobs) > 1 && jobs[0].ID == idStarted && jobs[1].ID == idStarting {
		jobs = jobs[1:]
	}
	began = time.UnixMicro(jobs[0].Time)
	until := began.Add(loadTime)
	if before.Before(until) {
		until = before
	}
	entries, err := query(ctx, j, "--since="+tool.JournalTime(began.Add(-lateRecord)), "--until="+tool.JournalTime(until), "_SYSTEMD_UNIT="+unit, "+", "UNIT="+unit)
	isOfAnotherRun := func(e sourcedEntry) bool {
		run := cmp.Or(e.About, e.From)
		return run != "" && jobs[0].About != "" && run != jobs[0].About
	}
	return began, messagesOf(slices.DeleteFunc(entries, isOfAnotherRun)), err
}

// OfKernel returns the messages and audit records of the kernel during a load that began at a time.
func OfKernel(ctx context.Context, j Journal, began time.Time) (logged []string, err error) {
	entries, err := query(ctx, j, "--since="+tool.JournalTime(began.Add(-lateRecord)),
		"--until="+tool.JournalTime(began.Add(loadTime)), "_TRANSPORT=kernel", "_TRANSPORT=audit")
	for _, e := range entries {
		logged = append(logged, e.text())
	}
	return logged, err
}

// Line returns a message as a report may show it. hide replaces known secrets.
func Line(text string, hide func(string) string) string {
	return strings.Join(excerpt(text, hide), " ")
}
