package hosts

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// blocks matches the code blocks of a page that are commands: sh for the author's machine, console for the host.
var blocks = regexp.MustCompile("(?s)```(sh|console)\n(.*?)```")

// The commands in docs/plugins/guide.md lead from an empty folder to a host with a new type.
func TestGuideToANewType(t *testing.T) {
	realhost.OneRelease(t)
	page, err := os.ReadFile(filepath.Join(repository(), "docs/plugins/guide.md"))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	author, admin := "set -eu\n", ""
	for _, block := range blocks.FindAllStringSubmatch(string(page), -1) {
		if block[1] == "sh" {
			author += block[2]
		} else {
			admin += block[2]
		}
	}
	weights := filepath.Join(repository(), "tools/tests/hosts", "testdata/x_weight")
	author += ". '" + weights + "/author.sh'\n"
	goCache, err := exec.Command("go", "env", "GOCACHE").Output() // only gyrum's cache starts empty
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("sh", "-c", author)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "PATH="+filepath.Join(repository(), "bin")+":"+os.Getenv("PATH"), "XDG_CACHE_HOME="+t.TempDir(), "GOWORK=off", "GOFLAGS=",
		"GOCACHE="+strings.TrimSpace(string(goCache)))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("the guide's commands: %v\n%s", err, out)
	}
	t.Parallel() // only now: gyrum plugin test has time limits, and the other tests' hosts would take its CPU
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	m := &managed{t: t}
	recipe := realhost.WithArchive()
	recipe.Archive = append(recipe.Archive, "apache2-utils")
	base, err := recipe.Build(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	recipe.Installed = []string{"openssh-server", "sudo"}
	m.Host = realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "web-1", Fanotify: true, Binds: []realhost.Bind{
		{Outside: dir, Inside: "/c", Writable: true}, {Outside: program, Inside: "/opt/gyrum"}, {Outside: base, Inside: "/base"}, ownCache(t),
		{Outside: weights, Inside: "/weights"},
	}})
	check, apply, ok := strings.Cut(strings.ReplaceAll(admin, "# gyrum", "/opt/gyrum/gyrum"), "\n")
	if !ok || !strings.Contains(check, " check ") || !strings.Contains(apply, " apply ") {
		t.Fatalf("the guide's commands for the host: %q", admin)
	}
	const file = "/usr/share/base-files/motd"
	if out := m.Shell("cd /c && " + check + " || test $? = 2"); !strings.Contains(out, "x_diversion  "+file) || !strings.Contains(out, "--add") {
		t.Errorf("check: %s", out)
	}
	m.Shell("cd /c && " + strings.TrimSpace(apply) + " --auto-confirm && " + check)
	if got := m.Shell("dpkg-divert --truename " + file); got != file+".distrib" {
		t.Errorf("after the apply, dpkg installs the file as %s", got)
	}
	m.Shell("cd /c && gyrum undo last --auto-confirm")
	if got := m.Shell("dpkg-divert --truename " + file); got != file {
		t.Errorf("after the undo, dpkg installs the file as %s", got)
	}
	m.Shell("dpkg-divert --local --rename --add /etc/issue")
	m.exits(2, m.Try("cd /c && gyrum rehearse --compare --base /base -o json"), `"x_diversion:/etc/issue"`, "adopt")

	// Over SSH, the type also finds its instances on a host that declares none.
	m.Shell(sshSetup)
	m.Shell(`cp -r /c /home/op/c; printf 'name: web-1\nssh: nopw@localhost\nroles: []\n' >/home/op/c/hosts/web-1.yaml; chown -R op /home/op/c`)
	m.operator(0, "cd ~/c; gyrum ssh rehearse web-1 -- dpkg-divert --local --no-rename --add /etc/motd", "+ x_diversion /etc/motd")
	m.operator(0, "cd ~/c; gyrum ssh adopt web-1 x_diversion:/etc/issue && grep -r x_diversion host-roles", "file: /etc/issue}")

	if got := m.Shell("cd /c && gyrum adopt x_diversion:/etc/issue 2>&1 && grep -r x_diversion host-roles"); !strings.Contains(got, "{type: x_diversion, file: /etc/issue}") {
		t.Errorf("adopt wrote %s", got)
	}
	setAPassword(m, string(page))
	restartADaemonWithASocket(m)
}

// setAPassword applies the guide's resources for x_login, and a second account.
func setAPassword(m *managed, page string) {
	_, resources, _ := strings.Cut(page, "```yaml\n")
	resources, _, _ = strings.Cut(resources, "```")
	m.Write("/c/host-roles/banner.yaml", "role: banner\nversion: 2\nresources:\n"+resources+
		`  - {type: x_login, name: blog, password: {secret_ref: "file:/root/blog"}}`)
	m.Shell("umask 077; echo other >/root/blog; touch /root/shop")

	for _, password := range []string{"sesame", ` open\t$sesame "%s" `} {
		m.Shell("printf '%s\n' '" + password + "' >/root/shop")
		out := m.Shell("cd /c; gyrum apply --auto-confirm 2>&1; gyrum check")
		if strings.Contains(out, "sesame") {
			m.t.Errorf("the password is printed: %s", out)
		}
		m.Shell("htpasswd -vi /etc/htpasswd shop </root/shop; htpasswd -vb /etc/htpasswd blog other")
	}

	// This program works in a shell, but opens its file for writing.
	m.Shell(`printf '#!/bin/sh\n: >>/etc/htpasswd\n' >/usr/bin/htpasswd; htpasswd`)
	m.exits(1, m.Try("cd /c; gyrum check -o json"), "a query cannot open a file for writing or use the network")
}

// restartADaemonWithASocket applies the type in testdata/x_weight, whose daemon forgets its state.
func restartADaemonWithASocket(m *managed) {
	m.Shell(`cp /weights/weights.pl /usr/local/bin/weights; cp /weights/weights.yaml /c/host-roles/
		printf 'name: web-1\nroles: [weights]\n' >/c/hosts/web-1.yaml
		sed -i 's/^roles: \[/&weights, /' /c/catalog.yaml`)
	const apply = "cd /c && gyrum apply --host web-1 --auto-confirm"
	m.Shell(apply)

	m.Shell("sed -i 's/first/second/; s/weight: 5/weight: 6/' /c/host-roles/weights.yaml")
	if out := m.Shell(apply); strings.Contains(out, "pass 2") {
		m.t.Errorf("one pass was not enough: %s", out)
	}
	got := m.Shell("perl /usr/local/bin/weights show changed; perl /usr/local/bin/weights show kept")
	if want := `{"ratio":0.5,"weight":6}` + "\n" + `{"ratio":0.5,"weight":7}`; got != want {
		m.t.Errorf("after the restart, the daemon has %s", got)
	}

	m.Shell("sed -i 's/weight: 6/weight: 999/' /c/host-roles/weights.yaml")
	m.exits(2, m.Try(apply), "still not as declared", "a weight must be between 0 and 256")
	if out := m.Shell("cd /c && gyrum plugin inspect x_weight"); strings.Contains(out, "cannot change the host") {
		m.t.Errorf("inspect promises too much: %s", out)
	}
}
