package tool

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// journalTime is how long the journal may take to answer.
const journalTime = 10 * time.Second

// Systemctl runs systemctl with a verb, and returns its output without blank space around it.
//
// The verbs that begin with "is-" print a state and repeat it in their exit status, so a printed state is an answer whatever the
// status. For a unit without a file, the state of is-enabled is "not-found" in every release of systemd.
func Systemctl(ctx context.Context, timeout time.Duration, verb string, args ...string) (string, error) {
	q := Query{Argv: slices.Concat([]string{"systemctl", verb}, args), Name: "systemctl " + verb, Timeout: timeout}
	answer, err := q.Run(ctx)
	output := strings.TrimSpace(answer.Output)
	mayBeState := strings.HasPrefix(verb, "is-") && FailureOf(err) == Exited
	lacksFile := strings.HasPrefix(answer.Message, "Failed to get unit file state") && strings.HasSuffix(answer.Message, "No such file or directory")
	switch {
	case mayBeState && output != "":
		return output, nil
	case mayBeState && lacksFile:
		return "not-found", nil
	}
	return output, err
}

// noEntries are the messages with which journalctl fails although nothing is wrong with the journal.
var noEntries = []string{
	"No journal files were opened due to insufficient permissions",
	"Failed to add filter for units: No data available", // no unit matches a pattern
}

// bootedDir exists on a host where systemd runs.
var bootedDir = "/run/systemd/system"

// hasNoJournal reports whether an error of journalctl only means that the host does not run systemd. Any other host must have the program.
func hasNoJournal(err error) bool {
	if FailureOf(err) != Missing {
		return false
	}
	_, err = os.Stat(bootedDir)
	return os.IsNotExist(err)
}

// Journal returns the entries that journalctl selects with the arguments, without blank space around them. There are none, and no
// error, if nothing matches, if the host has no journal, or if this user may not read it.
func Journal(ctx context.Context, args ...string) (string, error) {
	answer, err := Query{Argv: slices.Concat([]string{"journalctl", "--quiet", "--no-pager"}, args), Timeout: journalTime}.Run(ctx)
	isEmpty := slices.ContainsFunc(noEntries, func(text string) bool { return strings.Contains(answer.Message, text) })
	switch {
	case hasNoJournal(err), FailureOf(err) == Exited && isEmpty:
		return "", nil
	case err != nil:
		return "", err
	}
	return strings.TrimSpace(answer.Output), nil
}

// JournalTime returns a time in the form of journalctl's --since and --until.
func JournalTime(t time.Time) string { return fmt.Sprintf("@%d.%06d", t.Unix(), t.Nanosecond()/1000) }

// SyncJournal waits until journald has stored what it has received. A refusal is no error: there may be no journald, and only root may
// ask it.
func SyncJournal(ctx context.Context) error {
	_, err := Query{Argv: []string{"journalctl", "--sync"}, Timeout: journalTime, Answers: []int{1}}.Run(ctx)
	if hasNoJournal(err) {
		return nil
	}
	return err
}
