package nftables

import (
	"net/netip"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

var (
	tableBlock  = lazy.Regexp(`(?s)^table\s+(?:(ip6?|inet|arp|bridge|netdev)\s+)?[^\s{]+\s*\{(.*)\}$`)
	routingHook = lazy.Regexp(`\bhook\s+(forward|prerouting)\b`)
	mayDrop     = lazy.Regexp(`\b(drop|reject|jump|goto)\b`)
	bySource    = lazy.Regexp(`\bsaddr\b`)
	byInterface = lazy.Regexp(`\biif(name)?\b`)
	flushAll    = lazy.Regexp(`\bflush\s+ruleset(\s+ip)?[ \t]*($|[;\n"'&|])`)
	toBridge    = lazy.Regexp(`\boifname\s+"([^"*]+)(\*?)"`)
	toNetworks  = lazy.Regexp(`\bip\s+daddr\s+` + operand)
	prefixText  = lazy.Regexp(`[\d.]+/\d+`)
	onlyDNAT    = lazy.Regexp(`\bct\s+status\s+dnat\b.*\b(jump|goto)\b`)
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

// SkipsBridge reports whether a table's rules filter published ports only on the bridges that they
// choose, and have neither the name nor the subnet of this one.
func SkipsBridge(rules, name string, subnet netip.Prefix) bool {
	code := withoutComments(rules)
	names := toBridge().FindAllStringSubmatch(code, -1)
	if len(names) == 0 || !onlyDNAT().MatchString(code) {
		return false
	}

	for _, m := range names {
		isPattern := m[2] == "*"
		if name == m[1] || (isPattern && strings.HasPrefix(name, m[1])) {
			return false
		}
	}

	hasSubnet := func(text string) bool {
		network, err := netip.ParsePrefix(text)
		return err == nil && network.Contains(subnet.Addr())
	}
	return !slices.ContainsFunc(toNetworks().FindAllStringSubmatch(code, -1), func(m []string) bool {
		return slices.ContainsFunc(prefixText().FindAllString(m[1], -1), hasSubnet)
	})
}
