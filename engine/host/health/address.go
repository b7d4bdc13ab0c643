package health

import (
	"context"
	"fmt"
	"net"
	"net/netip"
)

// parseHost returns the addresses of localhost, or an IP address that a host can have, other than a link-local one.
func parseHost(text string) ([]netip.Addr, error) {
	if text == "localhost" {
		return loopback, nil
	}
	address, err := netip.ParseAddr(text)
	if address = address.Unmap(); err != nil || address.Zone() != "" || !address.IsLoopback() && !address.IsGlobalUnicast() {
		return nil, fmt.Errorf("%s is not a loopback, private or public IP address", text)
	}
	return []netip.Addr{address}, nil
}

// requireOwn returns an error unless this host has the address. It asks the kernel for a route by connecting a UDP socket, which
// sends nothing. Listing the interfaces needs netlink, which the agent may not use, and a bind alone succeeds with ip_nonlocal_bind.
func requireOwn(ctx context.Context, to netip.AddrPort) error {
	if to.Addr().IsLoopback() {
		return nil
	}
	// IPv4 has no route from a foreign source. IPv6 has, but chooses the destination as the source if it is local.
	var from netip.AddrPort
	if to.Addr().Is4() {
		from = netip.AddrPortFrom(to.Addr(), 0)
	}
	if conn, err := new(net.Dialer).DialUDP(ctx, "udp", from, to); err == nil {
		defer conn.Close()
		if conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap() == to.Addr() {
			return nil
		}
	}
	return fmt.Errorf("%s is not an address of this host, so it was not probed", to.Addr())
}
