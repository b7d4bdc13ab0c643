package host

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/mount"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/util/canonical"
)

var runCapabilities = []Capability{
	{
		Name: "command_inputs", Side: Read, Keys: []string{"id"}, DependsOn: []string{"run_on", "run", "env", "cwd", "user"}, Handler: ask(byID((*Reader).commandInputs)),
		Doc: "lists what has changed since a command last succeeded: the resources in its run_on, and the command itself",
	},
}

// successfulRun is what the last successful run of a command with run_on worked with. A run that was interrupted or failed is not
// recorded, so the command is due again.
type successfulRun struct {
	// Command is the digest of the command itself. Inputs are those of the resources in run_on, by their ids.
	Command string            `json:"command"`
	Inputs  map[string]string `json:"inputs"`
	// Changes has InputChange.At of the inputs that an apply had changed.
	Changes map[string]string `json:"changes,omitempty"`
}

// commandInputsReply compares a command with its last successful run.
type commandInputsReply struct {
	// HasRun reports whether it has succeeded before.
	HasRun bool `json:"has_run"`
	// Changed are the ids of the resources that have changed since, and that of the command if it is another one now.
	Changed []string `json:"changed,omitempty"`
}

func (r *Reader) commandInputs(ctx context.Context, res *drift.Resource) (commandInputsReply, error) {
	runs, err := r.successfulRuns()
	if err != nil {
		return commandInputsReply{}, err
	}
	was, ok := runs[res.ID]
	if !ok {
		return commandInputsReply{}, nil
	}
	now, others, err := r.presentRun(ctx, res)
	if err != nil {
		return commandInputsReply{}, err
	}
	reply := commandInputsReply{HasRun: true}
	for _, id := range slices.Sorted(maps.Keys(now.Inputs)) {
		rewritten := now.Changes[id] != "" && now.Changes[id] != was.Changes[id]
		if rewritten || was.Inputs[id] != now.Inputs[id] && (others[id] == "" || was.Inputs[id] != others[id]) {
			reply.Changed = append(reply.Changed, id)
		}
	}
	if was.Command != now.Command && was.Command != others[res.ID] {
		reply.Changed = append(reply.Changed, res.ID)
	}
	return reply, nil
}

// successfulRuns reads state.Commands.
func (r *Reader) successfulRuns() (map[string]successfulRun, error) {
	runs := map[string]successfulRun{}
	_, err := state.Commands.Read(r.own, r.cfg.StateDir, &runs)
	return runs, err
}

// presentRun returns what a run of the command would work with now. others has the digests in their other form, as in InputFact.
func (r *Reader) presentRun(ctx context.Context, res *drift.Resource) (now successfulRun, others map[string]string, err error) {
	var d struct {
		RunOn []string `json:"run_on"`
		// The fields of the command itself.
		Run  json.RawMessage `json:"run"`
		Env  json.RawMessage `json:"env"`
		Cwd  string          `json:"cwd"`
		User string          `json:"user"`
	}
	if err := declaredOf(res, &d); err != nil {
		return now, nil, err
	}
	inputs, err := r.namedInputs(res, d.RunOn)
	if err != nil {
		return now, nil, err
	}

	// Hosts have stored both digests: 0.11.0 writes null for a missing env if Go 1.27 has built it.
	digest := func(env string) string {
		return canonical.Digest(fmt.Appendf(nil, "%s\n%s\n%q\n%q", string(d.Run), env, d.Cwd, d.User))
	}
	now = successfulRun{Command: digest(string(d.Env)), Inputs: map[string]string{}, Changes: map[string]string{}}
	others = map[string]string{res.ID: digest(cmp.Or(string(d.Env), "null"))}
	note := func(id string, c InputChange) {
		if c.At != 0 {
			now.Changes[id] = fmt.Sprint(c.At) // canonical JSON has no 64-bit integers
		}
	}
	if d.RunOn == nil {
		now.Inputs = nil
	}
	for _, in := range inputs {
		if in.Package == "" && in.Path == "" {
			note(in.ID, in.Change)
			now.Inputs[in.ID] = "command"
			continue
		}
		if in.Package != "" {
			p, err := r.cfg.Packages.Package(ctx, in.Package)
			if err != nil {
				return now, nil, err
			}
			note(in.ID, in.Change)
			if now.Inputs[in.ID] = "absent"; p.Installed {
				now.Inputs[in.ID] = p.Version
			}
			continue
		}
		fact, err := r.InspectInput(in.Path)
		note(in.ID, fact.Change)
		note(in.ID, in.Change)
		switch {
		case err != nil:
			return now, nil, err
		case !fact.Exists:
			now.Inputs[in.ID] = "absent"
		case fact.Digest == "": // too large, or private while there is no key
			now.Inputs[in.ID] = fmt.Sprintf("changed at %d", fact.MTime)
		case r.isUnmounted(in): // a later mount makes the command due, but an unmount does not
			now.Inputs[in.ID], others[in.ID] = "unmounted "+fact.Digest, fact.Digest
		default:
			now.Inputs[in.ID], others[in.ID] = fact.Digest, fact.Other
		}
	}
	return now, others, nil
}

// isUnmounted reports whether an input with a path is a mount at which nothing is mounted.
func (r *Reader) isUnmounted(in UnitInput) bool {
	if mount.UnitOfInput(in.ID) == "" {
		return false
	}
	table, err := liveReader{r}.MountTable()
	if err != nil {
		return false // the mount's own resource reports that
	}
	mounts, err := mounttab.ParseInfo(table)
	at := r.realPath(in.Path)
	return err == nil && !slices.ContainsFunc(mounts, func(m mounttab.Mount) bool { return m.Path == at })
}

// namedInputs returns the resources that a list such as restart_on or run_on names.
func (r *Reader) namedInputs(res *drift.Resource, ids []string) ([]UnitInput, error) {
	log, err := r.inputLog()
	if err != nil {
		return nil, err
	}
	var inputs []UnitInput
	for _, id := range ids {
		// An id is the resource's type and its natural key.
		_, key, ok := strings.Cut(id, ":")
		if !ok {
			return nil, misusef("%s names %q as an input, which is not an id", res.ID, id)
		}
		input := r.resources[id]
		if input != nil && pathOf(input) != "" {
			key = inputPath(input)
		}
		hasNoContent := mount.UnitOfInput(id) != "" || input != nil && !declares.OwnsContent(input)
		in := UnitInput{ID: id, Change: log.Changes[id]}
		switch {
		case hasNoContent && !slices.Contains(res.CoveredMounts, id): // it has only the time of its last change
		case path.IsAbs(key):
			in.Path = path.Clean(key)
		default:
			in.Package = key
		}
		inputs = append(inputs, in)
	}
	return inputs, nil
}

// rememberRun records a successful run of a command with run_on.
func (w *Writer) rememberRun(id string, run successfulRun) error {
	if run.Inputs == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	runs, err := w.r.successfulRuns()
	if err != nil {
		return err
	}
	runs[id] = run
	return state.Commands.WriteWith(w.own, w.r.cfg.StateDir, runs, canonical.Marshal)
}

// logRun records that a command runs now, which makes the resources due that name it as an input. It is called before the run, so that a
// kill loses nothing, and after it, because a unit that started meanwhile has seen only a part of the result.
func (w *Writer) logRun(id string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.consumers().any {
		return nil
	}
	if err := w.editInputLog(func(log map[string]InputChange) { log[id] = InputChange{At: w.now()} }); err != nil {
		return fmt.Errorf("recording the restarts that the command makes due: %w", err)
	}
	return nil
}
