package loginpath

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/preview"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/system/packetfilter"
)

// bootFirewall is what the rules that are loaded at boot do with a connection.
type bootFirewall struct {
	// loaders are the units that load them.
	loaders []string
	// dropped is whether they drop one of the connection's packets, and chain is where.
	dropped packetfilter.Match
	chain   string
	// problem is the reason why they could not be loaded for the test, or "".
	problem    string
	connection Connection

	// rules are what the loaders have loaded, and stamp is the ufwStamp from before that.
	rules packetfilter.Boot
	stamp string
}

func (b bootFirewall) judge(before bootFirewall) Forecast {
	rules := "the firewall rules of " + strings.Join(b.loaders, " and ")
	way := fmt.Sprintf("connections from %s to port %d (chain %s)", b.connection.Client.Addr(), b.connection.Server.Port(), b.chain)
	isWorse := b.dropped > before.dropped
	switch {
	case isWorse && b.dropped == packetfilter.Always:
		return Forecast{Lockout: rules + " drop " + way}
	case isWorse:
		return Forecast{Doubt: rules + " may drop " + way}
	case b.problem != "" && (before.problem == "" || !slices.Equal(b.loaders, before.loaders)):
		return Forecast{Doubt: rules + " could not be loaded for a test: " + b.problem}
	}
	return Forecast{}
}

// observeBootFirewall follows the connection's packets through the rules of the next boot. It does
// not load them again if they are certainly those of an earlier observation.
func observeBootFirewall(ctx context.Context, c Connection, device string, earlier bootFirewall) bootFirewall {
	loaders, err := packetfilter.Loaders(ctx)
	noteGap(ctx, err) // without systemd, there are none
	b := bootFirewall{loaders: loaders, connection: c, stamp: ufwStamp("", loaders), rules: earlier.rules}

	isUnchanged := b.stamp != "" && b.stamp == earlier.stamp && earlier.problem == ""
	if !isUnchanged {
		inCopy := host.Validation{Preview: preview.Run, Env: process.ToolEnv()}
		b.rules, err = packetfilter.LoadBoot(ctx, loaders, c.Server.Addr(), inCopy.RunScripts)
		if err != nil {
			b.problem = err.Error()
			return b
		}
	}

	b.problem = b.rules.Failure
	b.dropped, b.chain = b.rules.Drops(c.through(device))
	return b
}
