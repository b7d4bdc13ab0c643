package sysctl

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
)

var (
	// highestWins lists the IPv4 parameters for which an interface's value counts if it is higher than the one for all.
	highestWins = []string{
		"accept_local", "accept_redirects", "arp_accept", "arp_announce", "arp_filter", "arp_ignore", "arp_notify", "forwarding", "log_martians",
		"promote_secondaries", "proxy_arp", "route_localnet", "rp_filter", "send_redirects", "shared_media",
	}
	// interfaceWins lists IPv6 parameters for which only an interface's value counts.
	interfaceWins = []string{"accept_ra", "accept_redirects", "autoconf", "disable_ipv6", "use_tempaddr"}
)

// network reads the parameters of the kernel's interfaces, and the catalog.
type network struct {
	glob func(pattern string) ([]string, error)
	read func(path string) ([]byte, error)
	// declared reports whether a resource declares a key.
	declared func(key string) bool
}

// shadowed describes the interfaces whose own value defeats that of a parameter for all interfaces, or returns "".
func (h network) shadowed(key, value string) (code, text string) {
	if key == Key(declares.IPForward) {
		key = "net/ipv4/conf/all/forwarding"
	}
	scope, name, _ := strings.Cut(key, "/all/")
	want, err := strconv.ParseInt(value, 0, 64)
	v4 := scope == "net/ipv4/conf" && slices.Contains(highestWins, name)
	if err != nil || !v4 && (scope != "net/ipv6/conf" || !slices.Contains(interfaceWins, name)) {
		return "", ""
	}
	var interfaces []string
	dirs, _ := h.glob("/proc/sys/" + scope + "/*") // the caller has read a file there, and interfaces come and go
	for _, dir := range dirs {
		number := func(name string) (int64, error) {
			text, _ := h.read(dir + "/" + name)
			return strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
		}
		have, err := number(name)
		forwards, _ := number("forwarding")
		off, _ := number("disable_ipv6")
		switch device := path.Base(dir); {
		case err != nil, device == "all", device == "default", device == "lo", have == want, v4 && have < want, h.declared(scope + "/" + device + "/" + name):
		case off != 0 && name != "disable_ipv6":
		case forwards != 0 && (name == "accept_redirects" || name == "accept_ra" && have == 1 && want == 0): // a router ignores both
		default:
			interfaces = append(interfaces, device)
		}
	}
	if len(interfaces) == 0 {
		return "", ""
	}
	which := interfaces[0]
	if len(interfaces) > 1 {
		which += " and other interfaces"
	}

	prefix := strings.ReplaceAll(scope, "/", ".") + "."
	text = "on " + which + ", the interface's own value takes precedence; declare " +
		prefix + strings.ReplaceAll(interfaces[0], ".", "/") + "." + name + " too"
	if !h.isDefeated(scope, name, want) {
		return drift.Uncertain, text
	}
	return "", text + ", and " + prefix + "default." + name + " for new interfaces"
}

// isDefeated reports whether an interface's own value is certainly against a declared one for all.
func (h network) isDefeated(scope, name string, want int64) bool {
	switch {
	case name == "disable_ipv6":
		return want == 1
	case strings.HasSuffix(name, "_redirects"):
		// Each interface begins with 1. With the default, a role that cannot know their names has
		// declared all that it can, and the next boot may bring the rest.
		return want == 0 && !h.declared(scope+"/default/"+name)
	}
	// Network managers turn IPv6's features off in the kernel, and provide them themselves.
	return scope == "net/ipv4/conf" || want == 0
}
