package pkgdb

import (
	"strings"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/util/lazy"
)

var (
	releaseVersion = lazy.Regexp(`^([0-9][^-]*(-|$))+`)
	kernelImage    = lazy.Regexp(`^linux-image-(?:unsigned-)?([0-9]+\.[^:]*?)(?:-unsigned)?(?::.*)?$`)
)

// SplitKernelRelease splits a kernel release such as 6.1.0-18-cloud-amd64 into 6.1.0-18 and cloud-amd64.
func SplitKernelRelease(release string) (version, flavour string) {
	version = releaseVersion().FindString(release)
	return strings.TrimSuffix(version, "-"), release[len(version):]
}

// RunningKernel returns the release of the running kernel.
func RunningKernel() string {
	var u unix.Utsname
	_ = unix.Uname(&u) // it fails only for an invalid pointer
	return unix.ByteSliceToString(u.Release[:])
}

// OfKernel reports whether a package belongs to a kernel release: its image, its modules, or the headers that all flavours share.
func OfKernel(name, release string) bool {
	name = BaseName(name)
	version, _ := SplitKernelRelease(release)
	shared := strings.HasSuffix(strings.TrimSuffix(name, "-common"), "-"+version)
	return KernelRelease(name) == release || strings.HasSuffix(name, "-"+release) || shared && strings.HasPrefix(name, "linux-")
}

// KernelRelease returns the release of the kernel image in a package, or "" if it is another package.
func KernelRelease(name string) string {
	m := kernelImage().FindStringSubmatch(name)
	if m == nil || strings.HasSuffix(m[1], "-dbg") || strings.HasSuffix(m[1], "-dbgsym") {
		return ""
	}
	return m[1]
}
