package readers

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
)

// PathChange is one path as it will be.
type PathChange struct {
	Path string
	// From is the path of a new file that waits to take this place. If it is set, the fields below are not used.
	From string
	// Kind is file, directory or symlink, as package fsys names them. It is empty if nothing will be at the path.
	Kind string
	// Content is the content of a file, Target the target of a symlink.
	Content []byte
	Target  string
	Mode    uint32
	UID     uint32
	GID     uint32
}

// Command is a validator or the test of a service. Its fields are those of host.CommandSpec.
type Command struct {
	Argv                                 []string
	Unit                                 string
	AsUnitUser, MayOpenAll, OwnAddresses bool
	// WholeOutput keeps all of the standard output.
	WholeOutput bool
}

// Outcome is how a Command ended.
type Outcome struct {
	Failed bool
	// Missing is set if it needs a program that is not installed.
	Missing bool
	// Unable is set if it failed for a limit of the copy, which implies nothing about the files.
	Unable bool
	// Output is what it printed, and Text the end of that if it failed. Neither has secrets.
	Output, Text string
	// Warning is set if it has passed only when it was repeated as root.
	Warning string
}

// Failure returns the outcome of a command that has failed with an output and an exit status.
func Failure(output string, exit int) Outcome {
	lines := strings.Split(output, "\n")
	lower := strings.ToLower(output)
	return Outcome{
		Failed:  true,
		Missing: exit == 126 || exit == 127,
		// A copy writes only to memory, so neither error comes from a disk of the host.
		Unable: strings.Contains(lower, "no space left on device") || strings.Contains(lower, "read-only file system"),
		Output: output,
		Text:   strings.Join(lines[max(0, len(lines)-quotedLines):], "\n"),
	}
}

// Preview runs commands on a copy of the host on which changes have already been made, and returns the outcome of each. The error wraps
// ErrNoPreview if the host does not allow such a copy.
type Preview func(ctx context.Context, changes []PathChange, commands []Command) ([]Outcome, error)

// ErrNoPreview means that this process may not give a command its own view of the file system.
var ErrNoPreview = errors.New("this machine does not let gyrum run a command on a copy of its files")

// Refusal is what a validator or the test of a service has against new files.
type Refusal struct {
	// Resource is the id of the resource that declares the validator, or of the first one that changes a file of the service.
	Resource string
	Text     string
	// Missing reports that the validator needs a program that is not installed.
	Missing bool
	// Test is nil for a declared validator.
	Test *Test
}

// Note is why a validator or a test has not fully judged a change, which is made all the same.
type Note struct {
	// Resource and Test are those of a Refusal.
	Resource string
	Test     *Test
	Text     string
}

// The beginnings of the reasons in notes.
const (
	failedBefore = "the test failed before this change too: "
	couldNotRun  = "the test could not run in the copy of this machine: "
)

// Message returns the refusal for an error.
func (r Refusal) Message() string {
	if r.Test != nil {
		return r.Text
	}
	return r.Resource + " refused the new files: " + r.Text
}

// Runs reports whether the refusal names a program at or below a path.
func (r Refusal) Runs(p string) bool {
	return slices.ContainsFunc(strings.Fields(r.Text), func(word string) bool {
		word = strings.Trim(word, `"':`)
		return word == path.Base(p) || strings.Contains(word+"/", p+"/")
	})
}

// MayWait reports whether the refused files may take their places until a later action has had its chance to answer the refusal.
func (r Refusal) MayWait() bool {
	return r.Missing || r.Test != nil && !r.Test.final
}

// Concerns reports whether the validator or the test of a refusal checks a path.
func (s *Survey) Concerns(r Refusal, p string) bool {
	if r.Test != nil {
		return r.Test.Reads(p)
	}
	return s.dependsOn(s.host.ByID(r.Resource), map[string]bool{path.Clean(p): true})
}
