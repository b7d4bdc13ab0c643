package remote

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"gyrum.ai/internal/util/tool"
)

// Exec is a command of the user, as opposed to one of gyrum.
type Exec struct {
	Argv  []string
	Input []byte
	Sudo  bool
}

// Executed is what is known about an Exec on one host.
type Executed struct {
	// Output has standard output and standard error, in the order in which they were written.
	Output []byte
	// Exit is nil if the command has not started, or was not seen to end.
	Exit *int
}

const (
	// maxExecOutput is how much of a command's output is kept, since all hosts' is in memory at
	// once.
	maxExecOutput = 4 << 20
	// plainShell is all that the login shell sees, because no quoting suits every kind of shell.
	// sh then reads the command from its standard input. $0 is the marker.
	plainShell = `set -e; echo "$0 ready"; exec sh`
	// execScript takes the login's marker, the command and the marker of its end. The braces make
	// sh read all of it before the input is sent, and run nothing of a script that is cut short.
	// exec prefers a program to a builtin. The exit code is printed, as ssh uses 255 for itself.
	execScript = `{ exec 2>&1; echo "%s started"; (exec %s); printf '\n%%s %%d\n' %s "$?"; exit; }` + "\n"
)

var (
	errMayRun      = errors.New("the command may have run, or may still be running")
	errOutputIsCut = fmt.Errorf("only the first %d MiB of the output are kept; redirect it to a file on the host",
		maxExecOutput>>20)
)

// loginCommand returns the command for the login shell.
func (e Exec) loginCommand(marker string) string {
	if e.Sudo {
		return fmt.Sprintf("exec sh -c '%s' sh '%s' %s", becomeRoot, plainShell, marker)
	}
	return fmt.Sprintf("exec sh -c '%s' %s", plainShell, marker)
}

// Exec runs a command through a login of its own, and stores nothing on the host. After an error,
// the result has the output so far. A timeout or an interrupt ends the login, but not the command.
func (c *Client) Exec(ctx context.Context, t *Target, e Exec) (Executed, error) {
	if err := cmp.Or(CheckDestination(t.Destination), context.Cause(ctx)); err != nil {
		return Executed{}, fmt.Errorf("not started: %w", err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.Timeout, fmt.Errorf("no result within --timeout %s", c.Timeout))
	defer cancel()

	t.Progress("connecting")
	defer t.Progress("")
	t.loginCommand = e.loginCommand
	l, _, err := c.connectPastRateLimit(ctx, t)
	t.loginCommand = nil
	if err != nil {
		return Executed{}, fmt.Errorf("not started: %w", err)
	}
	defer l.close()

	t.Progress("running")
	result, err := e.run(l)
	if result.Exit == nil {
		err = fmt.Errorf("%w; %w", err, errMayRun)
	}
	return result, err
}

func (e Exec) run(l *login) (Executed, error) {
	end := "gyrum-" + rand.Text() // ps and sudo's log show the login's own marker
	if _, err := fmt.Fprintf(l, execScript, l.marker, tool.ShellWords(e.Argv), end); err != nil {
		return Executed{}, err
	}
	if _, err := l.marked(); err != nil {
		return Executed{}, err
	}

	go func() {
		_, _ = l.stdin.Write(e.Input) // the command need not read it
		l.stdin.Close()
	}()
	l.patience = math.MaxInt64 // a command may be silent
	return l.readOutput(end)
}

// readOutput reads up to the line with the exit code. It does not wait for the end of the stream,
// which a process in the background may keep open.
func (l *login) readOutput(end string) (Executed, error) {
	var output []byte
	const kept = maxExecOutput + len("\n") // execScript adds one
	for {
		line, err := l.lines.ReadSlice('\n')
		if number, isLast := bytes.CutPrefix(line, []byte(end+" ")); isLast && err == nil {
			code, err := strconv.Atoi(strings.TrimSpace(string(number)))
			switch {
			case err != nil:
				return Executed{Output: output}, errors.New("the host sent no exit code")
			case len(output) > kept:
				return Executed{output[:maxExecOutput], &code}, errOutputIsCut
			}
			return Executed{bytes.TrimSuffix(output, []byte("\n")), &code}, nil
		}

		if len(output) <= kept {
			output = append(output, line...)
		}
		l.received.Store(0) // the rest is dropped, because ending the login would break the command
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return Executed{Output: output[:min(len(output), maxExecOutput)]}, l.explain()
		}
	}
}
