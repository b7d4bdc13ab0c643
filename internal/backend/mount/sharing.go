package mount

import (
	"slices"
	"strings"

	"gyrum.ai/internal/system/livestate"
)

// superReadOnly reports whether the file system is read-only, and with it each of its mounts.
func (m *mounted) superReadOnly() bool { return strings.HasPrefix(m.super, "ro") }

// readOnly reports whether this mount is read-only, whatever its file system is.
func (m *mounted) readOnly() bool { return strings.HasPrefix(m.flags, "ro") }

func writability(readOnly bool) string {
	if readOnly {
		return "ro"
	}
	return "rw"
}

// others returns the other mounts of the mounted file system: bind mounts, and other subvolumes of btrfs.
func (p *point) others() table {
	return slices.DeleteFunc(slices.Clone(p.table), func(m mounted) bool { return m.number != p.live.number || m.id == p.live.id })
}

// holders returns the mounts, at any path, of the device or image that an entry names.
func (p *point) holders(e Entry) (all table, err error) {
	if e.sourceFile() == "" || parseOptions(e.Options).binds() {
		return nil, nil
	}
	for i := range p.table {
		m := &p.table[i]
		if !strings.HasPrefix(m.source, "/") || m.remote() {
			continue
		}
		same, err := isMounted(p.r, e, m)
		if err != nil {
			return nil, err
		}
		if same {
			all = append(all, *m)
		}
	}
	return all, nil
}

// wantedOptions returns the options of the resource for a path, or else those of its entry in fstab. declared reports which.
func (p *point) wantedOptions(at string) (o options, declared bool) {
	for _, res := range p.r.Resources() {
		if livestate.IsMount(res) && Path(res) == at && res.Text("state") != "absent" {
			return parseOptions(declaredOptions(res)), true
		}
	}
	for _, e := range p.entries {
		if e.Path == at {
			return parseOptions(e.Options), false
		}
	}
	return options{}, false
}

// asksFor reports whether the options have one of the driver's, or agree with the state of a flag such as async.
func (o options) asksFor(option string) bool {
	for _, f := range flags {
		if option == f.on || option == f.off {
			return o.flags != nil && o.flags[f.on] == (option == f.on)
		}
	}
	return slices.Contains(o.data, option)
}

// surprised returns the paths of those mounts that options of the whole file system would change, although nobody asked for that.
// A declared bind mount has no such options of its own: it follows its source.
func (p *point) surprised(mounts table, changes []string) (paths []string) {
	for _, m := range mounts {
		wanted, declared := p.wantedOptions(m.path)
		differs := slices.ContainsFunc(changes, func(option string) bool {
			follows := declared && wanted.binds() && option != "ro" && option != "rw"
			return !follows && !wanted.asksFor(option)
		})
		if differs && !slices.Contains(paths, m.path) {
			paths = append(paths, m.path)
		}
	}
	return paths
}

// superFlags returns those of the flags that belong to the file system.
func superFlags(list []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(option string) bool {
		return !slices.ContainsFunc(flags, func(f flag) bool { return f.super && (option == f.on || option == f.off) })
	})
}

// spareOthers blocks a remount that would change other mounts of the file system, now or at the next boot.
func (p *point) spareOthers(lacksFlags, lacksData []string) {
	if p.changesOnlyItself(parseOptions(p.now.Options)) || p.r.Undoing() {
		return
	}
	others := p.others()
	shared := slices.Concat(superFlags(lacksFlags), lacksData)
	p.refuseToSurprise(others, shared)
	if len(shared) > 0 && p.Obstacle == "" {
		p.AlsoChanges = shownPaths(others.paths())
	}

	writable := slices.DeleteFunc(others, func(m mounted) bool { return m.readOnly() })
	switch {
	case slices.Contains(lacksFlags, "ro") && p.live.fstype != "btrfs": // only btrfs boots with ro for one mount and rw for another
		p.refuseToSurprise(writable, []string{"ro"})
	case slices.Contains(lacksFlags, "rw") && p.live.superReadOnly():
		p.refuseToSurprise(writable, []string{"rw"})
	}
}

// spareHolders blocks a mount of a file system that is mounted elsewhere without the declared options. The kernel would ignore them now,
// and at a boot the first mount would decide for all.
func (p *point) spareHolders() error {
	holders, err := p.holders(*p.now)
	if err != nil || len(holders) == 0 {
		return err
	}
	p.refuseWhileHeld(holders)
	if !p.BootDiffers || p.boot == nil {
		return nil
	}
	unproven, err := p.unproven()
	p.refuseToSurprise(holders, unproven)
	return err
}

// refuseWhileHeld blocks options that only the first mount of a device can set, if the device stays mounted elsewhere without them.
// The kernel would accept the new mount and ignore them.
func (p *point) refuseWhileHeld(holders table) {
	elsewhere := slices.DeleteFunc(slices.Clone(holders), func(m mounted) bool { return m.path == p.path })
	if len(elsewhere) == 0 || p.nextBoot || p.r.Undoing() {
		return
	}
	first := &elsewhere[0]
	other, unreported := p.compareData(p.dataFor(*p.now, first), first)
	ignored := slices.DeleteFunc(slices.Concat(other, unreported), func(option string) bool {
		selectsSubvolume := strings.HasPrefix(option, "subvol") // each mount has its own
		return selectsSubvolume || first.remountable(option)
	})
	if len(ignored) > 0 {
		p.refuse("only the first mount of a file system can set %s, and this one is also mounted at %s; unmount that first",
			redact(strings.Join(ignored, ",")), shownPaths(elsewhere.paths()))
	}
}

func (p *point) refuseToSurprise(mounts table, changes []string) {
	if paths := p.surprised(mounts, changes); len(paths) > 0 {
		p.refuse("%s applies to the whole file system, so it would also change %s; declare the same there, or unmount that first",
			redact(strings.Join(changes, ",")), shownPaths(paths))
	}
}

// changesOnlyItself reports whether a remount with these options never reaches the file system.
func (p *point) changesOnlyItself(o options) bool { return o.binds() || p.live.remote() }

func (t table) paths() (all []string) {
	for _, m := range t {
		all = append(all, m.path)
	}
	return all
}

func shownPaths(paths []string) string {
	return livestate.Shown(strings.Join(slices.Compact(slices.Sorted(slices.Values(paths))), ", "))
}
