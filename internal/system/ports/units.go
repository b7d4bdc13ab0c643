package ports

import (
	"context"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"

	"gyrum.ai/internal/format/procnet"
)

// OfUnits returns the ports on which the processes of each unit accept connections. The agent's
// sandbox hides the file descriptors of other processes; with orAny, such a unit gets all listening
// ports of the host.
func OfUnits(ctx context.Context, units []string, orAny bool) map[string][]string {
	open := map[string][]string{}
	if len(units) == 0 {
		return open
	}
	tables := sync.OnceValue(TCP) // the kernel takes milliseconds for each
	EachControlGroup(ctx, units, func(unit, dir string) {
		sockets, hidden := SocketsOf(dir)
		if hidden && orAny {
			sockets = nil
		}
		if sockets != nil && len(sockets) == 0 {
			return
		}
		found := Listening(tables(), sockets)
		if len(found) > 0 {
			open[unit] = found
		}
	})
	return open
}

// EachControlGroup calls a function for the control groups of some units.
func EachControlGroup(ctx context.Context, units []string, visit func(unit, dir string)) {
	_ = filepath.WalkDir("/sys/fs/cgroup", func(path string, e fs.DirEntry, err error) error {
		switch {
		case ctx.Err() != nil:
			return fs.SkipAll
		case err != nil || !e.IsDir() || !slices.Contains(units, e.Name()): // a unit's group has its name
			return nil
		}
		visit(e.Name(), path)
		return fs.SkipDir
	})
}

// Local reads the sockets of this machine.
type Local struct{}

// Listeners returns the address of each listening socket, by its inode.
func (Local) Listeners() map[string]string { return procnet.Listeners() }

// SocketsOf returns the inodes of a unit's sockets. It returns nil if the unit has no control group.
func (Local) SocketsOf(unit string) (inodes map[string]bool) {
	EachControlGroup(context.Background(), []string{unit}, func(_, dir string) { inodes, _ = socketsOf(dir, true) })
	return inodes
}
