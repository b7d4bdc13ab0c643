package ansiblerun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// comparison is what distinguishes the copy that Ansible configured from the one that gyrum did.
type comparison struct {
	differences, notCompared []Finding
	// maybeRandom is set if a generated file differs, which a control run may explain.
	maybeRandom bool
}

// randomFile matches the keys that Debian's packages generate. Listing them saves a control run.
var randomFile = lazy.Regexp(`^/etc/ssh/ssh_host_\w+_key(\.pub)?$`, `^/etc/ssl/(certs|private)/ssl-cert-snakeoil\.(pem|key)$`)

var leftover = lazy.Regexp(`\.(dpkg|ucf)-(dist|old|new)$`)

// sides names the two copies.
func (r *recording) sides() hostscan.Sides {
	if r.Script != nil {
		return hostscan.Sides{First: "with the command", Second: "with gyrum"}
	}
	return hostscan.Sides{First: "with Ansible", Second: "with gyrum"}
}

// compare compares the recording with the second copy. control, if not nil, is another copy with the same roles.
func (d *deriver) compare(second, control *recording) *comparison {
	c := &comparison{}
	for _, f := range second.Failures {
		if it := d.byID[f.Subject]; it != nil {
			f.Task = it.steps[0].title()
			f.Source = it.steps[0].Source
		}
		c.differences = append(c.differences, f)
	}
	d.compareFacts(c, second.State.Facts)
	d.reportUnknown(c, second)
	d.compareFiles(c, second, control)
	c.notCompared = append(c.notCompared, Finding{Subject: "in general", Detail: "timestamps, kernel settings, the memory of services, and logs, caches and temporary files that no task names"})
	return c
}

// reportUnknown lists the failed queries. What only one copy can read in the end is a difference, since the copies behave differently.
func (d *deriver) reportUnknown(c *comparison, second *recording) {
	for _, u := range inventory.MergeUnknown(d.Unknown, second.Unknown) {
		sameQuery := func(other inventory.Unknown) bool { return other.Part == u.Part && other.Source == u.Source }
		inFirst := slices.ContainsFunc(d.State.Facts.Unknown, sameQuery)
		inSecond := slices.ContainsFunc(second.State.Facts.Unknown, sameQuery)
		subject := "what could not be read (" + string(hostscan.UnknownOf(u).Kind) + ")"
		switch {
		case inFirst == inSecond:
			c.notCompared = append(c.notCompared, Finding{Subject: subject, Detail: u.Detail})
		case inFirst:
			c.differences = append(c.differences, Finding{Subject: subject, Detail: "only " + d.sides().First + ": " + u.Detail})
		default:
			c.differences = append(c.differences, Finding{Subject: subject, Detail: "only " + d.sides().Second + ": " + u.Detail})
		}
	}
}

func (d *deriver) compareFacts(c *comparison, other inventory.Facts) {
	for _, diff := range inventory.Compare(d.State.Facts, other) {
		var details []string
		switch {
		case diff.Kind == inventory.KindUnit && onlyOneHasReloaded(diff.Name, d.State.Facts.Units[diff.Name], other.Units[diff.Name]):
		case diff.Kind == inventory.KindPort && inventory.MayBeRandom(diff.Name, d.State.Facts, other):
			c.notCompared = append(c.notCompared, Finding{Subject: diff.String(), Detail: "each copy listens on another high port, which the kernel may have assigned"})
		case !diff.InFirst:
			details = []string{d.sides().Contrast("", "", "present")}
		case !diff.InSecond:
			details = []string{d.sides().Contrast("", "present", "")}
		default:
			details = d.contrastFields(c, diff)
		}
		if details != nil {
			c.differences = append(c.differences, d.responsible(diff.Key).finding(diff.String(), strings.Join(details, "; ")))
		}
	}
}

// onlyOneHasReloaded reports whether a mount unit differs just because only one copy has reloaded systemd since /etc/fstab changed.
func onlyOneHasReloaded(name string, a, b inventory.Unit) bool {
	generated := a.Boot == "generated" || b.Boot == "generated"
	return strings.HasSuffix(name, ".mount") && generated && cmp.Or(a.State, "inactive") == cmp.Or(b.State, "inactive")
}

// contrastFields describes the fields that count of a fact that both copies have.
func (d *deriver) contrastFields(c *comparison, diff inventory.Difference) []string {
	var details []string
	for _, f := range diff.Fields {
		isSystemID := f.Name == inventory.FieldID && max(number(f.First), number(f.Second)) < inventory.FirstRegularID
		switch {
		case f.Name == inventory.FieldManual:
		case isSystemID && !slices.Contains(d.Initial.Keys(), diff.Key):
			c.notCompared = append(c.notCompared, Finding{Subject: diff.String(), Detail: "its id depends on the order of installation"})
		case f.Name == inventory.FieldRules:
			details = append(details, d.sides().FirstDifference(f.First, f.Second))
		case f.Secret:
			details = append(details, "different "+f.Name)
		default:
			details = append(details, d.sides().Contrast(f.Name, f.First, f.Second))
		}
	}
	return details
}

// responsible returns the last task that changed or declared a fact, or an empty one.
func (d *deriver) responsible(key inventory.Key) *task {
	for _, s := range slices.Backward(d.Steps) {
		if slices.Contains(s.Changes.Keys, key) {
			return &s.task
		}
	}
	id := string(key.Kind) + ":" + key.Name
	if it := cmp.Or(d.byID[id], d.byID["systemd_"+id]); it != nil {
		return &it.steps[0].task
	}
	return &task{}
}

func (d *deriver) compareFiles(c *comparison, second, control *recording) {
	other := second.State
	oneSided, random, data := map[string]bool{}, map[string]bool{}, map[string]bool{}
	packagesDiffer := slices.ContainsFunc(c.differences, func(f Finding) bool { return strings.HasPrefix(f.Subject, "package ") })
	packaged := 0
	for _, path := range keys(d.State.Files, other.Files) {
		a, b := d.State.At(path, d.machine), other.At(path, d.machine)
		detail := d.sides().EntryDifference(d.State, other, a, b)
		if detail == "" || slices.ContainsFunc(hostscan.Parents(path), func(dir string) bool { return oneSided[dir] }) {
			continue
		}
		h := cmp.Or(d.paths[path], &history{})
		s := cmp.Or(h.last, &step{})
		if len(h.managers) > 0 {
			s = h.managers[len(h.managers)-1]
		}
		// generated is set if no task determines what differs, and incidental if no task even wrote it.
		generated := len(h.managers) == 0 || detail == hostscan.ContentDiffers && !slices.ContainsFunc(h.writers, func(s *step) bool { return !s.seeds() })
		incidental := generated && (h.last == nil || h.last.Foreign[path] || len(h.managers) > 0)
		switch {
		case s.Delegate != "" || s.is("fetch"): // it belongs to the control machine, and the task is reported
		case d.Firewall != nil && ufwRules().MatchString(path):
			c.notCompared = append(c.notCompared, Finding{Subject: path, Detail: "gyrum writes its entries in another form; the kernel's rules are compared"})
		case d.respelled[path] && d.entriesDiffer(path, second):
			c.differences = append(c.differences, s.finding(path, "different entries"))
		case d.respelled[path] && (detail == hostscan.ContentDiffers || b.Kind == hostscan.Absent):
			c.notCompared = append(c.notCompared, Finding{Subject: path, Detail: "its comments and spacing; gyrum writes the same entries in another form or place"})
		case len(h.managers) == 0 && d.jobTitles[strings.TrimPrefix(path, "/etc/cron.d/")] != "":
		case generated && d.byID["git:"+strings.Split(path+"/", "/.git/")[0]] != nil:
		case generated && d.isUnusedRunlevelLink(path):
			c.notCompared = append(c.notCompared, Finding{Subject: "/etc/rc?.d", Detail: "links that systemd ignores, because the service has a unit"})
		case incidental && leftover().MatchString(path):
			c.notCompared = append(c.notCompared, Finding{Subject: path, Detail: "dpkg's spare copy of a configuration file"})
		case incidental && packagesDiffer && len(h.managers) == 0 && subpath.Within(path, "/usr") && !subpath.Within(path, "/usr/local"):
			packaged++
		case incidental && hostscan.Transient().MatchString(path):
		case incidental && hostscan.ServiceData().MatchString(path) && !subpath.Within(path, crontab.UserDir) && !subpath.Within(path, hostscan.PackageFiles.Dir):
			data[hostscan.ServiceData().FindString(path)] = true
		case generated && detail == hostscan.ContentDiffers && (randomFile().MatchString(path) || control != nil && control.State.At(path, d.machine).Digest != b.Digest):
			random[path] = true
		default:
			c.maybeRandom = c.maybeRandom || generated && detail == hostscan.ContentDiffers
			oneSided[path] = a.Kind != b.Kind
			c.differences = append(c.differences, s.finding(path, detail))
		}
	}
	if packaged > 0 {
		c.differences = append(c.differences, Finding{Subject: "/usr", Detail: fmt.Sprintf("paths that differ along with these packages: %d", packaged)})
	}
	for _, dir := range keys(data) {
		c.notCompared = append(c.notCompared, Finding{Subject: dir, Detail: "data that a service or a package writes"})
	}
	for _, path := range keys(random) {
		c.notCompared = append(c.notCompared, Finding{Subject: path, Detail: "generated with different content at every run"})
	}
}

var runlevelLink = lazy.Regexp(`^/etc/rc.\.d/[SK]\d\d(.+)$`)

func (d *deriver) isUnusedRunlevelLink(path string) bool {
	found := runlevelLink().FindStringSubmatch(path)
	return found != nil && oneOf(d.State.Facts.Units[found[1]+".service"].Boot, "enabled disabled masked")
}
