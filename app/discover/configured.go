package discover

import (
	"os"
	"slices"
	"time"

	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/subpath"
)

// span is a time in which a program ran. It excludes its end.
type span struct{ from, to time.Time }

func (s span) has(at time.Time) bool { return !at.Before(s.from) && at.Before(s.to) }

func anyHas(spans []span, at time.Time) bool {
	return slices.ContainsFunc(spans, func(s span) bool { return s.has(at) })
}

// merged returns the fewest spans that have the same times. A run of dpkg has one for each package.
func merged(spans []span) (all []span) {
	slices.SortFunc(spans, func(a, b span) int { return a.from.Compare(b.from) })

	for _, s := range spans {
		last := len(all) - 1
		switch {
		case !s.from.Before(s.to):
		case last < 0 || s.from.After(all[last].to):
			all = append(all, s)
		case s.to.After(all[last].to):
			all[last].to = s.to
		}
	}
	return all
}

// history returns dpkg's log with true times. The log has local times, and the time zone may have changed since. A package's list of
// files is written when it is unpacked, which shows the offset of the events around it.
func history(db pkgdb.Database) []pkgdb.Event {
	events, unpacked := db.History(), map[string]int{}
	for i, e := range events {
		if last, ok := unpacked[e.Package]; (e.Action == "install" || e.Action == "upgrade") && (!ok || !e.At.Before(events[last].At)) {
			unpacked[e.Package] = i
		}
	}
	for _, e := range events { // a removal rewrites the list too
		if last, ok := unpacked[e.Package]; ok && e.Action == "remove" && e.At.After(events[last].At) {
			delete(unpacked, e.Package)
		}
	}
	offsets, first := map[int]time.Duration{}, len(events)
	for _, list := range db.FileLists() {
		info, err := os.Stat(list.Path)
		if i, ok := unpacked[list.Package]; ok && err == nil {
			gap := info.ModTime().Sub(events[i].At)
			if offset := gap.Round(15 * time.Minute); (gap-offset).Abs() < 5*time.Minute && offset.Abs() <= 26*time.Hour {
				offsets[i], first = offset, min(first, i)
			}
		}
	}
	offset := offsets[first]
	for i := range events {
		if known, ok := offsets[i]; ok {
			offset = known
		}
		events[i].At = events[i].At.Add(offset)
	}
	return events
}

// readConfigured reads from dpkg's logs when it configured packages. Their scripts make files then, such as the configuration of
// PostgreSQL's first cluster.
func (m *Machine) readConfigured() {
	db := pkgdb.Open(m.host.Root)
	begin, busy := map[string]time.Time{}, map[string]time.Time{}
	var last time.Time
	if info, err := os.Stat(db.Layout().Status); err == nil {
		last = info.ModTime()
	}
	events := history(db)
	m.readEdges(db, events, last)
	m.log = readInstallationLog(events)
	for i, e := range events {
		if e.Action == "startup" && i > 0 && !continues(events[i-1], e) { // a step that failed has ended with its run
			for _, from := range busy {
				m.installing = append(m.installing, span{from, events[i-1].At.Add(time.Second)})
			}
			clear(busy)
		}
		if m.logged.IsZero() || e.At.Before(m.logged) {
			m.logged = e.At
		}
		switch from, ok := busy[e.Package]; {
		case !ok && slices.Contains([]string{"install", "upgrade", "configure", "trigproc"}, e.Action):
			busy[e.Package] = e.At
		case ok && e.Action == "installed":
			to := e.At.Add(time.Second)
			if last.After(e.At) && last.Before(to) { // the database shows the exact end of the last run
				to = last
			}
			m.installing = append(m.installing, span{from, to})
			delete(busy, e.Package)
		}
		if e.Action == "configure" {
			begin[e.Package] = e.At
		} else if from, ok := begin[e.Package]; ok && e.Action == "installed" {
			m.configured = append(m.configured, span{from, e.At})
			delete(begin, e.Package)
		}
	}

	m.installing, m.configured = merged(m.installing), merged(m.configured)
}

// madeByPackage reports whether a file was written while dpkg configured a package. The log has whole seconds. The last one does not
// count, because somebody may have written the file right afterwards.
func (m *Machine) madeByPackage(info os.FileInfo) bool {
	at := info.ModTime()
	return anyHas(m.configured, at) && !m.atEdge(at)
}

// isForPeople reports whether a regular file is in a place to which Debian's policy lets no package
// write, so that its time proves nothing. The tools of TeX and of fonts keep an index there anyway.
func isForPeople(path string, info os.FileInfo) bool {
	isIndex := slices.Contains([]string{"ls-R", ".uuid"}, info.Name())
	isInPlace := subpath.Within(path, "/usr/local") || subpath.Within(path, crontab.UserDir)
	return isInPlace && info.Mode().IsRegular() && !isIndex
}

// duringInstall reports whether a time is in a step of dpkg, including the last second.
func (m *Machine) duringInstall(at time.Time) bool {
	return anyHas(m.installing, at)
}

// betweenInstalls reports whether dpkg's logs show that it was not running at a time.
func (m *Machine) betweenInstalls(at time.Time) bool {
	return !m.logged.IsZero() && at.After(m.logged) && !m.duringInstall(at)
}
