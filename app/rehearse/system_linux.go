package rehearse

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/rootcopy"
)

// servicesTime limits how long all services may take to start or to stop.
const servicesTime = 5 * time.Minute

// Boot starts a fresh system with its default target, and waits until its services have started. The system ends with ctx.
func Boot(ctx context.Context, f Fresh) (*System, error) {
	s, err := launch(ctx, "a fresh system", nil, f.MemoryLimit)
	if err != nil {
		return nil, err
	}
	if _, err := s.call(request{Boot: &f}); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Serve answers the requests of Run or Boot until standard input ends, if one of them started this process. In that case it does not
// return. In every other process it returns at once.
func Serve() {
	if len(os.Args) != 2 || os.Args[1] != argument {
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	requests := make(chan request)
	go func() {
		defer close(requests)
		defer stop()
		for in := json.NewDecoder(os.Stdin); ; {
			var q request
			if in.Decode(&q) != nil {
				return
			}
			requests <- q
		}
	}()
	s := &server{leave: func() {}}
	for q := range requests {
		var r reply
		var err error
		switch {
		case q.Rehearse != nil:
			r.Result, err = rehearse(ctx, *q.Rehearse, q.Shown)
		case q.Watch != nil && s.machine != nil:
			r.Result = &Result{Opened: s.machine.watch(ctx, q.Watch.Units, q.Watch.Resolve)}
		default:
			r.Output, err = s.serve(ctx, q)
		}
		if err != nil {
			r.Error = err.Error()
		}
		if ctx.Err() == nil { // otherwise, SIGPIPE could end this process before it has cleaned up
			_ = json.NewEncoder(os.Stdout).Encode(r)
		}
	}
	if s.machine != nil {
		s.machine.end()
	}
	s.leave()
	os.Exit(0) // systemd ends what is left of the copy
}

// server is the other side of a System.
type server struct {
	copy    *rootcopy.Copy
	fresh   *Fresh
	machine *machine
	leave   func()
}

func (s *server) serve(ctx context.Context, q request) (Output, error) {
	switch {
	case q.Boot != nil:
		if err := s.prepare(q.Boot); err != nil {
			return Output{}, fmt.Errorf("prepare the fresh system: %w", err)
		}
		return Output{}, s.boot(ctx)
	case s.machine == nil || s.machine.first == "":
		return Output{}, errors.New("the fresh system is not running")
	case q.Reboot:
		s.machine.run(ctx, "systemctl", "reboot") // the shutdown may kill it
		select {
		case <-s.machine.ended: // with --keep-unit, nspawn leaves the next boot to its caller
			return Output{}, s.boot(ctx)
		case <-ctx.Done():
			return Output{}, ctx.Err()
		case <-time.After(servicesTime):
			return Output{}, s.stuck(ctx, "shut down")
		}
	}
	out := runWith(ctx, bytes.NewReader(q.Input), s.machine.enter(append([]string{"systemd-run", "--quiet", "--pipe", "--wait", "--collect",
		"--unit=gyrum-rehearsal-" + rand.Text(), "--service-type=exec",
		"--setenv=HOME=/root", "--setenv=" + drift.PassProblems,
		"--property=EnvironmentFile=-" + EnvironmentFile, "--"}, literally(q.Argv)...)))
	return Output{out.exit, []byte(out.out), out.err}, nil
}

// literally keeps systemd from replacing ${NAME} in the arguments of a command line.
func literally(argv []string) []string {
	escaped := []string{argv[0]}
	for _, argument := range argv[1:] {
		escaped = append(escaped, strings.ReplaceAll(argument, "$", "$$"))
	}
	return escaped
}

func (s *server) prepare(f *Fresh) (err error) {
	unix.Umask(0o022)
	leave, err := enterCgroup()
	if err != nil {
		return err
	}
	s.leave = leave
	s.fresh = f
	size := "size=50%"
	if f.MemoryLimit > 0 {
		size = fmt.Sprint("size=", f.MemoryLimit)
	}
	if f.OfMachine {
		s.copy, err = copyMachine(size)
		return err
	}
	sources := map[string]string{"/": f.Root}
	maps.Copy(sources, f.Shares)
	if s.copy, err = rootcopy.MountTree("/tmp", size, sources); err != nil {
		return err
	}
	root, err := os.OpenRoot(s.copy.Root)
	if err != nil {
		return err
	}
	defer root.Close()
	// In an image for containers, this keeps packages from starting their services. A server has none.
	errs := []error{root.RemoveAll("usr/sbin/policy-rc.d"), furnish(s.copy.Root)}
	id := make([]byte, 16)
	rand.Read(id)
	files := map[string]string{
		"etc/machine-id": hex.EncodeToString(id) + "\n", // without one, systemd-firstboot would wait for answers
		"etc/hostname":   f.Hostname + "\n",
		// Services can listen on the addresses of the host, which this network does not have.
		"usr/lib/sysctl.d/00-gyrum-rehearsal.conf": "-net.ipv4.ip_nonlocal_bind = 1\n-net.ipv6.ip_nonlocal_bind = 1\n",
	}
	maps.Copy(files, f.Files)
	for name, text := range files {
		errs = append(errs, write(s.copy.Root, name, text, 0o644))
	}
	for name, text := range f.PrivateFiles {
		errs = append(errs, write(s.copy.Root, name, text, 0o600))
	}
	return errors.Join(errs...)
}

func (s *server) boot(ctx context.Context) (err error) {
	if s.fresh.OfMachine {
		s.machine, err = boot(ctx, s.copy)
	} else {
		s.machine, err = start(ctx, s.copy, nspawn(s.copy, s.fresh.Hostname))
	}
	if err != nil {
		return err
	}
	if err := s.machine.addAddresses(s.fresh.Addresses); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, servicesTime)
	defer cancel()
	switch state := strings.TrimSpace(s.machine.run(limited, "systemctl", "is-system-running", "--wait").out); {
	case state == "running" || state == "degraded":
		return nil
	case limited.Err() != nil:
		return s.stuck(ctx, "finish booting")
	default:
		return fmt.Errorf("the fresh system did not finish booting: its state is %q", state)
	}
}

func (s *server) stuck(ctx context.Context, what string) error {
	jobs := s.machine.run(ctx, "systemctl", "list-jobs", "--no-legend", "--state=running").out
	return fmt.Errorf("the fresh system did not %s within %v; systemd waits for: %s", what, servicesTime, strings.Join(strings.Fields(jobs), " "))
}
