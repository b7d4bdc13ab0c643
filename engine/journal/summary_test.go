package journal_test

import (
	"testing"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
)

func TestAPatchIsNoApply(t *testing.T) {
	for _, c := range []struct {
		log  journal.Log
		want string
	}{
		{journal.Log{Items: []drift.Item{{Role: "web"}}, After: &drift.Report{}}, "apply"},
		{journal.Log{Items: []drift.Item{{Role: "web"}}, After: &drift.Report{Patch: &drift.Patch{}}}, "patch"}, // only restarts
		{journal.Log{Items: []drift.Item{{Role: drift.PatchRole}}}, "patch"},                                    // interrupted
	} {
		if got := c.log.Summary().Kind; got != c.want {
			t.Errorf("%+v is listed as %s", c.log, got)
		}
	}
}
