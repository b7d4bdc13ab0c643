package cron

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/manifest/declares"
)

// The codes of the note that a job may not run, and of the problem that it does not.
const (
	reasonIgnored = "job-ignored"
	reasonBlocked = "job-blocked"
)

// TableWarnings returns what keeps the host from running the jobs that a resource declares as the text of a table, or of a part of one.
// installed is set if the table has that text already.
func TableWarnings(h Host, res *drift.Resource, installed bool) (warnings []drift.Reason) {
	file := declares.FilePath(res)
	declared := declares.CronLines(res, file)
	if len(declared) == 0 || res.Traits().Reads("user") { // Describe covers a cron_job
		return nil
	}
	table := declared
	if res.Content == nil { // the rest of the file has the variables
		text, err := h.ResourceTree().Read(file, maxJobFile)
		if err != nil {
			return nil // the resource's own item reports that
		}
		format, _ := crontab.FormatOf(file)
		table, _ = crontab.Parse(string(text), format) // a malformed line is no job
	}
	j := job{shell: defaultShell, pathRemedy: "set PATH in the table", installed: installed}
	for i, line := range table {
		switch value := strings.Trim(line.Value, "\"'\r"); {
		case line.Name == "PATH":
			j.searchPath = value
		case line.Name == "SHELL":
			j.shell = value
		case line.Name == "BASH_ENV": // that file may set PATH
			j.hasProfile = true
		case line.Kind == crontab.Job && slices.Contains(declared, line):
			j.command, _ = line.ShellCommand()
			code, why := j.obstacleInTable(h, file, line)
			if why != "" {
				text := fmt.Sprintf("in line %d, %s", i+1, why)
				warnings = append(warnings, drift.Reason{Code: code, Text: text, Predicted: !installed})
			}
		}
	}
	return warnings
}

func (j job) obstacleInTable(h Host, file string, line crontab.Line) (code, text string) {
	user := cmp.Or(line.User, path.Base(file))
	if word, _, _ := strings.Cut(strings.ReplaceAll(j.command, "\t", " "), " "); line.User == "" && j.isOnlyAUser(h, word, user) {
		return reasonBlocked, "cron takes " + word +
			" for the job's program, because a user's table has no field for the user; remove it"
	}
	if !j.installed {
		return reasonIgnored, j.obstacle(h)
	}

	shadow, err := h.Shadow(user)
	why := Refusal(shadow, time.Now())
	if err != nil || why == "" {
		return reasonIgnored, j.obstacle(h)
	}

	code = reasonBlocked
	if shadow.Expired(time.Now()) && declaresExpiry(h, user) {
		code = drift.Overruled
	}
	return code, "cron does not run the job, because " + why
}

// declaresExpiry reports whether the catalog gives a user a date of expiry.
func declaresExpiry(h Host, user string) bool {
	return slices.ContainsFunc(h.Resources(), func(res *drift.Resource) bool {
		kind, name := res.Owned()
		return kind == drift.User && name == user && cmp.Or(res.Text("expires"), "never") != "never"
	})
}

// isOnlyAUser reports whether the first word of a command names an account and no program. Until the job is installed, a package may yet
// bring a program with the name of its user, as git does.
func (j job) isOnlyAUser(h Host, word, owner string) bool {
	mayCome := !j.installed && word != "root"
	if mayCome || word == j.command || !slices.Contains(Programs(j.command), word) {
		return false
	}
	isProgram := slices.ContainsFunc(slices.Concat(strings.Split(j.searched(h), ":"), OtherDirs), func(dir string) bool { return isThere(h, path.Join(dir, word)) })
	account, err := h.Account(word)
	return !isProgram && (word == owner || err == nil && account.Exists)
}
