// Package dryrun runs a command in a rehearsal's copy of this machine, and lists what the command changed there.
//
// The program must call Serve early in main, because it runs itself inside the copy.
package dryrun

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/copyjob"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/system/inventory"
)

// Command describes a dry run.
type Command struct {
	Argv           []string
	Input          []byte
	Stdout, Stderr io.Writer
	// Diff asks for the changed lines of files, and All for the paths that are otherwise only counted.
	Diff, All bool
	// Catalog is a directory whose custom types list their instances. It need not exist.
	Catalog string
}

// DryRun is what a command did in a copy of this machine.
type DryRun struct {
	Exit    int      `json:"exit_code"`
	Changes []Change `json:"changes"`
	// NotStarted has the services that run on this machine and did not start in the copy.
	NotStarted []string `json:"not_started"`
	// Unknown has the queries that failed. Changes may lack what they would have shown.
	Unknown []hostscan.Unknown `json:"unknown"`

	// Units are the services that the copy was to start.
	Units     []string   `json:"-"`
	Recording *Recording `json:"-"`
}

// ExitCode returns the command's.
func (run *DryRun) ExitCode() int { return run.Exit }

// Change is one line of a dry run's report.
type Change struct {
	// Action is added, removed or changed.
	Action  string   `json:"action"`
	Kind    string   `json:"kind"`
	Subject string   `json:"subject"`
	Detail  string   `json:"detail,omitempty"`
	Diff    []string `json:"diff,omitempty"`
}

// argument makes the program run a command inside a copy.
const argument = "record-command-in-copy"

// Serve records a command and exits if Rehearse started this process in a copy. Otherwise it returns at once.
func Serve() { copyjob.Serve(argument, record) }

// Rehearse runs a command in a copy of this machine, in the current directory and with the machine's services running.
func Rehearse(ctx context.Context, c Command) (*DryRun, error) {
	if missing := rehearse.Missing(); missing != "" {
		return nil, fmt.Errorf("this machine cannot rehearse: %s", missing)
	}
	dir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	units, err := copyjob.UnitsToStart(ctx)
	if err != nil {
		return nil, err
	}

	job := copyjob.Job{Argument: argument, Units: units, Output: &streams{stdout: c.Stdout, stderr: c.Stderr}}
	request := script{Argv: c.Argv, Dir: dir, Input: c.Input, Services: len(units) > 0, Types: hostscan.CustomTypes(c.Catalog)}
	recording, notStarted, err := copyjob.Run[Recording](ctx, job, request)
	if err != nil {
		return nil, err
	}
	recording.After.AddHidden()

	machine := discover.ThisHost().Reader().Read(ctx, inventory.Units) // without an answer, more changes are listed
	if machine.Units["docker.service"].Active() {
		notStarted = append(notStarted, "docker.service with its containers: "+copyjob.NoDocker)
	}
	l := listing{Recording: recording, Command: c, machine: hostscan.ReadEntry, content: hostscan.ReadText, units: machine.Units}
	return &DryRun{Exit: recording.Exit, Changes: l.changes(), NotStarted: append([]string{}, notStarted...), Unknown: l.unknown(),
		Units: units, Recording: recording}, nil
}

// Lines returns the report for people. The caller escapes control characters.
func (run *DryRun) Lines() (lines []string) {
	for _, unit := range run.NotStarted {
		lines = append(lines, "did not start in the copy: "+unit)
	}
	switch {
	case len(run.Changes) > 0:
		lines = append(lines, "The command made these changes in the copy. This machine is unchanged.")
	case len(run.Unknown) > 0:
		lines = append(lines, "The command changed nothing that could be read in the copy.")
	default:
		lines = append(lines, "The command changed no file, package, account, unit or port in the copy.")
	}
	for _, c := range run.Changes {
		lines = slices.Concat(lines, c.lines())
	}
	if len(run.Unknown) > 0 {
		lines = append(lines, "These could not be read in the copy, so the command may have changed more:")
	}
	for _, u := range run.Unknown {
		lines = append(lines, "  ? "+string(u.Kind)+": "+u.Detail)
	}
	return lines
}

var signs = map[string]string{added: "+", removed: "-", changed: "~"}

func (c Change) lines() []string {
	title := "  " + signs[c.Action] + " " + c.Kind + " " + c.Subject
	if c.Detail != "" {
		title += ": " + c.Detail
	}
	lines := []string{title}
	for _, line := range text.DiffLines(c.Diff) {
		lines = append(lines, "      "+line)
	}
	return lines
}
