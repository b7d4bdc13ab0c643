// Package tool runs the programs of a host, and quotes words for them. A query returns the program's answer or an error that says what
// failed, so that a failure never looks like an empty answer.
package tool

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"
)

const (
	// maxMessage is how many bytes of a program's messages are kept. It has room for apt's account of a conflict.
	maxMessage = 16000
	// maxQuoted is how many of them an error quotes.
	maxQuoted = 2000
)

// Query is a program whose result gyrum needs. It may also be one that changes the host.
type Query struct {
	// Argv is the program and its arguments.
	Argv []string
	// Name stands for the program in errors. The default is Argv[0].
	Name string
	// Env is the whole environment. The default is that of Env.
	Env []string
	// Timeout is when the program is ended; zero means never.
	Timeout time.Duration
	// Stdin is the input; nil is none.
	Stdin io.Reader
	// Answers are the exit statuses besides 0 that are answers and not failures.
	Answers []int
	// Limit is how many bytes of output the answer may have; zero means any number.
	Limit int
	// Merged counts the standard output among the messages, for a program that explains itself there.
	Merged bool
	// Messages receives all messages in place of the answer and the error, for those that must be read whole or kept secret.
	Messages io.Writer
	// Thread is as Spec.Thread.
	Thread Thread
}

// Answer is what a program has said. After an error it has what there was, and is no answer.
type Answer struct {
	// Output is the standard output.
	Output string
	// Message is the end of the standard error, without blank space around it.
	Message string
	// Exit is as End.Exit.
	Exit int
}

// Run runs the program. The error is an *Error.
func (q Query) Run(ctx context.Context) (Answer, error) {
	output := head{limit: q.Limit}
	var messages tail
	spec := Spec{Argv: q.Argv, Env: q.Env, Timeout: q.Timeout, Stdin: q.Stdin, Stdout: &output, Stderr: &messages}
	spec.Thread = q.Thread
	if q.Env == nil {
		spec.Env = Env()
	}
	if q.Messages != nil {
		spec.Stderr = q.Messages
	}
	if q.Merged {
		spec.Stdout = spec.Stderr
	}
	end, err := Run(ctx, spec)
	if err != nil {
		return Answer{}, err
	}

	answer := Answer{Output: output.kept.String(), Message: messages.last(maxMessage), Exit: end.Exit}
	name := cmp.Or(q.Name, q.Argv[0])
	isAnswer := end.Exit == 0 || slices.Contains(q.Answers, end.Exit)
	switch {
	case end.TimedOut && errors.Is(ctx.Err(), context.Canceled):
		return answer, newError(Interrupted, context.Canceled, "%s was interrupted", name)
	case end.TimedOut && ctx.Err() != nil:
		return answer, newError(TimedOut, context.DeadlineExceeded, "%s timed out", name)
	case end.TimedOut:
		return answer, newError(TimedOut, context.DeadlineExceeded, "%s timed out after %s", name, q.Timeout)
	case end.Signal != "":
		return answer, newError(Killed, nil, "%s was killed by %s", name, end.Signal)
	case output.isCut:
		return answer, newError(Truncated, nil, "%s printed more than %d bytes", name, q.Limit)
	case !isAnswer && answer.Message == "":
		return answer, newError(Exited, nil, "%s exited with status %d", name, end.Exit)
	case !isAnswer:
		return answer, newError(Exited, nil, "%s exited with status %d: %s", name, end.Exit, messages.last(maxQuoted))
	}
	return answer, nil
}

// Output returns what a program prints, without blank space around it. Every exit status but 0 is an error.
func Output(ctx context.Context, timeout time.Duration, argv ...string) (string, error) {
	answer, err := Query{Argv: argv, Timeout: timeout}.Run(ctx)
	return strings.TrimSpace(answer.Output), err
}

// head keeps what fits its limit. It accepts the rest, so that the program can end.
type head struct {
	kept  strings.Builder
	limit int
	isCut bool
}

func (h *head) Write(p []byte) (int, error) {
	if h.limit > 0 && h.kept.Len()+len(p) > h.limit {
		h.isCut = true
	}
	if h.isCut {
		return len(p), nil
	}
	return h.kept.Write(p)
}

// tail keeps at least the last maxMessage bytes.
type tail struct{ kept []byte }

func (t *tail) Write(p []byte) (int, error) {
	t.kept = append(t.kept, p...)
	if len(t.kept) > 2*maxMessage {
		t.kept = slices.Delete(t.kept, 0, len(t.kept)-maxMessage)
	}
	return len(p), nil
}

// last returns the last n bytes as valid UTF-8, without blank space around them.
func (t *tail) last(n int) string {
	end := string(t.kept[max(0, len(t.kept)-n):])
	return strings.TrimSpace(strings.ToValidUTF8(end, "?"))
}
