package undo

import (
	"path"
	"slices"
	"time"

	"gyrum.ai/internal/system/fsys"
)

// hasGainedData reports whether the thing has changed since its run, and is one whose content gyrum
// does not keep as declared: a file that it writes only once, or an unpacked archive.
func (t *thing) hasGainedData(unchanged Unchanged) bool {
	if t.isDownload() && t.resource().Enables("unpack") {
		return t.on.hasNewerFile(t.path(), t.at.Add(time.Millisecond)) // the journal's times are truncated
	}
	return t.resource().Enables("once") && t.on.mayExist(t.Name) && t.changedSince(unchanged)
}

// hasNewerFile reports whether a regular file at or below a path was written after a time.
func (f *facts) hasNewerFile(name string, since time.Time) bool {
	is, err := f.tree().StatUnchecked(name)
	if err != nil || is.Kind != fsys.KindDirectory {
		return err == nil && is.Kind == fsys.KindFile && min(is.MTime, is.CTime) > since.UnixNano()
	}

	entries, _ := f.names(name) // the removal reports a directory that cannot be read
	isNewer := func(entry string) bool { return f.hasNewerFile(path.Join(name, entry), since) }
	return slices.ContainsFunc(entries, isNewer)
}
