package systemd

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/internal/mount"
	"gyrum.ai/engine/internal/pkgdb"
	"gyrum.ai/engine/internal/systemdpath"
)

// absent is the digest of an input that does not exist.
const absent = "absent"

// inputs returns everything that the unit is started from: its fragment, drop-ins and environment files, and what
// restart_on and reload_on name.
func (u *Units) inputs(ctx context.Context, p Properties, q host.UnitQuery) ([]Input, error) {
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
		if f != "" && !systemdpath.Control(f) && !slice {
			in, err := u.unitFile(p, q, f)
			in.Reload = same
			add(in, err)
		}
	}
	for _, f := range q.Definitions {
		if seen[f] || slice || systemdpath.Control(f) || slices.Contains(systemdpath.Outranked(q.Name, p.Fragment), f) {
			continue
		}
		// The manager forgets a file that was removed, although the process still runs with its settings.
		if in, err := u.unitFile(p, q, f); in.Absent {
			in.Reload = same
			add(in, err)
		}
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
			in, err := u.resource(ctx, q, r)
			in.Reload = r.Reload
			add(in, err)
		}
	}
	return inputs, failed
}

// unitFile returns an input that is a fragment or a drop-in.
func (u *Units) unitFile(p Properties, q host.UnitQuery, f string) (Input, error) {
	in, err := u.file(q, f, f)
	in.UnitFile, in.Generated = true, systemdpath.Generated(f)
	if err == nil && in.Generated && p.Source != "" {
		var source Input
		source, err = u.file(q, p.Source, p.Source)
		in.MTime, in.CTime = source.MTime, source.CTime
		if initScript(p) != "" || systemdpath.Quadlet(p.Source) { // other sources, such as /etc/fstab, define several units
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
		Change: fact.Change}
	if in.Absent {
		in.Digest = absent
	}
	return in, nil
}

// resource returns an input that restart_on or reload_on names.
func (u *Units) resource(ctx context.Context, q host.UnitQuery, r host.UnitInput) (Input, error) {
	switch {
	case r.Path != "" && mount.UnitOfInput(r.ID) != "":
		return u.mountPointInput(ctx, q, r)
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
	mounted := p.ActiveEnter
	if len(p.TriggeredBy) > 0 {
		mounted = 0
	}
	changed := max(r.Change.At, mounted, 1)
	return Input{Name: r.ID, Digest: "mount " + strconv.FormatInt(mounted, 10), MTime: changed, CTime: changed, Change: r.Change}, nil
}

// mountPointInput returns an input that is a mount which a pattern for files covers. It changes when an apply changes the mount, and when
// the directory at its path does. Its ctime is that of the mount, because each new file in the directory changes the directory's own.
func (u *Units) mountPointInput(ctx context.Context, q host.UnitQuery, r host.UnitInput) (Input, error) {
	in, err := u.file(q, r.ID, r.Path)
	if err != nil {
		return Input{}, err
	}
	mounted, err := u.mountInput(ctx, r)
	in.CTime = mounted.CTime
	if r.Change.At != 0 {
		in.Change = r.Change
	}
	return in, err
}
