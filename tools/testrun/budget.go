package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// A landing has 25 minutes on 2 cores, which is 50 minutes of CPU time. The core's figure includes compiling and checking everything with an
// empty cache. The budgets leave the rest to the build, to changed tests, and to a machine that is slower than the one that measured.
const (
	coreBudget  = 30 * time.Minute
	shareBudget = 9 * time.Minute
)

// allBudget is for make test-all, which should take about 90 minutes on 2 cores.
const allBudget = 153 * time.Minute

// budget applies the budgets to the figures of all jobs that a landing can run.
type budget struct {
	costs costs
	jobs  []*job
}

// jobsOf returns the jobs of some parts, with their preparations.
func (b budget) jobsOf(parts ...part) []*job {
	return withPreparations(b.jobs, func(j *job) bool {
		c, isKnown := b.costs[j.name]
		return isKnown && slices.Contains(parts, c.part)
	})
}

// cpuOf returns the CPU time of the core, or the CPU time that a share adds to it.
func (b budget) cpuOf(p part) time.Duration {
	if p == core {
		return b.sum(b.jobsOf(core))
	}
	return b.sum(b.jobsOf(core, p)) - b.cpuOf(core)
}

func (b budget) sum(jobs []*job) time.Duration {
	var sum time.Duration
	for _, j := range jobs {
		sum += b.costs[j.name].cpu
	}
	return sum
}

// faults returns the reasons why the figures do not show that each landing stays within its budget.
func (b budget) faults() []string {
	var faults []string
	for _, j := range withPreparations(b.jobs, (*job).isForLandings) {
		c := b.costs[j.name]
		isPlaced := j.isShared() == c.part.isShare() && j.isCore() == (c.part == core)
		switch {
		case c.cpu == 0:
			faults = append(faults, fmt.Sprintf("the job %q has no figure", j.name))
		case !isPlaced:
			faults = append(faults, fmt.Sprintf("the job %q cannot be in the part %s", j.name, c.part))
		}
	}
	if b.cpuOf(core) > coreBudget {
		faults = append(faults, fmt.Sprintf("the core takes %v of CPU time, and its budget is %v", b.cpuOf(core), coreBudget))
	}
	for share := part(1); share <= b.costs.shares(); share++ {
		if b.cpuOf(share) > shareBudget {
			faults = append(faults, fmt.Sprintf("share %s takes %v of CPU time, and its budget is %v", share, b.cpuOf(share), shareBudget))
		}
	}
	return faults
}

// faultsOfAll returns the reasons why the figures do not show that the jobs, which are those of make test-all, are within its budget.
func (b budget) faultsOfAll() []string {
	var faults []string
	for _, j := range b.jobs {
		if b.costs[j.name].cpu == 0 {
			faults = append(faults, fmt.Sprintf("the job %q has no figure", j.name))
		}
	}
	if b.sum(b.jobs) > allBudget {
		faults = append(faults, fmt.Sprintf("make test-all takes %v of CPU time, and its budget is %v", b.sum(b.jobs), allBudget))
	}
	return faults
}

// rebalance gives each measured job its part, and forgets the jobs that do not exist. A job stays in its share while that is within its
// budget. The others go into the smallest share, the most expensive first, or into a new share if they fit into none.
func (b budget) rebalance() {
	exists := map[string]bool{}
	var unplaced []string
	for _, j := range b.jobs {
		exists[j.name] = true
		c, isKnown := b.costs[j.name]
		switch {
		case !isKnown:
		case j.isCore():
			b.place(j.name, core)
		case !j.isShared():
			b.place(j.name, noPart)
		case !c.part.isShare():
			b.place(j.name, noPart)
			unplaced = append(unplaced, j.name)
		}
	}
	maps.DeleteFunc(b.costs, func(name string, _ cost) bool { return !exists[name] })
	for share := part(1); share <= b.costs.shares(); share++ {
		unplaced = append(unplaced, b.evict(share)...)
	}
	b.sortByCPU(unplaced)
	for _, name := range slices.Backward(unplaced) {
		b.placeInAShare(name)
	}
}

// evict takes the cheapest jobs out of a share until it is within its budget, and returns them.
func (b budget) evict(share part) []string {
	var members []string
	for name, c := range b.costs {
		if c.part == share {
			members = append(members, name)
		}
	}
	b.sortByCPU(members)
	count := 0
	for b.cpuOf(share) > shareBudget {
		b.place(members[count], noPart)
		count++
	}
	return members[:count]
}

func (b budget) placeInAShare(name string) {
	count := b.costs.shares()
	best := count + 1
	least := shareBudget + 1
	for share := part(1); share <= count; share++ {
		b.place(name, share)
		cpu := b.cpuOf(share)
		if cpu < least {
			best = share
			least = cpu
		}
	}
	b.place(name, best)
}

func (b budget) place(name string, p part) {
	c := b.costs[name]
	c.part = p
	b.costs[name] = c
}

// sortByCPU puts the cheapest job first.
func (b budget) sortByCPU(names []string) {
	slices.SortFunc(names, func(one, other string) int {
		return cmp.Or(cmp.Compare(b.costs[one].cpu, b.costs[other].cpu), cmp.Compare(one, other))
	})
}
