package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Most packages need less CPU time for their tests than the go command needs to start. The tier quick therefore tests them in batches.
const (
	smallPackage = 3 * time.Second
	batchSize    = 20
)

// batchSmallPackages replaces the jobs of small packages by jobs that each test several of them.
func (p *plan) batchSmallPackages(recorded costs) {
	isSmall := func(j *job) bool {
		cpu := recorded[j.name].cpu
		isWholePackage := j.name == j.dir && !slices.ContainsFunc(j.command.args, isSkipFlag)
		return isWholePackage && 0 < cpu && cpu < smallPackage
	}
	small := filter(p.jobs, isSmall)
	p.jobs = slices.DeleteFunc(p.jobs, isSmall)
	for members := range slices.Chunk(small, batchSize) {
		first, last := members[0], members[len(members)-1]
		c := first.command
		for _, j := range members[1:] {
			c.args = append(c.args, "./"+j.dir)
		}
		p.add(fmt.Sprintf("%d small packages from %s to %s", len(members), first.dir, last.dir), first.group, c, first.after...)
	}
}

func isSkipFlag(arg string) bool { return strings.HasPrefix(arg, "-skip=") }
