package nftables

import (
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// operand matches a value, or a set of values.
const operand = `(\{[^}]*\}|[^\s;{}]+)`

var (
	comments = lazy.Regexp(`\bcomment "[^"]*"`)
	byIndex  = lazy.Regexp(`(?m)(?:^| )[io]if (?:\. [^{"\n]*)?(?:!= |v?map )?("[^"\s]+"|\{[^}]*\})`)
	indexSet = lazy.Regexp(`(?m)^\s*type(?:of)? [^\n]*\b(?:iface_index|[io]if)\b[^{}]*elements = (\{[^}]*\})`)
	quoted   = lazy.Regexp(`"([^"]*)"`)
	device   = lazy.Regexp(`(?:\bhook \w+ device|\bdevices =|\b(?:fwd|dup) (?:ip6? )?to(?: [0-9a-f.:]+ device)?) (\{[^}]*\}|"[^"]*")|\bhook \w+ device (\S+)`)

	address    = lazy.Regexp(`\b(?:[sd]addr|(?:[sd]nat|dup|tproxy)(?:\s+ip6?)?\s+to)\s+(?:(?:!=|==|ne|eq|v?map|set)\s+)?` + operand)
	addressSet = lazy.Regexp(`\b(?:type\s+ipv[46]_addr|typeof\s+ip6?\s+[sd]addr)\b[^{}]*\belements\s*=\s*` + operand)
	define     = lazy.Regexp(`\bdefine\s+(\w+)\s*=\s*` + operand)
	hostName   = lazy.Regexp(`^"?((?:[\w-]+\.)*[A-Za-z][\w-]*)\.?"?(?:/[0-9]+|:[0-9-]*)?$`)
	dottedName = lazy.Regexp(`(?:[\w-]+\.)+[A-Za-z][\w-]*`)
	nameOrWord = lazy.Regexp(`[\w.-]+`)

	namedSet = lazy.Regexp(`\b(?:set|map)\s+([\w./-]+)\s*\{((?:[^{}]|\{[^{}]*\})*)\}`)
)

// NeededInterface returns the first interface other than lo that a listing matches by its index, or "". nft cannot load such rules before
// the interface exists.
func NeededInterface(listing string) string {
	listing = comments().ReplaceAllString(listing, "")
	for _, match := range append(byIndex().FindAllStringSubmatch(listing, -1), indexSet().FindAllStringSubmatch(listing, -1)...) {
		for _, name := range quoted().FindAllStringSubmatch(match[1], -1) {
			if name[1] != "lo" {
				return name[1]
			}
		}
	}
	return ""
}

// NeededDevice returns the first interface other than lo to which a listing attaches a hook or a flowtable, or sends packets, or "".
func NeededDevice(listing string) string {
	for _, match := range device().FindAllStringSubmatch(comments().ReplaceAllString(listing, ""), -1) {
		for _, name := range nameOrWord().FindAllString(match[1]+match[2], -1) {
			if name != "lo" {
				return name
			}
		}
	}
	return ""
}

// notNames are words in the place of an address that nft lists differently, and names that always resolve.
var notNames = strings.Fields("and or xor lt gt le ge lshift rshift meta ip ip6 localhost ip6-localhost ip6-loopback")

// HostName returns a host name in the rules, or "". nft resolves it while it loads them. Without the listing of the loaded rules,
// which has addresses in place of names, only a name with a dot in the place of an address is certain.
func HostName(rules, listing string) string {
	code := withoutComments(rules)
	variables := map[string]string{}
	for _, m := range define().FindAllStringSubmatch(code, -1) {
		variables["$"+m[1]] = m[2]
	}
	var operands, names []string
	for _, m := range append(address().FindAllStringSubmatch(code, -1), addressSet().FindAllStringSubmatch(code, -1)...) {
		operands = append(operands, m[1])
	}
	for i := 0; i < len(operands); i++ {
		for item := range strings.SplitSeq(strings.Trim(operands[i], "{}"), ",") {
			first := append(strings.Fields(item), "")[0]
			if value, defined := variables[first]; defined {
				operands = append(operands, value)
				delete(variables, first)
			} else if m := hostName().FindStringSubmatch(first); m != nil && !slices.Contains(notNames, m[1]) {
				names = append(names, m[1])
			}
		}
	}
	listed := nameOrWord().FindAllString(listing, -1)
	if listing != "" {
		names = append(names, dottedName().FindAllString(quoted().ReplaceAllString(code, ""), -1)...)
	}
	for _, name := range names {
		if !slices.Contains(listed, name) && (listing != "" || strings.Contains(name, ".")) {
			return name
		}
	}
	return ""
}

// withoutComments returns rules without their comments and log prefixes. Strings of one word stay.
func withoutComments(rules string) string {
	return stringOrComment().ReplaceAllStringFunc(strings.ReplaceAll(rules, "\\\n", " "), func(text string) string {
		if text[0] == '#' || strings.ContainsAny(text, " {}") {
			return ""
		}
		return text
	})
}

// UncomparedSet returns the first set with declared elements that do not expire and that Stable leaves out, or "".
func UncomparedSet(rules string) string {
	code := withoutComments(rules)
	for _, m := range namedSet().FindAllStringSubmatch(code, -1) {
		words := nameOrWord().FindAllString(m[2], -1)
		byTraffic := slices.ContainsFunc(filled().FindAllStringSubmatch(code, -1), func(f []string) bool { return f[1] == m[1] })
		if slices.Contains(words, "elements") && !slices.Contains(words, "timeout") && (byTraffic || slices.Contains(words, "dynamic")) {
			return m[1]
		}
	}
	return ""
}
