package host

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// watchUnitFiles performs an effect that may change unit files without naming them: a package installation or a
// command. It compares the unit files before and after. If some changed and systemd has not read them yet, it marks
// the reload that they need. Most packages run a daemon-reload themselves, and then nothing is marked.
func (w *Writer) watchUnitFiles(ctx context.Context, e Effect, perform func() error) error {
	if err := w.loadTimers(ctx); err != nil {
		return err
	}

	before := w.unitFiles()
	err := perform()
	if ctx.Err() != nil {
		return err
	}
	loaded := w.cfg.Units.LastLoad(ctx)
	after := w.unitFiles()
	for p, info := range after {
		// The ctime is reliable only for packaged files: dpkg writes each once, under a temporary name first. A maintainer
		// script may write a file in /etc several times.
		if _, was := before[p]; !was && unitfile.Packaged(p) && info.Kind != fsys.KindDirectory {
			w.cfg.Units.UnitFileAppeared(p, info.CTime)
		}
	}
	due := changedSinceLoad(before, after, loaded)
	if len(due) == 0 {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	changes, merr := w.readMark()
	for _, p := range due {
		if c := (unitChange{p, e.Resource}); !slices.Contains(changes, c) {
			changes = append(changes, c)
		}
	}
	if merr == nil {
		merr = w.writeMark(changes)
	}
	if merr != nil && err == nil {
		err = fmt.Errorf("marking the reload that %s makes due: %w", e.Target, merr)
	}
	return err
}

// unitFiles returns every file in systemd's unit folders, fragments and drop-ins, by path, and the files of which systemd
// generates units. It leaves out files that cannot be read: if one of them changes, the unit itself reports that it needs a
// reload. It also leaves out generated files, since every reload writes them again.
func (w *Writer) unitFiles() map[string]fsys.Info {
	seen := map[string]fsys.Info{}
	tree := w.tree.Tree
	tree.DirCache = &files.DirCache{}
	defer tree.DirCache.Forget()
	for _, dir := range slices.Concat(unitfile.Folders(), unitfile.Sources()) {
		real, err := tree.Resolve(dir)
		if err != nil || real != dir || unitfile.Generated(dir) { // on a merged /usr, /lib is another name of /usr/lib
			continue
		}
		if s, err := tree.StatUnchecked(dir); err == nil && s.Exists && s.Kind != fsys.KindDirectory {
			seen[dir] = s.Info // /etc/fstab, for example
			continue
		}
		listUnitFiles(tree, seen, dir, true)
	}
	return seen
}

// maxUnitFiles is how many files are looked at in one folder. systemd itself would hardly start with as many.
const maxUnitFiles = 100_000

func listUnitFiles(tree files.Tree, seen map[string]fsys.Info, dir string, deeper bool) {
	names, _, err := tree.Names(dir, maxUnitFiles)
	if err != nil {
		return
	}
	for _, name := range names {
		p := path.Join(dir, name)
		s, err := tree.StatUnchecked(p)
		switch {
		case err != nil || !s.Exists:
		case s.Kind != fsys.KindDirectory:
			seen[p] = s.Info
		case deeper && strings.HasSuffix(name, ".d"):
			seen[p] = fsys.Info{Kind: s.Kind, CTime: s.CTime}
			listUnitFiles(tree, seen, p, false)
		}
	}
}

// changedSinceLoad lists the files that were added, changed or removed and that the manager has not read since.
// loaded is when it last read all unit files. A removed file has no time, so it always counts.
func changedSinceLoad(before, after map[string]fsys.Info, loaded int64) []string {
	var due []string
	for p, now := range after {
		if now.Kind != fsys.KindDirectory && before[p] != now && now.CTime >= loaded {
			due = append(due, p)
		}
	}
	for p, was := range before {
		if _, there := after[p]; !there && was.Kind != fsys.KindDirectory {
			due = append(due, p)
		}
	}
	slices.Sort(due)
	return due
}
