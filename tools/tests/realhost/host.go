package realhost

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// Bind makes a folder or file of the machine visible inside a host.
type Bind struct {
	Outside, Inside string
	Writable        bool
}

// Options configure a host. The zero value is a bare host.
type Options struct {
	// Recipe describes the root file system. Nil means Base.
	Recipe *Recipe
	// Root is a root file system that the test built. It takes the place of the recipe's.
	Root string
	// Hostname is the name of the host. If it is empty, Boot chooses one.
	Hostname string
	// Binds are folders and files of the machine that are visible inside.
	Binds []Bind
	// Network connects the host to others. Nil means no network.
	Network *Network
	// Durable makes fsync wait for the disk, as benchmarks need it. Tests cannot tell the difference: PowerCut keeps the page cache.
	Durable bool
	// Containers lets units of the host run containers.
	Containers bool
	// Registry is served at RegistryAddress, and gives the host a file system for Docker's data. DockerOptions sets it.
	Registry *Registry
	// Fanotify lets the host use fanotify, as a real server can. Without it, a rehearsal there cannot record what services read.
	Fanotify bool
	// UserNamespace gives the host its own user namespace, with the same IDs as outside. Since Linux 6.7, such a host can mount a
	// binfmt_misc that concerns only its own processes.
	UserNamespace bool
}

// Host is a running Debian. If a method cannot do its work, it fails the test that booted the host.
type Host struct {
	t T
	*guest
}

// guest is the state that all values of Host for the same host share.
type guest struct {
	name    string
	root    string // the lower directories of the overlay, never written to
	scratch string // what the host has written, and its console
	options Options
	address string
	machine *machine
	mounts  []Bind        // in addition to those of the options
	disable []string      // the links that the next boot removes
	timeout time.Duration // of one command, or 0 for Timeout
}

// machine is one boot of a host.
type machine struct {
	nspawn int
	leader int
	ended  chan struct{}
	status int // of nspawn, once ended is closed
}

const (
	bootTimeout = Timeout // a boot with cloud-init takes a while on a busy machine
	endTimeout  = Timeout // killed processes need CPU time to exit
)

var hostCount atomic.Int64

// Boot starts a host and waits until its systemd has started everything. The host ends with the test.
func Boot(t T, options Options) *Host {
	t.Helper()
	recipe := Base()
	if options.Recipe != nil {
		recipe = *options.Recipe
	}
	root, err := recipe.layers(context.Background())
	if err != nil {
		t.Fatalf("build the root file system: %v", err)
	}
	cache, err := CacheDir()
	if err != nil {
		t.Fatal(err)
	}
	sweep(cache)
	// The name contains the process id of this test, so that a later run can recognize leftovers.
	name := fmt.Sprintf("h%d-%d", os.Getpid(), hostCount.Add(1))
	if options.Hostname == "" {
		options.Hostname = name
	}
	h := &Host{t: t, guest: &guest{name: name, root: cmp.Or(options.Root, root), scratch: filepath.Join(cache, "run", name), options: options}}
	for _, dir := range []string{"upper", "work", "merged"} {
		if err := os.MkdirAll(filepath.Join(h.scratch, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if options.Network != nil {
		if h.address, err = options.Network.join(name); err != nil {
			t.Fatalf("join the network: %v", err)
		}
		options.Network.recipes.LoadOrStore(options.Hostname, options.Recipe)
	}
	if options.Root == "" {
		h.disable = quietLinks()
	}
	t.Cleanup(h.discard)
	if options.Registry != nil {
		h.mounts = append(h.mounts, h.prepareDocker())
	}
	h.boot()
	return h
}

// bootScript runs in its own mount namespace. The root is an overlay, so files that a host wrote are still there when
// it boots again after a power cut. The cgroup contains exactly the processes of the host.
const bootScript = `set -e
mount --make-rprivate /
if [ "$(stat -f -c %T /sys/fs/cgroup)" != cgroup2fs ]; then
	umount -R /sys/fs/cgroup
	mount -t cgroup2 cgroup2 /sys/fs/cgroup
fi
own=$(sed -n 's/^0:://p' /proc/self/cgroup)
mkdir -p "/sys/fs/cgroup$own/$CGROUP"
echo $$ >"/sys/fs/cgroup$own/$CGROUP/cgroup.procs"
rm -rf "$SCRATCH/work/work/incompat" # left by a volatile mount, and refused by the next one
mount -t overlay overlay -o "lowerdir=$LOWER,upperdir=$SCRATCH/upper,workdir=$SCRATCH/work,index=off,metacopy=off$VOLATILE" "$SCRATCH/merged"
for link in $DISABLE; do rm -f "$SCRATCH/merged/$link"; done
exec systemd-nspawn --register=no --keep-unit -q -b -D "$SCRATCH/merged" --console=pipe --link-journal=no --timezone=off "$@"
`

func cgroupName(name string) string { return testPrefix + name }

func (h *Host) boot() {
	h.t.Helper()
	args := []string{"-m", "bash", "-c", bootScript, "boot", "--machine=" + h.name, "--hostname=" + h.options.Hostname}
	if h.options.Network == nil {
		args = append(args, "--private-network")
	} else {
		args = append(args, "--capability=CAP_NET_ADMIN", "--network-namespace-path="+h.options.Network.namespace(h.name))
	}
	if h.options.Fanotify {
		args = append(args, "--system-call-filter=fanotify_init fanotify_mark")
	}
	if h.options.Containers { // overlayfs cannot write to overlayfs, and crun needs a keyring and a device filter
		args = append(args, "--tmpfs=/var/lib/containers", "--system-call-filter=@keyring bpf")
	}
	if h.options.UserNamespace {
		args = append(args, "--private-users=identity", "--private-users-ownership=off")
	}
	timers, err := quietTimers(h.scratch)
	if err != nil {
		h.t.Fatal(err)
	}
	for _, b := range slices.Concat(timers, h.mounts, h.options.Binds) {
		flag := "--bind-ro="
		if b.Writable {
			flag = "--bind="
		}
		args = append(args, flag+b.Outside+":"+b.Inside)
	}
	console, err := os.Create(filepath.Join(h.scratch, "console"))
	if err != nil {
		h.t.Fatal(err)
	}
	defer console.Close()
	cmd := exec.Command("unshare", args...)
	cmd.Env = append(os.Environ(), "CGROUP="+cgroupName(h.name), "LOWER="+h.root, "SCRATCH="+h.scratch)
	cmd.Env = append(cmd.Env, "SYSTEMD_NSPAWN_API_VFS_WRITABLE=network") // every host has its own network namespace
	cmd.Env = append(cmd.Env, "DISABLE="+strings.Join(h.disable, " "))
	h.disable = nil
	if !h.options.Durable {
		cmd.Env = append(cmd.Env, "VOLATILE=,volatile")
	}
	cmd.Stdout, cmd.Stderr = console, console
	// When the test process is killed, its hosts must end too. The kernel sends this signal when the thread that
	// forked ends, so that thread must stay alive.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	m := &machine{ended: make(chan struct{})}
	started := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			_ = cmd.Wait() // most hosts are killed
			m.status = cmd.ProcessState.ExitCode()
		}
		close(m.ended)
	}()
	if err := <-started; err != nil {
		h.t.Fatalf("boot: %v", err)
	}
	m.nspawn = cmd.Process.Pid
	h.machine = m
	if err := h.waitForBoot(); err != nil {
		text, _ := os.ReadFile(console.Name())
		h.t.Fatalf("the host did not come up: %v\n%s", err, tail(text, 3000))
	}
}

// waitForBoot waits until systemd inside the host has started everything.
func (h *Host) waitForBoot() error {
	deadline := time.Now().Add(bootTimeout)
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	state := "no leader yet"
	for time.Now().Before(deadline) {
		select {
		case <-h.machine.ended:
			return errors.New("systemd-nspawn ended")
		case <-time.After(50 * time.Millisecond):
		}
		if h.machine.leader == 0 {
			if child := childOf(h.machine.nspawn); isFirst(child) {
				h.machine.leader = child
			}
			continue
		}
		r := h.exec(ctx, "", nil, []string{"systemctl", "is-system-running", "--wait"})
		state = strings.TrimSpace(r.Stdout)
		if state == "running" || state == "degraded" {
			return nil
		}
	}
	return fmt.Errorf("after %v systemd says %q", bootTimeout, state)
}

// childOf returns the first child of a process, or 0.
func childOf(pid int) int {
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", pid, pid))
	if err != nil {
		return 0
	}
	fields := strings.Fields(string(raw))
	if len(fields) == 0 {
		return 0
	}
	child, err := strconv.Atoi(fields[0])
	if err != nil {
		return 0
	}
	return child
}

// isFirst reports whether a process is process 1 of its own process namespace. Before the host's first process there
// are short-lived helpers of the script and of nspawn.
func isFirst(pid int) bool {
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return false
	}
	for line := range strings.Lines(string(raw)) {
		if ids, ok := strings.CutPrefix(line, "NSpid:"); ok {
			fields := strings.Fields(ids)
			return len(fields) > 1 && fields[len(fields)-1] == "1"
		}
	}
	return false
}

// In returns the same host for a subtest. Failures then belong to the subtest.
func (h *Host) In(t T) *Host { return &Host{t: t, guest: h.guest} }

// Name returns the hostname.
func (h *Host) Name() string { return h.options.Hostname }

// Address returns the host's address in its network, or "" without a network.
func (h *Host) Address() string { return h.address }

// Root returns the path at which this process sees the running host's files, with its /proc and /sys.
func (h *Host) Root() string { return fmt.Sprintf("/proc/%d/root", h.machine.leader) }

// PowerCut kills every process of the host at once. Files that it wrote stay. The page cache stays too, so this does
// not show a missing fsync.
func (h *Host) PowerCut() {
	h.t.Helper()
	if err := h.halt(); err != nil {
		h.t.Fatal(err)
	}
}

// PowerOn boots the host again after a PowerCut, with its files.
func (h *Host) PowerOn() {
	h.t.Helper()
	h.boot()
}

func (h *Host) halt() error {
	m := h.machine
	if m == nil {
		return nil
	}
	h.machine = nil
	select {
	case <-m.ended: // other processes may have its process IDs by now
	default:
		if m.leader != 0 {
			// Killing the first process of a process namespace kills all others in it.
			_ = syscall.Kill(m.leader, syscall.SIGKILL)
		}
		_ = syscall.Kill(m.nspawn, syscall.SIGKILL)
	}
	select {
	case <-m.ended:
	case <-time.After(endTimeout):
		return fmt.Errorf("host %s: systemd-nspawn (process %d) does not end", h.name, m.nspawn)
	}
	return removeCgroup(h.name)
}

func (h *Host) discard() {
	err := h.halt()
	if h.options.Network != nil {
		err = errors.Join(err, h.options.Network.leave(h.name))
	}
	if err := errors.Join(err, os.RemoveAll(h.scratch)); err != nil {
		h.t.Errorf("discard the host: %v", err)
	}
}
