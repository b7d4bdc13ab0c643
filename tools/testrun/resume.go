package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"gyrum.ai/internal/util/seed"
)

// resumeEnv set to 0 makes a run repeat the jobs that have passed before.
const resumeEnv = "GYRUM_RESUME"

// progress is the record of the jobs that have passed on one tree with one seed and the same options.
type progress struct {
	tree tree
	// file has the name of a job on each line.
	file   string
	passed []string
}

// mayResume reports whether the run may skip what has passed before. A landing, a measurement and a stress test run every job.
func (o options) mayResume(t tier) bool {
	return t != ci && !o.measure && o.stress == 0
}

// openProgress reads what has passed in earlier runs like this one.
func openProgress(ctx context.Context, p plan) (*progress, error) {
	current, err := readTree(ctx)
	if err != nil {
		return nil, err
	}
	runOptions := fmt.Sprintln(p.tier, p.seed, p.fuzzTime, runtime.Version())
	key := digestOf(current.digest, runOptions, digestOf(settings()...))
	file := filepath.Join(".cache", "passed-jobs-"+key[:16])
	if os.Getenv(resumeEnv) == "0" {
		return &progress{tree: current, file: file}, os.RemoveAll(file)
	}
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	lines := strings.Split(string(text), "\n")
	return &progress{tree: current, file: file, passed: lines[:len(lines)-1]}, nil // a line without its end was cut off
}

// settingName matches the variables of gyrum and of Go, and those of the time zone and the locale.
var settingName = regexp.MustCompile(`^(GYRUM_.*|GO[A-Z0-9]*|CGO_.*|TZ|LANG|LC_.*)$`)

// settings returns the variables of the environment, apart from the seed, that can change what a job does.
func settings() []string {
	var found []string
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		isOwn := name == resumeEnv || name == seed.Env
		if settingName.MatchString(name) && !isOwn {
			found = append(found, variable)
		}
	}
	slices.Sort(found)
	return found
}

func (p *progress) hasPassed(j *job) bool { return slices.Contains(p.passed, j.name) }

// errTreeChanged ends the recording, because later jobs may have tested other files than those of the record.
var errTreeChanged = errors.New("files have changed during the run")

// record adds a job that has passed. It writes at once, so that a run that is killed can be resumed too.
func (p *progress) record(ctx context.Context, j *job) error {
	if p.tree.hasChanged(ctx) {
		return errTreeChanged
	}
	p.passed = append(p.passed, j.name)
	err := os.MkdirAll(filepath.Dir(p.file), 0o755)
	if err != nil {
		return err
	}
	return os.WriteFile(p.file, []byte(strings.Join(p.passed, "\n")+"\n"), 0o644)
}

// resume returns the jobs that have not passed before, with their preparations, and makes the report record those that pass.
func (r *report) resume(ctx context.Context, p plan, jobs []*job) []*job {
	earlier, err := openProgress(ctx, p)
	if err != nil {
		fmt.Fprintf(r.out, "This run cannot be resumed: %v\n", err)
		return jobs
	}
	r.progress = earlier
	r.resumed = len(filter(jobs, earlier.hasPassed))
	return withPreparations(jobs, func(j *job) bool { return j.group != preparation && !earlier.hasPassed(j) })
}

// remember records a job that has run completely and has passed.
func (r *report) remember(ctx context.Context, j *job) {
	isRecorded := r.progress != nil && j.group != preparation && r.hasPassedCompletely(j)
	if !isRecorded {
		return
	}
	err := r.progress.record(context.WithoutCancel(ctx), j)
	if err != nil {
		fmt.Fprintf(r.out, "The rest of this run cannot be resumed: %v\n", err)
		r.progress = nil
	}
}
