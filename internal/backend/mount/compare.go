package mount

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/system/livestate"
)

func shown(e *Entry) string {
	if e == nil {
		return ""
	}
	public := *e
	public.Options = redact(e.Options)
	return strings.ToValidUTF8(public.String(), "?")
}

func (p *point) compareBoot() {
	if p.BootDiffers = (p.boot == nil) != (p.saved == nil) || p.boot != nil && !p.boot.same(*p.saved); p.BootDiffers {
		p.Entry, p.Wanted = shown(p.saved), shown(p.boot)
	}
	if p.r.Undoing() {
		return
	}
	if p.boot != nil && p.now == nil && !parseOptions(p.boot.Options).has("noauto") {
		p.refuse("the next boot would mount it despite mounted: false; add the option noauto")
	}
	if p.boot == nil && p.saved != nil && p.path == "/" {
		p.refuse("without its entry, the next boot may leave / read-only; gyrum only changes its options")
	}
}

// inherited returns the flags that a mount of an entry can have without naming them.
func (p *point) inherited(e Entry) options {
	switch live := p.live; {
	case parseOptions(e.Options).binds():
		_, real, _ := p.r.Tree().Follow(e.sourceFile()) // isMounted reports the error
		others := slices.DeleteFunc(slices.Clone(p.table), func(m mounted) bool { return m.id == live.id })
		if source := others.holding(real); source != nil {
			return source.options()
		}
	case slices.Contains(early, p.path):
		return live.options()
	case slices.Contains([]string{"iso9660", "squashfs", "erofs", "cramfs", "udf"}, live.fstype):
		return parseOptions("ro")
	case strings.HasPrefix(live.fstype, "fuse"):
		return parseOptions("nosuid,nodev")
	}
	return options{}
}

// lacking compares the mount with an entry. Options of the driver count as set if the kernel reports what it did after an apply set them.
func (p *point) lacking(e Entry) (flags, other, unreported []string, err error) {
	flags = parseOptions(e.Options).differingFlags(p.live, p.inherited(e))
	if other, unreported = p.compareData(p.dataOf(e), p.live); len(other)+len(unreported) == 0 {
		return flags, nil, nil, nil
	}
	last, err := p.r.Readback("options " + p.path)
	if last == livestate.Loaded(p.given(e), p.live.stableData()) {
		other, unreported = nil, nil
	}
	return flags, other, unreported, err
}

// given returns what the driver gets of an entry.
func (p *point) given(e Entry) string { return e.Device + " " + strings.Join(p.dataOf(e), ",") }

// changedData returns the driver's options that one entry has and another lacks.
func (p *point) changedData(from, to *Entry) []string {
	if from == nil || to == nil {
		return nil
	}
	return slices.DeleteFunc(p.dataOf(*from), func(option string) bool { return slices.Contains(p.dataOf(*to), option) })
}

func (p *point) compareKernel() error {
	if p.now != nil {
		o := parseOptions(p.now.Options)
		local := p.now.sourceFile() != "" || p.now.Type == "tmpfs"
		p.SelfContained = local && !o.has("_netdev") && !strings.Contains(p.now.Options, "x-systemd.requires") && !strings.Contains(p.now.Options, "x-systemd.after")
	}
	if p.live == nil {
		p.Bare = p.boot != nil && !p.armed
		switch {
		case p.armed && p.now == nil:
			p.Action = actUnmount
		case p.armed && p.BootDiffers:
			p.Action = actReplace
		case !p.armed && p.now != nil && !p.optional:
			p.Action = actMount
			return p.spareHolders()
		}
		return nil
	}
	is := func(e *Entry) (bool, error) {
		if e == nil || e.Device == "" {
			return false, nil
		}
		like := *e
		like.Type = cmp.Or(e.Type, "auto")
		return isMounted(p.r, like, p.live)
	}
	declared, err := is(&p.device)
	if err != nil {
		return err
	}
	p.holdsDeclared, p.Bare = declared, p.boot != nil && !declared
	if declared && p.now != nil {
		return p.compareOptions()
	}
	if p.Action = actReplace; p.now == nil {
		p.Action = actUnmount
	}
	if p.bindsReplacedFile() {
		p.Lacks = "the present version of the file"
		return nil
	}
	saved, err := is(p.saved)
	// With next_boot, the earlier file system is still mounted when the entry has changed.
	replacedAtBoot := p.nextBoot && !p.remountedAtBoot()
	if p.nextBoot && p.remountedAtBoot() && !declared && p.boot != nil {
		p.refuse("%s does not decide which file system is at %s; declare the one that is mounted (%s, %s)", Fstab, p.path,
			strings.ToValidUTF8(p.live.source, "?"), p.live.fstype)
	}
	if !declared && !saved && !replacedAtBoot && (p.saved != nil || p.device.Device != "") {
		what, source := "file system", p.live.source
		if p.live.root != "/" { // a bind mount keeps its directory when that is renamed or deleted
			what, source = "directory", source+"["+p.live.root+"]"
		}
		p.refuse("another %s is mounted there (%s, %s); unmount it, or declare it", what, strings.ToValidUTF8(source, "?"), p.live.fstype)
	}
	return err
}

func (p *point) compareOptions() error {
	flags, other, unreported, err := p.lacking(*p.now)
	if err != nil {
		return err
	}
	if p.live.remote() { // most of their options never reach the kernel, so only a changed entry justifies an unmount
		other = slices.Concat(other, p.changedData(p.boot, p.saved), p.changedData(p.saved, p.boot))
		if len(other) == 0 && len(unreported) > 0 {
			p.warn("the kernel does not report " + strings.Join(unreported, ",") + ", and gyrum has not made this mount; unmount it and apply to be sure")
		}
		unreported = nil
	}
	data := slices.Concat(other, unreported)
	if len(flags)+len(data) > 0 {
		p.Action, p.Lacks = actRemount, redact(strings.Join(slices.Concat(flags, slices.Compact(slices.Sorted(slices.Values(data)))), ","))
	}
	if slices.ContainsFunc(data, func(option string) bool { return !p.live.remountable(option) }) {
		p.Action = actReplace
		holders, err := p.holders(*p.now)
		if err != nil {
			return err
		}
		p.refuseWhileHeld(holders)
	}
	if slices.Contains(flags, "rw") && p.onReadOnlyLoop() {
		p.Action = actReplace
	}
	p.compareSubvolume()
	if p.Action == actRemount {
		p.spareOthers(flags, data)
	}
	if p.live.frozen() && slices.Contains(flags, "rw") {
		p.refuse("the file system itself is read-only, as after an I/O error; see journalctl -k, and remount it by hand")
	}
	pending, err := p.r.Readback("pending " + p.path)
	if pending.Output != "" && pending.Input == livestate.Digest(p.instance()) {
		p.warn("the kernel does not confirm the change of " + pending.Output + "; " + p.whenInEffect())
		kept := p.stillInEffect(split(pending.Output))
		if len(kept) > 0 {
			p.defeat("kernel-outdated", "it is still mounted with the deleted option "+strings.Join(kept, ",")+
				"; reboot, or unmount it and apply again")
		}
	}
	return err
}

// stillInEffect returns those of some options that the kernel reports, and the declaration lacks.
func (p *point) stillInEffect(list []string) []string {
	return slices.DeleteFunc(list, func(option string) bool {
		_, reported := p.live.options().value(nameOf(option))
		hasSameName := func(o string) bool { return nameOf(o) == nameOf(option) }
		return !reported || slices.ContainsFunc(p.dataOf(*p.now), hasSameName)
	})
}

func (p *point) whenInEffect() string {
	if p.path == "/" {
		return "an option that a remount ignores belongs in rootflags= on the kernel's command line"
	}
	return "it takes effect at the next boot at the latest"
}

// onReadOnlyLoop reports whether an image was attached read-only, as mount(8) does for the option ro. No remount can make it writable.
func (p *point) onReadOnlyLoop() bool {
	if !strings.HasPrefix(p.live.source, "/dev/loop") || p.now.sourceFile() == p.live.source || len(p.others()) > 0 {
		return false
	}
	readOnly, _ := p.r.ReadSettings("/sys/block/" + path.Base(p.live.source) + "/ro") // without it, the remount fails
	return strings.TrimSpace(string(readOnly)) == "1"
}

// instance identifies the mount among those of all boots.
func (p *point) instance() string { return p.bootID() + p.live.id }
