package ansiblerun

import (
	"strings"
	"testing"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/format/crontab"
)

type args = map[string]any

const (
	rootCrontab = crontab.UserDir + "/root"
	aKey        = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR ann"
)

// deriveEdits derives a role from tasks of one module that turn a file from one content into another. Without a final content, it does not exist.
func deriveEdits(t *testing.T, module, path, from, to string, tasks ...args) *deriver {
	t.Helper()
	files := map[string]hostscan.Entry{}
	if to != "" {
		files[path] = aFile
	}
	r := &recording{Contents: map[string][]byte{path: []byte(to)}, State: hostscan.State{Files: files}}
	for _, a := range tasks {
		r.Steps = append(r.Steps, &step{task: task{Module: module, Args: a}, outcome: outcome{Changed: from != to}, Named: []string{path}, Files: files, Original: []byte(from)})
	}
	return mustDerive(t, r)
}

// expectRole checks the texts in a role, of which those with "!" must be missing, and whether something is not converted.
func expectRole(t *testing.T, d *deriver, refused bool, texts ...string) {
	t.Helper()
	role := strings.Join(strings.Fields(string(d.roles[0].YAML())), " ")
	for _, text := range texts {
		if text, missing := strings.CutPrefix(text, "!"); strings.Contains(role, text) == missing {
			t.Errorf("%q, expected: %v, in %s", text, !missing, role)
		}
	}
	if (len(d.notConverted) > 0) != refused {
		t.Errorf("not converted: %+v\n%s", d.notConverted, role)
	}
}

func TestAWholeFileIsNotEquivalentToAnEdit(t *testing.T) {
	for _, c := range []struct {
		module string
		args   args
	}{
		{"replace", args{"regexp": "a", "replace": "b"}},
		{"lineinfile", args{"regexp": "(a)", "line": `\1b`, "backrefs": true}},
		{"blockinfile", args{"state": "absent"}},
		{"ini_file", args{"option": "a", "value": "b", "exclusive": true}},
		{"shell", args{"cmd": "echo b | tee -a /etc/a >>/etc/fstab"}},
		{"command", args{"cmd": "sed -E -i.bak s/a/b/ /etc/a /etc/fstab"}},
	} {
		expectRole(t, deriveEdits(t, c.module, "/etc/a", "a\n", "b\n", c.args), true, "type: file")
		expectRole(t, deriveEdits(t, c.module, fstab, "a\n", "b\n", c.args), true, "!type: file")
	}
	expectRole(t, deriveEdits(t, "copy", fstab, "a\n", "b\n", nil), false, "type: file")
	expectRole(t, deriveEdits(t, "shell", "/etc/a", "a\n", "b\n", args{"cmd": "sed s/a/b/ /etc/b >/etc/a"}), false, "type: file")
	expectRole(t, deriveEdits(t, "authorized_key", "/etc/authorized_keys", "", aKey+"\n", args{"key": aKey, "exclusive": true}), false, "type: file")
}

func TestARemovalCountsWithoutItsFile(t *testing.T) {
	expectRole(t, deriveEdits(t, "authorized_key", "/etc/authorized_keys", "", "", args{"user": "ann", "key": aKey, "state": "absent"}), false, "type: ssh_key", "state: absent")
	expectRole(t, deriveEdits(t, "lineinfile", "/etc/a", "", "", args{"regexp": "^a", "line": "b", "state": "absent"}), false, "match: ^a, state: absent", "!line: b")
	expectRole(t, deriveEdits(t, "blockinfile", "/etc/a", "", "", args{"state": "absent"}), true)
}

func TestEditsKeepTheirPlace(t *testing.T) {
	line := args{"line": "b", "insertbefore": "^Match"}
	expectRole(t, deriveEdits(t, "lineinfile", "/etc/a", "a\nMatch\n", "a\nb\nMatch\n", line), false, "before: ^Match")
	expectRole(t, deriveEdits(t, "lineinfile", "/etc/a", "b\nMatch\n", "b\nMatch\n", line), false, "before: ^Match")
	expectRole(t, deriveEdits(t, "lineinfile", "/etc/a", "a\n", "a\nb\n", line), false, "type: line", "!before")
	expectRole(t, deriveEdits(t, "lineinfile", "/etc/a", "Match 1\nMatch 2\n", "Match 1\nb\nMatch 2\n", line), true)
	expectRole(t, deriveEdits(t, "blockinfile", "/etc/a", "a\nz\n", "a\n# BEGIN\nb\nc\n# END\nz\n", args{"marker": "# {mark}", "insertafter": "^a"}), false, "after: ^a", "before: ^# END$")
	expectRole(t, deriveEdits(t, "sysctl", "/etc/sysctl.conf", "x.y = 1\n", "x.y=1\na.b=2\n", args{"name": "a.b", "value": "2"}), false, "value: 2", "!x.y")
	expectRole(t, deriveEdits(t, "ini_file", "/etc/a", "", "[s]\na = True\nb = 1\n", args{"section": "s", "option": "a", "value": true}, args{"section": "s", "option": "b", "value": 1.0}),
		false, `key: a, value: "True"`, "key: b, value: 1", "!type: file")
}

func TestACrontabIsNeverOwned(t *testing.T) {
	const job, other = "#Ansible: a\n@daily run\n", "@daily other\n"
	a, variable := args{"name": "a"}, args{"name": "MAILTO", "env": true}
	crontab := func(from, to string, tasks ...args) *deriver {
		return deriveEdits(t, "cron", rootCrontab, from, to, tasks...)
	}
	expectRole(t, crontab("", "MAILTO=x\n"+job, variable, a), false, "/etc/cron.d/root-a content: | MAILTO=x @daily root run")
	expectRole(t, crontab(other, "MAILTO=x\n"+other+job, variable, a), true, "MAILTO=x @daily root run", "!@daily other")
	expectRole(t, crontab("#Ansible: a\n@hourly old\n", job, a), false, "@hourly old", "command: run")
	expectRole(t, crontab(job, "#Ansible: a\n#@daily run\n", a), false, "name: root-a, state: absent", "'@daily run'")
	expectRole(t, crontab(job+other, other, args{"name": "a", "state": "absent"}), false, "name: root-a, state: absent", "'@daily run'", "!@daily other")
	expectRole(t, crontab(other, other, args{"name": "a", "state": "absent"}), true, "!type:")
	const long = "dump the database of the shop "
	expectRole(t, crontab("", "#Ansible: "+long+"1\n@daily one\n#Ansible: "+long+"2\n@daily two\n", args{"name": long + "1"}, args{"name": long + "2"}), false, "command: one", "command: two")
}

func TestTheEntriesOfARespelledFileAreCompared(t *testing.T) {
	cron := deriveEdits(t, "cron", rootCrontab, "", "@daily other\n#Ansible: a\n@daily run\n", args{"name": "a"})
	mount := deriveEdits(t, "mount", fstab, "", "x /y auto ro\ntmpfs /a tmpfs defaults 0 0\n", args{"path": "/a", "src": "tmpfs", "fstype": "tmpfs", "state": "mounted"})
	ini := deriveEdits(t, "ini_file", "/etc/a", "", "[s]\na = 1\nb = 2\n", args{"section": "s", "option": "a", "value": "1"})
	for _, c := range []struct {
		d             *deriver
		path, content string
		differences   int
	}{
		{cron, rootCrontab, "@daily other\n", 0}, {cron, rootCrontab, "", 1}, {cron, rootCrontab, "@daily other\n@daily run\n", 1},
		{mount, fstab, "tmpfs\t/a\ttmpfs\tdefaults\nx /y auto ro\n", 0}, {mount, fstab, "tmpfs /a tmpfs defaults 0 0\n", 1},
		{ini, "/etc/a", "[s]\n;a=0\nb = 2\na=1\n", 0}, {ini, "/etc/a", "[s]\nb = 2\n[t]\na = 1\n", 1},
	} {
		second := &recording{Contents: map[string][]byte{c.path: []byte(c.content)},
			State: hostscan.State{Files: map[string]hostscan.Entry{c.path: {Kind: hostscan.Regular, Mode: "0644", Digest: "b"}}}}
		if got := c.d.compare(second, nil).differences; len(got) != c.differences {
			t.Errorf("%q: %+v", c.content, got)
		}
	}
}

func TestFirewallRolesHaveOnlyThePlaybooksRules(t *testing.T) {
	firewall := func(state string, tasks ...args) *deriver {
		r := &recording{Firewall: []ufwRule{{"ssh", [][2]string{{"port", "22"}}}, {"other", [][2]string{{"port", "81"}}}, {"default", [][2]string{{"policy", "deny"}, {"state", state}}}}}
		for _, a := range tasks {
			r.Steps = append(r.Steps, &step{task: task{Module: "ufw", Args: a}})
		}
		return mustDerive(t, r)
	}
	ssh := args{"rule": "allow", "port": "22"}
	expectRole(t, firewall("present", ssh, args{"rule": "allow", "port": "23", "delete": true}), false, "port: 22", "port: 23, state: absent", "!81")
	profile := args{"rule": "allow", "name": "App"}
	expectRole(t, firewall("present", ssh, profile), false, "port: 22", "port: 81")
	expectRole(t, firewall("present", profile), true, "ssh, other")
	expectRole(t, firewall("absent", ssh), true, "!type:")
	expectRole(t, firewall("absent", args{"state": "disabled"}), false, "state: absent")
}

func FuzzEntries(f *testing.F) {
	f.Add("A=1\n#Ansible: a\n@daily b\n[s]\n = \n")
	f.Fuzz(func(t *testing.T, content string) {
		for _, path := range []string{fstab, rootCrontab, "/etc/a"} {
			if plain, commented := meaning(path, content+"\n"), meaning(path, "# a = b\n"+content+"\n"); strings.Join(plain, "\n") != strings.Join(commented, "\n") {
				t.Errorf("%s: a comment turns %q into %q", path, plain, commented)
			}
		}
	})
}

func TestAHandlerWithoutATriggerIsReported(t *testing.T) {
	restart := task{Name: "restart", Module: "service", Handler: "h", Args: args{"name": "app", "state": "restarted"}}
	notifying := func(module, path, content string, a args) *deriver {
		files := map[string]hostscan.Entry{path: aFile}
		return mustDerive(t, &recording{Steps: []*step{{task: task{Module: module, Args: a, Notifies: []task{restart}}, Named: []string{path}}},
			Contents: map[string][]byte{path: []byte(content)}, UnitNames: map[string]string{"app": "app.service"},
			State: hostscan.State{Files: files, Facts: active("app.service")}})
	}
	expectRole(t, notifying("mount", fstab, "tmpfs /a tmpfs defaults 0 0\n", args{"path": "/a", "src": "tmpfs", "fstype": "tmpfs", "state": "mounted"}), true, "cannot trigger")
	expectRole(t, notifying("cron", rootCrontab, "#Ansible: a\n@daily run\n", args{"name": "a"}), false, "- cron_job:root-a")
}
