package main

import (
	"fmt"
	"slices"
	"strings"
)

// tier is a fixed selection of groups. Each tier up to all has the groups of the smaller ones.
type tier int

const (
	// named is the tier of a run that names its groups.
	named tier = iota
	// quick is make test.
	quick
	// ci is .ci/run.
	ci
	// all is make test-all. It runs most host tests on one Debian release.
	all
	// deep is make test-deep. It has exactly the jobs that all lacks.
	deep
)

var tiers = map[string]tier{"quick": quick, "ci": ci, "all": all, "deep": deep}

// tierCommands has the command with which people run a tier.
var tierCommands = map[tier]string{quick: "make test", ci: ".ci/run", all: "make test-all", deep: "make test-deep"}

// selection is what a run was asked for.
type selection struct {
	tier   tier
	groups []*group
}

// selectGroups returns the groups of one tier, or the named groups.
func selectGroups(names []string) (selection, error) {
	s := selection{tier: tiers[strings.Join(names, " ")]}
	var known []string
	for _, g := range groups {
		known = append(known, g.name)
		if g.tier <= s.tier || slices.Contains(names, g.name) {
			s.groups = append(s.groups, g)
		}
	}
	if s.tier != named {
		return s, nil
	}
	unknown := func(name string) bool { return !slices.Contains(known, name) }
	if len(names) == 0 || slices.ContainsFunc(names, unknown) {
		return selection{}, fmt.Errorf("name one tier (quick, ci, all, deep) or groups (%s), not %q", strings.Join(known, ", "), strings.Join(names, " "))
	}
	return s, nil
}

// includes reports whether a job of the selected groups belongs to the tier. Only all and deep divide their groups' jobs between them.
func (s selection) includes(j *job) bool {
	isDeep := j.group.tier == deep || j.isOnOtherRelease
	switch {
	case j.group == preparation:
		return false
	case s.tier == all:
		return !isDeep
	case s.tier == deep:
		return isDeep
	}
	return true
}

// additions has what each tier runs beyond the smaller ones.
var additions = map[tier]string{
	ci:   "the checks, the hub, the slow unit tests, and some tests on real hosts",
	all:  "the remaining tests with their usual samples, most of them on one Debian release",
	deep: "the other Debian release, full sweeps, fuzzing, a virtual machine and release builds",
}

// otherTiers returns one line for each tier that runs something which this one does not.
func (s selection) otherTiers() []string {
	if s.tier == named {
		return nil
	}

	var lines []string
	for other := ci; other <= deep; other++ {
		hasMore := other > s.tier || s.tier == deep && other == all
		if hasMore {
			lines = append(lines, fmt.Sprintf("%s (%s)", additions[other], tierCommands[other]))
		}
	}
	return lines
}

// leftOut describes what a tier does not run, each with the smallest command that does.
func (s selection) leftOut() []string {
	var lines []string
	switch s.tier {
	case named:
		return nil
	case quick:
		lines = append(lines, "the slow unit tests, and the main job on Debian 13 ("+tierCommands[ci]+")")
	case all:
		lines = append(lines, "most host tests on their other Debian release ("+tierCommands[deep]+")")
	case deep:
		lines = append(lines, "the checks, and every test with its usual sample ("+tierCommands[all]+")")
	}
	for _, g := range groups {
		if g.tier > s.tier {
			lines = append(lines, fmt.Sprintf("group %s: %s (%s)", g.name, g.about, tierCommands[g.tier]))
		}
	}
	return append(lines, "hours of randomized tests with a new seed, and the builds of all releases (make soak)")
}
