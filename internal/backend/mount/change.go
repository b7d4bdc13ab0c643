package mount

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/livestate"
)

// Writer is what an effect needs.
type Writer interface {
	Host
	livestate.Writer
	RunMount(ctx context.Context, argv ...string) error
	// RereadFstab makes systemd generate its mount units again.
	RereadFstab(ctx context.Context, res *drift.Resource) error
	// LogInputs records that inputs of units and commands have changed now.
	LogInputs(names ...string) error
}

// changer changes a mount point. reverts has what takes back each step so far.
type changer struct {
	*point
	w       Writer
	reverts []func() error
	// beneath has the services that worked in the mount point when it was mounted.
	beneath []string
}

// Change brings a resource's mount point into its declared state. The kernel comes first, so that fstab never gets an entry that could
// not be mounted, also if the machine crashes in between.
func Change(ctx context.Context, w Writer, res *drift.Resource) error {
	edited := false
	err := w.ChangeKernel(ctx, res, "mount", res.ID, func(ctx context.Context) error {
		p, err := observe(w, res)
		if err != nil {
			return err
		}
		if p.Obstacle != "" {
			return fault.New(fault.Invalid, "%s", p.Obstacle)
		}
		c := &changer{point: p, w: w}
		if err := c.perform(ctx); err != nil {
			return c.revert(err)
		}
		edited = p.BootDiffers || p.Action == actMount || p.Action == actReplace // the reload also makes systemd notice a mount at once
		return errors.Join(c.logInputs(res), c.removeDirectory())
	})
	if edited {
		err = errors.Join(err, w.RereadFstab(ctx, res))
	}
	return err
}

// logInputs makes the restarts due that follow from the action.
func (c *changer) logInputs(res *drift.Resource) error {
	if c.Action == "" {
		return nil
	}
	names := []string{res.ID}
	if c.BringsFileSystem() {
		names = append(names, Contents(res))
	}
	for _, service := range c.beneath {
		names = append(names, ContentsFor(res, service))
	}
	return c.w.LogInputs(names...)
}

func (c *changer) perform(ctx context.Context) error {
	for _, step := range []func(context.Context) error{c.checkEntry, c.createDirectory, c.changeKernel, c.confirmOptions, c.writeEntry} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// checkEntry has systemd and the kernel judge a new entry before anything changes.
func (c *changer) checkEntry(ctx context.Context) error {
	if c.Action != "" {
		if err := c.checkNamespace(); err != nil {
			return err
		}
	}
	if c.rehearsed || c.boot == nil {
		return nil
	}
	if c.BootDiffers {
		if err := c.verifyUnit(ctx); err != nil {
			return err
		}
	}
	mountsTheEntry := c.Action == actMount && c.now.Options == c.boot.Options
	if !mountsTheEntry && (c.BootDiffers || c.Action == actReplace) {
		return c.withMountedType(c.try(ctx))
	}
	return nil
}

func (c *changer) createDirectory(context.Context) error {
	if c.Directory != "create" {
		return nil
	}
	if err := c.w.WriteTree().MakeDirectory(c.path, files.Owner{Mode: 0o755}); err != nil {
		return err
	}
	c.reverts = append(c.reverts, func() error { return c.w.WriteTree().RemoveDirectory(c.path) })
	return nil
}

func (c *changer) changeKernel(ctx context.Context) error {
	if c.Action == actUnmount || c.Action == actReplace {
		if err := c.unmount(ctx); err != nil {
			return err
		}
	}
	switch c.Action {
	case actMount, actReplace:
		c.beneath = c.servicesBeneath()
		return c.mountDeclared(ctx)
	case actRemount:
		return c.remountDeclared(ctx)
	}
	return nil
}

// confirmOptions proves the driver's new options, and records those that the kernel reports differently or not at all.
func (c *changer) confirmOptions(ctx context.Context) error {
	if c.live == nil || c.now == nil || c.nextBoot || c.rehearsed || c.BringsFileSystem() && len(c.others()) == 0 {
		return nil
	}
	afresh, err := c.prove(ctx)
	if err != nil || afresh || c.BringsFileSystem() {
		return err
	}
	var pending []string
	if c.BootDiffers {
		pending = c.lingering()
	}
	if c.Action == actRemount && c.lacksData() {
		// A driver may spell an option differently, or ignore it until the next mount.
		other, unreported := c.compareData(c.dataOf(*c.now), c.live)
		pending = slices.Concat(pending, other, unreported)
		if err := c.record(); err != nil {
			return err
		}
	}
	return c.notePending(pending)
}

func (c *changer) writeEntry(context.Context) error {
	if c.Directory == "create" {
		if err := c.w.RecordReadback("directory "+c.path, "", "created"); err != nil {
			return err
		}
	}
	if !c.BootDiffers {
		return nil
	}
	if err := c.w.RecordReadback(c.writtenRecord(), c.bootID(), ""); err != nil {
		return err
	}
	if exists, _, err := c.w.Tree().Exists(Fstab); err == nil && !exists {
		return c.w.WriteTree().Replace(Fstab, []byte(withEntry("", c.path, c.boot)), files.Owner{Mode: 0o644})
	}
	return c.w.Rewrite(Fstab, func(text string) string { return withEntry(text, c.path, c.boot) })
}

// revert takes back the steps so far, and adds to an error what remains.
func (c *changer) revert(cause error) error {
	text := Fstab + " is unchanged"
	if c.Action == actMount && c.Saved && !c.BootDiffers && !parseOptions(c.saved.Options).has("nofail") {
		text = "the existing entry in " + Fstab + " may stop the next boot"
	}
	for _, step := range slices.Backward(c.reverts) {
		if err := step(); err != nil {
			text += "; restoring the earlier state failed: " + err.Error()
			break
		}
	}
	return fault.New(fault.Of(cause).Code, "%s; %s", strings.TrimSuffix(strings.Join(strings.Fields(cause.Error()), " "), "."), text)
}

// checkNamespace returns an error unless the rest of the machine would see a mount of this process.
func (c *changer) checkNamespace() error {
	ours, errOurs := c.w.Tree().StatUnchecked("/proc/self/ns/mnt")
	theirs, err := c.w.Tree().StatUnchecked("/proc/1/ns/mnt")
	if err = cmp.Or(errOurs, err); err == nil && ours.Target != theirs.Target {
		err = fault.New(fault.Unavailable, "this apply has its own mount namespace, so the machine would not see the change; "+
			"run it outside units with PrivateTmp=, ProtectSystem= or similar settings")
	}
	return err
}

// unmount is neither forced nor lazy, so it fails while the file system is in use.
func (c *changer) unmount(ctx context.Context) error {
	before := c.saved
	if before == nil && c.holdsDeclared && c.Action != actUnmount { // it was mounted by hand
		before = &Entry{Device: c.device.Device, Type: c.device.Type, Options: c.Running}
	}
	if before != nil && c.live != nil {
		c.reverts = append(c.reverts, func() error {
			if err := c.readKernel(); err != nil || c.live != nil {
				return err
			}
			return c.mount(ctx, *before)
		})
	}
	err := c.w.RunMount(ctx, "umount", "--no-canonicalize", "--", c.path)
	if err == nil {
		err = c.readKernel()
	}
	if err == nil && c.armed {
		err = c.w.RunMount(ctx, "umount", "--no-canonicalize", "--", c.path)
	}
	if err != nil && strings.Contains(err.Error(), "busy") {
		return fault.New(fault.Busy, "%s is busy, and gyrum never forces an unmount; stop what uses it (fuser -vm lists that), and unmount what is below it", c.path)
	}
	return err
}

func (c *changer) mount(ctx context.Context, e Entry) error {
	return c.w.RunMount(ctx, slices.Concat([]string{"mount"}, mountArguments(e), []string{"--target", c.path})...)
}

func (c *changer) mountDeclared(ctx context.Context) error {
	if err := c.mount(ctx, *c.now); err != nil {
		return err
	}
	c.reverts = append(c.reverts, func() error { return c.w.RunMount(ctx, "umount", "--no-canonicalize", "--", c.path) })
	if err := c.verify(); err != nil {
		return err
	}
	if c.wantsDefaultSubvolume() {
		if err := c.w.RecordReadback(c.subvolumeRecord(), c.now.Device, c.live.root); err != nil {
			return err
		}
	}
	// The kernel ignores the driver's options if the file system was mounted already. Then they take a remount.
	if others := c.others(); len(others) > 0 && !c.changesOnlyItself(parseOptions(c.now.Options)) && c.lacksData() {
		other, unreported := c.compareData(c.dataOf(*c.now), c.live)
		if len(c.surprised(others, slices.Concat(other, unreported))) > 0 {
			return nil // the next check names the other mounts
		}
		if err := c.remountDeclared(ctx); err != nil {
			return err
		}
	}
	return cmp.Or(c.record(), c.w.RecordReadback("pending "+c.path, "", ""))
}

// verify returns an error unless the declared file system is mounted with the declared flags.
func (c *changer) verify() error {
	err := c.readKernel()
	same := false
	if err == nil && c.live != nil {
		same, err = isMounted(c.w, *c.now, c.live)
	}
	if err != nil {
		return err
	}
	if !same {
		return fmt.Errorf("mount succeeded, but the kernel does not report %s with the type %s at the path", c.now.Device, c.now.Type)
	}
	if lacks := parseOptions(c.now.Options).differingFlags(c.live, c.inherited(*c.now)); len(lacks) > 0 {
		return fmt.Errorf("mount succeeded, but without %s", strings.Join(lacks, ","))
	}
	return nil
}

// record stores how the kernel reports the declared options, if that is another spelling.
func (c *changer) record() error {
	if other, unreported := c.compareData(c.dataOf(*c.now), c.live); len(other)+len(unreported) == 0 {
		return nil
	}
	return c.w.RecordReadback("options "+c.path, c.given(*c.now), c.live.stableData())
}

// lingering returns the options that the entry loses and the kernel still reports. A remount keeps most of them.
func (c *changer) lingering() []string {
	if c.now == nil {
		return nil
	}
	return c.stillInEffect(c.changedData(c.saved, c.now))
}

// notePending adds options to those that may not be in effect before the next mount.
func (c *changer) notePending(list []string) error {
	if len(list) == 0 {
		return nil
	}
	last, err := c.w.Readback("pending " + c.path)
	if last.Input == livestate.Digest(c.instance()) {
		list = append(list, split(last.Output)...)
	}
	slices.Sort(list)
	return cmp.Or(err, c.w.RecordReadback("pending "+c.path, c.instance(), redact(strings.Join(slices.Compact(list), ","))))
}

// removeDirectory removes a mount point that gyrum created, unless something is in it.
func (c *changer) removeDirectory() error {
	if c.Directory != "remove" {
		return nil
	}
	if s, err := c.w.Tree().Stat(c.path); err != nil || s.Empty != nil && *s.Empty {
		if err = cmp.Or(err, c.w.WriteTree().RemoveDirectory(c.path)); err != nil && !errors.Is(err, syscall.EBUSY) {
			return err
		}
	}
	return c.w.RecordReadback("directory "+c.path, "", "")
}
