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
)

// routeTo asks the kernel how it routes the replies of a connection. Minimal hosts lack the program ip.
func routeTo(c Connection) route {
	client, server := c.Client.Addr(), c.Server.Addr()
	request := make([]byte, unix.SizeofRtMsg)
	request[0] = family(client)
	request[1] = byte(client.BitLen())
	request[2] = byte(server.BitLen())
	request = appendAttribute(request, unix.RTA_DST, client.AsSlice())
	request = appendAttribute(request, unix.RTA_SRC, server.AsSlice())
	reply, err := askKernel(unix.RTM_GETROUTE, 0, request)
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

// loopbackIndex is the index of lo in every network namespace.
const loopbackIndex = 1

// startLoopback starts lo in the network namespace of the calling thread, and assigns addresses to it.
func startLoopback(addresses ...netip.Addr) error {
	link := make([]byte, unix.SizeofIfInfomsg)
	binary.NativeEndian.PutUint32(link[4:], loopbackIndex)
	binary.NativeEndian.PutUint32(link[8:], unix.IFF_UP)  // the flags
	binary.NativeEndian.PutUint32(link[12:], unix.IFF_UP) // their mask
	if _, err := askKernel(unix.RTM_NEWLINK, unix.NLM_F_ACK, link); err != nil {
		return err
	}
	for _, address := range addresses {
		request := make([]byte, unix.SizeofIfAddrmsg)
		request[0] = family(address)
		request[1] = byte(address.BitLen())
		request[2] = unix.IFA_F_NODAD
		binary.NativeEndian.PutUint32(request[4:], loopbackIndex)
		request = appendAttribute(request, unix.IFA_LOCAL, address.AsSlice())
		_, err := askKernel(unix.RTM_NEWADDR, unix.NLM_F_ACK|unix.NLM_F_CREATE, request)
		if err != nil && !errors.Is(err, unix.EEXIST) {
			return err
		}
	}
	return nil
}

func family(address netip.Addr) byte {
	if address.Is4() {
		return unix.AF_INET
	}
	return unix.AF_INET6
}

// appendAttribute appends a netlink attribute. It must be the last one, unless its length is a multiple of four.
func appendAttribute(message []byte, kind uint16, value []byte) []byte {
	message = binary.NativeEndian.AppendUint16(message, uint16(unix.SizeofRtAttr+len(value)))
	message = binary.NativeEndian.AppendUint16(message, kind)
	return append(message, value...)
}

// deleteTable deletes a table of nftables, with all that it contains. It is for hosts that have neither nft nor iptables.
func deleteTable(family, name string) error {
	families := map[string]byte{"inet": unix.NFPROTO_INET, "ip": unix.NFPROTO_IPV4, "ip6": unix.NFPROTO_IPV6, "netdev": unix.NFPROTO_NETDEV}
	batch := []byte{unix.AF_UNSPEC, unix.NFNETLINK_V0, 0, unix.NFNL_SUBSYS_NFTABLES}
	table := appendAttribute([]byte{families[family], unix.NFNETLINK_V0, 0, 0}, unix.NFTA_TABLE_NAME, []byte(name+"\x00"))
	_, err := exchange(unix.NETLINK_NETFILTER, slices.Concat(
		netlinkMessage(unix.NFNL_MSG_BATCH_BEGIN, 0, batch),
		netlinkMessage(unix.NFNL_SUBSYS_NFTABLES<<8|unix.NFT_MSG_DELTABLE, unix.NLM_F_ACK, table),
		netlinkMessage(unix.NFNL_MSG_BATCH_END, 0, batch)))
	return err
}

// netlinkMessage returns a netlink message with its header and padding.
func netlinkMessage(kind, flags uint16, body []byte) []byte {
	padding := make([]byte, -len(body)&3)
	header := make([]byte, unix.SizeofNlMsghdr)
	binary.NativeEndian.PutUint32(header, uint32(len(header)+len(body)+len(padding)))
	binary.NativeEndian.PutUint16(header[4:], kind)
	binary.NativeEndian.PutUint16(header[6:], unix.NLM_F_REQUEST|flags)
	return slices.Concat(header, body, padding)
}

// askKernel sends one request to rtnetlink(7) and returns the first message of the answer.
func askKernel(kind, flags uint16, body []byte) (*syscall.NetlinkMessage, error) {
	return exchange(unix.NETLINK_ROUTE, netlinkMessage(kind, flags, body))
}

func exchange(protocol int, requests []byte) (*syscall.NetlinkMessage, error) {
	socket, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, protocol)
	if err != nil {
		return nil, err
	}
	defer unix.Close(socket)

	if err := unix.Sendto(socket, requests, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return nil, err
	}

	answer := make([]byte, 8192)
	size, _, err := unix.Recvfrom(socket, answer, 0)
	if err != nil {
		return nil, err
	}
	messages, err := syscall.ParseNetlinkMessage(answer[:size])
	if err != nil || len(messages) == 0 {
		return nil, errors.Join(errors.New("the kernel's answer is invalid"), err)
	}
	first := &messages[0]
	if first.Header.Type == unix.NLMSG_ERROR {
		if code := int32(binary.NativeEndian.Uint32(first.Data)); code != 0 {
			return nil, syscall.Errno(-code)
		}
	}
	return first, nil
}
