package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
)

// tracingTest is a test that appends the name of its package to the file $TRACE, and then does what $CASE says about that package.
// It imports os/exec, so that a landing does not use Go's test cache for it.
const tracingTest = `package p
import ("os"; _ "os/exec"; "path/filepath"; "testing")
func TestIt(t *testing.T) {
	dir, _ := os.Getwd()
	name := filepath.Base(dir)
	f, _ := os.OpenFile(os.Getenv("TRACE"), os.O_APPEND|os.O_WRONLY, 0)
	f.WriteString(name + "\n")
	switch os.Getenv("CASE") {
	case name + " fails": t.Error("failed")
	case name + " is skipped": t.Skip("needs a program")
	case "a file is edited": os.WriteFile("../../notes", []byte("edited"), 0o644)
	}
}`

// TestARunIsResumed asks the tests of a small repository which of them have run.
func TestARunIsResumed(t *testing.T) {
	enterSmallRepository(t)
	trace := filepath.Join(t.TempDir(), "trace")
	t.Setenv("TRACE", trace)
	t.Setenv("GYRUM_REQUIRE_ALL", "")
	write(t, "tools/a/a_test.go", tracingTest)
	write(t, "tools/b/b_test.go", tracingTest)
	write(t, "notes", "first")
	write(t, ".git/info/exclude", "private\n")
	commitAt(t, 0)
	setenv := func(name, value string) func() { return func() { t.Setenv(name, value) } }
	edit := func(name, text string) func() { return func() { write(t, name, text) } }
	for _, step := range []struct {
		situation string
		before    func()
		behaviour string
		options   options
		runs      string
		prints    string
	}{
		{situation: "the first run", behaviour: "b fails", runs: "a b"},
		{situation: "after a failure", behaviour: "b is skipped", runs: "b", prints: "Skipped 1 jobs that have passed"},
		{situation: "after a skipped test", runs: "b"},
		{situation: "after a success", prints: "Skipped 2 jobs that have passed"},
		{situation: "a stress test", options: options{stress: 1}, runs: "a b"},
		{situation: "another option", options: options{plan: plan{fuzzTime: "1s"}}, runs: "a b"},
		{situation: "another seed", before: setenv(seed.Env, "8"), runs: "a b"},
		{situation: "the first seed again", before: setenv(seed.Env, "7")},
		{situation: "another setting", before: setenv("GYRUM_SOAK_ROUNDS", "2"), runs: "a b"},
		{situation: "another time zone", before: setenv("TZ", "Pacific/Chatham"), runs: "a b"},
		{situation: "a file that only the user ignores", before: edit("private", ""), runs: "a b"},
		{situation: "a new file", before: edit("new", ""), runs: "a b"},
		{situation: "another program", before: edit("bin/gyrum", "#!/bin/sh\n:\n"), runs: "a b"},
		{situation: "an edit", before: edit("notes", "second"), behaviour: "a file is edited", runs: "a b", prints: errTreeChanged.Error()},
		{situation: "after an edit during the run", before: edit("notes", "second"), runs: "a b"},
		{situation: "on request", before: setenv(resumeEnv, "0"), behaviour: "b fails", runs: "a b"},
		{situation: "after a test that had passed has failed", before: setenv(resumeEnv, ""), runs: "b"},
		{situation: "a landing", options: options{names: []string{"ci"}}, runs: "a b"},
		{situation: "the same landing", options: options{names: []string{"ci"}}, runs: "a b"},
	} {
		if step.before != nil {
			step.before()
		}
		t.Setenv("CASE", step.behaviour)
		write(t, trace, "")
		var out strings.Builder
		o := step.options
		o.out = &out
		if o.names == nil {
			o.names = []string{"tools"}
		}
		err := run(t.Context(), o)
		if (err != nil) != strings.HasSuffix(step.behaviour, "fails") {
			t.Errorf("%s: %v\n%s", step.situation, err, &out)
		}
		traced, err := os.ReadFile(trace)
		if err != nil {
			t.Fatal(err)
		}
		ran := strings.Join(slices.Sorted(strings.FieldsSeq(string(traced))), " ")
		if ran != step.runs || !strings.Contains(out.String(), step.prints) {
			t.Errorf("%s: %q have run, want %q and %q in:\n%s", step.situation, ran, step.runs, step.prints, &out)
		}
	}
}

func TestACopyInsideAnotherRepositoryIsNotResumed(t *testing.T) {
	enterNewRepository(t)
	write(t, ".gitignore", "/copy/\n")
	write(t, "copy/main.go", "")
	commitAt(t, 0)
	t.Chdir("copy")
	_, err := readTree(t.Context())
	if err == nil {
		t.Error("the copy has a digest, which lacks its files")
	}
}
