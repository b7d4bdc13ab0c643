package agent

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/coreos/go-systemd/v22/journal"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/systemd"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/initroot"
	"gyrum.ai/internal/util/tool"
)

// Event is something that people may want to find in the log of the machine.
type Event struct {
	Text string
	// Level says how much it matters.
	Level Level
	// Fields are the names and values that it can be found by.
	Fields map[string]string
}

// Level says how much an event matters.
type Level int

// The levels of events.
const (
	Said Level = iota
	Differs
	Failed
)

// eventOf describes a resource that a check found in another state.
func eventOf(c status.Change) Event {
	e := Event{Text: c.Resource.ID + " is as declared", Fields: map[string]string{
		"GYRUM_RESOURCE": c.Resource.ID, "GYRUM_TYPE": c.Resource.Type, "GYRUM_ROLE": c.Role, "GYRUM_STATE": "in-sync",
	}}
	if c.Differs {
		e.Text, e.Level = fmt.Sprintf("%s differs: %s", c.Resource.ID, c.Reason.Text), Differs
		if c.Severity == drift.SeverityError {
			e.Level = Failed
		}
		e.Fields["GYRUM_STATE"], e.Fields["GYRUM_REASON"], e.Fields["GYRUM_VERB"] = string(c.Severity), string(c.Reason.Code), string(c.Verb)
	}
	return e
}

// ReportTo connects an agent with the process that it runs in. If systemd has started it, the agent tells systemd its state and writes its
// events into systemd's journal. Otherwise the events go to out.
func (c *Config) ReportTo(out io.Writer) (err error) {
	if c.Watchdog, err = daemon.SdWatchdogEnabled(false); err != nil {
		return fmt.Errorf("systemd watchdog: %w", err)
	}
	c.CPU = func() time.Duration {
		var used syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used)
		return time.Duration(used.Utime.Nano() + used.Stime.Nano())
	}
	c.Notify = func(state string) { _, _ = daemon.SdNotify(false, state) }
	service := os.Getenv("NOTIFY_SOCKET") != ""
	c.PassOn = func(ctx context.Context) error {
		if !service {
			return nil
		}
		return start(ctx, "gyrum-report.service")
	}
	c.Log = func(e Event) {
		if !service || toJournal(e) != nil {
			fmt.Fprintln(out, "gyrum: "+e.Text)
		}
	}
	return nil
}

func toJournal(e Event) error {
	priority := map[Level]journal.Priority{Said: journal.PriInfo, Differs: journal.PriNotice, Failed: journal.PriErr}[e.Level]
	fields := map[string]string{"SYSLOG_IDENTIFIER": "gyrum"}
	maps.Copy(fields, e.Fields)
	return journal.Send(e.Text, priority, fields)
}

// Restart enables the agent's unit and starts it anew.
func Restart(ctx context.Context) error {
	if err := initroot.Check(); err != nil {
		return fmt.Errorf("gyrum-agent.service could not be started: %w", err)
	}
	for _, argv := range [][]string{{"enable", "--quiet", "--now", "gyrum-link.socket"}, {"enable", "--quiet", "gyrum-agent.service"}, {"restart", "gyrum-agent.service"}} {
		_, err := tool.Systemctl(ctx, 0, argv[0], argv[1:]...) // systemd limits the time of the restart
		if err != nil {
			return fmt.Errorf("gyrum-agent.service could not be started: %w", err)
		}
	}
	return nil
}

// start asks systemd to start a unit, and does not wait for it.
func start(ctx context.Context, unit string) error {
	bus := &systemd.Bus{}
	defer bus.Close()
	_, err := bus.Job(ctx, host.StartUnit, unit)
	return err
}
