package mount

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode"

	"gyrum.ai/internal/system/fsys"
)

// deviceName returns one spelling of a device. For a tag such as UUID=, that is the link of udev, for which a boot waits.
func deviceName(device string) string {
	tag, value, _ := strings.Cut(device, "=")
	if slices.Contains([]string{"UUID", "LABEL", "PARTUUID", "PARTLABEL", "ID"}, tag) {
		name := "/dev/disk/by-" + strings.ToLower(tag) + "/"
		for _, c := range strings.Trim(value, `"'`) {
			if c > unicode.MaxASCII || unicode.IsLetter(c) || unicode.IsDigit(c) || strings.ContainsRune("#+-.:=@_", c) {
				name += string(c)
			} else {
				name += fmt.Sprintf(`\x%02x`, c)
			}
		}
		return name
	}
	if short := strings.TrimRight(device, "/"); short != "" && !strings.HasSuffix(short, ":") {
		return short
	}
	return device
}

// sourceFile returns the device, image or directory that an entry mounts, or "" if its source is not a file of this machine.
func (e Entry) sourceFile() string {
	if name := deviceName(e.Device); path.IsAbs(name) && !strings.HasPrefix(name, "//") {
		return name
	}
	return ""
}

// isType reports whether the kernel's name of a file system type fits that of an entry.
func isType(declared, live string) bool {
	aliases := map[string]string{"nfs4": "nfs", "smb3": "cifs"}
	family := func(name string) string { return cmp.Or(aliases[name], strings.TrimPrefix(name, "fuse.")) }
	return slices.ContainsFunc(strings.Split(declared, ","), func(name string) bool {
		return name == "auto" || family(name) == family(live) || strings.HasPrefix(live, "fuse") && (name == "fuse" || !strings.Contains(live, "."))
	})
}

// isMounted reports whether a mount has the file system that an entry names.
func isMounted(r Host, e Entry, live *mounted) (bool, error) {
	source, binds := e.sourceFile(), parseOptions(e.Options).binds()
	switch {
	case !binds && !isType(e.Type, live.fstype):
		return false, nil
	case !binds && slices.Contains([]string{"tmpfs", "ramfs", "proc", "sysfs", "devpts", "hugetlbfs", "overlay"}, live.fstype):
		return true, nil // their source is only a label
	case source == "":
		_, afterHelper, _ := strings.Cut(e.Device, "#") // as in sshfs#host:/dir
		return deviceName(e.Device) == deviceName(live.source) || afterHelper == live.source || live.fstype == "fuse."+nameOfHelper(e) && !strings.Contains(live.source, ":"), nil
	case !binds && strings.HasPrefix(live.fstype, "fuse."):
		return true, nil // the process chooses what it reports as its source
	}
	s, real, err := r.Tree().Follow(source)
	if err != nil || !s.Exists {
		return !binds && source == live.source, err // a container may lack the device node
	}
	if binds {
		target, err := r.Tree().StatUnchecked(live.path)
		return target.Same(s.Info), err
	}
	_, device, err := r.Tree().Follow(deviceName("/" + strings.TrimPrefix(live.source, "/")))
	if err != nil {
		return false, err
	}
	if s.Kind == fsys.KindFile {
		backing, err := r.ReadSettings("/sys/dev/block/" + live.number + "/loop/backing_file")
		if backing == nil && err == nil { // btrfs has numbers of its own
			backing, err = r.ReadSettings("/sys/block/" + path.Base(device) + "/loop/backing_file")
		}
		return strings.TrimSuffix(string(backing), "\n") == real, err
	}
	if device == real {
		return true, nil
	}
	if link, _ := r.Tree().StatUnchecked("/sys/dev/block/" + live.number); link.Exists { // the source may be /dev/root
		return path.Base(link.Target) == path.Base(real), nil
	}
	members, err := r.Glob("/sys/fs/btrfs/*/devices/" + path.Base(real))
	return slices.ContainsFunc(members, func(member string) bool {
		a, _ := r.Tree().StatUnchecked(member) // the last element of the pattern need not exist
		b, _ := r.Tree().StatUnchecked(path.Dir(member) + "/" + path.Base(device))
		return a.Exists && b.Exists
	}), err
}

// nameOfHelper returns the program that serves an entry's FUSE file system.
func nameOfHelper(e Entry) string {
	if helper, _, found := strings.Cut(e.Device, "#"); found {
		return helper
	}
	return strings.TrimPrefix(e.Type, "fuse.")
}
