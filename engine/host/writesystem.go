package host

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"time"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/host/fault"
)

var systemEffects = []Capability{
	{
		Name: "command_run", Side: Write, Keys: []string{"id"}, Handler: do((*Writer).commandRun),
		Doc: "runs the resource's command and returns its record; after a failure the record is the error's detail",
	},
	{
		Name: "package_install", Side: Write, Keys: []string{"name"}, Requires: declaredPresent, Handler: joint((*Writer).packageInstall),
		Doc: "installs a package and returns what changed. With a version it installs exactly that one; " +
			"only with downgrade may it replace a newer one",
	},
	{
		Name: "package_remove", Side: Write, Keys: []string{"name"}, Requires: declaredAbsent, Handler: joint((*Writer).packageRemove),
		Doc: "removes a package, keeps its configuration files, and returns what changed",
	},
	{
		Name: "unit_disable", Side: Write, Keys: []string{"name"},
		Requires: Requirement{Field: "enabled", Value: "false", Explicit: true}, Handler: joint(unitEffect("unit_disable")),
		Doc: "keeps systemd from starting a unit at boot",
	},
	{
		Name: "unit_enable", Side: Write, Keys: []string{"name"},
		Requires: Requirement{Field: "enabled", Value: "true", Explicit: true}, Handler: joint(unitEffect("unit_enable")),
		Doc: "makes systemd start a unit at boot",
	},
	{
		Name: "unit_mask", Side: Write, Param: "mask", Keys: []string{"name"},
		Requires: Requirement{Field: "masked", Value: "true", Explicit: true}, Handler: joint(unitEffect("unit_mask")),
		Doc: "makes it impossible to start a unit",
	},
	{
		Name: "unit_refresh", Side: Write, Param: "reload", Keys: []string{"name"},
		Requires: Requirement{Field: "state", Value: `"started"`, Explicit: true, Or: "reload_on"},
		Handler:  joint(unitEffect("unit_refresh")),
		Doc:      "makes a running unit read its configuration again, as systemctl reload does, and checks that it keeps running",
	},
	{
		Name: "unit_reload", Side: Write, Keys: []string{"name"}, Handler: joint(unitEffect(DaemonReload)),
		Doc: "makes systemd read its unit files again",
	},
	{
		Name: "unit_restart", Side: Write, Keys: []string{"name"},
		Requires: Requirement{Field: "state", Value: `"started"`, Explicit: true, Or: "restart_on"},
		Handler:  joint(unitEffect("unit_restart")),
		Doc:      "restarts a unit and checks that it keeps running",
	},
	{
		Name: "unit_start", Side: Write, Keys: []string{"name"},
		Requires: Requirement{Field: "state", Value: `"started"`, Explicit: true}, Handler: joint(unitEffect("unit_start")),
		Doc: "starts a unit and checks that it keeps running",
	},
	{
		Name: "unit_stop", Side: Write, Keys: []string{"name"},
		Requires: Requirement{Field: "state", Value: `"stopped"`, Explicit: true}, Handler: joint(unitEffect("unit_stop")),
		Doc: "stops a unit",
	},
	{
		Name: "unit_unmask", Side: Write, Param: "mask", Keys: []string{"name"},
		Requires: Requirement{Field: "masked", Value: "false", Explicit: true}, Handler: joint(unitEffect("unit_unmask")),
		Doc: "makes it possible again to start a unit",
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
	spec.Secrets = w.r.knowSecrets(ctx)
	run, _, err := w.r.presentRun(ctx, res) // from before the run: what changes meanwhile makes it due again
	if err != nil {
		return nil, err
	}
	var reply commandReply
	e := Effect{Resource: q.ID, Name: "command_run", Target: q.ID}
	err = w.effect(e, func() error {
		defer w.r.Forget() // packages and commands can change accounts, units and other packages
		err := w.watchUnitFiles(ctx, e, func() (err error) {
			reply.CommandOutcome, err = w.cfg.Commands.Run(ctx, spec)
			return err
		})
		if err != nil {
			return err
		}
		reply.Error = commandFault(reply.CommandOutcome, spec.Timeout)
		if reply.Error != nil {
			return reply.Error
		}
		return w.rememberRun(q.ID, run)
	})
	if err != nil && (reply.Error == nil || !errors.Is(err, error(reply.Error))) {
		return nil, err
	}
	return canonical.Marshal(reply)
}

// commandFault returns the fault for a command that did not succeed, and nil for one that did.
func commandFault(o CommandOutcome, timeout time.Duration) *fault.Error {
	switch {
	case o.TimedOut:
		return fault.New(fault.Timeout, "did not end within %s and was ended", timeout)
	case o.Signal != "":
		return fault.New(fault.Failed, "was ended by %s", o.Signal)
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
		d.Env = maps.Clone(d.Env)
		if d.Env == nil {
			d.Env = map[string]string{}
		}
		d.Env["HOME"] = home
	}
	spec := CommandSpec{Dir: d.Cwd, Env: w.cfg.CommandEnv(d.Env), User: user}
	if spec.Dir == "" {
		spec.Dir = "/"
	}
	if err := w.r.tree.CheckFence(spec.Dir); err != nil {
		return CommandSpec{}, err
	}
	if spec.Argv, err = commandLine(d.Run); err != nil {
		return CommandSpec{}, misusef("%s: run: %w", res.ID, err)
	}
	if spec.Timeout, err = time.ParseDuration(d.Timeout); err != nil {
		return CommandSpec{}, misusef("%s: timeout: %w", res.ID, err)
	}
	return spec, nil
}
