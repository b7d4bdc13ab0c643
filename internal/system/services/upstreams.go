package services

import (
	"strings"

	"gyrum.ai/internal/util/tool"
)

// NoHost is the only hostname that does not resolve in the copy of a host, where the tests run.
const NoHost = "no-host.invalid"

// HideUpstreams returns shell commands after which the names of a service's present upstreams do
// not resolve, or "". nginx takes the name of a deleted upstream for a hostname, so its test would
// pass in the copy. The resolver applies these aliases only to names without a dot.
func (s Service) HideUpstreams(files Files) string {
	if s.Name != "nginx" {
		return ""
	}

	var aliases strings.Builder
	for _, name := range s.Configuration(files).Upstreams {
		aliases.WriteString(name + " " + NoHost + "\n")
	}
	if aliases.Len() == 0 {
		return ""
	}
	return "export HOSTALIASES=/dev/aliases; printf %s " + tool.ShellQuote(aliases.String()) + " >$HOSTALIASES; "
}
