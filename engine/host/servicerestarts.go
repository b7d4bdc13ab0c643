package host

import (
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/internal/services"
)

// startTimes is an optional interface of Units, for a running system.
type startTimes interface {
	// StartedAt returns when a unit last started, or zero if it is not active.
	StartedAt(ctx context.Context, unit string) (int64, error)
}

// restartsNeededFor returns the running services of which a change alters a setting that a reload does not apply, such as PostgreSQL's
// max_connections. The catalog's inputs do not matter: a declared restart ends the warning like any other.
func (w *Writer) restartsNeededFor(ctx context.Context, c *change) (all []dueLoad) {
	p := path.Clean(c.Target)
	isRemoval := c.Name == "file_remove"
	if c.file.staged == nil && !isRemoval {
		return nil
	}
	for _, s := range w.r.installedServices(ctx) {
		due := dueLoad{Path: p, Unit: s.Unit, Load: services.Restart}
		if s.StartSettings == "" || !s.config.Loads(p) || !w.r.isRunning(ctx, due) {
			continue
		}
		before, _ := w.r.tree.Read(p, drift.MaxContentSize) // a new file has no settings
		var after []byte
		if !isRemoval {
			after, _ = w.r.tree.Read(c.file.staged.Waiting(), drift.MaxContentSize)
		}
		changed := services.ChangedSettings(string(before), string(after))
		due.Setting = w.firstStartSetting(ctx, s.Service, changed)
		if due.Setting != "" {
			all = append(all, due)
		}
	}
	return all
}

// firstStartSetting returns one of the settings that the service applies only when it starts, or "".
func (w *Writer) firstStartSetting(ctx context.Context, s services.Service, settings []string) string {
	if len(settings) == 0 {
		return ""
	}
	spec := CommandSpec{Argv: []string{"/bin/sh", "-c", s.StartSettings}, Env: w.cfg.Validation.Env, Dir: "/", Timeout: validateTime, WholeStdout: true}
	outcome, err := w.cfg.Commands.Run(ctx, spec)
	if err != nil {
		return ""
	}
	for line := range strings.Lines(outcome.Stdout.Head) {
		words := strings.Fields(line)
		if len(words) > 0 && slices.Contains(settings, strings.ToLower(words[0])) {
			return words[0]
		}
	}
	return ""
}

// isRestartDue reports whether the unit has run since before the change.
func (r *Reader) isRestartDue(ctx context.Context, d dueLoad) (bool, error) {
	units, isLive := r.cfg.Units.(startTimes)
	if !isLive {
		return false, nil
	}
	started, err := units.StartedAt(ctx, d.Unit)
	return started != 0 && started < d.At, err
}

// neverCompiled returns the tables that have a source which no resource declares, and no compiled form.
func (r *Reader) neverCompiled(s installedService) (all []dueLoad) {
	disk := diskFiles{r}
	for _, t := range s.config.Tables {
		if r.byPath[t.Source] == nil && len(disk.Glob(t.Source)) > 0 && len(disk.Glob(t.Compiled)) == 0 {
			all = append(all, dueLoad{Path: t.Source, Compiled: t.Compiled, Command: strings.Join(t.Command, " ")})
		}
	}
	return all
}
