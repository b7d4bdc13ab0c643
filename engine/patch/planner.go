package patch

import (
	"context"
	"errors"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/containers"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/system"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/pkgdb"
	"slices"
	"time"
)

// Options are the options of a patch.
type Options struct {
	// Security installs only security updates and what they need.
	Security bool
	// Reboot adds a reboot to the plan. It happens if it is due after everything else has succeeded.
	Reboot bool
	// NoRefresh uses the package lists without fetching them.
	NoRefresh bool
	// AllowReleaseInfoChange accepts a repository's new origin, label or codename.
	AllowReleaseInfoChange bool
	// Waiting, unless nil, is told which process the patch has to wait for.
	Waiting func(holder string) `json:"-"`
	// Versions lists NAME=VERSION. It replaces apt's candidates, and Security, if it is not empty or Fixed is set.
	Versions []string
	Fixed    bool
	// Images updates the images of the declared Compose projects in place of packages. Only the next two fields apply to it.
	Images bool
	// Projects and Digests are those of host.ImageSearch.
	Projects []string
	Digests  map[string]string
}

// staleLists is the age from which a patch notes that it has used old package lists.
const staleLists = 24 * time.Hour

// Planner chooses the updates for the host of a catalog.
type Planner struct {
	Declared *catalog.HostPlan
	Target   plan.Target
	// Containers has the machine's Docker, and the declared projects.
	Containers containers.Host

	Reader      *host.Reader
	Writing     func() host.WriteConfig
	StateDir    string
	PackageWait time.Duration
	Now         func() time.Time
}

// Packages chooses the versions of a patch of packages. Patch.Plan completes the result.
func (l Planner) Packages(ctx context.Context, o Options) (*Patch, error) {
	request, err := l.request(o)
	if err != nil {
		return nil, err
	}

	p := &Patch{Packages: system.Upgrader(l.PackageWait), Reboot: o.Reboot, StateDir: l.StateDir, LockWait: l.PackageWait}
	if !o.NoRefresh {
		if err := p.Packages.Refresh(ctx, o.AllowReleaseInfoChange); err != nil {
			return nil, l.hidden(ctx, err)
		}
	}
	if holder := (pkgdb.Dpkg{}).Holder(); holder != "" && o.Waiting != nil {
		o.Waiting(holder)
	}

	upgrade, err := p.Packages.PlanUpgrade(ctx, request)
	if err != nil {
		return nil, l.hidden(ctx, err)
	}
	p.Changes, p.HeldBack = upgrade.Changes, upgrade.HeldBack

	notes := upgrade.Notes
	if request.Versions == nil { // fixed versions do not claim to be all updates
		notes = append(notes, pkgdb.Dpkg{}.Caveats(l.Now())...)
		if at := p.Packages.ListsTime(); o.NoRefresh && !at.IsZero() && l.Now().Sub(at) > staleLists {
			notes = append(notes,
				"the package lists were not fetched, and may lack updates since "+at.Format(time.DateOnly))
		}
	}
	for _, note := range notes {
		p.Notes = append(p.Notes, l.Reader.Hide(ctx, note))
	}
	return p, nil
}

// request returns what apt may upgrade and remove without contradicting the catalog.
func (l Planner) request(o Options) (host.UpgradeRequest, error) {
	declared := Declared(l.Target.Resources)
	keep := func(name string) string {
		if l.Declared.IgnoresThing(l.Now(), drift.Package, name) {
			return "ignored by the catalog"
		}
		return Kept(declared[name])
	}
	removable := func(name string) bool { return declared[name] == nil && keep(name) == "" }
	request := host.UpgradeRequest{Security: o.Security, Keep: keep, Removable: removable}

	versions, err := system.Updates().ParseVersions(o.Versions)
	if o.Fixed || len(versions) > 0 {
		request.Versions = map[string]string{}
		for name, version := range versions {
			request.Versions[AptName(name)] = version
		}
	}
	return request, err
}

// hidden removes the host's secrets from an error of apt, which can quote its sources.
func (l Planner) hidden(ctx context.Context, err error) error {
	return errors.New(l.Reader.Hide(ctx, err.Error()))
}

// Images plans a patch of container images.
func (l Planner) Images(ctx context.Context, o Options) (*Planned, error) {
	found, notes, err := l.searchImages(ctx, host.ImageSearch{Projects: o.Projects, Digests: o.Digests})
	if err != nil {
		return nil, err
	}

	planned := l.planImages(found.Updates, &drift.Patch{Versions: []string{}, Notes: notes, Images: found})
	planned.projects = o.Projects
	planned.images.AdviseRepair(found.Down)
	return planned, nil
}

// ImageUndo plans the undo of a run that has updated images, and returns nil for another run. If
// down has the services of an outage, only their projects go back, and kept has the ids of the
// others.
func (l Planner) ImageUndo(items []drift.Item, down []string) (planned *Planned, kept []string) {
	updates := UpdatesIn(items, down)
	if len(updates) == 0 {
		return nil, nil
	}
	for i, u := range updates {
		updates[i].From, updates[i].To = u.To, u.From
	}

	for _, u := range UpdatesIn(items, nil) {
		if !slices.ContainsFunc(updates, func(undone drift.ImageUpdate) bool { return undone.Resource == u.Resource }) {
			kept = append(kept, u.Resource)
		}
	}
	return l.planImages(updates, nil), slices.Compact(kept)
}

func (l Planner) planImages(updates []drift.ImageUpdate, summary *drift.Patch) *Planned {
	images := &Images{Docker: l.Containers.Docker, Updates: updates, IsUndo: summary == nil}
	return &Planned{images: images, Target: images.Target(l.Target), Summary: summary}
}

// searchImages looks at the projects that are declared up.
func (l Planner) searchImages(ctx context.Context, search host.ImageSearch) (*drift.Images, []string, error) {
	var ids []string
	for _, p := range l.Containers.Projects {
		if p.IsUp && p.Resource != "" {
			ids = append(ids, p.Resource)
		}
	}

	defer l.Reader.Forget()
	found, notes, err := host.NewWriter(l.Reader, l.Writing(), nil).FindImageUpdates(ctx, ids, search)
	if len(ids) == 0 {
		notes = append(notes, "the catalog declares no Compose project that is up on this host")
	}
	return found, notes, err
}

// NoteProjectsDown gives the last report of a patch of images the projects that are down now. It
// follows the verdict, which has watched the new containers.
func (l Planner) NoteProjectsDown(ctx context.Context, planned *Planned, after *drift.Report) error {
	if after.Patch == nil || after.Patch.Images == nil || len(after.Patch.Images.Updates) == 0 {
		return nil
	}

	now, _, err := l.searchImages(ctx, host.ImageSearch{Projects: planned.projects, Digests: map[string]string{}})
	if err != nil {
		return err
	}
	planned.images.AdviseRepair(now.Down)

	summary := *after.Patch // the plan keeps its own
	images := *summary.Images
	images.Down = now.Down
	summary.Images = &images
	after.Patch = &summary
	return nil
}
