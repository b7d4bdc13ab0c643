package hosttest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/dpkg"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
)

// Package is one version of a package as a repository offers it.
type Package struct {
	Name, Version string
	Depends       []string          // names
	Files         map[string]string // are unpacked; root owns them, with mode 0644
	Groups        []string          // groups that its script adds to /etc/group
	Starts        []string          // units that its script enables and starts, by name
}

// Packages is a package manager with a repository in memory. Unpacking a file, adding a group, starting a unit and
// changing dpkg's status are separate effects, so that a run can be cut between any two of them. No package is virtual,
// conflicts with another one or has configuration files.
type Packages struct {
	Power *Power
	FS    *FS
	Units *Units

	mu     sync.Mutex
	offers []Package
	has    map[string]*installed
}

// installed is dpkg's record of a package.
type installed struct {
	Package
	status string // third word
	held   bool
	// automatic is apt's mark of a package that was installed for others.
	automatic bool
}

// NewPackages returns a package manager without any installed package.
func NewPackages(power *Power, fs *FS, units *Units) *Packages {
	return &Packages{Power: power, FS: fs, Units: units, has: map[string]*installed{}}
}

// Offer adds packages to the repository.
func (p *Packages) Offer(packages ...Package) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.offers = append(p.offers, packages...)
}

// Set makes a package installed, as a person at the host could. With an empty version, dpkg does not know the
// package. Nothing else changes.
func (p *Packages) Set(name, version string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.has, name)
	if version != "" {
		p.FS.AddFile("/var/lib/dpkg/info/"+name+".list", version+"\n", 0o644)
		p.has[name] = &installed{Package: Package{Name: name, Version: version}, status: "installed"}
	}
}

// Hold sets or removes the hold of an installed package.
func (p *Packages) Hold(name string, held bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.has[name].held = held
}

// State describes dpkg's database, for comparing hosts.
func (p *Packages) State() map[string]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := map[string]string{}
	for name, i := range p.has {
		s[name] = i.Version + " " + i.status
	}
	return s
}

// Forget does nothing: the model caches no answers.
func (p *Packages) Forget() {}

// Interrupted is always false: the model writes a status at once.
func (p *Packages) Interrupted(context.Context) (bool, error) { return false, p.Power.On() }

// Compare orders versions.
func (p *Packages) Compare(a, b string) (int, error) { return dpkg.Compare(a, b) }

// Package returns the state of one package.
func (p *Packages) Package(_ context.Context, name string) (host.PackageState, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var s host.PackageState
	if i := p.has[name]; i != nil {
		want := "install"
		if i.held {
			want = "hold"
		}
		s = host.PackageState{
			Known: true, Installed: i.status == "installed", Version: i.Version, Held: i.held, Automatic: i.automatic, Architecture: "all",
			Half: i.status != "installed", Status: want + " ok " + i.status,
		}
	}
	return s, p.Power.On()
}

// candidate returns the package with this version, or the newest one if version is empty.
func (p *Packages) candidate(name, version string) *Package {
	var best *Package
	for i := range p.offers {
		o := &p.offers[i]
		if o.Name != name || version != "" && o.Version != version {
			continue
		}
		if best == nil || newer(o.Version, best.Version) {
			best = o
		}
	}
	return best
}

// NotOffered returns the packages that the repository does not have in these versions.
func (p *Packages) NotOffered(_ context.Context, versions map[string]string) (names []string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for name, version := range versions {
		if p.candidate(name, version) == nil {
			names = append(names, name)
		}
	}
	return names, p.Power.On()
}

func newer(a, b string) bool { c, err := dpkg.Compare(a, b); return err == nil && c > 0 }

// Simulate returns what a change would do.
func (p *Packages) Simulate(_ context.Context, change host.PackageChange, _ ...host.PackageChange) (host.PackageSimulation, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change.Hold = "" // apt simulates with the holds that exist
	packages, reason := p.transaction(change, nil)
	s := host.PackageSimulation{OK: reason == nil, Reason: reason}
	slices.SortFunc(packages, func(a, b *Package) int { return strings.Compare(a.Name, b.Name) })
	for _, c := range packages {
		switch i := p.has[c.Name]; {
		case change.Absent:
			s.Removes = append(s.Removes, c.Name)
		case i == nil || i.Version == c.Version:
			s.Installs = append(s.Installs, c.Name+"="+c.Version)
		case newer(i.Version, c.Version):
			s.Downgrades = append(s.Downgrades, c.Name+"="+c.Version)
		default:
			s.Upgrades = append(s.Upgrades, c.Name+"="+c.Version)
		}
	}
	return s, p.Power.On()
}

// transaction returns the packages that a change installs or removes, dependencies first, and why it is not possible.
func (p *Packages) transaction(c host.PackageChange, mayRemove []string) (packages []*Package, reason *fault.Error) {
	i, offer := p.has[c.Name], p.candidate(c.Name, c.Version)
	switch {
	case c.Absent && i == nil, !c.Absent && i != nil && i.status == "installed" && (c.Version == "" || c.Version == i.Version):
		return nil, nil
	case !c.Absent && offer == nil:
		return nil, fault.New(fault.NotAvailable, "no repository offers %s %s", c.Name, c.Version)
	case i != nil && i.held && c.Hold == "":
		reason = fault.New(fault.Held, "%s is held", c.Name)
	}
	also := func(name string) {
		more, why := p.transaction(host.PackageChange{Name: name, Absent: c.Absent}, mayRemove)
		if c.Absent && !slices.Contains(mayRemove, name) {
			why = fault.New(fault.WouldRemove, "%s would be removed too", name)
		}
		more = slices.DeleteFunc(more, func(o *Package) bool { return slices.Contains(packages, o) })
		packages, reason = append(packages, more...), cmp.Or(reason, why)
	}
	if !c.Absent {
		for _, name := range offer.Depends {
			also(name)
		}
		return append(packages, offer), reason
	}
	for _, name := range slices.Sorted(maps.Keys(p.has)) {
		if slices.Contains(p.has[name].Depends, c.Name) {
			also(name)
		}
	}
	return slices.Insert(packages, 0, &i.Package), reason
}

// Change makes one change after another. It stops when the power is cut.
func (p *Packages) Change(_ context.Context, changes []host.PackageChange, mayRemove ...string) []host.PackageResult {
	p.mu.Lock()
	defer p.mu.Unlock()
	results := make([]host.PackageResult, len(changes))
	for n, c := range changes {
		results[n].Changed, results[n].Err = p.change(c, mayRemove)
		if i := p.has[c.Name]; i != nil && results[n].Err == nil {
			i.held, i.automatic = c.Hold == host.OnHold || i.held && c.Hold == "", false
		}
	}
	return results
}

func (p *Packages) change(c host.PackageChange, mayRemove []string) (changed []string, err error) {
	packages, reason := p.transaction(c, mayRemove)
	if reason != nil {
		return nil, reason
	}
	if i := p.has[c.Name]; i != nil && i.status == "installed" && c.Version != "" && !c.Downgrade && newer(i.Version, c.Version) {
		return nil, fault.New(fault.Invalid, "a downgrade of %s was not requested", c.Name)
	}
	for _, o := range packages {
		step, result := p.installOne, "="+o.Version
		if c.Absent {
			step, result = p.remove, "-"
		}
		if err := step(o); err != nil {
			return changed, err
		}
		changed = append(changed, o.Name+result)
	}
	return changed, nil
}

// installOne unpacks and configures one package.
func (p *Packages) installOne(c *Package) error {
	if err := p.status(c, "unpacked"); err != nil {
		return err
	}
	tree := files.NewWriteTree(p.FS, 0)
	for _, f := range slices.Sorted(maps.Keys(c.Files)) {
		if err := writeFile(tree, f, c.Files[f]); err != nil {
			return err
		}
	}
	// The times of dpkg's file list are those of the installation.
	if err := writeFile(tree, "/var/lib/dpkg/info/"+c.Name+".list", c.Version+"\n"); err != nil {
		return err
	}
	if err := p.script(tree, c); err != nil {
		return err
	}
	return p.status(c, "installed")
}

// script does what a maintainer script does after the installation.
func (p *Packages) script(tree files.WriteTree, c *Package) error {
	for n, group := range c.Groups {
		groups, _ := p.FS.Content("/etc/group")
		if strings.Contains("\n"+groups, "\n"+group+":") {
			continue
		}
		if err := writeFile(tree, "/etc/group", fmt.Sprintf("%s%s:x:%d:\n", groups, group, 900+n)); err != nil {
			return err
		}
	}
	if len(c.Starts) == 0 {
		return nil
	}
	ctx := context.Background()
	if err := p.Units.Reload(ctx); err != nil {
		return err
	}
	for _, unit := range c.Starts {
		if _, err := p.Units.EnableFile(ctx, unit); err != nil {
			return err
		}
		if _, err := p.Units.Job(ctx, host.RestartUnit, unit); err != nil {
			return err
		}
	}
	return nil
}

// status changes dpkg's database, which is durable at once.
func (p *Packages) status(c *Package, word string) error {
	if err := p.Power.Effect(); err != nil {
		return err
	}
	p.has[c.Name] = &installed{Package: *c, status: word, automatic: p.has[c.Name] == nil || p.has[c.Name].automatic}
	return nil
}

// writeFile writes a file that root owns, and creates missing directories.
func writeFile(tree files.WriteTree, p, content string) error {
	if err := parents(tree, path.Dir(p)); err != nil {
		return err
	}
	return tree.Replace(p, []byte(content), files.Owner{Mode: 0o644})
}

func parents(tree files.WriteTree, p string) error {
	s, err := tree.Stat(p)
	switch {
	case err != nil:
		return err
	case s.Exists && s.Mode == 0o700 && strings.HasPrefix(p, "/usr/"):
		return tree.Chmod(p, 0o755, "directory") // an interrupted installation created it
	case s.Exists:
		return nil
	}
	if err := parents(tree, path.Dir(p)); err != nil {
		return err
	}
	return tree.MakeDirectory(p, files.Owner{Mode: 0o755})
}

// remove removes a package. Its units keep running, as if its scripts did not stop them.
func (p *Packages) remove(c *Package) error {
	tree := files.NewWriteTree(p.FS, 0)
	for _, f := range append(slices.Sorted(maps.Keys(c.Files)), "/var/lib/dpkg/info/"+c.Name+".list") {
		if err := tree.Remove(f); errors.Is(err, ErrCut) { // any other error means that the directory was removed before
			return err
		}
	}
	err := p.Power.Effect()
	if err == nil {
		delete(p.has, c.Name)
	}
	return err
}
