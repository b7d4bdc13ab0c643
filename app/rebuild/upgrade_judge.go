package rebuild

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/app/rehearse"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/lazy"
)

var (
	digits = lazy.Regexp(`[0-9]+(\.[0-9]+)*`)
	// upgradableLine matches the name and the installed version in a line of apt list.
	upgradableLine = lazy.Regexp(`(?m)^([^/\s]+)/.*upgradable from: ([^\s\]]+)\]`)
	// systemdLine matches what systemd itself logs about a unit.
	systemdLine = lazy.Regexp(`systemd\[1\]: `, `(^|: )(Start(ing|ed)|Stopp(ing|ed)|Failed to start) \S+\.service`, `\S+\.service: `)
)

// unversioned returns a name without its version numbers, so that php8.2-fpm and php8.4-fpm are equal.
func unversioned(name string) string {
	return digits().ReplaceAllString(strings.TrimSuffix(name, "t64"), "#")
}

// judge adds the decisions that follow from the upgraded copy.
func (u *upgrade) judge(resources []drift.Resource, before, after state, apply *Step) error {
	u.result.Running = []string{}
	for _, name := range slices.Sorted(maps.Keys(after.Units)) {
		if unit := after.Units[name]; unit.SubState == "running" && path.Ext(name) == ".service" && !strings.HasPrefix(name, "gyrum-rehearsal") {
			u.result.Running = append(u.result.Running, name)
		}
	}
	if err := u.takeStock(); err != nil {
		return err
	}
	if err := errors.Join(u.judgePackages(resources), u.judgeHolds(resources), u.judgePins(resources), u.judgeRemovedServices(resources, before, after), u.judgeObsoleteServices(after)); err != nil {
		return err
	}
	u.judgeServices(before, after)
	u.judgePrograms(before.Programs, after.Programs)
	u.judgeUnread(resources, before, after)
	err := errors.Join(u.judgeDatabases(), u.judgeDropped(resources, after), u.judgeConfiguration(resources), u.judgeEnvironments(), u.judgeModules(),
		u.judgeSources(resources), u.noteTemporaryFiles(), u.collectNews())
	u.judgeResources(apply, before, after)
	return err
}

// takeStock notes the installed packages, and those of the sources that the catalog declares for the new release.
func (u *upgrade) takeStock() error {
	offered, err := u.offers()
	if err != nil {
		return err
	}
	maps.Copy(u.offered, offered)
	u.present, err = u.installed()
	return err
}

// isGone reports whether only the old release offers a package.
func (u *upgrade) isGone(name string) bool { return u.old.offered[name] && !u.offered[name] }

// hasFuture reports whether a package is installed at the end, and is not a leftover of the old release.
func (u *upgrade) hasFuture(name string) bool {
	return slices.Contains(u.present, name) && !u.isGone(name)
}

// decided reports whether a decision is about a subject already.
func (u *upgrade) decided(subject string) bool {
	return slices.Contains(u.explained, subject) || slices.ContainsFunc(u.result.Decisions, func(d Decision) bool { return d.Subject == subject })
}

func (u *upgrade) judgeServices(before, after state) {
	for _, f := range slices.Concat(after.Lost, after.Unhealthy) {
		subject := cmp.Or(f.Subject, f.Resource)
		failed := after.Units[f.Subject].ActiveState == "failed"
		excused := !failed && (u.isReplaced(f.Subject, before) || u.isRetired(before.Units[f.Subject]))
		if excused || u.decided(subject) {
			continue
		}
		u.decide(Decision{Kind: FailedService, Subject: subject, Text: strings.Replace(f.Text, "before the reboot", "before the upgrade", 1), Log: f.Log,
			Advice: fmt.Sprintf("Declare a configuration that works on %s, with when: {host.machine.os.codename: %[1]s}.", u.to)})
	}
	for _, f := range before.Snapshot.Findings {
		if isOutage(f) && !u.decided(f.Subject) {
			u.notShown(f.Subject, "it does not run in the copy even before the upgrade")
		}
	}
}

// isReplaced reports whether another service does the work of a unit at the end.
func (u *upgrade) isReplaced(unit string, before state) bool {
	return successorOf(unit, before, u.result.Running) != ""
}

// successorOf returns the service that had no process before, runs now, and has the name of a unit apart from its version or without
// its instance, as postfix.service for postfix@-.service. It returns "" if there is none.
func successorOf(unit string, before state, running []string) string {
	for _, other := range running {
		isNamesake := unversioned(other) == unversioned(unit) || other == withoutInstance(unit)
		if other != unit && isNamesake && before.Units[other].SubState != "running" {
			return other
		}
	}
	return ""
}

func withoutInstance(unit string) string {
	name, _, _ := strings.Cut(strings.TrimSuffix(unit, ".service"), "@")
	return name + ".service"
}

// isRetired reports whether a unit was no daemon, and its package is in the new release but has dropped it.
func (u *upgrade) isRetired(was verdict.UnitStatus) bool {
	if was.SubState == "running" || was.File == "" {
		return false
	}
	out, err := u.system.Run(nil, "test", "-e", was.File)
	if err != nil || out.Exit == 0 {
		return false
	}
	owner, err := ownerOf(was.File)
	return err == nil && u.hasFuture(owner)
}

// ownerOf returns the package of this machine that ships a unit file, or "". dpkg may know the file under /lib or under /usr/lib.
func ownerOf(file string) (owner string, err error) {
	if file == "" {
		return "", nil
	}
	const noMatch = 1
	owner = rehearse.Packages().Owner(onMachine(&err, noMatch), "*"+strings.TrimPrefix(file, "/usr"))
	return owner, err
}

// judgeRemovedServices explains the units that are lost because their package is removed. It names the package, unless another decision
// does, the catalog removes it, or a successor runs. A timer or a socket of a package that nobody has asked for needs no decision.
func (u *upgrade) judgeRemovedServices(resources []drift.Resource, before, after state) error {
	var err error
	packages := rehearse.Packages().States(onMachine(&err))
	if err != nil {
		return err
	}
	manual := map[string]bool{}
	for _, p := range packages {
		manual[p.Name] = p.Manual
	}
	for _, f := range after.Lost {
		owner, err := ownerOf(before.Units[f.Subject].File)
		if err != nil {
			return err
		}
		if owner == "" || slices.Contains(u.present, owner) {
			continue
		}
		u.explained = append(u.explained, f.Subject)
		id := "package:" + owner
		isUnwanted := slices.ContainsFunc(resources, func(r drift.Resource) bool { return r.ID == id && r.Text("state") == "absent" })
		isAuxiliary := path.Ext(f.Subject) != ".service" && !manual[owner]
		if u.decided(id) || isUnwanted || isAuxiliary || u.isReplaced(f.Subject, before) {
			continue
		}
		text := fmt.Sprintf("%s is lost, because the upgrade removes its package %s", f.Subject, owner)
		if u.isGone(owner) {
			gone, err := u.describeGone(owner)
			if err != nil {
				return err
			}
			text = f.Subject + " is lost: " + gone
		}
		u.decide(Decision{Kind: GonePackage, Subject: id, Text: text, Advice: "Declare the package or its successor for the new release, or declare it as absent."})
	}
	return nil
}

// judgeObsoleteServices names the services that still run from a package that the new release lacks, unless that package is reported.
// It removes them from the recording, because what only they read has no future.
func (u *upgrade) judgeObsoleteServices(after state) error {
	for _, unit := range u.result.Running {
		owner, err := ownerOf(after.Units[unit].File)
		if err != nil {
			return err
		}
		if !u.isGone(owner) || !slices.Contains(u.present, owner) {
			continue
		}
		after.opened.Services = slices.DeleteFunc(after.opened.Services, func(s rehearse.RecordedService) bool { return s.Unit == unit })
		if u.decided("package:" + owner) {
			continue
		}
		text, err := u.describeGone(owner)
		if err != nil {
			return err
		}
		u.decide(Decision{Kind: GonePackage, Subject: "package:" + owner, Text: fmt.Sprintf("%s keeps running without updates: %s", unit, text),
			Advice: "Declare its successor for the new release, and the old package as absent."})
	}
	return nil
}

func (u *upgrade) judgePackages(resources []drift.Resource) error {
	for _, r := range resources {
		name, _, _ := strings.Cut(r.Text("name"), ":")
		if r.Type != "package" || r.Text("state") == "absent" || !u.isGone(name) {
			continue
		}
		text, err := u.describeGone(name)
		if err != nil {
			return err
		}
		u.decide(Decision{Kind: GonePackage, Subject: r.ID, Text: "the declared package " + text,
			Advice: "Declare the new package for the new release, and the old one only for " + u.from + "."})
	}
	return nil
}

// judgeHolds names the packages that a hold on this machine has kept from the upgrade, unless the catalog holds them on the new release too.
func (u *upgrade) judgeHolds(resources []drift.Resource) error {
	var err error
	packages := rehearse.Packages().States(onMachine(&err))
	if err != nil {
		return err
	}
	var held []string
	for _, p := range packages {
		if p.Held {
			held = append(held, p.Name)
		}
	}
	if len(held) == 0 {
		return nil
	}
	upgradable, err := u.upgradable()
	for _, name := range held {
		id := "package:" + name
		if declaresHold(resources, name) || bootPackage().MatchString(name) || upgradable[name] == "" {
			continue
		}
		u.decide(Decision{Kind: GonePackage, Subject: id, Text: fmt.Sprintf("the package %s is held, and so is not upgraded", name),
			Advice: "Release the hold before the upgrade, or declare it with hold: true."})
	}
	return err
}

// upgradable returns the installed versions of the copy's packages that apt could upgrade, by name.
func (u *upgrade) upgradable(options ...string) (map[string]string, error) {
	list, err := u.ask(append([]string{"env", "LC_ALL=C", "apt", "list", "--upgradable"}, options...)...)
	versions := map[string]string{}
	for _, line := range upgradableLine().FindAllStringSubmatch(list, -1) {
		versions[line[1]] = line[2]
	}
	return versions, err
}

// judgePins names the packages that a pin keeps on a version that no source offers. A pin that only prefers a source needs no decision.
func (u *upgrade) judgePins(resources []drift.Resource) error {
	withPins, withErr := u.upgradable()
	withoutPins, withoutErr := u.upgradable("-o", "Dir::Etc::Preferences=/dev/null", "-o", "Dir::Etc::PreferencesParts=/dev/null")
	if err := errors.Join(withErr, withoutErr); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(withoutPins)) {
		if withPins[name] != "" || declaresHold(resources, name) {
			continue
		}
		offers, err := u.ask("apt-cache", "madison", name)
		if err != nil {
			return err
		}
		if version := withoutPins[name]; !slices.Contains(strings.Fields(offers), version) {
			u.decide(Decision{Kind: GonePackage, Subject: "package:" + name, Text: fmt.Sprintf("a pin keeps the package %s on version %s", name, version),
				Advice: "Remove the pin from /etc/apt/preferences or preferences.d before the upgrade, or declare the package with hold: true."})
		}
	}
	return nil
}

func declaresHold(resources []drift.Resource, name string) bool {
	return slices.ContainsFunc(resources, func(r drift.Resource) bool { return r.ID == "package:"+name && r.Enables("hold") })
}

// describeGone returns a clause about a package that is gone, with its successors.
func (u *upgrade) describeGone(name string) (string, error) {
	text := fmt.Sprintf("%s is not in %s", name, u.to)
	successors, err := u.successors(name)
	if len(successors) > 0 {
		text += ", which has " + strings.Join(successors, ", ")
	}
	return text, err
}

// successors returns the new packages that have the same name with another version, or else those that provide the name.
func (u *upgrade) successors(name string) ([]string, error) {
	var found []string
	stem := unversioned(name)
	for _, other := range slices.Sorted(maps.Keys(u.offered)) {
		if !u.old.offered[other] && unversioned(other) == stem {
			found = append(found, other)
		}
	}
	if len(found) > 0 {
		return found, nil
	}
	shown, err := u.ask("env", "LC_ALL=C", "apt-cache", "showpkg", name)
	_, providers, _ := strings.Cut(shown, "Reverse Provides:")
	for line := range strings.Lines(providers) {
		if fields := strings.Fields(line); len(fields) > 0 && !slices.Contains(found, fields[0]) {
			found = append(found, fields[0])
		}
	}
	return found, err
}

// judgeDatabases looks only at PostgreSQL, because MariaDB's package upgrades its data.
func (u *upgrade) judgeDatabases() error {
	clusters, err := u.ask("sh", "-c", "! command -v pg_lsclusters >/dev/null || pg_lsclusters --no-header")
	for line := range strings.Lines(clusters) {
		fields := strings.Fields(line)
		if len(fields) < 2 || !u.old.offered["postgresql-"+fields[0]] {
			continue
		}
		version, name := fields[0], fields[1]
		if u.isGone("postgresql-"+version) || strings.Contains(line, "binaries_missing") {
			u.decide(Decision{Kind: OldDatabase, Subject: version + "/" + name,
				Text: fmt.Sprintf("the PostgreSQL cluster %s/%s stays on version %[1]s, which %[3]s does not update", version, name, u.to),
				Advice: fmt.Sprintf("After the upgrade, back it up, run pg_upgradecluster %s %s, "+
					"and before the next apply replace its resources in the catalog, as docs/patching.md shows.",
					version, name)})
		}
	}
	return err
}

// judgeResources names what the apply could not do, and the drift that remains, unless another decision explains it.
func (u *upgrade) judgeResources(apply *Step, before, after state) {
	add := func(id, why string) {
		_, name, _ := strings.Cut(id, ":")
		if u.decided(id) || u.decided(name) {
			return
		}
		first, rest, _ := strings.Cut(strings.TrimSpace(why), "\n")
		d := Decision{Kind: FailedResource, Subject: id, Text: id + ": " + first, Advice: "Correct the catalog for " + u.to + "."}
		if successor := successorOf(name, before, u.result.Running); successor != "" {
			d.Advice = fmt.Sprintf("Declare %s for %s, which runs in its place, and this unit only for %s.", successor, u.to, u.from)
		}
		if rest != "" {
			d.Log = strings.Split(rest, "\n")
		}
		u.decide(d)
	}
	for _, it := range apply.Executed.Items {
		if it.Result != nil && (it.Result.Status == drift.Failed || it.Result.Status == drift.Blocked) {
			add(it.Resource.ID, cmp.Or(it.Result.Error, it.Reason.Text))
		}
	}
	for _, it := range after.Check.Items {
		if it.Severity != drift.SeverityWarn && it.Idempotent {
			add(it.Resource.ID, it.Reason.Text)
		}
	}
}
