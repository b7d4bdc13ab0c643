package bootstrap

import (
	"path"
	"slices"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
)

// The stages, in their order.
const (
	Fetch    = "fetch"
	Validate = "validate"
	Apply    = "apply"
)

var stages = []string{Fetch, Validate, Apply}

// claimed is not a stage. Its marker names the folder that the bootstrap may replace.
const claimed = "folder"

// Marker says that a stage is done. It is written after everything that it claims is on the disk.
type Marker struct {
	Stage string `json:"stage"`
	// Done says in words what was done.
	Done string    `json:"done"`
	At   time.Time `json:"at"`
	// Version is the version of gyrum that did it.
	Version string `json:"version"`
	Host    string `json:"host"`
	// Machine identifies the machine, as in the journal.
	Machine string `json:"machine,omitempty"`
	// Source is where the catalog came from, Folder where it is.
	Source string `json:"source"`
	Folder string `json:"folder"`
	// Catalog identifies the catalog. After a fetch, only the revision of a repository or the digest of an archive is known.
	Catalog drift.Catalog `json:"catalog"`
}

// folder returns the folder of the markers.
func (b *Bootstrap) folder() string { return path.Join(b.StateDir, "bootstrap") }

// fileOf returns the marker's file of a stage.
func fileOf(stage string) state.File {
	if stage == claimed {
		return state.BootstrapClaim
	}
	return state.BootstrapStage.For(stage)
}

// marker returns the marker of a stage, or nil if there is none. One that cannot be read does not count, so that a damaged file never
// stops a new machine.
func (b *Bootstrap) marker(stage string) *Marker {
	m := new(Marker)
	exists, err := fileOf(stage).Read(files.Own(b.System), b.StateDir, m)
	if err != nil {
		b.Say("%v: this marker does not count", err)
	}
	if err != nil || !exists {
		return nil
	}
	return m
}

// mark writes the marker of a stage, unless it has been done for the same catalog before. What was done with another catalog does not
// count any more, so the markers of later stages go first.
func (b *Bootstrap) mark(m Marker) error {
	m.Source, m.Host, m.Machine = b.Source.String(), b.Host, journal.Machine(b.System)
	if before := b.marker(m.Stage); before != nil && before.Source == m.Source && before.Host == m.Host && before.Folder == m.Folder &&
		before.Machine == m.Machine && before.Catalog.Digest == m.Catalog.Digest && before.Catalog.Revision == m.Catalog.Revision {
		return nil
	}
	for _, later := range slices.Backward(stages[slices.Index(stages, m.Stage)+1:]) {
		if err := b.forget(later); err != nil {
			return err
		}
	}
	return b.write(m)
}

func (b *Bootstrap) write(m Marker) error {
	m.Source, m.Host, m.Version, m.At = b.Source.String(), b.Host, b.Version, b.Now().UTC().Truncate(time.Second)
	return fileOf(m.Stage).Write(files.WritableOwn(b.System), b.StateDir, m)
}

// forget removes the marker of a stage.
func (b *Bootstrap) forget(stage string) error {
	return fileOf(stage).Remove(files.WritableOwn(b.System), b.StateDir)
}

// checkFormats returns an error if a newer gyrum wrote a marker or changed the layout of the state directory.
func (b *Bootstrap) checkFormats() error {
	for _, stage := range append([]string{claimed}, stages...) {
		if err := fileOf(stage).Check(files.Own(b.System), b.StateDir); err != nil {
			return err
		}
	}
	return journal.CheckLayout(b.System, b.StateDir)
}
