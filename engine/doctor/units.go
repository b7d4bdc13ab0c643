package doctor

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/catalog/findings"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/internal/initroot"
	"gyrum.ai/engine/internal/ports"
	"gyrum.ai/engine/internal/statefile"
	"gyrum.ai/engine/internal/unitlog"
)

const (
	// manyRestarts is how often systemd must have restarted a unit by itself before it counts as crashing again and again.
	manyRestarts = 3
	// maxUnits limits the units whose last messages are read.
	maxUnits = 10
)

// properties returns the properties of units by their names. A pattern matches the loaded units.
func properties(ctx context.Context, names ...string) map[string]map[string]string {
	found := map[string]map[string]string{}
	argv := append([]string{"systemctl", "show", "--property=Id,ActiveState,SubState,Result,NRestarts,ActiveEnterTimestampMonotonic", "--"}, names...)
	for block := range strings.SplitSeq(output(ctx, argv...), "\n\n") {
		unit := map[string]string{}
		for line := range strings.SplitSeq(block, "\n") {
			key, value, _ := strings.Cut(line, "=")
			unit[key] = value
		}
		found[unit["Id"]] = unit
	}
	return found
}

// units finds units that failed, or that systemd starts again and again.
func units(ctx context.Context, m Machine) []Finding {
	if initroot.Check() != nil {
		return nil
	}
	all := properties(ctx, "*")
	var found []Finding
	for _, name := range slices.Sorted(maps.Keys(all)) {
		unit := all[name]
		restarts, _ := strconv.Atoi(unit["NRestarts"])
		what := ""
		switch {
		case unit["ActiveState"] == "failed":
			what = fmt.Sprintf("%s has failed (%s)", name, unit["Result"])
		case strings.HasPrefix(unit["SubState"], "auto-restart"), restarts >= manyRestarts && (unit["ActiveState"] == "activating" || justStarted(unit)):
			what = fmt.Sprintf("%s crashes repeatedly; systemd has restarted it %s", name, findings.Count(restarts, "time"))
		default:
			continue
		}
		found = append(found, Finding{What: what, Next: "journalctl -u " + name})
	}
	var wait sync.WaitGroup
	for i := range found[:min(len(found), maxUnits)] {
		wait.Go(func() {
			unit := strings.TrimPrefix(found[i].Next, "journalctl -u ")
			found[i].Details = unitlog.Last(ctx, unit, m.Hide)
		})
	}
	wait.Wait()
	return found
}

// justStarted reports whether a unit runs only since a moment ago. One that crashes again and again does so between two crashes.
func justStarted(unit map[string]string) bool {
	began, err := strconv.ParseInt(unit["ActiveEnterTimestampMonotonic"], 10, 64) // in microseconds
	var now unix.Timespec
	if err != nil || unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) != nil {
		return false
	}
	return unit["ActiveState"] == "active" && time.Duration(now.Nano())-time.Duration(began)*time.Microsecond < time.Minute
}

// portsFile lists on which ports each managed unit accepted connections after the last apply.
const portsFile = "/ports.json"

// RememberPorts records on which ports the managed units accept connections. An apply calls it when it has ended.
func RememberPorts(ctx context.Context, system fsys.FS, m Machine) error {
	open := portsOf(ctx, m.Units, false)
	if len(open) == 0 {
		return statefile.Remove(system, m.StateDir+portsFile)
	}
	return statefile.Write(system, m.StateDir+portsFile, open)
}

// listening finds running units that accept no connections on a port where they did so after the last apply.
func listening(ctx context.Context, m Machine) []Finding {
	before := map[string][]string{}
	if known, err := statefile.Read(fsys.System("/"), m.StateDir+portsFile, &before); !known || err != nil {
		return nil
	}
	now := portsOf(ctx, m.Units, true)
	var found []Finding
	for _, unit := range slices.Sorted(maps.Keys(before)) {
		if !slices.Contains(m.Units, unit) {
			continue
		}
		for _, port := range before[unit] {
			if !slices.Contains(now[unit], port) {
				found = append(found, Finding{What: fmt.Sprintf("%s does not listen on %s any more; it did after the last apply", unit, port),
					Next: "systemctl status " + unit})
			}
		}
	}
	return found
}

// portsOf returns the ports on which the processes of each unit accept connections. The agent's sandbox hides the file descriptors
// of other processes; with orAny, such a unit gets all listening ports of the host.
func portsOf(ctx context.Context, units []string, orAny bool) map[string][]string {
	open := map[string][]string{}
	if len(units) == 0 {
		return open
	}
	tcp, _ := os.ReadFile("/proc/net/tcp")
	tcp6, _ := os.ReadFile("/proc/net/tcp6")
	_ = filepath.WalkDir("/sys/fs/cgroup", func(path string, e fs.DirEntry, err error) error {
		switch {
		case ctx.Err() != nil:
			return fs.SkipAll
		case err != nil || !e.IsDir() || !slices.Contains(units, e.Name()): // the control group of a unit has its name
			return nil
		}
		sockets, hidden := socketsOf(path)
		if hidden && orAny {
			sockets = nil
		}
		if found := ports.Listening(string(tcp)+string(tcp6), sockets); len(found) > 0 {
			open[e.Name()] = found
		}
		return fs.SkipDir
	})
	return open
}

// socketsOf returns the inodes of the sockets that the processes of a control group have open. hidden is set if it has processes
// and none of their file descriptors can be read.
func socketsOf(group string) (sockets map[string]bool, hidden bool) {
	sockets = map[string]bool{}
	running, readable := false, false
	_ = filepath.WalkDir(group, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Base(path) != "cgroup.procs" {
			return nil // a process or a group may end at any moment
		}
		processes, _ := os.ReadFile(path)
		for _, pid := range strings.Fields(string(processes)) {
			running = true
			files, _ := filepath.Glob("/proc/" + pid + "/fd/*")
			for _, file := range files {
				target, _ := os.Readlink(file)
				readable = readable || target != ""
				if inode, ok := strings.CutPrefix(target, "socket:["); ok {
					sockets[strings.TrimSuffix(inode, "]")] = true
				}
			}
		}
		return nil
	})
	return sockets, running && !readable
}
