package change_test

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// This file has the model of a catalog and of a host for TestAHostDependsOnItsCatalogAndNotOnItsHistory.

const (
	sharedFile   = "/etc/app/shared.conf"
	settingsFile = "/etc/app/app.ini"
	annsKeys     = "/home/ann/.ssh/authorized_keys"
	bobsKeys     = "/home/bob/.ssh/authorized_keys"
)

// entry is what an administrator adds to a role or deletes from it in one edit.
type entry struct {
	kind, name, role string
	// port stays when a site is renamed, so that the old one is in the way of the new one.
	port, version int
	hasTypo       bool
	// kept is what a manual edit has added to the entry's file, and the catalog has then taken
	// over.
	kept string
	// hasGroups is set for an account with the field groups.
	hasGroups bool
	// shape is one of shapes, for the kind "path".
	shape string
}

var (
	entryKinds = []string{
		"key", "site", "unit", "job", "guest", "line", "file", "link", "default", "setting", "account", "path",
	}
	// shapes has what one path can be. A link leads to linkTarget.
	shapes = []string{"directory", "link", "file", "parent"}
)

// linkTarget is a directory of the administrator. Its file is like that of a declared directory.
const linkTarget = "/srv/theme"

// ownFile returns the file of a site or a file entry, and its declared content.
func (e entry) ownFile() (file, content string) {
	value := fmt.Sprint(e.name, e.version)
	if e.kind == "file" {
		return "/etc/app/" + e.name + ".txt", value + e.kept
	}

	if e.hasTypo {
		value = changetest.Broken
	}
	content = fmt.Sprintf("listen %d;\nroot /srv/%s;\n%s;\n%s", e.port, e.name, value, e.kept)
	return changetest.Sites + "/" + e.name + ".conf", content
}

// declarePath is declare for the kind "path".
func (e entry) declarePath() (resources string, subjects []string) {
	at := "/srv/path-" + e.name
	page := at + "/page"
	switch e.shape {
	case "directory":
		return "- {type: directory, path: " + at + "}\n" + changetest.File(page, "page"), []string{at, page}
	case "link":
		return "- {type: symlink, path: " + at + ", target: " + linkTarget + "}\n", []string{at}
	case "parent":
		return "- {type: file, path: " + page + ", content: other, parents: true}\n", []string{at, page}
	}
	return changetest.File(at, "file"), []string{at}
}

// publicKey returns a valid SSH key that depends on its comment.
func publicKey(comment string) string {
	point := sha256.Sum256([]byte(comment))
	return "ssh-ed25519 " + base64.StdEncoding.EncodeToString(append([]byte("\x00\x00\x00\x0bssh-ed25519\x00\x00\x00\x20"), point[:]...)) + " " + comment
}

// declare returns the lines of the entry in a manifest, and the subjects of the facts that it brings about.
func (e entry) declare() (resources string, subjects []string) {
	value := fmt.Sprint(e.name, e.version)
	content := value
	if e.hasTypo {
		content = changetest.Broken + value
	}
	line := func(format string, args ...any) string { return "- {" + fmt.Sprintf(format, args...) + "}\n" }
	switch e.kind {
	case "site":
		dir := "/srv/" + e.name
		conf, text := e.ownFile()
		resources = line("type: directory, path: %s", dir) + changetest.File(dir+"/index.html", value)
		return resources + changetest.File(conf, text), []string{dir, dir + "/index.html", conf}
	case "file":
		file, text := e.ownFile()
		return changetest.File(file, text), []string{file}
	case "path":
		return e.declarePath()
	case "link":
		return line("type: symlink, path: /etc/app/%s.link, target: /srv/%s", e.name, value), []string{"/etc/app/" + e.name + ".link"}
	case "line":
		return line("type: line, path: %s, key: %s, line: %s=on", sharedFile, e.name, value), []string{sharedFile + " " + value}
	case "default":
		return line("type: line, path: %s, key: default-%s, line: %[2]s=%s, match: ^%[2]s=", sharedFile, e.name, value), []string{sharedFile + " " + e.name}
	case "setting":
		return line("type: setting, path: %s, format: ini, key: %s, value: %s", settingsFile, e.name, value), []string{settingsFile + " " + e.name}
	case "job":
		return line(`type: cron_job, name: %s, schedule: "@daily", command: /bin/echo %s`, e.name, value), []string{"/etc/cron.d/" + e.name}
	case "unit":
		file := "/etc/systemd/system/" + e.name + ".service"
		if e.port%2 == 1 { // the others are workers
			content += fmt.Sprint(" --port=", e.port)
		}
		return changetest.File(file, "[Service]\nExecStart=/usr/sbin/daemon "+content+"\n[Install]\nWantedBy=multi-user.target\n") +
			line("type: systemd_unit, name: %s.service, state: started, enabled: true", e.name), []string{file, e.name + ".service"}
	case "key":
		return line("type: ssh_key, user: ann, name: %s, key: %s", e.name, publicKey(value)), []string{annsKeys + " " + value}
	case "guest":
		return line("type: ssh_key, user: bob, name: %s, key: %s", e.name, publicKey(value)), []string{bobsKeys + " " + value}
	case "account":
		if e.hasGroups {
			resources = line("type: user, name: %s, shell: /bin/sh, groups: [sudo]", e.name)
			return resources, []string{"user:" + e.name, "sudo:" + e.name}
		}
		return line("type: user, name: %s, shell: /bin/sh", e.name), []string{"user:" + e.name}
	}
	return line(`type: command, id: "command:%s", run: fail, creates: /never`, e.name), nil
}

// hostFacts has the state of each subject: a path, a file with the key of one of its lines, a unit, or a user who may log in.
type hostFacts map[string]string

func factsOf(m *changetest.Machine) hostFacts {
	facts := hostFacts(m.FS.Dump(hosttest.StateDir, "/etc/passwd", "/etc/group", "/etc/shadow", sharedFile, settingsFile, annsKeys, bobsKeys))
	for _, file := range []string{sharedFile, settingsFile, annsKeys, bobsKeys} {
		for line := range strings.Lines(m.Content(file)) {
			key, _, _ := strings.Cut(strings.TrimSpace(line), "=")
			words := strings.Fields(key)
			facts[file+" "+words[len(words)-1]] += line
		}
	}
	for unit, state := range m.Units.State() {
		if state, _, _ = strings.Cut(state, "failed"); state != "" {
			facts[unit] = state
		}
	}
	for line := range strings.Lines(m.Content("/etc/passwd")) {
		name, _, _ := strings.Cut(line, ":")
		if shadow, _ := passwd.FindShadow(m.Content("/etc/shadow"), name); !shadow.Expired(time.Now()) {
			facts["user:"+name] = "may log in"
		}
	}
	groups, _ := passwd.ParseGroups(m.Content("/etc/group")) // the model writes a valid file
	for _, group := range groups {
		for _, name := range group.Members {
			if facts["user:"+name] != "" {
				facts[group.Name+":"+name] = "is a member"
			}
		}
	}
	return facts
}

// differences returns the sorted subjects that have other states on two hosts.
func differences(a, b hostFacts) (subjects []string) {
	for _, subject := range slices.Concat(slices.Collect(maps.Keys(a)), slices.Collect(maps.Keys(b))) {
		if a[subject] != b[subject] {
			subjects = append(subjects, subject)
		}
	}
	slices.Sort(subjects)
	return slices.Compact(subjects)
}

func isAccess(subject string) bool {
	isOfAccount := strings.HasPrefix(subject, "user:") || strings.HasPrefix(subject, "sudo:")
	return isOfAccount || strings.Contains(subject, "authorized_keys ")
}

// isNamedIn reports whether some output of gyrum names a subject. It knows a line or a key by the name of its entry.
func isNamedIn(output, subject string) bool {
	file, key, isPart := strings.Cut(subject, " ")
	name := strings.TrimRight(key, "0123456789")
	switch {
	case isPart && isAccess(subject):
		return strings.Contains(output, strings.Split(file, "/")[2]+"#"+name)
	case isPart:
		return strings.Contains(output, file+"#"+name) || strings.Contains(output, file+"#default-"+name)
	}
	return strings.Contains(strings.ReplaceAll(output, "user ", "user:"), strings.Replace(subject, "sudo:", "user:", 1))
}

// newServer returns a machine with a web server, on which ann is the only administrator.
func newServer(t testing.TB, store *plugin.Store, sudoers, annsOwnKeys string) *changetest.Machine {
	m := changetest.NewMachine(t, store, "web-1")
	for _, dir := range []string{"/srv", "/etc/cron.d", "/etc/sudoers.d", linkTarget} {
		m.FS.AddDir(dir, 0o755, 0, 0)
	}
	m.FS.AddFile(linkTarget+"/page", "page", 0o644)
	for _, program := range []string{"/bin/sh", "/bin/echo", "/usr/sbin/daemon", "/usr/sbin/cron"} {
		m.FS.AddFile(program, "", 0o755)
	}
	m.FS.AddFile("/etc/passwd", "root:x:0:0::/root:/bin/sh\nann:x:1000:1000::/home/ann:/bin/sh\nbob:x:1001:1001::/home/bob:/bin/sh\n", 0o644)
	m.FS.AddFile("/etc/group", "root:x:0:\nann:x:1000:\nbob:x:1001:\nsudo:x:27:\n", 0o644)
	m.FS.AddFile("/etc/shadow", "root:*:1::::::\nann:*:1::::::\nbob:*:1::::::\n", 0o600)
	m.FS.AddFile("/etc/sudoers", sudoers, 0o440)
	m.FS.AddFile(sharedFile, "red=default\nblue=default\ngreen=default\n", 0o644)
	m.FS.AddFile(settingsFile, "red=default\n", 0o644)
	for i, file := range []string{annsKeys, bobsKeys} {
		id := uint32(1000 + i)
		m.FS.AddDir(path.Dir(path.Dir(file)), 0o755, id, id)
		m.FS.AddDir(path.Dir(file), 0o700, id, id)
		m.FS.Add(file, fsys.Info{Kind: fsys.KindFile, Mode: 0o600, UID: id, GID: id}, "")
	}
	appendTo(m, annsKeys, annsOwnKeys)
	m.Units.Exits = func(unit string) bool {
		return strings.Contains(m.Content("/etc/systemd/system/"+unit), changetest.Broken)
	}
	m.Commands.Scripts = map[string]func([]string) (host.CommandOutcome, error){
		"fail": func([]string) (host.CommandOutcome, error) { return host.CommandOutcome{Exit: 1}, nil },
	}
	if err := m.InstallNginx(); err != nil {
		t.Fatal(err)
	}
	return m
}

// appendTo edits an existing file as a person would.
func appendTo(m *changetest.Machine, file, text string) {
	is, _ := files.Tree{FS: m.FS}.StatUnchecked(file)
	m.FS.Add(file, is.Info, m.Content(file)+text)
}

// writeCatalog writes the entries into two roles.
func writeCatalog(dir, settings string, restartsNginx bool, entries []entry) error {
	roles := map[string]string{
		"a": changetest.File(changetest.Sites+"/default.conf", "listen 80;\n"),
		"b": changetest.File(motd, "hello"),
	}
	for _, e := range entries {
		resources, _ := e.declare()
		roles[e.role] += resources
	}
	if restartsNginx {
		roles["a"] += "- {type: systemd_unit, name: nginx.service, state: started, restart_on: ['file:" + changetest.Sites + "/*.conf']}\n"
	}
	contents := map[string]string{"catalog.yaml": settings, "hosts/web-1.yaml": "name: web-1\nroles: [a, b]\n"}
	for role, resources := range roles {
		contents["host-roles/"+role+".yaml"] = "role: " + role + "\nversion: 1\nresources:\n" + resources
	}
	var err error
	for name, content := range contents {
		file := filepath.Join(dir, name)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(content), 0o644))
	}
	return err
}
