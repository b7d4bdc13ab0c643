package approval

import (
	"fmt"
	"maps"
	"slices"
)

// Conflict returns an error if an approval must wait for another one that is running. A second rollout of the same change would pick its
// own canary and bypass the waves and soak of the first. Two patches of a host would exceed MaxUnavailable together.
func (t *Text) Conflict(running *Text) error {
	conflict := func(doing string) error {
		return fmt.Errorf("rollout %s is already %s; wait for it, or run gyrum fleet stop %[1]s", running.ID, doing)
	}
	theirs, digests := map[string]string{}, map[string]bool{}
	for change, hosts := range running.Targets {
		for _, host := range hosts {
			theirs[host] = change
		}
	}
	for _, w := range running.What {
		digests[w.Digest] = w.Digest != ""
	}
	overlaps := slices.ContainsFunc(t.What, func(w What) bool { return digests[w.Digest] })
	for _, change := range t.Changes {
		for _, host := range t.Targets[change] {
			switch {
			case theirs[host] == "":
			case t.Patch != nil && running.Patch != nil:
				return conflict("patching " + host)
			case theirs[host] == change || overlaps:
				return conflict("rolling out this change to " + host)
			}
		}
	}
	for _, pool := range slices.Sorted(maps.Keys(t.Pools)) {
		if t.Pools[pool] == running.Pools[pool] {
			return conflict("rolling out this catalog to pool " + pool)
		}
	}
	return nil
}
