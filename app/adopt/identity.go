package adopt

import (
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/util/lazy"
)

var (
	// comment also matches a public SSH key, which ends with the name of the machine that made it.
	comment = lazy.Regexp(`(?m)^[ \t]*(#|;|//|ssh-(rsa|ed25519) |ecdsa-sha2-).*|[ \t]#.*`)
	ipv4    = lazy.Regexp(`\d+(\.\d+){3,}`)
	ipv6    = lazy.Regexp(`\b[[:xdigit:]]+(:[[:xdigit:]]*){2,}`)
)

// These patterns stand before and after a name.
const (
	wordStart = `(^|[^\w.-])`
	wordEnd   = `\.?($|[^\w.-])`
	// afterHostList is any place in a setting such as server_name, which may have several names.
	afterHostList = `((host|server|domain|node)_?(name|alias)|destination)\b.*[ \t=,"'>]`
	// afterHostSign is the value of a setting such as host, and the host of a URL or a mail address.
	afterHostSign = `(host|server)["']?[ \t]*[=:][ \t"']*|@|://`
)

// identity is what tells a machine from another one with the same roles.
type identity struct {
	addresses []netip.Addr
	names     []*regexp.Regexp
}

// thisIdentity returns that of this machine, as far as it can be read. It does not wait for DNS.
func thisIdentity() identity {
	hostname, _ := os.Hostname()
	hosts, _ := os.ReadFile("/etc/hosts")
	id := identity{names: namePatterns(hostname, string(hosts))}

	networks, _ := net.InterfaceAddrs()
	for _, network := range networks {
		prefix, err := netip.ParsePrefix(network.String())
		if err == nil && !prefix.Addr().IsLoopback() {
			id.addresses = append(id.addresses, prefix.Addr())
		}
	}
	return id
}

// namePatterns returns patterns for a hostname, and for its qualified forms in a hosts file.
func namePatterns(hostname, hosts string) (patterns []*regexp.Regexp) {
	add := func(before, name, after string) {
		patterns = append(patterns, regexp.MustCompile("(?im)"+before+regexp.QuoteMeta(name)+after))
	}
	short, _, _ := strings.Cut(hostname, ".")
	if short == "" || short == "localhost" {
		return nil
	}

	if strings.ContainsAny(short, "0123456789") {
		add(wordStart, short, `($|[^\w-])`)
		return patterns
	}

	// A name such as mail is also an ordinary word.
	add("("+afterHostList+"|"+afterHostSign+")", short, wordEnd)
	add(`\A`, short, `\s*\z`)
	for _, name := range strings.Fields(hostname + " " + comment().ReplaceAllString(hosts, "")) {
		if strings.HasPrefix(name, short+".") {
			add(wordStart, name, wordEnd)
		}
	}
	return patterns
}

// isIn reports whether a text has an address or a name of the machine outside its comments.
func (id identity) isIn(text string) bool {
	text = comment().ReplaceAllString(text, "")
	for _, word := range slices.Concat(ipv4().FindAllString(text, -1), ipv6().FindAllString(text, -1)) {
		address, err := netip.ParseAddr(word)
		if err == nil && slices.Contains(id.addresses, address) {
			return true
		}
	}
	return slices.ContainsFunc(id.names, func(name *regexp.Regexp) bool { return name.MatchString(text) })
}

// resourcesIn returns the ids of a role's files, lines, jobs and answers that name the machine.
func (id identity) resourcesIn(r *discover.Role) (ids []string) {
	for _, x := range r.Resources {
		text := x.Text("line") + x.Text("command") + x.Text("value")
		if x.Type == "file" { // the role has no text of an encrypted file
			raw, _ := os.ReadFile(x.Name()) // a removed file has none either
			text = string(raw)
		}
		if x.Text("state") != "absent" && id.isIn(text) {
			ids = append(ids, x.ID())
		}
	}
	return ids
}
