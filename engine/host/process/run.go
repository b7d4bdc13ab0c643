package process

import (
	"context"
	"io"
	"os"
	"syscall"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/util/tool"
)

// Spec describes a program to run.
type Spec struct {
	// Argv is the program and its arguments. A program without a slash is searched in the PATH of Env.
	Argv []string
	// Env is the whole environment, KEY=value.
	Env []string
	// Dir is the working directory, "/" when empty.
	Dir string
	// Timeout is when the process group is ended; zero means never.
	Timeout time.Duration
	// Stdin is the input; nil is none.
	Stdin io.Reader
	// Stdout and Stderr receive the output; nil discards it.
	Stdout, Stderr io.Writer
	// User runs the program; nil for the present user.
	User *host.CommandUser
	// Key is that of host.CommandSpec.
	Key string
}

// Run runs the program with umask 022, without standard input and in a session of its own. The error is a fault and
// means that the program could not be started, or that a writer lacks some of its output. Its code
// is not-available if there is no such program.
//
// When the program has ended, Run returns within half a second, even if its children still run and keep the output
// open. They are left alone. At the timeout, the whole process group gets SIGTERM, and five seconds later SIGKILL.
func Run(ctx context.Context, spec Spec) (tool.End, error) {
	s := tool.Spec{Argv: spec.Argv, Env: spec.Env, Dir: spec.Dir, Timeout: spec.Timeout, Stdin: spec.Stdin, Stdout: spec.Stdout, Stderr: spec.Stderr}
	if u := spec.User; u != nil {
		s.User = &syscall.Credential{Uid: u.UID, Gid: u.GID, Groups: u.Groups}
	}
	if spec.Key != "" {
		s.Started = notePID(spec.Key)
		defer os.Remove(pidFile(spec.Key))
	}
	end, err := tool.Run(ctx, s)
	if err != nil {
		return tool.End{}, fault.Of(err)
	}
	return end, nil
}
