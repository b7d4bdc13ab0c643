package realhost

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Path is the search path of commands inside a host. The first folder has the programs under test.
const Path = "/opt/gyrum:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Timeout limits one command, and a wait for work that a host does in the background. It only ends a test that hangs: on a busy machine,
// a host gets a small share of a CPU.
const Timeout = 10 * time.Minute

// Result is the result of a command.
type Result struct {
	Stdout, Stderr string
	// Code is the exit status. It is 128 plus the signal's number if a signal ended the command, and -1 if it did not
	// run.
	Code int
}

// String returns the whole result, for error messages.
func (r Result) String() string {
	return fmt.Sprintf("exit %d\nstdout: %s\nstderr: %s", r.Code, r.Stdout, r.Stderr)
}

// enter returns the command line that runs a command inside the host, with a small environment.
func (h *Host) enter(env, command []string) []string {
	args := []string{"-t", fmt.Sprint(h.machine.leader), "-m", "-u", "-i", "-n", "-p", "-C", "--root", "--wdns=/",
		"env", "-i", "PATH=" + Path, "HOME=/root", "LANG=C.UTF-8"}
	if h.options.UserNamespace {
		args = slices.Insert(args, 0, "--user")
	}
	return slices.Concat(args, QuietGit, env, command)
}

func (h *Host) exec(ctx context.Context, stdin string, env, command []string) Result {
	limit := cmp.Or(h.timeout, Timeout)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("it ran for more than %v", limit))
	defer cancel()

	cmd := exec.CommandContext(ctx, "nsenter", h.enter(env, command)...)
	cmd.Dir = "/"
	cmd.WaitDelay = time.Second // a child left behind inside may hold the pipes open
	var stdout, stderr bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &stdout, &stderr
	r := resultOf(cmd.Run(), &stdout, &stderr)

	wasKilled := r.Code != 0 && ctx.Err() != nil
	if wasKilled {
		r.Stderr += fmt.Sprintf("\nrealhost killed the command: %v", context.Cause(ctx))
	}
	return r
}

func resultOf(err error, stdout, stderr *bytes.Buffer) Result {
	r := Result{Stdout: stdout.String(), Stderr: stderr.String()}
	var exit *exec.ExitError
	switch {
	case errors.As(err, &exit):
		r.Code = exit.ExitCode()
		if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
			r.Code = 128 + int(status.Signal())
		}
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		r.Code = -1
		r.Stderr += err.Error()
	}
	return r
}

// Allow replaces Timeout for the later commands of this host. It is for tests whose commands take minutes even on an idle machine.
func (h *Host) Allow(timeout time.Duration) { h.timeout = timeout }

// Run runs a command inside the host. The test decides what a failure means.
func (h *Host) Run(command ...string) Result {
	return h.RunWith(nil, "", command...)
}

// RunWith is Run with additional environment variables and a standard input.
func (h *Host) RunWith(env []string, stdin string, command ...string) Result {
	if adopts(command) {
		return h.adopt(env, stdin, command)
	}
	return h.exec(context.Background(), stdin, env, command)
}

// Try runs a shell script inside the host, like Run.
func (h *Host) Try(script string) Result { return h.Run("sh", "-c", script) }

// Shell runs a shell script inside the host and returns its standard output without the last newline. The test fails
// if the script fails.
func (h *Host) Shell(script string) string {
	h.t.Helper()
	RefuseIgnoredNegation(h.t, script)
	r := h.Run("sh", "-ec", script)
	if r.Code != 0 {
		h.t.Fatalf("in the host: %s\n%s", script, r)
	}
	return strings.TrimSuffix(r.Stdout, "\n")
}

// Write writes a file inside the host with mode 0644, and creates its parents.
func (h *Host) Write(path, content string) {
	h.t.Helper()
	r := h.RunWith(nil, content, "sh", "-ec", `mkdir -p "$(dirname "$1")"; cat >"$1"; chmod 644 "$1"`, "write", path)
	if r.Code != 0 {
		h.t.Fatalf("write %s in the host: %s", path, r)
	}
}

// Process is a command that runs inside the host in the background.
type Process struct {
	cmd            *exec.Cmd
	stdout, stderr bytes.Buffer
}

// Start starts a command inside the host without waiting for it.
func (h *Host) Start(command ...string) *Process {
	h.t.Helper()
	if adopts(command) {
		h.t.Fatalf("adopt with Run, which tests the new catalog: %q", command)
	}
	p := &Process{cmd: exec.Command("nsenter", h.enter(nil, command)...)}
	p.cmd.Dir = "/"
	p.cmd.Stdout, p.cmd.Stderr = &p.stdout, &p.stderr
	p.cmd.WaitDelay = time.Second
	if err := p.cmd.Start(); err != nil {
		h.t.Fatalf("start %s in the host: %v", command[0], err)
	}
	return p
}

// Wait waits until the command ends.
func (p *Process) Wait() Result { return resultOf(p.cmd.Wait(), &p.stdout, &p.stderr) }

// Signal sends a signal to the command. It waits until the command runs.
func (p *Process) Signal(sig syscall.Signal) {
	// The command is a child of nsenter, because entering a process namespace needs a fork.
	for range 100 {
		if pid := childOf(p.cmd.Process.Pid); pid != 0 {
			_ = syscall.Kill(pid, sig) // it may have ended already
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}
