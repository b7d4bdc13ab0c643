package host

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"gyrum.ai/internal/backend/archive"
	"gyrum.ai/internal/backend/unpack"
	"gyrum.ai/internal/record/unconfirmed"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// The journal does not record what a download replaces or what a recursive removal deletes, because that can be large. A login may depend
// on it all the same, so an apply that awaits a confirmation keeps it until then.

// maxTreeEntries limits the entries that are kept of one directory. Each becomes a resource of the undo.
const maxTreeEntries = 2000

var errTooManyEntries = errors.New("too many entries")

// treePaths returns a path and all paths below it, each directory before its contents.
func (r *Reader) treePaths(top string) ([]string, error) {
	paths := []string{path.Clean(top)}
	for next := 0; next < len(paths); next++ {
		dir := paths[next]
		_, kind, err := r.tree.Exists(dir)
		if err != nil {
			return nil, err
		}
		if kind != fsys.KindDirectory {
			continue
		}
		names, more, err := r.tree.Names(dir, maxTreeEntries)
		if err != nil {
			return nil, err
		}
		if more || len(paths)+len(names) > maxTreeEntries {
			return nil, errTooManyEntries
		}
		for _, name := range names {
			if !files.IsTemp(name) {
				paths = append(paths, path.Join(dir, name))
			}
		}
	}
	return paths, nil
}

// unpackedPaths returns the directory of an archive and the paths in it that the next archive may replace.
func (r *Reader) unpackedPaths(dir string) ([]string, error) {
	paths, err := unpack.Target{Path: path.Clean(dir)}.Paths(r.tree)
	if len(paths) > maxTreeEntries {
		return nil, errTooManyEntries
	}
	return paths, err
}

// unkeptOf returns why one of the paths would not come back in the undo of an unconfirmed change, or "" if all of them would.
func (r *Reader) unkeptOf(paths []string, total *int64) string {
	for _, p := range paths {
		s, err := r.tree.Stat(p)
		switch {
		case err != nil:
			return "gyrum cannot read all of it"
		case s.Kind == fsys.KindDirectory && isRecordable(p, s):
			continue
		}
		if reason := r.unkept(p, s, total); reason != "" {
			return reason
		}
	}
	return ""
}

// unkeptTree is like unkeptOf, for the paths that list returns for top.
func (r *Reader) unkeptTree(top string, list func(string) ([]string, error), total *int64) string {
	paths, err := list(top)
	switch {
	case errors.Is(err, errTooManyEntries):
		return fmt.Sprintf("gyrum keeps no copy of a directory with more than %d entries", maxTreeEntries)
	case err != nil:
		return "gyrum cannot read all of it"
	}
	return r.unkeptOf(paths, total)
}

// keepTree keeps the target of an effect with all that is below it, if the apply awaits a confirmation.
func (w *Writer) keepTree(e Effect) {
	if !w.r.cfg.Unconfirmed {
		return
	}
	paths, err := w.r.treePaths(e.Target)
	if err == nil { // otherwise the plan has named it as lost
		w.keepEntries(e, paths, nil)
	}
}

// keepUnpacked keeps what the next archive replaces in the target of an effect, if the apply awaits a confirmation.
func (w *Writer) keepUnpacked(e Effect, next *archive.Archive) {
	if !w.r.cfg.Unconfirmed {
		return
	}
	paths, err := w.r.unpackedPaths(e.Target)
	if err != nil { // an undo removes a new directory as a whole, and the plan has named any other as lost
		return
	}
	var added []unconfirmed.Entry
	for _, entry := range append(slices.Clone(next.Entries), archive.Entry{Name: unpack.ListName}) {
		p := path.Join(e.Target, entry.Name)
		exists, _, err := w.r.tree.Exists(p)
		if err == nil && !exists {
			added = append(added, unconfirmed.Entry{Path: p, Kind: Nothing, BecomesDirectory: entry.Kind == fsys.KindDirectory})
		}
	}
	slices.SortFunc(added, func(a, b unconfirmed.Entry) int { return len(a.Path) - len(b.Path) })
	w.keepEntries(e, paths, added)
}

// keepEntries copies what is at the paths, and lists it for the undo together with the entries that the effect adds. In both, each
// directory comes before its contents. An apply does not fail because of a copy.
func (w *Writer) keepEntries(e Effect, paths []string, added []unconfirmed.Entry) {
	effect := unconfirmed.Effect{Resource: e.Resource, Name: e.Name, Target: e.Target}
	isKept, _, err := w.r.own.Exists(effect.List().Path(w.r.cfg.StateDir)) // by an earlier pass, to whose beginning an undo returns
	if err != nil || isKept {
		return
	}
	batch := w.own.Batch(len(paths))
	defer batch.Close()
	own := batch.FixedTree()

	var entries []unconfirmed.Entry
	for _, p := range slices.Backward(paths) {
		s, err := w.r.tree.Stat(p)
		isRestorable := s.Kind == fsys.KindFile || s.Kind == fsys.KindDirectory || s.Kind == fsys.KindSymlink
		if err == nil && isRestorable && isRecordable(p, s) {
			entries = append(entries, w.keepEntry(own, p, s))
		}
	}
	if len(entries) == 0 {
		return
	}
	if err := batch.Sync(); err != nil {
		return
	}
	_ = effect.Keep(w.own, w.r.cfg.StateDir, append(entries, added...))
}

func (w *Writer) keepEntry(own files.WriteTree, p string, s files.Stat) unconfirmed.Entry {
	digest := ""
	if s.Kind == fsys.KindFile {
		// Without a digest or a copy, the undo reports the file as lost.
		digest, _ = w.digestOfFound(p, s)
		kind := copyKind{suffix: unconfirmed.PlainSuffix, total: &w.keptUnconfirmed}
		_ = w.keepContentAs(own, p, s, digest, nil, kind)

		w.mu.Lock()
		w.keepSealed(&change{Effect: Effect{Target: p}, file: &fileChange{content: true}}, unconfirmed.Suffix)
		w.mu.Unlock()
	}
	was := w.placeOf(p, s, digest)
	return unconfirmed.Entry{Path: p, Kind: was.Kind, Mode: was.Mode, UID: was.UID, GID: was.GID, Target: was.Target, Digest: digest}
}
