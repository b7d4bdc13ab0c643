package docker

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/util/subpath"
)

// Replaced has the bind mounts whose source no longer leads to the mounted file or directory. The
// container keeps that until it restarts.
type Replaced struct {
	Deleted, Renamed []Mount
	// Elsewhere has those whose source now leads to another file system.
	Elsewhere []Mount
}

// ReplacedMounts examines a running container. resolve returns a path of the host without symlinks.
//
// It compares mount tables, because a check may not look into the files of another process.
func (r Reader) ReplacedMounts(c Container, resolve func(string) string) (found Replaced, err error) {
	ofContainer, err := r.mountTable(c.PID)
	if err != nil || len(ofContainer) == 0 {
		return found, err
	}
	daemon, err := r.daemonPID()
	if err != nil {
		return found, err
	}
	ofDaemon, err := r.mountTable(daemon)
	if err != nil {
		return found, err
	}

	for _, m := range c.Mounts {
		mounted, at := originOf(ofContainer, m.Destination)
		if m.Kind != "bind" || at != m.Destination {
			continue
		}

		source, _ := originOf(ofDaemon, resolve(m.Source))
		hasDevice := func(other mounttab.Mount) bool { return other.Number == mounted.Number }
		isOfHost := slices.ContainsFunc(ofDaemon, hasDevice) // the container may have mounted its own
		switch {
		case strings.HasSuffix(mounted.Root, "//deleted"):
			found.Deleted = append(found.Deleted, m)
		case mounted.Number == source.Number && mounted.Root != source.Root:
			found.Renamed = append(found.Renamed, m)
		case mounted.Number != source.Number && isOfHost:
			found.Elsewhere = append(found.Elsewhere, m)
		}
	}
	return found, nil
}

// mountTable returns the mounts that a process sees, or none if it does not run.
func (r Reader) mountTable(pid int) ([]mounttab.Mount, error) {
	text, err := os.ReadFile(r.path(mounttab.InfoPath(strconv.Itoa(pid))))
	hasEnded := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH) || errors.Is(err, syscall.EINVAL)
	if hasEnded {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the mounts of Docker's process %d: %w", pid, err)
	}
	return mounttab.ParseInfo(string(text))
}

// originOf returns the file system of a path with the path's name in it, and the mount point.
func originOf(table []mounttab.Mount, name string) (origin mounttab.Origin, at string) {
	for _, m := range table {
		if !subpath.Within(name, m.Path) || len(m.Path) < len(at) {
			continue
		}

		at = m.Path
		origin = mounttab.Origin{Number: m.Number, Root: m.Root}
		if name != at {
			origin.Root = path.Join(m.Root, strings.TrimPrefix(name, at))
		}
	}
	return origin, at
}
