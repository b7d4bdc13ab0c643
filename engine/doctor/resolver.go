package doctor

import (
	"context"
	"crypto/rand"
	"net"
	"net/netip"
	"os"
	"strings"
	"time"

	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/initroot"
)

const (
	// maxNameServers is how many the C library uses.
	maxNameServers = 3
	dnsPort        = 53
	// A name server gets several queries, because UDP can lose one, and because a local one may be starting.
	queryAttempts = 4
	queryInterval = 750 * time.Millisecond
)

// askNameServers finds out in the background how the name servers in a resolv.conf answer. It asks
// only on a running system, and not without that file's name.
func askNameServers(ctx context.Context, resolvConf string) <-chan verdict.Resolver {
	result := make(chan verdict.Resolver, 1)
	if resolvConf == "" || initroot.Check() != nil {
		result <- verdict.NotAsked
		return result
	}
	go func() {
		configuration, _ := os.ReadFile(resolvConf) // without the file, the host has no name server
		result <- bestAnswer(ctx, parseNameServers(string(configuration)))
	}()
	return result
}

// parseNameServers returns the servers that the C library takes from the content of resolv.conf.
func parseNameServers(configuration string) []netip.AddrPort {
	var servers []netip.AddrPort
	for line := range strings.Lines(configuration) {
		fields := strings.Fields(line)
		if len(fields) < 2 || fields[0] != "nameserver" || !strings.HasPrefix(line, "nameserver") {
			continue
		}
		address, err := netip.ParseAddr(fields[1])
		if err == nil && len(servers) < maxNameServers {
			servers = append(servers, netip.AddrPortFrom(address, dnsPort))
		}
	}
	return servers
}

// bestAnswer asks all servers at once, and returns as soon as one resolves.
func bestAnswer(ctx context.Context, servers []netip.AddrPort) verdict.Resolver {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan verdict.Resolver, len(servers))
	for _, server := range servers {
		go func() { answers <- askPatiently(ctx, server) }()
	}
	best := verdict.Silent
	for range servers {
		best = max(best, <-answers)
		if best == verdict.Resolving {
			return best
		}
	}
	if ctx.Err() != nil {
		return verdict.NotAsked
	}
	return best
}

// askPatiently asks one server for the name servers of the root zone, which reveals nothing about the host.
func askPatiently(ctx context.Context, server netip.AddrPort) verdict.Resolver {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(server))
	if err != nil {
		return verdict.Silent // there is no route to it
	}
	defer conn.Close()
	query := rootQuery()
	best := verdict.Silent
	for range queryAttempts {
		deadline := time.Now().Add(queryInterval)
		answer, isFinal := exchange(conn, query, deadline)
		best = max(best, answer)
		if isFinal {
			break
		}
		select {
		case <-ctx.Done():
			return best
		case <-time.After(time.Until(deadline)):
		}
	}
	return best
}

// exchange sends a query and classifies the reply. isFinal is set if asking again cannot give a better one.
func exchange(conn *net.UDPConn, query []byte, deadline time.Time) (answer verdict.Resolver, isFinal bool) {
	if err := conn.SetDeadline(deadline); err != nil {
		return verdict.Silent, true
	}
	if _, err := conn.Write(query); err != nil {
		return verdict.Silent, false
	}
	reply := make([]byte, 512)
	n, err := conn.Read(reply)
	if err != nil {
		return verdict.Silent, false
	}
	return classifyReply(query, reply[:n])
}

// The parts of a DNS message that are used here; see RFC 1035, section 4.1.
const (
	headerSize       = 12
	flagResponse     = 0x80
	flagRecursion    = 0x01
	responseCodeMask = 0x0f
	codeNoError      = 0
	codeServerFailed = 2
	codeNoSuchName   = 3
	typeNS           = 2
	classInternet    = 1
)

func rootQuery() []byte {
	header := make([]byte, headerSize)
	rand.Read(header[:2]) // the ID
	header[2] = flagRecursion
	header[5] = 1 // the number of questions
	return append(header, 0, 0, typeNS, 0, classInternet)
}

func classifyReply(query, reply []byte) (answer verdict.Resolver, isFinal bool) {
	if len(reply) < headerSize || string(reply[:2]) != string(query[:2]) || reply[2]&flagResponse == 0 {
		return verdict.Silent, false
	}
	switch reply[3] & responseCodeMask {
	case codeNoError, codeNoSuchName:
		return verdict.Resolving, true
	case codeServerFailed: // its own upstream may answer the next time
		return verdict.Refusing, false
	}
	return verdict.Refusing, true
}
