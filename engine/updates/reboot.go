package updates

import (
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"gyrum.ai/engine/host/system"
	"gyrum.ai/engine/internal/lazy"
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
	return newerKernel(root) // on Debian, a kernel package does not create the file
}

// releaseVersion matches what precedes the flavour in a kernel release such as 6.1.0-18-cloud-amd64.
var releaseVersion = lazy.Regexp(`^([0-9][^-]*(-|$))+`)

func newerKernel(root fs.FS) string {
	const prefix = "boot/vmlinuz-"
	flavour := func(release string) string { return releaseVersion().ReplaceAllString(release, "") }
	version := func(release string) string { return strings.TrimSuffix(releaseVersion().FindString(release), "-") }
	running := head(root, "proc/sys/kernel/osrelease")
	newest := running
	images, _ := fs.Glob(root, prefix+"*")
	for _, image := range images {
		release := strings.TrimPrefix(image, prefix)
		if order, err := system.Updates().Compare(version(release), version(newest)); err == nil && order > 0 && flavour(release) == flavour(running) {
			newest = release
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
