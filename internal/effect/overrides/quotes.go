package overrides

import (
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/format/envfile"
)

// syntax is how a program other than systemd or a shell reads an environment file.
type syntax int

const (
	// literal takes the rest of each line as the value, as docker run and podman run do.
	literal syntax = iota
	// dotenv is that of Compose 2 and later, which keeps the backslash before a backtick.
	dotenv
	// oldDotenv is that of Compose 1. It also keeps the one before a dollar sign, translates
	// carriage returns, and misses a closing quote after a backslash.
	oldDotenv
)

// misreads reports whether the syntax gives a variable another value than systemd does. written is
// the rest of its first line.
func (s syntax) misreads(value, written string) bool {
	switch {
	case s == literal:
		return written != value
	case !strings.HasPrefix(written, `"`) || !strings.HasPrefix(envfile.Quote(value), written):
		return false // gyrum has not quoted it
	case s == oldDotenv:
		return strings.ContainsAny(value, "`$\r") || strings.HasSuffix(value, `\`)
	}
	return strings.Contains(value, "`")
}

// assignment is a variable as systemd reads it, and the rest of its first line.
type assignment struct{ value, written string }

func assignments(text []byte) map[string]assignment {
	values := envfile.Read(text).Vars
	all := map[string]assignment{}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSuffix(strings.TrimSuffix(line, "\n"), "\r")
		name, written, _ := strings.Cut(strings.TrimLeft(line, " \t"), "=")
		if value, isSet := values[name]; isSet {
			all[name] = assignment{value, written}
		}
	}
	return all
}

// misread returns the sorted names of the variables in a file that the syntax misreads, apart from
// those that an earlier content has had in the same way.
func (s syntax) misread(text, earlier []byte) []string {
	all, before := assignments(text), assignments(earlier)
	maps.DeleteFunc(all, func(name string, a assignment) bool {
		return a == before[name] || !s.misreads(a.value, a.written)
	})
	return slices.Sorted(maps.Keys(all))
}

// fact returns what a reader with the syntax does to some variables.
func (s syntax) fact(names string) string {
	switch s {
	case literal:
		return "passes " + names + " to its container with the quotes that systemd needs"
	case oldDotenv:
		return "uses Compose 1, which misreads a backtick, a dollar sign, a carriage return " +
			"or a last backslash in " + names
	}
	return "gets a backslash from Compose before each backtick in " + names
}

// remedy returns how the reader gets the declared values.
func (s syntax) remedy(file string) string {
	if s == literal {
		return "declare " + file + " as a file, with lines such as NAME=VALUE or NAME=${secret:NAME}"
	}
	return "choose another value, or declare " + file + " as a file, with the value in single quotes"
}
