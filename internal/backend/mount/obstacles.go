package mount

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fetch"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/subpath"
)

// checkPlace looks at the mount point and the source, as far as the action needs them. It does not touch a mounted network file system
// or an automount, which could hang.
func (p *point) checkPlace() error {
	if p.Action != "" && p.Action != actRemount && p.isEssential() {
		advice := "; with next_boot: true, it writes the entry for the next boot"
		if p.remountedAtBoot() {
			advice = ""
		}
		p.refuse("gyrum only changes the options of %s, because the running system needs its files%s", p.path, advice)
	}
	if p.Action == actMount || p.Action == actReplace {
		if err := p.checkSource(*p.now); err != nil {
			return err
		}
	}
	if p.boot == nil && p.now == nil && p.Pending == "" && (p.BootDiffers || p.Action != "") {
		made, err := p.r.Readback("directory " + p.path)
		if err != nil {
			return err
		}
		if owner := p.r.Owner(p.path); made.Output != "" && (owner == nil || owner.Traits().Owns == nil) {
			p.Directory = "remove"
		}
	}
	if p.Mounted {
		return p.checkDiscards()
	}
	s, real, err := p.r.Tree().Follow(p.path)
	if err == nil && !s.Exists {
		real, err = p.r.Tree().Resolve(p.path)
	}
	if err == nil && real != p.path && (p.boot != nil || p.table.at(real) != nil) {
		p.refuse("the path leads through a symbolic link; declare %s", real)
	}
	byHand := !s.Exists && p.boot != nil && p.BootDiffers && !p.r.Undoing() // a new entry with noauto needs its mount point too
	if err != nil || p.Action != actMount && !byHand && !(p.hidesAtBoot && p.BootDiffers) {
		return err
	}
	switch s, err = p.r.Tree().Stat(p.path); {
	case err != nil:
	case s.BadParent != nil:
		p.refuse("%s is not a directory", s.BadParent.Path)
	case !s.Exists:
		if p.Directory = "create"; s.MissingParent != "" {
			p.MissingParent = path.Dir(p.path)
		}
	case s.Kind == fsys.KindDirectory && s.Empty == nil:
		err = fault.New(fault.PermissionDenied, "%s cannot be read, so it is unknown whether a mount would hide files", p.path)
	case s.Kind == fsys.KindDirectory:
		p.Hides = !*s.Empty
	case s.Kind == fsys.KindFile && p.Binds:
		p.Hides = s.Size > 0
	default:
		p.refuse("a %s is at the path, not a directory", s.Kind)
	}
	if p.Hides = p.Hides && p.now.sourceFile() != p.path; p.Hides && !p.force {
		p.refuse("the mount would hide what is in %s; move it away, or add force: true", p.path)
	}
	return err
}

func (p *point) checkSource(e Entry) error {
	p.Binds = parseOptions(e.Options).binds()
	source := e.sourceFile()
	switch {
	case p.Binds && (source == "" || source != p.path && subpath.Within(source, p.path)):
		p.refuse("the device of a bind mount is an absolute path outside the mount point")
	case source != "" && (p.Binds || !strings.HasPrefix(e.Type, "fuse")):
		s, _, err := p.r.Tree().Follow(source)
		if !s.Exists {
			p.MissingSource = source
		}
		return err
	}
	return nil
}

// checkDiscards finds out whether an unmount loses files. That needs force.
func (p *point) checkDiscards() error {
	if p.live == nil || p.Action != actUnmount && p.Action != actReplace || p.live.fstype != "tmpfs" && p.live.fstype != "ramfs" ||
		slices.ContainsFunc(p.table, func(m mounted) bool { return m.number == p.live.number && m.id != p.live.id }) {
		return nil
	}
	p.Discards = true
	if p.mayDiscard {
		return nil
	}
	if p.Action == actUnmount {
		if p.keepsFiles(p.path) {
			p.refuse("the unmount discards the files in this %s; empty it, or declare it with state: absent and force: true", p.live.fstype)
		}
		return nil
	}
	s, err := p.r.Tree().Stat(p.path)
	if p.Discards = s.Empty == nil || !*s.Empty; p.Discards {
		p.refuse("the change needs an unmount, which discards the files in this %s; empty it, or add force: true", p.live.fstype)
	}
	return err
}

// keepsFiles reports whether a directory of the mount has files that no resource removes, or cannot be read.
func (p *point) keepsFiles(dir string) bool {
	const maxEntries = 1000
	names, more, err := p.r.Tree().Names(dir, maxEntries)
	if err != nil || more {
		return true
	}
	return slices.ContainsFunc(names, func(name string) bool {
		entry := path.Join(dir, name)
		if p.table.at(entry) != nil {
			return false // it belongs to another file system
		}
		if _, kind, _ := p.r.Tree().Exists(entry); kind == fsys.KindDirectory {
			return p.keepsFiles(entry)
		}
		owner := p.r.Owner(entry)
		return owner == nil || owner.Text("state") != "absent"
	})
}

// spareMachine keeps a rehearsal away from devices and servers. Its copy has an overlay in place of each mount of the machine.
func (p *point) spareMachine() error {
	rehearsal, _, err := p.r.Tree().Exists(path.Dir(fetch.RehearsalNetwork))
	e := cmp.Or(p.now, p.boot)
	onDevice := e != nil && e.Type != "tmpfs" && !parseOptions(e.Options).binds()
	p.rehearsed = rehearsal && onDevice
	inMemory := p.now == nil || !onDevice
	if err != nil || !rehearsal || inMemory && (p.live == nil || p.live.fstype != "overlay" || p.Action == "" || p.Action == actRemount) {
		return err
	}
	if p.Action != actMount || !p.BootDiffers { // what is there stands for the mounted file system
		p.Obstacle, p.Hides = "", false
	}
	if p.Directory == "remove" {
		p.Directory = ""
	}
	p.Action, p.Lacks, p.MissingSource, p.Discards = "", "", "", false
	p.Unproven, p.AlsoChanges, p.Bare, p.rehearsed = "", "", false, true
	p.WarningCode = ""
	p.Warning = "a rehearsal changes only the entry in " + Fstab + ", so it does not show whether the mount works"
	return nil
}
