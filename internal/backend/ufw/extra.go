package ufw

import (
	"cmp"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// Extra is a rule outside ufw's chains, such as one for NAT. ufw loads those in its before and after files, but never unloads them.
type Extra struct{ Table, Chain, Options string }

var addsRule = lazy.Regexp(`^(?:-A|--append|-I|--insert)\s+(\S+)\s+(?:[0-9]+\s+)?(\S.*)$`)

// ParseExtras returns the extra rules in the input of iptables-restore.
func ParseExtras(text string) (extras []Extra) {
	table := ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if name, begins := strings.CutPrefix(line, "*"); begins {
			table = name
		} else if m := addsRule().FindStringSubmatch(line); m != nil && (table != "filter" || !isOwn(m[1]) && !(isBuiltIn(m[1]) && isOwn(parseLine(line).target))) {
			extras = append(extras, Extra{table, m[1], m[2]})
		}
	}
	return extras
}

// FormatExtras reverts ParseExtras.
func FormatExtras(extras []Extra) (text string) {
	for _, e := range extras {
		text += restoreInput(e.Table, "-A "+e.Chain+" "+e.Options)
	}
	return text
}

// String returns the rule as arguments of iptables.
func (e Extra) String() string { return "-t " + e.Table + " -A " + e.Chain + " " + e.Options }

// Removal returns input for iptables-restore --noflush that deletes one copy of the rule.
func (e Extra) Removal() string { return restoreInput(e.Table, "-D "+e.Chain+" "+e.Options) }

// SameChain reports whether two rules are in one chain.
func (e Extra) SameChain(o Extra) bool { return e.Table == o.Table && e.Chain == o.Chain }

// NamedIn reports whether a shell script names the rule's chain, and so may have added the rule.
func (e Extra) NamedIn(script string) bool {
	return slices.Contains(strings.FieldsFunc(script, func(r rune) bool { return strings.ContainsRune(" \t\n\"'=;", r) }), e.Chain)
}

// AddedSince returns the extra rules of which there are more copies than before.
func (v Live) AddedSince(before Live) (added []Extra) {
	copies := map[Extra]int{}
	for _, e := range before.Extras {
		copies[e]++
	}
	for _, e := range v.Extras {
		if copies[e]--; copies[e] == -1 {
			added = append(added, e)
		}
	}
	return added
}

// Resembles reports whether two rules are known to be the same. iptables may spell a rule in a way that this does not recognize.
func (e Extra) Resembles(o Extra) bool {
	return e.SameChain(o) && parseLine(e.Options).equal(parseLine(o.Options))
}

// Revert returns input for iptables-restore that puts back the tables other than filter whose rules have changed since.
func (v Live) Revert(now Live) (input string) {
	var tables []string
	for _, e := range slices.Concat(v.Extras, now.Extras) {
		if e.Table == "filter" || slices.Contains(tables, e.Table) {
			continue
		}
		tables = append(tables, e.Table)
		if lines := section(v.dump, e.Table); !slices.Equal(ParseExtras(lines), ParseExtras(section(now.dump, e.Table))) {
			input += restoreInput(e.Table, lines)
		}
	}
	return input
}

// FiltersDocker reports whether the chain DOCKER-USER has rules for the packets that Docker forwards.
func (v Live) FiltersDocker() bool {
	return slices.ContainsFunc(v.Extras, func(e Extra) bool { return e.Chain == "DOCKER-USER" && e.Options != "-j RETURN" })
}

// Bypassing returns the ports that Docker forwards to containers from outside, although the rules of their family do not open them.
func (v Live) Bypassing(rules []Rule, family int, policy string) (ports []string) {
	if v.FiltersDocker() {
		return nil
	}
	for _, e := range v.Extras {
		m := Match{Direction: "in", Proto: e.option("-p"), Port: e.option("--dport"), To: cmp.Or(e.option("-d"), anywhere[family]), FromPort: "any", From: anywhere[family]}
		isPublished := e.Table == "nat" && e.Chain == "DOCKER" && m.Port != "" && !network(m.To).Addr().IsLoopback()
		if isPublished && !admitsPublished(rules, m, policy) {
			ports = append(ports, m.Port)
		}
	}
	return ports
}

// option returns the value of an option, or "".
func (e Extra) option(name string) string {
	words := strings.Fields(e.Options)
	i := slices.Index(words, name)
	if i < 0 || i == len(words)-1 {
		return ""
	}
	return words[i+1]
}

// admitsPublished reports whether ufw would let in what Docker does. For a port on all addresses, a rule must admit every source; it may name
// an interface if it names the port. A port on one address is meant for some sources, so any rule that admits some of them is enough.
func admitsPublished(rules []Rule, published Match, policy string) bool {
	isOnOneAddress := network(published.To).Bits() > 0
	for _, r := range rules {
		if !r.overlaps(published) {
			continue
		}
		isForEveryone := contains(r.From, published.From) && (r.Interface == "" || r.Port != "any")
		opens := openness[r.Action] > 0
		if isForEveryone || opens && isOnOneAddress {
			return opens
		}
	}
	return policy == "allow"
}
