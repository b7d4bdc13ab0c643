package main

import (
	"cmp"
	"fmt"
	"os"
	"strings"
)

// proxyFile is the EnvironmentFile of gyrum-link@.service.
const proxyFile = "/etc/gyrum/proxy.env"

// saveProxy stores the HTTP proxy through which the host has joined, because the agent does not inherit this environment.
func saveProxy(file string) error {
	proxy := cmp.Or(os.Getenv("HTTPS_PROXY"), os.Getenv("https_proxy"))
	if proxy == "" {
		return nil
	}
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace
	bypass := cmp.Or(os.Getenv("NO_PROXY"), os.Getenv("no_proxy"))
	return os.WriteFile(file, fmt.Appendf(nil, "HTTPS_PROXY=\"%s\"\nNO_PROXY=\"%s\"\n", escape(proxy), escape(bypass)), 0o600) // it may hold a password
}
