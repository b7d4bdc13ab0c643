package host

import (
	"context"
	"slices"
	"strings"

	"gyrum.ai/internal/effect/runnable"
	"gyrum.ai/internal/effect/unitlog"
)

// runnableHost implements runnable.Host.
type runnableHost struct{ liveReader }

var _ runnable.Host = runnableHost{}

func (r runnableHost) UserName(id uint32) (string, error)  { return r.cfg.Accounts.UserName(id) }
func (r runnableHost) GroupName(id uint32) (string, error) { return r.cfg.Accounts.GroupName(id) }

func (r runnableHost) InputsOf(unit string) (paths []string) {
	res := r.UnitOwner(unit)
	if res == nil {
		return nil
	}
	query, err := r.unitQuery(res)
	if err != nil {
		return nil // the unit's own item reports that
	}
	for _, in := range query.Inputs {
		if in.Path != "" {
			paths = append(paths, in.Path)
		}
	}
	return paths
}

// runningSystem returns the journal and what package runnable needs, or nil for both if the units are not those of a real system.
func runningSystem(r *Reader) (unitlog.Journal, runnable.Host) {
	journal, isReal := r.cfg.Units.(unitlog.Journal)
	if !isReal {
		return nil, nil
	}
	return journal, runnableHost{liveReader{r}}
}

func (a readersWriter) Hide(ctx context.Context, text string) string { return a.w.r.Hide(ctx, text) }

// noteLoads tells package readers if one of some effects can make a service read its files.
func (w *Writer) noteLoads(changes []*change) {
	mayLoad := func(c *change) bool {
		return strings.HasPrefix(c.Name, "unit_") || slices.Contains([]string{"command_run", "package_install", DaemonReload}, c.Name)
	}
	if slices.ContainsFunc(changes, mayLoad) {
		w.readers.MayLoad()
	}
}
