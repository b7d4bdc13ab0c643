package approval

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Turn returns a text by which hosts are sorted. The order is another one for each approval, so that it is not always the same host that
// finds out whether a change works.
func Turn(id, host string) string {
	sum := sha256.Sum256([]byte(id + " " + host))
	return hex.EncodeToString(sum[:])
}

// Waves returns the names for Text.Waves. sizes says how many hosts have changed after each wave, as numbers or as shares such as 10%. The
// first wave has at least first hosts. The last wave has all others and is not listed.
func Waves(sizes, hosts []string, first int) ([][]string, error) {
	var waves [][]string
	done := 0
	for _, size := range sizes {
		share, percent := strings.CutSuffix(size, "%")
		n, err := strconv.Atoi(share)
		if err != nil || n < 1 || percent && n > 100 {
			return nil, fmt.Errorf("%q is not the size of a wave; write a number of hosts from 1, or a percentage from 1%% to 100%%", size)
		}
		if percent {
			n = (n*len(hosts) + 99) / 100
		}
		if n = min(max(n, first), len(hosts)); n > done && n < len(hosts) {
			waves = append(waves, hosts[done:n])
			done = n
		}
	}
	if len(sizes) == 0 || sizes[len(sizes)-1] != "100%" {
		return nil, fmt.Errorf("the last wave has to be 100%%, as in %s", strings.Join(append(slices.Clip(sizes), "100%"), ","))
	}
	return waves, nil
}

// Schedule sets Changes, Targets and Waves. plans has the change digest of each host, labels its label "rollout", and sizes is as for Waves.
//
// No wave exceeds its size: labels and plans only order the hosts and split waves further. Hosts labelled first or last never share a wave
// with others. Within each label, one host of each plan comes first, the most common plan at the front. A canary does not prove another plan,
// so a plan's first host has an earlier wave than its other hosts, unless that host is in the first wave or sizes has only one.
func (t *Text) Schedule(plans, labels map[string]string, sizes []string) error {
	return t.SchedulePausedLast(plans, labels, sizes, nil)
}

// SchedulePausedLast is like Schedule, but the paused hosts of each label get their own waves after its other hosts. Their wave waits for
// the end of the pause, so a paused canary would hold up all hosts.
func (t *Text) SchedulePausedLast(plans, labels map[string]string, sizes []string, paused map[string]bool) error {
	t.Targets, t.Waves = map[string][]string{}, nil
	var tiers [6][]string
	turns := map[string]string{}
	for _, host := range slices.Sorted(maps.Keys(plans)) {
		t.Targets[plans[host]] = append(t.Targets[plans[host]], host)
		tier := 2 + map[string]int{"first": -2, "last": 2}[labels[host]]
		if paused[host] {
			tier++
		}
		tiers[tier], turns[host] = append(tiers[tier], host), Turn(t.ID, host)
	}
	t.Changes = slices.Sorted(maps.Keys(t.Targets))
	var order []string
	var ends, trials []int // how many hosts have changed after each wave, and once each shared plan of a tier has a host
	seen := map[string]bool{}
	sharing := func(host string) int { return len(t.Targets[plans[host]]) }
	for _, tier := range tiers {
		slices.SortFunc(tier, func(a, b string) int { return strings.Compare(turns[a], turns[b]) })
		var firsts, rest []string
		for _, host := range tier {
			if seen[plans[host]] {
				rest = append(rest, host)
			} else {
				seen[plans[host]], firsts = true, append(firsts, host)
			}
		}
		slices.SortStableFunc(firsts, func(a, b string) int { return cmp.Compare(sharing(b), sharing(a)) })
		shared := slices.DeleteFunc(slices.Clone(firsts), func(host string) bool { return sharing(host) == 1 })
		trials = append(trials, len(order)+len(shared))
		order = slices.Concat(order, firsts, rest)
		ends = append(ends, len(order))
	}
	sized, err := Waves(sizes, order, 1)
	done := 0
	for _, wave := range sized {
		done += len(wave)
		ends = append(ends, done)
	}
	for _, end := range trials {
		if afterFirstWave := slices.ContainsFunc(ends, func(e int) bool { return 0 < e && e < end }); afterFirstWave && len(sizes) > 1 {
			ends = append(ends, end)
		}
	}
	slices.Sort(ends)
	done = 0
	for _, end := range ends {
		if end > done && end < len(order) {
			t.Waves, done = append(t.Waves, order[done:end]), end
		}
	}
	return err
}
