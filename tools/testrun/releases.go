package main

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

var (
	// bothReleases are the Debian releases on which most host tests can run.
	bothReleases = []string{"bookworm", "trixie"}
	// firstRelease is for tests whose result does not depend on the Debian release.
	firstRelease = bothReleases[:1]
	// lastRelease is for tests of programs that only the newer release has.
	lastRelease = bothReleases[1:]
)

// testsForBothReleases run on both releases in make test-all: the main job, and the network of the next boot.
var testsForBothReleases = []string{"TestRoundTripOfTheWorkedExample", "TestTheNextStartIsJudged"}

// oneReleaseFunction skips a test on all releases but the first.
const oneReleaseFunction = "realhost.OneRelease"

// releasesOf returns the Debian releases on which the group's tests of a package boot hosts.
func (g *group) releasesOf(dir string) []string {
	if g.releases != nil {
		return g.releases
	}
	if dir == upgrade { // stored data does not depend on the release
		return firstRelease
	}
	return bothReleases
}

// releaseChoice divides the jobs of a package's host tests between make test-all and make test-deep.
type releaseChoice struct {
	seed uint64
	// onlyOnFirst has the tests that call oneReleaseFunction.
	onlyOnFirst []string
}

// isOther reports whether a job of host tests is on the release that make test-all does not choose for them.
func (c releaseChoice) isOther(j *job) bool {
	releases := j.group.releasesOf(j.dir)
	switch {
	case j.release == "":
		return false
	case j.runsOneOf(testsForBothReleases):
		return false
	case j.runsOneOf(c.onlyOnFirst):
		return j.release != releases[0]
	}
	digest := sha256.Sum256(fmt.Append(nil, c.seed, j.tests[0]))
	return j.release != releases[int(digest[0])%len(releases)]
}

// runsOneOf reports whether the job runs one of these tests of its package.
func (j *job) runsOneOf(tests []string) bool {
	return slices.ContainsFunc(j.tests, func(name string) bool { return slices.Contains(tests, name) })
}

// chooseReleases marks the jobs that make test-all leaves to make test-deep because of their release.
func (p *plan) chooseReleases(packages []testPackage) error {
	for _, pkg := range packages {
		onlyOnFirst, err := pkg.callersOf(oneReleaseFunction)
		if err != nil {
			return err
		}
		choice := releaseChoice{seed: p.seed, onlyOnFirst: onlyOnFirst}
		for _, j := range p.jobs {
			if j.dir == pkg.dir {
				j.isOnOtherRelease = choice.isOther(j)
			}
		}
	}
	return nil
}
