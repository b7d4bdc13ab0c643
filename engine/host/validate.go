package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/secret"
)

// PathChange is one path as it will be.
type PathChange struct {
	Path string
	// From is the path of a new file that waits to take this place. If it is set, the fields below are not used.
	From string
	// Kind is file, directory or symlink, as package fsys names them. It is empty if nothing will be at the path.
	Kind string
	// Content is the content of a file, Target the target of a symlink.
	Content []byte
	Target  string
	Mode    uint32
	UID     uint32
	GID     uint32
}

// Preview runs commands on a copy of the host on which changes have already been made. It returns an outcome for each
// command. The error wraps ErrNoPreview if the host does not allow such a copy.
type Preview func(ctx context.Context, changes []PathChange, commands []CommandSpec) ([]CommandOutcome, error)

// ErrNoPreview means that this process may not give a command its own view of the file system. That is so for users
// other than root, and in many containers.
var ErrNoPreview = errors.New("this machine does not let gyrum run a command on a copy of its files")

// validateTime is how long a validator may take.
const validateTime = time.Minute

// Validation runs validators: the commands that check new files before these take their places.
type Validation struct {
	Preview Preview
	// Env is the environment of the commands.
	Env []string
}

// Refusal is what a validator has against new files.
type Refusal struct {
	// Resource is the id of the resource that declares the validator.
	Resource string
	Text     string
	// Missing reports that the validator needs a program that is not installed.
	Missing bool

	// reading is set if the refusal comes from the test of a service, which no resource declares.
	reading *reading
}

// validate runs the validators that concern the changes, on a copy of the host with the changes in place. The error wraps
// ErrNoPreview if no copy can be made.
func (r *Reader) validate(ctx context.Context, changes []PathChange, v Validation) ([]Refusal, error) {
	changed := map[string]bool{}
	for _, c := range changes {
		changed[path.Clean(c.Path)] = true
	}
	return r.validatePaths(ctx, changed, changes, v)
}

// validatePaths runs the validators that concern some paths. changes are those that have not happened yet.
func (r *Reader) validatePaths(ctx context.Context, changed map[string]bool, changes []PathChange, v Validation) ([]Refusal, error) {
	var resources []string
	var commands []CommandSpec
	for _, res := range r.ordered {
		argv, err := validatorOf(res)
		if err != nil {
			return nil, err
		}
		if argv != nil && r.dependsOn(res, changed) {
			resources = append(resources, res.ID)
			commands = append(commands, CommandSpec{Argv: argv, Env: v.Env, Dir: "/", Timeout: validateTime, Unit: r.unitOfValidator(res)})
		}
	}
	if len(commands) == 0 {
		return nil, nil
	}
	known := r.knowSecrets(ctx)
	outcomes, err := v.Preview(ctx, changes, commands)
	if err != nil {
		return nil, err
	}
	var refusals []Refusal
	for i, o := range outcomes {
		if wrong := commandFault(o, validateTime); wrong != nil {
			refusals = append(refusals, Refusal{Resource: resources[i], Text: refusalText(known, o, wrong), Missing: o.Exit == 126 || o.Exit == 127})
		}
	}
	return refusals, nil
}

// unitOfValidator returns the unit that a resource's validator is for: the resource itself, or the only unit that has it as an input.
func (r *Reader) unitOfValidator(res *drift.Resource) (unit string) {
	if kind, name := res.Owned(); kind == drift.Unit {
		return name
	}
	paths := map[string]bool{pathOf(res): true}
	for _, other := range r.ordered {
		if !other.Traits().OwnsA(drift.Unit) || !r.dependsOn(other, paths) {
			continue
		}
		if unit != "" {
			return ""
		}
		unit = r.unitOfValidator(other)
	}
	return unit
}

// concerns reports whether the validator of a refusal checks a change.
func (w *Writer) concerns(r Refusal, c *change) bool {
	if r.reading != nil {
		return c.err == nil && r.reading.paths[path.Clean(c.Target)]
	}
	return c.err == nil && w.r.dependsOn(w.r.resources[r.Resource], map[string]bool{path.Clean(c.Target): true})
}

// validatorOf returns the command in a resource's field validate, and nil if it has none.
func validatorOf(res *drift.Resource) ([]string, error) {
	raw := res.Field("validate")
	if raw == nil {
		return nil, nil
	}
	argv, err := commandLine(raw)
	if err != nil {
		return nil, misusef("%s: validate: %w", res.ID, err)
	}
	return argv, nil
}

// dependsOn reports whether a resource is at one of the paths, or is a unit that lists one of them as input.
func (r *Reader) dependsOn(res *drift.Resource, paths map[string]bool) bool {
	if p := pathOf(res); p != "" {
		return paths[p]
	}
	query, err := r.unitQuery(res)
	if err != nil || !res.Traits().OwnsA(drift.Unit) {
		return false
	}
	return paths[query.UnitFile] || slices.ContainsFunc(query.Inputs, func(in UnitInput) bool { return paths[in.Path] })
}

// commandLine returns the program and its arguments. raw is a string for the shell, or a list.
func commandLine(raw json.RawMessage) ([]string, error) {
	var script string
	if json.Unmarshal(raw, &script) == nil {
		return []string{"/bin/sh", "-c", script}, nil
	}
	var argv []string
	if err := json.Unmarshal(raw, &argv); err != nil || len(argv) == 0 {
		return nil, errors.New("it is neither a string nor a list")
	}
	return argv, nil
}

// refusalText returns the last lines that a validator printed, or how it ended if it printed nothing.
func refusalText(known *secret.Known, o CommandOutcome, wrong error) string {
	const most = 5
	for _, printed := range []CommandOutput{o.Stderr, o.Stdout} {
		if text := strings.TrimSpace(known.HideParts(printed.Head, printed.Tail)); text != "" {
			lines := strings.Split(text, "\n")
			return strings.Join(lines[max(0, len(lines)-most):], "\n")
		}
	}
	return fmt.Sprint(wrong)
}

// validateFiles validates the changes of a group before the new files take their places. The folders of the group exist
// already. If a validator refuses, validateFiles returns the first change that concerns it.
func (w *Writer) validateFiles(ctx context.Context, changes []*change) (refused *change, err error) {
	var paths []PathChange
	for _, c := range changes {
		switch {
		case c.err != nil || c.file.when == atOnce || c.file.with != nil || c.file.restores:
		case c.file.staged != nil:
			paths = append(paths, PathChange{Path: c.Target, From: c.file.staged.Waiting()})
		case c.file.content:
			paths = append(paths, PathChange{Path: c.Target}) // it will be removed
		}
	}
	refusals, err := w.r.validate(ctx, paths, w.cfg.Validation)
	if errors.Is(err, ErrNoPreview) {
		for _, res := range w.r.ordered {
			if argv, _ := validatorOf(res); argv == nil {
				continue
			}
			for _, c := range changes {
				if w.concerns(Refusal{Resource: res.ID}, c) {
					c.note = "not validated: " + err.Error()
				}
			}
		}
		return nil, nil
	}
	if err != nil {
		return changes[0], err
	}
	if len(refusals) == 0 {
		return w.testReaders(ctx, changes, paths)
	}
	return w.refuseOrPostpone(ctx, changes, refusals)
}

// refuseOrPostpone returns the change that a refusal stops, unless a later action of the plan may answer every refusal.
func (w *Writer) refuseOrPostpone(ctx context.Context, changes []*change, refusals []Refusal) (refused *change, err error) {
	later, _ := ctx.Value(postponedKey{}).(*Postponed)
	first := later.standing(refusals)
	if first == nil {
		return changes[0], later.add(w, changes, refusals)
	}
	for _, c := range changes {
		if refused == nil && w.concerns(*first, c) {
			refused = c
		}
	}
	return refused, fault.New(fault.Invalid, "not changed: %s", first.message())
}

func (r Refusal) message() string {
	if r.reading != nil {
		return r.Text
	}
	return r.Resource + " refused the new files: " + r.Text
}
