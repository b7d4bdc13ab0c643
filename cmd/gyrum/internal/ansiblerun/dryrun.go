package ansiblerun

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"gyrum.ai/cmd/gyrum/internal/hostscan"
	"gyrum.ai/engine/rehearse"
)

// Command describes a dry run.
type Command struct {
	Argv           []string
	Input          []byte
	Stdout, Stderr io.Writer
	// Diff asks for the changed lines of files, and All for the paths that are otherwise only counted.
	Diff, All bool
}

// DryRun is what a command did in a copy of this machine.
type DryRun struct {
	Exit    int      `json:"exit_code"`
	Changes []Change `json:"changes"`
	// NotStarted has the services that run on this machine and did not start in the copy.
	NotStarted []string `json:"not_started"`

	command   Command
	copies    copies
	recording *recording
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

// Rehearse runs a command in a copy of this machine, in the current directory and with the machine's services running.
func Rehearse(ctx context.Context, c Command) (*DryRun, error) {
	if missing := rehearse.Missing(); missing != "" {
		return nil, fmt.Errorf("this machine cannot rehearse: %s", missing)
	}
	dir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	run := &DryRun{command: c, copies: copies{units: unitsToStart()}}
	job := &script{Argv: c.Argv, Dir: dir, Input: c.Input, Services: len(run.copies.units) > 0}
	if run.recording, err = run.copies.serve(ctx, request{Script: job}, &streams{stdout: c.Stdout, stderr: c.Stderr}); err != nil {
		return nil, err
	}
	run.Exit, run.NotStarted = run.recording.Script.Exit, append([]string{}, run.recording.notStarted...)
	l := listing{recording: run.recording, Command: c, machine: hostscan.ReadEntry, content: hostscan.ReadText, runs: func(unit string) bool {
		return hostscan.Ask("systemctl", "is-active", "--", unit) == "active"
	}}
	run.Changes = l.changes()
	return run, nil
}

// Save derives a role from the changes, applies it to another copy, and compares the copies. It writes nothing on the machine.
func (run *DryRun) Save(ctx context.Context, role, host string, progress io.Writer) (*Result, error) {
	if !slices.ContainsFunc(run.recording.Steps, func(s *step) bool { return len(s.own())+len(s.Facts)+len(s.Notifies) > 0 || !s.is(scriptModule) }) {
		return nil, errors.New("the command changed nothing that a role can declare")
	}
	run.recording.Host, run.copies.progress = host, progress
	run.recording.Script.earlier = map[string]string{}
	for path := range run.recording.Contents {
		if e := hostscan.ReadEntry(path); e.Kind == hostscan.Regular && e.Size <= maxFile {
			run.recording.Script.earlier[path] = hostscan.ReadText(path)
		}
	}
	result, err := run.copies.verify(ctx, run.recording, Options{Path: role, Host: host, Taken: func(string) bool { return false }})
	if err != nil {
		return nil, err
	}
	result.NotCompared = append(result.NotCompared, Finding{Subject: "other hosts", Detail: "the role lacks what this machine had already, and replaces the whole content of its files"})
	for _, findings := range [][]Finding{result.Differences, result.NotConverted, result.NotCompared} {
		for i := range findings {
			findings[i].Task = "" // a command has none
		}
	}
	for _, r := range result.Roles {
		r.Description = fmt.Sprintf("What %s changed on %s.", strings.ToValidUTF8(run.recording.Steps[0].Name, ""), host)
	}
	return result, nil
}

// Lines returns the report for people. The caller escapes control characters.
func (run *DryRun) Lines() (lines []string) {
	for _, unit := range run.NotStarted {
		lines = append(lines, "did not start in the copy: "+unit)
	}
	if len(run.Changes) == 0 {
		return append(lines, "The command changed no file, package, account, unit or port in the copy.")
	}
	lines = append(lines, "The command made these changes in the copy. This machine is unchanged.")
	for _, c := range run.Changes {
		line := "  " + map[string]string{added: "+", removed: "-", changed: "~"}[c.Action] + " " + c.Kind + " " + c.Subject
		if c.Detail != "" {
			line += ": " + c.Detail
		}
		lines = append(lines, line)
		for _, l := range c.Diff {
			lines = append(lines, "      "+strings.ReplaceAll(l, "\t", "    "))
		}
	}
	return lines
}
