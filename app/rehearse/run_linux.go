package rehearse

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/system/initroot"
)

// argument is the only argument of the process that owns a copy or a System.
const argument = "make-rehearsal-copy"

// longest is when systemd ends a rehearsal that Run no longer watches.
const longest = 3 * time.Hour

// Missing returns in one line what this machine lacks for a rehearsal. It returns "" if it lacks nothing.
func Missing() string {
	if os.Geteuid() != 0 {
		return "only root can make a copy of the machine: run the same command with sudo"
	}
	for _, need := range [][2]string{{"/usr/bin/systemd-nspawn", "systemd-container"}, {"/lib/systemd/systemd", "systemd"}, {"/usr/bin/nsenter", "util-linux"}} {
		if _, err := os.Stat(need[0]); err != nil {
			return fmt.Sprintf("%s is missing: apt-get install %s", need[0], need[1])
		}
	}
	return ""
}

// Run makes a copy of the machine, runs the program in it, and removes the copy. It returns an error only if the copy
// could not be made.
func Run(ctx context.Context, o Options) (*Result, error) {
	s, err := launch(ctx, "a copy of this machine", o.Output, 0)
	if err != nil {
		return nil, err
	}
	r, err := s.exchange(request{Rehearse: &o, Shown: o.Output != nil})
	switch ended := s.end(); {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("the rehearsal was stopped, and its copy is removed: %w", context.Cause(ctx))
	case err != nil:
		return nil, errors.New("the copy of this machine ended early: " + strings.TrimSpace(ended))
	case r.Error != "":
		return nil, errors.New(r.Error)
	}
	return r.Result, nil
}

// launch starts the process that answers requests in Serve. what names its system in errors. stderr may be nil.
// memory is a limit in bytes, or 0 for the usual one.
func launch(ctx context.Context, what string, stderr io.Writer, memory int64) (*System, error) {
	if missing := Missing(); missing != "" {
		return nil, errors.New(missing)
	}
	cmd, err := launcher(memory)
	if err != nil {
		return nil, err
	}
	var said process.Output
	cmd.Env, cmd.Stderr = process.ToolEnv(), &said
	if stderr != nil {
		cmd.Stderr = stderr
	}
	in, inErr := cmd.StdinPipe() // the system ends when this pipe is closed, also if gyrum is killed
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("%s cannot be started: %w", what, err)
	}
	stop := context.AfterFunc(ctx, func() { in.Close() })
	return &System{ctx: ctx, requests: in, replies: json.NewDecoder(out), end: sync.OnceValue(func() string {
		stop()
		in.Close()
		return fmt.Sprint(cmd.Wait(), " ", said.End(500))
	})}, nil
}

// launcher returns the command that starts this program again, with a mount namespace of its own and a part of the cgroup
// tree. On a machine that systemd runs, a unit has both. It also limits the memory, and ends everything in it.
func launcher(memory int64) (*exec.Cmd, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	if !underSystemd() {
		cmd := exec.Command(program, argument)
		// The process is the first of its process namespace. When it ends, the kernel ends everything that it started.
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Cloneflags: unix.CLONE_NEWNS | unix.CLONE_NEWPID}
		return cmd, nil
	}
	limits := []string{"--property=MemoryMax=60%"}
	if memory > 0 { // if the machine runs short all the same, the kernel ends the copy's processes first
		limits = []string{fmt.Sprint("--property=MemoryMax=", memory), "--property=MemorySwapMax=0", "--property=OOMScoreAdjust=1000",
			"--property=OOMPolicy=kill"} // a single killed process would look like a fault of the host
	}
	arguments := []string{"--quiet", "--pipe", "--wait", "--collect", fmt.Sprintf("--unit=gyrum-rehearsal-%d.service", os.Getpid()),
		"--property=Delegate=yes", "--property=PrivateMounts=yes", "--property=KillSignal=SIGKILL", fmt.Sprintf("--property=RuntimeMaxSec=%d", int(longest.Seconds()))}
	return exec.Command("/usr/bin/systemd-run", slices.Concat(arguments, limits, []string{"--", program, argument})...), nil
}

func underSystemd() bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil && initroot.Check() == nil
}
