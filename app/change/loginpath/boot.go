package loginpath

import (
	"cmp"
	"context"
	"sync"
)

// Forecast is what a change means for a login after the next start of a service or of the host. The zero value stands for no harm.
type Forecast struct {
	// Lockout is the reason why the login will fail, and Doubt the reason why that cannot be ruled out.
	Lockout, Doubt string
}

// Boot describes what would carry a connection after a reboot.
type Boot struct {
	network  bootNetwork
	firewall bootFirewall
}

// ObserveBoot returns what the host's files would set up for a connection. earlier is the zero
// value, or an observation from before a change, for the same address.
func ObserveBoot(ctx context.Context, c Connection, earlier Boot) (b Boot) {
	if !c.Known() {
		return b
	}
	device, _ := describeAddress(c.Server.Addr())
	route := routeTo(c)
	var firewall sync.WaitGroup
	firewall.Go(func() { b.firewall = observeBootFirewall(ctx, c, cmp.Or(route.device, device), earlier.firewall) })
	b.network = observeBootNetwork(ctx, c, device, route)
	firewall.Wait()
	return b
}

// Judge returns what has become worse. What was broken or unknown before is not held against a change.
func (b Boot) Judge(before Boot) []Forecast {
	return []Forecast{b.network.judge(before.network), b.firewall.judge(before.firewall)}
}
