package inventory

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Part is a group of facts that are read together.
type Part string

// The parts, in the order in which they are read.
const (
	Packages  Part = "packages"
	Accounts  Part = "accounts"
	UnitFiles Part = "unit files"
	// Units uses the UnitFiles that were read last.
	Units    Part = "units"
	Ports    Part = "ports"
	Firewall Part = "firewall"
	UFW      Part = "ufw"
	// Postgres uses the Accounts that were read last.
	Postgres Part = "postgresql"
	// Instances has what live types list.
	Instances Part = "live types"
	// Containers has Docker's containers and their data.
	Containers Part = "containers"
)

// All returns all parts.
func All() []Part {
	return []Part{Packages, Accounts, UnitFiles, Units, Ports, Firewall, UFW, Postgres, Instances, Containers}
}

// Reader reads the facts of one host. discover.Host.Reader returns one with the engine's back ends.
type Reader struct {
	// Root is the directory of the host's files, / for this machine.
	Root string
	// Run returns what a command printed, and an error unless it succeeded.
	Run func(ctx context.Context, argv ...string) (string, error)
	// Installed reports whether the host has a program.
	Installed func(program string) bool
	// ListPackages asks the package database, which runs its commands through ask.
	ListPackages func(ask func(argv ...string) string) []Package
	// ListClusters asks each PostgreSQL server.
	ListClusters func(ctx context.Context, users map[string]User) []Cluster
	// ListInstances asks the live types. It may be nil.
	ListInstances func(ctx context.Context) ([]Instance, []Unknown)
	// ListContainers asks Docker. It may be nil.
	ListContainers func(ctx context.Context) (Docker, error)
}

// Read returns some parts of the host's facts, and its name.
func (r *Reader) Read(ctx context.Context, parts ...Part) Facts {
	return r.Refresh(ctx, Facts{}, parts...)
}

// Refresh returns a copy of facts in which some parts are read again. The other parts keep their values and their unknowns.
func (r *Reader) Refresh(ctx context.Context, facts Facts, parts ...Part) Facts {
	facts.Hostname, _ = os.Hostname() // uname(2) cannot fail
	facts.Unknown = slices.DeleteFunc(slices.Clone(facts.Unknown), func(u Unknown) bool { return slices.Contains(parts, u.Part) })
	for _, part := range All() {
		if slices.Contains(parts, part) {
			q := &query{Reader: r, ctx: ctx, facts: &facts, part: part}
			q.readPart()
			facts.markRead(part)
		}
	}
	return facts
}

// Unread returns the parts that the facts lack.
func (f Facts) Unread() []Part {
	return slices.DeleteFunc(All(), func(part Part) bool { return slices.Contains(f.Parts, part) })
}

func (f *Facts) markRead(part Part) {
	if !slices.Contains(f.Parts, part) {
		f.Parts = append(slices.Clone(f.Parts), part)
	}
}

// query reads one part.
type query struct {
	*Reader
	ctx   context.Context
	facts *Facts
	part  Part
}

func (q *query) readPart() {
	switch q.part {
	case Packages:
		q.readPackages()
	case Accounts:
		q.readAccounts()
	case UnitFiles:
		q.readUnitFiles()
	case Units:
		q.readUnits()
	case Ports:
		q.readPorts()
	case Firewall:
		q.readFirewall()
	case UFW:
		q.readUFW()
	case Postgres:
		q.facts.SetClusters(q.ListClusters(q.ctx, q.facts.Users))
	case Instances:
		q.readInstances()
	case Containers:
		q.readContainers()
	}
}

// AddUnknown records a failed query, unless it is recorded already.
func (f *Facts) AddUnknown(u Unknown) { f.Unknown = MergeUnknown(f.Unknown, []Unknown{u}) }

// MergeUnknown returns the elements of several lists, each once.
func MergeUnknown(lists ...[]Unknown) []Unknown {
	merged := []Unknown{}
	for _, u := range slices.Concat(lists...) {
		if !slices.Contains(merged, u) {
			merged = append(merged, u)
		}
	}
	return merged
}

// fail records an error that makes the whole part unknown, if there is one.
func (q *query) fail(err error) {
	if err != nil {
		q.facts.AddUnknown(Unknown{Part: q.part, Detail: err.Error()})
	}
}

// failPartly records an error that leaves the rest of the part usable, if there is one.
func (q *query) failPartly(err error) {
	if err != nil {
		q.facts.AddUnknown(Unknown{Part: q.part, Partial: true, Detail: err.Error()})
	}
}

// ask returns what a command printed. If the command fails, the part is unknown.
func (q *query) ask(argv ...string) string {
	out, err := q.Run(q.ctx, argv...)
	q.fail(err)
	return out
}

// parseFile returns the entries of one of the host's files. A missing file has none. unread receives the error of reading it.
func parseFile[Entry any](q *query, path string, parse func(string) ([]Entry, error), unread func(error)) []Entry {
	text, err := os.ReadFile(filepath.Join(q.Root, path))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		unread(err)
	}
	entries, err := parse(string(text))
	if err != nil {
		q.failPartly(fmt.Errorf("%s, %w", path, err))
	}
	return entries
}

func (q *query) readPackages() {
	q.facts.Packages = map[string]Package{}
	for _, p := range q.ListPackages(q.ask) {
		q.facts.Packages[p.Name] = p
	}
}
