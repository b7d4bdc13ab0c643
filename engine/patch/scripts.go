package patch

import (
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/host/systemd"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/lazy"
)

// script is a process that runs interpreted code.
type script struct {
	process  user
	language language
	started  time.Time
	// file is the script on its command line, or "". unit is the name of its service.
	file, unit string
	// isIsolated is set if its interpreter does not look for the modules of packages.
	isIsolated bool
}

// scriptUsers returns the processes that may have read the code of a package that was upgraded
// after their start, or that the patch is about to upgrade.
func (p *Patch) scriptUsers() (found []user, err error) {
	scripts, vital := findScripts()
	if len(scripts) == 0 {
		return nil, nil
	}
	known, err := readLibraries(pkgdb.Open("/"))
	if err != nil {
		return nil, err
	}

	var pending []string
	for _, u := range p.Changes {
		if p.upgrading() && u.From != "" && u.From != u.To {
			pending = append(pending, pkgdb.BaseName(u.Name))
		}
	}

	for _, s := range scripts {
		upgraded := known.upgradedSince(s.started)
		names := slices.Concat(upgraded, pending)
		at := slices.IndexFunc(names, func(name string) bool { return known.usedFile(s, name) != "" })
		if at < 0 {
			continue
		}

		u := s.process
		u.library = names[at]
		u.replaced = at < len(upgraded)
		u.isSpared = vital[s.unit]
		found = append(found, u)
	}
	return found, nil
}

// findScripts returns this machine's scripts, and the services that run a program such as a
// database. A script among the helpers of such a program is not worth its restart.
func findScripts() (scripts []script, vital map[string]bool) {
	vital = map[string]bool{}
	dirs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, dir := range dirs {
		if !sameFile("/usr", dir+"/root/usr") { // a container has packages of its own
			continue
		}

		process := user{pid: path.Base(dir), cgroup: cgroupOf(dir)}
		own := scriptsOf(process)
		scripts = append(scripts, own...)
		if len(own) == 0 && systemd.IsVitalName(contents(dir+"/comm")) {
			vital[process.String()] = true
		}
	}
	return scripts, vital
}

// scriptsOf returns one script for each language that a process runs.
func scriptsOf(process user) (scripts []script) {
	dir := "/proc/" + process.pid
	mapped := slices.Concat(parseMaps(contents(dir + "/maps")))
	for _, l := range languages {
		at := slices.IndexFunc(mapped, l.runs)
		if at < 0 {
			continue
		}
		started, isRunning := systemd.ProcessStart(dir)
		if !isRunning {
			return nil
		}

		runner, args := mapped[at], strings.Split(contents(dir+"/cmdline"), "\x00")
		cwd, _ := os.Readlink(dir + "/cwd") // the process may have ended
		s := script{process: process, language: l, started: started, unit: process.String()}
		s.isIsolated = ownInterpreter().MatchString(runner) || isInClosedEnvironment(absolute(cwd, args[0]))
		if !strings.Contains(path.Base(runner), ".so") { // the arguments of a server are no scripts
			s.file = scriptIn(cwd, args[1:])
		}
		scripts = append(scripts, s)
	}
	return scripts
}

// ownInterpreter matches the interpreters that are not the system's, and have their own modules.
var ownInterpreter = lazy.Regexp(`^/(opt|srv|usr/local)/`)

func absolute(dir, file string) string {
	if path.IsAbs(file) {
		return file
	}
	return path.Join(dir, file)
}

func isRegular(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular()
}

// scriptIn returns the first file among the arguments of an interpreter, other than settings.
func scriptIn(cwd string, args []string) string {
	for _, arg := range args {
		file, err := filepath.EvalSymlinks(absolute(cwd, arg))
		if err == nil && isRegular(file) && !strings.HasPrefix(file, "/etc/") {
			return file
		}
	}
	return ""
}

var withoutSystemPackages = lazy.Regexp(`(?im)^include-system-site-packages *= *false`)

// isInClosedEnvironment reports whether a program belongs to a virtual environment of Python that
// hides the system's modules. Any user can choose the path, so reading it must not block.
func isInClosedEnvironment(program string) bool {
	settings := path.Join(program, "../../pyvenv.cfg")
	if !isRegular(settings) {
		return false
	}
	f, err := os.OpenFile(settings, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer f.Close()

	text, err := io.ReadAll(io.LimitReader(f, 1<<16))
	return err == nil && withoutSystemPackages().Match(text)
}
