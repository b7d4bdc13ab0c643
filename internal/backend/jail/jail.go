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

	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

const (
	queryTime  = time.Minute
	changeTime = time.Hour
	maxOutput  = 16 << 20
	maxMessage = 2000
	// exitNotFound is the status with which a shell ends if its last command does not exist.
	exitNotFound = 127
)

// commandNotFound matches the message of dash and bash about a command that does not exist.
var commandNotFound = lazy.Regexp(`(?m)^\S+: (line )?\d+: \S+: (command )?not found$`)

// Runner implements program.Runner for this machine.
type Runner struct{}

// Query runs a command that the kernel keeps from writing.
func (Runner) Query(ctx context.Context, c program.Command, socket string) (program.Result, error) {
	if _, err := os.Stat(c.Argv[0]); errors.Is(err, fs.ErrNotExist) {
		return program.Result{State: program.Missing}, nil
	}
	q := tool.Query{Argv: c.Argv, Timeout: queryTime, Stdin: strings.NewReader(c.Input), Limit: maxOutput}
	q.Env = append(tool.Env(), c.Env...)
	var answer tool.Answer
	var runErr error
	dialErr, err := confined(socket, func(thread tool.Thread) {
		q.Thread = thread
		answer, runErr = q.Run(ctx)
	})
	switch {
	case err != nil:
		return program.Result{}, fault.New(fault.Unavailable, "%s was not run, because the kernel cannot confine it: %w", c.Argv[0], err)
	case errors.Is(dialErr, fs.ErrNotExist), errors.Is(dialErr, syscall.ECONNREFUSED):
		return program.Result{State: program.Stopped}, nil
	case errors.Is(dialErr, fs.ErrPermission):
		return program.Result{}, fault.New(fault.PermissionDenied, "connecting to %s: %w; run gyrum as root, or give gyrum-agent.service "+
			"and gyrum-check.service the socket's group with SupplementaryGroups=", socket, dialErr)
	case dialErr != nil:
		return program.Result{}, fault.New(fault.CodeOf(dialErr), "connecting to %s: %w", socket, dialErr)
	case tool.FailureOf(runErr) == tool.Truncated:
		return program.Result{}, fault.New(fault.Invalid, "%s printed more than %d MiB", c.Argv[0], maxOutput>>20)
	case runErr != nil && tool.FailureOf(runErr) != tool.Exited: // the plugin judges an exit status
		return program.Result{}, fault.Of(runErr)
	}
	message := strings.ToValidUTF8(answer.Message[max(0, len(answer.Message)-maxMessage):], "")
	result := program.Result{State: program.Answered, Exit: answer.Exit, Output: answer.Output, Message: message}
	// A pipe has the status of its last command, so only the message shows that an earlier one is missing.
	lacksCommand := answer.Exit == exitNotFound || commandNotFound().MatchString(message)
	if lacksCommand && answer.Output == "" {
		result.State = program.Missing
	}
	return result, nil
}

// Changer implements program.Changer for this machine.
type Changer struct{}

// Change runs a command without confinement. Of a command with a secret, it returns no output but
// the standard error of a failure.
func (Changer) Change(ctx context.Context, c program.Command, hide func(string) string) (string, error) {
	var messages strings.Builder // whole, so that no secret is cut before it is hidden
	q := tool.Query{Argv: c.Argv, Timeout: changeTime, Stdin: strings.NewReader(c.Input), Messages: &messages}
	q.Env = append(tool.Env(), c.Env...)
	answer, err := q.Run(ctx)
	if err != nil && tool.FailureOf(err) != tool.Exited {
		return "", fault.Of(err)
	}

	if len(c.Secrets) > 0 { // hide cannot recognize every part of a secret that a program may quote
		if err == nil {
			return "(withheld, because the change has a secret)", nil
		}
		answer.Output = ""
	}

	printed := strings.TrimSpace(hide(strings.TrimSpace(messages.String()) + "\n" + answer.Output))
	printed = strings.ToValidUTF8(printed[:min(len(printed), maxMessage)], "?")
	if err != nil {
		return "", fault.New(fault.Failed, "%w: %s", err, printed)
	}
	return printed, nil
}
