package change

import (
	"testing"

	"gyrum.ai/internal/util/tool/tooltest"
)

func TestAHostIsUpOnlyIfSystemdSaysSo(t *testing.T) {
	for script, want := range map[string]bool{"echo running": true, "echo degraded": true, "echo starting": false, "echo running; " + tooltest.Dies: false} {
		tooltest.Fake(t, "systemctl", script)
		_, up := BootState(t.Context())
		if up != want {
			t.Errorf("%s: got %v", script, up)
		}
	}
}
