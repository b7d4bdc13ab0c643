package main

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestARunThatLeavesTheWrongStateIsAnError(t *testing.T) {
	file := t.TempDir() + "/made"
	j := job{Name: "peer", Prepare: "rm -f " + file, Command: []string{"touch", file}, Verify: "test -e " + file}
	if _, err := one(j); err != nil {
		t.Error(err)
	}
	j.Command = []string{"true"}
	if _, err := one(j); err == nil || !strings.Contains(err.Error(), "wrong state") {
		t.Errorf("a peer that does nothing: %v", err)
	}
}

func TestSelection(t *testing.T) {
	got, err := selectRows("first-run", regexp.MustCompile("^1,000.*apply"))
	if err != nil || len(got) != 1 || len(got[0].rows) != 1 || got[0].rows[0].String() != "1,000 files: first apply" {
		t.Errorf("%v, %v", got, err)
	}
	if _, err := selectRows("nosuch", regexp.MustCompile("")); err == nil {
		t.Error("an unknown table is accepted")
	}
	if got, err := selectTools("puppet"); err != nil || len(got) != 2 || got[0].name != "gyrum" || got[1].name != "puppet" {
		t.Errorf("%v, %v", got, err)
	}
	if _, err := selectTools("chef"); err == nil {
		t.Error("an unknown peer is accepted")
	}
}

func TestOnlyAnIdleMachinePublishes(t *testing.T) {
	for loadavg, idle := range map[string]bool{"0.31 2.00 9.00 1/90 77\n": true, "13.77 0.50 0.10 9/90 77\n": false, "": false} {
		if err := checkIdle([]byte(loadavg), idleBefore); (err == nil) != idle {
			t.Errorf("%q: %v", loadavg, err)
		}
	}
}

func TestEachCommandIsMeasuredOrLeftOut(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/commands.md") // a test of cmd/gyrum keeps it complete
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, found := range regexp.MustCompile("(?m)^\\| `gyrum ([^`]+)`").FindAllStringSubmatch(string(page), -1) {
		names = append(names, found[1])
	}

	// The page lists a group before its commands, so the last name that fits is the command's own.
	measured := map[string]bool{}
	for _, r := range selectCommands(regexp.MustCompile("")) {
		for _, name := range slices.Backward(names) {
			if strings.HasPrefix(r.run+" ", "gyrum "+name+" ") {
				measured[name] = true
				break
			}
		}
	}

	for _, name := range names {
		if _, isLeftOut := leftOut[name]; isLeftOut == measured[name] {
			t.Errorf("gyrum %s needs either a row in commands.go or a reason in leftOut", name)
		}
	}
	for name := range leftOut {
		if !slices.Contains(names, name) {
			t.Errorf("leftOut has %q, which is no command", name)
		}
	}
}

func TestEachRowHasItsOwnName(t *testing.T) {
	all, names := selectCommands(regexp.MustCompile("")), map[string]bool{}
	for _, r := range all {
		if names[r.String()] {
			t.Errorf("two rows have the name %q", r)
		}
		names[r.String()] = true
	}
	for _, r := range all {
		if r.against != "" && !names[r.against] {
			t.Errorf("%s is compared with %q, which is no row", r, r.against)
		}
	}
}

func TestTheSeedSelectsTheShapesAndTheSizeMultipliesThem(t *testing.T) {
	resources := func(g generator) (n float64) {
		for _, text := range g.catalog() {
			n += float64(strings.Count(text, "type: "))
		}
		return n
	}
	small := generator{seed: 1, size: 1}

	if !maps.Equal(small.catalog(), small.catalog()) || !maps.Equal(small.host(), small.host()) {
		t.Error("one seed has two results")
	}
	if resources(small) == resources(generator{seed: 2, size: 1}) {
		t.Error("another seed has the same number of resources")
	}
	if growth := resources(generator{seed: 1, size: 10}) / resources(small); growth < 9 || growth > 11 {
		t.Errorf("ten times the size has %.1f times the resources", growth)
	}
}

func TestTheWorstCommandComesFirst(t *testing.T) {
	took := func(d time.Duration) sample { return sample{runs: []figure{{Computing: d * time.Second}}} }
	results := []result{
		{command: command{run: "quick"}, own: []sample{took(1), took(2)}},
		{command: command{run: "slow"}, own: []sample{took(9), took(90)}},
		{command: command{run: "grows"}, own: []sample{took(1), took(13)}},
		{command: command{run: "hangs"}, own: []sample{took(1), {err: errTooSlow}}},
	}

	slices.SortFunc(results, worseFirst)
	want := regexp.MustCompile(`(?s)hangs \| 1.00 → too slow .*grows .*\*\*13.0 ×.*slow .*\| 10.0 ×.*quick`)
	if table := growthTable(results); !want.MatchString(table) {
		t.Error(table)
	}
}
