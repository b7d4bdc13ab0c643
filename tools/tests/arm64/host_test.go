// Package arm64 runs the arm64 build on a real host, under qemu-user. The rest of the host keeps this machine's architecture, so the
// test covers what differs in gyrum itself: its system calls, and the native code that wazero generates for the plugins.
package arm64

import (
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const repository = "../../.."

// emulator is linked statically, so it also runs inside a host.
const emulator = "qemu-aarch64-static"

// handler makes binfmt_misc start every arm64 program with the emulator. gyrum needs that, because it executes itself. The flags keep
// the first argument, pass the program as an open file, and open the emulator only once.
const handler = `:qemu-aarch64:M::` +
	`\x7f\x45\x4c\x46\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00:` +
	`\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff:` +
	`/opt/` + emulator + `:POF`

// managed is a host on which gyrum is the arm64 build.
type managed struct {
	*realhost.Host
	t *testing.T
}

// boot builds gyrum for arm64, and starts a host that can run it. gyrum has never run there, so it compiles the plugins itself.
// The options may have a recipe and further binds.
func boot(t *testing.T, options realhost.Options) managed {
	t.Helper()
	realhost.OneRelease(t)
	if testing.Short() {
		t.Skip("takes minutes")
	}
	if why := realhost.Missing(); why != "" {
		t.Skip("needs real hosts: " + why)
	}
	emulatorPath, err := exec.LookPath(emulator)
	if err != nil {
		t.Skip("needs " + emulator)
	}

	options.Hostname = "t"
	options.UserNamespace = true
	options.Binds = append(options.Binds,
		realhost.Bind{Outside: crossBuild(t), Inside: "/opt/gyrum"},
		realhost.Bind{Outside: emulatorPath, Inside: "/opt/" + emulator})
	m := managed{t: t, Host: realhost.Boot(t, options)}
	m.registerEmulator()
	return m
}

// crossBuild returns a directory with the arm64 build of gyrum.
func crossBuild(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	err := realhost.Execute(t.Context(), "env", "-C", repository, "scripts/cross-build", "linux-arm64", dir, "./cmd/gyrum")
	if err != nil {
		t.Fatalf("build for arm64 (run make build first): %v", err)
	}

	program, err := elf.Open(filepath.Join(dir, "gyrum"))
	if err != nil {
		t.Fatal(err)
	}
	defer program.Close()
	if program.Machine != elf.EM_AARCH64 {
		t.Fatalf("the cross build is for %s", program.Machine)
	}
	return dir
}

// registerEmulator registers the handler for this host only. Before Linux 6.7, the host cannot mount binfmt_misc and shares the
// machine's handlers. The test then relies on the one that Debian's package registers, and changes nothing.
func (m managed) registerEmulator() {
	m.t.Helper()
	mounted := m.Try("mkdir /run/binfmt && mount -t binfmt_misc binfmt_misc /run/binfmt")
	if mounted.Code == 0 {
		m.Shell("printf %s '" + handler + "' >/run/binfmt/register")
		return
	}
	if _, err := os.Stat("/proc/sys/fs/binfmt_misc/qemu-aarch64"); err != nil {
		m.t.Skipf("needs Linux 6.7, or qemu-aarch64 in this machine's binfmt_misc: %s", strings.TrimSpace(mounted.Stderr))
	}
}

// prints asserts the output of a shell script, which must succeed.
func (m managed) prints(script, want string) {
	m.t.Helper()
	if got := m.Shell(script); got != want {
		m.t.Errorf("%s: %q, want %q", script, got, want)
	}
}
