package preview

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/record/fault"
)

// served is true after the program called Serve. Only then can Start start the program again.
var served atomic.Bool

// Copy is a process that waits to make one copy of the machine and to run commands on it.
type Copy struct {
	command *exec.Cmd
	in      io.WriteCloser
	out     io.ReadCloser
	said    process.Output
	// network is read at the start, because a confined process may not list ipsets.
	network network
}

// Run runs the commands on a copy of the machine with these changes. It returns an outcome for each command. The error
// is host.ErrNoPreview, or a fault if the copy could not be made.
func Run(ctx context.Context, changes []host.PathChange, commands []host.CommandSpec) ([]host.CommandOutcome, error) {
	c, err := Start()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Run(ctx, changes, commands)
}

// Start starts the process. A program that is about to give up its own rights calls Start before that, and Run later.
func Start() (*Copy, error) {
	if !served.Load() {
		return nil, errors.New("this program cannot preview changes: its main function must call preview.Serve first")
	}
	c := &Copy{command: exec.Command("/proc/self/exe"), network: readNetwork()}
	c.command.Args, c.command.Env, c.command.Dir, c.command.Stderr = []string{processName}, []string{}, "/", &c.said
	c.command.SysProcAttr = &syscall.SysProcAttr{
		Setsid: true,
		// The process is the first of its process namespace. When it ends, the kernel ends everything that it started.
		Cloneflags: unix.CLONE_NEWNS | unix.CLONE_NEWPID | unix.CLONE_NEWNET | unix.CLONE_NEWIPC | unix.CLONE_NEWUTS,
	}
	var err error
	if c.in, err = c.command.StdinPipe(); err != nil {
		return nil, fault.Of(err)
	}
	if c.out, err = c.command.StdoutPipe(); err != nil {
		return nil, fault.Of(err)
	}
	if err := c.command.Start(); err != nil {
		return nil, fmt.Errorf("%w: %w", host.ErrNoPreview, err)
	}
	return c, nil
}

// Close ends the process and everything that it started.
func (c *Copy) Close() {
	_ = c.command.Process.Kill()
	_ = c.command.Wait() // it was killed
}

// Run runs the commands as the function Run does. It works once.
func (c *Copy) Run(ctx context.Context, changes []host.PathChange, commands []host.CommandSpec) ([]host.CommandOutcome, error) {
	for _, change := range changes {
		if !valid(change) {
			return nil, fault.New(fault.Invalid, "a change of %q cannot be previewed", change.Path)
		}
	}
	stop := context.AfterFunc(ctx, func() { _ = c.command.Process.Kill() })
	defer stop()
	outcomes, err := c.ask(ctx, order{Changes: changes, Commands: commands, Network: c.network.seenBy(commands)})
	if err != nil {
		return nil, err
	}
	return outcomes, c.repeatWithAccounts(ctx, commands, outcomes)
}

// ask sends one order, and returns the outcomes of its commands.
func (c *Copy) ask(ctx context.Context, o order) ([]host.CommandOutcome, error) {
	var got answer
	err := json.NewEncoder(c.in).Encode(o)
	if err == nil {
		err = json.NewDecoder(c.out).Decode(&got)
	}
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case got.NotAllowed != "":
		return nil, fmt.Errorf("%w: %s", host.ErrNoPreview, got.NotAllowed)
	case got.Failed != "":
		return nil, fault.New(fault.IO, "no copy of this machine could be made: %s", got.Failed)
	case err != nil:
		return nil, fault.New(fault.IO, "the copy of this machine ended early: %w %s", err, strings.TrimSpace(c.said.End(300)))
	}
	return got.Outcomes, nil
}
