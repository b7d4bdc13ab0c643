// Package procnet parses the kernel's tables of TCP and UDP sockets, proc_net(5).
package procnet

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Protocol is TCP or UDP.
type Protocol string

// The protocols.
const (
	TCP Protocol = "tcp"
	UDP Protocol = "udp"
)

// Paths returns the protocol's tables for IPv4 and IPv6.
func (p Protocol) Paths() []string {
	ipv4 := "/proc/net/" + string(p)
	return []string{ipv4, ipv4 + "6"}
}

// Socket is a line of a table.
type Socket struct {
	Protocol Protocol
	Local    netip.AddrPort
	// Listening is set for a TCP socket that accepts connections, and for a UDP socket without a peer, which a client may have too.
	Listening bool
	// Inode is the number in the socket:[NUMBER] links of the processes that have it open.
	Inode string
}

// The states in which a socket of each protocol listens, from the kernel's tcp_states.h.
const (
	stateListen = "0A"
	stateClose  = "07"
)

// Read returns the sockets of a protocol in the caller's network namespace. root is "/" except in tests. A kernel without IPv6 is no error.
func Read(root string, p Protocol) ([]Socket, error) {
	var all []Socket
	var failures []error
	for _, table := range p.Paths() {
		text, err := os.ReadFile(filepath.Join(root, table))
		if errors.Is(err, fs.ErrNotExist) && strings.HasSuffix(table, "6") {
			continue
		}
		sockets, malformed := Parse(p, string(text))
		all = append(all, sockets...)
		failures = append(failures, err, malformed)
	}
	return all, errors.Join(failures...)
}

// Parse returns the sockets in one or more tables of a protocol. If a line is malformed, it returns the other sockets and an error.
func Parse(p Protocol, text string) ([]Socket, error) {
	var sockets []Socket
	var firstErr error
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) == 0 || fields[0] == "sl" { // the heading
			continue
		}
		s, ok := parseSocket(p, fields)
		if ok {
			sockets = append(sockets, s)
		} else if firstErr == nil {
			firstErr = fmt.Errorf("the kernel's table of %s sockets has a line of an unknown form: %.80q", p, strings.Join(fields, " "))
		}
	}
	return sockets, firstErr
}

func parseSocket(p Protocol, fields []string) (Socket, bool) {
	const local, state, inode = 1, 3, 9
	if len(fields) <= inode {
		return Socket{}, false
	}
	addressDigits, portDigits, _ := strings.Cut(fields[local], ":")
	address, ok := parseAddress(addressDigits)
	port, err := strconv.ParseUint(portDigits, 16, 16)
	if !ok || err != nil {
		return Socket{}, false
	}
	listening := stateListen
	if p == UDP {
		listening = stateClose
	}
	return Socket{Protocol: p, Local: netip.AddrPortFrom(address, uint16(port)), Listening: fields[state] == listening, Inode: fields[inode]}, true
}

// parseAddress decodes an address, which the kernel prints as 32-bit numbers in the machine's byte order.
func parseAddress(digits string) (netip.Addr, bool) {
	const wordLength = 8
	var raw []byte
	for ; len(digits) >= wordLength; digits = digits[wordLength:] {
		word, err := strconv.ParseUint(digits[:wordLength], 16, 32)
		if err != nil {
			return netip.Addr{}, false
		}
		raw = binary.NativeEndian.AppendUint32(raw, uint32(word))
	}
	address, ok := netip.AddrFromSlice(raw)
	return address, ok && digits == ""
}

// firstEphemeral is the lowest port that the kernel gives to clients.
const firstEphemeral = 32768

// Listeners returns the port or the file of each listening socket, by its inode. It includes the
// ports of containers, which a proxy can reach although they are not published.
func Listeners() map[string]string {
	table, _ := os.ReadFile("/proc/net/unix") // root can read it
	found := socketFiles(string(table))
	own, _ := os.Readlink("/proc/self/ns/net")
	processes, _ := filepath.Glob("/proc/[0-9]*")
	isRead := map[string]bool{}
	for _, dir := range append([]string{"/proc/self"}, processes...) {
		network, err := os.Readlink(dir + "/ns/net")
		if err != nil || isRead[network] {
			continue // a process may end at any moment
		}

		isRead[network] = true
		for _, name := range []string{"tcp", "tcp6", "udp", "udp6"} {
			table, _ = os.ReadFile(dir + "/net/" + name)
			sockets, _ := Parse(Protocol(name[:3]), string(table))
			for _, s := range sockets {
				isServer := s.Listening && (s.Protocol == TCP || s.Local.Port() < firstEphemeral)
				if isServer && network == own {
					found[s.Inode] = fmt.Sprint(s.Protocol, s.Local.Port())
				} else if isServer && !s.Local.Addr().IsLoopback() {
					found[s.Inode] = s.Inode // no other container takes it, even with the same namespace number
				}
			}
		}
	}
	return found
}

// socketFiles is Listeners for the kernel's table of Unix sockets. It leaves out those of logins.
func socketFiles(table string) map[string]string {
	const flags, inode, file, accepts = 3, 6, 7, "00010000"
	found := map[string]string{}
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		isServer := len(fields) > file && fields[flags] == accepts && fields[file][0] != '@'
		if isServer && !strings.HasPrefix(fields[file], "/run/user/") {
			found[fields[inode]] = fields[file]
		}
	}
	return found
}
