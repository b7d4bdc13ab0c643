package ufw

import (
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// line is one iptables rule.
type line struct {
	text, chain, target string
	// options are sorted and without defaults, so that they are the same in ufw's files and in the output of iptables-save.
	options []string
}

var (
	word    = lazy.Regexp(`"(?:\\.|[^"\\])*"|\S+`)
	implied = lazy.Regexp(`^(-m .*|--comment .*|-p all|--name DEFAULT|--mask (255\.255\.255\.255|ffff(:ffff){7})|--rsource|--reject-with icmp6?-port-unreachable)$`)
)

func parseLine(text string) line {
	l := line{text: strings.TrimSpace(text)}
	var options []string
	for _, w := range word().FindAllString(text, -1) {
		if last := len(options) - 1; last < 0 || w == "!" || w[0] == '-' && options[last] != "!" {
			options = append(options, w)
		} else {
			options[last] += " " + w
		}
	}
	for _, o := range options {
		switch flag, value, _ := strings.Cut(o, " "); {
		case flag == "-A" || flag == "-I":
			l.chain = value
		case flag == "-j" || flag == "-g":
			l.target = value
		case (flag == "-s" || flag == "-d") && network(value).IsValid():
			l.options = append(l.options, flag+" "+network(value).String())
		case !implied().MatchString(o):
			l.options = append(l.options, o)
		}
	}
	slices.Sort(l.options)
	return l
}

// parseLines returns the rules in a text that do more than logging.
func parseLines(text string) (lines []line) {
	for text := range strings.Lines(text) {
		if !strings.HasPrefix(strings.TrimSpace(text), "-") {
			continue
		}
		if l := parseLine(text); !l.logs() {
			lines = append(lines, l)
		}
	}
	return lines
}

func (l line) equal(o line) bool {
	return l.chain == o.chain && l.target == o.target && slices.Equal(l.options, o.options)
}

func (l line) logs() bool {
	return l.target == "LOG" || l.target == "RETURN" && strings.Contains(l.chain, "-logging-") || strings.Contains(l.target, "-user-logging-")
}

func isOwn(chain string) bool {
	return strings.HasPrefix(chain, chains[V4]) || strings.HasPrefix(chain, chains[V6])
}

func isBuiltIn(chain string) bool { return chain == "INPUT" || chain == "OUTPUT" || chain == "FORWARD" }

func isUser(chain string) bool {
	_, direction, _ := strings.Cut(chain, "-user-")
	return isOwn(chain) && isBuiltIn(strings.ToUpper(direction))
}

// Live is the filter table of one family in the kernel.
type Live struct {
	// Table is its text, which iptables-restore can load.
	Table            string
	policies, chains []string
	// lines are ufw's rules and those that bypass it, sorted by chain.
	lines []line
	// Extras has the rules of all tables outside ufw's chains, and dump all tables.
	Extras []Extra
	dump   string
}

// Unlisted reports whether iptables-save left out the filter table. It does that, without failing, if it cannot express a part of it.
func Unlisted(dump string) bool {
	return strings.Contains("\n"+dump, "\n# Table `filter' is incompatible")
}

// section returns the lines of one table in the output of iptables-save.
func section(dump, table string) string {
	_, lines, _ := strings.Cut("\n"+dump, "\n*"+table+"\n")
	lines, _, _ = strings.Cut(lines, "\nCOMMIT\n")
	return lines
}

func restoreInput(table, lines string) string { return "*" + table + "\n" + lines + "\nCOMMIT\n" }

// ParseLive parses the output of iptables-save.
func ParseLive(dump string) Live {
	table := section(dump, "filter")
	v := Live{Table: restoreInput("filter", table), Extras: ParseExtras(dump), dump: dump}
	for text := range strings.Lines(table) {
		switch f := strings.Fields(text[1:]); {
		case text[0] != ':' || len(f) < 2:
		case isBuiltIn(f[0]):
			v.policies = append(v.policies, "-P "+f[0]+" "+f[1])
		case isOwn(f[0]):
			v.chains = append(v.chains, f[0])
		}
	}
	all := parseLines(table)
	acceptsAll := map[string]bool{"ACCEPT": true}
	for _, l := range all {
		acceptsAll[l.chain] = acceptsAll[l.chain] || l.target == "ACCEPT" && len(l.options) == 0
	}
	for _, l := range all {
		// Container engines add rules to FORWARD, and programs such as fail2ban jump to their own chains.
		bypasses := acceptsAll[l.target] || l.target == "DROP" || l.target == "REJECT" || l.target == "RETURN"
		if isOwn(l.chain) || isBuiltIn(l.chain) && (isOwn(l.target) || bypasses && (l.chain != "FORWARD" || len(l.options) == 0)) {
			v.lines = append(v.lines, l)
		}
	}
	slices.SortStableFunc(v.lines, byChain)
	return v
}

func byChain(a, b line) int { return strings.Compare(a.chain, b.chain) }

// Started reports whether ufw's user chains exist.
func (v Live) Started() bool { return slices.ContainsFunc(v.chains, isUser) }

// Framework returns the policies and the rules outside the user chains.
func (v Live) Framework() []string {
	all := slices.Clone(v.policies)
	for _, l := range v.lines {
		if !isUser(l.chain) {
			all = append(all, l.text)
		}
	}
	return all
}

// Has reports whether a rule is loaded and the built-in chain leads to it.
func (v Live) Has(r *Rule, family int) bool {
	chain := r.Direction + "put"
	before := chains[family] + "before-" + chain
	needed := append(parseLines(r.Text), line{chain: strings.ToUpper(chain), target: before}, line{chain: before, target: chains[family] + "user-" + chain})
	return !slices.ContainsFunc(needed, func(l line) bool { return !slices.ContainsFunc(v.lines, l.equal) })
}

// Runs reports whether the user chains have exactly these rules, in order.
func (v Live) Runs(rules []Rule) bool {
	var saved []line
	for _, r := range rules {
		saved = append(saved, parseLines(r.Text)...)
	}
	slices.SortStableFunc(saved, byChain)
	return slices.EqualFunc(saved, slices.DeleteFunc(slices.Clone(v.lines), func(l line) bool { return !isUser(l.chain) }), line.equal)
}

// Teardown returns input for iptables-restore --noflush that removes what a stopped ufw leaves behind, and the rules that bypass it.
// ufw adds its jumps to the built-in chains only if its first logging chain is missing, so a reload does not repair iptables -F.
func (v Live) Teardown() string {
	script := "*filter\n"
	for _, l := range v.lines {
		if isBuiltIn(l.chain) {
			script += "-D" + l.text[2:] + "\n"
		}
	}
	for _, chain := range v.chains {
		script += "-F " + chain + "\n"
	}
	for _, chain := range v.chains {
		if strings.HasSuffix(chain, "-before-logging-input") || strings.HasSuffix(chain, "-user-input") {
			script += "-X " + chain + "\n"
		}
	}
	return script + "COMMIT\n"
}
