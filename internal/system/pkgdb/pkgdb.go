// Package pkgdb reads a machine's package database. Only this package and the back end of host.Packages know dpkg's files and tools.
package pkgdb

import (
	"strings"
	"time"
)

// Database is the inventory of a package manager. Package names have no architecture, except in Versions and Unfinished.
type Database interface {
	Installed() ([]Package, error)
	// Removed returns the packages of which only the configuration files are left.
	Removed() []Package
	// FileLists returns the records that list the paths of each package, one on each line.
	FileLists() []Record
	// Scripts returns the maintainer scripts.
	Scripts() []Record
	// History returns the events in the logs that the user may read.
	History() []Event
	// Requests returns, for each logged command that has installed packages, those that it names.
	Requests() [][]string
	// InstallMarkers returns paths of which the first that exists has the time of a package's installation.
	InstallMarkers(name, arch string) []string
	// Watched returns the file that each transaction modifies, followed by the locks that are closed at its end.
	Watched() []string
	// Busy reports whether a transaction is running. It is false for a user who may not open the lock.
	Busy() bool
	// Versions returns the version of each installed package.
	Versions(Run) map[string]string
	States(Run) []State
	Layout() Layout
	// Files returns the paths of some packages.
	Files(run Run, names ...string) []string
	// Owner returns the first package that ships a path which matches a pattern, or "".
	Owner(run Run, pattern string) string
	// Conffiles returns the configuration files that packages ship, by path. It includes those of removed packages.
	Conffiles(Run) map[string]Conffile
	// Extract downloads a package into an empty directory, and returns the name of a copy of one of its files there. The copy is
	// missing or empty if that fails, and may be of another version.
	Extract(run Run, name, path, dir string) string
	// Unfinished describes the packages that an interrupted transaction left behind, and returns the command that completes it.
	Unfinished(Run) (packages []string, repair string)
}

// Run runs a tool on the machine or in a copy of it, and returns its output.
type Run func(argv ...string) string

// Package is an installed package.
type Package struct {
	Name, Source, Summary string
	// Standard packages are part of a default installation, and Automatic ones were installed for others.
	Essential, Standard, Automatic bool
	Depends, Provides              []string
	// Recommends has the alternatives of each recommendation.
	Recommends [][]string
	// Conffiles has the MD5 digests of the configuration files as shipped, by path.
	Conffiles map[string]string
	// Obsolete is like Conffiles, for those that only an earlier version has shipped.
	Obsolete map[string]string
	// Size is the number of bytes that the package takes on the disk.
	Size int64
}

// Record is a file that the database keeps about a package. Kind is list or the name of a script, such as postinst.
type Record struct{ Package, Kind, Path string }

// Event is a step of a transaction: install, upgrade, remove, configure, or installed when the configuration has ended.
type Event struct {
	At              time.Time
	Action, Package string
	// IsFirst is set for the installation of a package of which nothing was on the machine.
	IsFirst bool
}

// Open returns the database of the machine whose files are below root.
func Open(root string) Database { return Dpkg{Root: root} }

// BaseName returns the name of a package without its architecture.
func BaseName(name string) string {
	name, _, _ = strings.Cut(name, ":")
	return name
}
