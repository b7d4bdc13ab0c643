package account

import (
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/util/tool"
)

const sssdService, sssdRoot = "org.freedesktop.sssd.infopipe", "/org/freedesktop/sssd/infopipe"

func askSSSD(ctx context.Context, object, iface, method string) (string, error) {
	return tool.Output(ctx, getentTimeout, "busctl", "--system", "call", sssdService, object, iface, method)
}

// sssdDomains returns the D-Bus objects of sssd's domains, or none if it cannot be asked. Its D-Bus service is optional and only for
// root, so that is no error; Unconfirmed reports it.
func sssdDomains(ctx context.Context) []string {
	listing, err := askSSSD(ctx, sssdRoot, sssdService, "ListDomains")
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(strings.Split(listing, `"`), func(word string) bool { return !strings.HasPrefix(word, sssdRoot) })
}

// checkSSSDOnline returns an error unless these domains of sssd are online. Through NSS, an offline domain answers "not found" for every
// account that is not in its cache. Only its D-Bus service shows the difference.
func checkSSSDOnline(ctx context.Context, domains []string) error {
	for _, domain := range domains {
		name := strings.NewReplacer("_2e", ".", "_2d", "-", "_5f", "_").Replace(path.Base(domain))
		isOnline, err := askSSSD(ctx, domain, sssdService+".Domains.Domain", "IsOnline")
		if err != nil {
			return fault.New(fault.Unavailable, "it is unknown whether the sssd domain %s is online: %w", name, err)
		}
		if isOnline == "b false" {
			return fault.New(fault.Unavailable, "the sssd domain %s is offline: restore the connection to its server", name)
		}
	}
	return nil
}

// sssdIsOnline reports whether sssd is known to be online.
func sssdIsOnline(ctx context.Context) bool {
	domains := sssdDomains(ctx)
	return len(domains) > 0 && checkSSSDOnline(ctx, domains) == nil
}

// Unconfirmed reports whether "not found" proves nothing in a database, because it uses an sssd that may be offline.
func (a *Accounts) Unconfirmed(database string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, known := a.unconfirmed[database]; !known && a.Initgroups != nil {
		if a.unconfirmed == nil {
			a.unconfirmed = map[string]bool{}
		}
		others, _ := sources(database) // the lookup has returned the error
		a.unconfirmed[database] = slices.Contains(others, "sss") && !sssdIsOnline(context.Background())
	}
	return a.unconfirmed[database]
}
