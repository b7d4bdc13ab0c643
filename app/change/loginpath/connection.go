// Package loginpath observes, on a host, what one SSH login depends on: the network that carries its connection, the settings that admit
// its user, and the sshd that will serve it after a restart. Comparing two observations shows whether a change concerns the login.
package loginpath

import (
	"net"
	"net/netip"
	"strings"

	"gyrum.ai/internal/system/packetfilter"
)

// Connection is the TCP connection of a login, as the host sees it. The zero value stands for an unknown one.
type Connection struct {
	Client netip.AddrPort `json:"client"`
	Server netip.AddrPort `json:"server"`
}

// ParseConnection parses the value of SSH_CONNECTION. It returns the zero value if that describes no TCP connection.
func ParseConnection(text string) Connection {
	fields := strings.Fields(text)
	if len(fields) != 4 {
		return Connection{}
	}
	c := Connection{Client: parseEndpoint(fields[0], fields[1]), Server: parseEndpoint(fields[2], fields[3])}
	if !c.Known() {
		return Connection{}
	}
	return c
}

func parseEndpoint(address, port string) netip.AddrPort {
	endpoint, err := netip.ParseAddrPort(net.JoinHostPort(address, port))
	if err != nil {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(endpoint.Addr().WithZone("").Unmap(), endpoint.Port())
}

// Known reports whether both ends are known.
func (c Connection) Known() bool {
	return c.Client.IsValid() && c.Server.IsValid() && c.Client.Addr().Is4() == c.Server.Addr().Is4()
}

// iptables returns the tools for the connection's IP version.
func (c Connection) iptables() packetfilter.Tools { return packetfilter.IptablesFor(c.Server.Addr()) }

func (c Connection) through(device string) packetfilter.Connection {
	return packetfilter.Connection{Client: c.Client, Server: c.Server, Device: device}
}
