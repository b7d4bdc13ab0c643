package unitlog

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/tool"
)

// The IDs of systemd's messages about the life of a unit, from sd-messages.h.
const (
	unitStarting     = "7d4958e842da4a758f6c1cdc7b36dcc5"
	unitStarted      = "39f53479d3a045ac8e11786248231fbf"
	unitSucceeded    = "7ad2d189f7e94e70a38c781354912448"
	unitFailed       = "d9b373ed55a64feb8242e02dbe79a49c"
	restartScheduled = "5eb03494b6584870a536b337290809b3"
)

// maxEvents is enough for about 150 runs.
const maxEvents = 500

// event is a message of systemd about a unit.
type event struct {
	Time       int64  `json:"__REALTIME_TIMESTAMP,string"`
	ID         string `json:"MESSAGE_ID"`
	Invocation string `json:"INVOCATION_ID"`
	Result     string `json:"UNIT_RESULT"`
}

// Histories returns the latest runs of units, up to this moment. A name may be a pattern for several units. There are no runs on a
// host without a journal that this user may read.
func Histories(ctx context.Context, names ...string) (map[string]verdict.History, error) {
	err := tool.SyncJournal(ctx) // the last exit may be only milliseconds old
	if err != nil {
		return nil, err
	}
	journals := make([]string, len(names))
	errs := make([]error, len(names))
	var wait sync.WaitGroup
	for i, name := range names {
		wait.Go(func() { journals[i], errs[i] = readEvents(ctx, name) })
	}
	wait.Wait()
	histories := map[string]verdict.History{}
	for i, name := range names {
		if errs[i] != nil {
			return nil, errs[i]
		}
		histories[name] = withoutUndone(ctx, parseHistory(journals[i]))
	}
	return histories, nil
}

// Earlier returns the latest runs of a unit that has not run since the boot. Unlike Histories, it
// need not wait for journald.
func Earlier(ctx context.Context, name string) (verdict.History, error) {
	journal, err := readEvents(ctx, name)
	return parseHistory(journal), err
}

// Span is the time from the beginning of a change until the end of its undo.
type Span struct{ From, To time.Time }

type undoneKey struct{}

// WithUndone returns a context in which Histories omits the crashes during changes that were undone,
// because these say nothing about the habits of a service. undone returns the changes whose undo
// has ended after a time.
func WithUndone(ctx context.Context, undone func(since time.Time) []Span) context.Context {
	return context.WithValue(ctx, undoneKey{}, undone)
}

func withoutUndone(ctx context.Context, history verdict.History) verdict.History {
	undone, ok := ctx.Value(undoneKey{}).(func(time.Time) []Span)
	hasCrashed := func(run verdict.Run) bool { return run.Restarted && run.Failure != "" }
	first := slices.IndexFunc(history, hasCrashed)
	if !ok || first < 0 {
		return history
	}

	spans := undone(history[first].End)
	return slices.DeleteFunc(history, func(run verdict.Run) bool {
		isDuring := func(s Span) bool { return run.End.After(s.From) && run.End.Before(s.To) }
		return hasCrashed(run) && slices.ContainsFunc(spans, isDuring)
	})
}

// readEvents returns systemd's latest messages about the life of a unit.
func readEvents(ctx context.Context, unit string) (string, error) {
	argv := []string{"--reverse", fmt.Sprint("--lines=", maxEvents), "--output=json", "--output-fields=MESSAGE_ID,INVOCATION_ID,UNIT_RESULT", "_PID=1"}
	if strings.Contains(unit, "*") {
		argv = append(argv, "--unit="+unit)
	} else {
		argv = append(argv, "UNIT="+unit)
	}
	for _, id := range []string{unitStarting, unitStarted, unitSucceeded, unitFailed, restartScheduled} {
		argv = append(argv, "MESSAGE_ID="+id)
	}
	return tool.Journal(ctx, argv...)
}

// parseHistory reads events as JSON lines, the newest first. It leaves out a run whose start the journal lacks, unless that has
// failed: a unit that cannot start at all has no message about its start.
func parseHistory(journal string) verdict.History {
	var history verdict.History
	index := map[string]int{}
	for _, line := range slices.Backward(strings.Split(journal, "\n")) {
		var e event
		if json.Unmarshal([]byte(line), &e) != nil || e.Invocation == "" {
			continue
		}
		at := time.UnixMicro(e.Time).UTC()
		i, known := index[e.Invocation]
		if !known {
			if e.ID == unitSucceeded || e.ID == restartScheduled {
				continue
			}
			i = len(history)
			index[e.Invocation] = i
			history = append(history, verdict.Run{Start: at})
		}
		run := &history[i]
		switch e.ID {
		case unitSucceeded, unitFailed:
			if run.End.IsZero() { // a start that the rate limit refuses fails under the ID of the run before
				run.End = at
				run.Failure = e.Result
			}
		case restartScheduled:
			run.Restarted = !run.End.IsZero()
		}
	}
	return history
}
