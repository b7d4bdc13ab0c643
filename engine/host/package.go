package host

import (
	"context"
	"encoding/json"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/canonical"
)

// Packages answers questions about packages. Its errors are faults (package fault). A database that cannot be read is
// an error, and never means that a package is not installed. An implementation may read everything once and answer
// from memory until Forget.
type Packages interface {
	// Package returns the state of one package. For a name that dpkg does not know, Known is false and there is no
	// error.
	Package(ctx context.Context, name string) (PackageState, error)
	// Interrupted reports whether a run of the package manager was interrupted and not completed.
	Interrupted(ctx context.Context) (bool, error)
	// Compare orders two versions by the package manager's rules: -1, 0 or 1.
	Compare(a, b string) (int, error)
	// Simulate returns what a change would do. It writes nothing, not even a cache. others are the other changes that the
	// host's resources declare. If all of them are possible together, one simulation answers for all.
	Simulate(ctx context.Context, change PackageChange, others ...PackageChange) (PackageSimulation, error)
	// NotOffered returns which of the packages no repository of this host has in the version that the map gives for their names.
	NotOffered(ctx context.Context, versions map[string]string) ([]string, error)
	// Forget drops the cached answers. It is called after an action that may have changed packages.
	Forget()
}

// PackageWriter changes packages.
type PackageWriter interface {
	// Change makes the changes, if possible in one transaction, and returns the result of each, in the same order. A change
	// that is impossible does not stop the others. No other packages are removed, except those in mayRemove.
	Change(ctx context.Context, changes []PackageChange, mayRemove ...string) []PackageResult
}

// PackageResult is what came of one change.
type PackageResult struct {
	// Changed lists the packages that did change, even after a failure: name=version, or name- for a removed one.
	Changed []string
	// Err is a fault if the change failed.
	Err error
}

// PackageState is what dpkg knows of a package.
type PackageState struct {
	// Known reports whether dpkg has a record of the name.
	Known bool `json:"known"`
	// Installed reports whether the package is installed and whole.
	Installed bool `json:"installed"`
	// Version is the installed version, or the one that a half state is about.
	Version string `json:"version"`
	// Status is dpkg's three words.
	Status string `json:"status"`
	// Held reports whether the package is on hold.
	Held bool `json:"held"`
	// Automatic reports whether apt counts the package as installed only for others, so that autoremove may remove it.
	Automatic bool `json:"automatic,omitempty"`
	// Architecture is Debian's name of the architecture.
	Architecture string `json:"architecture"`
	// Half reports whether dpkg left it between two states: half-installed, unpacked, half-configured, reinst-required.
	Half bool `json:"half"`
	// HalfNeeds are the packages that this one depends on or recommends and that dpkg left between two states, each with
	// its status.
	HalfNeeds []string `json:"half_needs"`
	// Interrupted reports whether a run of dpkg was interrupted and not completed. Of all declared packages, only the first
	// one says so.
	Interrupted bool `json:"interrupted"`
	// Virtual reports whether no real package has the name but others provide it.
	Virtual bool `json:"virtual"`
	// Providers are the installed or available packages that provide the name.
	Providers []string `json:"providers"`
	// SnapStub reports whether the package only installs a snap.
	SnapStub bool `json:"snap_stub,omitempty"`
	// SnapWarning is why the declared state of the package is not that of its snap, or "".
	SnapWarning string `json:"snap_warning,omitempty"`
	// Unattended reports whether unattended-upgrades may move the package away from its declared version.
	Unattended bool `json:"unattended,omitempty"`
	// DebDigest is the SHA-256 digest of the .deb file from which gyrum installed this version.
	DebDigest string `json:"deb_digest,omitempty"`
	// KeptDeb is the path of gyrum's copy of that file, if it has one.
	KeptDeb string `json:"kept_deb,omitempty"`
	// URLChanged reports whether gyrum has fetched the declared digest from another URL.
	URLChanged bool `json:"url_changed,omitempty"`
	// Reinstall reports whether an undo has to replace that file by a repository's build, even of the same version.
	Reinstall bool `json:"reinstall,omitempty"`
	// Substitutes are the installed providers that no resource declares.
	Substitutes []string `json:"substitutes,omitempty"`
	// Satisfied reports whether a package of the resource's field satisfied_by takes the place of this one.
	Satisfied bool `json:"satisfied,omitempty"`
}

// Hold is what becomes of a package's hold.
type Hold string

// The values of Hold, apart from "".
const (
	OnHold  Hold = "hold"
	Release Hold = "unhold"
)

// PackageChange is a change of one package. An installed package also counts as wanted from then on, and not as installed for others.
type PackageChange struct {
	Name string
	// Version is the exact version to install. If it is empty, apt chooses one.
	Version string
	// Absent asks for the removal of the package. Its configuration files stay, unless Purge is set.
	Absent, Purge bool
	// Hold says whether the package is on hold afterwards. If it is empty, a package on hold is not changed.
	Hold Hold
	// Downgrade allows Version to replace a newer one.
	Downgrade bool
	// Reinstall asks for the repository's build of Version, even if that version is installed.
	Reinstall bool
	// Recommends is "true" or "false" to override whether apt installs recommended packages.
	Recommends string
}

// PackageSimulation is what a change would do.
type PackageSimulation struct {
	// OK reports whether the change would go through.
	OK bool `json:"ok"`
	// Installs are name=version, the package itself among them.
	Installs []string `json:"installs"`
	// Upgrades are name=version, as Installs are.
	Upgrades []string `json:"upgrades"`
	// Downgrades are name=version, as Installs are.
	Downgrades []string `json:"downgrades"`
	// Removes are names.
	Removes []string `json:"removes"`
	// Reason is why the change would not go through: not-available, virtual, held, would-remove, broken or lists-missing.
	Reason *fault.Error `json:"reason,omitempty"`
}

var packageCapabilities = []Capability{
	{
		Name: "package", Side: Read, Keys: []string{"name"}, Handler: ask((*Reader).packageState),
		Doc: "returns what dpkg knows of a package",
	},
	{
		Name: "package_compare", Side: Read, Handler: ask((*Reader).packageCompare),
		Doc: "returns the order of two versions by dpkg's rules",
	},
	{
		Name: "package_simulate", Side: Read, Keys: []string{"name"}, Handler: ask((*Reader).packageSimulate),
		Doc: "returns what a change of a package would do. State is present or absent; with an empty version apt chooses one",
	},
	{
		Name: "package_install", Side: Write, Keys: []string{"name"}, Requires: declaredPresent, Handler: joint((*Writer).packageInstall),
		Doc: "installs a package and returns what changed. With a version it installs exactly that one; " +
			"only with downgrade may it replace a newer one",
	},
	{
		Name: "package_remove", Side: Write, Keys: []string{"name"}, Requires: declaredAbsent, Handler: joint((*Writer).packageRemove),
		Doc: "removes a package, keeps its configuration files, and returns what changed",
	},
}

// packageReply is what dpkg knows of a package.
type packageReply PackageState

// simulationReply is what a change of a package would do.
type simulationReply PackageSimulation

func (r *Reader) packageState(ctx context.Context, q nameRequest) (packageReply, error) {
	s, err := r.cfg.Packages.Package(ctx, q.Name)
	if err == nil && q.Name == r.firstPackage() {
		s.Interrupted, err = r.cfg.Packages.Interrupted(ctx)
	}
	if res := r.resources[typePackage+":"+q.Name]; res != nil && err == nil {
		s.SnapWarning = r.snapWarning(res, s)
		if s.Unattended, err = r.upgradedUnattended(ctx, res, s); err == nil {
			err = r.addDebOrigin(res, &s)
		}
	}
	if err == nil && !s.Installed && !s.Half {
		s.Satisfied, err = packageChoice{r}.isSatisfied(ctx, q.Name)
	}
	if !s.Installed {
		s.Substitutes = slices.DeleteFunc(slices.Clone(s.Providers), func(name string) bool { return r.resources[typePackage+":"+name] != nil })
	}
	fillNil(&s.Providers, &s.HalfNeeds)
	return packageReply(s), err
}

// findFirstPackage returns the name of the declared package that reports an interrupted run of
// dpkg: the first one that is declared present, or else the first one. One that may never be
// installed comes last, since it could not complete that run.
func (r *Reader) findFirstPackage() string {
	changes := slices.DeleteFunc(r.declaredPackages(), func(c PackageChange) bool { return hasAlternatives(r.resources[typePackage+":"+c.Name]) })
	if len(changes) == 0 {
		changes = r.declaredPackages()
	}
	if len(changes) > 0 {
		return changes[max(0, slices.IndexFunc(changes, func(c PackageChange) bool { return !c.Absent }))].Name
	}
	return ""
}

// declaredPackages returns the changes that would bring all declared packages to their declared state.
func (r *Reader) declaredPackages() []PackageChange {
	var changes []PackageChange
	for _, res := range r.ordered {
		var d struct{ Name, Version, State string }
		if res.Type != typePackage || json.Unmarshal(res.Declared, &d) != nil {
			continue
		}
		if d.Version == "present" {
			d.Version = ""
		}
		changes = append(changes, PackageChange{Name: d.Name, Version: d.Version, Absent: d.State == "absent", Recommends: r.recommends(d.Name)})
	}
	return changes
}

// recommends returns the declared PackageChange.Recommends of a package.
func (r *Reader) recommends(name string) string {
	if res := r.resources[typePackage+":"+name]; res != nil {
		return string(canonical.Members(res.Declared).Get("recommends"))
	}
	return ""
}

type compareRequest struct {
	A string `json:"a"`
	B string `json:"b"`
}

// orderReply is the order of two versions.
type orderReply struct {
	// Order is -1, 0 or 1.
	Order int `json:"order"`
}

func (r *Reader) packageCompare(_ context.Context, q compareRequest) (orderReply, error) {
	order, err := r.cfg.Packages.Compare(q.A, q.B)
	return orderReply{order}, err
}

type simulateRequest struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
	State   string `json:"state"` // present or absent
}

func (r *Reader) packageSimulate(ctx context.Context, q simulateRequest) (simulationReply, error) {
	if q.State != "present" && q.State != "absent" {
		return simulationReply{}, fault.New(fault.Invalid, "a package is present or absent, not %q", q.State)
	}
	change := PackageChange{Name: q.Name, Version: q.Version, Absent: q.State == "absent", Recommends: r.recommends(q.Name)}
	others := slices.DeleteFunc(r.declaredPackages(), func(c PackageChange) bool {
		satisfied, err := packageChoice{r}.isSatisfied(ctx, c.Name) // the package's own observation reports an error
		return satisfied || err != nil || isDeb(r.resources[typePackage+":"+c.Name])
	})
	installed, pending := r.declaredDebs(ctx)
	s, err := r.cfg.Packages.Simulate(pkgdb.Keeping(ctx, installed), change, others...)
	if err == nil {
		err = aptHost{liveReader{r}}.undecided(ctx, change, s, pending)
	}
	fillNil(&s.Installs, &s.Upgrades, &s.Downgrades, &s.Removes)
	return simulationReply(s), err
}

type installRequest struct {
	Name      string `json:"name"`
	Version   string `json:"version,omitempty"`
	Downgrade bool   `json:"downgrade"`
}

// changedReply lists what changed, also when something failed.
type changedReply struct {
	Changed []string     `json:"changed"`
	Error   *fault.Error `json:"error,omitempty"`
}

func (w *Writer) packageInstall(ctx context.Context, q installRequest) (changedReply, error) {
	if q.Downgrade && q.Version == "" {
		return changedReply{}, misusef("a downgrade of %s names no version", q.Name)
	}
	return w.changePackage(ctx, "package_install", PackageChange{Name: q.Name, Version: q.Version, Downgrade: q.Downgrade})
}

func (w *Writer) packageRemove(ctx context.Context, q nameRequest) (changedReply, error) {
	return w.changePackage(ctx, "package_remove", PackageChange{Name: q.Name, Absent: true})
}

// changePackage passes a change of a package on to the group, with what the resource declares besides.
func (w *Writer) changePackage(ctx context.Context, effect string, p PackageChange) (changedReply, error) {
	if res := w.r.resources[typePackage+":"+p.Name]; res != nil {
		var d struct {
			Hold  *bool
			Purge bool
		}
		if err := declaredOf(res, &d); err != nil {
			return changedReply{}, err
		}
		p.Purge, p.Recommends = p.Absent && d.Purge, w.r.recommends(p.Name)
		if d.Hold != nil {
			p.Hold = Release
			if *d.Hold {
				p.Hold = OnHold
			}
		}
	}
	groupOf(ctx).add(drift.BatchPackages, &change{Effect: Effect{Resource: w.r.ownerID(typePackage, p.Name), Name: effect, Target: p.Name}, pkg: &p})
	return changedReply{Changed: []string{}}, nil
}

// changePackages makes several changes of packages, if possible in one transaction.
func (w *Writer) changePackages(ctx context.Context, changes []*change) {
	w.changingInputs(ctx, changes, func() {
		defer w.r.Forget() // packages and commands can change accounts, units and other packages
		changes := w.withUsableSources(ctx, changes)
		if len(changes) == 0 {
			return
		}
		wanted := make([]PackageChange, len(changes))
		for i, c := range changes {
			wanted[i] = *c.pkg
		}
		var results []PackageResult
		err := w.watchUnitFiles(ctx, changes[0].Effect, func() error {
			results = w.changeInOrder(ctx, wanted)
			return results[0].Err
		})
		if results == nil { // it has not begun
			results = slices.Repeat([]PackageResult{{Err: err}}, len(changes))
		}
		results[0].Err = err
		for i, r := range results {
			reply := changedReply{Changed: append([]string{}, r.Changed...)}
			if changes[i].err = r.Err; r.Err != nil {
				reply.Error = fault.Of(w.r.concealed(r.Err)) // it may quote what a package's script printed
			}
			changes[i].output = reply
		}
	})
}

// declaredAbsentPackages lists the packages that are declared absent on this host. Another package's change may
// remove them too, whatever the order of the resources is.
func (w *Writer) declaredAbsentPackages() []string {
	var names []string
	for _, c := range w.r.declaredPackages() {
		if c.Absent {
			names = append(names, c.Name)
		}
	}
	return names
}
