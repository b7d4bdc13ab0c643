package status

import (
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// Timers returns the names of the declared timers that have been in sync. It omits those that the
// catalog ignores, and those for which the last check has reported a failed backup.
func Timers(system fsys.ReadFS, stateDir string) (names []string, err error) {
	f, err := read(system, stateDir)
	if err != nil {
		return nil, err
	}

	for _, i := range f.Ignored {
		delete(f.InSync, i.Resource)
	}
	isFailedBackup := func(r drift.Reason) bool { return r.Code == drift.BackupFailed }
	for _, d := range f.Differences {
		if isFailedBackup(d.Reason) || slices.ContainsFunc(d.Warnings, isFailedBackup) {
			delete(f.InSync, d.Resource.ID)
		}
	}

	for _, id := range slices.Sorted(maps.Keys(f.InSync)) {
		typ, name, _ := strings.Cut(id, ":")
		if path.Ext(name) == ".timer" && drift.TraitsOf(typ).OwnsA(drift.Unit) {
			names = append(names, name)
		}
	}
	return names, nil
}
