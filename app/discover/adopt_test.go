package discover

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"gyrum.ai/app/discover/role"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
)

// machine is a small Debian with nginx and a service of its own. Its files count as root's, whoever runs the test.
func machine(t *testing.T, changes map[string]string) Host {
	t.Helper()
	actual := ownerOf
	ownerOf = func(os.FileInfo) (uid, gid uint32) { return 0, 0 }
	t.Cleanup(func() { ownerOf = actual })
	sum := func(text string) string { return fmt.Sprintf("%x", md5.Sum([]byte(text))) }
	files := map[string]string{
		"/var/lib/dpkg/status": `Package: base-files
Essential: yes
Status: install ok installed
Description: Debian base system

Package: nginx
Status: install ok installed
Priority: optional
Depends: nginx-common (>= 1), libpcre
Description: small, powerful, scalable web/proxy server
 A longer text.

Package: nginx-common
Source: nginx (1.22)
Status: install ok installed
Priority: optional
Conffiles:
 /etc/nginx/nginx.conf ` + sum("shipped\n") + `
 /etc/nginx/mime.types ` + sum("types\n") + `
 /etc/nginx/gone.conf ` + sum("x\n") + `
Description: small, powerful, scalable web/proxy server - common files

Package: libpcre
Status: install ok installed
Priority: optional
Description: a library

Package: tree
Status: install ok installed
Priority: optional
Description: displays an indented directory tree, in color

Package: removed
Status: deinstall ok config-files
Description: not there any more
`,
		"/var/lib/apt/extended_states":             "Package: nginx-common\nAuto-Installed: 1\n",
		"/var/lib/dpkg/info/nginx.list":            "/.\n",
		"/var/lib/dpkg/info/nginx-common.list":     "/etc\n/etc/nginx\n/etc/nginx/nginx.conf\n/etc/nginx/gone.conf\n/etc/nginx/mime.types\n/etc/nginx/sites-enabled\n/usr/lib/systemd/system/nginx.service\n",
		"/var/lib/dpkg/info/nginx-common.postinst": "  ln -s /etc/nginx/sites-available/default /etc/nginx/sites-enabled/default\n  touch /etc/nginx/made-by-script\n",
		"/var/lib/dpkg/info/nginx-common.md5sums":  sum("x\n") + "  usr/share/nginx/made-by-script\n",
		"/etc/passwd":                             "root:x:0:0::/root:/bin/bash\ndeploy:x:1000:1000::/home/deploy:/bin/bash\nleft:x:150:150::/:/bin/false\n",
		"/etc/group":                              "root:x:0:\ndeploy:x:1000:\nadm:x:4:deploy\nleft:x:150:\n",
		"/etc/nginx/nginx.conf":                   "include sites-enabled/*;\n",
		"/etc/nginx/mime.types":                   "types\n",
		"/etc/nginx/made-by-script":               "x\n",
		"/etc/nginx/sites-enabled/www":            strings.Repeat("server {}\n", 5),
		"/home/deploy/.ssh/authorized_keys":       "ssh-ed25519 AAAA deploy\n",
		"/etc/machine-id":                         "1\n",
		"/etc/ssh/ssh_host_ed25519_key":           "key\n",
		"/etc/systemd/system/app.service":         "[Unit]\nDescription=answers the site\n[Service]\nUser=deploy\nEnvironmentFile=/etc/default/app\nExecStart=/usr/local/bin/app --fast\n",
		"/etc/default/app":                        "PORT=80\nAPI_TOKEN=abcdefabcdef\n",
		"/usr/local/bin/app":                      "#!/bin/sh\n",
		"/etc/nginx/nginx.conf.dpkg-old":          "old\n",
		"/etc/systemd/system/x.wants/app.service": "stands for a link\n",
		"/var/lib/systemd/deb-systemd-helper-enabled/multi-user.target.wants/nginx.service": "",
	}
	delete(files, "/etc/systemd/system/x.wants/app.service")
	for name, text := range changes {
		files[name] = text
	}
	h := Host{Root: t.TempDir()}
	for name, text := range files {
		mode := os.FileMode(0o644)
		if strings.HasPrefix(name, "/usr/local/bin") {
			mode = 0o755
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(h.path(name)), 0o755), os.WriteFile(h.path(name), []byte(text), mode)); err != nil {
			t.Fatal(err)
		}
	}
	h.Run = func(_ context.Context, argv ...string) (string, error) {
		if argv[1] != "show" {
			return "", nil
		}
		return `Id=nginx.service
LoadState=loaded
ActiveState=active
UnitFileState=enabled
FragmentPath=/lib/systemd/system/nginx.service
CanReload=yes

Id=app.service
LoadState=loaded
ActiveState=active
UnitFileState=disabled
FragmentPath=/etc/systemd/system/app.service
EnvironmentFiles=/etc/default/app (ignore_errors=no)
CanReload=no`, nil
	}
	return h
}

// proposed returns the manifests for a host, without the lines that all have.
func proposed(t *testing.T, h Host, known Declared) (string, []*Role) {
	t.Helper()
	m, err := Read(t.Context(), h)
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	roles := adoptAll(t, m, known).Roles
	for _, r := range roles {
		b.WriteString(strings.Replace(string(r.YAML()), "\nversion: 1", "", 1))
	}
	return b.String(), roles
}

func TestPropose(t *testing.T) {
	got, roles := proposed(t, machine(t, nil), Declared{})
	want, err := os.ReadFile("testdata/proposed.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("the manifests are\n%s", got)
	}
	if secret := string(roles[0].Secrets["/etc/gyrum/secrets/app-api-token"]); secret != "abcdefabcdef" {
		t.Errorf("the secret is %q", secret)
	}
	if file := string(roles[1].Files["www"]); file != strings.Repeat("server {}\n", 5) {
		t.Errorf("the file is %q", file)
	}
}

func TestWhatNoManifestCanDeclare(t *testing.T) {
	h := machine(t, map[string]string{"/etc/nginx/caf\xe9.conf": strings.Repeat("x\n", 9), "/etc/nginx/\xe9.conf": "password=abcdefabcdef12\n"})
	accounts := filepath.Join(h.Root, "etc/passwd")
	text, _ := os.ReadFile(accounts)
	if err := os.WriteFile(accounts, append(text, "Bob:x:1001:1001::/home/Bob:/bin/bash\n"...), 0o644); err != nil {
		t.Fatal(err)
	}
	got, roles := proposed(t, h, Declared{})
	if want, _ := os.ReadFile("testdata/proposed.yaml"); got != string(want) {
		t.Errorf("the manifests are\n%s", got)
	}
	var notes []string
	for _, r := range roles {
		for _, o := range r.Omitted {
			notes = append(notes, o.What+" is "+string(o.Reason))
		}
		for name := range r.Files {
			if !utf8.ValidString(name) {
				t.Errorf("the content of %q stays", name)
			}
		}
		for name := range r.Secrets {
			if !utf8.ValidString(name) {
				t.Errorf("the secret %q stays", name)
			}
		}
	}
	for _, id := range []string{"/etc/nginx/caf?.conf", "user:Bob"} {
		if all := strings.Join(notes, "\n"); !strings.Contains(all, id+" is unsupported") {
			t.Errorf("the notes do not name %s:\n%s", id, all)
		}
	}
}

func TestWhatIsDeclaredIsNotProposedAgain(t *testing.T) {
	h := machine(t, nil)
	_, roles := proposed(t, h, Declared{})
	ids, paths := map[string]bool{}, []string{}
	for _, r := range roles {
		for _, x := range r.Resources {
			ids[x.ID()] = true
			paths = append(paths, x.Name())
		}
	}
	if again, _ := proposed(t, h, Declared{Has: func(id string) bool { return ids[id] }, Paths: paths}); again != "" {
		t.Errorf("proposed again:\n%s", again)
	}
}

func TestSecretsStayOutOfTheCatalog(t *testing.T) {
	for text, secret := range map[string]bool{
		"listen 80\n":                                                   false,
		"requirepass hunter2hunter2\n":                                  true,
		"password = \"correct horse\"\n":                                true,
		"db_password: s3cret\n":                                         true,
		"password_file = /etc/x\n":                                      false,
		"-----BEGIN PRIVATE KEY-----\n":                                 true,
		"token ${TOKEN}\n":                                              false,
		"# password: none\n":                                            false,
		"url = redis://:secret@host/1\n":                                true,
		"0 2 * * * root dump --all --password=hunter2hunter2 x\n":       true,
		"0 2 * * * root dump --password-file=/etc/x --pass-through a\n": false,
		"0 2 * * * root dump --password=$PASSWORD\n":                    false,
	} {
		_, roles := proposed(t, machine(t, map[string]string{"/etc/nginx/nginx.conf": text}), Declared{})
		if got := len(roles[1].Secrets) > 0; got != secret {
			t.Errorf("%q counts as a secret: %v, want %v", text, got, secret)
		}
	}
	h := machine(t, map[string]string{"/etc/nginx/nginx.conf": "licence 4f9c2a7be01d4c55\n"})
	if err := os.Chmod(h.path("/etc/nginx"), 0o750); err != nil {
		t.Fatal(err)
	}
	if _, roles := proposed(t, h, Declared{}); len(roles[1].Secrets) == 0 {
		t.Error("a file that not everybody can reach counts as public")
	}
	if err := os.WriteFile(h.path("/etc/nginx/nginx.conf"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, roles := proposed(t, h, Declared{})
	for name, value := range roles[1].Secrets {
		if len(value) == 0 {
			t.Errorf("an empty file counts as the secret %s", name)
		}
	}
}

func TestWriteKeepsManifests(t *testing.T) {
	dir := t.TempDir()
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	r := &Role{Name: "a", Resources: []Resource{NewResource("package", "name", "tree")}}
	if err := Write(root, r); err != nil {
		t.Fatal(err)
	}
	if err := Write(root, r); !errors.Is(err, role.ErrExists) {
		t.Errorf("a second time: %v", err)
	}
	if err := errors.Join(role.AddRoles(root, "web", []string{"a"}), role.AddRoles(root, "web", []string{"a", "b"})); err != nil {
		t.Fatal(err)
	}
	if raw, err := root.ReadFile("hosts/web.yaml"); err != nil || string(raw) != "name: web\nroles: [a, b]\n" {
		t.Errorf("the record is %q, %v", raw, err)
	}
}

func TestARecordWithoutRolesGetsTheField(t *testing.T) {
	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	err = errors.Join(root.MkdirAll("hosts", 0o755), root.WriteFile("hosts/ctl.yaml", []byte("name: ctl\n"), 0o644),
		root.WriteFile("catalog.yaml", []byte("format: 1\n"), 0o644), role.AddRoles(root, "ctl", []string{"a"}))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"hosts/ctl.yaml": "name: ctl\nroles: [a]\n", "catalog.yaml": "format: 1\n"} {
		raw, err := root.ReadFile(name)
		if err != nil || string(raw) != want {
			t.Errorf("%s is %q, %v", name, raw, err)
		}
	}
}

func TestStoreSecrets(t *testing.T) {
	h := Host{Root: t.TempDir()}
	r := &Role{Name: "a"}
	r.secret("key", []byte("one"))
	for range 2 {
		if err := StoreSecrets(h, r); err != nil {
			t.Fatal(err)
		}
	}
	if info, err := os.Stat(h.path("/etc/gyrum/secrets/a-key")); err != nil || info.Mode() != 0o400 {
		t.Errorf("the file of the secret: %v, %v", info, err)
	}
	other := &Role{Name: "a"}
	other.secret("key", []byte("two"))
	if err := StoreSecrets(h, other); err == nil || strings.Contains(err.Error(), "two") {
		t.Errorf("another value: %v", err)
	}
}

func TestTake(t *testing.T) {
	m, err := Read(t.Context(), machine(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	const changed = " file:/etc/nginx/gone.conf file:/etc/nginx/nginx.conf file:/etc/nginx/sites-enabled/www symlink:/etc/nginx/sites-enabled/default"
	for _, test := range []struct {
		ids  []string
		role string
		want string // the roles with their resources
	}{
		{[]string{"package:nginx", "systemd_unit:nginx", "file:/etc/nginx/mime.types"}, "", "nginx: package:nginx file:/etc/nginx/mime.types" + changed + " systemd_unit:nginx.service"},
		{[]string{"package:nginx", "user:deploy"}, "web", "web: package:nginx user:deploy" + changed},
		{[]string{"package:nginx", "user:deploy"}, "", "nginx: package:nginx" + changed + ", users: user:deploy"},
		{[]string{"systemd_unit:app.service"}, "", "app: file:/etc/systemd/system/app.service systemd_unit:app.service"},
		{[]string{"systemd_unit:app.service", "file:/etc/systemd/system/app.service"}, "r",
			"r: file:/etc/systemd/system/app.service systemd_unit:app.service"},
		{[]string{"file:/etc/systemd/system/app.service", "systemd_unit:app.service"}, "r",
			"r: file:/etc/systemd/system/app.service systemd_unit:app.service"},
		{[]string{"file:/etc/nginx/mime.types", "file:/etc/nginx/mime.types"}, "r", "r: file:/etc/nginx/mime.types"},
		{[]string{"directory:/etc/nginx"}, "", "nginx: directory:/etc/nginx"},
	} {
		roles, err := adoptSome(t, m, test.ids, test.role, Declared{})
		if err != nil {
			t.Errorf("%q: %v", test.ids, err)
			continue
		}
		var got []string
		for _, r := range roles {
			words := []string{r.Name + ":"}
			for _, x := range r.Resources {
				words = append(words, x.ID())
			}
			got = append(got, strings.Join(words, " "))
		}
		if text := strings.Join(got, ", "); text != test.want {
			t.Errorf("%q: %s, want %s", test.ids, text, test.want)
		}
	}
	for _, id := range []string{"nginx", "package:nosuch", "file:/nosuch", "command:x", "systemd_unit:nosuch", "user:nosuch", "directory:/etc/passwd", ""} {
		if _, err := adoptSome(t, m, []string{id}, "", Declared{}); err == nil {
			t.Errorf("%q was taken", id)
		}
	}
	if _, err := adoptSome(t, m, []string{"package:nginx"}, "No Role", Declared{}); err == nil {
		t.Error("a wrong name of a role was taken")
	}
}

func TestExtend(t *testing.T) {
	r := &Role{Name: "a", Resources: []Resource{NewResource("package", "name", "tree")}}
	const item = "{type: package, name: tree}\n"
	for manifest, want := range map[string]string{
		"role: a\nversion: 3 # three\nresources:\n  - {type: package, name: b} # b\n": "role: a\nversion: 4 # three\nresources:\n  - {type: package, name: b} # b\n  - " + item,
		"role: a\nversion: 1\nresources:\n- type: package\n  name: b":                 "role: a\nversion: 2\nresources:\n- type: package\n  name: b\n- " + strings.TrimSpace(item),
		"role: a\nversion: 1\nresources: []\n":                                        "role: a\nversion: 2\nresources:\n  - " + item,
		"resources:\n  - {type: package, name: b}\nrole: a\nversion: 1\n":             "resources:\n  - {type: package, name: b}\n  - " + item + "role: a\nversion: 2\n",
		"role: a\nresources: [{type: package, name: b}]\n":                            "role: a\nresources: [{type: package, name: b}, {type: package, name: tree}]\n",
		"\ufeffversion: 1\r\nresources: [] # none\r\n":                                "\ufeffversion: 2\r\nresources: # none\r\n  - {type: package, name: tree}\r\n",
		`{"version": 1, "resources": []}`:                                             `{"version": 2, "resources": [{"type": "package", "name": "tree"}]}`,
		"role: a\n":                                                                   "",
		"":                                                                            "",
		"a: [":                                                                        "",
	} {
		got, err := document.Update([]byte(manifest), r.extend)
		if string(got) != want || (err == nil) != (want != "") {
			t.Errorf("%q becomes %q, %v", manifest, got, err)
		}
	}
}

func TestExtendChangesNeighboursTogether(t *testing.T) {
	file := NewResource("file", "path", "/a")
	file.Comment = "why"
	file.Set("content", "one\ntwo\n")
	text := NewResource("file", "path", "/b")
	text.Set("source", "b")
	r := &Role{
		Resources: []Resource{{Comment: "left out"}, file},
		inputs:    []input{{drift.Resource{ID: "systemd_unit:a.service"}, "restart_on", "file:/a"}},
		revealed:  []revealed{{resource: text}},
	}
	const manifest = "resources:\n- type: file\n  content: {secret_ref: \"file:/s\"} # b\n  path: /b\n\n# unit\n- type: systemd_unit # a\n  name: a.service\n"
	const want = "resources:\n- type: file\n  source: b # b\n  path: /b\n# left out\n# why\n- type: file\n  path: /a\n  content: |\n    one\n    two\n" +
		"\n# unit\n- type: systemd_unit # a\n  restart_on: [\"file:/a\"]\n  name: a.service\n"
	got, err := document.Update([]byte(manifest), r.extend)
	if string(got) != want {
		t.Errorf("%v:\n%s", err, got)
	}
}

func TestFilesThatPackagesMakeWhenTheyAreConfigured(t *testing.T) {
	log := `2026-01-02 10:00:00 configure pg:amd64 15 <none>
2026-01-02 10:00:00 status half-configured pg:amd64 15
2026-01-02 10:00:03 status installed pg:amd64 15
2026-01-02 10:00:04 status installed other:amd64 1
no line of the log
`
	h := machine(t, map[string]string{"/var/log/dpkg.log": log, "/etc/pg/made": "x\n", "/etc/pg/later": "x\n"})
	m := &Machine{host: h}
	m.readConfigured()
	for name, at := range map[string]string{"made": "10:00:02", "later": "10:00:03"} {
		when, err := time.ParseInLocation(time.DateTime, "2026-01-02 "+at, time.Local)
		if err = errors.Join(err, os.Chtimes(h.path("/etc/pg/"+name), when, when)); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(h.path("/etc/pg/" + name))
		if err != nil || m.madeByPackage(info) != (name == "made") {
			t.Errorf("%s: %v, made by a package: %v", name, err, m.madeByPackage(info))
		}
	}
}

// TestFilesOfWidelyUsedRoles has what Ansible roles for sshd, PostgreSQL and updates leave on a host.
func TestFilesOfWidelyUsedRoles(t *testing.T) {
	status := ""
	for _, p := range []string{
		"openssh-client\nSource: openssh\nPriority: standard", "openssh-server\nSource: openssh\nPriority: optional",
		"postgresql\nSource: postgresql-common\nPriority: optional", "unattended-upgrades\nPriority: optional", "docker-ce\nPriority: optional",
		"base-files\nEssential: yes\nConffiles:\n /etc/issue 1",
	} {
		status += "Package: " + p + "\nStatus: install ok installed\nDescription: x\n\n"
	}
	got, _ := proposed(t, machine(t, map[string]string{
		"/var/lib/dpkg/status":                   status,
		"/var/lib/apt/extended_states":           "",
		"/var/lib/dpkg/info/openssh-client.list": "/etc/ssh\n", "/var/lib/dpkg/info/openssh-server.list": "/etc/ssh\n",
		"/var/lib/dpkg/info/base-files.list": "/etc/profile.d\n",
		"/etc/ssh/sshd_config":               "Port 22\n", "/etc/postgresql/15/main/postgresql.conf": "port = 1\n",
		"/etc/apt/apt.conf.d/50unattended-upgrades": "a\n", "/etc/apt/apt.conf.d/docker-clean": "b\n", "/etc/profile.d/extra.sh": "c\n",
		"/var/lib/dpkg/info/docker-ce.postinst": "groupadd --system docker\n",
		"/etc/group":                            "root:x:0:\ndeploy:x:1000:\ndocker:x:999:deploy\nleft:x:150:\n",
	}), Declared{})
	for _, want := range []string{
		"role: openssh\n", "role: postgresql\n", "role: unattended-upgrades\n",
		"resources:\n  - {type: package, name: docker-ce}\n  - {type: user, name: deploy,", // it brings the group
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q", want)
		}
	}
	for _, wrong := range []string{"role: base-files", "role: postgresql-common", "docker-clean"} {
		if strings.Contains(got, wrong) {
			t.Errorf("%q is there", wrong)
		}
	}
	if openssh := got[strings.Index(got, "role: openssh"):]; !strings.Contains(openssh[:strings.Index(openssh[5:], "role: ")+5], "/etc/ssh/sshd_config") {
		t.Error("sshd_config is not in the role openssh")
	}
	if t.Failed() {
		t.Log(got)
	}
}

func TestAnAccountNamedKeepIsGivenByItsID(t *testing.T) {
	h := machine(t, map[string]string{"/etc/passwd": "root:x:0:0::/root:/bin/bash\nkeep:x:1001:1002::/:/bin/sh\n", "/etc/group": "root:x:0:\nkeep:x:1002:\n"})
	ownerOf = func(os.FileInfo) (uid, gid uint32) { return 1001, 1002 }
	if got, _ := proposed(t, h, Declared{}); !strings.Contains(got, `owner: "1001"`) || !strings.Contains(got, `group: "1002"`) || strings.Contains(got, "owner: keep") {
		t.Error(got)
	}
}
