package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// survey has the options of the set commands.
type survey struct {
	binary, release, only, sizes string
	seed                         uint64
	rounds                       int
	limit                        time.Duration
	write                        bool
}

// commands measures the selected commands at each size, and prints the tables.
func (s *session) commands(o survey) {
	pattern, err := regexp.Compile(o.only)
	s.check(err)
	selected := selectCommands(pattern)
	if len(selected) == 0 {
		s.Fatalf("no row matches; the rows are in tools/tests/bench/commands.go")
	}
	if why := realhost.Missing(); why != "" {
		s.Fatal(why)
	}
	if o.write {
		s.needIdle(idleBefore)
	}

	needsCUE := slices.ContainsFunc(selected, func(r result) bool { return r.run == "ci/check" })
	sites := s.bootSites(o, needsCUE)
	for i := range selected {
		s.measureCommand(&selected[i], sites, o)
	}

	slices.SortStableFunc(selected, worseFirst)
	footer := fmt.Sprintf("\nSeed %d, sizes %s. %s", o.seed, o.sizes, conditions(sites[0].desk, o.rounds))
	fmt.Print("\n", growthTable(selected), ratioTable(selected), releaseTable(selected), footer)
	if o.write && !s.failed {
		s.publish("commands", growthTable(selected[:min(len(selected), publishedRows)])+footer)
	}
}

// selectCommands returns an empty result for each command whose name matches.
func selectCommands(pattern *regexp.Regexp) (selected []result) {
	for i, st := range stages {
		for _, c := range st.commands {
			if pattern.MatchString(c.String()) {
				selected = append(selected, result{command: c, stage: i})
			}
		}
	}
	return selected
}

// bootSites returns a site for each size, and then those of the release.
func (s *session) bootSites(o survey, needsCUE bool) (sites []*site) {
	cue := filepath.Join(s.TempDir(), "cue")
	if needsCUE {
		build := exec.Command("go", "build", "-C", "tools", "-o", cue, "cuelang.org/go/cmd/cue")
		if text, err := build.CombinedOutput(); err != nil {
			s.Fatalf("build cue: %v\n%s", err, text)
		}
	}

	for i, binary := range []string{o.binary, o.release} {
		if binary == "" {
			continue
		}

		programs := map[string]string{"gyrum": binary}
		for _, name := range []string{"gyrum-eval", "gyrum-hub", "gyrum-link"} {
			programs[name] = filepath.Join(filepath.Dir(binary), name)
		}
		if needsCUE {
			programs["cue"] = cue
		}
		dir := s.copyPrograms(programs)

		for _, text := range strings.SplitN(o.sizes, ",", 2) {
			size, err := strconv.Atoi(text)
			if err != nil || size < 1 {
				s.Fatalf("-sizes %s: write one or two positive numbers, such as 1,10", o.sizes)
			}
			booted := bootSite(s, generator{o.seed, size}, dir)
			booted.isRelease = i > 0
			sites = append(sites, booted)
		}
	}
	return sites
}

// measureCommand fills a result. Each round begins on another site, and a site is left out after an error.
func (s *session) measureCommand(r *result, sites []*site, o survey) {
	begun := time.Now()
	samples := make([]sample, len(sites))
	for round := range o.rounds {
		for turn := range sites {
			i := (round + turn) % len(sites)
			at, sample := sites[i], &samples[i]
			if sample.err != nil || at.isRelease && at.size > 1 && r.isTooMuchForRelease {
				continue
			}
			if err := at.enter(r.stage); err != nil {
				s.Fatalf("%s: %v", at, err)
			}

			f, err := at.run(stages[r.stage], r.command, o.limit)
			if sample.err = err; err == nil {
				sample.runs = append(sample.runs, f)
			}
		}
	}

	for i, at := range sites {
		err := samples[i].err
		if err != nil && !errors.Is(err, errMissing) {
			fmt.Fprintf(os.Stderr, "%s, %s: %.3000s\n", r, at, err)
		}
		if at.isRelease {
			r.release = append(r.release, samples[i])
			continue
		}
		r.own = append(r.own, samples[i])
		s.failed = s.failed || err != nil && !errors.Is(err, errTooSlow)
	}
	fmt.Fprintf(os.Stderr, "%5.1f s %s", time.Since(begun).Seconds(), r.growthRow())
}

// sample is the runs of a command on one site.
type sample struct {
	runs []figure
	err  error
}

func (s sample) isMeasured() bool { return s.err == nil && len(s.runs) > 0 }

// result has a command's samples at each size.
type result struct {
	command
	stage        int
	own, release []sample
}

// growth returns how many times more CPU time the last size takes than the first, or 0 if that is unknown.
func (r result) growth() float64 {
	return quotient(r.own[len(r.own)-1], r.own[0], cpuSeconds)
}

// worseFirst puts the commands without a figure first, then those that grow too fast. Within
// these groups and the rest, it orders them by their CPU time at the last size.
func worseFirst(a, b result) int {
	badness := func(r result) []float64 {
		last := r.own[len(r.own)-1]
		switch {
		case !last.isMeasured():
			return []float64{2}
		case r.growth() > growthLimit:
			return []float64{1, cpuSeconds(medians(last.runs))}
		}
		return []float64{0, cpuSeconds(medians(last.runs))}
	}
	return slices.CompareFunc(badness(b), badness(a), cmp.Compare)
}
