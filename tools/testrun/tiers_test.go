package main

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// releasesByTest returns the releases on which some jobs run each test of the package hosts.
func releasesByTest(jobs []*job) map[string]string {
	releases := map[string]string{}
	for _, j := range jobs {
		if j.dir == hosts {
			releases[j.tests[0]] = strings.TrimSpace(releases[j.tests[0]] + " " + j.release)
		}
	}
	return releases
}

func TestTheFullRunHasMostHostTestsOnOneRelease(t *testing.T) {
	packages := repositoryPackages(t)
	first := releasesByTest(jobsOfTier(t, packages, "all", 1))
	second := releasesByTest(jobsOfTier(t, packages, "all", 2))
	fixed := map[string]string{
		"TestRoundTripOfTheWorkedExample": "bookworm trixie",
		"TestTheNextStartIsJudged":        "bookworm trixie",
		"TestPodmanRecipe":                "trixie",
		"TestTutorial":                    "bookworm",
	}
	for test, want := range fixed {
		if first[test] != want || second[test] != want {
			t.Errorf("%s runs on %q and %q, want %q with each seed", test, first[test], second[test], want)
		}
	}
	moves := map[string]int{}
	for test, release := range first {
		if fixed[test] == "" && !slices.Contains(bothReleases, release) {
			t.Errorf("%s runs on %q", test, release)
		}
		moves[release+" to "+second[test]]++
	}
	if moves["bookworm to trixie"] < 10 || moves["trixie to bookworm"] < 10 {
		t.Errorf("another seed hardly changes the releases: %v", moves)
	}
}

func TestTheCallersOfAFunctionAreFound(t *testing.T) {
	t.Chdir(t.TempDir())
	files := map[string]string{
		"inner_test.go": `package p; func TestDirect() { seed.Full() }; func TestText() { _ = "seed.Full()" }`,
		"outer_test.go": `package p_test; var rounds = count(seed.Full()); func play() { _ = rounds }
			func TestIndirect(t *testing.T) { t.Run("", func() { play() }) }; func TestOther() { seed.Rand() }`,
	}
	for name, text := range files {
		write(t, name, text)
	}
	pkg := testPackage{dir: ".", files: slices.Sorted(maps.Keys(files))}
	got, err := pkg.callersOf(fullFunction)
	if err != nil || strings.Join(got, " ") != "TestDirect TestIndirect" {
		t.Errorf("the callers are %q: %v", got, err)
	}

	write(t, "inner_test.go", `package p; func TestMain() { rounds = seed.Full() }`)
	_, err = pkg.callersOf(fullFunction)
	if err == nil || !strings.Contains(err.Error(), "inner_test.go uses seed.Full outside any test") {
		t.Errorf("a use that no test reaches: %v", err)
	}
}

func TestBatchesKeepEveryPackage(t *testing.T) {
	tested := func(jobs []*job) []string {
		var arguments []string
		for _, j := range jobs {
			for _, arg := range j.command.args {
				if strings.HasPrefix(arg, "./") || isSkipFlag(arg) {
					arguments = append(arguments, arg)
				}
			}
		}
		slices.Sort(arguments)
		return arguments
	}
	p := plan{jobs: jobsOfTier(t, repositoryPackages(t), "quick", 1)}
	recorded, err := readCosts()
	if err != nil {
		t.Fatal(err)
	}
	before, count := tested(p.jobs), len(p.jobs)
	p.batchSmallPackages(recorded)
	after := tested(p.jobs)
	if !slices.Equal(before, after) || len(p.jobs) > count/2 {
		t.Errorf("%d jobs test %q, and %d tested %q", len(p.jobs), after, count, before)
	}
}

func TestOnlyMakeTestLeavesOutTheHub(t *testing.T) {
	packages := repositoryPackages(t)
	for tier, want := range map[string]bool{"quick": false, "ci": true, "all": true} {
		var arguments []string
		for _, j := range jobsOfTier(t, packages, tier, 1) {
			arguments = append(arguments, j.command.args...)
		}

		for _, pattern := range []string{"./cmd/gyrum-hub/...", "./app/hub/broker", "./app/protocol/approval"} {
			got := slices.Contains(arguments, pattern)
			if got != want {
				t.Errorf("the tier %s has %s: %t, want %t", tier, pattern, got, want)
			}
		}
	}
}

func TestAFailureIsShownIfAnotherPackageHasTheSameTest(t *testing.T) {
	_, output := readEvents([]byte(`{"Action":"output","Package":"a","Test":"TestX","Output":"the reason\n"}
{"Action":"fail","Package":"a","Test":"TestX"}
{"Action":"output","Package":"b","Test":"TestX","Output":"noise\n"}
{"Action":"pass","Package":"b","Test":"TestX"}`))
	if output != "the reason\n" {
		t.Errorf("the output is %q", output)
	}
}

func TestACaseOfTheCoreCannotSkipItsRelease(t *testing.T) {
	r := report{selection: selection{tier: ci}, requireAll: true}
	for name, want := range map[string]bool{"hosts TestRoundTripOfTheWorkedExample trixie": true, "hosts TestTutorial trixie": false} {
		j := &job{name: name, group: hostGroup, dir: hosts, release: "trixie"}
		j.result.tests = []test{{name: "TestIt", action: "skip", reason: "runs on bookworm only"}}
		if r.failed(j) != want {
			t.Errorf("%s has failed: %t, want %t", name, !want, want)
		}
	}
}
