package preview

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/host"
)

const nonlocalBind = "/proc/sys/net/ipv4/ip_nonlocal_bind"

// addressesFor returns the host's IPv4 addresses if a command asks for them. It returns none if the host lets programs listen on any
// address, or if this process may not list them.
func addressesFor(commands []host.CommandSpec) (addresses []netip.Addr) {
	if !slices.ContainsFunc(commands, func(c host.CommandSpec) bool { return c.OwnAddresses }) {
		return nil
	}
	setting, err := os.ReadFile(nonlocalBind)
	if err != nil || strings.TrimSpace(string(setting)) != "0" {
		return nil
	}
	assigned, err := net.InterfaceAddrs()
	if err != nil {
		return nil
	}
	for _, a := range assigned {
		prefix, err := netip.ParsePrefix(a.String())
		if err == nil && prefix.Addr().Is4() && !prefix.Addr().IsLoopback() {
			addresses = append(addresses, prefix.Addr())
		}
	}
	return append(addresses, netip.AddrFrom4(anyName))
}

// limitAddresses gives lo the addresses, and forbids listening on others. If that fails, all addresses stay allowed.
func limitAddresses(addresses []netip.Addr) {
	if len(addresses) == 0 {
		return
	}
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer unix.Close(socket)
	slices.SortFunc(addresses, netip.Addr.Compare)
	for i, address := range slices.Compact(addresses) {
		alias := fmt.Sprintf("lo:%d", i)
		if setAddress(socket, alias, unix.SIOCSIFADDR, address.As4()) != nil {
			return
		}
		if setAddress(socket, alias, unix.SIOCSIFNETMASK, [4]byte{255, 255, 255, 255}) != nil {
			return
		}
	}
	_ = os.WriteFile(nonlocalBind, []byte("0"), 0)
}

func setAddress(socket int, name string, request uint, address [4]byte) error {
	ifreq, err := unix.NewIfreq(name)
	if err != nil {
		return err
	}
	if err := ifreq.SetInet4Addr(address[:]); err != nil {
		return err
	}
	return unix.IoctlIfreq(socket, request, ifreq)
}
