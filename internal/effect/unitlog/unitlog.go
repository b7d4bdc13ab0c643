// Package unitlog finds in the system journal why a unit failed, in the words of its own program. Where the journal does not answer, the
// only line of an excerpt says so.
package unitlog

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/manifest/validate"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

const (
	maxLines  = 5
	maxLength = 400 // of a line, in characters
)

var (
	errorWord = lazy.Regexp(`(?i)error|fatal|panic:|emerg|exception|failed|cannot|denied|invalid`)
	colour    = lazy.Regexp("\x1b\\[[0-9;]*m")
)

// Last returns the last lines of a unit's most recent failure in this boot. They are systemd's only if the unit logged nothing itself.
// hide replaces known secrets and may be nil.
func Last(ctx context.Context, unit string, hide func(string) string) []string {
	journal, err := read(ctx, unit)
	if err != nil {
		return unreadable(err)
	}
	own, manager := messages(journal, 0)
	return excerpt(cmp.Or(own, manager), hide)
}

// Since returns the last lines that a unit itself logged after a time, once journald has stored them.
func Since(ctx context.Context, unit string, since time.Time, hide func(string) string) []string {
	err := tool.SyncJournal(ctx)
	if err != nil {
		return unreadable(err)
	}
	journal, err := read(ctx, unit)
	if err != nil {
		return unreadable(err)
	}
	own, _ := messages(journal, since.UnixMicro())
	return excerpt(own, hide)
}

// Latest returns the last lines that a unit itself logged, whether or not it has failed before.
func Latest(ctx context.Context, unit string, hide func(string) string) []string {
	journal, err := read(ctx, unit)
	if err != nil {
		return unreadable(err)
	}
	var lines []string
	invocation := ""
	for line := range strings.Lines(journal) {
		var e entry
		if json.Unmarshal([]byte(line), &e) != nil || e.PID == "1" {
			continue
		}
		if invocation = cmp.Or(invocation, e.From); e.From == invocation {
			lines = append(lines, e.text())
		}
	}
	slices.Reverse(lines)
	return excerpt(strings.Join(lines, "\n"), hide)
}

// Excerpt returns the last lines of another log, or the error with which reading it has failed.
func Excerpt(log string, err error, hide func(string) string) []string {
	if err != nil {
		return unreadable(err)
	}
	return excerpt(colour().ReplaceAllString(log, ""), hide)
}

func unreadable(err error) []string { return []string{"its log cannot be read: " + err.Error()} }

// read returns entries as JSON lines, newest first. UNIT= also finds the error of a process that could not execute its program.
func read(ctx context.Context, unit string) (string, error) {
	argv := []string{"--all", "--reverse", "--lines=300", "--output=json",
		"--output-fields=MESSAGE,_PID,UNIT_RESULT,INVOCATION_ID,_SYSTEMD_INVOCATION_ID", "_SYSTEMD_UNIT=" + unit, "+", "UNIT=" + unit, "_UID=0"}
	entries, err := tool.Journal(ctx, append(argv, "--boot")...)
	if entries != "" || tool.FailureOf(err) == tool.TimedOut {
		return entries, err
	}
	return tool.Journal(ctx, argv...) // in a container, a sandboxed service can see another boot ID than journald
}

type entry struct {
	Time    int64           `json:"__REALTIME_TIMESTAMP,string"`
	Message json.RawMessage `json:"MESSAGE"`
	PID     string          `json:"_PID"`
	Result  string          `json:"UNIT_RESULT"`
	// About is the invocation that systemd writes about, and From the one that wrote the entry.
	About string `json:"INVOCATION_ID"`
	From  string `json:"_SYSTEMD_INVOCATION_ID"`
}

// text returns the message. journalctl prints one with control characters as an array of bytes.
func (e entry) text() string {
	var text string
	if json.Unmarshal(e.Message, &text) != nil {
		var raw []byte
		_ = json.Unmarshal(e.Message, &raw) // any other form is not text
		text = string(raw)
	}
	return colour().ReplaceAllString(text, "")
}

// messages returns the unit's own messages and systemd's since a time in microseconds, oldest first. It prefers those of the invocation that
// failed last: in a crash loop, the current one has yet to reach the error.
func messages(journal string, since int64) (own, manager string) {
	var entries []entry
	failed := ""
	for line := range strings.Lines(journal) {
		var e entry
		if json.Unmarshal([]byte(line), &e) != nil || e.Time < since {
			continue
		}
		if entries = append(entries, e); failed == "" && e.Result != "" {
			failed = e.About
		}
	}
	var all, ofFailure, systemd []string
	invocation := ""
	for _, e := range slices.Backward(entries) {
		// A line that journald stores after the unit has ended names no invocation.
		invocation = cmp.Or(e.About, e.From, invocation)
		if e.PID == "1" {
			systemd = append(systemd, e.text())
			continue
		}
		all = append(all, e.text())
		if failed != "" && invocation == failed {
			ofFailure = append(ofFailure, e.text())
		}
	}
	return cmp.Or(strings.Join(ofFailure, "\n"), strings.Join(all, "\n")), strings.Join(systemd, "\n")
}

// excerpt returns the last distinct lines. If none of them reads like an error, as in a stack trace, the last one that does comes first.
// Secrets are hidden before anything is cut.
func excerpt(text string, hide func(string) string) []string {
	if hide != nil {
		text = hide(text)
	}
	var lines []string
	hasError := false
	for _, line := range slices.Backward(strings.Split(text, "\n")) {
		isError := errorWord().MatchString(line)
		if line = strings.TrimSpace(line); line != "" && !slices.Contains(lines, line) && (len(lines) < maxLines || isError && !hasError) {
			lines, hasError = append(lines, line), hasError || isError
		}
	}
	slices.Reverse(lines)
	for i, line := range lines {
		characters := []rune(validate.ConcealValues(line))
		if len(characters) > maxLength {
			characters = append(characters[:maxLength-1], '…')
		}
		lines[i] = string(characters)
	}
	return lines
}
