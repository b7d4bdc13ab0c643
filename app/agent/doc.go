// Package agent is the daemon that checks a host again whenever it may have changed. It changes
// nothing itself: for roles that the catalog marks as enforced, it starts the unit that applies a
// plan.
//
//	err := agent.Run(ctx, agent.Config{Interval: 30 * time.Minute, Open: agent.ThisMachine(engineConfig)})
//
// One loop does everything, and one set, Due, says what it has to look at next. The kernel, systemd and dpkg only say that something may
// have changed. When that is not certain, such as after lost messages, the agent begins again: it reads the catalog, watches everything
// anew and checks every resource.
package agent
