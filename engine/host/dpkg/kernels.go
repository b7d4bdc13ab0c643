package dpkg

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/pkgdb"
)

// runningKernel returns the release of the running kernel. Tests replace it.
var runningKernel = pkgdb.RunningKernel

// oldKernels returns the installed kernel releases, other than the running one, that have a fully installed successor of their flavour.
func oldKernels(entries map[string]*entry) (old []string) {
	for name := range entries {
		release := pkgdb.KernelRelease(name)
		version, flavour := pkgdb.SplitKernelRelease(release)
		if release == "" || release == runningKernel() {
			continue
		}
		for other, e := range entries {
			if v, f := pkgdb.SplitKernelRelease(pkgdb.KernelRelease(other)); f == flavour && e.installed() && older(version, v) {
				old = append(old, release)
			}
		}
	}
	slices.Sort(old)
	return slices.Compact(old)
}

// removeKernels adds the removal of the old kernels that apt-get autoremove would remove too. With fixed versions, it removes only
// those that are named.
func (r *resolver) removeKernels(ctx context.Context, removable func(name string) bool) error {
	old := oldKernels(r.entries)
	if len(old) == 0 {
		return nil
	}
	a, err := simulateCommand(ctx, r.options, "autoremove")
	if err != nil {
		return err
	}
	unused := slices.DeleteFunc(parseSteps(a.out), func(s step) bool {
		return !s.remove || r.entries[s.name] == nil || r.entries[s.name].held() || !removable(s.name) || r.steps.installs(s.name) ||
			r.Versions != nil && r.Versions[s.name] != drift.NoVersion
	})
	for _, release := range old {
		var names []string
		for _, s := range unused {
			if pkgdb.OfKernel(s.name, release) && !slices.Contains(r.removed, s.name) {
				names = append(names, s.name)
			}
		}
		if !slices.ContainsFunc(names, func(name string) bool { return pkgdb.KernelRelease(name) != "" }) {
			continue
		}
		own := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.Contains(name, release) })
		for _, names := range [][]string{names, own} { // another flavour may still need the shared packages
			ok, err := r.canRemove(ctx, slices.Concat(r.removed, names))
			if err != nil {
				return err
			}
			if ok {
				r.removed = append(r.removed, names...)
				break
			}
		}
	}
	return nil
}

// canRemove reports whether apt can remove exactly these packages besides the planned steps, and before them.
func (r *resolver) canRemove(ctx context.Context, names []string) (bool, error) {
	plans := []transaction{r.steps}
	if len(r.steps) > 0 && !r.db.unfinished() {
		plans = append(plans, nil)
	}
	for _, plan := range plans {
		var want []string
		for _, name := range names {
			want = append(want, name+"-")
		}
		want = append(want, plan.arguments()...)
		a, err := simulateInstall(ctx, append(slices.Clip(r.options), "--no-install-recommends", "--no-install-suggests"), want)
		if err != nil || a.exit != 0 || slices.ContainsFunc(parseSteps(a.out).arguments(), func(s string) bool { return !slices.Contains(want, s) }) {
			return false, err
		}
	}
	return true, nil
}

// arguments returns the steps as arguments of apt-get install.
func (t transaction) arguments() (arguments []string) {
	for _, s := range t {
		if s.remove {
			arguments = append(arguments, s.name+"-")
		} else {
			arguments = append(arguments, aptArgument(s.name, s.version))
		}
	}
	return arguments
}

// removeExactly removes packages of old kernels. Unlike apt, dpkg does so while another package is broken, for example by a full /boot.
func (m *Manager) removeExactly(ctx context.Context, names []string) error {
	entries, _, err := m.present(ctx)
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return entries[name] == nil })
	if err != nil || len(names) == 0 {
		return err
	}
	old, argv := oldKernels(entries), []string{"dpkg", "--remove", "--"}
	for _, name := range names {
		if entries[name].held() || !slices.ContainsFunc(old, func(release string) bool { return pkgdb.OfKernel(name, release) }) {
			return fault.New(Broken, "no package was upgraded: %s is on hold, or not part of an old kernel", name)
		}
		argv = append(argv, entries[name].full())
	}
	a, err := m.change(ctx, argv...)
	if m.forget(); err == nil && a.exit != 0 {
		err = fault.New(fault.Failed, "no package was upgraded, because an old kernel cannot be removed: %s", lastLines(a.err))
	}
	return err
}

// checkBootSpace returns an error if the kernels among some changes would not fit into a directory with some free bytes. A kernel is
// assumed to be a tenth larger than the largest one there.
func checkBootSpace(dir string, free int64, changes []drift.Update) error {
	sizes := map[string]int64{} // by release
	for _, prefix := range []string{"vmlinuz-", "initrd.img-", "System.map-"} {
		files, _ := filepath.Glob(filepath.Join(dir, prefix+"*"))
		for _, file := range files {
			if info, err := os.Lstat(file); err == nil {
				sizes[strings.TrimPrefix(filepath.Base(file), prefix)] += info.Size()
			}
		}
	}
	var added, replaced int64
	var kernels []string
	largest := slices.Max(append(slices.Collect(maps.Values(sizes)), 0))
	for _, u := range changes {
		switch release := pkgdb.KernelRelease(u.Name); {
		case release == "" || u.From == u.To:
		case u.To == drift.NoVersion:
			free += sizes[release]
		case u.From == "":
			added, kernels = added+1, append(kernels, u.Name)
		default: // the old files stay until the new ones are complete
			replaced, kernels = 1, append(kernels, u.Name)
		}
	}
	if need := cmp.Or(added, replaced) * largest * 11 / 10; need > free {
		return fault.New(fault.Failed, "%s needs about %d MB in %s, and only %d MB would be free; remove a kernel with apt-get remove, "+
			"or put the kernel packages on hold to install the other updates", joinNames(kernels), need/1e6+1, dir, free/1e6)
	}
	return nil
}

// bootDir has the kernel images.
const bootDir = "/boot"

// checkBoot applies checkBootSpace to this machine.
func checkBoot(changes []drift.Update) error {
	var st unix.Statfs_t
	if unix.Statfs(bootDir, &st) != nil || st.Blocks == 0 {
		return nil // there is no such directory, or its file system has no size
	}
	return checkBootSpace(bootDir, int64(st.Bfree)*int64(st.Bsize), changes)
}
