package mount

import (
	"path"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
)

// namesSubvolume reports whether an entry selects a subvolume of btrfs.
func (e Entry) namesSubvolume() bool {
	o := parseOptions(e.Options)
	_, byName := o.value("subvol")
	_, byID := o.value("subvolid")
	return byName || byID
}

// wantsDefaultSubvolume reports whether btrfs is mounted, and the declaration leaves the choice of the subvolume to it.
func (p *point) wantsDefaultSubvolume() bool {
	return p.live.fstype == "btrfs" && !p.now.namesSubvolume() && !parseOptions(p.now.Options).binds() && !p.remountedAtBoot()
}

// subvolumeRecord returns the name of the readback that has the subvolume which the kernel chose when an apply named none.
func (p *point) subvolumeRecord() string { return "subvolume " + p.path }

// compareSubvolume mounts again if the entry loses its subvolume. The mount table does not show which subvolume is the default, so
// one that somebody else has mounted gets a warning.
func (p *point) compareSubvolume() {
	if !p.wantsDefaultSubvolume() || p.live.root == "/" {
		return
	}
	if p.saved != nil && p.saved.namesSubvolume() {
		p.Action, p.Lacks = actReplace, "the default subvolume"
		return
	}
	chosen, _ := p.r.Readback(p.subvolumeRecord()) // only for a warning
	if chosen != livestate.Loaded(p.now.Device, p.live.root) {
		root := strings.ToValidUTF8(p.live.root, "?")
		p.warn("the subvolume " + root + " is mounted, but the next boot mounts the default one; add subvol=" + root + ", or unmount it and apply")
	}
}

// bindsReplacedFile reports whether the mount shows an earlier version of the declared source, which is a file that a resource manages.
func (p *point) bindsReplacedFile() bool {
	root, deleted := strings.CutSuffix(p.live.root, "//deleted")
	if !deleted || p.now == nil || !parseOptions(p.now.Options).binds() || p.r.Owner(p.now.sourceFile()) == nil {
		return false
	}
	s, source, err := p.r.Tree().Follow(p.now.sourceFile())
	holder := p.table.holding(source)
	if err != nil || s.Kind != fsys.KindFile || holder == nil {
		return false
	}
	return holder.number == p.live.number && root == path.Join(holder.root, strings.TrimPrefix(source, holder.path))
}

// withMountedType adds the type of the mounted file system to the error of a trial, if another one is declared.
func (p *point) withMountedType(err error) error {
	if err == nil || p.live == nil || parseOptions(p.boot.Options).binds() || isType(p.boot.Type, p.live.fstype) {
		return err
	}
	return fault.New(fault.Of(err).Code, "fstype is %s, while the mounted file system is %s; %w", p.boot.Type, p.live.fstype, err)
}
