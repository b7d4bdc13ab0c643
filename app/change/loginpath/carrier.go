package loginpath

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"gyrum.ai/internal/format/procnet"
	"gyrum.ai/internal/system/packetfilter"
)

// Carrier describes what carries one connection. It leaves out everything that concerns only other connections, such as the
// addresses of other interfaces or the rules for other ports.
type Carrier struct {
	// Address describes the interface that has the server's address.
	Address string `json:"address"`
	// Route is the kernel's route to the client.
	Route string `json:"route"`
	// Rules are the firewall rules that may keep the connection's packets from passing.
	Rules []string `json:"rules"`
	// Listening reports whether a socket accepts new connections at the server's address and port.
	Listening bool `json:"listening"`
}

// ObserveCarrier returns the present carrier of a connection.
func ObserveCarrier(ctx context.Context, c Connection) Carrier {
	if !c.Known() {
		return Carrier{}
	}
	device, address := describeAddress(c.Server.Addr())
	route := routeTo(c)
	return Carrier{
		Address:   address,
		Route:     route.description,
		Rules:     observeRules(ctx, c, cmp.Or(route.device, device)),
		Listening: slices.ContainsFunc(listeners(), func(l listener) bool { return l.serves(c.Server) }),
	}
}

// observeRules returns the obstacles in the kernel's firewall. A tool that is missing or fails contributes none.
func observeRules(ctx context.Context, c Connection, device string) []string {
	listing := packetfilter.Listing{Iptables: observe(ctx, c.iptables().Save), Nftables: observe(ctx, packetfilter.ListNftables...)}
	return listing.Obstacles(c.through(device))
}

// Difference returns the first part that is not as before, or "".
func (c Carrier) Difference(before Carrier) string {
	switch {
	case c.Address != before.Address:
		return "the address of this connection"
	case c.Route != before.Route:
		return "the route of this connection"
	case c.Listening != before.Listening:
		return "sshd's listener for this connection"
	case !slices.Equal(c.Rules, before.Rules):
		return "the firewall rules for this connection"
	}
	return ""
}

// describeAddress returns the name of the interface that has an address, and a description of both. They are empty if no interface has it.
func describeAddress(address netip.Addr) (device, description string) {
	devices, err := net.Interfaces()
	if err != nil {
		return "", err.Error()
	}
	for _, d := range devices {
		assigned, _ := d.Addrs() // the interface may have just gone
		for _, a := range assigned {
			prefix, err := netip.ParsePrefix(a.String())
			if err == nil && prefix.Addr() == address {
				state := d.Flags & (net.FlagUp | net.FlagRunning)
				return d.Name, fmt.Sprintf("%s on %s %s, %s, MTU %d", prefix, d.Name, d.HardwareAddr, state, d.MTU)
			}
		}
	}
	return "", ""
}

// route is the way of the host's replies.
type route struct {
	device, description string
	gateway             netip.Addr
}

// listener is a listening TCP socket.
type listener struct {
	endpoint netip.AddrPort
	inode    string
}

// serves reports whether the socket accepts connections to an endpoint.
func (l listener) serves(server netip.AddrPort) bool {
	return l.endpoint.Port() == server.Port() && covers(l.endpoint.Addr(), server.Addr())
}

// covers reports whether a socket that is bound to one address accepts connections to another.
func covers(bound, server netip.Addr) bool {
	if bound.IsUnspecified() {
		return bound.Is6() || server.Is4() // the socket of ssh.socket serves both families
	}
	return bound.WithZone("") == server
}

// listeners returns the host's listening TCP sockets.
func listeners() []listener {
	sockets, _ := procnet.Read("/", procnet.TCP) // without the tables, nothing is known to listen
	return listenersAmong(sockets)
}

func listenersAmong(sockets []procnet.Socket) (found []listener) {
	for _, s := range sockets {
		if s.Listening {
			found = append(found, listener{endpoint: netip.AddrPortFrom(s.Local.Addr().Unmap(), s.Local.Port()), inode: s.Inode})
		}
	}
	return found
}
