package ansiblerun

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/rehearse/dryrun"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
)

// scriptModule stands for the parts of a command between two runs of dpkg. Like any unknown module, it is converted from its effects.
const scriptModule = "command-line"

// scriptOutcome is the part of a recording that only a command has.
type scriptOutcome struct {
	// earlier has the machine's content of the files that the command wrote.
	earlier map[string]string
	// text is the command line, with its input and its scripts.
	text    string
	started time.Time
}

var errNothingToDeclare = errors.New("the command changed nothing that a role can declare")

// SaveCommand derives a role from a dry run, applies it to another copy, and compares the copies. It writes nothing on the machine.
// declared has the role of each resource that the host has already, by id.
func SaveCommand(ctx context.Context, run *dryrun.DryRun, role, host string, declared map[string]string, progress io.Writer) (*Result, error) {
	first := recordingOf(run.Recording, host)
	declarable := func(s *step) bool {
		return len(s.own())+len(s.Changes.Keys)+len(s.Notifies) > 0 || !s.is(scriptModule)
	}
	if !slices.ContainsFunc(first.Steps, declarable) {
		return nil, errNothingToDeclare
	}

	c := copies{progress: progress, units: run.Units}
	result, err := c.verify(ctx, first, Options{Path: role, Host: host, Taken: func(string) bool { return false }, declared: declared})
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
		r.Description = fmt.Sprintf("What %s changed on %s.", strings.ToValidUTF8(run.Recording.Program, ""), host)
	}
	return result, nil
}

// recordingOf describes a command as if it were a playbook. It runs outside the copy.
func recordingOf(c *dryrun.Recording, host string) *recording {
	r := &recording{Host: host, Initial: c.Before.Facts, State: c.After, Contents: c.Contents, Unknown: c.Unknown,
		UnitNames: map[string]string{},
		Script:    &scriptOutcome{earlier: map[string]string{}, text: c.Text, started: c.Started}}
	for _, p := range c.Phases {
		s := &step{Files: p.Files, Changes: p.Changes, Foreign: p.Foreign, TouchedData: p.TouchedData, RebuiltLibraries: p.RebuiltLibraries}
		if p.Apt != "" {
			s.task = aptTask(c.Program, p.Apt)
		} else {
			units := strings.Join(p.Changes.Names(inventory.KindUnit), " ") // whatever started, the command started it
			s.task = task{Name: c.Program, Module: scriptModule, Args: map[string]any{"cmd": c.Text + " " + units}}
		}
		for _, restart := range p.Restarts {
			unit := restart.Unit
			s.Notifies = append(s.Notifies, task{Name: unit, Module: "systemd", Handler: unit, Args: map[string]any{"name": unit, "state": restart.How}})
			r.UnitNames[unit] = unit
		}
		r.Steps = append(r.Steps, s)
	}
	r.Steps = append(r.Steps, databaseSteps(c)...)

	for path := range r.Contents {
		if e := hostscan.ReadEntry(path); e.Kind == hostscan.Regular && e.Size <= hostscan.MaxFile {
			r.Script.earlier[path] = hostscan.ReadText(path)
		}
	}
	return r
}

var noRecommends = lazy.Regexp(`--no-install-recommends`, `(?i)Install-Recommends=(no|0|false)`)

func aptTask(name, line string) task {
	t := task{Name: name, Module: "apt", Args: map[string]any{}}
	if noRecommends().MatchString(line) {
		t.Args["install_recommends"] = false
	}
	if oneOf("upgrade", line) || oneOf("dist-upgrade", line) || oneOf("full-upgrade", line) {
		t.Args["upgrade"] = true
	}
	t.Args["purge"] = oneOf("purge", line) || oneOf("--purge", line)
	return t
}

// databaseSteps returns a task for each role and database that a command changed in PostgreSQL's default cluster, the roles first.
// The comparison of the copies reports those of other clusters.
func databaseSteps(c *dryrun.Recording) []*step {
	before := c.Before.Facts
	after := c.After.Facts
	var roles, databases []*step
	for _, d := range inventory.Compare(before, after) {
		isRole := before.PostgresRoles[d.Name].Name == d.Name || after.PostgresRoles[d.Name].Name == d.Name
		isDatabase := before.PostgresDatabases[d.Name].Name == d.Name || after.PostgresDatabases[d.Name].Name == d.Name
		s := &step{task: task{Name: c.Program, Args: map[string]any{"name": d.Name}}}
		switch {
		case d.Name == "postgres":
		case d.Kind == inventory.KindPostgresRole && isRole:
			s.Module = "postgresql_user"
			roles = append(roles, s)
		case d.Kind == inventory.KindPostgresDatabase && isDatabase:
			s.Module = "postgresql_db"
			databases = append(databases, s)
		}
	}
	return append(roles, databases...)
}
