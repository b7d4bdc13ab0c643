package rebuild

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/copyjob"
	"gyrum.ai/app/rehearse/watched"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/systemctl"
	"gyrum.ai/internal/system/machine"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

// bootPackage matches the packages that a container cannot use, and whose scripts fail without disks. The copy holds them.
var bootPackage = lazy.Regexp(`^(linux-(image|headers)-|grub|shim-|systemd-boot|firmware-)`, `-dkms$`)

// upgrade is a run on a copy of this machine that moves to the next release.
type upgrade struct {
	*run
	migration
	diff   bool
	result *UpgradeReport
	// started are the services that were started before the upgrade.
	started []string
	old     oldRelease
	// offered has the packages that the new release's sources have, and present those that are installed at the end.
	offered map[string]bool
	present []string
	// stuck is the failure of the full upgrade, until an attempt succeeds.
	stuck *aptFailure
	// explained has the units whose loss follows from a decision about their package.
	explained []string
}

// oldRelease is what the copy has before the upgrade.
type oldRelease struct {
	offered      map[string]bool
	shipped      map[string]shippedFile
	news         []News
	environments []string
	modulePath   []string
}

// state is what the copy does at one time.
type state struct {
	*examination
	opened *rehearse.Recording
}

// Upgrade upgrades a copy of this machine to the release of o.Config, applies the catalog, reboots the copy, and reports what needs a
// decision. With diff, the report has the differences of edited configuration files.
func Upgrade(ctx context.Context, o Options, diff bool) (*UpgradeReport, error) {
	begin := time.Now()
	host := o.Engine.Target().Host
	if missing := rehearse.Missing(); missing != "" {
		return nil, fmt.Errorf("this machine cannot rehearse: %s", missing)
	}
	if !o.Live {
		return nil, fmt.Errorf("--release upgrades a copy of the live host, and this machine is not %s; run gyrum ssh rehearse --release %s %[1]s, or add --fresh", host, o.Config.Release)
	}
	local := machine.Read(os.DirFS("/")).OS
	if err := checkNext(local, o.Config.Release); err != nil {
		return nil, err
	}
	memory, err := estimateMemory(true)
	if err != nil {
		return nil, err
	}
	if err := memory.fit(); err != nil {
		return nil, err
	}
	r, err := newRun(ctx, o)
	if err != nil {
		return nil, err
	}
	u := &upgrade{run: r, migration: migration{from: local.Codename, fromVersion: local.Version, to: o.Config.Release}, diff: diff,
		result: &UpgradeReport{Host: host, From: local.Codename, To: o.Config.Release, Memory: memory, Decisions: []Decision{}, Interruptions: []Remark{}}}
	defer u.cleanUp()
	u.notShown("kernel, boot loader, names of network interfaces", "a container has none of its own; read the release notes about them")
	if err := u.rehearse(ctx); err != nil {
		return nil, err
	}

	slices.SortStableFunc(u.result.Decisions, func(a, b Decision) int {
		return slices.Index(decisionKinds, a.Kind) - slices.Index(decisionKinds, b.Kind)
	})
	u.result.NotShown = u.report.NotShown
	u.result.Duration = time.Since(begin)
	if len(u.result.Decisions)+len(u.report.Skipped) > 0 {
		u.result.Exit = drift.ExitDrift
	}
	return u.result, nil
}

// checkNext returns an error unless a codename is the release after this machine's. Debian supports no other upgrade.
func checkNext(local machine.Release, codename string) error {
	version, err := catalog.DebianVersion(codename)
	switch {
	case err != nil:
		return err
	case local.ID != "debian":
		return fmt.Errorf("--release upgrades only Debian, and this machine has %s", describe(local))
	case local.Codename == codename:
		return fmt.Errorf("this machine has %s already; omit --release", codename)
	case local.Version != strconv.Itoa(version-1):
		return fmt.Errorf("this machine has %s, and only Debian %d can be upgraded to %s; name the next release, or add --fresh", describe(local), version-1, codename)
	}
	return nil
}

func (u *upgrade) rehearse(ctx context.Context) error {
	resources := u.selectResources()
	if err := u.resolveSecrets(ctx, resources); err != nil {
		return err
	}
	paths := watched.Paths(resources)
	var before, after state
	apply := &Step{Name: stepApply}
	steps := []struct {
		name string
		do   func() error
	}{
		{"starting a copy of this machine", func() error { return u.bootCopy(ctx, resources) }},
		{"recording what the services read", func() (err error) {
			before, err = u.observe(nil, paths)
			return err
		}},
		{"switching the apt sources to " + u.to, u.switchSources},
		{"upgrading the packages that need no new ones", u.minimalUpgrade},
		{"upgrading all other packages", u.fullUpgrade},
		{"applying the catalog for " + u.to, func() error { return u.applyAndFinish(apply) }},
		{"rebooting the copy", func() error { return u.rebootCopy(before) }},
		{"checking and probing the services", func() (err error) {
			after, err = u.observe(before.examination, paths)
			return err
		}},
	}
	for i, step := range steps {
		u.Working(fmt.Sprintf("%d/%d %s", i+1, len(steps), step.name))
		if err := step.do(); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	return u.judge(resources, before, after, apply)
}

func (u *upgrade) bootCopy(ctx context.Context, resources []drift.Resource) error {
	u.compilePlugins(resources)
	shares, err := u.shares()
	if err != nil {
		return err
	}
	running, err := copyjob.UnitsToStart(ctx)
	if err != nil {
		return err
	}
	if u.system, err = rehearse.Boot(ctx, rehearse.Fresh{OfMachine: true, MemoryLimit: u.result.Memory.Limit, Addresses: probedAddresses(resources)}); err != nil {
		return err
	}
	u.atEnd(u.system.Close)
	if u.Config.StateDir != "" {
		if u.stateDir, err = filepath.Abs(u.Config.StateDir); err != nil {
			return err
		}
	}
	// The copy has these files already. The links give them the paths that they have in a fresh system.
	for inside, outside := range shares {
		if err := u.must("sh", "-ec", `mkdir -p "${2%/*}"; ln -s "$1" "$2"`, "sh", outside, inside); err != nil {
			return err
		}
	}
	u.started = running
	u.isCopy = true
	return u.startServices()
}

// ask returns the output of a program in the copy. Its exit code does not matter.
func (u *upgrade) ask(argv ...string) (string, error) {
	out, err := u.system.Run(nil, argv...)
	return string(out.Stdout), err
}

// inCopy returns ask in the form that the package database needs. It adds the errors to failure.
func (u *upgrade) inCopy(failure *error) func(argv ...string) string {
	return func(argv ...string) string {
		out, err := u.ask(argv...)
		*failure = errors.Join(*failure, err)
		return out
	}
}

// onMachine is inCopy for this machine. answers are as in tool.Query.
func onMachine(failure *error, answers ...int) func(argv ...string) string {
	return func(argv ...string) string {
		answer, err := tool.Query{Argv: argv, Timeout: aptTime, Answers: answers}.Run(context.Background())
		*failure = errors.Join(*failure, err)
		return answer.Output
	}
}

// startServices starts what a boot would start, except for what a copy must not run, and what ran before.
func (u *upgrade) startServices() error {
	wanted, err := u.ask("systemctl", "show", "--property=Wants", "--value", "multi-user.target")
	if err != nil {
		return err
	}
	units := slices.DeleteFunc(strings.Fields(wanted), func(unit string) bool { return !strings.HasSuffix(unit, ".service") || !copyjob.MayStart(unit) })
	_, err = u.ask(slices.Concat([]string{"systemctl", "start", "--"}, units, u.started)...) // the verdict names what fails
	return err
}

// observe examines the copy, and records what its services read. before is nil until the copy has rebooted.
func (u *upgrade) observe(before *examination, paths []string) (s state, err error) {
	if s.examination, err = u.examine(before); err != nil {
		return s, err
	}
	units := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Units)), func(unit string) bool { return !s.Units[unit].Active() || !copyjob.MayStart(unit) })
	s.opened, err = u.system.Watch(units, paths)
	return s, err
}

// switchSources rewrites the sources. A repository that lacks the new release keeps the old one.
func (u *upgrade) switchSources() error {
	sources, err := readSources()
	if err != nil {
		return err
	}
	if _, err := u.ask("apt-get", "update", "-qq"); err != nil { // older lists are good enough
		return err
	}
	if err := u.recordOldRelease(); err != nil {
		return err
	}
	out, err := u.writeSources(sources)
	u.lacking = lackingIn(out.Stderr)
	if err == nil && len(u.lacking) > 0 {
		out, err = u.writeSources(sources)
	}
	if err != nil {
		return err
	}
	if out.Exit != 0 {
		return fmt.Errorf("apt-get update failed:\n%s", strings.TrimSpace(out.Stderr))
	}
	policy, err := u.system.Run(nil, "env", "LC_ALL=C", "apt-cache", "policy", "base-files")
	if err != nil {
		return err
	}
	if policy.Exit != 0 { // for example, APT::Default-Release names the old release
		return fmt.Errorf("apt rejects its settings in /etc/apt with the sources of %s; correct them first:\n%s", u.to, strings.TrimSpace(policy.Stderr))
	}
	version, err := catalog.DebianVersion(u.to)
	if err != nil {
		return err
	}
	if !offersRelease(string(policy.Stdout), version) {
		return fmt.Errorf("no apt source of this machine offers Debian %s; its sources must name %s, on a mirror that has both releases", u.to, u.from)
	}
	u.offered, err = u.offers()
	return err
}

// offersRelease reports whether the output of apt-cache policy base-files lists the package of a Debian release. Its version begins with
// the release's number, whereas the labels of a mirror are its owner's choice.
func offersRelease(policy string, release int) bool {
	_, table, _ := strings.Cut(policy, "Version table:")
	for line := range strings.Lines(table) {
		words := strings.Fields(line) // a version and its priority; the lines of its sources have more words
		if len(words) != 2 {
			continue
		}
		major := words[0][:len(words[0])-len(strings.TrimLeft(words[0], "0123456789"))]
		if major == strconv.Itoa(release) {
			return true
		}
	}
	return false
}

func (u *upgrade) recordOldRelease() error {
	var errs [5]error
	u.old.offered, errs[0] = u.offers()
	u.old.shipped, errs[1] = u.shippedFiles()
	u.old.news, errs[2] = u.readNews()
	u.old.environments, errs[3] = u.workingEnvironments()
	u.old.modulePath, errs[4] = u.modulePath()
	return errors.Join(errs[:]...)
}

func (u *upgrade) writeSources(sources map[string]string) (rehearse.Output, error) {
	for name, text := range sources {
		out, err := u.system.Run([]byte(u.rewrite(name, text)), "sh", "-c", `cat >"$1"`, "sh", name)
		if err != nil || out.Exit != 0 {
			return out, cmp.Or(err, fmt.Errorf("%s cannot be rewritten in the copy: %s", name, strings.TrimSpace(out.Stderr)))
		}
	}
	return u.system.Run(nil, "env", "LC_ALL=C", "apt-get", "update", "-qq", "--error-on=any", "--allow-releaseinfo-change")
}

// offers returns the names of the packages that the sources have.
func (u *upgrade) offers() (map[string]bool, error) {
	names, err := u.ask("sh", "-c", `apt-cache dumpavail | sed -n 's/^Package: //p'`)
	offered := map[string]bool{}
	for name := range strings.FieldsSeq(names) {
		offered[name] = true
	}
	return offered, err
}

// rebootCopy also starts the declared services again, which a copy's boot does not do for those such as cron. It omits
// an instance that the new release has replaced, whose start would fail.
func (u *upgrade) rebootCopy(before state) error {
	declared := slices.DeleteFunc(u.Engine.Target().Units(), func(unit string) bool { return strings.Contains(unit, "@.") })
	shown, err := u.ask(slices.Concat([]string{"systemctl", "show", "--property=Id,ActiveState", "--", "basic.target"}, declared, u.started)...)
	if err != nil {
		return err
	}
	units, _ := systemctl.ParseShow(shown) // the well-formed lines are enough
	u.started = nil
	var instances []string
	for _, p := range units {
		switch {
		case p.Get("ActiveState") != "active":
		case strings.Contains(p.Get("Id"), "@"):
			instances = append(instances, p.Get("Id"))
		default:
			u.started = append(u.started, p.Get("Id"))
		}
	}
	if err := u.system.Reboot(); err != nil {
		return err
	}
	err = u.startServices()
	if err != nil || len(instances) == 0 {
		return err
	}
	shown, err = u.ask("systemctl", "show", "--property=Id,SubState", "--", "*.service")
	if err != nil {
		return err
	}
	units, _ = systemctl.ParseShow(shown) // the well-formed lines are enough
	var running []string
	for _, p := range units {
		if p.Get("SubState") == "running" {
			running = append(running, p.Get("Id"))
		}
	}
	instances = slices.DeleteFunc(instances, func(unit string) bool { return successorOf(unit, before, running) == withoutInstance(unit) })
	u.started = append(u.started, instances...)
	return u.startServices()
}

func (u *upgrade) decide(d Decision) { u.result.Decisions = append(u.result.Decisions, d) }
