package nftables

import (
	"strings"

	"gyrum.ai/internal/lazy"
)

var (
	tableBlock  = lazy.Regexp(`(?s)^table\s+(?:(ip6?|inet|arp|bridge|netdev)\s+)?[^\s{]+\s*\{(.*)\}$`)
	routingHook = lazy.Regexp(`\bhook\s+(forward|prerouting)\b`)
	mayDrop     = lazy.Regexp(`\b(drop|reject|jump|goto)\b`)
	bySource    = lazy.Regexp(`\bsaddr\b`)
	byInterface = lazy.Regexp(`\biif(name)?\b`)
	flushAll    = lazy.Regexp(`\bflush\s+ruleset(\s+ip)?[ \t]*($|[;\n"'&|])`)
	swapUDP     = strings.NewReplacer("tcp", "udp", "udp", "tcp")
)

// Flushes reports whether a script of nft or of the shell deletes all tables for IPv4.
func Flushes(script string) bool {
	for line := range strings.Lines(script) {
		code, _, _ := strings.Cut(line, "#")
		if flushAll().MatchString(code) {
			return true
		}
	}
	return false
}

// IPv4Tables returns the rules of those tables in a script that see IPv4 packets. It returns none if an included file may add rules.
func IPv4Tables(script string) (tables []string) {
	if len(Includes(script, []string{"/"})) > 0 {
		return nil
	}
	for _, s := range statements(withoutComments(script)) {
		m := tableBlock().FindStringSubmatch(s)
		if m != nil && (Table{Family: m[1]}).SeesIPv4() {
			tables = append(tables, m[2])
		}
	}
	return tables
}

// SeesIPv4 reports whether a table's hooks get the host's IPv4 packets. A script may omit the family ip.
func (t Table) SeesIPv4() bool { return t.Family == "ip" || t.Family == "inet" || t.Family == "" }

// Closes reports whether a table's rules keep the public from a port of tcp or udp: they drop new connections, at most with exceptions for
// some sources or interfaces. With forSome, such an exception counts as opening the port.
func Closes(rules, protocol, port string, forSome bool) bool {
	if NeedsSSHPorts(rules) { // a published port is not one of sshd's, and nothing is published on port 0
		rules = usesSSHPorts().ReplaceAllLiteralString(rules, "0")
	}
	if protocol == "udp" {
		rules = swapUDP.Replace(rules)
	}
	return filter{port: port, namedDrops: true, skipsExceptions: !forSome}.drops(rules)
}

// isException reports whether the conditions of a rule select some sources. An interface together with the port may be the public one.
func isException(match string, namesPort bool) bool {
	return bySource().MatchString(match) || byInterface().MatchString(match) && !namesPort
}

// FiltersForwarding reports whether a table's rules may drop packets that the host forwards.
func FiltersForwarding(rules string) bool {
	for _, s := range statements(withoutComments(rules)) {
		if routingHook().MatchString(s) && mayDrop().MatchString(s) {
			return true
		}
	}
	return false
}
