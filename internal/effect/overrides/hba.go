package overrides

import (
	"fmt"
	"math/bits"
	"net/netip"
	"slices"
	"strings"
)

// This file finds the rules of a pg_hba.conf that an earlier rule hides. PostgreSQL uses the first
// rule that matches a connection.

// HBAFile is the name of the files that HiddenRules understands.
const HBAFile = "pg_hba.conf"

// rule is a line that matches connections.
type rule struct {
	number           int
	kind             string
	databases, users []string
	// address is the field as it is written, and network its meaning if it is numeric.
	address string
	network netip.Prefix
	// method has the options too.
	method string
}

// HiddenRule is a rule that does not decide about some or all of its connections.
type HiddenRule struct {
	// Line is its line, and By that of the earlier rule that decides.
	Line, By int
}

// String describes the rule and the remedy. It quotes no line, since options can have passwords.
func (h HiddenRule) String() string {
	return fmt.Sprintf("PostgreSQL takes the first rule that matches, "+
		"so line %d decides in place of line %d; move line %[2]d above it", h.By, h.Line)
}

// HiddenRules returns the hidden rules among the own lines of a file, once for each rule that hides
// them.
func HiddenRules(file, own string) (all []HiddenRule) {
	declared := parse(own)
	rules := parse(file)
	for i, r := range rules {
		if !slices.ContainsFunc(declared, r.equals) {
			continue
		}
		for _, earlier := range rules[:i] {
			isCovered := earlier.covers(r)
			if (isCovered && earlier.method != r.method) || earlier.admitsPartOf(r) {
				all = append(all, HiddenRule{Line: r.number, By: earlier.number})
			}
			if isCovered {
				break
			}
		}
	}
	return all
}

func (r rule) equals(other rule) bool {
	return r.kind == other.kind && r.address == other.address && r.method == other.method && r.hasNamesOf(other)
}

func (r rule) hasNamesOf(other rule) bool {
	return slices.Equal(r.databases, other.databases) && slices.Equal(r.users, other.users)
}

// covers reports whether a rule matches every connection that a later one matches.
func (r rule) covers(later rule) bool {
	contains := r.network.IsValid() && r.network.Bits() <= later.network.Bits() && r.network.Contains(later.network.Addr())
	return r.coversClients(later) && (r.address == later.address || r.address == "all" || contains)
}

// admitsPartOf reports whether a rule for more clients lets in some of the addresses that a later one rejects. A rule for the same clients
// is the usual exception to a final reject.
func (r rule) admitsPartOf(later rule) bool {
	overlaps := r.network.IsValid() && (later.address == "all" || r.network.Overlaps(later.network))
	return later.method == "reject" && r.method != "reject" && r.coversClients(later) && !r.hasNamesOf(later) && overlaps
}

// coversClients is covers without regard to addresses.
func (r rule) coversClients(later rule) bool {
	hasKind := r.kind == later.kind || r.kind == "host" && later.kind != "local"
	lacksDatabase := slices.ContainsFunc(later.databases, func(name string) bool {
		return !slices.Contains(r.databases, name) && (name == "replication" || !slices.Contains(r.databases, "all"))
	})
	lacksUser := slices.ContainsFunc(later.users, func(name string) bool { return !slices.Contains(r.users, name) })
	return hasKind && !lacksDatabase && (!lacksUser || slices.Contains(r.users, "all"))
}

// parse returns the rules of a text. It omits includes, and malformed lines, which the server's own test reports.
func parse(text string) (rules []rule) {
	number, start, joined := 0, 0, ""
	for line := range strings.Lines(text) {
		number++
		if joined == "" {
			start = number
		}
		part, continues := strings.CutSuffix(strings.TrimRight(line, "\r\n"), `\`)
		joined += part
		if continues {
			continue
		}
		if r, ok := parseRule(fields(joined)); ok {
			r.number = start
			rules = append(rules, r)
		}
		joined = ""
	}
	return rules
}

func parseRule(words []string) (r rule, ok bool) {
	if len(words) < 4 || words[0] != "local" && (len(words) < 5 || !strings.HasPrefix(words[0], "host")) {
		return r, false
	}
	r = rule{kind: words[0], databases: strings.Split(words[1], ","), users: strings.Split(words[2], ",")}
	rest := words[3:]
	if r.kind != "local" {
		r.address, rest = rest[0], rest[1:]
		if mask, err := netip.ParseAddr(rest[0]); err == nil {
			length := 0
			for _, b := range mask.AsSlice() {
				length += bits.OnesCount8(b)
			}
			r.address, rest = fmt.Sprintf("%s/%d", r.address, length), rest[1:]
		}
		if network, err := netip.ParsePrefix(r.address); err == nil {
			r.network = network
		}
	}
	r.method = strings.Join(rest, " ")
	return r, len(rest) > 0
}

// fields splits a line before its comment. Quotes stay, because they make a name of a keyword. A list goes on after a comma.
func fields(line string) (words []string) {
	var word []byte
	isQuoted := false
	for _, c := range []byte(line + " ") {
		isSpace := !isQuoted && (c == ' ' || c == '\t')
		isComment := !isQuoted && c == '#'
		switch {
		case !isSpace && !isComment:
			isQuoted = isQuoted != (c == '"')
			word = append(word, c)
		case len(word) > 0 && word[len(word)-1] != ',':
			words, word = append(words, string(word)), nil
		}
		if isComment {
			break
		}
	}
	return words
}
