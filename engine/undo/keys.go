package undo

import (
	"bytes"
	"slices"
	"strings"

	"gyrum.ai/internal/history"
)

// isThere reports whether a part of something else can still be there. The files of users are asked about their keys, because an undo brings
// back whole files.
func (t *thing) isThere() bool {
	if _, key, _ := strings.Cut(t.key(), "#"); t.keyFile() != "" {
		text, err := t.on.read(t.keyFile())
		return err != nil || bytes.Contains(text, []byte(key))
	}
	return t.resource().Text("state") != "" // a command has no state
}

func (t *thing) isKey() bool { return t.kind() == history.SSHKey }

// keyFile returns the file with an SSH key, and "" if the thing is none.
func (t *thing) keyFile() string {
	for _, e := range t.Effects {
		if e.Name == "line_write" && t.isKey() {
			return e.Target
		}
	}
	return ""
}

// keysWithout returns the lines of a file with SSH keys that remain if these things go.
func (f *facts) keysWithout(things []*thing, file string) (string, error) {
	text, err := f.read(file)
	var left strings.Builder
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		goes := func(t *thing) bool {
			return t.created && t.isKey() && strings.TrimSpace(t.resource().Text("key")) == line
		}
		if line != "" && line[0] != '#' && !slices.ContainsFunc(things, goes) {
			left.WriteString(line + "\n")
		}
	}
	return left.String(), err
}
