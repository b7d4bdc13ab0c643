package baseline

import (
	"path/filepath"
	"time"

	"github.com/oklog/ulid/v2"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// catchUp takes into account the runs in the journal that have not updated the records: those of release 0.4.0 and earlier ones, and
// patches. What they have changed counts as touched, so it is not taken for a manual edit. file is the path of the stored records.
func (b *Baseline) catchUp(system fsys.ReadFS, stateDir, file string) {
	ids, err := journal.Applies(system, stateDir)
	if err != nil {
		b.touchAll()
		return
	}
	if len(ids) == 0 {
		return
	}
	b.unseen = map[string]bool{}
	if b.LastRun == "" {
		// The time of a file can be ahead of later runs, if the clock was set back.
		b.LastRun = min(b.lastRunBefore(system, file), ids[len(ids)-1])
	}
	if b.LastRun < ids[0] && b.LastRun < lastPruned(system, stateDir) {
		b.touchAll()
	}
	for i, id := range ids {
		if id <= b.LastRun {
			continue
		}
		log, err := journal.Read(system, stateDir, id)
		if err != nil || len(log.Damage) > 0 {
			b.touchAll()
		} else {
			b.touchChanged(log)
		}
		mayBeRunning := i == len(ids)-1 && err == nil && log.End == nil
		if !mayBeRunning {
			b.LastRun = id
		}
	}
}

// lastRunBefore returns the substitute for LastRun in a file of release 0.5.0: an id that sorts after the runs that began before the file
// was written. It is empty if nothing is known.
func (b *Baseline) lastRunBefore(system fsys.ReadFS, file string) string {
	last := ""
	for _, record := range b.Records {
		last = max(last, record.Run)
	}
	stored, err := files.Own(system).Stat(file)
	if err != nil || !stored.Exists {
		return last
	}
	written, err := ulid.New(ulid.Timestamp(time.Unix(0, stored.MTime)), nil)
	if err != nil {
		return last
	}
	return max(last, written.String())
}

// lastPruned returns the newest run that the journal has deleted, or "" if there is none.
func lastPruned(system fsys.ReadFS, stateDir string) string {
	var anchor journal.Anchor
	if _, err := state.Anchor.Read(files.Own(system), filepath.Join(stateDir, "runs"), &anchor); err != nil {
		return unknownRun
	}
	return anchor.LastRun
}

// unknownRun sorts after every id.
const unknownRun = "~"

func (b *Baseline) touchAll() {
	for id := range b.Records {
		b.SetTouched(id, true)
	}
}

// touchChanged marks the resources whose actions a run has begun.
func (b *Baseline) touchChanged(log *journal.Log) {
	var changed []string
	for _, record := range log.Records {
		if record.Intent != nil {
			changed = append(changed, record.Intent.Resource)
		}
	}
	for _, id := range changed {
		b.unseen[id] = true
		record, found := b.Records[id]
		if found {
			record.Touched, record.Outdated = true, true
			b.Records[id] = record
		}
	}
	if len(changed) == 0 || len(log.Items) == 0 || !history.IsTemporaryRole(log.Items[0].Role) {
		return
	}
	for id, record := range b.Records { // an undo restores a line by its file, which has another id
		resource := record.Resource(id)
		_, owned := resource.Owned()
		isPart := owned == "" || resource.Traits().Shared
		if isPart {
			b.SetTouched(id, true)
		}
	}
}

// WasChangedUnseen reports whether a run has changed a resource without updating the baseline.
func (b *Baseline) WasChangedUnseen(id string) bool { return b.unseen[id] }
