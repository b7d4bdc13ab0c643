package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
)

// The variables that change what a landing runs.
const (
	// shareEnv is the number of a share, all or none. By default, the commit chooses the share.
	shareEnv = "GYRUM_SHARE"
	// sinceEnv is the revision of the previous landing.
	sinceEnv = "GYRUM_SINCE"
)

// landing selects the jobs of the tier ci: the core, a share, and the tests that have changed.
type landing struct {
	costs  costs
	shares []part
	base   base
	// changed has the names of the changed tests by the directory of their package.
	changed map[string][]string
}

func newLanding(ctx context.Context, recorded costs, packages []testPackage) (landing, error) {
	_, err := git(ctx, "rev-parse", "HEAD")
	if err != nil {
		return landing{}, fmt.Errorf("a landing chooses its jobs by the history, so run it in a git clone: %w", err)
	}
	shares, err := chooseShares(ctx, os.Getenv(shareEnv), recorded.shares())
	if err != nil {
		return landing{}, err
	}
	previous, err := previousLanding(ctx, os.Getenv(sinceEnv))
	if err != nil {
		return landing{}, err
	}
	files, err := changedFiles(ctx, previous.commit)
	if err != nil {
		return landing{}, err
	}
	l := landing{costs: recorded, shares: shares, base: previous, changed: map[string][]string{}}
	for _, pkg := range packages {
		l.changed[pkg.dir], err = pkg.changedTests(files)
		if err != nil {
			return landing{}, err
		}
	}
	return l, nil
}

func chooseShares(ctx context.Context, choice string, count part) ([]part, error) {
	switch choice {
	case "":
		share, err := shareOfCommit(ctx, count)
		return []part{share}, err
	case "none":
		return nil, nil
	case "all":
		var every []part
		for share := part(1); share <= count; share++ {
			every = append(every, share)
		}
		return every, nil
	}
	share, err := parsePart(choice)
	exists := err == nil && share.isShare() && share <= count
	if !exists {
		return nil, fmt.Errorf("%s=%s: use a number from 1 to %d, all or none", shareEnv, choice, count)
	}
	return []part{share}, nil
}

func (l landing) hasChanged(j *job) bool {
	return j.runsOneOf(l.changed[j.dir])
}

// isDue reports whether the job runs whether or not it has changed. A job without a share always runs, so that none is forgotten.
func (l landing) isDue(j *job) bool {
	if !j.isShared() {
		return j.isCore()
	}
	share := l.costs[j.name].part
	return !share.isShare() || slices.Contains(l.shares, share)
}

func (l landing) runs(j *job) bool {
	runsIfChanged := !j.group.neverInALanding
	return l.isDue(j) || runsIfChanged && l.hasChanged(j)
}

// describe prints what the landing runs beside the core, and the jobs of the shares that it leaves out.
func (l landing) describe(out io.Writer, jobs []*job) {
	fmt.Fprintf(out, "This landing runs the core, %s, and the tests that have changed since %.8s (%s).\n",
		l.nameShares(), l.base.commit, l.base.reason)
	printJobs(out, "Added because they have changed", filter(jobs, func(j *job) bool { return l.runs(j) && !l.isDue(j) }))
	printJobs(out, "Changed, but too slow for a landing", l.changedButLeftOut(jobs))
	for share := part(1); share <= l.costs.shares(); share++ {
		printJobs(out, fmt.Sprintf("Left out of share %d", share), l.leftOutOf(share, jobs))
	}
}

func (l landing) nameShares() string {
	switch len(l.shares) {
	case 0:
		return "no share"
	case 1:
		return fmt.Sprintf("share %d of %d", l.shares[0], l.costs.shares())
	}
	return "every share"
}

func (l landing) leftOutOf(share part, jobs []*job) []*job {
	return filter(jobs, func(j *job) bool { return l.costs[j.name].part == share && !l.runs(j) })
}

func (l landing) changedButLeftOut(jobs []*job) []*job {
	return filter(jobs, func(j *job) bool { return l.hasChanged(j) && !l.runs(j) })
}

// leftOut returns the lines for the summary, each with the command that runs what it names.
func (l landing) leftOut(jobs []*job) []string {
	var lines []string
	for share := part(1); share <= l.costs.shares(); share++ {
		count := len(l.leftOutOf(share, jobs))
		if count > 0 {
			lines = append(lines, fmt.Sprintf("share %d: %d jobs, which are listed above (%s=%d .ci/run)", share, count, shareEnv, share))
		}
	}
	for _, j := range l.changedButLeftOut(jobs) {
		lines = append(lines, fmt.Sprintf("%s, although its tests have changed (make test SUITE=%s)", j.name, j.group.name))
	}
	return lines
}

// printJobs prints a title and the names of the jobs, several on a line. Without jobs, it prints nothing.
func printJobs(out io.Writer, title string, jobs []*job) {
	if len(jobs) == 0 {
		return
	}
	fmt.Fprintf(out, "%s:\n", title)
	for some := range slices.Chunk(jobs, 3) {
		var names []string
		for _, j := range some {
			names = append(names, j.name)
		}
		fmt.Fprintf(out, "    %s\n", strings.Join(names, "; "))
	}
}
