package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/cmd/gyrum/internal/text"
	"gyrum.ai/engine/agent"
	"gyrum.ai/engine/drift"
	"gyrum.ai/fleet/member"
)

func newAgentCmd(p *program) *cobra.Command {
	var interval time.Duration
	var maxChanges int
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Keep running, and check what changes on the host",
		Long: `agent checks the whole host every 30 minutes. When a managed file, unit or package changes,
it checks at once what the change concerns. gyrum status and the system's log then say what
differs. The unit gyrum-agent.service runs it.

It changes nothing, unless the catalog lists roles under enforce in catalog.yaml. It applies
these roles with gyrum-apply@.service. Before it changes more than --max-changes allows, it
stops applying, until you reload it: systemctl reload gyrum-agent.`,
		Example: `  systemctl enable --now gyrum-agent
  gyrum agent status
  journalctl SYSLOG_IDENTIFIER=gyrum GYRUM_RESOURCE=file:/etc/motd`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if interval < time.Minute || maxChanges < 0 {
				return usage("--interval is at least 1m, and --max-changes at least 0")
			}
			return p.runAgent(cmd, agent.Config{Interval: interval, MaxChanges: maxChanges})
		},
	}
	cmd.Flags().DurationVar(&interval, "interval", 30*time.Minute, "`TIME` between two checks of the whole host, give or take a tenth")
	cmd.Flags().IntVar(&maxChanges, "max-changes", 20, "change at most `N` resources of enforced roles within an hour")
	cmd.AddCommand(onlyReads(newAgentStatusCmd(p)))
	return cmd
}

func (p *program) runAgent(cmd *cobra.Command, c agent.Config) error {
	if err := p.checkCallersCatalog(cmd); err != nil {
		return err
	}
	last, release, err := agent.Lock(p.flags.stateDir)
	if err != nil {
		return journalHint(err)
	}
	defer release()
	c.State, c.Remember = last, agent.Remember(p.flags.stateDir)
	c.State.Version = buildInfo().engine()

	machine := p.config()
	var once sync.Once // the agent opens the machine again and again, but a process cannot leave its confinement
	confine := p.confine(p.flags.stateDir)
	machine.BeforeReading = func(cache string) { once.Do(func() { confine(cache) }) }
	m, err := p.newMember(machine)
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

	if err := c.ReportTo(p.err); err != nil {
		return err
	}
	if m != nil {
		m.Log = func(text string) { c.Log(agent.Event{Text: text}) }
		c.Open = reportingErrors(m, c.Open)
		go m.Run(ctx)
	}
	return agent.Run(ctx, c)
}

// agentStatus is what gyrum agent status prints.
type agentStatus struct {
	// Process is 0 if no agent runs.
	Process int `json:"process"`
	*agent.State
	// Hub is why the agent cannot work with the hub.
	Hub *member.Outage `json:"hub,omitempty"`
}

func newAgentStatusCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Say whether the agent runs, and what it has done",
		Long: `status says whether the agent runs, what keeps it from seeing the host as it is, and what it
has applied within the last hour. gyrum status says what differs on the host.

Exit codes: 0 the agent runs, 1 it does not, it has a problem, or it has stopped applying.`,
		Args: noArgs,
		RunE: func(*cobra.Command, []string) error {
			state, process, err := agent.Read(stateFS(), p.flags.stateDir)
			if err != nil {
				return journalHint(err)
			}
			if state == nil {
				return errors.New("no agent has run on this host yet; systemctl enable --now gyrum-agent starts it")
			}
			state.Known = nil // gyrum status says what differs
			outage, err := member.ReadOutage(p.flags.stateDir)
			if err != nil {
				return journalHint(err)
			}
			p.print(agentStatus{process, state, outage}, func() {
				fmt.Fprint(p.out, text.Agent(state, process, time.Now()))
				if outage != nil {
					fmt.Fprintf(p.out, "It cannot work with the hub since %s: %s\n", outage.Since.Local().Format(time.DateTime), text.Clean(outage.Text))
				}
			})
			if process == 0 || state.Problem != "" || state.Stopped != "" {
				return &exit{code: drift.ExitError}
			}
			return nil
		},
	}
}
