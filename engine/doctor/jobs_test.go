package doctor

import (
	"testing"
	"time"

	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/sdbus"
)

func TestAJobHangsOnlyWithoutATimeLimit(t *testing.T) {
	now := time.Now()
	for _, test := range []struct {
		state      string
		age, limit time.Duration
		want       int
	}{
		{"activating", 25 * time.Hour, 0, 1},
		{"activating", 23 * time.Hour, 0, 0},
		{"activating", 25 * time.Hour, 72 * time.Hour, 0},
		{"inactive", 25 * time.Hour, 0, 0},
	} {
		job := sdbus.Properties{ID: "a.service", Type: "oneshot", ActiveState: test.state, InactiveExit: now.Add(-test.age).UnixNano(), StartTimeout: test.limit}
		if found := hanging(job, now); len(found) != test.want {
			t.Errorf("%+v: %v", test, found)
		}
	}
}

func TestAFailureLastsUntilARunSucceeds(t *testing.T) {
	ended := func(failure string) verdict.Run { return verdict.Run{End: time.Unix(1, 0), Failure: failure} }
	for _, test := range []struct {
		runs verdict.History
		want string
	}{
		{nil, ""},
		{verdict.History{ended("timeout"), {}}, "timeout"},
		{verdict.History{ended("exit-code"), ended("")}, ""},
		{verdict.History{ended(""), ended("signal")}, ""},
		{verdict.History{ended("exit-code"), ended("signal")}, "exit-code"},
	} {
		if got := lastFailure(test.runs); got != test.want {
			t.Errorf("%v: got %q", test.runs, got)
		}
	}
}
