package packetfilter

import (
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// parseIptables parses the output of iptables-save. inNftables has the keys of the base chains that nft lists too, without most of their conditions.
func parseIptables(saved string) (rules ruleset, inNftables []string) {
	rules = ruleset{}
	table := ""
	for line := range strings.Lines(saved) {
		words := splitWords(line)
		switch {
		case len(words) == 0:
		case strings.HasPrefix(line, "*"):
			table = words[0][1:]
		case strings.HasPrefix(line, ":") && len(words) > 1:
			name, policy := words[0][1:], words[1]
			c := &chain{dropsByDefault: policy == "DROP"}
			if policy != "-" {
				c.hook = strings.ToLower(name)
			}
			if c.hook != "" && strings.Contains(saved, "(nf_tables)") {
				inNftables = append(inNftables, table+" "+name)
			}
			rules[table+" "+name] = c
		case words[0] == "-A" && len(words) > 1:
			if c := rules[table+" "+words[1]]; c != nil {
				c.rules = append(c.rules, iptablesRule(rules, table, words[2:]))
			}
		}
	}
	return rules, inNftables
}

// splitWords splits a line at blanks outside double quotes. The quotes stay, so that a comment cannot pass for an option.
func splitWords(line string) []string {
	quoted, escaped := false, false
	return strings.FieldsFunc(line, func(c rune) bool {
		if c == '"' && !escaped {
			quoted = !quoted
		}
		escaped = c == '\\' && !escaped
		return !quoted && (c == ' ' || c == '\n')
	})
}

// iptablesOption is one condition of a rule.
type iptablesOption struct {
	name, value string
	negated     bool
}

// passiveTargets let a packet continue to the next rule.
var passiveTargets = []string{"LOG", "NFLOG", "TRACE", "AUDIT", "MARK", "CONNMARK", "TCPMSS", "TOS", "DSCP", "CHECKSUM", "SET"}

func iptablesRule(rules ruleset, table string, words []string) rule {
	r := rule{text: strings.Join(words, " ")}
	conditions := words
	at := slices.IndexFunc(words, func(word string) bool { return word == "-j" || word == "-g" })
	if at >= 0 && at+1 < len(words) {
		conditions = words[:at]
		target := words[at+1]
		r.target = table + " " + target
		switch {
		case words[at] == "-g":
			r.action = goToChain
		case rules[r.target] != nil:
			r.action = jumpToChain
		case target == "ACCEPT":
			r.action = accept
		case target == "DROP" || target == "REJECT":
			r.action = drop
		case target == "RETURN":
			r.action = leaveChain
		case !slices.Contains(passiveTargets, target):
			r.action = divert
		}
	}

	options := iptablesOptions(conditions)
	r.matches = func(p packet) Match {
		all := Always
		for _, o := range options {
			all = min(all, o.matches(p))
		}
		return all
	}
	return r
}

// limitParameter matches the options that only say how a limit counts.
var limitParameter = lazy.Regexp(`^--(hash|conn)?limit-(burst|mode|name|(src|dst)?mask|[sd]addr|htable-.*)$`)

func iptablesOptions(words []string) (options []iptablesOption) {
	for i, word := range words {
		if !strings.HasPrefix(word, "-") || limitParameter().MatchString(word) {
			continue
		}
		o := iptablesOption{name: word, negated: i > 0 && words[i-1] == "!"}
		if i+1 < len(words) {
			o.value = words[i+1]
		}
		options = append(options, o)
	}
	return options
}

func (o iptablesOption) matches(p packet) Match {
	result := Perhaps
	switch o.name {
	case "-m", "--comment":
		result = Always
	case "--limit", "--hashlimit-upto", "--connlimit-upto":
		result = p.limitMatches(false)
	case "--hashlimit-above", "--connlimit-above":
		result = p.limitMatches(true)
	case "-p":
		result = matchIf(o.value == "tcp" || o.value == "6")
	case "-s":
		result = addressIn(p.from.Addr(), o.value)
	case "-d":
		result = addressIn(p.to.Addr(), o.value)
	case "-i", "-o":
		result = p.deviceIs(o.name == "-i", o.value, "+")
	case "--dport", "--dports":
		result = portInList(p.to.Port(), o.value)
	case "--sport", "--sports":
		result = portInList(p.from.Port(), o.value)
	case "--state", "--ctstate":
		result = matchIf(slices.Contains(strings.Split(o.value, ","), strings.ToUpper(p.state)))
	case "--dst-type":
		if p.inbound {
			result = matchIf(strings.Contains(o.value, "LOCAL"))
		}
	}
	if o.negated {
		return result.negated()
	}
	return result
}

// portInList returns whether a port is in a list such as 22,8000:8100.
func portInList(port uint16, list string) Match {
	result := Never
	for item := range strings.SplitSeq(list, ",") {
		low, high, isRange := strings.Cut(item, ":")
		if !isRange {
			high = low
		}
		result = max(result, portIn(port, low, high))
	}
	return result
}
