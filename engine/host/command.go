package host

import (
	"context"
	"time"

	"gyrum.ai/engine/host/secret"
)

// Commands runs commands. It belongs to the write side: a check never runs a declared command.
type Commands interface {
	// Run runs one command until it ends. At the timeout, Run ends the whole process group. The error means that the
	// command could not be started; the outcome describes how it ended.
	Run(ctx context.Context, spec CommandSpec) (CommandOutcome, error)
}

// CommandSpec is a command as a resource declares it.
type CommandSpec struct {
	// Argv is the program and its arguments. A run string becomes {"/bin/sh", "-c", run}.
	Argv []string
	// Env is the whole environment: KEY=value, sorted.
	Env []string
	// Dir is the working directory.
	Dir     string
	Timeout time.Duration
	// User runs the command. It is nil for the user who runs gyrum.
	User *CommandUser
	// Unit is the systemd unit whose directories and variables a Preview gives the command. It may be empty.
	Unit string
	// Secrets are hidden in the record of the output. It may be nil.
	Secrets *secret.Known `json:"-"`
}

// CommandUser is a user with the groups of a login.
type CommandUser struct {
	UID, GID uint32
	Groups   []uint32
}

// CommandOutcome describes how a command ended.
type CommandOutcome struct {
	// Exit is the exit status; with a Signal it is 128 plus the number, as a shell has it.
	Exit int `json:"exit"`
	// Signal is the name of the signal that ended it, such as SIGKILL.
	Signal     string        `json:"signal,omitempty"`
	TimedOut   bool          `json:"timed_out,omitempty"`
	Stdout     CommandOutput `json:"stdout"`
	Stderr     CommandOutput `json:"stderr"`
	DurationMS int64         `json:"duration_ms"`
}

// CommandOutput is the bounded record of one stream.
type CommandOutput struct {
	// Head and Tail are UTF-8 (package canonical's Text); Tail is empty if Head has everything.
	Head string `json:"head"`
	Tail string `json:"tail"`
	// Bytes counts all that was written.
	Bytes int64 `json:"bytes"`
}
