package system

import (
	"testing"

	"gyrum.ai/internal/util/tool/tooltest"
)

func TestANameResolvesOnlyIfTheLookupSucceeds(t *testing.T) {
	for script, want := range map[string]bool{"echo 192.0.2.1": true, "exit 2": false, "echo 192.0.2.1; " + tooltest.Dies: false} {
		tooltest.Fake(t, "getent", script)
		if got := (loggedUnits{}).Resolves(t.Context(), "a"); got != want {
			t.Errorf("%s: got %v", script, got)
		}
	}
}

func TestTheSystemLogReturnsTheJournalsError(t *testing.T) {
	tooltest.Fake(t, "journalctl", tooltest.Dies)
	_, err := loggedUnits{}.Log(t.Context())
	if err == nil {
		t.Error("a journal that does not answer passes for an empty one")
	}
}
