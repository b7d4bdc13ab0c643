package web

import (
	"testing"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
)

func TestARolloutKeepsTheSizeOfADiffWithoutRoom(t *testing.T) {
	kept := reviewed{Diffs: map[string]string{}, Unshown: map[string]message.Unshown{}}
	room := kept.keep(&view.Change{Key: "first", Diff: "-a\n+b", ChangedLines: 2}, 8)
	kept.keep(&view.Change{Key: "second", Diff: "-c\n+d", ChangedLines: 2}, room)

	for key, want := range map[string]string{"first": "2 changed lines", "second": "2 changed lines, not shown"} {
		if got := kept.ReviewedDiff(key).Summary(); got != want {
			t.Errorf("%s: got %q, want %q", key, got, want)
		}
	}
}
