package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// bootWithCheckout starts a host that has the built repository in /src, and a user alice.
func bootWithCheckout(t *testing.T) *managed {
	t.Helper()
	m := bootDebian(t, "t", realhost.Bind{Outside: repository(), Inside: "/mnt"}, ownCache(t))
	m.Shell(`useradd -m alice; mkdir /src; cd /mnt; cp -r bin scripts packaging docs examples host-roles schemas *.md LICENSE /src; chmod -R a+rX /src`)
	return m
}

// quickstartShows runs a command in /src. It must show the example and some texts, and leave nothing on the host.
func (m *managed) quickstartShows(command string, texts ...string) {
	m.t.Helper()
	out := m.Shell("cd /src; " + command + " 2>&1")
	for _, text := range append(texts, "Goodbye!", "\nHello!\n", "hello is in sync") {
		if !strings.Contains(out, text) {
			m.t.Errorf("%s does not show %q:\n%s", command, text, out)
		}
	}
	m.Shell("test ! -e /srv/hello; test ! -e /var/lib/gyrum; test ! -e /etc/nginx/conf.d/hello.conf; ! ls -d /tmp/gyrum.*")
}

// servedByNginx is in the response to the quickstart's request.
const servedByNginx = "HTTP/1.1 200 OK\nServer: nginx"

func TestQuickstart(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootWithCheckout(t)
	m.Shell("mkdir ~alice/.cache; cp -r /var/cache/gyrum ~alice/.cache || true; chown -R alice: ~alice") // other tests write to that cache
	m.Shell("cd /src; DEMO=file scripts/quickstart 2>/run/refusal && exit 1; grep -q 'DEMO=file is unknown' /run/refusal")
	m.quickstartShows("runuser -u alice scripts/quickstart", "nginx did not run: no root or sudo")
	m.quickstartShows("setpriv --bounding-set=-sys_admin scripts/quickstart", "nginx did not run: containers cannot run here", "Operation not permitted")

	m.Shell("apt-get install -y -qq sudo; echo 'alice ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/alice")
	// The host has no network, so a local package gives it systemd-nspawn back.
	m.Repository("/srv/more", realhost.Deb{Name: "systemd-container", Version: "999", Scripts: map[string]string{"postinst": "cp /srv/systemd-nspawn /usr/bin"}})
	m.Shell("mv /usr/bin/systemd-nspawn /srv; echo 'deb [trusted=yes] file:/srv/more ./' >/etc/apt/sources.list.d/more.list")
	// A service occupies the port of nginx's default site, and a socket that of the role.
	m.Write("/etc/systemd/system/other.service", "[Service]\nExecStart=systemd-socket-activate --listen=80 true\n")
	m.Write("/etc/systemd/system/proxy.socket", "[Socket]\nListenStream=8080\nService=other.service\n[Install]\nWantedBy=sockets.target\n")
	m.Shell("systemctl enable --now proxy.socket; systemctl start other.service")
	m.quickstartShows("runuser -u alice scripts/quickstart", "Installing Debian packages: systemd-container", servedByNginx, "The copy is removed")
	m.Shell("test ! -e /etc/nginx; systemctl is-active other.service; systemctl is-active proxy.socket")
}

// The machine has nginx already, with a site on the role's port.
func TestQuickstartWithoutSystemd(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootWithCheckout(t)
	// Like a container, the command gets its own cgroup, PID 1 and /run.
	const container = `systemd-run -qPd --wait -p Delegate=yes unshare --mount --pid --fork --mount-proc sh -c 'mount -t tmpfs none /run && "$0"' `
	m.Write("/etc/apt/preferences.d/no-nginx", "Package: nginx\nPin: version *\nPin-Priority: -1\n")
	m.quickstartShows(container+"scripts/quickstart", "has no installation candidate", "nginx did not run: apt-get could not download nginx")

	m.Shell("rm /etc/apt/preferences.d/no-nginx; apt-get install -y -qq nginx")
	m.Write("/etc/nginx/conf.d/a.conf", "server { listen 8080 default_server; return 403; }\n")
	m.quickstartShows(container+"scripts/quickstart", servedByNginx, "The copy is removed")
	m.Shell("test -e /etc/nginx/conf.d/a.conf; grep sites-enabled /etc/nginx/nginx.conf")

	// systemd runs, but the query fails.
	m.Shell("mount --bind /usr/bin/false /usr/bin/systemctl")
	m.quickstartShows("scripts/quickstart", "the running services of this machine cannot be listed", "nginx did not run: gyrum rehearse exited with status 1")
}

func TestInstallFromSourceAndBootstrap(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootWithCheckout(t)
	if r := m.Try("runuser -u alice /src/packaging/install"); r.Code == 0 || !strings.Contains(r.Stderr, "PREFIX=") {
		t.Errorf("without root: %s", r)
	}
	m.Shell(`PREFIX='~/my programs' runuser -u alice /src/packaging/install
		systemd-analyze verify --man=no '/home/alice/my programs'/lib/systemd/system/gyrum-agent.service
		PREFIX=/usr DESTDIR=/stage /src/packaging/install
		test -x /stage/usr/lib/gyrum/gyrum-eval; test -f /stage/etc/default/gyrum; test -z "$(grep -r /stage /stage/usr/lib/systemd)"
		test ! -e /etc/default/gyrum; rm -r /stage '/home/alice/my programs'
		umask 077; /src/packaging/install; systemctl start gyrum-hub; echo '# mine' >>/etc/default/gyrum
		old=$(systemctl show -P MainPID gyrum-hub); /src/packaging/install; test $old != $(systemctl show -P MainPID gyrum-hub); rm -r /src
		cd /; runuser -u alice -- /usr/local/bin/gyrum validate --catalog /usr/local/share/doc/gyrum/examples`)
	m.awaitOutput("ls /var/lib/gyrum-hub | grep -x keys.json || true", "keys.json")
	m.Shell("systemctl stop gyrum-hub")

	// The catalog also has a record with the machine's own name, which the units must not use.
	catalog := func(dir, content string) {
		m.Shell("mkdir -p '" + dir + "/hosts' '" + dir + "/host-roles'")
		m.Write(dir+"/catalog.yaml", "roles: [web]\nenforce: [web]\n")
		m.Write(dir+"/hosts/t.yaml", "name: t\nroles: []\n")
		m.Write(dir+"/hosts/web-1.yaml", "name: web-1\nroles: [web]\n")
		m.Write(dir+"/host-roles/web.yaml", "role: web\nversion: 1\nresources:\n  - {type: file, path: /srv/"+content+", content: "+content+"}\n"+
			"  - {type: systemd_unit, name: gyrum-agent.service, state: started}\n")
	}
	follows := func(arguments, content string) {
		t.Helper()
		m.Shell("BOOTSTRAP_HOST_NAME=web-1 /usr/local/bin/gyrum bootstrap " + arguments + "; grep -x '# mine' /etc/default/gyrum")
		m.Shell("journalctl --rotate --vacuum-time=1us; systemctl start gyrum-check.service")
		m.awaitOutput("journalctl -u gyrum-check -o cat | grep -o 'web-1 is in sync\\|^web-1:' | cut -c-5 | head -1", "web-1")
		m.Write("/srv/"+content, "drift")
		m.awaitOutput("cat /srv/"+content, content) // the agent repairs it
	}
	catalog("/srv/my catalog", "first")
	follows("--catalog '/srv/my catalog'", "first")

	catalog("/home/alice/catalog", "second")
	m.Shell("chown -R alice: /home/alice")
	follows("--catalog /home/alice/catalog", "second")

	catalog("/srv/remote", "third")
	m.Write("/srv/ssh", "#!/bin/sh\nexec sh -c \"$2\"\n")
	m.Shell(`apt-get install -y -qq --no-install-recommends git; chmod +x /srv/ssh; git config --global core.sshCommand /srv/ssh; git config --global ssh.variant simple
		cd /srv/remote; git init -q; git add .; git -c user.name=t -c user.email=t@example.org commit -qm one`)
	follows("--catalog localhost:/srv/remote --into /srv/fetched", "third")

	if got := m.Shell("rm /etc/default/gyrum; /usr/local/bin/gyrum check --only file"); !strings.Contains(got, "web-1") {
		t.Errorf("without the units' settings: %s", got)
	}
}
