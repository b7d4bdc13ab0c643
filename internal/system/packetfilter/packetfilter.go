// Package packetfilter follows the packets of a TCP connection through a loaded rule set of nftables or iptables. It also loads the rules of
// the next boot in a copy of the host.
package packetfilter

import (
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// Connection is a TCP connection to this host. An unspecified address stands for an unknown one that is not a loopback address.
type Connection struct {
	Client, Server netip.AddrPort
	// Device is the interface that carries the connection. It is empty for an unknown one other than lo.
	Device string
}

// Listing is a rule set for one IP version, as its tools print it. A tool that is missing contributes nothing.
type Listing struct{ Iptables, Nftables string }

// ListNftables is the command that prints Listing.Nftables.
var ListNftables = []string{"nft", "--json", "--stateless", "list", "ruleset"}

// Tools are the programs that list and load the iptables rules of one IP version, and the family of their tables in nftables.
type Tools struct{ Save, Restore, Family string }

// IptablesFor returns the tools for the IP version of an address.
func IptablesFor(address netip.Addr) Tools {
	if address.Is6() {
		return Tools{Save: "ip6tables-save", Restore: "ip6tables-restore", Family: "ip6"}
	}
	return Tools{Save: "iptables-save", Restore: "iptables-restore", Family: "ip"}
}

// packet is a TCP packet of the connection.
type packet struct {
	from, to netip.AddrPort
	// state is the connection tracking state.
	state string
	// inbound is set for the client's packets.
	inbound bool
	// device is the interface through which the packet arrives or leaves. It is empty if that is unknown.
	device string
	// isWithinLimits is set if the packet is known to exceed no limit on the rate or the number of connections.
	isWithinLimits bool
}

// passes reports whether the packet passes a netfilter hook.
func (p packet) passes(hook string) bool {
	if p.inbound {
		return hook == "ingress" || hook == "prerouting" || hook == "input"
	}
	return hook == "output" || hook == "postrouting" || hook == "egress"
}

// Match is whether a condition holds for a packet. The smallest of several is their conjunction, and the largest their disjunction.
type Match int

// The values of Match.
const (
	Never Match = iota
	Perhaps
	Always
)

func matchIf(holds bool) Match {
	if holds {
		return Always
	}
	return Never
}

func (m Match) negated() Match { return Always - m }

// action is what a rule does with the packets that it matches.
type action int

const (
	// proceed is for rules that only count or log.
	proceed action = iota
	accept
	// drop drops or rejects a packet, and divert sends it elsewhere.
	drop
	divert
	leaveChain
	jumpToChain
	goToChain
)

// rule is a rule of nftables or iptables.
type rule struct {
	text    string
	matches func(packet) Match
	action  action
	// target is the key of the chain for jumpToChain and goToChain.
	target string
}

// chain is a list of rules. A base chain has a hook.
type chain struct {
	hook           string
	dropsByDefault bool
	rules          []rule
}

// ruleset has chains by a key that includes their table.
type ruleset map[string]*chain

// trace is the way of a packet through a chain.
type trace struct {
	// steps are the rules that may decide about the packet, in order.
	steps []string
	// mayDivert is set if one of the steps diverts the packet.
	mayDivert bool
	// decided is set if the packet cannot reach the end of the chain or return from it.
	decided bool
	// endsInDrop is set if the packet is dropped unless a rule that perhaps matches lets it go on, and mayEscape if there is such a rule.
	endsInDrop, mayEscape bool
}

// tracer follows one packet through a rule set.
type tracer struct {
	rules  ruleset
	packet packet
	traced map[string]trace
}

func (t *tracer) follow(key string) trace {
	known, seen := t.traced[key]
	if seen || t.rules[key] == nil {
		return known
	}
	t.traced[key] = trace{} // the kernel rejects loops
	t.traced[key] = t.followRules(t.rules[key].rules)
	return t.traced[key]
}

func (t *tracer) followRules(rules []rule) (way trace) {
	mayHaveLeft := false
	for _, r := range rules {
		matched := r.matches(t.packet)
		if matched == Never || r.action == proceed {
			continue
		}
		effect := t.effectOf(r)
		leaves := r.action == leaveChain || r.action == goToChain
		if len(effect.steps) == 0 && !leaves {
			continue // a jump to a chain for other packets
		}
		if matched == Perhaps {
			way.steps = append(way.steps, r.text)
		}
		way.steps = append(way.steps, effect.steps...)
		way.mayDivert = way.mayDivert || effect.mayDivert
		way.mayEscape = way.mayEscape || effect.mayEscape
		if matched == Always && (effect.decided || leaves) {
			way.decided = effect.decided && !mayHaveLeft
			way.endsInDrop = effect.endsInDrop && !mayHaveLeft
			return way
		}
		mayHaveLeft = mayHaveLeft || leaves
	}
	return way
}

// effectOf returns what happens to the packet if a rule matches it.
func (t *tracer) effectOf(r rule) trace {
	switch r.action {
	case accept:
		return trace{steps: []string{"accept"}, decided: true, mayEscape: true}
	case drop:
		return trace{steps: []string{r.text}, mayDivert: true, decided: true, endsInDrop: true}
	case divert:
		return trace{steps: []string{r.text}, mayDivert: true, decided: true, mayEscape: true}
	case jumpToChain, goToChain:
		return t.follow(r.target)
	}
	return trace{}
}

// obstacles describes the base chains that may divert a packet. Those that certainly let it pass do not appear, whatever else they contain.
func (rules ruleset) obstacles(p packet) (found []string) {
	t := &tracer{rules: rules, packet: p, traced: map[string]trace{}}
	for _, key := range slices.Sorted(maps.Keys(rules)) {
		c := rules[key]
		if !p.passes(c.hook) {
			continue
		}
		way := t.follow(key)
		steps := strings.Join(way.steps, "; ")
		if c.dropsByDefault && !way.decided {
			found = append(found, key+", "+p.state+": "+steps+"; drop by default")
		} else if way.mayDivert {
			found = append(found, key+", "+p.state+": "+steps)
		}
	}
	return found
}

// packetsOf returns one packet of each kind that a login needs.
func packetsOf(c Connection) []packet {
	return []packet{
		{from: c.Client, to: c.Server, state: "new", inbound: true, device: c.Device},
		{from: c.Client, to: c.Server, state: "established", inbound: true, device: c.Device},
		{from: c.Server, to: c.Client, state: "established", device: c.Device},
	}
}

// Obstacles describes the base chains that may keep a connection's packets from passing.
func (l Listing) Obstacles(c Connection) (found []string) {
	for _, rules := range l.parse(c) {
		for _, p := range packetsOf(c) {
			found = append(found, rules.obstacles(p)...)
		}
	}
	return found
}

// Drops returns whether the rules drop one of a connection's packets, and in which chain. A single connection exceeds no limit on new ones.
func (l Listing) Drops(c Connection) (dropped Match, chain string) {
	for _, rules := range l.parse(c) {
		for _, p := range packetsOf(c) {
			p.isWithinLimits = p.state == "new"
			if here, key := rules.drops(p); here > dropped {
				dropped = here
				chain = key
			}
		}
	}
	return dropped, chain
}

// parse returns the rule sets of iptables and of nftables for a connection's IP version.
func (l Listing) parse(c Connection) []ruleset {
	iptables, inNftables := parseIptables(l.Iptables)
	return []ruleset{iptables, parseNftables(l.Nftables, c.Server.Addr().Is4(), inNftables)}
}

// addressIn returns whether an address equals an address or lies in a prefix, given as text.
func addressIn(address netip.Addr, text string) Match {
	if address.IsUnspecified() && !strings.HasPrefix(text, "127.") {
		return Perhaps
	}
	if prefix, err := netip.ParsePrefix(text); err == nil {
		return matchIf(prefix.Contains(address))
	}
	if other, err := netip.ParseAddr(text); err == nil {
		return matchIf(other == address)
	}
	return Perhaps
}

// portIn returns whether a port lies between two numbers, given as text.
func portIn(port uint16, low, high string) Match {
	from, badLow := strconv.Atoi(low)
	to, badHigh := strconv.Atoi(high)
	if badLow != nil || badHigh != nil {
		return Perhaps
	}
	return matchIf(from <= int(port) && int(port) <= to)
}

// limitMatches returns whether a limit matches the packet. Most match until they are exceeded; with over, one matches from then on.
func (p packet) limitMatches(over bool) Match {
	if !p.isWithinLimits {
		return Perhaps
	}
	return matchIf(!over)
}

// deviceIs returns whether the packet's incoming or outgoing interface has a name, which may end in a wildcard.
func (p packet) deviceIs(incoming bool, name, wildcard string) Match {
	if incoming != p.inbound {
		return Never
	}
	if p.device == "" && name != "lo" {
		return Perhaps
	}
	if prefix, isPattern := strings.CutSuffix(name, wildcard); isPattern {
		return matchIf(strings.HasPrefix(p.device, prefix))
	}
	return matchIf(p.device == name)
}

// drops returns whether a base chain drops a packet, and its key. Drops that depend on something unknown, such as TCP's flags,
// are meant for other packets and do not count.
func (rules ruleset) drops(p packet) (dropped Match, key string) {
	t := &tracer{rules: rules, packet: p, traced: map[string]trace{}}
	for _, candidate := range slices.Sorted(maps.Keys(rules)) {
		c := rules[candidate]
		if !p.passes(c.hook) {
			continue
		}
		way := t.follow(candidate)
		here := matchIf(way.endsInDrop || (c.dropsByDefault && !way.decided))
		if way.mayEscape {
			here = min(here, Perhaps)
		}
		if here > dropped {
			dropped = here
			key = candidate
		}
	}
	return dropped, key
}
