package packetfilter

import (
	"cmp"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
)

// nftObject is a chain, a rule, a set or a map of libnftables-json(5).
type nftObject struct {
	Family, Table, Name, Chain, Hook, Policy string
	Expr                                     []map[string]json.RawMessage
	Elem                                     []json.RawMessage
}

// nftValue is an expression. A string or a number has only Text.
type nftValue struct {
	Text    string
	Payload *struct{ Protocol, Field string }
	Meta    *struct{ Key string }
	Ct      *struct{ Key string }
	Prefix  *struct{ Addr, Len json.RawMessage }
	Range   []json.RawMessage
	Set     []json.RawMessage
	Elem    *struct{ Val json.RawMessage }
}

// parseNftValue returns the zero value for an expression that it does not know. A list becomes a set.
func parseNftValue(raw json.RawMessage) (v nftValue) {
	switch {
	case len(raw) == 0:
	case raw[0] == '{':
		_ = json.Unmarshal(raw, &v)
	case raw[0] == '[':
		_ = json.Unmarshal(raw, &v.Set)
	default:
		v.Text = strings.Trim(string(raw), `"`)
	}
	return v
}

// nftTable has the named sets and maps of one table.
type nftTable struct {
	key  string
	sets map[string][]json.RawMessage
}

// parseNftables parses the output of nft --json list ruleset. It leaves out the other IP version and the base chains of iptables.
// Their tables may have other chains, which iptables-save does not show.
func parseNftables(listing string, ipv4 bool, ofIptables []string) ruleset {
	var document struct {
		Nftables []struct{ Chain, Rule, Set, Map *nftObject }
	}
	_ = json.Unmarshal([]byte(listing), &document) // without nft, there is no listing
	ownFamily := "ip6"
	if ipv4 {
		ownFamily = "ip"
	}

	rules, sets := ruleset{}, map[string][]json.RawMessage{}
	for _, item := range document.Nftables {
		o := cmp.Or(item.Chain, item.Rule, item.Set, item.Map)
		if o == nil {
			continue
		}
		isOwn := o.Family == ownFamily && !slices.Contains(ofIptables, o.Table+" "+o.Name)
		if !isOwn && o.Family != "inet" && o.Family != "netdev" {
			continue
		}
		table := nftTable{key: o.Family + " " + o.Table + " ", sets: sets}
		switch o {
		case item.Chain:
			rules[table.key+o.Name] = &chain{hook: o.Hook, dropsByDefault: o.Policy == "drop"}
		case item.Rule:
			if c := rules[table.key+o.Chain]; c != nil {
				c.rules = append(c.rules, table.rules(o.Expr)...)
			}
		default:
			sets[table.key+"@"+o.Name] = o.Elem
		}
	}
	return rules
}

// nftCondition compares a property of a packet with a value.
type nftCondition struct {
	Op          string
	Left, Right json.RawMessage
	// limit is set if the condition is a limit instead.
	limit *nftLimit
}

// nftLimit limits a rate or a number of connections. Inv stands for the keyword over.
type nftLimit struct{ Inv bool }

// limitIn returns the limit that a statement is, or that a meter or a set keeps for each element. It returns nil if there is none, and for a
// named limit.
func limitIn(name string, argument json.RawMessage) *nftLimit {
	var fields struct {
		nftLimit
		Stmt json.RawMessage
	}
	if json.Unmarshal(argument, &fields) != nil {
		return nil
	}
	if name == "limit" || name == "ct count" {
		return &fields.nftLimit
	}
	for _, raw := range append(parseNftValue(fields.Stmt).Set, fields.Stmt) { // a set has a list, and a meter one statement
		var inner map[string]json.RawMessage
		if json.Unmarshal(raw, &inner) != nil {
			continue
		}
		for name, argument := range inner {
			if limit := limitIn(name, argument); limit != nil {
				return limit
			}
		}
	}
	return nil
}

// passiveStatements neither select packets nor decide about them.
var passiveStatements = []string{"counter", "log", "mangle", "set", "continue", "notrack"}

// rules returns a rule of nftables as one rule, or as one for each entry of its verdict map.
func (t nftTable) rules(statements []map[string]json.RawMessage) []rule {
	text, _ := json.Marshal(statements) // they were JSON
	var conditions []nftCondition
	for _, statement := range statements {
		for name, argument := range statement {
			limit := limitIn(name, argument)
			switch act, target := t.verdict(name, argument); {
			case act != proceed:
				return []rule{t.rule(string(text), conditions, act, target)}
			case name == "vmap":
				return t.mappedRules(conditions, argument)
			case name == "match":
				var c nftCondition
				_ = json.Unmarshal(argument, &c) // an empty condition perhaps holds
				conditions = append(conditions, c)
			case limit != nil:
				conditions = append(conditions, nftCondition{limit: limit})
			case !slices.Contains(passiveStatements, name): // such as a quota
				conditions = append(conditions, nftCondition{})
			}
		}
	}
	return nil
}

func (t nftTable) verdict(name string, argument json.RawMessage) (act action, target string) {
	var destination struct{ Target string }
	_ = json.Unmarshal(argument, &destination) // only jump and goto have one
	switch name {
	case "accept":
		return accept, ""
	case "return":
		return leaveChain, ""
	case "jump":
		return jumpToChain, t.key + destination.Target
	case "goto":
		return goToChain, t.key + destination.Target
	case "drop", "reject":
		return drop, ""
	case "queue", "dnat", "snat", "redirect", "masquerade", "tproxy", "fwd", "synproxy":
		return divert, ""
	}
	return proceed, ""
}

func (t nftTable) mappedRules(conditions []nftCondition, argument json.RawMessage) (rules []rule) {
	var vmap struct{ Key, Data json.RawMessage }
	_ = json.Unmarshal(argument, &vmap) // a map without data has no entries
	entries, _ := t.members(parseNftValue(vmap.Data))
	for _, entry := range entries {
		pair := parseNftValue(entry).Set
		var verdict map[string]json.RawMessage
		if len(pair) != 2 || json.Unmarshal(pair[1], &verdict) != nil {
			continue
		}
		all := append(slices.Clone(conditions), nftCondition{Op: "==", Left: vmap.Key, Right: pair[0]})
		text, _ := json.Marshal([]any{all, verdict}) // they were JSON
		for name, argument := range verdict {
			act, target := t.verdict(name, argument)
			rules = append(rules, t.rule(string(text), all, act, target))
		}
	}
	return rules
}

func (t nftTable) rule(text string, conditions []nftCondition, act action, target string) rule {
	matches := func(p packet) Match {
		all := Always
		for _, c := range conditions {
			all = min(all, t.holds(c, p))
		}
		return all
	}
	return rule{text: text, matches: matches, action: act, target: target}
}

// members returns the elements of an anonymous or a named set.
func (t nftTable) members(v nftValue) (elements []json.RawMessage, isSet bool) {
	if strings.HasPrefix(v.Text, "@") {
		return t.sets[t.key+v.Text], true
	}
	return v.Set, v.Set != nil
}

func (t nftTable) holds(c nftCondition, p packet) Match {
	if c.limit != nil {
		return p.limitMatches(c.limit.Inv)
	}
	left := parseNftValue(c.Left)
	if left.Payload != nil && !p.hasHeader(left.Payload.Protocol) {
		return Never
	}
	equals := p.property(left)
	if equals == nil || !slices.Contains([]string{"==", "!=", "in"}, c.Op) {
		return Perhaps
	}

	elements, isSet := t.members(parseNftValue(c.Right))
	if !isSet {
		elements = []json.RawMessage{c.Right}
	}
	result := Never
	for _, raw := range elements {
		element := parseNftValue(raw)
		if element.Elem != nil { // it has a timeout or a comment
			element = parseNftValue(element.Elem.Val)
		}
		result = max(result, equals(element))
	}
	if c.Op == "!=" {
		return result.negated()
	}
	return result
}

func (p packet) hasHeader(protocol string) bool {
	switch protocol {
	case "ip":
		return p.from.Addr().Is4()
	case "ip6":
		return p.from.Addr().Is6()
	}
	return slices.Contains([]string{"", "tcp", "th", "ether", "vlan"}, protocol)
}

// property returns a function that compares a property of the packet with one value. It returns nil for a property that is not known.
func (p packet) property(of nftValue) func(nftValue) Match {
	name := ""
	switch {
	case of.Payload != nil && of.Payload.Protocol != "ether":
		name = of.Payload.Field
	case of.Meta != nil:
		name = of.Meta.Key
	case of.Ct != nil && of.Ct.Key == "state":
		name = "state"
	}
	switch name {
	case "saddr":
		return func(v nftValue) Match { return v.hasAddress(p.from.Addr()) }
	case "daddr":
		return func(v nftValue) Match { return v.hasAddress(p.to.Addr()) }
	case "sport":
		return func(v nftValue) Match { return v.hasPort(p.from.Port()) }
	case "dport":
		return func(v nftValue) Match { return v.hasPort(p.to.Port()) }
	case "l4proto", "protocol", "nexthdr":
		if of.Meta != nil && name == "protocol" { // the EtherType
			return nil
		}
		return func(v nftValue) Match { return matchIf(v.Text == "tcp" || v.Text == "6") }
	case "nfproto":
		return func(v nftValue) Match { return matchIf((v.Text == "ipv4") == p.from.Addr().Is4()) }
	case "iif", "iifname", "oif", "oifname":
		return func(v nftValue) Match { return p.deviceIs(name[0] == 'i', v.Text, "*") }
	case "state":
		return func(v nftValue) Match { return matchIf(v.Text == p.state) }
	}
	return nil
}

// bounds returns the ends of a range, or twice a single value.
func (v nftValue) bounds() (low, high string) {
	if len(v.Range) == 2 {
		return parseNftValue(v.Range[0]).Text, parseNftValue(v.Range[1]).Text
	}
	return v.Text, v.Text
}

func (v nftValue) hasPort(port uint16) Match {
	low, high := v.bounds()
	return portIn(port, low, high)
}

func (v nftValue) hasAddress(address netip.Addr) Match {
	if v.Prefix != nil {
		return addressIn(address, parseNftValue(v.Prefix.Addr).Text+"/"+string(v.Prefix.Len))
	}
	low, high := v.bounds()
	if low == high || address.IsUnspecified() {
		return addressIn(address, low)
	}
	from, badLow := netip.ParseAddr(low)
	to, badHigh := netip.ParseAddr(high)
	if badLow != nil || badHigh != nil {
		return Perhaps
	}
	return matchIf(from.Compare(address) <= 0 && address.Compare(to) <= 0)
}
