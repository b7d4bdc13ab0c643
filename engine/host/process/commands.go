package process

import (
	"context"
	"errors"
	"syscall"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
)

// Commands runs declared commands on this machine.
type Commands struct{}

// Run runs one command. If the program does not exist, the outcome has exit status 127, and if it cannot be executed 126, as in a
// shell. The error is for other problems, such as a missing working directory.
func (Commands) Run(ctx context.Context, spec host.CommandSpec) (host.CommandOutcome, error) {
	stdout, stderr := Output{whole: spec.WholeStdout}, Output{}
	// Secrets are hidden before the middle of the output is dropped, so that no half of one is left at the cut.
	out, errs := spec.Secrets.Writer(&stdout), spec.Secrets.Writer(&stderr)
	end, err := Run(ctx, Spec{
		Argv: spec.Argv, Env: spec.Env, Dir: spec.Dir, Timeout: spec.Timeout, Stdout: out, Stderr: errs, User: spec.User,
		Key: spec.Key,
	})
	_, _ = out.Close(), errs.Close() // an Output does not fail
	if err != nil {
		f := fault.Of(err)
		switch {
		case f.Code == fault.NotAvailable:
			end.Exit = 127
		case errors.Is(err, syscall.EACCES), errors.Is(err, syscall.ENOEXEC):
			end.Exit = 126
		default:
			return host.CommandOutcome{}, err
		}
		_, _ = stderr.Write([]byte(f.Text + "\n"))
	}
	return host.CommandOutcome{
		Exit: end.Exit, Signal: end.Signal, TimedOut: end.TimedOut,
		Stdout: stdout.Record(), Stderr: stderr.Record(), DurationMS: end.Duration.Milliseconds(),
	}, nil
}
