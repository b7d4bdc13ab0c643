package journal

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/oklog/ulid/v2"

	"gyrum.ai/internal/system/fsys"
)

// Retention limits which runs are kept. A zero field sets no limit.
type Retention struct {
	// MaxAge removes older runs and saved checks.
	MaxAge time.Duration
	// MaxRuns removes the oldest runs beyond this number, and the oldest saved checks beyond it.
	MaxRuns int
	// AtLeast is how many of the newest runs stay whatever their age, and as many saved checks. A host that was off
	// for a long time, or whose clock is wrong, must not lose its whole history at once.
	AtLeast int
}

// DefaultRetention is used by every apply without other settings. It keeps more than a year, and always the newest
// 1,000 runs.
var DefaultRetention = Retention{MaxAge: 400 * 24 * time.Hour, AtLeast: 1000}

// Prune removes the runs and saved checks that the retention does not keep, oldest first. It leaves an anchor for the
// chain of the others. The newest run always stays, since the next run continues its chain. The caller must hold the
// lock of an apply.
func Prune(system fsys.FS, dir string, keep Retention, now time.Time) (removed []string, err error) {
	read, names, err := openRuns(system, dir, nil)
	if read == nil {
		return nil, err
	}
	read.Close()
	runs, err := openWrite(system, dir+"/"+runsName)
	if err != nil {
		return nil, fmt.Errorf("state directory: %w", err)
	}
	defer runs.Close()
	var ids, checks []string
	for _, name := range names {
		if id, isRun := runID(name); isRun {
			ids = append(ids, id)
		} else if id, isSaved := savedID(name); isSaved {
			checks = append(checks, id)
		}
	}
	gone := keep.expired(ids[:max(0, len(ids)-1)], len(ids), now)
	goneChecks := keep.expired(checks, len(checks), now)
	if len(gone)+len(goneChecks) > 0 {
		if _, err := Load(system, dir); errors.Is(err, ErrNewer) {
			return nil, err
		}
	}
	if err := updateAnchor(runs, gone); err != nil {
		return nil, fmt.Errorf("state directory: %s: %w", dir, err)
	}
	for _, list := range []struct {
		ids    []string
		suffix string
	}{{gone, runSuffix}, {goneChecks, savedSuffix}} {
		for _, id := range list.ids {
			if err := runs.Unlink(id + list.suffix); err != nil && !errors.Is(err, fs.ErrNotExist) { // PruneChecks can be faster
				return removed, fmt.Errorf("state directory: %s: %w", dir, err)
			}
			removed = append(removed, id)
		}
	}
	if len(removed) == 0 {
		return nil, nil
	}
	return removed, runs.Sync()
}

// PruneChecks removes the oldest saved checks beyond a number. It needs no lock, because saved checks are not part of the chain.
func PruneChecks(system fsys.FS, dir string, most int) error {
	read, names, err := openRuns(system, dir, nil)
	if read == nil {
		return err
	}
	read.Close()
	names = slices.DeleteFunc(names, func(name string) bool { _, isSaved := savedID(name); return !isSaved })
	if len(names) <= most {
		return nil
	}
	runs, err := openWrite(system, dir+"/"+runsName)
	if err != nil {
		return fmt.Errorf("state directory: %w", err)
	}
	defer runs.Close()
	for _, name := range names[:len(names)-most] {
		if err := runs.Unlink(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("state directory: %s: %w", dir, err)
		}
	}
	return nil
}

// expired returns those of the ids that may be removed. ids are sorted, oldest first. all is their number together
// with the runs that must stay.
func (k Retention) expired(ids []string, all int, now time.Time) []string {
	n := 0
	if k.MaxRuns > 0 {
		n = min(len(ids), max(0, all-k.MaxRuns))
	}
	for n < min(len(ids), all-k.AtLeast) && k.MaxAge > 0 {
		id, err := ulid.ParseStrict(ids[n])
		if err != nil || now.Sub(ulid.Time(id.Time())) <= k.MaxAge {
			break
		}
		n++
	}
	return ids[:n]
}

// updateAnchor writes the anchor that replaces the removed runs. The anchor is durable before the first run is
// removed, and it records which runs it replaces. So the journal is complete even if the removal is interrupted.
func updateAnchor(runs fsys.Dir, gone []string) error {
	if len(gone) == 0 {
		return nil
	}
	anchor, err := loadAnchor(runs)
	if err != nil {
		return err
	}
	before := anchor
	for _, id := range gone {
		if id <= anchor.LastRun {
			continue // an earlier removal was interrupted after this run entered the anchor
		}
		raw, err := readAll(runs, id+runSuffix)
		if err != nil {
			return err
		}
		seen := scanRun(id, raw)
		anchor.LastRun = id
		anchor.Runs++
		if seen.hash == "" {
			continue
		}
		anchor.Hash = seen.hash
		if seen.start != nil {
			anchor.Number = seen.start.Number
		}
		if seen.executed || seen.start == nil {
			anchor.Number++
		}
	}
	if anchor == before {
		return nil
	}
	return storeAnchor(runs, anchor)
}
