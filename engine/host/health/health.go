// Package health probes services on the addresses of this host. It resolves no names, uses no proxy and follows no redirects.
package health

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"gyrum.ai/engine/host"
)

// answerTime limits the wait for a connection, and that for a response.
const answerTime = 5 * time.Second

var loopback = []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}

// Prober runs probes.
type Prober struct {
	// Helper returns what Listing returns in another process. It is for a sandbox that forbids netlink sockets, and may be nil.
	Helper func(context.Context) (string, error)
}

// Probe returns why a service is unhealthy, or nil. If owners names any units, the listening socket must belong to one of them.
// The error contains nothing that the service sent except a status code.
func (p Prober) Probe(ctx context.Context, h host.UnitHealth, owners []string) error {
	if h.TCP != 0 {
		if err := p.knock(ctx, h, owners); err != nil {
			return fmt.Errorf("TCP port %d: %w", h.TCP, brief(err))
		}
	}
	if h.HTTP != "" {
		if err := p.get(ctx, h.HTTP, h.Status, owners); err != nil {
			return fmt.Errorf("%s: %w", h.HTTP, brief(err))
		}
	}
	return nil
}

// knock opens and closes a connection to the TCP port.
func (p Prober) knock(ctx context.Context, h host.UnitHealth, owners []string) error {
	addresses, err := parseHost(cmp.Or(h.Address, "localhost"))
	if err != nil {
		return err
	}
	conn, err := p.connect(ctx, addresses, h.TCP, owners)
	if err == nil {
		conn.Close()
	}
	return err
}

// connect returns a connection to the first address that has a listener.
func (p Prober) connect(ctx context.Context, addresses []netip.Addr, port uint16, owners []string) (net.Conn, error) {
	var first error
	for _, address := range addresses {
		to := netip.AddrPortFrom(address, port)
		if err := requireOwn(ctx, to); err != nil {
			return nil, err
		}
		conn, err := (&net.Dialer{Timeout: answerTime}).DialTCP(ctx, "tcp", netip.AddrPort{}, to)
		serving := serving(p.listeners(ctx), to)
		if err == nil {
			if err := checkOwner(serving, owners); err != nil {
				conn.Close()
				return nil, err
			}
			return conn, nil
		}
		first = cmp.Or(first, err)
		if len(serving) > 0 {
			break // a container engine reserves a forwarded port with a socket, which would accept on the next address
		}
	}
	return nil, first
}

// brief removes what differs between two equal failures, such as the source port.
func brief(err error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no answer within %v", answerTime)
	}
	if errno, is := errors.AsType[syscall.Errno](err); is {
		return errno
	}
	return err
}

// listener is a listening TCP socket.
type listener struct {
	address netip.AddrPort
	v6Only  bool
	// cgroup is the ID of the control group in which the socket was created, or 0 if the kernel does not report it.
	cgroup uint64
}

// serving returns the listeners among which the kernel chooses for a connection. There are several with SO_REUSEPORT.
func serving(all []listener, to netip.AddrPort) []listener {
	for _, bound := range []netip.Addr{to.Addr(), netip.IPv4Unspecified(), netip.IPv6Unspecified()} {
		found := slices.DeleteFunc(slices.Clone(all), func(l listener) bool {
			otherFamily := to.Addr().Is4() && l.v6Only || to.Addr().Is6() && bound.Is4()
			return otherFamily || l.address != netip.AddrPortFrom(bound, to.Port())
		})
		if len(found) > 0 {
			return found
		}
	}
	return nil
}
