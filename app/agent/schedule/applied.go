package schedule

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history/withheld"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/fsys"
)

const (
	// keptApplies is how many applies can be undone in a row before the check has no catalog left, plus one.
	keptApplies   = 10
	catalogPrefix = "catalog-"
)

// Applied is a catalog that gyrum ssh has applied.
type Applied struct {
	// Run is the apply whose undo makes the previous catalog count again.
	Run      string   `json:"run"`
	Host     string   `json:"host"`
	Interval Interval `json:"interval"`
	// FailOnProblems is the catalog's field of that name.
	FailOnProblems bool `json:"fail_on_problems,omitempty"`
	// Role is the manifest that Host.Role returned for the apply. A later program might generate another one, which would be drift.
	Role    string            `json:"role"`
	Secrets *withheld.Digests `json:"secrets"`
	// Types are those whose modules the check needs.
	Types []string `json:"types"`
	// Copy is the name of the directory with the catalog.
	Copy string `json:"copy"`
	// Digest is that of the directory's files.
	Digest string `json:"digest"`
	// LastRun was the newest run in the journal when the catalog was stored. It is later than Run
	// if the apply has changed nothing. Version 0.11.0 needs it to accept the catalog.
	LastRun string `json:"last_run"`
}

// appliedFile lists the applied catalogs, the newest first.
type appliedFile struct {
	Format  int       `json:"format"`
	Applies []Applied `json:"applies"`
}

// dir is beside the uploaded catalogs, but no controller prunes it.
func (h Host) dir() string { return filepath.Join(h.StateDir, "ssh", "schedule") }

// Catalog returns the directory of an applied catalog.
func (h Host) Catalog(a *Applied) string { return filepath.Join(h.dir(), filepath.Base(a.Copy)) }

// HasRecords reports whether the host has had a schedule since the last gyrum ssh remove.
func (h Host) HasRecords() bool {
	_, err := os.Stat(h.dir())
	return err == nil
}

// listTypes writes the types of the catalogs on one line. Every login has the controller add their modules to its program, which may
// become the timer's.
func (h Host) listTypes(applies []Applied) error {
	var types []string
	for _, a := range applies {
		types = append(types, a.Types...)
	}
	slices.Sort(types)
	line := strings.Join(slices.Compact(types), " ") + "\n"
	return state.ScheduledTypes.WriteRaw(state.OS, h.StateDir, []byte(line))
}

// inEffect returns the index of the newest apply that was not undone, or -1.
func (h Host) inEffect(applies []Applied) int {
	return slices.IndexFunc(applies, func(a Applied) bool { return !ledger.Journal(h.StateDir).WasUndone(a.Run) })
}

// LastApplied returns the catalog of the newest apply that was not undone, or nil if there is none.
func (h Host) LastApplied() (*Applied, error) {
	var stored appliedFile
	if _, err := state.ScheduledCatalogs.Read(state.OS, h.StateDir, &stored); err != nil {
		return nil, err
	}
	i := h.inEffect(stored.Applies)
	if i < 0 {
		return nil, nil
	}
	return &stored.Applies[i], nil
}

// Record makes the catalog in a directory the one that the timer checks. An apply that has not changed the host cannot be undone, so
// its catalog takes the place of the one in effect, and goes with that one's undo.
func (h Host) Record(a Applied, catalog string, changedHost bool) error {
	if err := os.MkdirAll(h.dir(), 0o700); err != nil {
		return err
	}
	lock, err := state.Lock(h.dir(), state.Exclusive)
	if err != nil {
		return err
	}
	defer lock.Close()
	var stored appliedFile
	if _, err := state.ScheduledCatalogs.Read(state.OS, h.StateDir, &stored); errors.Is(err, drift.ErrNewer) {
		return err
	} else if err != nil {
		stored.Applies = nil
	}
	a.Digest, err = digestOfTree(catalog)
	if err != nil {
		return err
	}
	a.LastRun, err = journal.LastApply(fsys.ReadOnly(fsys.System("/")), h.StateDir)
	if err != nil {
		return err
	}
	a.Copy = catalogPrefix + rand.Text()
	if err := linkTree(catalog, h.Catalog(&a)); err != nil {
		return errors.Join(err, os.RemoveAll(h.Catalog(&a)))
	}
	applies := stored.Applies
	if i := h.inEffect(applies); i >= 0 && !changedHost {
		a.Run = applies[i].Run
		applies[i] = a
	} else {
		applies = slices.Insert(applies, 0, a)
	}
	applies = applies[:min(len(applies), keptApplies)]
	if err := h.listTypes(applies); err != nil {
		return err
	}
	if err := state.ScheduledCatalogs.Write(state.OS, h.StateDir, appliedFile{Format: state.ScheduledCatalogs.Format, Applies: applies}); err != nil {
		return err
	}
	h.prune(applies)
	return nil
}

// prune deletes the catalogs of other applies. What it cannot delete is left for the next apply.
func (h Host) prune(kept []Applied) {
	entries, _ := os.ReadDir(h.dir())
	for _, e := range entries {
		isKept := slices.ContainsFunc(kept, func(a Applied) bool { return a.Copy == e.Name() })
		if strings.HasPrefix(e.Name(), catalogPrefix) && !isKept {
			_ = os.RemoveAll(filepath.Join(h.dir(), e.Name()))
		}
	}
}

// linkTree copies a directory with hard links, and syncs the copy: uploads are not synced, and no login repairs this one after a power cut.
func linkTree(from, to string) error {
	var made []string
	err := fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		target := filepath.Join(to, name)
		made = append(made, target)
		if entry.IsDir() {
			return os.Mkdir(target, 0o700)
		}
		return os.Link(filepath.Join(from, name), target)
	})
	if err != nil {
		return err
	}
	return syncPaths(made...)
}

func syncPaths(paths ...string) error {
	for _, path := range paths {
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		if err := errors.Join(f.Sync(), f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// BeginChange keeps scheduled checks waiting until end is called. The apply's own lock would not do: it is released before Record.
func (h Host) BeginChange() (end func() error, err error) {
	lock, err := state.Lock(filepath.Dir(h.dir()), state.Shared)
	if err != nil {
		return nil, err
	}
	return lock.Close, nil
}

// IsChanging reports whether a process is between BeginChange and its end.
func (h Host) IsChanging() bool {
	lock, err := state.Lock(filepath.Dir(h.dir()), state.Exclusive|state.NoWait)
	if err == nil {
		_ = lock.Close()
	}
	return errors.Is(err, state.ErrLocked)
}
