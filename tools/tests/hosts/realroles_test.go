package hosts

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// TestFilesOfRealRoles has what widely used roles do with files beyond writing them whole.
func TestFilesOfRealRoles(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Shell(`mkdir -p /srv/conf.d /srv/old/deep; echo stale >/srv/conf.d/stale.conf; echo x >/srv/old/deep/file
	echo secret >/srv/shadow; chgrp shadow /srv/shadow; chmod 644 /srv/shadow; echo theirs >/srv/once; echo dns >/srv/resolv.conf
	printf 'old 1\n\nkept\nold 2\n' >/srv/lines`)
	m.resources(`
	- {type: file, path: /srv/shadow, mode: "0640"}
	- {type: file, path: /srv/once, content: "first\n", once: true}
	- {type: file, path: /srv/new, content: "first\n", once: true}
	- {type: line, path: /srv/limits, key: core, line: "* hard core 0", create: "0600"}
	- {type: line, path: /srv/limits, key: block, block: "a\nb\n"}
	- {type: line, path: /srv/lines, key: old, match: "^old ", state: absent}
	- {type: directory, path: /srv/conf.d, source: conf.d, file_mode: "0640", only_declared: true}
	- {type: directory, path: /srv/old, state: absent, force: true}
	- {type: symlink, path: /srv/resolv.conf, target: /run/resolv.conf, force: true}
	`)
	m.put("host-roles/t/files/conf.d/a.conf", "a\n")
	m.put("host-roles/t/files/conf.d/sub/b.conf", "b\n")
	o := m.check()
	if reason := o.find("directory:/srv/conf.d").Reason.Text; reason != "no resource declares stale.conf" {
		t.Errorf("the plan does not show what it removes: %s", o)
	}
	m.converge()
	if o := m.undo(); m.Shell("cat /srv/conf.d/stale.conf") != "stale" {
		t.Errorf("the undo did not bring back what only_declared removed: %s", o)
	}
	m.converge()
	if got := m.Shell(`stat -c %a:%G /srv/shadow; cat /srv/once /srv/new /srv/limits; stat -c %a /srv/limits; cd /srv/conf.d; find . | sort; stat -c %a sub/b.conf; test ! -e /srv/old; readlink /srv/resolv.conf; cat /srv/lines`); got != strings.TrimSpace(`
640:shadow
theirs
first
* hard core 0
# BEGIN gyrum block
a
b
# END gyrum block
600
.
./a.conf
./sub
./sub/b.conf
640
/run/resolv.conf

kept`) {
		t.Errorf("the host has\n%s", got)
	}
}

// TestARepositoryAndItsPackageInOneApply declares a repository with two keys, and a package that no list has yet.
func TestARepositoryAndItsPackageInOneApply(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Repository("/srv/signed", realhost.Deb{Name: "only-there", Version: "1.0"})
	text := func(key string) string {
		return "-----BEGIN PGP PUBLIC KEY BLOCK-----\r\n \r\n" + base64.StdEncoding.EncodeToString([]byte(key)) + "\r\n-----END PGP PUBLIC KEY BLOCK-----\r\n"
	}
	older := text(m.sign("/srv/signed", "Packages"))
	m.put("host-roles/t/files/test.gpg", older+text(m.sign("/srv/signed", "Packages"))) // the repository has begun to use its second key
	const declared = `
	- {type: apt_source, path: /etc/apt/sources.list.d/test.sources, uris: ["file:/srv/signed"], suites: [./], key: test.gpg}
	- {type: package, name: only-there}
	`
	m.resources(declared)
	const old = "/etc/apt/sources.list.d/old.list"
	m.Write(old, "deb [trusted=yes] file:/srv/signed ./\n")
	if o := m.check(); o.code != 1 || !strings.Contains(o.String(), old+" gives another key or other options") {
		t.Errorf("another file trusts the repository without a key: %s", o)
	}
	m.Write(old, "deb [arch=amd64 signed-by=/etc/other.gpg] file:/srv/signed/ ./\n")
	if o := m.apply(); o.code != 1 || !strings.Contains(o.find("apt_source:/etc/apt/sources.list.d/test.sources").Blocked, old+" gives another key") {
		t.Errorf("another file gives another key: %s", o)
	}
	m.Shell("apt-get indextargets") // reads all sources
	m.resources("- {type: file, path: " + old + ", state: absent}" + declared)
	o := m.check()
	if o.code != 2 || !strings.Contains(o.find("package:only-there").Note, "apply fetches the package lists") {
		t.Errorf("check: %s", o)
	}
	m.converge()
	if got := m.installed("only-there"); got != "1.0 install ok installed" {
		t.Errorf("dpkg says %q", got)
	}
	m.resources(declared)
	m.Write(old, "deb file:/srv/signed ./\n") // without a key, and read before the declared one
	m.converge()
	m.Write("/etc/apt/sources.list.d/z.list", "deb file:/srv/signed ./\n")
	if o, apt := m.check(), m.Try("apt-get indextargets"); (o.code == 1) != (apt.Code != 0) { // apt 3 accepts it
		t.Errorf("the check and apt do not agree: %s\n%s", o, apt)
	}
	m.Shell("rm /etc/apt/sources.list.d/*.sources /etc/apt/sources.list.d/*.list")
	m.put("host-roles/t/files/other.gpg", m.sign("/srv/signed", "Packages"))
	m.resources("- {type: apt_source, path: /etc/apt/sources.list.d/other.sources, uris: [\"file:/srv/signed\"], suites: [./], key: other.gpg}" + declared)
	if o := m.apply(); o.code != 1 || !strings.Contains(o.find("apt_source:/etc/apt/sources.list.d/test.sources").Blocked, "other.sources gives another key") {
		t.Errorf("two resources with different keys: %s", o)
	}
	m.Shell("apt-get indextargets")
}

// TestSourcesOfOneRepositoryChangeTogether: no file has yet what the plan brings, so they must not block each other.
func TestSourcesOfOneRepositoryChangeTogether(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Repository("/srv/signed", realhost.Deb{Name: "only-there", Version: "1.0"})
	source := func(name, component string) string {
		return "- {type: apt_source, path: /etc/apt/sources.list.d/" + name + ".sources, uris: [\"http://deb.test/debian\"], suites: [bookworm], components: [" +
			component + "], key: test.gpg}\n"
	}
	m.resources(source("one", "main") + source("two", "contrib"))
	for range 2 { // the second key replaces the first
		m.put("host-roles/t/files/test.gpg", m.sign("/srv/signed", "Packages"))
		m.converge()
		m.Shell("apt-get indextargets")
	}
	m.Write("/etc/apt/sources.list.d/old.list", "deb [signed-by=/etc/other.gpg] http://deb.test/debian bookworm main\n")
	m.resources("- {type: directory, path: /etc/apt/sources.list.d, only_declared: true}\n" + source("new", "main"))
	m.converge()
	m.Shell("apt-get indextargets")
}

// sign signs the index of a repository of the host with a new key. It returns the public key in binary form.
func (m *managed) sign(dir, index string) (key string) {
	m.t.Helper()
	home := m.t.TempDir()
	gpg := func(input string, args ...string) string {
		m.t.Helper()
		command := exec.Command("gpg", append([]string{"--homedir", home, "--batch", "--quiet", "--passphrase", ""}, args...)...)
		command.Stdin = strings.NewReader(input)
		out, err := command.Output()
		if err != nil {
			m.t.Fatalf("gpg %q: %v", args, err)
		}
		return string(out)
	}
	if err := os.Chmod(home, 0o700); err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() { _ = exec.Command("gpgconf", "--homedir", home, "--kill", "all").Run() })
	gpg("", "--quick-generate-key", "test", "ed25519", "sign")
	raw := strings.Fields(m.Shell("cd " + dir + "; sha256sum " + index + "; stat -c %s " + index))
	release := fmt.Sprintf("Date: %s\nSHA256:\n %s %s %s\n", time.Now().UTC().Format(time.RFC1123), raw[0], raw[2], index)
	m.Write(dir+"/InRelease", gpg(release, "--clearsign"))
	return gpg("", "--export", "test")
}

func TestLoginsOfRealRoles(t *testing.T) {
	t.Parallel()
	m := boot(t)
	const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR"
	m.Shell("useradd -m old; groupadd docker; groupadd Debian-exim; install -d -m 700 /etc/gyrum/secrets; umask 077; echo '$6$salt$hash' >/etc/gyrum/secrets/ann")
	m.resources(`
	- type: user
	  name: ann
	  comment: Ann Example
	  groups: [adm]
	  home: /home/ann
	  shell: /bin/sh
	  password: {secret_ref: "file:/etc/gyrum/secrets/ann"}
	  locked: true
	  expires: "2099-12-31"
	- {type: directory, path: /home/ann, owner: ann, group: ann, mode: "0700"}
	- {type: membership, user: ann, group: docker}
	- {type: membership, user: old, group: docker}
	- {type: user, name: ann.smith}
	- {type: membership, user: ann.smith, group: Debian-exim}
	- {type: ssh_key, user: ann, name: laptop, key: "` + key + ` ann"}
	- {type: ssh_key, user: old, name: gone, key: "` + key + `", state: absent}
	`)
	m.Shell("install -d -o old -g old -m 700 /home/old/.ssh; echo 'no-pty " + key + " x' >/home/old/.ssh/authorized_keys; chown old /home/old/.ssh/authorized_keys")
	m.converge()
	if got := m.Shell(`id -nG ann; getent passwd ann | cut -d: -f5; getent shadow ann | cut -d: -f2,8; id -nG old; id -nG ann.smith; stat -c '%a %U' /home/ann/.ssh /home/ann/.ssh/authorized_keys; cat /home/ann/.ssh/authorized_keys; wc -c </home/old/.ssh/authorized_keys`); got != strings.TrimSpace(`
ann adm docker
Ann Example
!$6$salt$hash:47481
old docker
ann.smith Debian-exim
700 ann
600 ann
`+key+` ann
0`) {
		t.Errorf("the accounts are\n%s", got)
	}
	if out := m.Shell("grep -rl 'salt.hash' /var/lib/gyrum || true"); out != "" {
		t.Errorf("the hash is in %s", out)
	}
}

// TestWhatADirectoryKeeps has things in folders that gyrum cleans. No resource manages them, but a rule of the catalog names them, or a
// command makes them.
func TestWhatADirectoryKeeps(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Shell(`mkdir -p /srv/web/team /srv/old /srv/mine; cd /srv; touch web/team.conf web/team/a old/team mine/stale; ln -s team.conf web/link; mkfifo mine/fifo`)
	m.put("catalog.yaml", `ignore: [{resource: "file:/srv/web/**", reason: r, until: "2999-01-01"}, {resource: "file:/srv/old/team", reason: r, until: "2999-01-01"}]`)
	m.resources(`
	- {type: directory, path: /srv/web, only_declared: true, force: true}
	- {type: directory, path: /srv/old, state: absent, force: true}
	- {type: directory, path: /srv/mine, only_declared: true}
	- {type: command, id: "command:mark", run: "echo ran >>/srv/runs; mkdir /srv/mine/by; touch /srv/mine/by/command", creates: /srv/mine/by/command}
	`)
	m.converge()
	m.converge()
	if got := m.Shell("cd /srv; find web old mine | sort; cat runs"); got != "mine\nmine/by\nmine/by/command\nmine/fifo\nold\nold/team\nweb\nweb/link\nweb/team\nweb/team.conf\nweb/team/a\nran" {
		t.Errorf("the host has\n%s", got)
	}
	m.put("catalog.yaml", "{}")
	m.converge()
	if got := m.Shell("ls -A /srv/web; test -e /srv/old || echo removed"); got != "removed" {
		t.Errorf("without the rules, the host has\n%s", got)
	}
}

// TestDownloads fetches a file and an archive from a web server. A check needs no server.
func TestDownloads(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	dir := t.TempDir()
	archive := func(version string) (digest string) {
		t.Helper()
		script := "mkdir -p app-" + version + "/bin; echo " + version + " >app-" + version + "/bin/app; chmod 755 app-*/bin/app; ln -sfn bin/app app-" + version + "/run; " +
			"tar -czf " + version + ".tar.gz app-" + version + "; sha256sum " + version + ".tar.gz"
		command := exec.Command("sh", "-ec", script)
		command.Dir = dir
		out, err := command.Output()
		if err != nil {
			t.Fatal(err)
		}
		return strings.Fields(string(out))[0]
	}
	first, second := archive("1"), archive("2")
	server := m.Listen("127.0.0.1:80")
	http.HandleFunc("/slow", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "the beginning")
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	})
	http.Handle("/", http.FileServer(http.Dir(dir)))
	go http.Serve(server, nil)
	m.unit("app.service", "[Service]\nExecStart=/bin/sleep infinity\n")
	m.Shell("systemctl start app")
	declare := func(version, digest string) {
		m.resources(`
		- {type: download, path: /opt/app, url: "http://127.0.0.1/` + version + `.tar.gz", sha256: ` + digest + `, unpack: true, strip: 1}
		- {type: download, path: /usr/local/bin/archive, url: "http://127.0.0.1/` + version + `.tar.gz", sha256: ` + digest + `}
		- {type: systemd_unit, name: app.service, state: started, restart_on: ["download:/opt/app"]}
		`)
	}
	declare("1", first)
	m.converge()
	if got := m.Shell("cat /opt/app/run; sha256sum </usr/local/bin/archive; stat -c '%a %U' /opt/app /opt/app/bin/app /usr/local/bin/archive"); got != "1\n"+first+"  -\n755 root\n755 root\n755 root" {
		t.Errorf("the host has\n%s", got)
	}
	if o := m.undo(); o.code != 0 || m.Shell("ls /opt /usr/local/bin") != "/opt:\ngyrum\n\n/usr/local/bin:" {
		t.Errorf("undo: %s", o)
	}
	m.converge()
	before := m.property("app.service", "MainPID")
	declare("2", second)
	m.converge()
	if m.Shell("cat /opt/app/run") != "2" || m.property("app.service", "MainPID") == before {
		t.Error("the second version is not there, or the unit was not restarted")
	}
	m.Shell("echo changed >/opt/app/bin/app")
	if o := m.check(); o.drifted() != "write download:/opt/app, start systemd_unit:app.service" || !strings.Contains(o.find("download:/opt/app").Reason.Text, "bin/app") {
		t.Errorf("a changed file: %s", o)
	}
	declare("1", second) // the digest of another file
	if o := m.apply(); o.code != 1 || m.Shell("cat /opt/app/run; ls -A /opt") != "changed\napp\ngyrum" {
		t.Errorf("a wrong digest: %s", o)
	}
	if got := m.Shell("ls -A /usr/local/bin"); got != "archive" {
		t.Errorf("the file with the wrong digest stays: %s", got)
	}
	m.resources(`- {type: download, path: /srv/slow/a, url: "http://127.0.0.1/slow", sha256: ` + first + `}`)
	m.Shell("mkdir /srv/slow")
	p := m.Start(command("apply", "--auto-confirm")...)
	m.await("ls -A /srv/slow | grep gyrum")
	m.await("pgrep -u _apt gyrum-link") // the HTTP client is not root
	p.Signal(syscall.SIGKILL)
	p.Wait()
	m.Shell("ls -A /srv/slow | grep gyrum")
	for strip, want := range []string{"app-2", "bin\nrun", "app"} {
		m.resources(fmt.Sprintf(`- {type: download, path: /opt/app, url: "http://127.0.0.1/2.tar.gz", sha256: %s, unpack: true, strip: %d}`, second, strip))
		m.converge()
		if got := m.Shell("ls /opt/app"); got != want {
			t.Errorf("with strip: %d, the directory has %s", strip, got)
		}
	}
	for _, owner := range []string{"games", "root"} {
		before := m.property("app.service", "MainPID")
		m.resources(`
		- {type: download, path: /opt/app, url: "http://127.0.0.1/2.tar.gz", sha256: ` + second + `, unpack: true, strip: 2, owner: ` + owner + `}
		- {type: systemd_unit, name: app.service, state: started, restart_on: ["download:/opt/app"]}
		`)
		m.converge()
		if m.property("app.service", "MainPID") == before {
			t.Error("app.service still works in the directory that was replaced")
		}
		if got := m.Shell("stat -c %U /opt/app /opt/app/app"); got != owner+"\n"+owner {
			t.Errorf("with the owner %s, they belong to %s", owner, got)
		}
	}
	m.resources(`- {type: download, path: /opt/app, url: "http://127.0.0.1/2.tar.gz", sha256: ` + second + `, unpack: true, strip: 9}`)
	if o := m.apply(); o.code != 1 || m.Shell("ls /opt/app") != "app" || !strings.Contains(o.String(), "nothing is left") {
		t.Errorf("strip leaves nothing: %s", o)
	}
	m.resources(`- {type: download, path: /srv/theirs/app, url: "http://127.0.0.1/2.tar.gz", sha256: ` + second + `}`)
	m.Shell("install -d -o games /srv/theirs")
	if o := m.apply(); o.code != 0 || m.Shell("sha256sum </srv/theirs/app") != second+"  -" {
		t.Errorf("the folder of another user: %s", o)
	}
	// The host can be a container, in which an earlier layer has the first version.
	const layered = `- {type: download, path: /srv/image/app, url: "http://127.0.0.1/%s.tar.gz", sha256: %s, unpack: true, strip: 1}`
	m.Shell("mkdir -p /srv/image /run/layer/upper /run/layer/work")
	m.resources(fmt.Sprintf(layered, "1", first))
	m.converge()
	m.Shell("mount -t overlay -o lowerdir=/srv/image,upperdir=/run/layer/upper,workdir=/run/layer/work none /srv/image")
	m.resources(fmt.Sprintf(layered, "2", second))
	m.converge()
	if got := m.Shell("cat /srv/image/app/run; ls -A /srv/image"); got != "2\napp" {
		t.Errorf("the second layer has %s", got)
	}
	m.resources("- {type: download, path: /opt/app, state: absent, unpack: true}")
	m.converge()
	if got := m.Shell("ls -A /srv/slow"); got != "" {
		t.Errorf("what a killed apply had fetched stays, since nothing is declared there any more: %s", got)
	}
}
