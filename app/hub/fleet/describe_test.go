package fleet

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/approval"
)

func TestAStopThatAnEarlierHubHasStoredIsNoFailure(t *testing.T) {
	now := time.Now()
	text := approval.Text{ID: "01MA1EBZ7M3K5V9Q2W8XN4RTYD", Changes: []string{"x"}, Soak: "0s"}
	text.NotAfter = now.Add(time.Hour)
	signed, err := text.Sign(now, func([]byte) ([]byte, error) { return nil, nil })
	if err != nil {
		t.Fatal(err)
	}

	for note, want := range map[string]bool{"stopped by alice": false, "the approval has expired": true} {
		raw, _ := json.Marshal(approval.Record{Signed: []approval.Signed{signed}, State: approval.Stopped, Note: note})
		r, err := readRollout(store.Change{Key: text.ID, Value: raw})
		if err != nil {
			t.Fatal(err)
		}
		if v := New(now, time.Second).Describe(r, now); v.Failed() != want {
			t.Errorf("%s: failed is %t", note, !want)
		}
	}
}

func TestALogThatIsCutSaysSo(t *testing.T) {
	hosts := make([]approval.Progress, maxLogs+1)
	for i := range hosts {
		hosts[i].Log = "short"
	}
	hosts[0].Log = strings.Repeat("x", maxLog+1)

	for i, p := range limitLogs(limitLogs(hosts)) {
		isCut := i == 0 || i == maxLogs
		if len(p.Log) > maxLog || strings.Contains(p.Log, "[cut;") != isCut {
			t.Errorf("host %d has the log %q", i, p.Log)
		}
	}
}
