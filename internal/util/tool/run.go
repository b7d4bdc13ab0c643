package tool

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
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
	User *syscall.Credential
	// Thread starts the program, which inherits its restrictions; nil for any thread.
	Thread Thread
	// Started gets the id of the process. It may be nil.
	Started func(pid int)
}

// Thread makes a call on one thread of the operating system, and waits until it has returned.
type Thread func(call func())

// End describes how a program ended.
type End struct {
	// Exit is the exit status, or 128 plus the signal's number if a signal ended the program.
	Exit int
	// Signal is the name of that signal, such as SIGKILL.
	Signal string
	// TimedOut is set if Run ended the program because of Timeout or the context.
	TimedOut bool
	Duration time.Duration
}

const (
	// outputGrace is how long Run waits for the output to be closed after the program has ended. Background children
	// may keep it open.
	outputGrace = 500 * time.Millisecond
	// killDelay is the time between SIGTERM and SIGKILL.
	killDelay = 5 * time.Second
)

// umask guards the umask of the whole process while a child is started. A child inherits the current umask, and only
// a helper program could set it in another way. Files that gyrum creates meanwhile do not depend on the umask.
var umask sync.Mutex

// Run runs the program with umask 022, without standard input and in a session of its own. The error is an *Error and
// means that the program could not be started, or that a writer lacks some of its output. Only code
// that passes the end on needs Run; a Query also judges it.
//
// When the program has ended, Run returns within half a second, even if its children still run and keep the output
// open. They are left alone. At the timeout, the whole process group gets SIGTERM, and five seconds later SIGKILL.
func Run(ctx context.Context, spec Spec) (End, error) {
	path, err := findProgram(spec)
	if err != nil {
		return End{}, err
	}
	stop := func() {}
	if spec.Timeout > 0 {
		ctx, stop = context.WithTimeout(ctx, spec.Timeout)
	}
	defer stop()
	timedOut := false
	cmd := exec.CommandContext(ctx, path)
	cmd.Args = spec.Argv
	cmd.Env = append([]string{}, spec.Env...) // nil would pass gyrum's own environment
	cmd.Dir = cmp.Or(spec.Dir, "/")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = spec.Stdin, spec.Stdout, spec.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Credential: spec.User}
	cmd.WaitDelay = outputGrace // a background child may keep the input open too
	cmd.Cancel = func() error { // is called at the timeout, and Wait waits for it
		timedOut = true
		endGroup(cmd.Process.Pid)
		return nil
	}

	var output pipes
	finish := sync.OnceValue(output.finish)
	defer finish()
	if err := output.attach(cmd); err != nil {
		return End{}, newError(System, err, "%s was not started: %v", spec.Argv[0], err)
	}

	begin := time.Now()
	umask.Lock()
	old := unix.Umask(0o022)
	if spec.Thread == nil {
		err = cmd.Start()
	} else {
		spec.Thread(func() { err = cmd.Start() })
	}
	unix.Umask(old)
	umask.Unlock()
	switch {
	case err != nil && ctx.Err() != nil:
		return End{}, newError(System, err, "%s was not started: %v", spec.Argv[0], err)
	case err != nil:
		return End{}, startError(spec, cmd.Dir, err)
	}

	if spec.Started != nil {
		spec.Started(cmd.Process.Pid)
	}
	err = cmd.Wait()
	lost := finish()
	end := End{TimedOut: timedOut, Duration: time.Since(begin)}
	if err != nil && cmd.ProcessState == nil {
		return End{}, newError(System, err, "%s: waiting for it: %v", spec.Argv[0], err)
	}
	if lost != nil {
		return End{}, newError(System, lost, "%s: a part of its output was lost: %v", spec.Argv[0], lost)
	}

	ws := cmd.ProcessState.Sys().(syscall.WaitStatus)
	end.Exit = ws.ExitStatus()
	if ws.Signaled() {
		end.Exit, end.Signal = 128+int(ws.Signal()), unix.SignalName(ws.Signal())
	}
	return end, nil
}

// endGroup sends SIGTERM to every process of the group, and SIGKILL to those that do not end.
func endGroup(group int) {
	_ = unix.Kill(-group, unix.SIGTERM)
	for deadline := time.Now().Add(killDelay); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		if errors.Is(unix.Kill(-group, 0), unix.ESRCH) {
			return
		}
	}
	_ = unix.Kill(-group, unix.SIGKILL)
}

// findProgram searches the program in the PATH of the spec, not in gyrum's own.
func findProgram(spec Spec) (string, error) {
	if len(spec.Argv) == 0 || spec.Argv[0] == "" {
		return "", newError(Invalid, nil, "no program to run")
	}
	name := spec.Argv[0]
	if strings.Contains(name, "/") {
		return name, nil
	}
	for _, dir := range pathOf(spec.Env) {
		p := dir + "/" + name
		if st, err := os.Stat(p); err == nil && st.Mode().IsRegular() && st.Mode()&0o111 != 0 {
			return p, nil
		}
	}
	return "", newError(Missing, exec.ErrNotFound, "%s: command not found", name)
}

func startError(spec Spec, dir string, err error) error {
	switch st, e := os.Stat(dir); {
	case e != nil:
		return newError(System, e, "working directory: %v", e)
	case !st.IsDir():
		return newError(Invalid, nil, "working directory: %s is not a directory", dir)
	}
	failure := System
	text := "cannot be executed"
	switch {
	case errors.Is(err, syscall.ENOENT):
		// The kernel returns the same error if the interpreter of a script is missing.
		failure, text = Missing, "command not found, or its interpreter is missing"
	case errors.Is(err, syscall.ENOEXEC):
		failure, text = Invalid, "not a program: no #! line"
	}
	return newError(failure, err, "%s: %s: %v", spec.Argv[0], text, errors.Unwrap(err))
}
