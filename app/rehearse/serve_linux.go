package rehearse

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/procnet"
	"gyrum.ai/internal/format/systemctl"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/fetch"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/system/ports"
	"gyrum.ai/internal/system/rootcopy"
	"gyrum.ai/internal/util/tool"
)

// bootTime is how long the copy may take to start.
const bootTime = 2 * time.Minute

// machine is a running copy.
type machine struct {
	copy *rootcopy.Copy
	// first is the copy's first process, as this process sees it.
	first string

	nspawn *os.Process
	ended  chan struct{}
}

// end ends the copy at once.
func (m *machine) end() {
	_ = m.nspawn.Kill() // its container ends with it
	<-m.ended
}

func rehearse(ctx context.Context, o Options, shown bool) (*Result, error) {
	begin := time.Now()
	leave, err := enterCgroup()
	if err != nil {
		return nil, err
	}
	defer leave()
	c, err := copyMachine("size=50%")
	if err != nil {
		return nil, err
	}
	if o.Inspect {
		if err := shareLayers(c); err != nil {
			return nil, fmt.Errorf("prepare the copy: %w", err)
		}
	}
	before, err := packageVersions(ctx)
	if err != nil {
		return nil, err
	}
	m, err := boot(ctx, c)
	if m != nil {
		defer m.end()
	}
	if err != nil {
		return nil, err
	}
	r := &Result{Boot: time.Since(begin), Logs: map[string][]string{}}
	for _, unit := range o.Units {
		state, err := tool.Systemctl(ctx, time.Minute, "is-active", "--", unit)
		if err != nil {
			r.NotStarted = append(r.NotStarted, unit+": it is unknown whether it runs on this machine: "+firstLine(err.Error()))
		}
		if !systemctl.IsActive(state) {
			continue
		}
		if out := m.run(ctx, "systemctl", "start", "--", unit); out.exit != 0 {
			r.NotStarted = append(r.NotStarted, unit+": "+firstLine(out.err))
		}
	}
	if o.Watch && o.Program == "" {
		r.Opened = m.watch(ctx, o.Units, o.Resolve)
		return r, nil
	}
	// systemd starts the program, with the few rights that it has in a container.
	argv := append([]string{"systemd-run", "--quiet", "--pipe", "--wait", "--collect", "--service-type=exec", "--working-directory=" + o.Dir,
		"--setenv=HOME=/root", "--setenv=" + drift.PassProblems, "--", o.Program}, o.Arguments...)
	if o.Inspect {
		var out bytes.Buffer
		end, err := tool.Run(ctx, tool.Spec{Argv: m.enter(argv), Env: tool.Env(), Stdin: bytes.NewReader(o.Input), Stdout: &out, Stderr: os.Stderr})
		r.Exit, r.Answer = end.Exit, out.Bytes()
		return r, err
	}
	if shown {
		end, err := tool.Run(ctx, tool.Spec{Argv: m.enter(argv), Env: tool.Env(), Stdout: os.Stderr, Stderr: os.Stderr})
		r.Exit = end.Exit
		return r, err
	}
	if err := m.apply(ctx, r, argv, o.Input); err != nil {
		return nil, err
	}
	if r.Exit > 128 || r.Exit == drift.ExitOK && (r.After == nil || r.After.ExitCode() != drift.ExitOK) {
		r.Exit = drift.ExitError // systemd-run also returns 0 if the copy shuts down
		r.Messages += "\nThe apply in the copy ended early: something killed its processes or shut the copy down."
	}
	for _, unit := range o.Units {
		if m.run(ctx, "systemctl", "is-active", "--quiet", "--", unit).exit == 0 {
			r.Running = append(r.Running, unit)
		} else if m.run(ctx, "systemctl", "is-failed", "--quiet", "--", unit).exit == 0 {
			log := m.run(ctx, "journalctl", "--unit="+unit, "--lines=10", "--output=cat", "--no-pager", "--quiet").out
			r.Logs[unit] = strings.Split(strings.TrimSpace(log), "\n")
		}
	}
	tables := m.run(ctx, append([]string{"cat"}, procnet.TCP.Paths()...)...).out
	sockets, _ := procnet.Parse(procnet.TCP, tables) // without IPv6, the output has a message of cat
	r.Listening = ports.Listening(sockets, nil)
	after, err := packageVersions(ctx, m.enter(nil)...)
	if err == nil {
		m.findMore(ctx, r, before, after)
	} else if r.Exit == drift.ExitOK { // otherwise the failed apply explains more
		return nil, err
	}
	if o.Watch && r.Executed != nil { // it comes last, so that its restarts change no other result
		r.Opened = m.watch(ctx, r.Running, o.Resolve)
	}
	return r, nil
}

// packageVersions returns the versions of the installed packages. enter is the command that runs a program in a copy, or none for this machine.
func packageVersions(ctx context.Context, enter ...string) (map[string]string, error) {
	var err error
	versions := pkgdb.Open("/").Versions(func(argv ...string) (listing string) {
		listing, err = tool.Output(ctx, longest, slices.Concat(enter, argv)...)
		return listing
	})
	if err != nil {
		return nil, fmt.Errorf("the installed packages are unknown: %w", err)
	}
	return versions, nil
}

// copyMachine mounts a copy of this machine that is ready to boot. size limits its changes, as a mount option of tmpfs.
func copyMachine(size string) (*rootcopy.Copy, error) {
	c, err := rootcopy.Mount("/tmp", size)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(furnish(c.Root), keepTemporaryFiles(c.Root), spareClock(c.Root, maySetClock())); err != nil {
		return nil, fmt.Errorf("prepare the copy: %w", err)
	}
	return c, nil
}

// readReports reads the two reports that an executed apply prints. An apply that refused prints one.
func readReports(text string) (executed, after *drift.Report) {
	dec := json.NewDecoder(strings.NewReader(text))
	var reports []*drift.Report
	for {
		report := new(drift.Report)
		if dec.Decode(report) != nil {
			break
		}
		reports = append(reports, report)
	}
	if len(reports) != 2 {
		return nil, nil
	}
	return reports[0], reports[1]
}

// boot starts systemd in the copy, without any network but a loopback interface of its own.
func boot(ctx context.Context, c *rootcopy.Copy) (*machine, error) {
	name, err := os.Hostname()
	if err != nil {
		return nil, err
	}
	cmd := nspawn(c, name, "systemd.unit=basic.target", "systemd.mask=tmp.mount") // the copy has the files in /tmp too
	cmd.Env = append(os.Environ(), "SYSTEMD_NSPAWN_TMPFS_TMP=0")
	m, err := start(ctx, c, cmd)
	if err != nil {
		return m, err
	}
	return m, m.allowAddresses()
}

func nspawn(c *rootcopy.Copy, hostname string, kernelArguments ...string) *exec.Cmd {
	return exec.Command("/usr/bin/systemd-nspawn", append([]string{"--quiet", "--register=no", "--keep-unit", "--boot", "--directory=" + c.Root,
		"--machine=gyrum-rehearsal", "--hostname=" + hostname, "--private-network", "--resolv-conf=off", "--timezone=off", "--link-journal=no",
		"--console=pipe"}, kernelArguments...)...)
}

// start runs systemd-nspawn and waits for basic.target. The caller ends a machine that is not nil, even after an error.
func start(ctx context.Context, c *rootcopy.Copy, cmd *exec.Cmd) (*machine, error) {
	var said process.Output
	cmd.Stdout, cmd.Stderr = &said, &said
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait() // what it said is the reason
		close(ended)
	}()
	m := &machine{copy: c, nspawn: cmd.Process, ended: ended}
	var asked output
	for deadline := time.Now().Add(bootTime); time.Now().Before(deadline); {
		select {
		case <-ctx.Done():
			return m, ctx.Err()
		case <-ended:
			return m, fmt.Errorf("the copy did not start: %s", strings.TrimSpace(said.End(1000)))
		case <-time.After(20 * time.Millisecond):
		}
		if m.first == "" {
			m.first = firstProcess(cmd.Process.Pid)
			continue
		}
		asked = m.run(ctx, "systemctl", "is-active", "--quiet", "basic.target")
		if asked.exit == 0 {
			// This folder is the machine's own. A program in the copy could make it writable.
			m.run(ctx, "umount", "--recursive", "/run/host/incoming")
			return m, nil
		}
	}
	reason := cmp.Or(strings.TrimSpace(said.End(1000)+"\n"+firstLine(asked.err)), "its systemd has not reached basic.target")
	return m, fmt.Errorf("the copy did not start within %v: %s", bootTime, reason)
}

// firstProcess returns the child of nspawn that is the first process of its process namespace, or "".
func firstProcess(nspawn int) string {
	children, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", nspawn, nspawn))
	for _, pid := range strings.Fields(string(children)) {
		status, _ := os.ReadFile("/proc/" + pid + "/status")
		for line := range strings.Lines(string(status)) {
			if ids := strings.Fields(line); len(ids) > 2 && ids[0] == "NSpid:" && ids[len(ids)-1] == "1" {
				return pid
			}
		}
	}
	return ""
}

// allowAddresses lets the copy's services listen on the addresses of the machine, which its network does not have.
// It writes to the copy's /proc/sys/net, which nspawn leaves writable for a private network. The machine's may be read-only.
func (m *machine) allowAddresses() error {
	out := m.run(context.Background(), "/bin/sh", "-c",
		"echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind; test ! -e /proc/sys/net/ipv6 || echo 1 >/proc/sys/net/ipv6/ip_nonlocal_bind")
	if out.exit != 0 {
		return fmt.Errorf("prepare the copy's network: %s", firstLine(out.err))
	}
	return nil
}

// furnish writes what only the copy has.
func furnish(root string) error {
	for name, text := range map[string]string{
		// Timers can run, but start nothing: no backup and no mail comes from a copy.
		"etc/systemd/system/timer.d/" + unitfile.RehearsalDropIn: "[Timer]\nOnCalendar=\nOnActiveSec=1000000h\nPersistent=no\n",
		// The machine's journal would be copied into memory.
		"etc/systemd/journald.conf.d/99-gyrum-rehearsal.conf": "[Journal]\nStorage=volatile\n",
		"etc/apt/apt.conf.d/99-gyrum-rehearsal":               "Dir::Bin::methods \"" + own + "/methods\";\n",
	} {
		if err := write(root, name, text, 0o644); err != nil {
			return err
		}
	}
	// These would wait two minutes for a network that the copy does not get. They are not masked, because a manifest may declare them.
	for _, unit := range []string{"systemd-networkd-wait-online", "systemd-networkd-wait-online@", "NetworkManager-wait-online", "ifupdown-wait-online"} {
		if err := write(root, path.Join("usr/lib/systemd/system", unit+".service.d", lastDropIn), "[Service]\nExecStart=\nExecStart=/bin/true\n", 0o644); err != nil {
			return err
		}
	}
	return errors.Join(spareDocker(root), shareDownloads(root))
}

// keepTemporaryFiles keeps the boot from emptying /tmp. The catalog may be there.
func keepTemporaryFiles(root string) error {
	return write(root, "etc/systemd/system/systemd-tmpfiles-setup.service.d/"+unitfile.RehearsalDropIn,
		"[Service]\nExecStart=\nExecStart=systemd-tmpfiles --create --boot --exclude-prefix=/dev\n", 0o644)
}

// lastDropIn is the name of a drop-in. systemd reads it after those of the machine, whose last one often begins with zz.
const lastDropIn = "zzzz-gyrum-rehearsal.conf"

// shareLayers mounts the overlays' upper directories where Layers finds them. They hold only the copy's own files.
func shareLayers(c *rootcopy.Copy) error {
	layers := map[string]string{}
	for at, upper := range c.Layers {
		layers[at] = fmt.Sprintf("%s/layers/%d", own, len(layers))
		dir := c.Root + layers[at]
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		if err := unix.Mount(upper, dir, "", unix.MS_BIND, ""); err != nil {
			return err
		}
		if err := unix.Mount("", dir, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY|unix.MS_NODEV, ""); err != nil {
			return err
		}
	}
	index, err := json.Marshal(layers)
	if err != nil {
		return err
	}
	return write(c.Root, layerIndex, string(index), 0o600)
}

// shareDownloads lets gyrum-link and apt's methods use the machine's network. Everything else in the copy has
// none.
func shareDownloads(root string) error {
	network := root + fetch.RehearsalNetwork
	if err := write(root, fetch.RehearsalNetwork, "", 0o600); err != nil {
		return err
	}
	if err := unix.Mount("/proc/self/ns/net", network, "", unix.MS_BIND, ""); err != nil {
		return err
	}
	const methods = "/usr/lib/apt/methods"
	entries, err := os.ReadDir(root + methods)
	if err != nil {
		return err
	}
	for _, e := range entries {
		// A check may not enter the network. apt starts these programs also when it only simulates, and they then need none.
		script := "#!/bin/sh\nnsenter --net=" + own + "/network true 2>/dev/null && exec nsenter --net=" + own + "/network " +
			methods + "/" + e.Name() + " \"$@\"\nexec " + methods + "/" + e.Name() + " \"$@\"\n"
		if err := write(root, own+"/methods/"+e.Name(), script, 0o755); err != nil {
			return err
		}
	}
	return nil
}

// write replaces a file in a copy. It follows no symlink that leads out of the copy.
func write(root, name, text string, mode os.FileMode) error {
	dir, err := os.OpenRoot(root)
	if err != nil {
		return err
	}
	defer dir.Close()
	name = strings.TrimPrefix(name, "/")
	if err := dir.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	_ = dir.Remove(name) // it may be a symlink, or missing
	return dir.WriteFile(name, []byte(text), mode)
}

// output is how a program ended and what it wrote.
type output struct {
	exit     int
	out, err string
}

// run runs a program in the copy.
func (m *machine) run(ctx context.Context, argv ...string) output { return run(ctx, m.enter(argv)...) }

// enter returns the command line that runs a program in the copy. Its working directory is that of the first process, which is the root.
func (m *machine) enter(argv []string) []string {
	return append([]string{"nsenter", "--target=" + m.first, "--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup", "--root", "--wd", "--"}, argv...)
}

func run(ctx context.Context, argv ...string) output { return runWith(ctx, nil, argv) }

func runWith(ctx context.Context, in io.Reader, argv []string) output {
	answer, err := tool.Query{Argv: argv, Timeout: longest, Stdin: in}.Run(ctx)
	if err != nil && tool.FailureOf(err) != tool.Exited {
		return output{exit: max(answer.Exit, 1), out: answer.Output, err: strings.TrimSpace(answer.Message + "\n" + err.Error())}
	}
	return output{answer.Exit, answer.Output, answer.Message}
}

func firstLine(s string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(s), "\n")
	return line
}
