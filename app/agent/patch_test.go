package agent

import (
	"strings"
	"testing"

	"gyrum.ai/internal/util/tool/tooltest"
)

func TestAPartOfTheInstalledVersionsIsNotReturned(t *testing.T) {
	for script, want := range map[string]string{"echo installed a 1": "a=1", "echo installed a 1; " + tooltest.Dies: ""} {
		tooltest.Fake(t, "dpkg-query", script)
		if got := InstalledVersions(t.Context()); strings.Join(got, " ") != want {
			t.Errorf("%s: got %q", script, got)
		}
	}
}
