package discover

import (
	"net/netip"
	"slices"

	"gyrum.ai/internal/format/procnet"
	"gyrum.ai/internal/system/inventory"
)

// tcpProbe is the field health of a unit.
type tcpProbe struct {
	TCP     uint16 `yaml:"tcp"`
	Address string `yaml:"address,omitempty"`
}

// addProbe makes a unit's resource test one of the TCP ports on which the unit listens.
func (m *Machine) addProbe(x *Resource, u *unit) {
	// Such a unit, like cron or Docker, starts the programs of others. A restart would not bring their ports back.
	if u.sparesChildren && !u.local() && len(u.services) == 0 {
		return
	}
	var best tcpProbe
	for _, port := range m.facts.Ports {
		if port.Service != u.name || port.Protocol != procnet.TCP || port.High() {
			continue
		}
		if probe := probeOf(port); best.TCP == 0 || probe.isBetterThan(best) {
			best = probe
		}
	}
	if best.TCP != 0 {
		x.Set("health", best)
		x.Comment = "If you move the service to another port, change health too."
	}
}

// isBetterThan prefers a port on loopback, which every host and every rehearsal has, and then the lower number.
func (p tcpProbe) isBetterThan(other tcpProbe) bool {
	if (p.Address == "") != (other.Address == "") {
		return p.Address == ""
	}
	return p.TCP < other.TCP
}

func probeOf(port inventory.Port) tcpProbe {
	onLoopback := slices.ContainsFunc(port.Addresses, func(text string) bool {
		address, err := netip.ParseAddr(text)
		return err == nil && address.IsUnspecified() || text == "127.0.0.1" || text == "::1"
	})
	if onLoopback {
		return tcpProbe{TCP: port.Number}
	}
	return tcpProbe{TCP: port.Number, Address: port.Addresses[0]}
}
