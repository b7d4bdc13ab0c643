package approval

import (
	"maps"
	"slices"

	"gyrum.ai/app/rollout/waves"
)

// Waves returns the names for Text.Waves. sizes says how many hosts have changed after each wave, as numbers or as shares such as 10%. The
// first wave has at least first hosts. The last wave has all others and is not listed.
func Waves(sizes, hosts []string, first int) ([][]string, error) {
	ends, err := waves.Ends(sizes, len(hosts), first)
	return waves.Split(hosts, ends), err
}

// Schedule sets Changes, Targets and Waves. plans has the change digest of each host, labels its label "rollout", and sizes is as for Waves.
//
// No wave exceeds its size: labels and plans only order the hosts and split waves further. Hosts labelled first or last never share a wave
// with others. Within each label, one host of each plan comes first, the most common plan at the front. A canary does not prove another plan,
// so a plan's first host has an earlier wave than its other hosts, unless that host is in the first wave or sizes has only one.
//
// The paused hosts of each label get their own waves after its other hosts. Their wave waits for
// the end of the pause, so a paused canary would hold up all hosts.
func (t *Text) Schedule(plans, labels map[string]string, sizes []string, paused map[string]bool) error {
	t.Targets = map[string][]string{}
	for _, host := range slices.Sorted(maps.Keys(plans)) {
		t.Targets[plans[host]] = append(t.Targets[plans[host]], host)
	}
	t.Changes = slices.Sorted(maps.Keys(t.Targets))

	var err error
	t.Waves, err = waves.Rollout{Seed: t.ID, Sizes: sizes, Plans: plans, Labels: labels, Paused: paused}.Divide()
	return err
}
