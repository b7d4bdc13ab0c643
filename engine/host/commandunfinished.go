package host

import (
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/util/canonical"
)

// unfinishedRuns lists the commands whose creates or removes path proves nothing, because their last run failed or was killed. Its file
// exists only while there is one.
type unfinishedRuns struct {
	Commands []string `json:"commands"`
}

func (r *Reader) unfinishedRuns() (runs unfinishedRuns, err error) {
	if !state.UnfinishedCommands.Exists(r.own, r.cfg.StateDir) {
		return runs, nil
	}
	_, err = state.UnfinishedCommands.Read(r.own, r.cfg.StateDir, &runs)
	if err != nil && fault.Of(err).Code == fault.PermissionDenied {
		err = nil // only root can read the record
	}
	return runs, err
}

// unfinishedAt returns the unfinished commands that have a path in creates or removes.
func (r *Reader) unfinishedAt(p string) ([]string, error) {
	runs, err := r.unfinishedRuns()
	return slices.DeleteFunc(runs.Commands, func(id string) bool {
		res := r.resources[id]
		return res == nil || res.Text("creates") != p && res.Text("removes") != p
	}), err
}

// dueByPath reports whether creates or removes asks for a command.
func (r *Reader) dueByPath(res *drift.Resource) bool {
	return slices.ContainsFunc([]string{"creates", "removes"}, func(field string) bool {
		exists, _, err := r.tree.Exists(res.Text(field))
		return res.Text(field) != "" && err == nil && exists == (field == "removes")
	})
}

// markUnfinished records whether a command with creates or removes has begun a run that has not succeeded.
func (w *Writer) markUnfinished(res *drift.Resource, unfinished bool) error {
	if res.Text("creates") == "" && res.Text("removes") == "" {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	runs, err := w.r.unfinishedRuns()
	switch {
	case err != nil || slices.Contains(runs.Commands, res.ID) == unfinished:
		return err
	case unfinished:
		runs.Commands = append(runs.Commands, res.ID)
	case len(runs.Commands) == 1:
		return state.UnfinishedCommands.Remove(w.own, w.r.cfg.StateDir)
	default:
		runs.Commands = slices.DeleteFunc(runs.Commands, func(id string) bool { return id == res.ID })
	}
	return state.UnfinishedCommands.WriteWith(w.own, w.r.cfg.StateDir, runs, canonical.Marshal)
}
