package discover

import (
	"fmt"
	"path/filepath"
	"strings"

	"gyrum.ai/internal/format/crontab"
)

const cronHeader = "# Managed by gyrum.\n"

// jobFile is what a cron_job writes.
type jobFile struct {
	header, searchPath string
	job                crontab.Line
}

func (j jobFile) String() string {
	text := j.header
	if j.searchPath != "" {
		text += "PATH=" + j.searchPath + "\n"
	}
	command, _ := j.job.ShellCommand()
	job := j.job
	job.Command = crontab.Escape(command)
	return text + job.String() + "\n"
}

// parseJobFile returns the parts of a table, and whether a cron_job with these parts writes exactly this text.
func parseJobFile(text string) (j jobFile, exact bool) {
	table, _ := crontab.Parse(text, crontab.System) // a malformed line is not reproduced
	for _, line := range table {
		unindented := line.Text == "" || line.Text[0] == '#'
		switch {
		case line.Kind == crontab.Comment && unindented:
			j.header += line.Text + "\n"
		case line.Name == "PATH" && !strings.ContainsAny(line.Value, " \t\r"):
			j.searchPath = line.Value
		case line.Kind == crontab.Job:
			j.job = line
		}
	}
	return j, j.job.Kind == crontab.Job && j.String() == text
}

// cronJob returns the resource that writes exactly this file, if there is one.
func cronJob(f *file) (x Resource, ok bool) {
	if filepath.Dir(f.path) != crontab.SystemDir || HasSecret(f.raw) || mustBeEncrypted(f) {
		return x, false
	}
	parts, exact := parseJobFile(string(f.raw))
	uid, gid := ownerOf(f.info)
	if !exact || uid != 0 || gid != 0 {
		return x, false
	}
	command, _ := parts.job.ShellCommand()
	x = NewResource("cron_job", "name", filepath.Base(f.path))
	x.Set("schedule", parts.job.Schedule)
	if parts.job.User != "root" {
		x.Set("user", parts.job.User)
	}
	x.Set("command", command)
	if parts.searchPath != "" {
		x.Set("search_path", parts.searchPath)
	}
	if parts.header != cronHeader {
		x.Set("header", parts.header)
	}
	if mode := modeOf(f.info); mode != "0644" {
		x.Set("mode", mode)
	}
	return x, x.Invalid() == ""
}

// cronUsers returns the users whose jobs a file has.
func cronUsers(f *file) (users []string) {
	if format, isTable := crontab.FormatOf(f.path); !isTable || format != crontab.System {
		return nil
	}
	table, _ := crontab.Parse(string(f.raw), crontab.System) // a malformed line has no user
	for _, job := range table.Of(crontab.Job) {
		users = append(users, job.User)
	}
	return users
}

// takeJob declares a job. If only its spacing and comments keep it from being a cron_job, an apply rewrites the file.
func (p *proposal) takeJob(name string) (*Role, []Resource, error) {
	f := p.m.look(crontab.SystemDir + "/" + name)
	if f == nil || strings.Contains(name, "/") {
		return nil, nil, fmt.Errorf("%s has no file %s", crontab.SystemDir, name)
	}
	if _, exact := cronJob(f); !exact {
		text := ""
		for line := range strings.Lines(string(f.raw)) {
			parsed := crontab.ParseLine(strings.TrimSpace(line), crontab.System)
			if parsed.Kind != crontab.Comment {
				text += parsed.String() + "\n"
			}
		}
		f.raw = []byte(cronHeader + text)
	}
	if _, ok := cronJob(f); !ok {
		return nil, nil, fmt.Errorf("a cron_job is one valid job in a world-readable file, without secrets, "+
			"input or variables other than PATH; name file:%s instead", f.path)
	}
	r := p.roleOf(f)
	r.addFile(p.m, f)
	return r, nil, nil
}
