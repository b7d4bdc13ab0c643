// Package answer reads the output of queries that print one fact on each line: a name, a space and a value.
package answer

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
)

// Lines is such an output.
type Lines string

// All returns the values of the lines that begin with a name, which may have several words.
func (l Lines) All(name string) []string {
	var values []string
	for _, line := range live.Split(string(l), "\n") {
		prefix := name + " "
		if len(line) >= len(prefix) && line[:len(prefix)] == prefix {
			values = append(values, line[len(prefix):])
		}
	}
	return values
}

// Get returns the first value with a name, or "".
func (l Lines) Get(name string) string {
	if values := l.All(name); len(values) > 0 {
		return values[0]
	}
	return ""
}

// Has reports whether a line has a name.
func (l Lines) Has(name string) bool { return len(l.All(name)) > 0 }

// Cut returns the text before and after the first separator. Without one, it returns the whole text and "".
func Cut(text, separator string) (before, after string) {
	parts := live.Split(text, separator)
	return parts[0], Join(parts[1:], separator)
}

// Join is strings.Join, whose package would add its Unicode tables to a module.
func Join(parts []string, separator string) string {
	var text []byte
	for i, part := range parts {
		if i > 0 {
			text = append(text, separator...)
		}
		text = append(text, part...)
	}
	return string(text)
}

// Await is live.Await for a program without a server. Its decision lists the declared values of some fields, since it has no difference
// to show yet.
func Await(in guest.Input, program string, fields ...string) *guest.Decision {
	d := live.Await(in, program, "")
	switch {
	case d == nil:
	case d.Verb == "remove":
		d.Changes = []guest.Change{{What: "remove if necessary"}}
	default:
		d.Changes = append(d.Changes, guest.Set(in.Declared, fields...)...)
	}
	return d
}
