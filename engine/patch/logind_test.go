package patch

import (
	"testing"

	"gyrum.ai/internal/util/tool/tooltest"
)

func TestALogindThatHangsMayHaveAnInhibitor(t *testing.T) {
	for script, fails := range map[string]bool{`echo '{"data":[[]]}'`: false, "exit 1": false, tooltest.Dies: true} {
		tooltest.Fake(t, "busctl", script)
		held, err := askLogind(t.Context())
		if len(held) > 0 || (err != nil) != fails {
			t.Errorf("%s: got %v, %v", script, held, err)
		}
	}
}
