// Package ufw edits and loads ufw's saved rules and settings, and compares them with the output of iptables-save.
package ufw

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// The address families. They index what ufw keeps once for each.
const (
	V4 = iota
	V6
)

var (
	anywhere = [2]string{"0.0.0.0/0", "::/0"}
	chains   = [2]string{"ufw-", "ufw6-"}
)

// tag precedes the name of a resource in the comment of its rule.
const tag = "gyrum:"

// Match is the traffic that a rule applies to, spelled as ufw saves it.
type Match struct{ Direction, Interface, Proto, Port, To, FromPort, From string }

// Rule is a saved rule of one address family.
type Rule struct {
	Match
	Action string
	// Owner is the name of the resource that wrote the rule, or "".
	Owner string
	// Text is the "### tuple ###" line that ufw reads, and the lines that iptables reads.
	Text string
}

const tupleMark = "### tuple ### "

// parseRule returns a rule with only a Text if that has no valid tuple.
func parseRule(text string) Rule {
	r := Rule{Text: text}
	line, _, _ := strings.Cut(text, "\n")
	line, comment, _ := strings.Cut(line, " comment=")
	tuple, ok := strings.CutPrefix(line, tupleMark)
	f := strings.Fields(tuple)
	if !ok || len(f) != 7 && len(f) != 9 {
		return r
	}
	r.Match = Match{Proto: f[1], Port: f[2], To: f[3], FromPort: f[4], From: f[5]}
	r.Direction, r.Interface, _ = strings.Cut(f[len(f)-1], "_")
	r.Action, _, _ = strings.Cut(f[0], "_")
	if action, routed := strings.CutPrefix(r.Action, "route:"); routed {
		r.Action, r.Direction = action, "routed"
	}
	if name, _ := hex.DecodeString(comment); strings.HasPrefix(string(name), tag) {
		r.Owner = string(name[len(tag):])
	}
	return r
}

// String describes the rule for people.
func (r Rule) String() string {
	if r.Action == "" {
		return strings.Join(strings.Fields(r.Text), " ")
	}
	s := r.Action + " " + r.Direction
	for _, part := range [][2]string{{"on", r.Interface}, {"from", r.From}, {"source port", r.FromPort}, {"to", r.To}, {"port", r.Port}, {"proto", r.Proto}} {
		if v := part[1]; v != "" && v != "any" && !slices.Contains(anywhere[:], v) {
			s += " " + part[0] + " " + v
		}
	}
	return s
}

// render returns the text that ufw writes for the rule.
func (r Rule) render(family int) string {
	where, head, tail := r.Direction, "-A "+chains[family]+"user-"+r.Direction+"put", ""
	if r.Interface != "" {
		where, head = where+"_"+r.Interface, head+" -"+r.Direction[:1]+" "+r.Interface
	}
	if r.To != anywhere[family] {
		tail = " -d " + r.To
	}
	if strings.ContainsAny(r.Port, ",:") {
		tail = " -m multiport --dports " + r.Port + tail
	} else if r.Port != "any" {
		tail += " --dport " + r.Port
	}
	if r.From != anywhere[family] {
		tail += " -s " + r.From
	}
	protocols := []string{" -p " + r.Proto}
	if r.Proto == "any" && r.Port == "any" {
		protocols = []string{""}
	} else if r.Proto == "any" {
		protocols = []string{" -p tcp", " -p udp"}
	}
	text := fmt.Sprintf("%s%s %s %s %s any %s %s comment=%x\n", tupleMark, r.Action, r.Proto, r.Port, r.To, r.From, where, tag+r.Owner)
	for _, proto := range protocols {
		match := head + proto + tail
		switch {
		case r.Action == "limit":
			recent, limit := match+" -m conntrack --ctstate NEW -m recent", " -j "+chains[family]+"user-limit"
			text += recent + " --set\n" + recent + " --update --seconds 30 --hitcount 6" + limit + "\n" + match + limit + "-accept\n"
		case r.Action == "reject" && proto == " -p tcp":
			text += match + " -j REJECT --reject-with tcp-reset\n"
		default:
			text += match + " -j " + targets[r.Action] + "\n"
		}
	}
	return text
}

var targets = map[string]string{"allow": "ACCEPT", "deny": "DROP", "reject": "REJECT"}

// openness orders the actions by how much they let through.
var openness = map[string]int{"limit": 1, "allow": 2}

// portRanges returns the sorted ranges of a list such as 80,6000:6007, or nil if it is invalid.
func portRanges(list string) (ranges [][2]int) {
	if list == "any" {
		return [][2]int{{0, 65535}}
	}
	for part := range strings.SplitSeq(list, ",") {
		from, to, isRange := strings.Cut(part, ":")
		low, _ := strconv.Atoi(from)
		high, _ := strconv.Atoi(cmp.Or(to, from))
		if low < 1 || high > 65535 || isRange && low >= high {
			return nil
		}
		ranges = append(ranges, [2]int{low, high})
	}
	slices.SortFunc(ranges, func(a, b [2]int) int { return slices.Compare(a[:], b[:]) })
	return ranges
}

// sharedPorts reports whether list a has some of the ports of b, and whether it has all of them.
func sharedPorts(a, b string) (some, all bool) {
	ranges, all := portRanges(a), true
	for _, y := range portRanges(b) {
		some = some || slices.ContainsFunc(ranges, func(x [2]int) bool { return x[0] <= y[1] && y[0] <= x[1] })
		all = all && slices.ContainsFunc(ranges, func(x [2]int) bool { return x[0] <= y[0] && y[1] <= x[1] })
	}
	return some, some && all
}

// network returns an invalid prefix for a text that is neither an address nor a network.
func network(text string) netip.Prefix {
	if a, err := netip.ParseAddr(text); err == nil && a.Zone() == "" {
		return netip.PrefixFrom(a, a.BitLen())
	}
	p, _ := netip.ParsePrefix(text)
	return p.Masked()
}

func contains(a, b string) bool {
	return network(a).Overlaps(network(b)) && network(a).Bits() <= network(b).Bits()
}

// overlaps reports whether some packet matches both.
func (m Match) overlaps(o Match) bool {
	ports, _ := sharedPorts(m.Port, o.Port)
	return ports && m.Direction == o.Direction && (m.Proto == o.Proto || m.Proto == "any" || o.Proto == "any") &&
		(m.Interface == o.Interface || m.Interface == "" || o.Interface == "" || strings.Contains(m.Interface+o.Interface, "+")) &&
		network(m.From).Overlaps(network(o.From)) && network(m.To).Overlaps(network(o.To))
}

// covers reports whether m matches every packet that o does.
func (m Match) covers(o Match) bool {
	_, ports := sharedPorts(m.Port, o.Port)
	return ports && m.Direction == o.Direction && (m.Proto == o.Proto || m.Proto == "any") && m.FromPort == "any" &&
		(m.Interface == o.Interface || m.Interface == "") && contains(m.From, o.From) && contains(m.To, o.To)
}

// conflicts reports whether the order of two rules matters.
func (r Rule) conflicts(o Rule) bool { return r.Action != o.Action && r.overlaps(o.Match) }

// shadows reports whether an undeclared rule defeats a declared one that follows it. A ban of some sources does not.
func (r Rule) shadows(declared Rule) bool {
	return r.Action == "" || r.conflicts(declared) && (openness[r.Action] > openness[declared.Action] || contains(r.From, declared.From))
}

var validWords = lazy.Regexp(`^(allow|deny|reject|limit) (in|out) (any|tcp|udp) [\w.+-]{0,15}$`)

// rules returns the declared rule for each family. It is nil for a family that its addresses exclude.
func (d *Declared) rules() (rules [2]*Rule, err error) {
	r := Rule{Action: d.Action, Owner: d.Name, Match: Match{Direction: d.Direction, Interface: d.Interface, Proto: d.Proto, Port: "any", FromPort: "any"}}
	if !validWords().MatchString(r.Action + " " + r.Direction + " " + r.Proto + " " + r.Interface) {
		return rules, errors.New("action, direction, proto or interface is not valid")
	}
	if d.Port != nil {
		var parts []string
		for _, p := range portRanges(fmt.Sprint(d.Port)) {
			parts = append(parts, strings.Join(slices.Compact([]string{strconv.Itoa(p[0]), strconv.Itoa(p[1])}), ":"))
		}
		r.Port = strings.Join(parts, ",")
	}
	if separators := strings.Count(r.Port, ",") + strings.Count(r.Port, ":"); r.Port == "" || separators >= 15 {
		return rules, errors.New("port takes at most 15 numbers from 1 to 65535, and ranges must ascend")
	} else if separators > 0 && r.Proto == "any" {
		return rules, errors.New("several ports require proto: tcp or udp")
	}
	for family := range rules {
		one := r
		if one.From, one.To = address(d.From, family), address(d.To, family); one.From != "" && one.To != "" {
			one.Text = one.render(family)
			rules[family] = &one
		}
	}
	if rules == [2]*Rule{} {
		err = errors.New("from and to must be IP addresses or networks of the same family")
	}
	return rules, err
}

// address returns a declared address as ufw saves it, or "" if it does not belong to the family.
func address(text string, family int) string {
	switch p := network(text); {
	case text == "" || text == "any":
		return anywhere[family]
	case !p.IsValid() || p.Addr().Is6() != (family == V6):
		return ""
	case p.IsSingleIP():
		return p.Addr().String()
	default:
		return p.String()
	}
}
