package systemd

import (
	"context"
	"fmt"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/tool/tooltest"
)

// tornActivity is a manager whose service exits between the answers about its two states.
type tornActivity struct{ *asked }

func (m tornActivity) Activity(context.Context, string) (sdbus.Properties, error) {
	return sdbus.Properties{ActiveState: "active", SubState: m.p.SubState, Invocation: m.p.Invocation}, nil
}

func TestASuccessorMayExitWhileItIsLookedAt(t *testing.T) {
	a := &asked{p: sdbus.Properties{ID: "a.service", LoadState: "loaded", Type: "simple", Invocation: "a"}}
	units := NewUnits(tornActivity{a}, Config{Reloaded: func(context.Context, string) int64 { return 0 }})
	w := NewWriter(units, control{a: a}, nil, func(context.Context, time.Duration) {
		a.p.ActiveState = "activating"
		a.p.SubState = "auto-restart"
	})

	const journal = `case "$*" in *a.service*)
		echo '{"__REALTIME_TIMESTAMP":"%d","INVOCATION_ID":"a","MESSAGE_ID":"7ad2d189f7e94e70a38c781354912448"}'
		echo '{"__REALTIME_TIMESTAMP":"%d","INVOCATION_ID":"a"}';; esac`
	start := time.Now().Add(time.Second)
	tooltest.Fake(t, "journalctl", fmt.Sprintf(journal, start.Add(4*time.Second).UnixMicro(), start.UnixMicro()))

	ctx := verdict.WithSuccessors(t.Context(), []string{"a.service"})
	err := w.Run(ctx, []host.UnitJob{{Name: "a.service", Kind: host.StartUnit}})[0]
	if err != nil {
		t.Error(err)
	}
}
