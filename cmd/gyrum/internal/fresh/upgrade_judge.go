package fresh

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"gyrum.ai/cmd/gyrum/internal/filediff"
	"gyrum.ai/cmd/gyrum/internal/watched"
	"gyrum.ai/engine/drift"
	"gyrum.ai/internal/lazy"
	"gyrum.ai/internal/reads"
)

var (
	digits = lazy.Regexp(`[0-9]+(\.[0-9]+)*`)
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
	u.judgeServices(before, after)
	if err := u.judgePackages(resources); err != nil {
		return err
	}
	err := errors.Join(u.judgeDatabases(), u.judgeUnread(resources, before, after), u.judgeConfiguration(), u.judgeSources(resources))
	u.judgeResources(apply, after)
	return err
}

// decided reports whether a decision is about a subject already.
func (u *upgrade) decided(subject string) bool {
	return slices.ContainsFunc(u.result.Decisions, func(d Decision) bool { return d.Subject == subject })
}

func (u *upgrade) judgeServices(before, after state) {
	for _, f := range slices.Concat(after.Lost, after.Unhealthy) {
		hasSuccessor := slices.ContainsFunc(u.result.Running, func(unit string) bool {
			return unit != f.Subject && unversioned(unit) == unversioned(f.Subject) && !before.Units[unit].Active()
		})
		replaced := hasSuccessor && after.Units[f.Subject].ActiveState != "failed"
		lacksCron := strings.HasSuffix(f.Text, noCron) // a copy does not start it
		was := before.Units[f.Subject]
		retiredBootStep := was.Boot == "static" && was.SubState == "exited" && after.Units[f.Subject].ActiveState != "failed"
		subject := cmp.Or(f.Subject, f.Resource)
		if replaced || retiredBootStep || lacksCron || u.decided(subject) {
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

func (u *upgrade) judgePackages(resources []drift.Resource) error {
	offered, err := u.offers()
	if err != nil {
		return err
	}
	installed, err := u.installed()
	if err != nil {
		return err
	}
	isGone := func(name string) bool { return u.offered[name] && !offered[name] }
	u.obsolete = slices.DeleteFunc(installed, func(name string) bool { return !isGone(name) })
	names := slices.Sorted(maps.Keys(offered))
	for _, r := range resources {
		name, _, _ := strings.Cut(r.Text("name"), ":")
		if r.Type != "package" || r.Text("state") == "absent" || !isGone(name) {
			continue
		}
		d := Decision{Kind: GonePackage, Subject: r.ID, Text: fmt.Sprintf("the declared package %s is not in %s", name, u.to),
			Advice: "Declare the new package for the new release, and the old one only for " + u.from + "."}
		successors, err := u.successors(name, names)
		if err != nil {
			return err
		}
		if len(successors) > 0 {
			d.Text += ", which has " + strings.Join(successors, ", ")
		}
		u.decide(d)
	}
	return nil
}

// successors returns the new packages that have the same name with another version, or else those that provide the name.
func (u *upgrade) successors(name string, offered []string) ([]string, error) {
	var found []string
	stem := unversioned(name)
	for _, other := range offered {
		if !u.offered[other] && unversioned(other) == stem {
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
		if len(fields) < 2 || !u.offered["postgresql-"+fields[0]] {
			continue
		}
		version, name := fields[0], fields[1]
		if slices.Contains(u.obsolete, "postgresql-"+version) || strings.Contains(line, "binaries_missing") {
			u.decide(Decision{Kind: OldDatabase, Subject: version + "/" + name,
				Text:   fmt.Sprintf("the PostgreSQL cluster %s/%s stays on version %[1]s, which %[3]s does not update", version, name, u.to),
				Advice: fmt.Sprintf("After the upgrade, back it up and run pg_upgradecluster %s %s.", version, name)})
		}
	}
	return err
}

// judgeUnread names the declared files that a service read before, and that none with a future reads now. A service that fails has its
// own decision.
func (u *upgrade) judgeUnread(resources []drift.Resource, before, after state) error {
	if why := cmp.Or(before.opened.Unavailable, after.opened.Unavailable); why != "" {
		u.notShown("declared files that nothing reads afterwards", why)
		return nil
	}
	var obsoleteFiles string
	if len(u.obsolete) > 0 {
		var err error
		if obsoleteFiles, err = u.ask(append([]string{"dpkg-query", "--listfiles"}, u.obsolete...)...); err != nil {
			return err
		}
	}
	before.opened.Services = slices.DeleteFunc(before.opened.Services, func(s reads.Service) bool { return u.decided(s.Unit) })
	after.opened.Services = slices.DeleteFunc(after.opened.Services, func(s reads.Service) bool { return strings.Contains(obsoleteFiles, "/"+s.Unit+"\n") })
	wasRead := watched.Read(resources, before.opened)
	isRead := watched.Read(resources, after.opened)
	for _, r := range resources {
		if wasRead[r.ID] && !isRead[r.ID] {
			u.decide(Decision{Kind: UnreadFile, Subject: r.ID, Text: fmt.Sprintf("no service of %s reads %s", u.to, r.ID),
				Advice: "Declare these settings where the new version reads them."})
		}
	}
	return nil
}

// judgeConfiguration names the edited files next to which dpkg or ucf has put a new version. If the catalog has given the file other
// content for the new release, the decision has been made.
func (u *upgrade) judgeConfiguration() error {
	list, err := u.ask("find", "/etc", "(", "-name", "*.dpkg-dist", "-o", "-name", "*.ucf-dist", ")", "-type", "f", "-print0")
	if err != nil {
		return err
	}
	for _, packaged := range slices.Sorted(strings.SplitSeq(strings.TrimSuffix(list, "\x00"), "\x00")) {
		name := strings.TrimSuffix(packaged, path.Ext(packaged))
		live, err := os.ReadFile(name)
		if err != nil { // the administrator has deleted it
			continue
		}
		now, nowErr := u.ask("cat", name)
		shipped, shippedErr := u.ask("cat", packaged)
		if err := errors.Join(nowErr, shippedErr); err != nil {
			return err
		}
		earlier, _ := os.ReadFile(packaged) // an earlier upgrade may have left one
		if now != string(live) || shipped == now || shipped == string(earlier) {
			continue
		}
		d := Decision{Kind: ChangedDefault, Subject: name, Text: fmt.Sprintf("%s is edited, and %s ships another version", name, u.to),
			Advice: "Merge the new version, or move your edits into a drop-in; --diff shows the differences."}
		if u.diff {
			d.Diff = difference(name, live, []byte(shipped))
		}
		u.decide(d)
	}
	return nil
}

// difference returns the lines that lead from the host's file to the packaged one, without secrets.
func difference(name string, live, shipped []byte) []string {
	info, err := os.Stat(name)
	private := err != nil || info.Mode()&0o004 == 0 || strings.Contains(string(live), "PRIVATE KEY")
	if private || !filediff.IsText(live) || !filediff.IsText(shipped) {
		return []string{"(not shown, because the file is private or not text)"}
	}
	lines := filediff.Between(live, shipped)
	filediff.HideSecrets(lines)
	return lines
}

// judgeSources names the repositories that lack the release, and the declared sources that would take the host back to the old one.
func (u *upgrade) judgeSources(resources []drift.Resource) error {
	for _, r := range u.lacking {
		u.decide(Decision{Kind: OldSource, Subject: r.uri, Text: fmt.Sprintf("the repository %s has no suite %s, so the copy kept its old one", r.uri, r.suite),
			Advice: "Wait for its publisher, or remove the source and its packages."})
	}
	for _, r := range resources {
		_, name := r.Owned()
		if !strings.HasPrefix(name, "/etc/apt/sources.list") || r.Text("state") == "absent" {
			continue
		}
		text, err := u.ask("cat", name)
		if err != nil {
			return err
		}
		if u.rewrite(name, text) != text {
			u.decide(Decision{Kind: OldSource, Subject: r.ID, Text: fmt.Sprintf("%s still declares %s", r.ID, u.from),
				Advice: "Take the suite from host.machine.os.codename."})
		}
	}
	return nil
}

// judgeResources names what the apply could not do, and the drift that remains, unless another decision explains it.
func (u *upgrade) judgeResources(apply *Step, after state) {
	add := func(id, why string) {
		_, name, _ := strings.Cut(id, ":")
		if u.decided(id) || u.decided(name) {
			return
		}
		first, rest, _ := strings.Cut(strings.TrimSpace(why), "\n")
		d := Decision{Kind: FailedResource, Subject: id, Text: id + ": " + first, Advice: "Correct the catalog for " + u.to + "."}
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
