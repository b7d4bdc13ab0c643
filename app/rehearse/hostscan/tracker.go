package hostscan

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/subpath"
)

const (
	// MaxFile is the size of the largest file that goes into a role.
	MaxFile = 16 << 20
	// MaxPaths is the largest number of paths that one step may contribute to a role.
	MaxPaths = 2000
)

// LibraryCache is the file that ldconfig writes.
const LibraryCache = "/etc/ld.so.cache"

// Tracker follows the files and facts of a rehearsal's copy from step to step. It runs inside the copy.
type Tracker struct {
	Disk   *Scanner
	Reader *inventory.Reader
	// Facts is the last reading. Unknown has the failed queries of every reading on which a result depends.
	Facts   inventory.Facts
	Unknown []inventory.Unknown

	ctx context.Context
	// packages describes the package database at the last reading, and libraries the LibraryCache before the current step.
	packages  [2]stamp
	libraries int64
}

// NewTracker returns a tracker for the upper layers of a copy, by mount point.
func NewTracker(ctx context.Context, layers map[string]string) *Tracker {
	return &Tracker{Disk: NewScanner(layers), Reader: ThisHost().Reader(), ctx: ctx}
}

// Start takes the first reading.
func (t *Tracker) Start() error {
	t.Update(t.Disk.Scan())
	if len(t.Facts.Packages) > 0 && len(t.Facts.Units) > 0 {
		return nil
	}
	message := "the package manager or systemctl does not answer in the copy"
	if len(t.Unknown) > 0 {
		message += ": " + t.Unknown[0].Detail
	}
	return errors.New(message)
}

// Update reads the facts that are tracked for each step. It repeats a slow query only if files have changed that its answer depends on.
func (t *Tracker) Update(changed map[string]Entry) {
	parts := []inventory.Part{inventory.Accounts, inventory.Units, inventory.Firewall}
	packages := [2]stamp{stampOf(PackageFiles.Status), stampOf(PackageFiles.Marks)}
	if packages != t.packages || len(t.Facts.Packages) == 0 {
		t.packages = packages
		parts = append(parts, inventory.Packages)
	}
	if len(t.Facts.UnitFiles) == 0 || TouchesSystemd(changed) {
		parts = append(parts, inventory.UnitFiles)
	}
	t.Facts = t.Reader.Refresh(t.ctx, t.Facts, parts...)
	t.NoteUnknown(t.Facts.Unknown...)
}

// NoteUnknown adds failed queries to Unknown.
func (t *Tracker) NoteUnknown(more ...inventory.Unknown) {
	t.Unknown = inventory.MergeUnknown(t.Unknown, more)
}

// TouchesSystemd reports whether one of the paths may belong to a unit.
func TouchesSystemd(changed map[string]Entry) bool {
	return slices.ContainsFunc(Keys(changed), func(path string) bool { return strings.Contains(path, "/systemd/") })
}

const (
	settleTime = 20 * time.Second
	settleStep = 2 * time.Second
)

// Settle reads all facts until done accepts them, since services go on starting after the last step. It omits the status of ufw, whose
// effect the kernel's rules show.
func (t *Tracker) Settle(done func(inventory.Facts) bool) inventory.Facts {
	deadline := time.Now().Add(settleTime)
	facts := t.Reader.Read(t.ctx, inventory.Packages, inventory.UnitFiles)
	for {
		facts = t.Reader.Refresh(t.ctx, facts, inventory.Accounts, inventory.Units, inventory.Ports, inventory.Firewall, inventory.Postgres, inventory.Instances)
		facts.AccountFiles = readAccountFiles(facts)
		if done(facts) || time.Now().After(deadline) {
			t.NoteUnknown(facts.Unknown...)
			return facts
		}
		time.Sleep(settleStep)
	}
}

// Stable reads all facts until two readings agree.
func (t *Tracker) Stable() inventory.Facts {
	var last *inventory.Facts
	return t.Settle(func(now inventory.Facts) bool {
		stable := last != nil && len(inventory.Compare(*last, now)) == 0 && slices.Equal(last.Unknown, now.Unknown)
		last = &now
		return stable
	})
}

// readAccountFiles returns the permissions of the account files, which the Scanner skips.
func readAccountFiles(facts inventory.Facts) map[string]inventory.FileAccess {
	files := map[string]inventory.FileAccess{}
	for _, path := range passwd.Files() {
		e := ReadEntry(path)
		files[path] = inventory.FileAccess{Mode: e.Mode, Owner: facts.UserName(e.UID), Group: facts.GroupName(e.GID), Xattrs: e.Xattrs}
	}
	return files
}

// BeginStep notes the start of a step, for Attribute.
func (t *Tracker) BeginStep() { t.libraries = ChangeTime(LibraryCache) }

// Step is what is known about a step apart from its effects on files.
type Step struct {
	// Named has the paths that it manages. OnlyNamed is set if it writes no others itself.
	Named     []string
	OnlyNamed bool
	// CommandLine is what it ran, if that is known.
	CommandLine     string
	ChangedPackages bool
}

// Attribution separates the effects of a step from those of dpkg and of running services.
type Attribution struct {
	// Foreign marks the paths that the step did not write itself. TouchedData is set if they include a service's data.
	Foreign     map[string]bool
	TouchedData bool
	// RebuiltLibraries is set if the step ran ldconfig itself.
	RebuiltLibraries bool
}

// Attribute decides who wrote each of the paths that changed during a step.
func (t *Tracker) Attribute(changed map[string]Entry, s Step) Attribution {
	a := Attribution{Foreign: map[string]bool{}, RebuiltLibraries: !s.ChangedPackages && ChangeTime(LibraryCache) != t.libraries}
	ofService := ServiceFiles()
	installedAt := ChangeTime(PackageFiles.Status)
	for path, e := range changed {
		isNamed := slices.ContainsFunc(s.Named, func(named string) bool {
			return subpath.Within(named, path) || (subpath.Within(path, named) && !ofService(path, e))
		})
		byDpkg := s.ChangedPackages && t.Disk.ChangeTime(path) <= installedAt
		transient := Transient().MatchString(path)
		switch {
		case isNamed:
		case s.OnlyNamed, byDpkg:
			a.Foreign[path] = true
		case ofService(path, e):
			a.Foreign[path] = true
			a.TouchedData = a.TouchedData || !transient
		case transient && !strings.Contains(s.CommandLine, path):
			a.Foreign[path] = true
		}
	}
	return a
}

// ReadContents adds the contents of the regular files among some paths to a map. It skips those that have more than limit bytes.
func (s State) ReadContents(contents map[string][]byte, paths []string, limit int64) {
	for _, path := range paths {
		if e := s.Files[path]; e.Kind != Regular || e.Size > limit {
			continue
		}
		raw, err := os.ReadFile(path)
		if err == nil {
			contents[path] = raw
		}
	}
}
