package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/util/seed"
)

// repositoryBudget returns the committed figures with the jobs of this repository.
func repositoryBudget(t *testing.T) budget {
	jobs, err := everyJob(repositoryPackages(t))
	if err != nil {
		t.Fatal(err)
	}
	recorded, err := readCosts()
	if err != nil {
		t.Fatal(err)
	}
	return budget{costs: recorded, jobs: jobs}
}

// TestALandingIsWithinItsBudget reads the committed figures and no clock, so a slow machine cannot make it fail.
func TestALandingIsWithinItsBudget(t *testing.T) {
	b := repositoryBudget(t)
	faults := b.faults()
	if len(faults) > 0 {
		t.Errorf("%s:\n%s\nMeasure a job with scripts/test -measure -match=NAME GROUP. \"A landing\" in docs/dev/testing.md explains the budgets.",
			costsFile, strings.Join(faults, "\n"))
	}
	for share := core; share <= b.costs.shares(); share++ {
		t.Logf("%s: %v", share, b.cpuOf(share))
	}
}

// The seed moves the sum a little, because it chooses each host test's release. The budget holds for the default seed.
func TestTheFullRunIsWithinItsBudget(t *testing.T) {
	b := budget{jobs: jobsOfTier(t, repositoryPackages(t), "all", seed.Default)}
	var err error
	b.costs, err = readCosts()
	if err != nil {
		t.Fatal(err)
	}
	faults := b.faultsOfAll()
	if len(faults) > 0 {
		t.Errorf("%s:\n%s\nMeasure a job with scripts/test -measure -match=NAME GROUP. See docs/dev/testing.md.",
			costsFile, strings.Join(faults, "\n"))
	}
	t.Logf("make test-all: %v", b.sum(b.jobs))
}

func TestFaultsOfTheFullRun(t *testing.T) {
	b := budget{jobs: []*job{{name: "long"}, {name: "short"}}, costs: costs{"long": {cpu: allBudget - time.Second}}}
	for cpu, want := range map[time.Duration]string{
		0:               `the job "short" has no figure`,
		time.Second:     "",
		2 * time.Second: "make test-all takes 2h33m1s of CPU time, and its budget is 2h33m0s",
	} {
		b.costs["short"] = cost{cpu: cpu}
		got := strings.Join(b.faultsOfAll(), "\n")
		if got != want {
			t.Errorf("with %v, the faults are %q, want %q", cpu, got, want)
		}
	}
}

func TestEachCoreCaseIsAJobOfALanding(t *testing.T) {
	b := repositoryBudget(t)
	for _, c := range coreCases {
		isCase := func(j *job) bool { return j.name == c.jobName() && j.isCore() }
		if !slices.ContainsFunc(b.jobs, isCase) {
			t.Errorf("the core has no case for %s: there is no job %q", c.proves, c.job)
		}
	}
}

var (
	hostGroup = &group{name: "hosts", tier: ci}
	unitGroup = &group{name: "unit", tier: quick}
	rareGroup = &group{name: "rare", tier: all}
	slowGroup = &group{name: "slow", tier: all, neverInALanding: true}
)

// smallBudget has a job of each kind, with figures that are within the budgets.
func smallBudget() budget {
	fixtures := &job{name: "fixtures", group: preparation}
	return budget{
		jobs: []*job{
			fixtures,
			{name: "unit", group: unitGroup, dir: "engine", tests: []string{"TestUnit"}},
			{name: "first", group: hostGroup, dir: hosts, tests: []string{"TestFirst"}, after: []*job{fixtures}},
			{name: "second", group: hostGroup, dir: hosts, tests: []string{"TestSecond"}},
			{name: "rare", group: rareGroup, dir: hosts, tests: []string{"TestRare"}},
			{name: "slow", group: slowGroup, dir: vm, tests: []string{"TestSlow"}},
		},
		costs: costs{
			"fixtures": {part: noPart, cpu: time.Minute},
			"unit":     {part: core, cpu: coreBudget},
			"first":    {part: 1, cpu: shareBudget - time.Minute},
			"second":   {part: 2, cpu: time.Second},
		},
	}
}

func TestFaultsOfTheFigures(t *testing.T) {
	for _, c := range []struct {
		job  string
		cost cost
		want string
	}{
		{"rare", cost{part: noPart}, ""},
		{"unit", cost{part: core, cpu: coreBudget + time.Second}, "the core takes"},
		{"fixtures", cost{part: noPart, cpu: 2 * time.Minute}, "share 1 takes"},
		{"second", cost{part: 1, cpu: time.Second}, "share 1 takes"},
		{"second", cost{}, `the job "second" has no figure`},
		{"fixtures", cost{part: noPart}, `the job "fixtures" has no figure`},
		{"second", cost{part: noPart, cpu: time.Second}, `the job "second" cannot be in the part -`},
		{"unit", cost{part: 2, cpu: time.Second}, `the job "unit" cannot be in the part 2`},
	} {
		b := smallBudget()
		b.costs[c.job] = c.cost
		got := strings.Join(b.faults(), "\n")
		isAsWanted := strings.Contains(got, c.want) && (got == "") == (c.want == "")
		if !isAsWanted {
			t.Errorf("%s with %+v: the faults are %q, want %q", c.job, c.cost, got, c.want)
		}
	}
}

func TestSharesGrowInNumberAndKeepTheirJobs(t *testing.T) {
	random := seed.Rand(t)
	b := smallBudget()
	b.costs["deleted"] = cost{part: 2, cpu: time.Second}
	for i := range 60 {
		added := &job{name: fmt.Sprint("new ", i), group: hostGroup, dir: hosts}
		added.result.cpu = time.Duration(random.Int64N(int64(shareBudget / 3)))
		b.jobs = append(b.jobs, added)
		before := maps.Clone(b.costs)
		b.costs.record([]*job{added})
		b.rebalance()
		faults := b.faults()
		if len(faults) > 0 {
			t.Fatalf("after %s: %q", added.name, faults)
		}
		for name, c := range b.costs {
			if name != added.name && c.part != before[name].part {
				t.Fatalf("%s has moved %s from %s to %s", added.name, name, before[name].part, c.part)
			}
		}
	}
	_, isKept := b.costs["deleted"]
	if isKept || b.costs.shares() < 5 {
		t.Errorf("want at least 5 shares, and no figure for a deleted job:\n%s", b.costs)
	}

	b.costs["first"] = cost{part: 1, cpu: shareBudget / 2}
	b.costs["second"] = cost{part: 1, cpu: shareBudget/2 + time.Second}
	b.rebalance()
	faults := b.faults()
	if len(faults) > 0 {
		t.Errorf("after a share has outgrown its budget: %q", faults)
	}
}

func TestAWarmCacheDoesNotLowerTheFigureOfACompilation(t *testing.T) {
	cheap := result{cpu: time.Second, wall: time.Second}
	recorded := costs{"compile": {cpu: time.Minute}, "test": {cpu: time.Minute}}
	recorded.record([]*job{
		{name: "compile", command: compile(nil, product), result: cheap},
		{name: "test", command: goTest("engine"), tests: []string{"TestA"}, result: cheap},
	})
	if recorded["compile"].cpu != time.Minute || recorded["test"].cpu != time.Second {
		t.Errorf("the figures are:\n%s", recorded)
	}
}

func FuzzParseCosts(f *testing.F) {
	f.Add("# comment\ncore 1.5 2 make vet\n3 0.01 9 hosts TestA trixie\n- - 1200 vm bookworm\n")
	f.Add("0 1 1 name\ncore 1e99 1 name\ncore 1 1")
	f.Fuzz(func(t *testing.T, text string) {
		parsed, err := parseCosts(text)
		if err != nil {
			return
		}
		again, err := parseCosts(parsed.String())
		if err != nil || !maps.Equal(parsed, again) {
			t.Errorf("%v became %v: %v", parsed, again, err)
		}
	})
}
