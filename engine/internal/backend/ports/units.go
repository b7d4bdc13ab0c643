package ports

import (
	"context"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"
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
