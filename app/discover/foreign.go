package discover

import (
	"os"
	"slices"

	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/util/subpath"
)

// withForeignMounts returns the host with the mount points of its FUSE and network file systems. Their files are another machine's, or
// the live state of a daemon, and reading them can block.
func (h Host) withForeignMounts() Host {
	text, _ := os.ReadFile(h.path(mounttab.InfoPath(mounttab.Self))) // the scan of the host reports errors
	mounts, _ := mounttab.ParseInfo(string(text))
	h.foreign = mounttab.Foreign(mounts)
	return h
}

// isForeign reports whether a path is at or below the mount point of a FUSE or network file system.
func (h Host) isForeign(path string) bool {
	return slices.ContainsFunc(h.foreign, func(m mounttab.Mount) bool { return subpath.Within(path, m.Path) })
}
