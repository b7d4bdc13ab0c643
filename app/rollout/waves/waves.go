// Package waves decides in which order the hosts of a rollout change, over SSH and through a hub.
package waves

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
)

// Rollout describes the hosts that are to change. The keys of its maps are their names.
type Rollout struct {
	// Seed decides the order of hosts that are otherwise equal.
	Seed string
	// Sizes are the entries of --waves.
	Sizes []string
	// Plans has the change digest of each host.
	Plans map[string]string
	// Labels has the label "rollout".
	Labels map[string]string
	// Paused hosts follow the others of their label, because their wave waits for the end of the pause.
	Paused map[string]bool
	// Unprotected hosts would not undo an outage, so the seed puts them behind the others.
	Unprotected map[string]bool
	// Subjects has the set of the roles and resources that an apply changes. It is nil for other
	// rollouts.
	Subjects map[string]map[string]bool
}

// Turn returns a text by which equal hosts are sorted.
func Turn(seed, host string) string {
	sum := sha256.Sum256([]byte(seed + " " + host))
	return hex.EncodeToString(sum[:])
}

// Divide returns the waves but the last, which has all other hosts. No wave exceeds its size:
// labels, plans and subjects only order the hosts, and split waves further.
//
// Unless Sizes has one entry, each plan and each subject that hosts share has a canary, which has
// an earlier wave than the others of those hosts. Without Subjects, the first wave is not split for
// that.
func (r Rollout) Divide() ([][]string, error) {
	limits, err := Ends(r.Sizes, len(r.Plans), 1)
	if err != nil {
		return nil, err
	}

	d := division{Rollout: r, sharing: map[string]int{}, tried: map[trial]bool{}}
	for _, plan := range r.Plans {
		d.sharing[plan]++
	}

	ends := slices.Clone(limits)
	for _, waiting := range d.tiers() {
		for len(waiting) > 0 {
			done := len(d.order)
			next := slices.IndexFunc(limits, func(end int) bool { return end > done })
			canaries, others := d.pickCanaries(waiting, limits[next]-done)
			if len(canaries) == 0 {
				d.add(others)
				break
			}

			d.add(canaries)
			waiting = others
			maySplit := done > 0 || r.Subjects != nil
			if len(r.Sizes) > 1 && maySplit {
				ends = append(ends, len(d.order))
			}
		}
		ends = append(ends, len(d.order))
	}
	return Split(d.order, ends), nil
}

// trial is what a canary tries: a plan, or the change of a subject.
type trial struct{ plan, subject string }

// division is the state of Divide.
type division struct {
	Rollout
	// sharing counts the hosts of each plan.
	sharing map[string]int
	// order has the hosts whose place is decided, and tried what they try.
	order []string
	tried map[trial]bool
}

// tiers returns the groups of hosts that never share a wave, in their order. In each, one host of
// each new plan comes first, the most common plan at the front.
func (d *division) tiers() [6][]string {
	var tiers [6][]string
	turns := map[string]string{}
	for host := range d.Plans {
		tier := 2 + map[string]int{"first": -2, "last": 2}[d.Labels[host]]
		if d.Paused[host] {
			tier++
		}
		tiers[tier] = append(tiers[tier], host)
		turns[host] = Turn(d.Seed, host)
		if d.Unprotected[host] {
			turns[host] = "z" + turns[host] // after all hexadecimal digits
		}
	}

	seen := map[string]bool{}
	for _, tier := range tiers {
		slices.SortFunc(tier, func(a, b string) int { return cmp.Compare(turns[a], turns[b]) })
		weights := map[string]int{}
		for _, host := range tier {
			if plan := d.Plans[host]; !seen[plan] {
				seen[plan] = true
				weights[host] = d.sharing[plan]
			}
		}
		slices.SortStableFunc(tier, func(a, b string) int { return cmp.Compare(weights[b], weights[a]) })
	}
	return tiers
}

// pickCanaries returns at most room of the waiting hosts, no two of which try the same thing, and
// the others in their order. Hosts that try more come first, which saves waves.
func (d *division) pickCanaries(waiting []string, room int) (canaries, others []string) {
	trials := d.openTrials(waiting)
	candidates := slices.Clone(waiting)
	slices.SortStableFunc(candidates, func(a, b string) int { return cmp.Compare(len(trials[b]), len(trials[a])) })

	taken := map[trial]bool{}
	isPicked := map[string]bool{}
	for _, host := range candidates {
		repeatsTrial := slices.ContainsFunc(trials[host], func(t trial) bool { return taken[t] })
		if len(canaries) == room || len(trials[host]) == 0 || repeatsTrial {
			continue
		}

		canaries = append(canaries, host)
		isPicked[host] = true
		for _, t := range trials[host] {
			taken[t] = true
		}
	}

	others = slices.DeleteFunc(slices.Clone(waiting), func(host string) bool { return isPicked[host] })
	return canaries, others
}

// openTrials returns what each of the waiting hosts would be the first to try for other hosts.
func (d *division) openTrials(waiting []string) map[string][]trial {
	changing := map[string]int{}
	for _, host := range waiting {
		for subject := range d.Subjects[host] {
			changing[subject]++
		}
	}

	trials := map[string][]trial{}
	for _, host := range waiting {
		if plan := d.Plans[host]; d.sharing[plan] > 1 && !d.tried[trial{plan: plan}] {
			trials[host] = append(trials[host], trial{plan: plan})
		}
		for subject := range d.Subjects[host] {
			if changing[subject] > 1 && !d.tried[trial{subject: subject}] {
				trials[host] = append(trials[host], trial{subject: subject})
			}
		}
	}
	return trials
}

// add gives hosts the next places.
func (d *division) add(hosts []string) {
	d.order = append(d.order, hosts...)
	for _, host := range hosts {
		d.tried[trial{plan: d.Plans[host]}] = true
		for subject := range d.Subjects[host] {
			d.tried[trial{subject: subject}] = true
		}
	}
}
