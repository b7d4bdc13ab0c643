package nftables

import (
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/lazy"
)

var (
	block        = lazy.Regexp(`(?s)^(chain|set)\s+(\S+)\s*\{(.*)\}$`)
	setElements  = lazy.Regexp(`\belements\s*=\s*` + operand)
	inputHook    = lazy.Regexp(`\bhook\s+input\b`)
	dropPolicy   = lazy.Regexp(`\bpolicy\s+drop\b`)
	dormant      = lazy.Regexp(`\bflags\s+dormant\b`)
	verdictWord  = lazy.Regexp(`(?:^|\s)(accept|drop|reject|queue|return|jump|goto)(?:\s+(\S+)|$)`)
	portMatch    = lazy.Regexp(`\b(?:tcp|th)\s+dport\s+(?:vmap\s+)?` + operand)
	onlyLoopback = lazy.Regexp(`\biif(?:name)?\s+"?lo"?(?:\s|$)|\b[sd]addr\s+(?:127\.[\d./]+|::1(?:/128)?)(?:\s|$)`)
	connState    = lazy.Regexp(`\bct\s+state\s+[a-z{]`)
	everyPacket  = lazy.Regexp(`^(?:\s*(?:counter|log|prefix(?:\s+"[^"]*")?|level\s+\w+|(?:packets|bytes)\s+\d+|(?:meta\s+l4proto|ip\s+protocol)\s+tcp))*\s*$`)
)

var otherProtocols = strings.Fields("icmp icmpv6 ipv6-icmp udp igmp esp ah sctp gre vrrp")

// Declared returns the table of a resource and the rules that it will have. ok is false for other resources.
func Declared(res *drift.Resource) (t Table, rules string, ok bool) {
	if !slices.ContainsFunc(res.Traits().Makes, func(thing drift.Thing) bool { return thing.Kind == drift.LiveRuleset }) {
		return t, "", false
	}
	d, err := tableOf(res)
	if d.present {
		rules = d.rules
	}
	return d.Table, rules, err == nil
}

// Overlooks reports whether a table's rules drop every new connection to a TCP port from another host, without a rule that names the
// port. A rule that may accept such a connection, or that is not understood, counts as admitting it.
func Overlooks(rules, port string) bool { return filter{port: port}.drops(rules) }

func (f filter) drops(rules string) bool {
	f.chains, f.values, f.walked = map[string]string{}, map[string]string{}, map[string]fate{}
	code := withoutComments(comments().ReplaceAllString(rules, ""))
	for _, m := range define().FindAllStringSubmatch(code, -1) {
		f.values["$"+m[1]] = m[2]
	}
	for _, s := range statements(code) {
		if m := block().FindStringSubmatch(s); m != nil && m[1] == "chain" {
			f.chains[m[2]] += m[3] + "\n"
		} else if m != nil && !strings.Contains(m[3], "dynamic") {
			if list := setElements().FindStringSubmatch(m[3]); list != nil {
				f.values["@"+m[2]] = list[1]
			}
		}
	}
	for name, body := range f.chains {
		if !inputHook().MatchString(body) {
			continue
		}
		if end := f.walk(name); end == dropped || end == undecided && dropPolicy().MatchString(body) {
			return !dormant().MatchString(code)
		}
	}
	return false
}

// statements splits code at the semicolons and line breaks outside braces.
func statements(code string) (all []string) {
	depth, start := 0, 0
	for i, c := range code + "\n" {
		switch {
		case c == '{':
			depth++
		case c == '}':
			depth--
		case depth == 0 && (c == ';' || c == '\n'):
			all, start = append(all, strings.TrimSpace(code[start:i])), i+1
		}
	}
	return all
}

// fate is what a chain does with a new connection.
type fate int

const (
	admitted fate = iota
	dropped
	undecided
)

type filter struct {
	port string
	// namedDrops is set if a rule that names the port can close it, and skipsExceptions if a rule for some sources does not open it.
	namedDrops, skipsExceptions bool
	// values has the variables and the named sets, with their sigils.
	chains, values map[string]string
	walked         map[string]fate
}

func (f filter) walk(chain string) (end fate) {
	body, exists := f.chains[chain]
	if end, known := f.walked[chain]; known || !exists {
		return end
	}
	f.walked[chain] = admitted // nft rejects loops
	defer func() { f.walked[chain] = end }()
	closed := dropped
	for _, rule := range statements(body) {
		match, verdict, target := rule, "", ""
		if strings.Contains(rule, "vmap") {
			verdict = "vmap"
		} else if at := verdictWord().FindStringIndex(rule); at != nil && !strings.Contains(rule, "policy "+strings.TrimSpace(rule[at[0]:])) {
			m := verdictWord().FindStringSubmatch(rule)
			match, verdict, target = rule[:at[0]], m[1], m[2]
		}
		possible, named := f.matches(match)
		isSkipped := f.skipsExceptions && verdict == "accept" && isException(match, named)
		if verdict == "" || !possible || isSkipped {
			continue
		}
		next := admitted
		switch verdict {
		case "drop", "reject":
			next = dropped
		case "return":
			next, closed = undecided, undecided
		case "jump", "goto":
			if next = f.walk(target); next == undecided && verdict == "goto" {
				closed = undecided
			}
		}
		if next == admitted || next == dropped && named && !f.namedDrops {
			return admitted
		}
		if named {
			match = portMatch().ReplaceAllString(match, "")
		}
		if next == dropped && everyPacket().MatchString(match) {
			return closed
		}
	}
	return undecided
}

// matches reports whether the conditions of a rule may hold for a new connection, and whether they name its port.
func (f filter) matches(match string) (possible, named bool) {
	words := strings.FieldsFunc(match, func(c rune) bool { return strings.ContainsRune(" \t\n{},:|\"", c) })
	has := func(word string) bool { return slices.Contains(words, word) }
	switch {
	case onlyLoopback().MatchString(match), connState().MatchString(match) && !has("new") && !has("ne"):
		return false, false
	case slices.ContainsFunc(otherProtocols, has) && !has("tcp") && !has("6") && !has("!="):
		return false, false
	}
	if m := portMatch().FindStringSubmatch(match); m != nil {
		return f.lists(m[1], 0)
	}
	return true, false
}

var servicePorts = map[string]string{"ssh": "22", "http": "80", "https": "443"}

// lists is matches for a port, a range, a set or a map.
func (f filter) lists(list string, depth int) (possible, named bool) {
	port, _ := strconv.Atoi(f.port)
	for item := range strings.SplitSeq(strings.Trim(list, "{}"), ",") {
		item, _, _ = strings.Cut(item, ":")
		item = strings.Trim(item, " \t\n\"")
		if number, known := servicePorts[item]; known {
			item = number
		}
		from, to, isRange := strings.Cut(item, "-")
		low, notLow := strconv.Atoi(from)
		high, notHigh := strconv.Atoi(to)
		switch value, defined := f.values[item]; {
		case item == "":
		case defined && depth < 3:
			may, names := f.lists(value, depth+1)
			possible, named = possible || may, named || names
		case item == f.port:
			return true, true
		case notLow == nil && (!isRange || notHigh == nil):
			possible = possible || low <= port && port <= high
		case port != 22 || len(item) < 3 || strings.Trim(item, "abcdefghijklmnopqrstuvwxyz-3") != "": // no other service has port 22
			possible = true
		}
	}
	return possible, named
}
