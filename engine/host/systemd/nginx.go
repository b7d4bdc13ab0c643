package systemd

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// The titles of nginx's processes. A new worker has the master's until it is ready to serve.
const (
	nginxMaster  = "nginx: master process"
	nginxServing = "nginx: worker process"
	nginxLeaving = "nginx: worker process is shutting down"
)

// nginxStep is the pause between two looks at nginx's workers. After it has accepted a reload,
// nginx runs the new ones beside the old ones for 100 ms, and a look has to fall into that time.
const nginxStep = 40 * time.Millisecond

// procDir has a directory for each process.
var procDir = "/proc"

// nginxWorker identifies a process.
type nginxWorker struct {
	dir     string
	started time.Duration // after the boot
}

// nginxWorkers are the workers of one master.
type nginxWorkers struct {
	serving, leaving []nginxWorker
	// isChanging is set if a worker is starting, or has exited and may be replaced.
	isChanging bool
}

func isNginx(pid string) bool {
	return strings.HasPrefix(processTitle(procDir+"/"+pid), nginxMaster)
}

// workersOf returns the present workers of an nginx master.
func workersOf(master string) (found nginxWorkers) {
	dirs, _ := filepath.Glob(procDir + "/[0-9]*")
	for _, dir := range dirs {
		parent, started, ok := processOrigin(dir)
		if !ok || parent != master {
			continue
		}

		switch title := processTitle(dir); {
		case title == nginxServing:
			found.serving = append(found.serving, nginxWorker{dir, started})
		case title == nginxLeaving:
			found.leaving = append(found.leaving, nginxWorker{dir, started})
		case title == "", strings.HasPrefix(title, nginxMaster):
			found.isChanging = true
		}
	}
	return found
}

// nginxReload follows the workers of nginx through a reload. The zero value is for other services.
type nginxReload struct {
	master string
	// old are the workers that served before the reload.
	old []nginxWorker
	// isAccepted is set once the master has had additional workers. New workers alone prove nothing,
	// because it also replaces one that has crashed, and does that with its old configuration.
	isAccepted bool
	// isProven is set if the reload is accepted, and only new workers serve.
	isProven bool
	// logged is the size of the error log before the reload.
	logged int64
}

// beforeReload notes the workers of a service's main process, if that is nginx.
func beforeReload(mainPID uint32) nginxReload {
	master := fmt.Sprint(mainPID)
	if !isNginx(master) {
		return nginxReload{}
	}
	return nginxReload{master: master, old: workersOf(master).serving, logged: errorLogSize(master)}
}

// look compares the present workers with the old ones.
func (r *nginxReload) look() {
	if len(r.old) == 0 {
		return
	}
	now := workersOf(r.master)
	isOld := func(w nginxWorker) bool { return slices.Contains(r.old, w) }

	count := len(now.serving)
	for _, w := range now.leaving {
		if isOld(w) { // others remain from earlier reloads
			count++
		}
	}

	r.isAccepted = r.isAccepted || count > len(r.old)
	hasOnlyNew := len(now.serving) > 0 && !slices.ContainsFunc(now.serving, isOld)
	r.isProven = r.isAccepted && hasOnlyNew && !now.isChanging
}

// hasLostWorkers reports whether the master runs on without any worker that serves. It does not
// replace one that exits with a fatal error, and dismisses the old ones all the same.
func (r *nginxReload) hasLostWorkers() bool {
	return r.master != "" && !r.isProven && isIdleMaster(r.master)
}

// isIdleMaster reports whether a process is a master of nginx that has no worker, and starts none.
func isIdleMaster(pid string) bool {
	if !isNginx(pid) {
		return false
	}
	now := workersOf(pid)
	return len(now.serving) == 0 && !now.isChanging && isNginx(pid)
}
