// Package vm manages a Debian virtual machine with gyrum ssh. It tests what a container cannot show: a real boot, disks, swap, a power
// cut that loses the page cache, a new kernel, AppArmor and hardened kernels.
// The tests ask the guest for the result, not gyrum.
//
//	g := boot(t, disk{name: "data", megabytes: 64})
//	g.apply(`- {type: sysctl, name: vm.swappiness, value: 7}`)
//	g.reboot()
//	g.prints("sysctl -n vm.swappiness", "7")
//
// qemu emulates the processor in software, so boots and applies are slow. Add a new case to the boots that exist: most fit into the
// table in reboot_test.go.
package vm

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"gyrum.ai/tools/internal/plugincache"
	"gyrum.ai/tools/tests/realhost"
)

const hostName = "guest"

// limit ends a boot, a command or a wait that hangs. The longest step needs a few minutes of CPU time, and gets a small share of a CPU
// on a busy machine.
const limit = time.Hour

// disk is an additional, empty disk. The guest sees it as /dev/disk/by-id/virtio-NAME.
type disk struct {
	name      string
	megabytes int64
}

// guest is a virtual machine and the controller that manages it. If a method cannot do its work, it fails the test.
type guest struct {
	t *testing.T
	*machine
}

// machine is the state that a test and its subtests share.
type machine struct {
	model model
	// dir has the disks, the console's log, the SSH configuration and the catalog.
	dir string
	// port is forwarded from 127.0.0.1 to the guest's sshd. The guest has no other network.
	port int
	// disks become /dev/vda, /dev/vdb and so on. A test may reorder them for the next boot.
	disks []disk
	// qemu is nil while the power is off.
	qemu *process
}

// boot starts a small server, on Debian 12 only.
func boot(t *testing.T, disks ...disk) *guest {
	t.Helper()
	realhost.OneRelease(t)
	return smallServer.boot(t, disks...)
}

// boot starts a new guest, which ends with the test. gyrum has never run on it, but its cache has the compiled plugins.
func (m model) boot(t *testing.T, disks ...disk) *guest {
	t.Helper()
	skipUnlessPossible(t)

	g := &guest{t: t, machine: &machine{model: m, dir: t.TempDir(), port: reservePort(t), disks: disks}}
	t.Cleanup(func() {
		g.powerCut()
		if t.Failed() {
			t.Logf("the console of the last boot:\n%s", g.console())
		}
	})
	g.createDisks()
	g.createController()
	g.powerOn()
	return g
}

func skipUnlessPossible(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("takes many minutes")
	}
	if runtime.GOARCH != "amd64" {
		t.Skip("needs an amd64 machine")
	}
	if why := realhost.Missing(); why != "" {
		t.Skip("needs real hosts: " + why)
	}
	for _, program := range []string{"qemu-system-x86_64", "mke2fs", "debugfs", "ssh", "ssh-keygen"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip("needs " + program)
		}
	}
}

// reservePort returns a free port on 127.0.0.1. Until the test ends, it stays bound to a socket that does not listen. qemu can share it,
// but the kernel assigns it to no other program while the power is off.
func reservePort(t *testing.T) int {
	t.Helper()
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	must(t, err)
	t.Cleanup(func() { _ = syscall.Close(socket) })
	must(t, syscall.Bind(socket, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	must(t, syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
	address, err := syscall.Getsockname(socket)
	must(t, err)
	return address.(*syscall.SockaddrInet4).Port
}

// rootDiskScript writes the root disk from the directory root. It also creates the key for root's login, and trusts the guest's host key.
const rootDiskScript = `ssh-keygen -q -t ed25519 -N '' -f key
mkdir -p -m 700 root/root/.ssh
cp key.pub root/root/.ssh/authorized_keys
echo "` + hostName + ` $(cat root/etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts
mke2fs -q -t ext4 -E lazy_itable_init=0 -d root root.img 4G
rm -r root
`

func (g *guest) createDisks() {
	g.t.Helper()
	root, err := g.model.root(g.t.Context())
	must(g.t, err)
	must(g.t, realhost.Execute(g.t.Context(), "cp", "-a", "--reflink=auto", root, g.path("root")))
	must(g.t, plugincache.Fill(g.path("root/var/cache/gyrum")))
	must(g.t, realhost.Execute(g.t.Context(), "env", "-C", g.dir, "sh", "-ec", rootDiskScript))

	for _, d := range g.disks {
		image := g.path(d.name + ".img")
		must(g.t, os.WriteFile(image, nil, 0o600))
		must(g.t, os.Truncate(image, d.megabytes<<20))
	}
}

// in returns the same guest for a subtest. Failures then belong to the subtest.
func (g *guest) in(t *testing.T) *guest {
	return &guest{t: t, machine: g.machine}
}

func (g *guest) path(name string) string {
	return filepath.Join(g.dir, name)
}

// kernelArguments omit what is slow under emulation and of no concern to the tests.
var kernelArguments = []string{
	"root=/dev/nvme0n1", "rootwait", "ro", "console=ttyS0", "quiet", "systemd.show_status=error", "net.ifnames=0",
	"mitigations=off", "nokaslr", "no_timer_check", "nosoftlockup", "cryptomgr.notests", "init_on_alloc=0",
}

func (g *guest) qemuArguments() []string {
	args := []string{
		"-accel", "tcg",
		// The guest's clock counts instructions, so load on this machine causes no timeouts in the guest.
		"-icount", "shift=1,sleep=on",
		// These features decide which code wazero generates. With them, the guest can use the plugins that this machine has compiled.
		"-cpu", "Nehalem,+bmi1,+bmi2,+abm",
		"-smp", "1", "-m", "3072", "-nodefaults", "-display", "none", "-no-reboot",
		"-serial", "file:console.log",
		"-kernel", "vmlinuz", "-append", strings.Join(kernelArguments, " "),
		"-device", "virtio-rng-pci",
		"-nic", fmt.Sprintf("user,model=virtio-net-pci,restrict=on,hostfwd=tcp:127.0.0.1:%d-:22", g.port),
		// What the guest has written to a disk survives the end of qemu, so qemu need not wait for this machine's disk.
		"-drive", "id=root,file=root.img,format=raw,if=none,cache=unsafe",
		"-device", "nvme,drive=root,serial=root",
	}
	for _, d := range g.disks {
		args = append(args,
			"-drive", fmt.Sprintf("id=%s,file=%[1]s.img,format=raw,if=none,cache=unsafe", d.name),
			"-device", fmt.Sprintf("virtio-blk-pci,drive=%s,serial=%[1]s", d.name))
	}
	return append(args, g.model.devices...)
}

// bootLoaderScript extracts the kernel that Debian's link /vmlinuz names. debugfs exits with 0 after errors.
const bootLoaderScript = `rm -f vmlinuz console.log
kernel=$(debugfs -c -R 'stat /vmlinuz' root.img | sed -n 's/^Fast link dest: "\(.*\)"$/\1/p')
debugfs -c -R "dump /$kernel vmlinuz" root.img
test -s vmlinuz
`

// powerOn boots the guest and waits until it has started its services. The test fails if the boot ends in emergency mode.
func (g *guest) powerOn() {
	g.t.Helper()
	must(g.t, realhost.Execute(g.t.Context(), "env", "-C", g.dir, "sh", "-ec", bootLoaderScript))
	cmd := exec.Command("qemu-system-x86_64", g.qemuArguments()...)
	cmd.Dir = g.dir
	g.qemu = start(g.t, cmd)
	g.awaitConsole(bootedMessage, nil)

	if !strings.Contains(g.console(), enforcingMessage) {
		g.t.Fatal("AppArmor enforces no profile in the guest")
	}
}

// powerCut stops the guest at once. Whatever it has not written to its disks is lost.
func (g *guest) powerCut() {
	if g.qemu != nil {
		g.qemu.kill()
		g.qemu = nil
	}
}

// reboot shuts the guest down in order and boots it again.
func (g *guest) reboot() {
	g.t.Helper()
	g.shell("systemd-run --quiet --on-active=1 --timer-property=AccuracySec=100ms systemctl reboot")
	g.awaitShutdown(nil)
	g.powerOn()
}

// awaitShutdown waits until the guest has shut itself down to reboot. It stays off until powerOn. cause is as for awaitConsole.
func (g *guest) awaitShutdown(cause *process) {
	g.t.Helper()
	g.awaitConsole("reboot: Restarting system", cause)
	g.powerCut()
}

// fatalMessages appear on the console of a guest that will not continue.
var fatalMessages = []string{"You are in emergency mode", "Kernel panic"}

// awaitConsole waits until the console of this boot shows a text. cause is the process that should bring that about, or nil. The test
// fails if it ends first.
func (g *guest) awaitConsole(text string, cause *process) {
	g.t.Helper()
	g.until(fmt.Sprintf("%q on the console", text), 100*time.Millisecond, func() bool {
		// These come first, so that the console is complete if one of them has ended.
		qemuEnded := g.qemu.hasEnded()
		causeEnded := cause != nil && cause.hasEnded()

		console := g.console()
		if strings.Contains(console, text) {
			return true
		}
		for _, message := range fatalMessages {
			if strings.Contains(console, message) {
				g.t.Fatalf("the console shows %q instead of %q", message, text)
			}
		}
		if qemuEnded {
			g.t.Fatalf("qemu ended before the console showed %q: %s", text, g.qemu.wait())
		}
		if causeEnded {
			g.t.Fatalf("the command ended before the console showed %q: %s", text, cause.wait())
		}
		return false
	})
}

// console returns what the guest has printed on its console during this boot.
func (g *guest) console() string {
	// qemu may not have created the file yet.
	raw, _ := os.ReadFile(g.path("console.log"))
	return strings.NewReplacer("\x1b", "", "\r", "").Replace(string(raw))
}

// until calls done until it returns true. It is poll.Until with the longer limit of this package.
func (g *guest) until(what string, pause time.Duration, done func() bool) {
	g.t.Helper()
	ctx, cancel := context.WithTimeout(g.t.Context(), limit)
	defer cancel()
	for !done() {
		select {
		case <-ctx.Done():
			g.t.Fatalf("waiting for %s: %v", what, ctx.Err())
		case <-time.After(pause):
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
