// Package jail runs the programs of live types. A query runs under Landlock and a seccomp filter, which need neither root nor namespaces, so
// it is confined alike in a check, in the agent's unit and for an ordinary user. ADR 0203 has the rules.
package jail

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"time"

	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/engine/internal/program"
)

const (
	queryTime  = time.Minute
	changeTime = time.Hour
	maxOutput  = 256 << 10
	maxMessage = 2000
)

// Runner implements program.Runner for this machine.
type Runner struct{}

// Query runs a command that the kernel keeps from writing.
func (Runner) Query(ctx context.Context, c program.Command, socket string) (program.Result, error) {
	if _, err := os.Stat(c.Argv[0]); errors.Is(err, fs.ErrNotExist) {
		return program.Result{State: program.Missing}, nil
	}
	var output boundedText
	var messages process.Output
	spec := specOf(c, queryTime)
	spec.Stdout = &output
	spec.Stderr = &messages
	var end process.End
	var runErr error
	dialErr, err := confined(socket, func() { end, runErr = process.Run(ctx, spec) })
	switch {
	case err != nil:
		return program.Result{}, fault.New(fault.Unavailable, "%s was not run, because the kernel cannot confine it: %w", c.Argv[0], err)
	case runErr != nil:
		return program.Result{}, runErr
	case errors.Is(dialErr, fs.ErrNotExist), errors.Is(dialErr, syscall.ECONNREFUSED):
		return program.Result{State: program.Stopped}, nil
	case dialErr != nil:
		return program.Result{}, fault.New(fault.CodeOf(dialErr), "connecting to %s: %w", socket, dialErr)
	case end.TimedOut:
		return program.Result{}, fault.New(fault.Timeout, "%s gave no answer within %s", c.Argv[0], queryTime)
	case end.Signal != "":
		return program.Result{}, fault.New(fault.Failed, "%s was killed by %s", c.Argv[0], end.Signal)
	case output.overflowed:
		return program.Result{}, fault.New(fault.Invalid, "%s printed more than %d KiB", c.Argv[0], maxOutput>>10)
	}
	message := strings.TrimSpace(messages.End(maxMessage))
	return program.Result{State: program.Answered, Exit: end.Exit, Output: output.text.String(), Message: message}, nil
}

// Changer implements program.Changer for this machine.
type Changer struct{}

// Change runs a command without confinement.
func (Changer) Change(ctx context.Context, c program.Command, hide func(string) string) error {
	var messages boundedText
	spec := specOf(c, changeTime)
	spec.Stderr = &messages
	end, err := process.Run(ctx, spec)
	switch {
	case err != nil:
		return err
	case end.TimedOut:
		return fault.New(fault.Timeout, "%s timed out", c.Argv[0])
	case end.Exit != 0:
		message := strings.ToValidUTF8(hide(strings.TrimSpace(messages.text.String())), "?")
		return fault.New(fault.Failed, "%s exited with status %d: %.*s", c.Argv[0], end.Exit, maxMessage, message)
	}
	return nil
}

func specOf(c program.Command, timeout time.Duration) process.Spec {
	return process.Spec{Argv: c.Argv, Env: process.ToolEnv(), Timeout: timeout, Stdin: strings.NewReader(c.Input)}
}

// boundedText keeps up to maxOutput bytes, and accepts the rest without keeping it.
type boundedText struct {
	text       strings.Builder
	overflowed bool
}

func (b *boundedText) Write(p []byte) (int, error) {
	b.overflowed = b.overflowed || b.text.Len()+len(p) > maxOutput
	if !b.overflowed {
		b.text.Write(p)
	}
	return len(p), nil
}
