// Package hostagent connects the agent with this machine and its hub: joining, reports, approved changes and patch orders.
package hostagent

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"

	"gyrum.ai/app/agent"
	"gyrum.ai/app/change/local"
	"gyrum.ai/engine"
)

// Run runs the agent until SIGINT or SIGTERM. It logs to the system log, or else to log.
func Run(c agent.Config, machine engine.Config, version string, log io.Writer) error {
	last, release, err := agent.Lock(machine.StateDir)
	if err != nil {
		return local.Hint(err)
	}
	defer release()
	c.State, c.Remember = last, agent.Remember(machine.StateDir)
	c.State.Version = version
	m, err := newMember(machine, version)
	if err != nil {
		return err
	}
	var found agent.Found
	if m != nil {
		found, c.Ask = m.Checked, m.Ask()
	}
	c.Open = agent.ThisMachine(machine, found)

	// Every other command ends on SIGHUP.
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	reload := make(chan os.Signal, 1)
	signal.Notify(reload, syscall.SIGHUP)
	c.Reload = reload

	if err := c.ReportTo(log); err != nil {
		return err
	}
	if m != nil {
		m.Log = func(text string) { c.Log(agent.Event{Text: text}) }
		c.Open = reportingErrors(m, c.Open)
		go m.Run(ctx)
	}
	return agent.Run(ctx, c)
}
