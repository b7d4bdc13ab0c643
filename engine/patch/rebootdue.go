package patch

import (
	"cmp"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/engine/host/system"
	"gyrum.ai/internal/system/pkgdb"
)

// BootID returns the kernel's identifier of this boot, or "".
func BootID() string { return head(os.DirFS("/"), "proc/sys/kernel/random/boot_id") }

// RebootDue returns why this machine needs a reboot, or "".
func RebootDue() string { return rebootDue(os.DirFS("/")) }

func rebootDue(root fs.FS) string {
	exists := func(name string) bool {
		_, err := fs.Stat(root, name)
		return err == nil
	}
	if exists("run/reboot-required") {
		names := strings.Fields(head(root, "run/reboot-required.pkgs"))
		if slices.Sort(names); len(names) > 0 {
			return "requested by " + strings.Join(slices.Compact(names), ", ")
		}
		return "/run/reboot-required exists"
	}
	if slices.ContainsFunc([]string{"run/systemd/container", "run/.containerenv", ".dockerenv"}, exists) {
		return "" // the kernel is not this machine's
	}
	return cmp.Or(newerKernel(root), newerMicrocode(root)) // on Debian, these packages do not create the file
}

// newerMicrocode names a microcode package that dpkg has changed since the boot, which is when the kernel loads it.
func newerMicrocode(root fs.FS) string {
	stat, _ := fs.ReadFile(root, "proc/stat")
	_, rest, _ := strings.Cut(string(stat), "\nbtime ")
	seconds, _, _ := strings.Cut(rest, "\n")
	booted, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return ""
	}
	for _, name := range []string{"intel-microcode", "amd64-microcode"} {
		// A time in the future comes from a wrong clock, and no reboot would end it.
		info, err := fs.Stat(root, "var/lib/dpkg/info/"+name+".list")
		if err == nil && info.ModTime().Unix() > booted && !info.ModTime().After(time.Now()) {
			return name + " has changed since the boot"
		}
	}
	return ""
}

func newerKernel(root fs.FS) string {
	const prefix = "boot/vmlinuz-"
	running := head(root, "proc/sys/kernel/osrelease")
	newest := running
	newestVersion, runningFlavour := pkgdb.SplitKernelRelease(running)
	images, _ := fs.Glob(root, prefix+"*")
	for _, image := range images {
		release := strings.TrimPrefix(image, prefix)
		version, flavour := pkgdb.SplitKernelRelease(release)
		if order, err := system.Updates().Compare(version, newestVersion); err == nil && order > 0 && flavour == runningFlavour {
			newest, newestVersion = release, version
		}
	}
	if newest != running {
		return "kernel " + newest + " is installed, and " + running + " is running"
	}
	// An update can keep the release. The setup code of an x86 image names its build.
	if setup := head(root, prefix+running); strings.Contains(setup, running+" (") && !strings.Contains(setup, head(root, "proc/sys/kernel/version")) {
		return "another build of the running kernel " + running + " is installed"
	}
	return ""
}

// head returns the first 64 KiB of a file without surrounding space, or "".
func head(root fs.FS, name string) string {
	f, err := root.Open(name)
	if err != nil {
		return ""
	}
	defer f.Close()
	raw, _ := io.ReadAll(io.LimitReader(f, 64<<10))
	return strings.TrimSpace(string(raw))
}
