package discover

import (
	"os"
	"path"
	"slices"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/pkgdb"
)

// dpkg's log has whole seconds. A file from the second in which dpkg began or ended may be a package's, or somebody may have written it
// just before or after. This file decides such cases by other evidence.

const (
	// maxPause is the longest time between two runs of dpkg that belong to one installation.
	maxPause = 2 * time.Second
	// clockTick is how far the time of a file can lag behind the clock.
	clockTick = 10 * time.Millisecond

	sameSecond = "it was written in the second in which dpkg began or ended, so a package's script may have written it"
)

// edge is a time for which it is unknown whether dpkg was running.
type edge struct {
	span
	// packages are those that dpkg worked on in that second.
	packages []string
}

// readEdges notes the first and the last second of each installation, without the parts that the times of dpkg's own files settle.
func (m *Machine) readEdges(db pkgdb.Database, events []pkgdb.Event, lastWrite time.Time) {
	bySecond := map[int64][]string{}
	for _, e := range events {
		bySecond[e.At.Unix()] = append(bySecond[e.At.Unix()], e.Package)
	}
	firstUnpacked := firstUnpackedBySecond(db)
	addFirst := func(second time.Time) {
		to, known := firstUnpacked[second.Unix()]
		if !known {
			to = second.Add(time.Second)
		}
		m.edges = append(m.edges, edge{span{second, to}, bySecond[second.Unix()]})
	}
	addLast := func(second time.Time) {
		whole := span{second, second.Add(time.Second)}
		if !whole.has(lastWrite) {
			m.edges = append(m.edges, edge{whole, bySecond[second.Unix()]})
		}
	}
	for i, e := range events {
		if e.Action != "startup" || i > 0 && continues(events[i-1], e) {
			continue
		}
		addFirst(e.At)
		if i > 0 {
			addLast(events[i-1].At)
		}
	}
	if len(events) > 0 {
		addLast(events[len(events)-1].At)
	}
}

// continues reports whether a run of dpkg takes up the packages that the one before has just unpacked.
func continues(last, startup pkgdb.Event) bool {
	return last.Action == "unpacked" && startup.At.Sub(last.At).Abs() <= maxPause
}

// firstUnpackedBySecond returns the earliest time in each second at which dpkg wrote a package's list of files.
func firstUnpackedBySecond(db pkgdb.Database) map[int64]time.Time {
	first := map[int64]time.Time{}
	for _, list := range db.FileLists() {
		info, err := os.Stat(list.Path)
		if err != nil {
			continue
		}
		at := info.ModTime()
		if known, ok := first[at.Unix()]; !ok || at.Before(known) {
			first[at.Unix()] = at
		}
	}
	return first
}

// atEdge reports whether it is unknown if dpkg was running at a time.
func (m *Machine) atEdge(at time.Time) bool {
	return slices.ContainsFunc(m.edges, func(e edge) bool { return e.has(at) })
}

// ownWrites is what gyrum's journal knows about the origin of files.
type ownWrites struct {
	// byPath has the times in which an action wrote a path.
	byPath map[string][]span
	// commands are the times in which a command ran.
	commands []span
}

// readOwnWrites reads the journal. Without one, only the other evidence counts.
func (m *Machine) readOwnWrites() {
	m.own.byPath = map[string][]span{}
	if m.host.StateDir == "" {
		return
	}
	_ = journal.Backward(fsys.System("/"), m.host.StateDir, "", func(_ journal.Summary, log *journal.Log) bool {
		if log != nil {
			m.own.add(log.Records)
		}
		return true
	})
}

func (w *ownWrites) add(records []journal.Record) {
	began := map[int]time.Time{} // by item
	for _, rec := range records {
		if rec.Intent != nil {
			began[rec.Intent.Item] = rec.Time.Add(-clockTick)
		}
		e := rec.Effect
		if e == nil || e.Phase != "after" || began[e.Item].IsZero() {
			continue
		}
		during := span{began[e.Item], rec.Time}
		switch {
		case e.Name == "command_run":
			w.commands = append(w.commands, during)
		case e.Error == "" && path.IsAbs(e.Target):
			w.byPath[path.Clean(e.Target)] = append(w.byPath[path.Clean(e.Target)], during)
		}
	}
}

// writtenByGyrum reports whether the journal shows that an apply, and not a package, gave a file its content.
func (m *Machine) writtenByGyrum(f *file) bool {
	at := f.info.ModTime()
	return anyHas(m.own.byPath[f.path], at) || m.atEdge(at) && anyHas(m.own.commands, at)
}

// writtenBesideDpkg reports whether a file that scripts name is from an edge in which none of those scripts ran.
func (m *Machine) writtenBesideDpkg(f *file) bool {
	at := f.info.ModTime()
	namesFile := func(name string) bool { return slices.Contains(m.namedBy[f.path], name) }
	mayHaveWritten := func(e edge) bool { return e.has(at) && slices.ContainsFunc(e.packages, namesFile) }
	return m.atEdge(at) && !toolWritten().MatchString(f.path) && !slices.ContainsFunc(m.edges, mayHaveWritten) && !m.isTemplate(f)
}
