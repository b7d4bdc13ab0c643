package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/util/seed"
)

func TestTheQueueStartsTheLongestChainFirst(t *testing.T) {
	var started []string
	var p plan
	add := func(name string, after ...*job) *job { return p.add(name, fuzz, command{}, after...) }
	execute := func(_ context.Context, j *job) result {
		started = append(started, j.name)
		return result{failure: map[string]string{"broken": "no"}[j.name]}
	}
	add("short")
	add("medium")
	add("long", add("preparation"))
	orphan := add("orphan", add("broken"))
	times := map[string]time.Duration{"short": 3, "medium": 50, "long": 60, "preparation": 1, "broken": 1, "orphan": 1}
	queue{min: 1, max: 1, idle: func() bool { return true }, interval: time.Millisecond, execute: execute, finished: func(*job) {}}.run(t.Context(), p.jobs, times)
	if want := []string{"preparation", "long", "medium", "short", "broken"}; !slices.Equal(started, want) {
		t.Errorf("started %q, want %q", started, want)
	}
	if orphan.result.failure != "not run: broken failed" {
		t.Errorf("a job whose preparation failed: %q", orphan.result.failure)
	}
}

func TestTheQueueAddsJobsWhileTheCPUIsIdle(t *testing.T) {
	var p plan
	p.add("waits", fuzz, command{})
	p.add("second", fuzz, command{})
	second := make(chan struct{})
	execute := func(_ context.Context, j *job) result {
		if j.name == "second" {
			close(second)
		}
		<-second
		return result{}
	}
	finished := 0
	queue{min: 1, max: 2, idle: func() bool { return true }, interval: time.Millisecond, execute: execute, finished: func(*job) { finished++ }}.run(t.Context(), p.jobs, nil)
	if finished != 2 {
		t.Errorf("%d jobs finished", finished)
	}
}

// repositoryPackages makes this repository the working directory, and returns its packages.
func repositoryPackages(t *testing.T) []testPackage {
	t.Chdir("../..")
	packages, err := listPackages(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return packages
}

// jobsOfTier returns the jobs that a tier has with a seed.
func jobsOfTier(t *testing.T, packages []testPackage, name string, runSeed uint64) []*job {
	t.Helper()
	selected, err := selectGroups([]string{name})
	if err != nil {
		t.Fatal(err)
	}
	p := plan{selection: selected, seed: runSeed}
	err = p.build(packages)
	if err != nil {
		t.Fatal(err)
	}
	return p.jobs
}

func TestEveryTestIsInTheQueueOnce(t *testing.T) {
	packages := repositoryPackages(t)
	jobs := slices.Concat(jobsOfTier(t, packages, "all", seed.Value()), jobsOfTier(t, packages, "deep", seed.Value()))
	for _, pkg := range packages {
		names, err := pkg.testNames()
		if err != nil {
			t.Fatal(err)
		}
		runs := map[string]int{}
		for _, j := range jobs {
			ofPackage := j.command.dir == pkg.dir || slices.Contains(j.command.args, "./"+pkg.dir)
			if !ofPackage || j.group.raced != nil || j.group == preparation || j.group == full {
				continue
			}
			run, skip := regexp.MustCompile(flagOf(j, "run", ".")), regexp.MustCompile(flagOf(j, "skip", "^$"))
			for _, name := range names {
				if run.MatchString(name) && !skip.MatchString(name) {
					runs[name]++
				}
			}
		}
		for _, name := range names {
			want := 1
			if within(pkg.dir, hostPackages) {
				want = len(groupOf(pkg.dir, name).releasesOf(pkg.dir))
			}
			isFuzzed := slices.ContainsFunc(jobs, func(j *job) bool { return j.name == pkg.dir+" "+name && j.group == fuzz })
			if isFuzzed != strings.HasPrefix(name, "Fuzz") {
				t.Errorf("%s %s is fuzzed: %t", pkg.dir, name, isFuzzed)
			}
			if runs[name] != want {
				t.Errorf("%s %s is in %d jobs, want %d", pkg.dir, name, runs[name], want)
			}
		}
	}
	for _, g := range groups {
		if !slices.ContainsFunc(jobs, func(j *job) bool { return j.group == g }) {
			t.Errorf("the group %s is empty", g.name)
		}
	}
}

func flagOf(j *job, name, otherwise string) string {
	for _, arg := range j.command.args {
		if flag, value, _ := strings.Cut(arg, "="); flag == "-"+name || flag == "-test."+name {
			return value
		}
	}
	return otherwise
}

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// enterSmallRepository makes a repository without tests the working directory, in which every check passes.
func enterSmallRepository(t *testing.T) {
	t.Setenv(seed.Env, "7")
	t.Setenv(seed.FullEnv, "")
	t.Setenv(resumeEnv, "")
	t.Setenv("GOWORK", "off")
	enterNewRepository(t)
	write(t, costsFile, "")
	write(t, ".gitignore", "/.cache/\n/bin/\n")
	write(t, "go.mod", "module example.invalid/m\n\ngo 1.26\n")
	write(t, "Makefile", "%:\n\t@test $$(nice) = 19\n")
	write(t, "bin/gyrum", "#!/bin/sh\n")
	err := os.Chmod("bin/gyrum", 0o755)
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range slices.Concat(product, hub) {
		write(t, dir+"/p.go", "package p\n")
	}
}

// TestVerdicts runs a small repository with the real go command. Its tests are in the groups tools and release.
func TestVerdicts(t *testing.T) {
	enterSmallRepository(t)
	t.Setenv(resumeEnv, "0")
	write(t, "tools/tests/release/release_test.go", `package release
import "testing"
func TestRelease(t *testing.T) {}`)
	write(t, "seed/seed.go", `package seed
import "os"
func Full() bool { return os.Getenv("GYRUM_FULL") == "1" }`)
	write(t, "tools/some/some_test.go", `package some
import ("fmt"; "os"; "testing"; "example.invalid/m/seed")
func TestMain(m *testing.M) {
	if os.Getenv("CASE") == "no main" { fmt.Println("skipped: no root"); return }
	os.Exit(m.Run())
}
func TestOther(t *testing.T) {
	if seed.Full() && os.Getenv("CASE") == "rare" { t.Fatal("a rare case") }
	t.Log("noise")
}
func TestIt(t *testing.T) {
	switch os.Getenv("CASE") {
	case "fail": t.Error("the reason")
	case "exit": fmt.Println("last words"); os.Exit(3)
	case "skip": t.Run("part", func(t *testing.T) { t.Skip("no frobnicator") })
	case "seed": if os.Getenv("GYRUM_SEED") == "8" { t.Error("unlucky") }
	case "release": t.Skip("runs on trixie only")
	}
}`)
	commitAt(t, 0)
	for i, c := range []struct {
		name, behaviour, require string
		stress                   int
		passes                   bool
		prints                   string
	}{
		{"ci", "fail", "1", 0, false, "the reason"},
		{"ci", "exit", "1", 0, false, "last words"},
		{"ci", "skip", "1", 0, false, "skipped: tools/some TestIt/part: no frobnicator"},
		{"ci", "no main", "1", 0, false, "no root"},
		{"ci", "skip", "", 0, true, "2 passed, 0 failed, 1 skipped"},
		{"ci", "release", "1", 0, true, "1 passed, 0 failed, 0 skipped"},
		{"ci", "", "1", 0, true,
			"(make test-all)\nleft out: " + additions[deep] + " (make test-deep)\n"},
		{"ci", "seed", "1", 0, true, "with GYRUM_SEED=7."},
		{"all", "release", "1", 0, false, "skipped: tools/some TestIt: runs on trixie only"},
		{"all", "rare", "1", 0, true, "2 passed, 0 failed, 0 skipped"},
		{"deep", "rare", "1", 0, false, "FAILED: tools/some TestOther full\n"},
		{"deep", "fail", "1", 0, true, "2 passed, 0 failed, 0 skipped"},
		{"tools", "seed", "1", 3, false, "FAILED: tools/some, seed 8\n"},
		{"tools", "seed", "1", 3, false, "5 passed, 1 failed, 0 skipped"},
	} {
		t.Setenv("CASE", c.behaviour)
		t.Setenv("GYRUM_REQUIRE_ALL", c.require)
		var out strings.Builder
		err := run(t.Context(), options{names: []string{c.name}, stress: c.stress, out: &out})
		if (err == nil) != c.passes || !strings.Contains(out.String(), c.prints) || strings.Contains(out.String(), "noise") {
			t.Errorf("step %d, %+v: %v\n%s", i, c, err, &out)
		}
	}

	var out strings.Builder
	err := run(t.Context(), options{names: []string{"ci"}, list: true, out: &out})
	namesGroup := strings.Contains(out.String(), "left out: group release: make release")
	if err != nil || !namesGroup {
		t.Errorf("the list should name each group that is left out: %v\n%s", err, &out)
	}
}

func FuzzReadEvents(f *testing.F) {
	f.Add(`{"Action":"output","Test":"TestA","Output":"    a_test.go:3: needs git\n"}`+"\n"+`{"Action":"skip","Test":"TestA"}`, "panic")
	f.Fuzz(func(t *testing.T, events, word string) {
		// Text that is no event, such as an error of the go command, is never lost.
		line := fmt.Sprintf("go: %q\n", word)
		if _, output := readEvents([]byte(events + "\n" + line)); !strings.HasSuffix(output, line) {
			t.Errorf("output %q lacks %q", output, line)
		}
	})
}
