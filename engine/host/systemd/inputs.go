package systemd

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/backend/mount"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/system/sdbus"
)

// absent is the digest of an input that does not exist.
const absent = "absent"

// inputs returns everything that the unit is started from: its fragment, drop-ins and environment files, and what
// restart_on and reload_on name.
func (u *Units) inputs(ctx context.Context, p sdbus.Properties, q host.UnitQuery) ([]Input, error) {
	var inputs []Input
	var failed error
	seen := map[string]bool{}
	add := func(in Input, err error) {
		failed = cmp.Or(failed, err)
		if !seen[in.Name] {
			seen[in.Name] = true
			inputs = append(inputs, in)
		}
	}
	same, slice := u.sameMount(p), strings.HasSuffix(p.ID, ".slice")
	for _, f := range append([]string{p.Fragment}, p.DropIns...) {
		// systemd applies the limits of a slice when it reads them. A restart would end everything that runs in it.
		if f != "" && !unitfile.Control(f) && !slice {
			in, err := u.unitFile(p, q, f)
			in.Reload = same
			add(in, err)
		}
	}
	for _, f := range q.Definitions {
		if seen[f] || slice || unitfile.Control(f) || slices.Contains(unitfile.Outranked(q.Name, p.Fragment), f) {
			continue
		}
		// The manager forgets a file that was removed, although the process still runs with its settings.
		if in, err := u.unitFile(p, q, f); in.Absent {
			in.Reload = same
			add(in, err)
		}
	}
	for _, image := range u.imagesOf(p) {
		add(u.imageInput(q, image))
	}
	for _, e := range p.EnvironmentFiles {
		paths := []string{e.Pattern}
		if strings.ContainsAny(e.Pattern, "*?[") {
			var err error
			if paths, err = u.Glob(e.Pattern); err != nil {
				return nil, err
			}
			if q.Declared != nil {
				paths = append(paths, q.Declared(e.Pattern)...)
			}
		}
		for _, f := range paths {
			add(u.file(q, f, f))
		}
	}
	for _, r := range q.Inputs {
		if !seen[r.Path] { // else the file is already in the list, by its path
			in, err := u.resource(ctx, p, q, r)
			in.Reload = r.Reload
			add(in, err)
		}
	}
	return inputs, failed
}

// unitFile returns an input that is a fragment or a drop-in.
func (u *Units) unitFile(p sdbus.Properties, q host.UnitQuery, f string) (Input, error) {
	in, err := u.file(q, f, f)
	in.UnitFile, in.Generated = true, unitfile.Generated(f)
	if err == nil && in.Generated && p.Source != "" {
		var source Input
		source, err = u.file(q, p.Source, p.Source)
		in.MTime, in.CTime = source.MTime, source.CTime
		if initScript(p) != "" || unitfile.Quadlet(p.Source) { // other sources, such as /etc/fstab, define several units
			in.Change = source.Change
		}
	}
	return in, err
}

// file returns an input that is a path.
func (u *Units) file(q host.UnitQuery, name, path string) (Input, error) {
	fact, err := q.Inspect(path)
	if err != nil {
		return Input{}, err
	}
	in := Input{Name: name, LeadsTo: fact.LeadsTo, Absent: !fact.Exists, Digest: fact.Digest, Other: fact.Other, MTime: fact.MTime, CTime: fact.CTime,
		Change: fact.Change, Once: fact.Once}
	if fact.Renewable { // a user who cannot read the records cannot see a reload either
		in.renewable = u.record(q.Name) != nil || !u.unreadable()
	}
	if in.Absent {
		in.Digest = absent
	}
	return in, nil
}

// resource returns an input that restart_on or reload_on names.
func (u *Units) resource(ctx context.Context, p sdbus.Properties, q host.UnitQuery, r host.UnitInput) (Input, error) {
	switch {
	case r.Path != "" && mount.UnitOfInput(r.ID) != "":
		return u.mountPointInput(ctx, p, q, r)
	case r.Path != "":
		return u.file(q, r.ID, r.Path)
	case r.Package != "":
	case u.record(q.Name) == nil && u.unreadable():
		return Input{Name: r.ID}, nil // this user cannot know when the command ran
	case mount.UnitOfInput(r.ID) != "":
		return u.mountInput(ctx, r)
	default: // a command has no content, so only the time of its last run counts
		ran := max(r.Change.At, 1)
		return Input{Name: r.ID, Digest: "command", MTime: ran, CTime: ran, Change: r.Change}, nil
	}
	s, err := u.Packages.Package(ctx, r.Package)
	if err != nil {
		return Input{}, err
	}
	if !s.Installed {
		return Input{Name: r.ID, Absent: true, Digest: absent, Change: r.Change}, nil
	}
	in := Input{Name: r.ID, Digest: s.Version, Change: r.Change}
	for _, f := range pkgdb.Open("/").InstallMarkers(pkgdb.BaseName(r.Package), s.Architecture) {
		fact, err := q.Inspect(f)
		if err != nil {
			return Input{}, err
		}
		if fact.Exists {
			in.MTime, in.CTime = fact.MTime, fact.CTime
			break
		}
	}
	return in, nil
}

// mountInput returns an input that is a mount. It changes when an apply changes it, and when anybody mounts the file system. An automount
// does not count, because it comes when a process first uses it.
func (u *Units) mountInput(ctx context.Context, r host.UnitInput) (Input, error) {
	p, err := u.manager.Properties(ctx, mount.UnitOfInput(r.ID))
	if err != nil {
		return Input{}, err
	}
	return inputOfMount(p, r), nil
}

// inputOfMount is mountInput for the properties of the mount's unit.
func inputOfMount(m sdbus.Properties, r host.UnitInput) Input {
	changed := max(r.Change.At, mountedAt(m), 1)
	return Input{Name: r.ID, Digest: "mount " + strconv.FormatInt(mountedAt(m), 10), MTime: changed, CTime: changed, Change: r.Change}
}

// mountedAt returns when the file system of a mount unit was last mounted, and zero for an automount.
func mountedAt(m sdbus.Properties) int64 {
	if len(m.TriggeredBy) > 0 {
		return 0
	}
	return m.ActiveEnter
}

// mountPointInput returns an input that is a mount which a pattern for files covers. If the unit has missed the mount, that is the input
// of a listed mount. Otherwise it is the directory at the mount's path, which the records of all versions have. Its ctime is that of the
// last change by an apply, because each new file in the directory changes the directory's own.
func (u *Units) mountPointInput(ctx context.Context, p sdbus.Properties, q host.UnitQuery, r host.UnitInput) (Input, error) {
	m, err := u.manager.Properties(ctx, mount.UnitOfInput(r.ID))
	if err != nil {
		return Input{}, err
	}
	missed, err := u.missedMount(ctx, p, m)
	if missed || err != nil {
		return inputOfMount(m, r), err
	}
	in, err := u.file(q, r.ID, r.Path)
	in.CTime = max(r.Change.At, 1)
	if r.Change.At != 0 {
		in.Change = r.Change
	}
	return in, err
}

// missedMount reports whether a file system was mounted after a running unit had started. It does not count if the same would happen at
// each start: the unit is ordered before the mount, or may have mounted it itself.
func (u *Units) missedMount(ctx context.Context, p, m sdbus.Properties) (bool, error) {
	start := max(p.InactiveExit, p.FirstMainStart())
	if len(m.WantedBy) == 0 { // systemd does not mount it
		start = max(start, p.ActiveEnter)
	}
	isLater := p.Running() && m.Running() && mountedAt(m) > start
	if !isLater {
		return false, nil
	}
	precedes, err := u.precedes(ctx, p, m.ID)
	return !precedes, err
}

// precedes reports whether a unit is ordered before another one, directly or through others.
func (u *Units) precedes(ctx context.Context, p sdbus.Properties, other string) (bool, error) {
	later := slices.Clone(p.Before)
	for i := 0; i < len(later) && !slices.Contains(later, other); i++ {
		next, err := u.manager.Properties(ctx, later[i])
		if err != nil {
			return false, err
		}
		for _, name := range next.Before {
			if !slices.Contains(later, name) {
				later = append(later, name)
			}
		}
	}
	return slices.Contains(later, other), nil
}
