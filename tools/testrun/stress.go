package main

import (
	"fmt"
	"slices"

	"gyrum.ai/internal/util/seed"
)

// repeated returns the jobs with count copies of each, except for preparations. Each copy has the next seed after first.
func repeated(jobs []*job, count int, first uint64) []*job {
	var result []*job
	for _, j := range jobs {
		if j.group == preparation {
			result = append(result, j)
			continue
		}
		for n := range uint64(count) {
			another := *j
			another.name = fmt.Sprintf("%s, seed %d", j.name, first+n)
			another.command.env = append(slices.Clone(j.command.env), fmt.Sprintf("%s=%d", seed.Env, first+n))
			result = append(result, &another)
		}
	}
	return result
}
