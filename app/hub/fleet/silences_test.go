package fleet

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

func TestTimeline(t *testing.T) {
	at := func(minute int64) time.Time { return time.Unix(60*minute, 0) }
	history := []view.Past{{At: at(10), Found: "in-sync"}, {At: at(19), Found: "in-sync"}, {At: at(30), Found: "drift"},
		{At: at(60), Found: `"><b>`}}
	heard, silent := view.Host{State: filter.Error, Seen: at(99)}, view.Host{State: filter.Silent, Seen: at(90)}
	for name, tt := range map[string]struct {
		host view.Host
		// events has the minutes at which a silence was noticed, and negative ones for returns.
		events []int64
		want   string
	}{
		"no silence":              {heard, nil, "error 40, drift 30, in-sync 20"},
		"not recorded yet":        {silent, nil, "silent 10, error 30, drift 30, in-sync 20"},
		"recorded":                {silent, []int64{92}, "silent 10, error 30, drift 30, in-sync 20"},
		"return not recorded yet": {heard, []int64{92}, "error 1, silent 9, error 30, drift 30, in-sync 20"},
		"back without a report":   {heard, []int64{42, -50}, "error 40, drift 10, silent 10, drift 10, in-sync 20"},
		"back with a report":      {heard, []int64{42, -61}, "error 40, silent 20, drift 10, in-sync 20"},
		"a lost return":           {heard, []int64{42}, "error 40, silent 20, drift 10, in-sync 20"},
		"silent again":            {silent, []int64{42}, "silent 10, error 30, silent 20, drift 10, in-sync 20"},
		"noticed twice":           {heard, []int64{42, 45, -61}, "error 40, silent 20, drift 10, in-sync 20"},
		"before all reports":      {heard, []int64{5, -11}, "error 40, drift 30, in-sync 20"},
		"after a restart of the hub, which knows only when the last report came": {
			view.Host{State: filter.Silent, Seen: at(60)}, []int64{92}, "silent 10, error 30, drift 30, in-sync 20"},
	} {
		log := silenceLog{byHost: map[string][]view.Silence{}}
		for _, minute := range tt.events {
			if minute > 0 {
				log.add("web-1", hostSilent, at(minute))
			} else {
				log.add("web-1", hostBack, at(-minute))
			}
		}

		var got []string
		silences := backdated(log.byHost["web-1"], history, tt.host, 2*time.Minute)
		for _, p := range view.Timeline(history, silences, at(100)) {
			got = append(got, fmt.Sprint(p.State, " ", p.Length().Minutes()))
		}
		if strings.Join(got, ", ") != tt.want {
			t.Errorf("%s: got %q, want %s", name, got, tt.want)
		}
	}
}
