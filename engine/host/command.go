package host

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"path"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/secret"
	"gyrum.ai/internal/util/canonical"
)

// Commands runs commands. It belongs to the write side: a check never runs a declared command.
type Commands interface {
	// Run runs one command until it ends. At the timeout, Run ends the whole process group. The error means that the
	// command could not be started; the outcome describes how it ended.
	Run(ctx context.Context, spec CommandSpec) (CommandOutcome, error)
}

// CommandSpec is a command as a resource declares it.
type CommandSpec struct {
	// Argv is the program and its arguments. A run string becomes {"/bin/sh", "-c", run}.
	Argv []string
	// Env is the whole environment: KEY=value, sorted.
	Env []string
	// Dir is the working directory.
	Dir     string
	Timeout time.Duration
	// User runs the command. It is nil for the user who runs gyrum.
	User *CommandUser
	// Unit is the systemd unit whose directories and variables a Preview gives the command. It may be empty.
	Unit string
	// AsUnitUser makes a Preview run the command as the unit's user.
	AsUnitUser bool `json:",omitempty"`
	// MayOpenAll lets that user open every file, as root may.
	MayOpenAll bool `json:",omitempty"`
	// OwnAddresses makes a Preview offer only the addresses on which a program of the host could listen. It implies LikeHost.
	OwnAddresses bool `json:",omitempty"`
	// LikeHost makes a Preview copy the host's interfaces, addresses and ipsets. Without it, the network is as empty as at a boot.
	LikeHost bool `json:",omitempty"`
	// WholeStdout puts all of the standard output into the Head of its record.
	WholeStdout bool
	// Key identifies a declared command on this machine, so that a later apply can find
	// its process.
	Key string `json:"-"`
	// Secrets are hidden in the record of the output. It may be nil.
	Secrets *secret.Known `json:"-"`
}

// CommandUser is a user with the groups of a login.
type CommandUser struct {
	UID, GID uint32
	Groups   []uint32
}

// CommandOutcome describes how a command ended.
type CommandOutcome struct {
	// Exit is the exit status; with a Signal it is 128 plus the number, as a shell has it.
	Exit int `json:"exit"`
	// Signal is the name of the signal that ended it, such as SIGKILL.
	Signal     string        `json:"signal,omitempty"`
	TimedOut   bool          `json:"timed_out,omitempty"`
	Stdout     CommandOutput `json:"stdout"`
	Stderr     CommandOutput `json:"stderr"`
	DurationMS int64         `json:"duration_ms"`
}

// CommandOutput is the bounded record of one stream.
type CommandOutput struct {
	// Head and Tail are UTF-8 (package canonical's Text); Tail is empty if Head has everything.
	Head string `json:"head"`
	Tail string `json:"tail"`
	// Bytes counts all that was written.
	Bytes int64 `json:"bytes"`
}

var commandCapabilities = []Capability{
	{
		Name: "command_run", Side: Write, Keys: []string{"id"}, Handler: do((*Writer).commandRun),
		Doc: "runs the resource's command and returns its record; after a failure the record is the error's detail",
	},
}

// commandReply is the outcome of a command, with an error if the command failed.
type commandReply struct {
	CommandOutcome
	Error *fault.Error `json:"error,omitempty"`
}

func (w *Writer) commandRun(ctx context.Context, q idRequest) (json.RawMessage, error) {
	res, err := w.r.resource(q.ID)
	if err != nil {
		return nil, err
	}
	spec, err := w.commandSpec(res)
	if err != nil {
		return nil, err
	}
	spec.Key = w.r.cfg.StateDir + " " + res.ID
	if err := w.refuseSecondRun(spec.Key); err != nil {
		return nil, err
	}
	spec.Secrets = w.r.knowSecrets(ctx)
	run, _, err := w.r.presentRun(ctx, res) // from before the run: what changes meanwhile makes it due again
	if err != nil {
		return nil, err
	}
	if err := w.logRun(q.ID); err != nil {
		return nil, err
	}
	var reply commandReply
	e := Effect{Resource: q.ID, Name: "command_run", Target: q.ID}
	err = w.effect(e, func() error {
		defer w.r.Forget() // packages and commands can change accounts, units and other packages
		if err := w.markUnfinished(res, true); err != nil {
			return err
		}
		err := w.watchUnitFiles(ctx, e, func() (err error) {
			reply.CommandOutcome, err = w.cfg.Commands.Run(ctx, spec)
			return err
		})
		if err == nil {
			if reply.Error = commandFault(reply.CommandOutcome, spec.Timeout); reply.Error != nil {
				err = reply.Error
			}
		}
		if w.r.CloseFolders(); err != nil {
			return cmp.Or(err, w.markUnfinished(res, !w.r.dueByPath(res))) // if it is still due, its path misleads nobody
		}
		if err := w.flushOutput(res, spec.Dir); err != nil {
			return err
		}
		if err := w.logRun(q.ID); err != nil {
			return err
		}
		return cmp.Or(w.rememberRun(q.ID, run), w.markUnfinished(res, false))
	})
	if err != nil && (reply.Error == nil || !errors.Is(err, error(reply.Error))) {
		return nil, err
	}
	return canonical.Marshal(reply)
}

// survivorFinder is the part of Commands that a machine with processes has.
type survivorFinder interface {
	Survivor(key string) (pid int)
}

// refuseSecondRun returns an error if a command has outlived the apply that started it,
// and still runs.
func (w *Writer) refuseSecondRun(key string) error {
	processes, ok := w.cfg.Commands.(survivorFinder)
	if !ok {
		return nil
	}
	pid := processes.Survivor(key)
	if pid == 0 {
		return nil
	}
	return fault.New(fault.Failed,
		"it was not started, because it still runs from an interrupted apply, as process %d; "+
			"wait for that, or end it with kill -- -%d, and apply again", pid, pid)
}

// flusher is the part of Commands that a machine with disks has.
type flusher interface {
	FlushFileSystems(paths []string) error
}

// flushOutput makes what a command has written durable. Otherwise, a power cut could leave the record of its success with empty files.
func (w *Writer) flushOutput(res *drift.Resource, cwd string) error {
	disks, ok := w.cfg.Commands.(flusher)
	if !ok {
		return nil
	}
	dirs := []string{cwd}
	for _, field := range []string{"creates", "removes"} {
		if named := res.Text(field); named != "" {
			dirs = append(dirs, path.Dir(named))
		}
	}
	if err := disks.FlushFileSystems(dirs); err != nil {
		return fault.New(fault.Failed, "the command succeeded, but its output may not be on the disk, so it stays due: %w", err)
	}
	return nil
}

// commandFault returns the fault for a command that did not succeed, and nil for one that did.
func commandFault(o CommandOutcome, timeout time.Duration) *fault.Error {
	switch {
	case o.TimedOut:
		return fault.New(fault.Timeout, "timed out after %s and was killed", timeout)
	case o.Signal != "":
		return fault.New(fault.Failed, "was killed by %s", o.Signal)
	case o.Exit == 127:
		return fault.New(fault.Failed, "exit status 127: a command was not found")
	case o.Exit == 126:
		return fault.New(fault.Failed, "exit status 126: a command could not be executed")
	case o.Exit != 0:
		return fault.New(fault.Failed, "exit status %d", o.Exit)
	}
	return nil
}

// commandUser looks up the user who runs a command, with its home folder.
func (w *Writer) commandUser(name string) (user *CommandUser, home string, err error) {
	if name == "" {
		return nil, "", nil
	}
	e, err := w.r.cfg.Accounts.UserEntry(name)
	if err == nil && !e.Exists {
		err = fault.New(fault.Invalid, "the user %s does not exist", name)
	}
	if err != nil {
		return nil, "", err
	}
	user = &CommandUser{UID: e.UID, GID: e.GID, Groups: []uint32{}}
	for _, group := range e.Groups {
		gid, exists, err := w.r.cfg.Accounts.Group(group)
		if err != nil {
			return nil, "", err
		}
		if exists {
			user.Groups = append(user.Groups, gid)
		}
	}
	return user, e.Home, nil
}

// commandSpec returns the command that a resource declares.
func (w *Writer) commandSpec(res *drift.Resource) (CommandSpec, error) {
	var d struct {
		Run     json.RawMessage   `json:"run"`
		Timeout string            `json:"timeout"`
		Env     map[string]string `json:"env"`
		Cwd     string            `json:"cwd"`
		User    string            `json:"user"`
	}
	if err := declaredOf(res, &d); err != nil {
		return CommandSpec{}, err
	}
	user, home, err := w.commandUser(d.User)
	if err != nil {
		return CommandSpec{}, err
	}
	if _, given := d.Env["HOME"]; user != nil && !given {
		if d.Env == nil {
			d.Env = map[string]string{}
		}
		d.Env["HOME"] = home
	}
	spec := CommandSpec{Dir: cmp.Or(d.Cwd, "/"), Env: w.cfg.CommandEnv(d.Env), User: user}
	if err := w.r.tree.CheckFence(spec.Dir); err != nil {
		return CommandSpec{}, err
	}
	if spec.Argv, err = declares.CommandLine(d.Run); err != nil {
		return CommandSpec{}, misusef("%s: run: %w", res.ID, err)
	}
	if spec.Timeout, err = time.ParseDuration(d.Timeout); err != nil {
		return CommandSpec{}, misusef("%s: timeout: %w", res.ID, err)
	}
	return spec, nil
}
