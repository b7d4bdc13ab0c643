package netlink

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// Loopback is the index of lo in every network namespace.
const Loopback = 1

// Start brings up the interface with an index.
func Start(index int) error {
	link := make([]byte, unix.SizeofIfInfomsg)
	binary.NativeEndian.PutUint32(link[4:], uint32(index))
	binary.NativeEndian.PutUint32(link[8:], unix.IFF_UP)  // the flags
	binary.NativeEndian.PutUint32(link[12:], unix.IFF_UP) // their mask
	_, err := Ask(unix.RTM_NEWLINK, unix.NLM_F_ACK, link)
	return err
}

// AddLink creates an interface of a kind, such as veth.
func AddLink(name, kind string) error {
	link := AppendAttribute(make([]byte, unix.SizeofIfInfomsg), unix.IFLA_IFNAME, []byte(name+"\x00"))
	link = AppendAttribute(link, unix.IFLA_LINKINFO, AppendAttribute(nil, unix.IFLA_INFO_KIND, []byte(kind)))
	_, err := Ask(unix.RTM_NEWLINK, unix.NLM_F_ACK|unix.NLM_F_CREATE|unix.NLM_F_EXCL, link)
	return err
}

// Assign gives an address to the interface with an index, unless it has that already. It adds no route to the address's network.
func Assign(index int, address netip.Prefix) error {
	request := make([]byte, unix.SizeofIfAddrmsg)
	request[0] = Family(address.Addr())
	request[1] = byte(address.Bits())
	binary.NativeEndian.PutUint32(request[4:], uint32(index))
	request = AppendAttribute(request, unix.IFA_LOCAL, address.Addr().AsSlice())
	request = AppendAttribute(request, unix.IFA_FLAGS, binary.NativeEndian.AppendUint32(nil, unix.IFA_F_NODAD|unix.IFA_F_NOPREFIXROUTE))
	_, err := Ask(unix.RTM_NEWADDR, unix.NLM_F_ACK|unix.NLM_F_CREATE, request)
	if errors.Is(err, unix.EEXIST) {
		return nil
	}
	return err
}

// Family returns the address family of an address.
func Family(address netip.Addr) byte {
	if address.Is4() {
		return unix.AF_INET
	}
	return unix.AF_INET6
}

// AppendAttribute appends a netlink attribute with its padding.
func AppendAttribute(message []byte, kind uint16, value []byte) []byte {
	message = binary.NativeEndian.AppendUint16(message, uint16(unix.SizeofRtAttr+len(value)))
	message = binary.NativeEndian.AppendUint16(message, kind)
	return slices.Concat(message, value, make([]byte, -len(value)&3))
}

// Message returns a netlink message with its header and padding.
func Message(kind, flags uint16, body []byte) []byte {
	padding := make([]byte, -len(body)&3)
	header := make([]byte, unix.SizeofNlMsghdr)
	binary.NativeEndian.PutUint32(header, uint32(len(header)+len(body)+len(padding)))
	binary.NativeEndian.PutUint16(header[4:], kind)
	binary.NativeEndian.PutUint16(header[6:], unix.NLM_F_REQUEST|flags)
	return slices.Concat(header, body, padding)
}

// Ask sends one request to rtnetlink(7) and returns the first message of the answer.
func Ask(kind, flags uint16, body []byte) (*syscall.NetlinkMessage, error) {
	return Exchange(unix.NETLINK_ROUTE, Message(kind, flags, body))
}

// Exchange sends messages and returns the first one of the answer.
func Exchange(protocol int, requests []byte) (*syscall.NetlinkMessage, error) {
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
