package mount

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/format/mounttab"
)

// TryNewEntries returns an error if a new or changed entry of an fstab would stop the boot. It is for resources that edit the file as text.
// It mounts each such entry where nothing else sees it. An entry whose predecessor fails too is accepted.
func TryNewEntries(ctx context.Context, run func(ctx context.Context, argv ...string) error, before, after string) error {
	try := func(e Entry) error {
		err := run(ctx, trialCommand(e, "--directory")...)
		if err != nil && parseOptions(e.Options).binds() && run(ctx, trialCommand(e, "")...) == nil {
			return nil // it binds a file
		}
		if err != nil && isInUse(err) {
			return nil // the kernel has accepted the options, and refuses only a second mount
		}
		return err
	}
	old := entriesOf(before)
	for _, e := range entriesOf(after) {
		if slices.Contains(old, e) || !e.canStopBoot() || !e.canBeTried() {
			continue
		}
		err := try(e)
		if err == nil {
			continue
		}
		failedBefore := slices.ContainsFunc(old, func(o Entry) bool { return o.Path == e.Path && o.canStopBoot() && o.canBeTried() && try(o) != nil })
		if failedBefore || try(Entry{Device: "tmpfs", Type: "tmpfs"}) != nil { // or this host allows no mounts at all
			continue
		}
		return fmt.Errorf("a trial could not mount %s for %s with the options %s: %s; correct the entry, add the option nofail, or declare a mount",
			e.Device, e.Path, redact(e.Options), programOutput(err))
	}
	return nil
}

func entriesOf(text string) []Entry {
	parsed, _ := mounttab.ParseFstab(text) // systemd skips a line without a mount point
	var all []Entry
	for _, e := range parsed {
		all = append(all, Entry{Device: e.Device, Path: e.Path, Type: e.Type, Options: e.Options})
	}
	return all
}

// canBeTried reports whether a trial shows what the boot does with an entry. A boot survives the failure of swap space and of
// network file systems, and some options make systemd mount later, or create the file system first.
func (e Entry) canBeTried() bool {
	options := parseOptions(e.Options)
	if slices.ContainsFunc([]string{"_netdev", "x-systemd.automount", "x-systemd.makefs"}, options.has) {
		return false
	}
	return !slices.ContainsFunc([]string{"swap", "nfs", "cifs", "smb", "ceph", "glusterfs", "davfs", "fuse", "overlay"}, func(kind string) bool {
		return strings.HasPrefix(e.Type, kind)
	})
}

func isInUse(err error) bool {
	return strings.Contains(err.Error(), "already mounted") || strings.Contains(err.Error(), "would change RO state")
}
