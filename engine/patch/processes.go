package patch

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/internal/format/systemctl"
	"gyrum.ai/internal/system/initroot"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

// user is a process with code that was replaced, or that the upgrade will replace.
type user struct {
	pid, cgroup, file string
	// packaged is set if the file is known to belong to a package of this patch.
	replaced, packaged bool
	// library, in place of file, is a package with interpreted code that the process may have read.
	library string
	// isSpared is set if that does not justify the restart of its service.
	isSpared bool
}

// String names the service of the process, or else the process.
func (u user) String() string {
	for unit := range strings.SplitSeq(u.cgroup, "/") {
		if strings.HasSuffix(unit, ".service") {
			return unit
		}
	}
	return fmt.Sprintf("%s (PID %s)", contents("/proc/"+u.pid+"/comm"), u.pid)
}

// contents returns a file without surrounding space, or "": a process can end at any moment.
func contents(file string) string {
	raw, _ := os.ReadFile(file)
	return strings.TrimSpace(string(raw))
}

// users returns the processes that run old code, or will after the upgrade.
func (p *Patch) users() ([]user, error) {
	scripts, err := p.scriptUsers()
	return append(p.fileUsers(), scripts...), err
}

// fileUsers returns those that have such a file mapped or open.
func (p *Patch) fileUsers() (found []user) {
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	upgrading := p.upgrading()
	for _, dir := range dirs {
		u := user{pid: path.Base(dir)}
		current, deleted := codeOf(dir)
		if i := slices.IndexFunc(deleted, p.ofUpgrade); i >= 0 {
			u.file, u.replaced, u.packaged = deleted[i], true, true
		} else if i := slices.IndexFunc(deleted, func(f string) bool { return wasReplaced(dir+"/root", f) }); i >= 0 {
			u.file, u.replaced = deleted[i], true
		} else if i := slices.IndexFunc(current, func(f string) bool { return upgrading && p.replaces[merged(f)] != "" && sameFile(f, dir+"/root"+f) }); i >= 0 {
			u.file, u.packaged = current[i], true
		}
		if u.file != "" && u.pid != strconv.Itoa(os.Getpid()) {
			u.cgroup = cgroupOf(dir)
			found = append(found, u)
		}
	}
	return found
}

// ofUpgrade reports whether a file belonged to a package of this patch, or of an unfinished one.
func (p *Patch) ofUpgrade(file string) bool {
	return p.replaces[merged(file)] != "" || slices.Contains(p.before.Mapped, file)
}

// noteMapped adds a file to the baseline for each process that the upgrade affects. Afterwards, dpkg no longer knows a file that the
// new version lacks.
func (p *Patch) noteMapped() {
	for _, u := range p.fileUsers() {
		if u.packaged && !slices.Contains(p.before.Mapped, u.file) {
			p.before.Mapped = append(p.before.Mapped, u.file)
		}
	}
}

// scratch matches the directories in which programs unpack a library, load it and delete it.
var scratch = lazy.Regexp(`^/(opt|srv|usr/local)/|/\.?(tmp|temp|cache|work)/`)

// wasReplaced reports whether an earlier upgrade is the likely reason why a mapped file is deleted: its path exists again, or it was in
// a system directory, where a library's name has its version.
func wasReplaced(root, file string) bool {
	_, err := os.Lstat(root + file)
	return err == nil || !scratch().MatchString(file)
}

// sameFile tells this machine's libraries from those of a container.
func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// packaged are the top directories in which packages have code. Elsewhere, programs delete what they map themselves.
var packaged = []string{"usr", "bin", "sbin", "lib", "lib32", "lib64", "opt", "srv"}

// codeOf returns the programs and libraries of the process with a directory in /proc. Java does
// not map its archives as code, but keeps them open.
func codeOf(dir string) (current, deleted []string) {
	current, deleted = parseMaps(contents(dir + "/maps"))
	isJava := func(file string) bool { return path.Base(file) == "libjvm.so" }
	if !slices.ContainsFunc(current, isJava) {
		return current, deleted
	}

	links, _ := filepath.Glob(dir + "/fd/*") // the pattern is valid
	for _, link := range links {
		target, _ := os.Readlink(link) // the file may have been closed
		file, isGone := strings.CutSuffix(target, " (deleted)")
		top, _, _ := strings.Cut(strings.TrimPrefix(file, "/"), "/")
		switch {
		case path.Ext(file) != ".jar" || !slices.Contains(packaged, top):
		case isGone:
			deleted = append(deleted, file)
		default:
			current = append(current, file)
		}
	}
	return current, deleted
}

// parseMaps returns the programs and libraries in /proc/PID/maps.
func parseMaps(maps string) (current, deleted []string) {
	for line := range strings.SplitSeq(maps, "\n") {
		columns, name, _ := strings.Cut(line, " /")
		top, _, _ := strings.Cut(name, "/")
		if f := strings.Fields(columns); len(f) != 5 || !strings.Contains(f[1], "x") || !slices.Contains(packaged, top) {
			continue
		}
		if name, gone := strings.CutSuffix("/"+name, " (deleted)"); gone {
			deleted = append(deleted, name)
		} else {
			current = append(current, name)
		}
	}
	return current, deleted
}

// cgroupOf returns the control group in which systemd tracks a process.
func cgroupOf(dir string) string {
	for line := range strings.SplitSeq(contents(dir+"/cgroup"), "\n") {
		if f := strings.SplitN(line, ":", 3); len(f) == 3 && (f[1] == "" || f[1] == "name=systemd") && f[2] != "/" {
			return f[2]
		}
	}
	return ""
}

// service has some properties of a unit.
type service map[string]string

// sessionServices end logins or break their clients when they restart. Only a reboot renews them.
var sessionServices = []string{"dbus", "dbus-broker", "systemd-logind", "user", "getty", "serial-getty", "gdm", "lightdm", "sddm"}

// readServices returns those of the units that can be restarted safely.
func readServices(ctx context.Context, names []string) (map[string]service, error) {
	if len(names) == 0 {
		return nil, nil
	}
	if err := checkSystemd(); err != nil {
		return nil, err
	}
	out, err := tool.Systemctl(ctx, time.Minute, "show", append([]string{
		"--property=Id,LoadState,ActiveState,ControlGroup,KillMode,MainPID,Type,TriggeredBy,RefuseManualStart,RefuseManualStop", "--"}, names...)...)
	if err != nil {
		return nil, err
	}
	blocks, err := systemctl.ParseShow(out)
	if err != nil {
		return nil, err
	}
	if len(blocks) != len(names) {
		return nil, fmt.Errorf("systemctl show described %d of %d units", len(blocks), len(names))
	}
	services, self := map[string]service{}, user{pid: strconv.Itoa(os.Getpid()), cgroup: cgroupOf("/proc/self")}
	for i, block := range blocks {
		s := service{}
		for key := range block {
			s[key] = block.Get(key)
		}
		base, _, _ := strings.Cut(strings.TrimSuffix(s["Id"], ".service"), "@")
		refuses := s["LoadState"] != "loaded" || s["RefuseManualStart"] == "yes" || s["RefuseManualStop"] == "yes"
		if !refuses && s["Type"] != "oneshot" && !slices.Contains(sessionServices, base) && !s.restarts(self) {
			services[names[i]] = s
		}
	}
	return services, nil
}

// restarts reports whether a restart of the service ends a process.
func (s service) restarts(u user) bool {
	if s["KillMode"] == "process" || s["KillMode"] == "none" {
		return u.pid == s["MainPID"]
	}
	return s["ControlGroup"] != "" && strings.HasPrefix(u.cgroup+"/", s["ControlGroup"]+"/")
}

// renews reports whether a patch restarts the service for the sake of a process.
func (s service) renews(u user) bool { return !u.isSpared && s.restarts(u) }

// down reports whether the service has stopped, other than to wait for its socket or timer.
func (s service) down() bool {
	return s["ActiveState"] == "failed" || s["ActiveState"] == "activating" || s["ActiveState"] == "inactive" && s["TriggeredBy"] == ""
}

// checkSystemd returns an error unless systemd's tools reach the manager of this root directory.
func checkSystemd() error {
	if err := initroot.Check(); err != nil {
		return fmt.Errorf("systemd is not available: %w", err)
	}
	return nil
}
