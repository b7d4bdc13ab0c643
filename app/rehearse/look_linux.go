package rehearse

import (
	"bytes"
	"context"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/subpath"
)

// changesOfItself are the places where a running system writes without anybody asking for it.
var changesOfItself = []string{
	"/run", "/tmp", "/var/tmp", "/var/run", "/var/log", "/var/cache", "/var/backups", "/var/lib/apt", pkgdb.Dpkg{}.Path(""), "/var/lib/gyrum",
	"/var/lib/systemd", "/var/lib/ucf", "/var/lib/update-rc.d", "/etc/ld.so.cache", "/etc/.pwd.lock", "/etc/mtab", "/etc/machine-id", own,
	"/etc/systemd/system/timer.d", "/etc/systemd/system/systemd-tmpfiles-setup.service.d", "/etc/systemd/journald.conf.d", "/etc/apt/apt.conf.d/99-gyrum-rehearsal", "/etc/hostname",
	"/etc/rc0.d", "/etc/rc1.d", "/etc/rc2.d", "/etc/rc3.d", "/etc/rc4.d", "/etc/rc5.d", "/etc/rc6.d", "/etc/rcS.d",
}

// findMore lists the packages and files that changed although the plan does not name them.
func (m *machine) findMore(ctx context.Context, r *Result, before, after map[string]string) {
	planned := planned(r)
	var changed []string
	inCopy := func(argv ...string) string { return m.run(ctx, argv...).out }
	for name, version := range after {
		if before[name] == version {
			continue
		}
		changed = append(changed, name)
		if !planned[name] {
			r.MorePackages = append(r.MorePackages, name+" "+version)
		}
	}
	for name := range before {
		if _, still := after[name]; !still && !planned[name] {
			r.MorePackages = append(r.MorePackages, name+" removed")
		}
	}
	slices.Sort(r.MorePackages)
	packaged := map[string]bool{}
	if len(changed) > 0 {
		for _, p := range pkgdb.Open("/").Files(inCopy, changed...) {
			packaged[merged(p)] = true
		}
	}
	for _, p := range m.changedFiles() {
		if !planned[p] && !packaged[merged(p)] {
			r.MoreFiles = append(r.MoreFiles, p)
		}
	}
	slices.Sort(r.MoreFiles)
}

// planned returns the names of all packages, units and paths that the apply acted on.
func planned(r *Result) map[string]bool {
	names := map[string]bool{}
	if r.Executed != nil {
		for _, it := range r.Executed.Items {
			_, name, _ := strings.Cut(it.Resource.ID, ":")
			name, _, _ = strings.Cut(name, "#") // one line of a file
			names[path.Clean(name)] = true
		}
	}
	return names
}

// merged returns the path as it is on a system whose /bin and /lib are links to /usr.
func merged(p string) string {
	for _, dir := range []string{"/bin/", "/sbin/", "/lib/", "/lib64/"} {
		if strings.HasPrefix(p, dir) {
			return "/usr" + p
		}
	}
	return p
}

// changedFiles lists the files whose content differs from the machine's, and those that exist on one side only.
func (m *machine) changedFiles() []string {
	var changed []string
	for at, layer := range m.copy.Layers {
		_ = filepath.WalkDir(layer, func(name string, e fs.DirEntry, err error) error {
			p := path.Join(at, strings.TrimPrefix(name, layer))
			switch {
			case err != nil || slices.ContainsFunc(changesOfItself, func(own string) bool { return subpath.Within(p, own) }):
				if e != nil && e.IsDir() {
					return fs.SkipDir
				}
			case !e.IsDir() && e.Name() != lastDropIn && e.Name() != unitfile.RehearsalDropIn && !sameContent(name, p):
				changed = append(changed, p)
			}
			return nil
		})
	}
	return changed
}

// sameContent reports whether two files have the same content, or are the same link. An overlay also copies a file when
// only its times or its mode change.
func sameContent(a, b string) bool {
	linkA, errA := os.Readlink(a)
	linkB, errB := os.Readlink(b)
	if errA == nil || errB == nil {
		return errA == nil && errB == nil && linkA == linkB
	}
	infoA, errA := os.Lstat(a)
	infoB, errB := os.Lstat(b)
	if errA != nil || errB != nil || !infoA.Mode().IsRegular() || !infoB.Mode().IsRegular() || infoA.Size() != infoB.Size() {
		return false
	}
	contentA, errA := os.ReadFile(a)
	contentB, errB := os.ReadFile(b)
	return errA == nil && errB == nil && bytes.Equal(contentA, contentB)
}
