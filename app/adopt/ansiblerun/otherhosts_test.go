package ansiblerun

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/system/inventory"
)

// deriveScript derives a role from a rehearsed command that wrote one file. The content "" is a missing file.
func deriveScript(t *testing.T, script, path, from, to string) *deriver {
	t.Helper()
	files := map[string]hostscan.Entry{path: aFile}
	d, err := derive(&recording{Contents: map[string][]byte{path: []byte(to)}, State: hostscan.State{Files: files},
		Script: &scriptOutcome{earlier: map[string]string{path: from}},
		Steps:  []*step{{task: task{Module: scriptModule, Args: args{"cmd": script}}, Files: files}},
	}, Options{Path: "web", Taken: func(string) bool { return false }}, func(p string) hostscan.Entry {
		if p == path && from != "" {
			return hostscan.Entry{Kind: hostscan.Regular, Mode: "0644", Digest: "old"}
		}
		return emptyMachine(p)
	})
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestASavedCommandKeepsTheEntriesOfOthers(t *testing.T) {
	expectRole(t, deriveScript(t, "setup", "/etc/authorized_keys", "", aKey+"\n"), false, "type: line", "!content")
	expectRole(t, deriveScript(t, "setup", "/etc/hosts", "::1 mine\n", "::1 mine\n::2 db\n"), false, "type: line", "::2 db", "!mine", "!type: file")
	expectRole(t, deriveScript(t, "setup", "/etc/hosts", "::1 mine\n", "::2 db\n"), true, "!type:")
	expectRole(t, deriveScript(t, "setup", fstab, "", "//s/a /a cifs password=hunter22\n"), true, "!hunter22")
	expectRole(t, deriveScript(t, "setup", rootCrontab, "", "@daily run\n"), true, "!type:")
	expectRole(t, deriveScript(t, "setup", "/etc/a", "a\n", "a\nb\n"), true, "type: file", "the command edits")
	expectRole(t, deriveScript(t, "sed -i s/a/b/ \\\n '/etc/a'", "/etc/a", "a\n", "b\n"), true, "type: file")
	expectRole(t, deriveScript(t, "echo b >/etc/a\necho a1 >>/etc/ab", "/etc/a", "a\n", "b\n"), false, "type: file")
	expectRole(t, deriveScript(t, "echo a >/etc/a\necho b >>/etc/a", "/etc/a", "", "a\nb\n"), false, "type: file")
}

func TestAKnownHostIsSelectedByNameAndKeyType(t *testing.T) {
	key := strings.TrimSuffix(aKey, " ann")
	s := &step{task: task{Module: "known_hosts", Args: args{"name": "git.example", "key": "git.example " + key}}}
	edits := s.ownLines("other " + key + "\ngit.example " + key + "\n")
	if len(edits) != 1 || edits[0].line != "git.example "+key {
		t.Fatalf("%+v", edits)
	}
	for line, want := range map[string]bool{"git.example ssh-ed25519 AAAAold": true, "a,git.example,b ssh-ed25519 AAAAold": true, "other " + key: false,
		"git.example ssh-rsa AAAAold": false, "my-git.example " + key: false, "@revoked git.example " + key: false} {
		if edits[0].selects(line) != want {
			t.Errorf("%s: want %v", line, want)
		}
	}
}

func TestPermissionsThatNoTaskNamesAreKept(t *testing.T) {
	expectRole(t, deriveEdits(t, "copy", "/etc/a", "", "a\n", nil), false, "mode: keep", "owner: keep", "group: keep")
	expectRole(t, deriveEdits(t, "copy", "/etc/a", "", "a\n", args{"mode": "0644", "owner": "root"}), false, "!mode: keep", "!owner: keep", "group: keep")
	expectRole(t, deriveEdits(t, "file", "/etc/a", "a\n", "a\n", args{"mode": "0644"}), false, `mode: "0644", owner: keep, group: keep`)
	d := deriveEdits(t, "copy", "/etc/a", "", "password = hunter22\n", nil)
	if expectRole(t, d, false, "!mode: keep"); len(d.notCompared) != 1 {
		t.Errorf("want a note about the mode of a secret: %+v", d.notCompared)
	}
}

func TestAUserHasWhatItsTaskNames(t *testing.T) {
	user := func(a args) *deriver {
		a["name"] = "ann"
		created := inventory.Changes{Users: map[string]inventory.User{"ann": {}}}
		return mustDerive(t, &recording{Steps: []*step{{task: task{Module: "user", Args: a}, Changes: created}},
			State: hostscan.State{Facts: inventory.Facts{
				Groups:      map[string]inventory.Group{"adm": {Name: "adm", GID: 4}},
				Memberships: map[string]inventory.Membership{"ann#adm": {User: "ann", Group: "adm"}},
				Users:       map[string]inventory.User{"ann": {Name: "ann", UID: 1000, Group: "ann", Home: "/home/ann", Shell: "/bin/sh", Hash: "!"}},
			}}})
	}
	expectRole(t, user(args{"groups": "adm", "append": true}), false, "group: adm", "!home", "!shell", "!groups", "!locked")
	expectRole(t, user(args{"groups": "adm", "shell": "/bin/sh"}), false, "group: adm", "groups: []", "shell: /bin/sh")
	expectRole(t, user(args{"password_lock": true, "system": true}), false, "locked: true", "home: /home/ann", "shell: /bin/sh")
}

func TestACommandThatFindsItsPathsIsReported(t *testing.T) {
	for line, notes := range map[string]int{"rm -f /etc/old; touch /etc/b": 1, "chmod 600 /etc/b*": 1, "touch /etc/b": 0} {
		s := &step{task: task{Module: "shell", Args: args{"cmd": line}}, Files: map[string]hostscan.Entry{"/etc/b": {Kind: hostscan.Directory, Mode: "0755"}}}
		if d := deriveFile(t, "/etc/a", "a", nil, s); len(d.notCompared) != notes {
			t.Errorf("%s: %+v", line, d.notCompared)
		}
	}
}

func TestAnOlderJobInACronFileIsReported(t *testing.T) {
	d := deriveEdits(t, "cron", "/etc/cron.d/a", "", "#Ansible: a\n@daily root run\n", args{"name": "a", "cron_file": "a"})
	if !slices.Contains(d.notCompared, Finding{Subject: "/etc/cron.d/a", Detail: otherJobStays}) {
		t.Errorf("%+v", d.notCompared)
	}
}

func TestCredentialsWithoutANameStayHidden(t *testing.T) {
	for path, content := range map[string]string{"/etc/.pgpass": "db:5432:*:app:hunter22\n", "/etc/sasl_passwd": "[mail]:587 app:hunter22\n",
		"/etc/config.json": `{"auths":{"r":{"auth":"hunter22dXNlcg=="}}}` + "\n", "/etc/a.yml": "db:\n  password: |\n    hunter22\n"} {
		expectRole(t, deriveScript(t, "setup", path, "", content), false, "secret_ref", "!hunter22")
	}
}
