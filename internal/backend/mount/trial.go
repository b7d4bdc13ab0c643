package mount

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// trialScript mounts at a temporary path and unmounts again, which also ends the process of a FUSE file system. Its first argument is
// the option of mktemp. If the second is strictatime, the mount must have that, which older versions of mount(8) ignore for a bind mount.
// The others are those of mount(8). It runs in a private mount namespace.
const trialScript = `target=$(mktemp $1 /run/gyrum-mount.XXXXXX) || exit
atime=$2
shift 2
mount --no-mtab "$@" --target "$target"
status=$?
if [ $status = 0 ]; then
	if [ "$atime" = strictatime ] && findmnt --noheadings --output VFS-OPTIONS --mountpoint "$target" | grep -qwE 'relatime|noatime'; then
		echo "mount ignores strictatime" >&2
		status=1
	fi
	umount --no-mtab --recursive --lazy "$target" || status=1
fi
rm -d "$target"
exit $status`

// mountArguments returns the arguments of mount(8) for an entry. They lack the options with which it succeeds without having mounted anything.
func mountArguments(e Entry) []string {
	list := slices.DeleteFunc(split(e.Options), func(option string) bool {
		inBackground := option == "bg" && isType(e.Type, "nfs") && e.Type != "auto"
		return option == "nofail" || inBackground
	})
	return []string{"--types", e.Type, "--options", cmp.Or(strings.Join(list, ","), "defaults"), "--source", e.Device}
}

// trialCommand returns the command that runs trialScript for an entry. kind is the option of mktemp.
func trialCommand(e Entry, kind string) []string {
	argv := []string{"unshare", "--mount", "--propagation", "private", "sh", "-c", trialScript, "sh", kind, parseOptions(e.Options).atime}
	return append(argv, mountArguments(e)...)
}

// try mounts the declared entry where nothing else sees it, and returns an error unless the kernel accepts it.
func (c *changer) try(ctx context.Context) error {
	e, err := c.trialEntry()
	if err != nil {
		return err
	}
	kind, sourceExists := "--directory", true
	if source := e.sourceFile(); source != "" {
		s, _, err := c.w.Tree().Follow(source)
		if err != nil {
			return err
		}
		sourceExists = s.Exists
		if !s.Exists {
			e.Device = source // mount(8) does not ask the kernel about a UUID that it cannot find
		}
		if s.Exists && s.Kind != fsys.KindDirectory && parseOptions(e.Options).binds() {
			kind = ""
		}
	}

	err = c.w.RunMount(ctx, trialCommand(e, kind)...)
	if err == nil {
		return nil
	}
	// The kernel parses the options before it looks for the device. A disk with noauto need not be attached.
	if !sourceExists && !c.boot.mountsAtBoot() && isMissingDevice(err) {
		return nil
	}
	return fault.New(fault.Failed, "the next boot could not mount %s with the options %s, because a trial failed (dmesg may name the option): %s",
		c.boot.Device, redact(c.boot.Options), programOutput(err))
}

func isMissingDevice(err error) bool {
	return strings.Contains(err.Error(), "does not exist") || strings.Contains(err.Error(), "Can't lookup blockdev")
}

// programOutput returns what a failed program printed.
func programOutput(err error) string {
	_, afterStatus, found := strings.Cut(err.Error(), " exited with status ")
	if !found {
		return err.Error()
	}
	_, output, _ := strings.Cut(afterStatus, ": ")
	return output
}

// mountsAtBoot reports whether a boot mounts the entry, or waits for its device.
func (e Entry) mountsAtBoot() bool {
	return !parseOptions(e.Options).has("noauto")
}

// trialEntry returns what the trial mounts.
func (p *point) trialEntry() (Entry, error) {
	e := *p.boot
	if p.holdsDeclared && p.mountsOnlyOnce() {
		// The driver's options are unchanged, or a real mount or remount follows. Any file system can judge the others.
		generic := slices.DeleteFunc(split(e.Options), p.isForDriver)
		return Entry{Device: "tmpfs", Type: "tmpfs", Options: strings.Join(generic, ",")}, nil
	}
	holders, err := p.holders(e)
	if len(holders) > 0 && p.holdsDeclared {
		// A second mount must agree with the first one on whether the file system is writable. The declared flag must go, because
		// Debian 13's mount(8) passes both rw and ro to btrfs, which then fails on a read-only device.
		rest := slices.DeleteFunc(split(e.Options), func(option string) bool { return option == "ro" || option == "rw" })
		e.Options = strings.Join(append(rest, writability(holders[0].superReadOnly())), ",")
	}
	return e, err
}

// isForDriver reports whether an option is for the driver, or is one for a helper that the entry has already.
func (p *point) isForDriver(option string) bool {
	if slices.Contains(forHelpers, nameOf(option)) {
		return p.saved != nil && slices.Contains(split(p.saved.Options), option)
	}
	return len(parseOptions(option).data) > 0
}

// mountsOnlyOnce reports whether a second mount of the mounted file system could disturb the first, or is not what a boot does.
func (p *point) mountsOnlyOnce() bool {
	if parseOptions(p.boot.Options).binds() {
		return false
	}
	if p.remountedAtBoot() {
		return true
	}
	exclusive := p.live.fstype == "overlay" || strings.HasPrefix(p.live.fstype, "fuse") && p.saved != nil
	return exclusive && (p.Action == actReplace || len(p.changedData(p.boot, p.saved)) == 0)
}

// remountedAtBoot reports whether the path is mounted before systemd reads fstab, so that a boot applies the entry by a remount.
func (p *point) remountedAtBoot() bool {
	return p.path == "/" || slices.Contains(early, p.path)
}

// unproven returns the driver's options that a trial cannot judge, and of which nothing else shows that they work.
//
// If a device is mounted already, the kernel only parses the options of a second mount. Whether they fit the file system, as XFS's
// logdev= or sunit= must, shows only when it reads the superblock. An option is proven if the kernel reports it, or if the file system
// has it in fstab already.
func (p *point) unproven() ([]string, error) {
	holders, err := p.holders(*p.boot)
	if p.holdsDeclared && p.remountedAtBoot() {
		holders, err = table{*p.live}, nil
	}
	if err != nil || len(holders) == 0 || p.r.Undoing() {
		return nil, err
	}
	var known []string
	for _, e := range p.entries {
		// An entry that cannot stop a boot may have been written without proof.
		trusted := e.canStopBoot() || !p.boot.canStopBoot()
		if trusted && slices.ContainsFunc(holders, func(m mounted) bool { return m.path == e.Path }) {
			known = append(known, p.dataFor(e, &holders[0])...)
		}
	}
	declared := p.dataFor(*p.boot, &holders[0])
	other, unreported := p.compareData(declared, &holders[0])
	list := slices.DeleteFunc(slices.Concat(other, unreported), func(option string) bool {
		return slices.Contains(known, option) || !holders[0].remountable(option)
	})
	if p.holdsDeclared && p.saved != nil {
		list = append(list, lostDevices(p.dataOf(*p.saved), declared, p.live)...)
	}
	return list, nil
}

// lostDevices describes the options that name a file, such as an external log, and that an entry loses while the file system uses them.
func lostDevices(before, after []string, live *mounted) (lost []string) {
	for _, option := range before {
		name, value, _ := strings.Cut(option, "=")
		_, inUse := live.options().value(name)
		kept := slices.ContainsFunc(after, func(o string) bool { return nameOf(o) == name })
		if path.IsAbs(value) && inUse && !kept && live.remountable(option) {
			lost = append(lost, "the removal of "+name)
		}
	}
	return lost
}

// planProof finds out how an apply can prove the new options, and blocks it if it cannot.
func (p *point) planProof() error {
	if !p.BootDiffers || p.boot == nil || p.Action == actReplace {
		return nil
	}
	unproven, err := p.unproven()
	if err != nil || len(unproven) == 0 {
		return err
	}
	list := redact(strings.Join(unproven, ","))
	setsThemNow := !p.nextBoot && p.now != nil && p.now.Options == p.boot.Options && (p.holdsDeclared || p.Action == actMount)
	switch {
	case setsThemNow && p.canMountAfresh():
		p.Unproven = list
	case setsThemNow:
		// The remount decides.
	case p.remountedAtBoot():
		p.refuse("a boot sets %s by a remount, so only a remount shows whether that works; remove next_boot", list)
	case p.boot.canStopBoot():
		p.refuse("the file system is mounted, so the kernel cannot show whether %s works, and a failure would stop the next boot; "+
			"unmount it first, let an apply remount it, or add the option nofail", list)
	}
	return nil
}

func (e Entry) canStopBoot() bool {
	return e.mountsAtBoot() && !parseOptions(e.Options).has("nofail")
}

// canMountAfresh reports whether an unmount would make the kernel read the file system again.
func (p *point) canMountAfresh() bool {
	return p.holdsDeclared && !p.isEssential() && len(p.others()) == 0
}

// prove unmounts and mounts if the kernel has ignored a new option in a remount. It reports whether it did.
func (c *changer) prove(ctx context.Context) (mountedAfresh bool, err error) {
	if !c.BootDiffers || c.boot == nil || c.now.Options != c.boot.Options || c.remountedAtBoot() {
		return false, nil
	}
	unproven, err := c.unproven()
	if err != nil || len(unproven) == 0 {
		return false, err
	}
	if c.Unproven == "" {
		err = fault.New(fault.Busy, "the running system or another mount keeps the file system in use")
	} else {
		err = c.unmount(ctx)
	}
	if err == nil {
		return true, c.mountDeclared(ctx)
	}
	if fault.Of(err).Code != fault.Busy {
		return false, err
	}
	return false, fault.New(fault.Busy, "the kernel ignores %s in a remount, so only a new mount shows whether the next boot works, but %v; "+
		"with next_boot: true and the option nofail, gyrum writes the entry without that proof", redact(strings.Join(unproven, ",")), err)
}
