package sysctl

import "strings"

// modules has the kernel module that provides the keys with a prefix.
var modules = map[string]string{
	"net/bridge/": "br_netfilter", "net/netfilter/nf_conntrack_": "nf_conntrack", "net/nf_conntrack_": "nf_conntrack", "net/ipv4/vs/": "ip_vs",
	"net/sctp/": "sctp", "net/mpls/": "mpls_router", "sunrpc/": "sunrpc", "fs/xfs/": "xfs",
}

// Module returns the kernel module that provides a key, or "" if none is known.
func Module(key string) string {
	for prefix, module := range modules {
		if strings.HasPrefix(key, prefix) {
			return module
		}
	}
	return ""
}

// Loads reports whether a text in the format of modules-load.d(5) names a module.
func Loads(text, module string) bool {
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 0 && strings.ReplaceAll(words[0], "-", "_") == module {
			return true
		}
	}
	return false
}

// Apport has the values that Ubuntu's crash reporter sets when it starts. That of core_pattern continues with arguments.
var Apport = map[string]string{"fs/suid_dumpable": "2", "kernel/core_pipe_limit": "10", "kernel/core_pattern": "|/usr/share/apport/apport"}
