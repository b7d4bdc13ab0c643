package text

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/engine/status"
)

func TestProblemsAreShownWithTheirAge(t *testing.T) {
	now := time.Unix(100_000, 0)
	const name = "/a \"b\"\\\n\x1b\xffä"
	st := Status{Status: &status.Status{Host: "web", Resources: 2, Check: &status.Run{ID: "1", At: now}}, Schedule: &schedule.State{Interval: "daily"}}
	if metrics := Metrics(st); strings.Contains(metrics, "gyrum_problem") {
		t.Errorf("a host that was not examined has %s", metrics)
	}
	st.Schedule.Problems = []schedule.Problem{{Kind: "disk", Subject: name, What: name + " is full", Next: "du", Since: now.Add(-7 * time.Hour), Unconfirmed: true}}
	shown := Style{}.Status(st, now) + Metrics(st)
	for _, want := range []string{
		"web is in sync: 2 resources, but has 1 problem.", "first found 7 hours ago; the last check could not tell", "\ngyrum_problems 1\n",
		`{kind="disk",subject="/a \"b\"\\\\n\\x1b\\xffä",aspect=""} 74800`,
	} {
		if !strings.Contains(shown, want) || strings.Contains(shown, "\x1b") {
			t.Errorf("want %q in %s", want, shown)
		}
	}
}
