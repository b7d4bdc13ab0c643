package adopt

import (
	"os"
	"slices"
	"time"

	"gyrum.ai/engine/internal/pkgdb"
)

// span is the time in which dpkg configured a package.
type span struct{ from, to time.Time }

// readConfigured reads from dpkg's logs when it configured packages. Their scripts make files then, such as the configuration of
// PostgreSQL's first cluster.
func (m *Machine) readConfigured() {
	begin := map[string]time.Time{}
	for _, e := range pkgdb.Open(m.host.Root).History() {
		if e.Action == "configure" {
			begin[e.Package] = e.At
		} else if from, ok := begin[e.Package]; ok && e.Action == "installed" {
			m.configured = append(m.configured, span{from, e.At})
			delete(begin, e.Package)
		}
	}
}

// madeByPackage reports whether a file was written while dpkg configured a package. The log has whole seconds. The last one does not
// count, because somebody may have written the file right afterwards.
func (m *Machine) madeByPackage(info os.FileInfo) bool {
	at := info.ModTime()
	return slices.ContainsFunc(m.configured, func(s span) bool { return !at.Before(s.from) && at.Before(s.to) })
}
