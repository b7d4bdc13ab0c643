package main

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/agent"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/fleet/hostagent"
	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

func newAgentCmd(p *program) *cobra.Command {
	var interval time.Duration
	var maxChanges int
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Run the daemon that detects drift",
		Long: `agent runs a full check every 30 minutes, and rechecks a managed file, unit or package as soon
as it changes. Drift appears in gyrum status and the system log. It normally runs as
gyrum-agent.service.

It applies only the roles listed under enforce in catalog.yaml, using gyrum-apply@.service. If
a plan would exceed --max-changes, it stops applying until you run systemctl reload
gyrum-agent.`,
		Example: `  systemctl enable --now gyrum-agent
  gyrum agent status
  journalctl SYSLOG_IDENTIFIER=gyrum GYRUM_RESOURCE=file:/etc/motd`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if interval < time.Minute || maxChanges < 0 {
				return usage("--interval must be at least 1m, and --max-changes at least 0")
			}
			return p.runAgent(cmd, agent.Config{Interval: interval, MaxChanges: maxChanges})
		},
	}
	cmd.Flags().DurationVar(&interval, "interval", 30*time.Minute, "`TIME` between full checks, with 10 percent jitter")
	cmd.Flags().IntVar(&maxChanges, "max-changes", 20, "change at most `N` resources of enforced roles per hour")
	cmd.AddCommand(onlyReads(newAgentStatusCmd(p)))
	return cmd
}

func (p *program) runAgent(cmd *cobra.Command, c agent.Config) error {
	if err := p.checkCallersCatalog(cmd); err != nil {
		return err
	}
	machine := p.config()
	var once sync.Once // the agent opens the machine again and again, but a process cannot leave its confinement
	confine, narrow := p.confine(mostPrivileges, p.flags.stateDir)
	machine.BeforeReading = func(cache string) {
		once.Do(func() {
			confine(cache)
			narrow(mostPrivileges) // a later catalog may need any that the agent's unit grants
		})
	}
	return hostagent.Run(c, machine, buildInfo().engine(), p.err)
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
		Short: "Show the agent's state and recent applies",
		Long: `status shows whether the agent is running, its errors, and its applies in the last hour. Use
gyrum status to see drift.

Exit codes: 0 healthy, 1 not running, failing, or enforcement has stopped.`,
		Args: noArgs,
		RunE: func(*cobra.Command, []string) error {
			state, process, err := agent.Read(local.FS(), p.flags.stateDir)
			if err != nil {
				return local.Hint(err)
			}
			if state == nil {
				return errors.New("no agent has run on this host yet; systemctl enable --now gyrum-agent starts it")
			}
			state.Known = nil // gyrum status says what differs
			outage, err := member.ReadOutage(p.flags.stateDir)
			if err != nil {
				return local.Hint(err)
			}
			p.print(agentStatus{process, state, outage}, func() {
				fmt.Fprint(p.out, text.Agent(state, process, time.Now()))
				if outage != nil {
					fmt.Fprintf(p.out, "Hub error since %s: %s\n", outage.Since.Local().Format(time.DateTime), text.Clean(outage.Text))
				}
			})
			if process == 0 || state.Problem != "" || state.Stopped != "" {
				return exit.With(drift.ExitError, nil)
			}
			return nil
		},
	}
}
