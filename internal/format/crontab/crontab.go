// Package crontab parses the tables of Debian's cron, crontab(5). It splits lines into their parts, and does not validate schedules.
package crontab

import (
	"fmt"
	"path"
	"strings"
)

// Where cron finds its tables.
const (
	SystemFile = "/etc/crontab"
	SystemDir  = "/etc/cron.d"
	// UserDir has a table for each user, with the user's name.
	UserDir = "/var/spool/cron/crontabs"
)

// Format is one of the two forms of a table.
type Format int

const (
	// System is the format of SystemFile and SystemDir, in which each job names its user.
	System Format = iota
	// User is the format of UserDir.
	User
)

// FormatOf returns the format of a file, and whether it is in one of the places for tables.
func FormatOf(file string) (Format, bool) {
	if path.Dir(file) == UserDir {
		return User, true
	}
	return System, file == SystemFile || path.Dir(file) == SystemDir
}

// Kind is the kind of a line.
type Kind int

// The kinds of lines. An empty line is a Comment.
const (
	Comment Kind = iota
	Variable
	Job
	Malformed
)

// Line is a line of a table.
type Line struct {
	Kind Kind
	// Text is the whole line, without its newline.
	Text string
	// Name and Value are set for a Variable. The value keeps its quotes.
	Name, Value string
	// Schedule, User and Command are set for a Job, as they are written. User is empty in a user's table.
	Schedule, User, Command string
}

// Table has every line of a file.
type Table []Line

// Of returns the lines of one kind.
func (t Table) Of(kind Kind) []Line {
	var lines []Line
	for _, line := range t {
		if line.Kind == kind {
			lines = append(lines, line)
		}
	}
	return lines
}

// Parse returns all lines of a table. It also returns an error if one of them is Malformed.
func Parse(text string, format Format) (Table, error) {
	var table Table
	var firstErr error
	for text := range strings.Lines(text) {
		line := ParseLine(strings.TrimSuffix(text, "\n"), format)
		table = append(table, line)
		if line.Kind == Malformed && firstErr == nil {
			firstErr = fmt.Errorf("line %d is neither a job, a variable nor a comment", len(table))
		}
	}
	return table, firstErr
}

const blanks = " \t"

// ParseLine parses one line, without its newline.
func ParseLine(text string, format Format) Line {
	content := strings.TrimLeft(text, blanks)
	if strings.TrimSpace(content) == "" || content[0] == '#' {
		return Line{Kind: Comment, Text: text}
	}

	name, value, hasEquals := strings.Cut(content, "=")
	name = strings.TrimRight(name, blanks)
	if hasEquals && name != "" && !strings.ContainsAny(name, blanks) {
		return Line{Kind: Variable, Text: text, Name: name, Value: strings.Trim(value, blanks)}
	}

	job := Line{Kind: Job, Text: text}
	switch {
	case content[0] == '@':
		job.Schedule, job.Command = cutFields(content, 1)
	case strings.ContainsAny(content[:1], "*0123456789"):
		job.Schedule, job.Command = cutFields(content, 5)
	}
	if format == System {
		job.User, job.Command = cutFields(job.Command, 1)
	}
	if strings.TrimSpace(job.Command) == "" {
		return Line{Kind: Malformed, Text: text}
	}
	return job
}

// cutFields splits a text after a number of fields. rest is empty if there are no more.
func cutFields(text string, count int) (fields, rest string) {
	rest = text
	for range count {
		end := strings.IndexAny(rest, blanks)
		if end < 0 {
			return text, ""
		}
		fields = text[:len(text)-len(rest)+end]
		rest = strings.TrimLeft(rest[end:], blanks)
	}
	return fields, rest
}

// String returns a job with single spaces between its schedule, user and command, and any other line as it is.
func (l Line) String() string {
	switch {
	case l.Kind != Job:
		return l.Text
	case l.User == "":
		return l.Schedule + " " + l.Command
	}
	return l.Schedule + " " + l.User + " " + l.Command
}

// ShellCommand returns a job's command as cron passes it to the shell. hasInput is set if an unescaped % ends it, in which case the
// rest of the line is its standard input.
func (l Line) ShellCommand() (command string, hasInput bool) {
	var b strings.Builder
	for i := 0; i < len(l.Command); i++ {
		rest := l.Command[i:]
		if rest[0] == '%' {
			return b.String(), true
		}
		if strings.HasPrefix(rest, `\%`) || strings.HasPrefix(rest, `\\`) {
			i++
		}
		b.WriteByte(l.Command[i])
	}
	return b.String(), false
}

// Escape returns a shell command as it is written in a table.
func Escape(command string) string {
	return strings.NewReplacer(`\`, `\\`, "%", `\%`).Replace(command)
}
