package unitlog

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/util/tool/tooltest"
)

func TestALogThatCannotBeReadIsNotEmpty(t *testing.T) {
	const entry = `echo '{"__REALTIME_TIMESTAMP":"7","MESSAGE":"said"}'`
	for script, want := range map[string]string{
		":":   "",
		entry: "said",
		`case "$*" in *--boot) exit 1;; esac; ` + entry: "said",
		tooltest.Dies: "its log cannot be read: journalctl was killed by SIGKILL",
	} {
		tooltest.Fake(t, "journalctl", script)
		ctx := t.Context()
		for _, lines := range [][]string{Last(ctx, "a", nil), Latest(ctx, "a", nil), Since(ctx, "a", time.Unix(0, 0), nil)} {
			if strings.Join(lines, "\n") != want {
				t.Errorf("%s: got %q", script, lines)
			}
		}
	}
}
