package packaging

import (
	"net/http"
	"net/http/cgi"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// guide is the page whose commands this test runs.
const guide = "docs/fleet-with-git.md"

// blocks matches the commands of the page: sh for the author's machine, console for a host.
var blocks = regexp.MustCompile("(?s)```(sh|console)\n(.*?)```")

// moreHosts repeats the guide's bootstrap for 49 further hosts.
const moreHosts = `cd catalog
for n in $(seq 2 50); do
  printf 'name: web-%s\nroles: [hello]\n' "$n" >"hosts/web-$n.yaml"
  gyrum bootstrap --cloud-init "web-$n" --catalog https://hosts:TOKEN@git.example.org/catalog.git \
    --repository http://packages.example.org/gyrum --key host-roles/host/files/gyrum.asc >"../web-$n.user-data"
done
gyrum lint
git add .
git commit -q -m "Fifty hosts"
git push -q https://git.example.org/catalog.git main
`

// editHello is the edit of a role that the guide leaves to its reader.
const editHello = `cd catalog
cat >host-roles/hello.yaml <<'END'
role: hello
version: 2
description: A first file on all hosts.
resources:
  - type: file
    path: /etc/motd
    content: |
      This host follows a catalog.
END
`

// fleet is a host that follows a catalog, and the author of that catalog.
type fleet struct {
	*realhost.Host
	t *testing.T
	// dir is the author's folder. It also has the git repository, and the apt repository in the folder apt.
	dir  string
	todo [][]string // the blocks of the guide that were not run yet
}

// TestGuideToAFleet takes a new machine from the user-data for cloud-init to a host that follows its catalog, and then removes the
// unit that did it. It runs all commands of the guide.
func TestGuideToAFleet(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	f := newFleet(t)
	f.author("cp ../host.yaml", "gyrum bootstrap --cloud-init web-1")
	f.cloudInit("web-1.user-data")
	f.Shell("test -e /etc/gyrum/install") // booting has not waited for it
	f.await("pgrep -x dpkg || test -e /usr/bin/gyrum")
	f.PowerCut() // while gyrum is installed
	f.PowerOn()
	f.await("test -e /var/lib/gyrum/bootstrap/apply.done")
	if r := f.Try(`at() { systemctl show -P "$1" "$2"; }
		test "$(at ActiveEnterTimestampMonotonic multi-user.target)" -le "$(at ExecMainStartTimestampMonotonic gyrum-bootstrap)"`); r.Code != 0 {
		t.Errorf("booting waited for the bootstrap: %s", r)
	}
	if said := f.console(); !strings.Contains(said, `"stage":"apply"`) || !strings.Contains(said, "in sync") {
		t.Errorf("after the bootstrap: %s", said)
	}
	f.Shell("gyrum check --catalog /etc/gyrum/catalog; systemctl is-enabled gyrum-check.timer follow-catalog.timer; test ! -e /etc/gyrum/install")

	// From now on the host does without the unit.
	f.Shell("systemctl disable -q --now gyrum-bootstrap; rm /usr/lib/systemd/system/gyrum-bootstrap.service; systemctl daemon-reload")
	f.run(moreHosts)
	f.run(editHello)
	f.author("gyrum diff-catalog")
	if users, _ := filepath.Glob(filepath.Join(f.dir, "*.user-data")); len(users) != 50 {
		t.Errorf("%d hosts have user-data", len(users))
	}
	f.console()
	if motd := f.Shell("cat /etc/motd; gyrum check --catalog /etc/gyrum/catalog"); !strings.HasPrefix(motd, "This host follows a catalog.\n") {
		t.Errorf("the host did not follow: %s", motd)
	}
	if len(f.todo) > 0 {
		t.Errorf("these commands of the guide were not run: %q", f.todo)
	}

	f.run(`cd catalog; sed -i 's/a catalog/an amended commit/' host-roles/hello.yaml
		git commit -q -a --amend --no-edit; git push -q --force https://git.example.org/catalog.git main`)
	f.Shell("systemctl start follow-catalog.service; grep 'an amended commit' /etc/motd")

	// The branch gains a submodule, and then moves it. A recursive git reset fails for a new one.
	f.run(`git init -q -b main shared; git -C shared commit -q --allow-empty -m first; cd catalog
		git -c protocol.file.allow=always submodule -q add https://git.example.org/shared`)
	for _, name := range []string{"added", "moved"} {
		f.run("cd shared; touch " + name + `; git add .; git commit -q -m next; cd ../catalog; git -C shared pull -q
			git commit -q -a -m next; git push -q https://git.example.org/catalog.git main`)
		f.Shell("systemctl start follow-catalog.service; test -e /etc/gyrum/catalog/shared/" + name)
	}

	// The base role of this repository also starts the agent.
	role, err := os.ReadFile(filepath.Join(repository, "host-roles/host.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	f.Write("/srv/base/host-roles/host.yaml", string(role))
	f.Write("/srv/base/hosts/web-1.yaml", "name: web-1\nroles: [host]\n")
	f.Shell("gyrum apply --auto-confirm --catalog /srv/base; systemctl is-active gyrum-agent.service")
}

func newFleet(t *testing.T) *fleet {
	page, err := os.ReadFile(filepath.Join(repository, guide))
	if err != nil {
		t.Fatal(err)
	}
	f := &fleet{t: t, dir: t.TempDir(), todo: blocks.FindAllStringSubmatch(string(page), -1)}
	f.run("git init -q --bare -b main catalog.git")
	public := newKeyring(t).publish(t, filepath.Join(work, "dist"), filepath.Join(f.dir, "apt"))
	if err := os.WriteFile(filepath.Join(f.dir, "gyrum.asc"), []byte(public), 0o644); err != nil {
		t.Fatal(err)
	}
	role, err := os.ReadFile(filepath.Join(repository, "examples/pull/host.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(f.dir, "host.yaml"), role, 0o644); err != nil {
		t.Fatal(err)
	}
	recipe := realhost.WithArchive() // it has git and cloud-init
	f.Host = realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "web-1", Network: realhost.NewNetwork(t), Binds: []realhost.Bind{{Outside: work, Inside: "/w"}}})
	go http.Serve(f.Listen("127.0.0.1:80"), f.servers())
	// The host has no certificates for these servers, so its git uses http.
	f.Shell(copyCache + `echo 127.0.0.1 git.example.org packages.example.org >>/etc/hosts
		echo 'APT::Install-Recommends "false";' >/etc/apt/apt.conf.d/test
		printf '[url "http://git.example.org/"]\ninsteadOf = https://git.example.org/\n' >/etc/gitconfig`)
	return f
}

// servers returns the git server, which wants a login, and the web server with the apt repository.
func (f *fleet) servers() http.Handler {
	git, err := exec.LookPath("git")
	if err != nil {
		f.t.Fatal(err)
	}
	packages := http.StripPrefix("/gyrum", http.FileServer(http.Dir(filepath.Join(f.dir, "apt"))))
	backend := &cgi.Handler{Path: git, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + f.dir, "GIT_HTTP_EXPORT_ALL=1"}}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		switch {
		case r.Host != "git.example.org":
			packages.ServeHTTP(w, r)
		case user != "hosts" || password != "TOKEN":
			w.Header().Set("WWW-Authenticate", "Basic")
			w.WriteHeader(http.StatusUnauthorized)
		default:
			backend.ServeHTTP(w, r)
		}
	})
}

// run runs a script in the author's folder. The author's git finds the repository in this folder.
func (f *fleet) run(script string) {
	f.t.Helper()
	bin, err := filepath.Abs(filepath.Join(repository, "bin"))
	if err == nil {
		err = command(f.dir, []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "XDG_CACHE_HOME=" + filepath.Join(f.dir, "cache"),
			"GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url." + f.dir + "/.insteadOf", "GIT_CONFIG_VALUE_0=https://git.example.org/",
			"GIT_AUTHOR_NAME=a", "GIT_AUTHOR_EMAIL=a@example.org", "GIT_COMMITTER_NAME=a", "GIT_COMMITTER_EMAIL=a@example.org"}, "sh", "-euc", script)
	}
	if err != nil {
		f.t.Fatal(err)
	}
}

// author runs the next blocks for the author up to the next one for a host. They must contain these texts.
func (f *fleet) author(texts ...string) {
	f.t.Helper()
	script := "test ! -d catalog || cd catalog\n"
	for len(f.todo) > 0 && f.todo[0][1] == "sh" {
		script += f.todo[0][2]
		f.todo = f.todo[1:]
	}
	for _, text := range texts {
		if !strings.Contains(script, text) {
			f.t.Fatalf("the guide should have %q here: %s", text, script)
		}
	}
	f.run(strings.ReplaceAll(script, "gyrum diff-catalog HEAD", "gyrum diff-catalog HEAD || test $? = 2"))
}

// console runs the next block for a host and returns what it prints.
func (f *fleet) console() string {
	f.t.Helper()
	if len(f.todo) == 0 || f.todo[0][1] != "console" {
		f.t.Fatalf("the guide should have commands for the host here: %q", f.todo)
	}
	script := strings.ReplaceAll("\n"+f.todo[0][2], "\n# ", "\n")
	f.todo = f.todo[1:]
	return f.Shell(script)
}

// cloudInit boots the host with cloud-init and this user-data.
func (f *fleet) cloudInit(name string) {
	f.t.Helper()
	text, err := os.ReadFile(filepath.Join(f.dir, name))
	if err != nil {
		f.t.Fatal(err)
	}
	const seed = "/var/lib/cloud/seed/nocloud/"
	f.Repository("/srv/fast", realhost.Deb{Name: "locales", Version: "99"}) // Debian's looks at each language
	f.Shell(`echo 'deb [trusted=yes] file:/srv/fast ./' >/etc/apt/sources.list.d/fast.list; apt-get update -qq
		DEBIAN_FRONTEND=noninteractive apt-get install -y -qq cloud-init >/dev/null`)
	f.Write(seed+"user-data", string(text))
	f.Write(seed+"meta-data", "instance-id: new\n")
	f.Write("/etc/cloud/cloud.cfg.d/test.cfg", "datasource_list: [NoCloud]\nnetwork: {config: disabled}\n")
	f.PowerCut()
	f.PowerOn()
}

// await waits until a command succeeds in the host.
func (f *fleet) await(script string) {
	f.t.Helper()
	if !poll.Until(func() bool { return f.Try(script).Code == 0 }) {
		f.t.Fatalf("%s: never succeeds\n%s", script, f.Try("cloud-init status --long; journalctl -u cloud-final -u gyrum-install -u gyrum-bootstrap -o cat | tail -60"))
	}
}
