package unitlog

import (
	"slices"
	"testing"
	"time"

	"gyrum.ai/internal/record/verdict"
)

func TestCrashesDuringAnUndoneChangeAreNoHabit(t *testing.T) {
	at := func(second int) time.Time { return time.Unix(int64(1000+second), 0) }
	crash := func(start int) verdict.Run {
		return verdict.Run{Start: at(start), End: at(start + 10), Failure: "exit-code", Restarted: true}
	}
	history := verdict.History{crash(0), crash(10), {Start: at(20), End: at(31)}, crash(31)}
	if !withoutUndone(t.Context(), slices.Clone(history)).EndedAsUsual(at(30)) {
		t.Error("without an undo, the crashes are the habit of the service")
	}

	ctx := WithUndone(t.Context(), func(time.Time) []Span { return []Span{{From: at(0), To: at(21)}} })
	if withoutUndone(ctx, history).EndedAsUsual(at(30)) {
		t.Error("the crashes of the undone change excuse those of its repeat")
	}
}
