package mysqluser

import (
	"slices"
	"strconv"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
)

// client is where a connection comes from. Its name or its address may be unknown.
type client struct{ name, address string }

var socketClient = client{name: "localhost"}

func (c client) String() string {
	if c.address == "" {
		return c.name
	}
	return c.address
}

// matches reports whether the host of an account admits the client.
func (c client) matches(host string) bool {
	if base, mask, isNetwork := parseNetwork(host); isNetwork {
		address, isIPv4 := parseIPv4(c.address)
		return isIPv4 && address&mask == base
	}
	return c.name != "" && like(host, c.name) || c.address != "" && like(host, c.address)
}

// like reports whether a text matches a pattern in which % stands for any text and _ for one character.
func like(pattern, text string) bool {
	p, t := 0, 0
	retryPattern, retryText := -1, 0
	for t < len(text) {
		switch {
		case p < len(pattern) && pattern[p] == '%':
			p++
			retryPattern, retryText = p, t
		case p < len(pattern) && (pattern[p] == '_' || pattern[p] == text[t]):
			p++
			t++
		case retryPattern >= 0:
			retryText++
			p, t = retryPattern, retryText
		default:
			return false
		}
	}
	return consistsOf(pattern[p:], "%")
}

// count returns how many characters of a text are in a set.
func count(text, set string) (n int) {
	for _, c := range []byte(text) {
		if slices.Contains([]byte(set), c) {
			n++
		}
	}
	return n
}

func consistsOf(text, set string) bool { return count(text, set) == len(text) }

const digits = "0123456789"

// parseNumber reads a decimal number up to 255.
func parseNumber(text string) (n uint32, ok bool) {
	if text == "" || len(text) > 3 || !consistsOf(text, digits) {
		return 0, false
	}
	for _, digit := range []byte(text) {
		n = 10*n + uint32(digit-'0')
	}
	return n, n <= 255
}

func parseIPv4(text string) (address uint32, ok bool) {
	parts := live.Split(text, ".")
	for _, part := range parts {
		n, ok := parseNumber(part)
		if !ok {
			return 0, false
		}
		address = address<<8 | n
	}
	return address, len(parts) == 4
}

func formatIPv4(address uint32) (text string) {
	for shift := 24; shift >= 0; shift -= 8 {
		text = guest.Join(text, ".", strconv.Itoa(int(address>>shift&0xff)))
	}
	return text
}

// parseNetwork reads the only form of a network that the server understands, as in 10.0.0.0/255.0.0.0.
func parseNetwork(host string) (base, mask uint32, ok bool) {
	parts := live.Split(host, "/")
	base, hasBase := parseIPv4(parts[0])
	mask, hasMask := parseIPv4(parts[len(parts)-1])
	return base, mask, len(parts) == 2 && hasBase && hasMask && mask != 0
}

// isAddress reports whether a host that is no network can match an address, rather than only a name.
func isAddress(host string) bool { return count(host, ":") > 0 || consistsOf(host, digits+".%_") }

// examples returns two clients that a host admits, from both ends of its range. It returns none if the host needs a name that the server
// does not look up.
func (s server) examples(host string) (clients []client) {
	base, mask, isNetwork := parseNetwork(host)
	for _, n := range []uint32{1, 254} {
		c := client{address: fill(host, strconv.Itoa(int(n)))}
		if isNetwork {
			c.address = formatIPv4(base | n&^mask)
		}
		isLoopback := c.address == "127.0.0.1" || c.address == "::1"
		switch {
		case isLoopback && s.resolvesNames:
			c.name = socketClient.name
		case isNetwork || isAddress(host):
		case s.resolvesNames:
			c = client{name: c.address}
		default:
			return nil
		}
		clients = append(clients, c)
	}
	return clients
}

// fill replaces the wildcards of a host by a number. In an IPv4 address, the first % also supplies the missing parts.
func fill(host, number string) (text string) {
	missing := 0
	if consistsOf(host, digits+".%_") {
		missing = 3 - count(host, ".")
	}
	for i := range len(host) {
		switch host[i] {
		case '_':
			text += number[:1]
		case '%':
			continuesNumber := text != "" && consistsOf(text[len(text)-1:], digits)
			if !continuesNumber {
				text += number
			}
			for ; missing > 0; missing-- {
				text += "." + number
			}
		default:
			text += host[i : i+1]
		}
	}
	return text
}

// breadth returns a key by which a host that admits fewer clients sorts first, as in the server.
func breadth(host string) []int {
	many, one := count(host, "%"), count(host, "_")
	prefix := max(0, slices.IndexFunc([]byte(host), func(c byte) bool { return c == '%' || c == '_' }))
	if many == 0 {
		return []int{0, one, prefix}
	}
	fixed := len(host) - many
	return []int{1, -fixed, many, one, prefix}
}

// neverMatches returns why a host admits no client, or "". The server compares addresses as text.
func (s server) neverMatches(host string) string {
	address, isIPv4 := parseIPv4(host)
	switch {
	case count(host, "/") > 0:
		return networkMistake(host)
	case consistsOf(host, digits+".") && (!isIPv4 || formatIPv4(address) != host):
		return host + " is not an IPv4 address with four numbers and without leading zeros; correct host"
	case host == "0.0.0.0" || host == "::":
		return host + " is an address to listen on, and no client has it; write % for every client"
	case isIPv4 && (address>>28 == 0xe || address == ^uint32(0)):
		return "no client has a multicast or broadcast address; write the address of a client"
	case hasPort(host):
		return "the host of an account has no port; remove it"
	case count(host, ":") > 0 && !canBeIPv6(host):
		return host + " is not the IPv6 address of a client; write an IPv4 address without a prefix"
	case count(host, ":") == 0 && !canBeginSo(host):
		return "MariaDB takes " + host + " for an IPv4 address, but none has that form; write an address, or a pattern such as 10.0.0.%"
	case count(host, ":") > 0 && !isShortIPv6(host):
		return "MariaDB compares an IPv6 address in its shortest form; write it as ip address shows it"
	case !s.resolvesNames && !isAddress(host) && !socketClient.matches(host):
		return "the server has skip_name_resolve; write an address in place of the name"
	}
	return ""
}

// hasPort reports whether a host has one colon, and a number after it.
func hasPort(host string) bool {
	parts := live.Split(host, ":")
	return len(parts) == 2 && parts[1] != "" && consistsOf(parts[1], digits)
}

// canBeIPv6 reports whether an address or a pattern has the characters and the groups of one. The server turns ::ffff:10.0.0.1 into 10.0.0.1.
func canBeIPv6(host string) bool {
	hasAllGroups := count(host, "%") > 0 || count(host, ":") == 7 || like("%::%", host)
	return hasAllGroups && consistsOf(host, digits+"abcdefABCDEF:%_")
}

// canBeginSo reports whether a host that begins with a number and a dot can match an IPv4 address. The server discards such a name.
func canBeginSo(host string) bool {
	parts := live.Split(host, ".")
	if len(parts) < 2 || parts[0] == "" || !consistsOf(parts[0], digits) {
		return true
	}
	return len(parts) <= 4 && !slices.ContainsFunc(parts, func(part string) bool {
		n, isNumber := parseNumber(part)
		isPattern := count(part, "%_") > 0 && consistsOf(part, digits+"%_")
		return !isPattern && (!isNumber || strconv.Itoa(int(n)) != part)
	})
}

func networkMistake(host string) string {
	base, mask, isNetwork := parseNetwork(host)
	if isNetwork && base&mask == base {
		return ""
	}
	if isNetwork {
		return "its address has bits outside the netmask; write " + formatIPv4(base&mask) + "/" + formatIPv4(mask)
	}
	const rule = "MariaDB understands a network only as an IPv4 address with a netmask; write "
	parts := live.Split(host, "/")
	base, isIPv4 := parseIPv4(parts[0])
	bits, isNumber := parseNumber(parts[1])
	isCIDR := isIPv4 && isNumber && bits > 0 && bits <= 32
	if !isCIDR {
		return rule + "that, or a pattern with %"
	}
	mask = ^uint32(0) << (32 - bits)
	return rule + formatIPv4(base&mask) + "/" + formatIPv4(mask)
}

// isShortIPv6 reports whether an address or a pattern has no leading zeros, and no groups of zeros that belong into a ::.
func isShortIPv6(host string) bool {
	groups := live.Split(host, ":")
	isComplete := count(host, "%_") == 0 && !slices.Contains(groups, "")
	for i, group := range groups {
		hasLeadingZero := len(group) > 1 && group[0] == '0' && group[1] != '%'
		pair := ""
		if i > 0 {
			pair = groups[i-1] + ":" + group
		}
		if hasLeadingZero || pair == "0:" || pair == ":0" || pair == "0:0" && isComplete {
			return false
		}
	}
	return true
}
