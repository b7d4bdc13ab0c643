// Package rebuild shows whether a catalog rebuilds a host. It boots a minimal system in a
// container, applies the host's roles twice, reboots, and examines the result. It can also upgrade
// a copy of this machine to the next release and examine that. This machine does not change, except
// for its cache.
package rebuild

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/own"
	"gyrum.ai/internal/util/words"
)

// Where the fresh system has this program, the catalog and the compiled plugins.
const (
	programDir = rehearse.Dir + "/bin"
	catalogDir = rehearse.Dir + "/catalog"
	cacheDir   = rehearse.Dir + "/cache"
)

// Options describe a fresh rehearsal.
type Options struct {
	// Engine was opened with Config for the host record.
	Engine    *engine.Engine
	Config    engine.Config
	Selection change.Selection
	// Base is a directory or a tarball. Without it, a base is built.
	Base string
	// Live is set if the record is this machine's. Missing secrets then get no stand-ins.
	Live bool
	// Working is called when a step begins.
	Working func(step string)
	// Inspect may be nil. It is called last if the system has rebooted, even if the check or a probe has failed.
	Inspect func(*System) error
}

// System is the rebuilt system.
type System struct {
	system  *rehearse.System
	host    string
	secrets map[string][]byte
	// release is that of engine.Config. stateDir is empty unless the system is a copy of this machine.
	release, stateDir string
	// isCopy is set if the system is a copy of this machine.
	isCopy bool
}

// ReleaseArgument precedes the codename of a release, and a command line like that of change.SecretsArgument. The command renders the
// catalog for that release.
const ReleaseArgument = "serve-release-rehearsal"

// Gyrum runs this program in the system with exactly these arguments, such as those of a child command.
func (s *System) Gyrum(input []byte, args ...string) (rehearse.Output, error) {
	return s.system.Run(input, append([]string{programDir + "/gyrum"}, args...)...)
}

// Command runs a gyrum command for the host, with its catalog and its secrets.
func (s *System) Command(args ...string) (rehearse.Output, error) {
	input, _ := json.Marshal(s.secrets) // it has only bytes
	child := []string{change.SecretsArgument}
	if s.release != "" {
		child = []string{ReleaseArgument, s.release}
	}
	if s.stateDir != "" {
		args = append(slices.Clone(args), "--state-dir="+s.stateDir)
	}
	return s.Gyrum(input, slices.Concat(child, args, []string{"--catalog=" + catalogDir, "--host=" + s.host, "--cache-dir=" + cacheDir})...)
}

type run struct {
	Options
	System
	report   *Report
	proxies  string
	cleanups []func()
	// memoryLimit is that of rehearse.Fresh.
	memoryLimit int64
}

// Run rehearses. It returns an error if it was stopped, if there is no base, or if Inspect fails; in the last case, it also returns the
// report. Other failures are in the report.
func Run(ctx context.Context, o Options) (*Report, error) {
	if missing := rehearse.Missing(); missing != "" {
		return nil, fmt.Errorf("this machine cannot rehearse: %s", missing)
	}
	r, err := newRun(ctx, o)
	if err != nil {
		return nil, err
	}
	defer r.cleanUp()
	if o.Config.Release != "" {
		memory, err := estimateMemory(o.Live)
		if err := cmp.Or(err, memory.fit()); err != nil {
			return nil, err
		}
		r.memoryLimit = memory.Limit
	}
	resources := r.selectResources()
	if err := r.resolveSecrets(ctx, resources); err != nil {
		return nil, err
	}
	begin := time.Now()
	root, err := r.base(ctx)
	if err != nil {
		return nil, err
	}
	r.report.Steps = []*Step{{Name: stepBase, Duration: time.Since(begin)}}
	rebooted := r.step(stepBoot, func(*Step) error { return r.boot(ctx, root, resources) }) && r.step(stepLists, r.updateLists) &&
		r.step(stepApply, r.firstApply) && r.step(stepAgain, r.secondApply) && r.rebootAndExamine()
	if ctx.Err() != nil {
		return nil, fmt.Errorf("the rehearsal was stopped, and its system is removed: %w", context.Cause(ctx))
	}
	r.report.conclude()
	if o.Inspect != nil && (rebooted || r.report.unfinishedApply() != nil) {
		err = o.Inspect(&r.System)
	}
	return r.report, err
}

func newRun(ctx context.Context, o Options) (*run, error) {
	proxies, err := aptProxies(ctx)
	if err != nil {
		return nil, err
	}
	host := o.Engine.Target().Host
	return &run{Options: o, System: System{host: host, release: o.Config.Release}, proxies: proxies,
		report: &Report{Host: host, StandIns: []Remark{}, LocalSecrets: []string{}, NotShown: []Remark{}, Skipped: []string{}}}, nil
}

func (r *run) cleanUp() {
	for _, f := range slices.Backward(r.cleanups) {
		f()
	}
}

func (r *run) atEnd(f func()) { r.cleanups = append(r.cleanups, f) }

// step records a step and reports whether it passed.
func (r *run) step(name string, do func(*Step) error) bool {
	r.Working("fresh system: " + name)
	s, begin := &Step{Name: name}, time.Now()
	if err := do(s); err != nil {
		s.Error, s.Exit = err.Error(), cmp.Or(s.Exit, drift.ExitError)
	}
	s.Duration = time.Since(begin)
	r.report.Steps = append(r.report.Steps, s)
	return s.Exit == drift.ExitOK
}

func (r *run) boot(ctx context.Context, root string, resources []drift.Resource) error {
	r.compilePlugins(resources)
	shares, err := r.shares()
	if err != nil {
		return err
	}
	resolver, _ := os.ReadFile("/etc/resolv.conf") // downloads use this machine's network; with a proxy, it may have no resolver
	short, _, _ := strings.Cut(r.host, ".")
	f := rehearse.Fresh{Root: root, Hostname: r.host, Shares: shares, MemoryLimit: r.memoryLimit, Addresses: probedAddresses(resources), Files: map[string]string{
		"/etc/resolv.conf": string(resolver),
		"/etc/hosts":       fmt.Sprintf("127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n127.0.1.1 %s\n", strings.Join(slices.Compact([]string{r.host, short}), " ")),
		"/etc/apt/apt.conf.d/99-gyrum-rehearsal-proxy": r.proxies,
	}, PrivateFiles: map[string]string{}}
	for _, name := range proxyVariables {
		if value := os.Getenv(name); value != "" {
			f.PrivateFiles[rehearse.EnvironmentFile] += fmt.Sprintf("%s=%q\n", name, value)
		}
	}
	if _, err := os.Lstat(root + "/etc/cloud"); err == nil { // it would wait for its provider
		f.Files["/etc/cloud/cloud-init.disabled"] = ""
	}
	if r.system, err = rehearse.Boot(ctx, f); err != nil {
		return err
	}
	r.atEnd(r.system.Close)
	if _, err := os.Lstat(root + "/usr/sbin/sshd"); err == nil { // a provider's image leaves the host keys to cloud-init
		return r.must("sh", "-ec", `generated=$(ssh-keygen -A)
			if [ -n "$generated" ] && systemctl -q is-enabled ssh.service || systemctl -q is-failed ssh.service; then
				systemctl stop ssh.service; systemctl reset-failed ssh.service; systemctl start ssh.service
			fi`) // without keys, it may have failed or still be restarting
	}
	return nil
}

// compilePlugins fills this machine's cache, since whatever the fresh system compiles is discarded with it.
func (r *run) compilePlugins(resources []drift.Resource) {
	store, types := r.Engine.Plugins(), map[string]bool{}
	for _, res := range resources {
		types[res.Type] = true
	}
	if store.Cache() != "" {
		store.Prime(slices.Collect(maps.Keys(types))...) // the apply reports a module that cannot be loaded
	}
}

func (r *run) shares() (map[string]string, error) {
	program, programErr := os.Executable()
	catalog, catalogErr := filepath.Abs(r.Config.Catalog)
	shares := map[string]string{programDir + "/gyrum": program, catalogDir: catalog}
	for _, name := range []string{"gyrum-eval", "gyrum-link"} {
		if path, err := own.Program(name); err == nil { // gyrum reports a missing one when it needs it
			shares[programDir+"/"+name] = path
		}
	}
	if r.Config.CacheDir != "" {
		dir, _ := filepath.Abs(r.Config.CacheDir)
		if dir, err := own.Gyrum().Folder(dir); err == nil { // otherwise, the plugins are compiled again
			shares[cacheDir] = dir
		}
	}
	return shares, errors.Join(programErr, catalogErr)
}

// must runs a program in the system and returns an error unless it succeeds.
func (r *run) must(argv ...string) error {
	out, err := r.system.Run(nil, argv...)
	if err == nil && out.Exit != 0 {
		err = fmt.Errorf("%s exited with code %d: %s", argv[0], out.Exit, strings.TrimSpace(out.Stderr))
	}
	return err
}

// updateLists keeps an older base from asking for package versions that the mirror has dropped.
func (r *run) updateLists(*Step) error { return r.must("apt-get", "update", "-qq") }

// firstApply applies again as long as all that failed are units that a container cannot run. It leaves those out.
func (r *run) firstApply(s *Step) error {
	var earlier []drift.Item
	for {
		err := r.apply(s)
		if s.Executed == nil {
			return err
		}
		s.Executed.Items = append(earlier, s.Executed.Items...)
		s.Executed.Schema = drift.SchemaFor(s.Executed.Items)

		units, areAllFailures := rehearse.FindUncontainable(s.printed, r.inContainer, nil)
		for _, unit := range units {
			r.leaveOut(unit.ID, unit.Reason)
		}
		if !areAllFailures {
			return err
		}

		earlier = s.applied()
		*s = Step{Name: s.Name}
	}
}

func (r *run) apply(s *Step) error {
	out, err := r.Command(append([]string{"apply", "--auto-confirm", "--undo-on=never", "--rename", "--output=json"}, r.Selection.Arguments()...)...)
	if err != nil {
		return err
	}
	dec, executed, after := json.NewDecoder(bytes.NewReader(out.Stdout)), new(drift.Report), new(drift.Report)
	if dec.Decode(executed) != nil || dec.Decode(after) != nil { // systemd-run also exits with 0 if the system shuts down
		if out.Exit == drift.ExitUsage {
			s.Exit = out.Exit
		}
		return errors.New(cmp.Or(strings.TrimSpace(out.Stderr), "the apply ended early: something killed its processes or shut the system down"))
	}
	s.Executed, s.After, s.Exit = executed, after, cmp.Or(out.Exit, after.ExitCode())
	s.printed = out.Stdout
	if message := strings.TrimSpace(out.Stderr); s.Exit != drift.ExitOK && message != "" {
		return errors.New(message)
	}
	return nil
}

// secondApply fails if the apply changes something, except for what is declared to repeat.
func (r *run) secondApply(s *Step) error {
	if err := r.apply(s); err != nil || s.Exit != drift.ExitOK {
		return err
	}
	var changed []string
	for _, it := range s.applied() {
		if it.Idempotent && !slices.Contains(changed, it.Resource.ID) {
			changed = append(changed, it.Resource.ID)
		}
	}
	if len(changed) > 0 {
		s.Exit = drift.ExitDrift
		return fmt.Errorf("it changed %s again: %s", words.Count(len(changed), "resource"), strings.Join(changed, ", "))
	}
	return nil
}

// rebootAndExamine runs the last three steps, and reports whether the system has rebooted.
func (r *run) rebootAndExamine() bool {
	var before, after *examination
	if !r.step(stepReboot, func(*Step) (err error) {
		if before, err = r.examine(nil); err != nil {
			return err
		}
		return r.system.Reboot()
	}) {
		return false
	}
	reboot := r.report.Steps[len(r.report.Steps)-1]
	r.step(stepCheck, func(s *Step) (err error) {
		if after, err = r.examine(before); err == nil {
			s.After, s.Exit = after.Check, after.Check.ExitCode()
		}
		return err
	})
	if after == nil {
		return false
	}
	check, probes := r.report.Steps[len(r.report.Steps)-1], &Step{Name: stepProbes, Duration: after.ProbeTime, isEmpty: !after.HasProbes}
	check.Duration -= probes.Duration
	r.report.Steps = append(r.report.Steps, probes)
	for s, found := range map[*Step][]finding{reboot: after.Lost, probes: after.Unhealthy} {
		if s.Findings = found; len(found) > 0 {
			s.Exit = drift.ExitError
		}
	}
	for _, ignored := range after.Check.Ignored {
		r.skipped(ignored.Resource, "ignored: "+ignored.Reason)
	}
	for _, f := range before.Snapshot.Findings {
		if isOutage(f) && !slices.ContainsFunc(after.Lost, func(lost finding) bool { return lost.Subject == f.Subject }) {
			r.skipped(f.Subject, "before the reboot, "+f.Text)
		}
	}
	return true
}
