package change

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

func (r *run) cleanup(ctx context.Context) error {
	if err := r.state.Applying(); err != nil { // what the journal says about that run's resources is not final
		return exit.With(drift.ExitLocked, err)
	}
	dir, err := r.workDir()
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	result, applied, err := r.writeCleanup(ctx, dir)
	if err != nil {
		return err
	}
	r.outcome.Unmatched = result.Unmatched
	unmatched := slices.Sorted(maps.Keys(result.Unmatched))
	if len(unmatched) > 0 && r.Confirmer.Via != ViaSSH { // a controller looks at all its hosts
		return exit.Usage("--adopted %s: %s", unmatched[0], result.Unmatched[unmatched[0]])
	}

	if r.Confirmer.Via != ViaSSH || r.ConfirmPlan == "" { // otherwise the controller has shown them with the plan
		for _, id := range unmatched {
			r.Observer.Note("--adopted %s has no effect on this host: %s", id, result.Unmatched[id])
		}
		r.Observer.List("Somebody changed these, so they stay until you remove them or declare them absent:", result.Changed.Lines())
		r.Observer.List("These are in use, so they stay:", result.InUse.Lines())
		r.Observer.List("gyrum never removes these:", result.Never.Lines())
		r.Observer.List("These were there before gyrum, so they stay:", result.Adopted.Lines())
		r.Observer.List("These cannot be removed:", result.Impossible)
	}
	forget := func() {
		if !r.DryRun {
			r.logError(applied.Forget(result))
		}
	}
	if result.Resources == 0 {
		r.Observer.Note("there is nothing to clean up")
		if len(unmatched) == 0 { // otherwise the controller may refuse the command, and show no list
			forget()
		}
		return r.idle(ctx, r.partial(dir, result.Host))
	}
	if err := r.apply(ctx, r.partial(dir, result.Host)); err != nil {
		return err
	}
	forget()
	return nil
}

// writeCleanup writes the catalog that the cleanup applies. It closes the engine that compares the journal with the manifests: a file system
// cannot be unmounted while one of its directories is open.
func (r *run) writeCleanup(ctx context.Context, dir string) (*undo.Cleanup, undo.Applied, error) {
	e, err := r.open(ctx, r.Config)
	if err != nil {
		return nil, undo.Applied{}, err
	}
	defer e.Close()
	r.Origin.Catalog = e.HostPlan().CatalogID()
	logs, err := r.applies()
	if err == nil {
		err = requireModules(r.Config.Plugins, logs)
	}
	if err == nil {
		err = undo.CopyTypes(dir, r.Config.Catalog, logs...)
	}
	if err != nil {
		return nil, undo.Applied{}, err
	}
	hasContent, done := host.ContentTest(r.files(), r.Config.StateDir)
	defer done()
	applied := e.Pruner().Applied // it keeps the types after the engine is closed
	applied.Named = r.Adopted
	applied.Obstacles = func(last []drift.Resource) map[string]undo.Obstacle { return e.Pruner().Obstacles(ctx, last) }
	result, err := applied.WriteCleanup(dir, e.Target().Host, logs, e.Target().Resources, e.Pruner().Declared(), hasContent)
	if err == nil { // the journal records the commit that has dropped the resources
		err = os.WriteFile(filepath.Join(dir, catalog.RevisionFile), []byte(e.Catalog().Revision), 0o600)
	}
	return result, applied, err
}

// applies reads all recorded applies, the oldest first.
func (r *run) applies() ([]*journal.Log, error) {
	var logs []*journal.Log
	err := journal.Backward(local.FS(), r.Config.StateDir, "", func(s journal.Summary, log *journal.Log) bool {
		if hasExecuted(s) {
			logs = append(logs, log)
		}
		return true
	})
	if err != nil {
		return nil, local.Hint(err)
	}

	slices.Reverse(logs)
	return logs, nil
}
