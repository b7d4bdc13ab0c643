package host_test

import (
	"fmt"
	"testing"

	"gyrum.ai/internal/util/canonical"
)

// The digest that 0.11.0 stores for a command without env depends on the Go that has built it.
func TestBothStoredDigestsOfACommandCount(t *testing.T) {
	for env, want := range map[string]string{
		"":          `{"has_run":true}`,
		"null":      `{"has_run":true}`,
		`{"A":"b"}`: `{"changed":["command:c"],"has_run":true}`,
	} {
		s := newStage(t, declare(`{"type":"command","id":"command:c","run":"true","run_on":[]}`))
		digest := canonical.Digest([]byte("\"true\"\n" + env + "\n\"\"\n\"\""))
		s.fs.AddFile("/var/lib/gyrum/commands.json", fmt.Sprintf(`{"command:c":{"command":%q}}`, digest), 0o600)

		s.want(s.ask("command_inputs", `{"id":"command:c"}`), want)
	}
}
