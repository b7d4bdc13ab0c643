package patch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/tool"
)

const (
	rebootCommand = "systemctl reboot"
	rebootUnit    = "gyrum-reboot"
)

func (p *Patch) requestReboot(ctx context.Context) drift.ApplyOutput {
	if len(p.Unhealthy()) > 0 {
		return drift.ApplyOutput{Err: errors.New("not rebooted, because a service is unhealthy")}
	}
	held, err := inhibitors(ctx)
	for deadline := time.Now().Add(p.LockWait); slices.ContainsFunc(held, inhibitor.isApt) && time.Now().Before(deadline); held, err = inhibitors(ctx) {
		select {
		case <-ctx.Done():
			return drift.ApplyOutput{Err: ctx.Err()}
		case <-time.After(time.Second):
		}
	}
	if err != nil {
		return drift.ApplyOutput{Err: fmt.Errorf("not rebooted: %w", err)}
	}
	if len(held) > 0 {
		return drift.ApplyOutput{Err: fmt.Errorf("not rebooted: %s; run the same command again when it has ended", held[0])}
	}
	p.rebooting.Store(true)
	return drift.ApplyOutput{Note: "the reboot follows the end of this run"}
}

// Rebooting reports whether the run has reached its reboot.
func (p *Patch) Rebooting() bool { return p.rebooting.Load() }

// ScheduleReboot reboots the machine after a few seconds, in which the report reaches its reader. If systemd refuses then, the failed
// unit stays for systemctl --failed to show.
func ScheduleReboot(ctx context.Context) error {
	if err := checkSystemd(); err != nil {
		return fmt.Errorf("the reboot could not be scheduled: %w", err)
	}
	_, _ = tool.Systemctl(ctx, time.Minute, "reset-failed", rebootUnit+".service", rebootUnit+".timer") // it fails unless an earlier reboot has
	argv := []string{"systemd-run", "--quiet", "--unit=" + rebootUnit, "--on-active=5s", "--timer-property=AccuracySec=100ms"}
	if _, err := tool.Output(ctx, time.Minute, append(argv, strings.Fields(rebootCommand)...)...); err != nil {
		return fmt.Errorf("the reboot could not be scheduled: %w", err)
	}
	return nil
}

// inhibitor is a lock with which a program blocks a shutdown.
type inhibitor struct {
	who, why string
	pid      float64
}

func (i inhibitor) String() string {
	return fmt.Sprintf("%s (PID %.0f) inhibits a reboot: %s", i.who, i.pid, i.why)
}

// isApt reports whether apt holds the lock, as it does while dpkg runs.
func (i inhibitor) isApt() bool { return i.who == "APT" }

// inhibitors returns the locks that block a shutdown of this system.
func inhibitors(ctx context.Context) ([]inhibitor, error) {
	if checkSystemd() != nil {
		return nil, nil
	}
	return askLogind(ctx)
}

// askLogind returns logind's locks. Where it is missing or refuses, systemctl reboot does not consult it either.
func askLogind(ctx context.Context) ([]inhibitor, error) {
	out, err := tool.Output(ctx, time.Minute, "busctl", "--json=short", "call", "org.freedesktop.login1", "/org/freedesktop/login1",
		"org.freedesktop.login1.Manager", "ListInhibitors")
	switch failure := tool.FailureOf(err); {
	case failure == tool.Missing, failure == tool.Exited:
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("it is unknown whether a program inhibits a reboot: %w", err)
	}
	return parseInhibitors(out), nil
}

// parseInhibitors returns the locks in logind's answer that block a shutdown. Each has what, who, why, mode, UID and PID.
func parseInhibitors(answer string) (blocking []inhibitor) {
	var reply struct{ Data [1][][6]any }
	_ = json.Unmarshal([]byte(answer), &reply) // no answer has no locks
	for _, f := range reply.Data[0] {
		if slices.Contains(strings.Split(fmt.Sprint(f[0]), ":"), "shutdown") && f[3] == "block" {
			pid, _ := f[5].(float64)
			blocking = append(blocking, inhibitor{fmt.Sprint(f[1]), fmt.Sprint(f[2]), pid})
		}
	}
	return blocking
}
