package host_test

import (
	"context"
	"testing"

	"gyrum.ai/engine/host"
)

func TestNoValidatorKeepsAFileReadable(t *testing.T) {
	s := newStage(t, declare(`{"type":"file","id":"file:/etc/f","path":"/etc/f","content":"a","validate":"false"}`))
	s.fs.AddFile("/etc/f", "a", 0o644)
	refuse := func(context.Context, []host.PathChange, []host.CommandSpec) ([]host.CommandOutcome, error) {
		return nil, context.DeadlineExceeded
	}

	s.write(host.WriteConfig{Validation: host.Validation{Preview: refuse}})
	s.want(s.do("file_mode", `{"kind":"file","mode":"0600","path":"/etc/f"}`), `{}`)
}
