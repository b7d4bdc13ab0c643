package web

import (
	"fmt"
	"testing"
	"time"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

func TestTimeline(t *testing.T) {
	at := func(minute int64) time.Time { return time.Unix(60*minute, 0) }
	history := []view.Past{{At: at(0), Found: "in-sync"}, {At: at(9), Found: "in-sync"}, {At: at(1500), Found: "drift"}, {At: at(1590), Found: `"><b>`}}
	got := ""
	for _, p := range timelineOf(history, view.Host{State: filter.Silent, Seen: at(1595)}, at(1595).Add(7*time.Second)) {
		got += fmt.Sprintf("%s %s; ", p.State, length(p.Length))
	}
	if got != "silent 7 s; error 5 min 0 s; drift 1 h 30 min; in-sync 1 d 1 h; " {
		t.Error(got)
	}
}
