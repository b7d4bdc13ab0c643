package fleet

import (
	"testing"
	"time"

	"gyrum.ai/app/protocol/approval"
)

func TestAHostThatDoesNotReturnCountsAsChangedIfItBegan(t *testing.T) {
	now := time.Now()
	f := &Fleet{}
	f.Interval = time.Second
	r := &Rollout{Valid: &approval.Valid{}}
	r.Patch = &approval.Patch{Reboot: true, RebootTimeout: "1m"}
	h := &Host{Name: "web-1", Found: &Found{}, Seen: now.Add(-time.Hour)}
	for before, changed := range map[approval.Result]bool{approval.Began: true, approval.Gone: false} {
		if p := f.patchProgress(r, h, approval.Progress{Result: before}, now); p.Result != approval.Failed || p.Changed != changed {
			t.Errorf("%s: got %+v, want failed and changed = %v", before, p, changed)
		}
	}
}
