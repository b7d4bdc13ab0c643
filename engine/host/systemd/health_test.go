package systemd

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/sdbus"
)

// A unit that has just started gets time to pass its probe, unless it needs a restart or reload anyway.
func TestOnlyAUnitWithItsCurrentFilesIsAwaited(t *testing.T) {
	for freshness, want := range map[string]string{Fresh: "", Unknown: "", Stale: "refused", Outdated: "refused"} {
		synctest.Test(t, func(t *testing.T) {
			started := time.Now()
			u := NewUnits(nil, Config{Probe: func(context.Context, host.UnitHealth, []string) error {
				if time.Since(started) < 3*time.Second {
					return errors.New("refused")
				}
				return nil
			}})
			p := sdbus.Properties{ActiveState: "active", ActiveEnter: started.UnixNano()}
			if got := u.unhealthy(t.Context(), p, &host.UnitHealth{Timeout: 30 * time.Second}, freshness); got != want {
				t.Errorf("%s: got %q, want %q", freshness, got, want)
			}
		})
	}
}
