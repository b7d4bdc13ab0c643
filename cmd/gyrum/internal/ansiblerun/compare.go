package ansiblerun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// comparison is what distinguishes the copy that Ansible configured from the one that gyrum did.
type comparison struct {
	differences, notCompared []Finding
	// maybeRandom is set if a generated file differs, which a control run may explain.
	maybeRandom bool
}

// randomFile matches the keys that Debian's packages generate. Listing them saves a control run.
var randomFile = pattern(`^/etc/ssh/ssh_host_\w+_key(\.pub)?$`, `^/etc/ssl/(certs|private)/ssl-cert-snakeoil\.(pem|key)$`)

var leftover = pattern(`\.(dpkg|ucf)-(dist|old|new)$`)

// compare compares the recording with the second copy. control, if not nil, is another copy with the same roles.
func (d *deriver) compare(second, control *recording) *comparison {
	c := &comparison{}
	for _, f := range second.Failures {
		if it := d.byID[f.Subject]; it != nil {
			f = it.steps[0].finding(f.Subject, f.Detail)
		}
		c.differences = append(c.differences, f)
	}
	d.compareFacts(c, second.State.Facts)
	d.compareFiles(c, second.State, control)
	c.notCompared = append(c.notCompared, Finding{Subject: "in general", Detail: "timestamps, kernel settings, the memory of services, and logs, caches and temporary files that no task names"})
	return c
}

func contrast(what, byAnsible, byGyrum string) string {
	return strings.TrimSpace(fmt.Sprintf("%s %s with Ansible, %s with gyrum", what, cmp.Or(byAnsible, "absent"), cmp.Or(byGyrum, "absent")))
}

func (d *deriver) compareFacts(c *comparison, other facts) {
	for _, key := range keys(d.State.Facts.changedSince(other)) {
		a, b := d.State.Facts[key], other[key]
		var details []string
		for _, name := range keys(a, b) {
			switch {
			case a == nil:
				details = []string{contrast("", "", "present")}
			case b == nil:
				details = []string{contrast("", "present", "")}
			case a[name] == b[name], name == "provides", name == "manual":
			case name == "id" && max(number(a[name]), number(b[name])) < firstRegularID && d.Initial[key] == nil:
				c.notCompared = append(c.notCompared, Finding{Subject: key, Detail: "its id depends on the order of installation"})
			case name == "rules":
				details = append(details, firstDifference(a[name], b[name]))
			case name == "password":
				details = append(details, "different "+name)
			default:
				details = append(details, contrast(name, a[name], b[name]))
			}
		}
		if details != nil {
			c.differences = append(c.differences, d.responsible(key).finding(key, strings.Join(details, "; ")))
		}
	}
}

// firstDifference contrasts the first lines that differ in two unequal texts.
func firstDifference(a, b string) string {
	for {
		lineA, restA, _ := strings.Cut(a, "\n")
		lineB, restB, _ := strings.Cut(b, "\n")
		if a, b = restA, restB; lineA != lineB || a+b == "" {
			return contrast("rule", strings.TrimSpace(lineA), strings.TrimSpace(lineB))
		}
	}
}

// responsible returns the last task that changed or declared a fact, or an empty one.
func (d *deriver) responsible(key string) *task {
	for _, s := range slices.Backward(d.Steps) {
		if _, changed := s.Facts[key]; changed {
			return &s.task
		}
	}
	kind, name, _ := strings.Cut(key, " ")
	if it := cmp.Or(d.byID[kind+":"+name], d.byID["systemd_"+kind+":"+name]); it != nil {
		return &it.steps[0].task
	}
	return &task{}
}

const contentDiffers = "different content"

func (d *deriver) compareFiles(c *comparison, other state, control *recording) {
	oneSided, random, data := map[string]bool{}, map[string]bool{}, map[string]bool{}
	packagesDiffer := slices.ContainsFunc(c.differences, func(f Finding) bool { return strings.HasPrefix(f.Subject, "package ") })
	packaged := 0
	for _, path := range keys(d.State.Files, other.Files) {
		a, b := d.State.at(path, d.machine), other.at(path, d.machine)
		detail := entryDifference(d.State, other, a, b)
		if detail == "" || slices.ContainsFunc(parents(path), func(dir string) bool { return oneSided[dir] }) {
			continue
		}
		h := cmp.Or(d.paths[path], &history{})
		s := cmp.Or(h.last, &step{})
		if len(h.managers) > 0 {
			s = h.managers[len(h.managers)-1]
		}
		// generated is set if no task determines what differs, and incidental if no task even wrote it.
		generated := len(h.managers) == 0 || detail == contentDiffers && !slices.ContainsFunc(h.writers, func(s *step) bool { return !s.seeds() })
		incidental := generated && (h.last == nil || h.last.Foreign[path] || len(h.managers) > 0)
		switch {
		case s.Delegate != "" || s.is("fetch"): // it belongs to the control machine, and the task is reported
		case generated && d.byID["git:"+strings.Split(path+"/", "/.git/")[0]] != nil:
		case generated && d.isUnusedRunlevelLink(path):
			c.notCompared = append(c.notCompared, Finding{Subject: "/etc/rc?.d", Detail: "links that systemd ignores, because the service has a unit"})
		case incidental && leftover().MatchString(path):
			c.notCompared = append(c.notCompared, Finding{Subject: path, Detail: "dpkg's spare copy of a configuration file"})
		case incidental && packagesDiffer && len(h.managers) == 0 && within(path, "/usr") && !within(path, "/usr/local"):
			packaged++
		case incidental && transient().MatchString(path):
		case incidental && serviceData().MatchString(path) && !within(path, crontabs) && !within(path, packageFiles.Dir):
			data[serviceData().FindString(path)] = true
		case generated && detail == contentDiffers && (randomFile().MatchString(path) || control != nil && control.State.at(path, d.machine).Digest != b.Digest):
			random[path] = true
		default:
			c.maybeRandom = c.maybeRandom || generated && detail == contentDiffers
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

var runlevelLink = pattern(`^/etc/rc.\.d/[SK]\d\d(.+)$`)

func (d *deriver) isUnusedRunlevelLink(path string) bool {
	found := runlevelLink().FindStringSubmatch(path)
	return found != nil && oneOf(d.State.Facts["unit "+found[1]+".service"]["boot"], "enabled disabled masked")
}

// entryDifference describes how two entries differ, or returns "". Owners are compared by name.
func entryDifference(first, second state, a, b entry) string {
	if a.Kind != b.Kind {
		return contrast("", a.Kind, b.Kind)
	}
	userA, groupA := first.owners(a)
	userB, groupB := second.owners(b)
	var details []string
	for _, f := range [][3]string{{"mode", a.Mode, b.Mode}, {"owner", userA, userB}, {"group", groupA, groupB}, {"target", a.Target, b.Target}} {
		if f[1] != f[2] {
			details = append(details, contrast(f[0], f[1], f[2]))
		}
	}
	if a.Digest != b.Digest || a.Kind == regular && a.Digest == "" {
		details = append(details, contentDiffers)
	}
	if a.Xattrs != b.Xattrs {
		details = append(details, "different ACLs, capabilities or extended attributes")
	}
	return strings.Join(details, "; ")
}
