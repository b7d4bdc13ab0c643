package mount

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/util/tool"
)

// remount gives the mount the flags of want, and its file system the driver's options in data. Flags that want does not name are as in
// inherited. It reaches the file system only if it must, and makes it read-only only if no other mount is writable.
func (c *changer) remount(ctx context.Context, want, inherited options, data []string) error {
	list := want.everyFlag(inherited)
	readOnly := slices.Contains(list, "ro")
	superReadOnly := c.live.superReadOnly()
	if !readOnly {
		superReadOnly = false
	} else if !slices.ContainsFunc(c.others(), func(m mounted) bool { return !m.readOnly() }) {
		superReadOnly = true
	}
	if want.propagation != "" && !c.live.propagates(want.propagation) {
		list = append(list, want.propagation)
	}

	changesSuper := len(data) > 0 || len(superFlags(want.differingFlags(c.live, inherited))) > 0 || superReadOnly != c.live.superReadOnly()
	if changesSuper && !c.changesOnlyItself(want) {
		err := c.runRemount(ctx, slices.Concat(list, []string{writability(superReadOnly)}, data))
		if err != nil || superReadOnly == readOnly {
			return err
		}
	}
	ofSuper := superFlags(list)
	list = slices.DeleteFunc(list, func(option string) bool { return slices.Contains(ofSuper, option) })
	return c.runRemount(ctx, append(list, "bind"))
}

// runRemount names both a source and a target, because mount(8) then does not add the options in fstab.
func (c *changer) runRemount(ctx context.Context, list []string) error {
	return c.w.RunMount(ctx, "mount", "--options", "remount,"+strings.Join(list, ","), "--source", c.now.Device, "--target", c.path)
}

func (c *changer) remountDeclared(ctx context.Context) error {
	want, before := parseOptions(c.now.Options), c.live.options()
	before.programs = want.programs
	var data []string
	if c.lacksData() || c.remountedAtBoot() && len(c.changedData(c.now, c.saved)) > 0 {
		data = c.dataOf(*c.now)
	}
	c.reverts = append(c.reverts, func() error { return c.restoreOptions(ctx, before) })
	if err := c.remount(ctx, want, c.inherited(*c.now), data); err != nil {
		if c.live.fstype == "tmpfs" && strings.Contains(c.Lacks, "size=") {
			return fmt.Errorf("%w; a tmpfs cannot become smaller than its files, so compare size with df %s",
				err, tool.ShellQuote(c.path))
		}
		return err
	}
	return c.verify()
}

// lacksData reports whether the driver lacks a declared option, as far as the kernel and earlier applies show.
func (c *changer) lacksData() bool {
	_, other, unreported, err := c.lacking(*c.now)
	return err != nil || len(other)+len(unreported) > 0
}

// restoreOptions takes a remount back. A driver keeps an option that a remount does not name, so each new one is negated.
func (c *changer) restoreOptions(ctx context.Context, before options) error {
	if err := c.readKernel(); err != nil || c.live == nil {
		return err
	}
	gained := func() []string {
		return slices.DeleteFunc(c.live.options().data, func(option string) bool { return slices.Contains(before.data, option) })
	}
	var data []string
	if !slices.Equal(c.live.options().data, before.data) {
		data = before.data
	}
	if len(data)+len(before.differingFlags(c.live, options{})) > 0 {
		if err := c.remount(ctx, before, options{}, data); err != nil {
			return err
		}
	}
	if err := c.readKernel(); err != nil || c.live == nil || c.changesOnlyItself(before) {
		return err
	}
	for _, option := range gained() {
		opposite, negative := strings.CutPrefix(nameOf(option), "no")
		if !negative {
			opposite = "no" + opposite
		}
		_ = c.remount(ctx, before, options{}, []string{opposite}) // not every option has an opposite; what remains is reported below
	}
	if err := c.readKernel(); err != nil || c.live == nil {
		return err
	}
	if left := gained(); len(left) > 0 {
		return fmt.Errorf("the kernel keeps %s until the next mount", redact(strings.Join(left, ",")))
	}
	return nil
}
