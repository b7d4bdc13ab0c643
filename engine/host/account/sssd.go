package account

import (
	"context"
	"path"
	"strings"

	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/process"
)

// checkSSSDOnline returns an error if a domain of sssd is offline. Through NSS, such a domain answers "not found" for every account that
// is not in its cache. Only its D-Bus service shows the difference, and that may not be installed.
func checkSSSDOnline(ctx context.Context) error {
	const service, root = "org.freedesktop.sssd.infopipe", "/org/freedesktop/sssd/infopipe"
	call := func(object, iface, method string) string {
		return process.Ask(ctx, getentTimeout, "busctl", "--system", "call", service, object, iface, method)
	}
	for word := range strings.SplitSeq(call(root, service, "ListDomains"), `"`) {
		if strings.HasPrefix(word, root) && call(word, service+".Domains.Domain", "IsOnline") == "b false" {
			name := strings.NewReplacer("_2e", ".", "_2d", "-", "_5f", "_").Replace(path.Base(word))
			return fault.New(fault.Unavailable, "the sssd domain %s is offline: restore the connection to its server", name)
		}
	}
	return nil
}
