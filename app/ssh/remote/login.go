package remote

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

//go:embed start.sh
var startScript string

const (
	// needDpkg comes first, so that nobody installs sudo or types a password for a host that gyrum cannot manage.
	needDpkg = `command -v dpkg >/dev/null || { echo "the host has no dpkg; gyrum manages Debian 12 and 13 on amd64 and arm64, ` +
		`and may work on systems that are based on them, or on Ubuntu" >&2; exit 1; }; `
	// becomeRoot runs the script $1. sudo's prompt is built from the marker $2, so that an error that quotes the command lacks it.
	// sudo drops SSH_CONNECTION, so that becomes an argument.
	becomeRoot = `set -- "$@" "$SSH_CONNECTION"; [ "$(id -u)" = 0 ] && exec sh -c "$@"; ` +
		`command -v sudo >/dev/null || { echo "sudo is not installed; install it, or log in as root" >&2; exit 1; }; ` +
		`exec sudo -S -p "$2` + promptSuffix + `" -- sh -c "$@"`
	promptSuffix = "-password:"
	// maxStderr is how much of the end of standard error is kept for messages.
	maxStderr = 2048
	// sshFailed is the exit status of ssh for its own errors.
	sshFailed = 255
)

// login is a running ssh.
type login struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	// unbind keeps the login from ending with the context of its last call.
	unbind func() bool
	wait   func() error
	stdin  io.WriteCloser
	stdout io.Reader
	lines  *bufio.Reader
	marker string
	// watchdog ends the login if no data moves for the duration of patience.
	watchdog *time.Timer
	patience time.Duration
	received atomic.Int64
	// isRoot is set when sudo has finished, so that nothing later can pass for its prompt.
	isRoot atomic.Bool
	stderr stderrWatcher
	// debug is that of the Target.
	debug bool
}

// remoteCommand returns the command for the login shell. It contains nothing from the catalog.
func (c *Client) remoteCommand(marker string) string {
	var script []string
	for line := range strings.Lines(startScript) {
		if !strings.HasPrefix(line, "#") {
			script = append(script, strings.TrimSpace(line))
		}
	}
	return fmt.Sprintf("exec sh -c '%s' sh '%s' %s %s %s", needDpkg+becomeRoot, strings.Join(script, " "), marker, c.ProgramDir, c.StateDir)
}

func (c *Client) startLogin(ctx context.Context, t *Target, patience time.Duration, options ...string) (*login, error) {
	l := &login{marker: "gyrum-" + rand.Text(), patience: patience, debug: t.debug}
	l.ctx, l.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	l.bind(ctx)
	l.stderr = stderrWatcher{login: l, password: func() (string, error) { return c.password(t) }}
	logLevel := "-oLogLevel=VERBOSE" // classify needs it, whatever the user's ssh_config sets
	if l.debug {
		logLevel = "-v"
	}
	args := []string{"ssh", "-T", logLevel, "-o", "RemoteCommand=none", "-o", "ClearAllForwardings=yes"}
	args = append(args, options...)
	if c.Config != "" {
		args = append(args, "-F", c.Config)
	}
	command := c.remoteCommand
	if t.loginCommand != nil {
		command = t.loginCommand
	}
	// env finds ssh in the PATH of c.Env.
	cmd := exec.CommandContext(l.ctx, "/usr/bin/env", append(args, "--", t.Destination, command(l.marker))...)
	cmd.Env, cmd.Stderr = c.Env, &l.stderr
	if t.env != nil {
		cmd.Env = t.env
	}
	cmd.WaitDelay = time.Second // a control master or a proxy may keep the pipes open
	stdin, inErr := cmd.StdinPipe()
	stdout, outErr := cmd.StdoutPipe()
	cmd.Cancel = func() error {
		stdin.Close()
		stdout.Close()
		return cmd.Process.Signal(syscall.SIGTERM) // ssh restores the terminal
	}
	l.stdin, l.stdout, l.lines, l.wait = stdin, stdout, bufio.NewReader(l), sync.OnceValue(cmd.Wait)
	l.watchdog = time.AfterFunc(patience, func() {
		l.cancel(&SSHError{NoAnswer, fmt.Sprintf("the host does not respond (--connect-timeout %s)", c.ConnectTimeout)})
	})
	err := errors.Join(inErr, outErr)
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		l.watchdog.Stop()
		l.cancel(err)
		return nil, context.Cause(l.ctx)
	}
	context.AfterFunc(l.ctx, func() { stdout.Close() })
	return l, nil
}

// bind begins a call, which ends the login if its context ends.
func (l *login) bind(ctx context.Context) {
	l.received.Store(0)
	l.unbind = context.AfterFunc(ctx, func() { l.cancel(context.Cause(ctx)) })
}

// count ends the login if the host has sent too much.
func (l *login) count(n int) {
	if l.received.Add(int64(n)) > maxOutput {
		l.cancel(errTooLarge)
	}
}

func (l *login) Read(p []byte) (int, error) {
	if l.isRoot.Load() { // a login script that prints without end gets no more time
		l.watchdog.Reset(l.patience)
	}
	n, err := l.stdout.Read(p)
	l.count(n)
	return n, cmp.Or(err, l.ctx.Err())
}

func (l *login) Write(p []byte) (written int, err error) {
	defer l.watchdog.Stop() // until the next transfer, the host waits for the controller
	for chunk := range slices.Chunk(p, 32<<10) {
		l.watchdog.Reset(l.patience)
		n, err := l.stdin.Write(chunk)
		if written += n; err != nil {
			return written, l.explain()
		}
	}
	return written, nil
}

// marked skips output up to the marker and returns the rest of its line.
func (l *login) marked() (string, error) {
	defer l.watchdog.Stop()
	for {
		line, err := l.lines.ReadString('\n')
		if err != nil {
			return "", l.explain()
		}
		if _, rest, found := strings.Cut(line, l.marker+" "); found {
			l.isRoot.Store(true)
			return strings.TrimSpace(rest), nil
		}
	}
}

func (l *login) receive() (*message, error) {
	defer l.watchdog.Stop()
	line, err := l.lines.ReadBytes('\n')
	if err != nil {
		return nil, l.explain()
	}
	return parseMessage(line)
}

// close waits for ssh to end, which delivers the last input.
func (l *login) close() {
	l.stdin.Close()
	l.watchdog.Reset(5 * time.Second)
	_ = l.wait()
	l.watchdog.Stop()
	l.cancel(nil)
}

// explain returns why the login ended early.
func (l *login) explain() error {
	l.stdin.Close()
	ended := l.wait()
	if l.ctx.Err() != nil {
		return context.Cause(l.ctx)
	}
	stderr := chatter().ReplaceAllString(string(l.stderr.tail), "")
	said := strings.Join(strings.Fields(stderr), " ")
	if before, _, quotesScript := strings.Cut(said, " -c set -e;"); quotesScript {
		said = before + "'; gyrum needs sudo for all commands"
	}
	said = said[max(0, len(said)-maxStderr):]
	var exit *exec.ExitError
	switch {
	case errors.As(ended, &exit) && (exit.ExitCode() == sshFailed || !exit.Exited()):
		failed := &SSHError{NoAnswer, cmp.Or(said, "the connection was closed")}
		if !l.isRoot.Load() {
			failed.Kind = classify(stderr, l.debug)
		}
		if failed.Kind == AccountRefused { // some modules of PAM print no reason
			failed.Reason += " (sshd does this when PAM refuses an account)"
		}
		return failed
	case strings.Contains(said, "must have a tty"):
		return errors.New(`sudo requires a terminal: add "Defaults:USER !requiretty" to sudoers, or log in as root`)
	case strings.Contains(said, "No space left on device"):
		return fmt.Errorf("the host has no room for the upload; free some space, or choose another directory with --program-dir (%s)", said)
	case said == "":
		return errors.New("the login ended without a reply; check the account's shell and any forced command")
	}
	return errors.New(said)
}

// stderrWatcher keeps the end of standard error, and answers sudo's first prompt. sudo-rs wraps the prompt in other text.
type stderrWatcher struct {
	login    *login
	password func() (string, error)
	tail     []byte
	answered bool
}

func (w *stderrWatcher) Write(p []byte) (int, error) {
	w.login.count(len(p))
	w.tail = debugLines().ReplaceAll(append(w.tail, p...), nil)
	if _, after, found := bytes.Cut(w.tail, []byte(w.login.marker+promptSuffix)); found && !w.login.isRoot.Load() {
		w.tail = after
		if err := w.answer(); err != nil {
			w.login.cancel(err)
		}
	}
	w.tail = w.tail[max(0, len(w.tail)-maxStderr-len(startScript)):] // a refusal of sudo quotes the script
	return len(p), nil
}

func (w *stderrWatcher) answer() error {
	if w.answered { // more attempts could lock the account
		return errors.New("sudo rejected the password")
	}
	w.answered = true
	w.login.watchdog.Stop()
	password, err := w.password()
	if err != nil {
		return err
	}
	w.login.watchdog.Reset(promptPatience)
	_, err = io.WriteString(w.login.stdin, password+"\n")
	return err
}
