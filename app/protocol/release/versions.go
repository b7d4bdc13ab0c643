package release

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/util/compat"
)

// Outdated returns a sentence about the hosts that are too old for the release, or "".
func (d *Draft) Outdated() string {
	isOutdated := map[string]bool{}
	for version, names := range d.status.Versions {
		for _, name := range names {
			isOutdated[name] = compat.IsOutdated(version)
		}
	}

	var hosts []string
	for _, e := range d.builder.entries {
		if isOutdated[e.Host] {
			hosts = append(hosts, e.Host)
		}
	}
	if len(hosts) == 0 {
		return ""
	}
	return fmt.Sprintf("%s will refuse this catalog until upgraded: it needs gyrum %s", someOf(hosts), compat.Oldest)
}

// someOf returns the first names in sorted order, and the number of the others.
func someOf(names []string) string {
	const shown = 10
	names = slices.Sorted(slices.Values(names))
	if len(names) > shown {
		names = append(names[:shown], fmt.Sprintf("and %d more", len(names)-shown))
	}
	return strings.Join(names, ", ")
}
