package unitlog

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/record/verdict"
)

// journalOf returns events as journalctl prints them, the newest first. The first one is at microsecond 1.
func journalOf(events ...event) string {
	var lines []string
	for i, e := range slices.Backward(events) {
		lines = append(lines, fmt.Sprintf(`{"__REALTIME_TIMESTAMP":"%d","MESSAGE_ID":%q,"INVOCATION_ID":%q,"UNIT_RESULT":%q}`, i+1, e.ID, e.Invocation, e.Result))
	}
	return strings.Join(lines, "\n")
}

var someRuns = journalOf(
	event{ID: unitSucceeded, Invocation: "rotated"},
	event{ID: restartScheduled, Invocation: "rotated"},
	event{ID: unitStarted, Invocation: "clean"},
	event{ID: unitSucceeded, Invocation: "clean"},
	event{ID: restartScheduled, Invocation: "clean"},
	event{ID: unitStarting, Invocation: "failed"},
	event{ID: unitFailed, Invocation: "failed", Result: "exit-code"},
	event{ID: unitFailed, Invocation: "failed", Result: "start-limit-hit"},
	event{ID: unitStarted, Invocation: "running"},
)

func TestParseHistory(t *testing.T) {
	at := func(n int64) time.Time { return time.UnixMicro(n).UTC() }
	want := verdict.History{{Start: at(3), End: at(4), Restarted: true}, {Start: at(6), End: at(7), Failure: "exit-code"}, {Start: at(9)}}
	if got := parseHistory(someRuns); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func FuzzHistory(f *testing.F) {
	f.Add(someRuns)
	f.Fuzz(func(t *testing.T, journal string) {
		history := parseHistory(journal)
		if len(history) > strings.Count(journal, "\n")+1 {
			t.Errorf("more runs than events: %v", history)
		}
		for _, run := range history {
			if run.Restarted && run.End.IsZero() {
				t.Errorf("a run was restarted, but has not ended: %v", run)
			}
		}
	})
}
