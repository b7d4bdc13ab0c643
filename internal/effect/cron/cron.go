// Package cron has the conditions under which Debian's cron runs a job. It does no I/O.
//
// Of the PAM modules that can refuse a job, it evaluates only pam_unix.
package cron

import (
	"strings"
	"time"

	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

// The paths that cron uses. It writes PIDFile when it starts.
const (
	Dir         = crontab.SystemDir
	PIDFile     = "/run/crond.pid"
	DefaultPath = "/usr/bin:/bin"
)

// OtherDirs lists the directories that root's shell searches, but cron does not.
var OtherDirs = []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/sbin", "/snap/bin"}

// Rejection returns a part of the message that cron logs when it ignores a file in Dir.
func Rejection(name string) string { return "(*system*" + name + ") ERROR" }

// Refusal returns why PAM refuses a user's jobs and what to do, or "". A locked password is no reason.
func Refusal(s passwd.Shadow, now time.Time) string {
	if s.Expired(now) {
		return "the account " + s.Name + " has expired; declare the user with expires: never or a later date"
	}
	mustChange := s.Changed.Set && s.Changed.N == 0
	tooOld := s.Changed.Set && s.Aging.Max.Set && passwd.Day(now)-s.Changed.N > s.Aging.Max.N
	if mustChange || tooOld {
		return "the password of " + s.Name + " has expired; " +
			"set a new one, or end its ageing with chage -d -1 -M -1 " + tool.ShellQuote(s.Name)
	}
	return ""
}

var (
	quoted  = lazy.Regexp(`\\.|'[^']*'|"(?:\\.|[^"\\])*"`)
	program = lazy.Regexp(`(?:^|[;&|(])\s*(?:(?:exec|nice|nohup|\w+=\S*)\s+)*([A-Za-z_][\w.+-]*)(?:[\s)]|$)`)
)

// Programs returns the names that the shell looks up in PATH at the start of a command's parts. It returns none if the command may set PATH.
func Programs(command string) (names []string) {
	if strings.Contains(command, "PATH=") || strings.Contains(" "+command, " . ") || strings.Contains(" "+command, " source ") {
		return nil
	}
	for _, m := range program().FindAllStringSubmatch(strings.ReplaceAll(unquoted(command), ";", " ;"), -1) {
		names = append(names, m[1])
	}
	return names
}

var (
	// first matches the program that runs before any other, if it is named by its path.
	first    = lazy.Regexp(`^(?:cd \S+ *(?:&&|;) *)?(?:(?:exec|nice|nohup|\w+=[^\s$\x60]*)\s+)*(/[\w./+-]+)(?:\s|$)`)
	bashOnly = lazy.Regexp(`(?:^|[;&|(])\s*(?:if\s+)?(source|\[\[)\s|\s(<\(|<<<)`)
)

// unquoted returns a command with empty strings in place of its quoted and escaped parts.
func unquoted(command string) string { return quoted().ReplaceAllString(command, "''") }

// FirstProgram returns the absolute path with which a command begins, or "". Later programs may be conditional, or result from earlier ones.
func FirstProgram(command string) string {
	if m := first().FindStringSubmatch(unquoted(command)); m != nil {
		return m[1]
	}
	return ""
}

// shellWords are the keywords and built-in commands of dash, and source, which Bashism reports.
const shellWords = " alias break case cd chdir command continue echo eval exec exit export false for getopts hash if kill local printf pwd " +
	"read readonly return set shift source test times trap true type ulimit umask unalias unset until wait while "

// bashWords are those that bash has in addition, as far as a job would begin with them.
const bashWords = " builtin declare function let mapfile pushd shopt time typeset "

// BeginsWithProgram reports whether the first word of a command is a name that the shell looks up in PATH.
func BeginsWithProgram(command, name string) bool {
	return strings.HasPrefix(command+" ", name+" ") && !strings.Contains(shellWords, " "+name+" ") && !strings.Contains(command, "()")
}

// Bashism returns a word of a command that bash knows and dash does not, or "".
func Bashism(command string) string {
	command, _, _ = strings.Cut(unquoted(command), " #")
	if m := bashOnly().FindStringSubmatch(command); m != nil {
		return m[1] + m[2]
	}
	return ""
}

// Jobs returns the number of jobs in a crontab, including those that lack a user.
func Jobs(text []byte) int {
	table, _ := crontab.Parse(string(text), crontab.User) // a malformed line is no job
	return len(table.Of(crontab.Job))
}
