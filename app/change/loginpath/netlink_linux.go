package loginpath

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/system/netlink"
)

// routeTo asks the kernel how it routes the replies of a connection. Minimal hosts lack the program ip.
func routeTo(c Connection) route {
	client, server := c.Client.Addr(), c.Server.Addr()
	request := make([]byte, unix.SizeofRtMsg)
	request[0] = netlink.Family(client)
	request[1] = byte(client.BitLen())
	request[2] = byte(server.BitLen())
	request = netlink.AppendAttribute(request, unix.RTA_DST, client.AsSlice())
	request = netlink.AppendAttribute(request, unix.RTA_SRC, server.AsSlice())
	reply, err := netlink.Ask(unix.RTM_GETROUTE, 0, request)
	if err != nil {
		return route{description: err.Error()}
	}
	attributes, err := syscall.ParseNetlinkRouteAttr(reply)
	if err != nil {
		return route{description: err.Error()}
	}

	var device string
	var gateway []byte
	for _, a := range attributes {
		switch a.Attr.Type {
		case unix.RTA_GATEWAY, unix.RTA_VIA:
			gateway = a.Value
		case unix.RTA_OIF:
			if d, err := net.InterfaceByIndex(int(binary.NativeEndian.Uint32(a.Value))); err == nil {
				device = d.Name
			}
		}
	}
	via, _ := netip.AddrFromSlice(gateway) // it is invalid without a gateway
	return route{device: device, gateway: via, description: fmt.Sprintf("through %s via %s", device, net.IP(gateway))}
}

// deleteTable deletes a table of nftables, with all that it contains. It is for hosts that have neither nft nor iptables.
func deleteTable(family, name string) error {
	families := map[string]byte{"inet": unix.NFPROTO_INET, "ip": unix.NFPROTO_IPV4, "ip6": unix.NFPROTO_IPV6, "netdev": unix.NFPROTO_NETDEV}
	batch := []byte{unix.AF_UNSPEC, unix.NFNETLINK_V0, 0, unix.NFNL_SUBSYS_NFTABLES}
	table := netlink.AppendAttribute([]byte{families[family], unix.NFNETLINK_V0, 0, 0}, unix.NFTA_TABLE_NAME, []byte(name+"\x00"))
	_, err := netlink.Exchange(unix.NETLINK_NETFILTER, slices.Concat(
		netlink.Message(unix.NFNL_MSG_BATCH_BEGIN, 0, batch),
		netlink.Message(unix.NFNL_SUBSYS_NFTABLES<<8|unix.NFT_MSG_DELTABLE, unix.NLM_F_ACK, table),
		netlink.Message(unix.NFNL_MSG_BATCH_END, 0, batch)))
	return err
}

// startLoopback starts lo in the network namespace of the calling thread, and assigns addresses to it.
func startLoopback(addresses ...netip.Addr) error {
	err := netlink.Start(netlink.Loopback)
	for _, address := range addresses {
		err = errors.Join(err, netlink.Assign(netlink.Loopback, netip.PrefixFrom(address.WithZone(""), address.BitLen())))
		err = errors.Join(err, addLocalRoute(address))
	}
	return err
}

// addLocalRoute makes an address of lo reachable at once. For IPv6, the kernel adds its own route
// in the background, which on a busy host is too late for the first connection.
func addLocalRoute(address netip.Addr) error {
	request := make([]byte, unix.SizeofRtMsg)
	request[0] = netlink.Family(address)
	request[1] = byte(address.BitLen())
	request[4] = unix.RT_TABLE_LOCAL
	request[6] = unix.RT_SCOPE_HOST
	request[7] = unix.RTN_LOCAL
	request = netlink.AppendAttribute(request, unix.RTA_DST, address.AsSlice())
	request = netlink.AppendAttribute(request, unix.RTA_OIF, binary.NativeEndian.AppendUint32(nil, netlink.Loopback))

	_, err := netlink.Ask(unix.RTM_NEWROUTE, unix.NLM_F_ACK|unix.NLM_F_CREATE|unix.NLM_F_REPLACE, request)
	return err
}
