package systemd

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"gyrum.ai/internal/system/sdbus"
)

// changing is a manager whose service has the properties first until a moment, and then later.
type changing struct {
	Manager
	first, later sdbus.Properties
	at           time.Time
}

func (c *changing) Properties(context.Context, string) (sdbus.Properties, error) {
	if time.Now().Before(c.at) {
		return c.first, nil
	}
	return c.later, nil
}

// Activity leaves out the job, as the bus does.
func (c *changing) Activity(ctx context.Context, name string) (sdbus.Properties, error) {
	p, err := c.Properties(ctx, name)
	return sdbus.Properties{ActiveState: p.ActiveState, SubState: p.SubState, Restarts: p.Restarts}, err
}

func TestAwaitRestartEndsWhenNoRestartWillCome(t *testing.T) {
	const pause = 3 * time.Second
	stopped := sdbus.Properties{ActiveState: "inactive", SubState: "dead"}
	queued := sdbus.Properties{ActiveState: "inactive", SubState: "dead", Job: "start"}
	failed := sdbus.Properties{ActiveState: "failed", SubState: "failed"}

	for name, c := range map[string]struct {
		first, later sdbus.Properties
		want         time.Duration
	}{
		"it is stopped between two runs":     {first: stopped, later: stopped, want: restartPoll},
		"its job waits, and is canceled":     {first: queued, later: stopped, want: pause},
		"its job waits, and the start fails": {first: queued, later: failed, want: pause},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				worker := sdbus.Properties{
					ID: "a.service", ActiveState: "activating", SubState: "auto-restart", Result: "success",
					ActiveEnter: began.Add(-5 * time.Second).UnixNano(), ActiveExit: began.UnixNano(),
					RestartDelay: time.Second,
				}
				m := &changing{first: c.first, later: c.later, at: began.Add(pause)}

				hasWaited := AwaitRestart(t.Context(), m, worker)

				if !hasWaited {
					t.Error("the caller would not look at the unit again")
				}
				if waited := time.Since(began); waited != c.want {
					t.Errorf("waited for %s, want %s", waited, c.want)
				}
			})
		})
	}
}
