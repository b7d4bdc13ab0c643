package hosts

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// bootWithDebian starts a host whose apt reaches the mirror that the test hosts are built from. It also has a vendor's repository, which
// is empty and exists only for bookworm.
func bootWithDebian(t *testing.T, installed ...string) *managed {
	t.Helper()
	realhost.OneRelease(t)
	recipe := realhost.WithArchive()
	recipe.Installed = append([]string{"openssh-server", "sudo"}, installed...)
	m := bootForComparison(t, recipe, realhost.Base())
	m.Allow(25 * time.Minute) // for an upgrade of every package
	root, err := recipe.Build(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	line, err := os.ReadFile(recipe.MirrorSources(root))
	if err != nil {
		t.Fatal(err)
	}
	mirror, err := url.Parse(strings.Fields(string(line))[1])
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/debian/", http.StripPrefix("/debian", &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(mirror) }}))
	mux.HandleFunc("/vendor/dists/bookworm/Release", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "Codename: bookworm\nComponents: main\nDate: Sat, 10 Jun 2023 09:00:00 UTC\n")
	})
	mux.HandleFunc("/vendor/dists/bookworm/main/{arch}/Packages", func(http.ResponseWriter, *http.Request) {})
	mux.Handle("/bookworm/", http.StripPrefix("/bookworm", mux)) // the same repositories under a URL that names the release
	go http.Serve(m.Listen("127.0.0.1:3142"), mux)
	m.Shell(sshSetup)
	m.Shell(`echo 'deb http://127.0.0.1:3142/debian bookworm main' >/etc/apt/sources.list
		echo 'Acquire::Languages "none"; APT::Install-Recommends "false";' >/etc/apt/apt.conf.d/small; apt-get update -qq`)
	m.put("hosts/t.yaml", "name: t\nssh: nopw@t\nroles: [t]\nmachine: {os: {id: debian, version: \"12\", codename: bookworm}}\n")
	return m
}

// conditionalResources writes the host's role so that its resources can have the field when.
func (m *managed) conditionalResources(list string) {
	m.put("host-roles/t.yaml", "role: t\nversion: 1\ndescription: for two releases\nvalues: {}\nresources:"+strings.ReplaceAll(list, "\t", " ")+"\n")
}

func TestTheNextReleaseOfASimpleHost(t *testing.T) {
	t.Parallel()
	m := bootWithDebian(t, "nginx")
	m.conditionalResources(`
		- {type: package, name: nginx}
		- {type: package, name: openssh-server}
		- {type: file, path: /etc/nginx/conf.d/a.conf, content: "server { listen 81; return 200 old; }", when: {host.machine.os.codename: bookworm}}
		- {type: file, path: /etc/nginx/conf.d/b.conf, content: "server { listen 82; return 200 new; }", when: {host.machine.os.codename: trixie}}
		- {type: command, id: "command:new", run: "test -e /etc/nginx/conf.d/b.conf && grep trixie /etc/os-release >/etc/new", creates: /etc/new, when: {host.machine.os.codename: trixie}}
		- {type: systemd_unit, name: ssh.service, state: started, enabled: true}
		- {type: systemd_unit, name: nginx.service, state: started, enabled: true, reload_on: ["file:/etc/nginx/**"], health: {tcp: 81}}`)
	m.mustApply()
	m.operator(64, "gyrum ssh rehearse --release 13 t", "not the codename")
	m.operator(1, "gyrum ssh rehearse --release forky t", "only Debian 13")
	before := m.Snapshot("/etc", "/usr/sbin", "/var/lib/dpkg")
	t.Log(m.operator(0, "gyrum ssh rehearse --release trixie t", "bookworm to trixie: nothing needs a decision", "kernel, boot loader"))
	if changes := before.Changes(m.Snapshot("/etc", "/usr/sbin", "/var/lib/dpkg")); len(changes) > 0 {
		t.Errorf("the host has changed: %q", changes)
	}
}

const (
	onBookworm = ", when: {host.machine.os.codename: bookworm}"
	onTrixie   = ", when: {host.machine.os.codename: trixie}"
	// mailAndWeb is what both releases share.
	mailAndWeb = `
		- {type: package, name: nginx}
		- {type: package, name: postgresql}
		- {type: package, name: dovecot-imapd}
		- {type: file, path: /srv/index.php, content: "<?php echo ini_get('memory_limit') == '77M' ? 'ok' : http_response_code(500);"}
		- {type: file, path: /etc/nginx/conf.d/php.conf, content: "server { listen 81; location / { include fastcgi_params; fastcgi_param SCRIPT_FILENAME /srv/index.php; fastcgi_pass unix:/run/php/php-fpm.sock; } }"}
		- {type: systemd_unit, name: nginx.service, state: started, enabled: true, reload_on: ["file:/etc/nginx/**"], health: {http: "http://localhost:81/"}}
		- {type: systemd_unit, name: dovecot.service, state: started, enabled: true, restart_on: ["file:/etc/dovecot/**"], health: {tcp: 143}}`
)

// phpResources returns one version of PHP-FPM, with more fields for each resource.
func phpResources(version, fields string) string {
	return fmt.Sprintf(`
		- {type: package, name: php%[1]s-fpm%[2]s}
		- {type: file, path: /etc/php/%[1]s/fpm/conf.d/99-own.ini, content: "memory_limit = 77M\n"%[2]s}
		- {type: systemd_unit, name: php%[1]s-fpm.service, state: started, enabled: true, restart_on: ["file:/etc/php/**"]%[2]s}`, version, fields)
}

func TestTheNextReleaseOfAHostWithOldSettings(t *testing.T) {
	t.Parallel()
	m := bootWithDebian(t, "nginx", "postgresql-15")
	const oldMail = `
		- {type: file, path: /etc/dovecot/conf.d/99-own.conf, content: "disable_plaintext_auth = no\nmail_location = maildir:~/Maildir\n"%s}`
	m.conditionalResources(phpResources("8.2", "") + mailAndWeb + fmt.Sprintf(oldMail, ""))
	m.mustApply()
	m.Shell(`sed -i s/768/2048/ /etc/nginx/nginx.conf
		printf 'Types: deb\nURIs: http://127.0.0.1:3142/vendor\nSuites: bookworm\nComponents: main\nTrusted: yes\n' >/etc/apt/sources.list.d/vendor.sources`)

	r := m.Run(asOperator("gyrum ssh rehearse --release trixie t")...)
	t.Log(r)
	m.exits(2, r, "dovecot.service ran before the upgrade", "disable_plaintext_auth", "stops at dovecot-core", "nginx.service fails its health probe", "7 decisions", "php8.2-fpm is not in trixie, which has php8.4-fpm",
		"reads file:/etc/php/8.2/fpm/conf.d/99-own.ini", "cluster 15/main stays on version 15", "/etc/nginx/nginx.conf is edited", "/vendor has no suite trixie")
	if lines := strings.Count(r.Stdout, "\n"); lines > 40 {
		t.Errorf("the report has %d lines", lines)
	}

	m.conditionalResources(phpResources("8.2", onBookworm) + phpResources("8.4", onTrixie) + mailAndWeb + fmt.Sprintf(oldMail, onBookworm) + `
		- {type: file, path: /etc/dovecot/conf.d/99-own.conf, content: "auth_allow_cleartext = yes\n"` + onTrixie + `}
		- {type: package, name: php8.2-fpm, state: absent` + onTrixie + `}`)
	r = m.Run(command("rehearse", "--release", "trixie", "--diff", "-o", "json")...)
	t.Logf("%.3000s", r.Stdout)
	var got struct {
		Memory    struct{ Needed int64 }
		Running   []string
		Decisions []struct {
			Kind, Subject string
			Diff          []string
		}
	}
	if err := json.Unmarshal([]byte(r.Stdout), &got); err != nil {
		t.Fatalf("%v: %s", err, r)
	}
	if got.Memory.Needed < 600<<20 {
		t.Errorf("the estimate is %d bytes, but the copy's files alone take more", got.Memory.Needed)
	}
	var left []string
	for _, d := range got.Decisions {
		left = append(left, d.Kind+" "+d.Subject)
		if d.Kind == "configuration" && !strings.Contains(strings.Join(d.Diff, "\n"), "2048") {
			t.Errorf("the diff of %s lacks the edit: %q", d.Subject, d.Diff)
		}
	}
	if want := []string{"database 15/main", "configuration /etc/nginx/nginx.conf", "source http://127.0.0.1:3142/vendor"}; !slices.Equal(left, want) {
		t.Errorf("want only what the catalog cannot settle, %q: %s", want, r)
	}
	for _, unit := range []string{"nginx.service", "php8.4-fpm.service", "dovecot.service", "postgresql@15-main.service"} {
		if !slices.Contains(got.Running, unit) {
			t.Errorf("%s does not run: %q", unit, got.Running)
		}
	}
}

// The release notes of Debian 13 and the reports of its users name these problems. None of them makes a service fail.
func TestTheNextReleaseBreaksThingsSilently(t *testing.T) {
	t.Parallel()
	m := bootWithDebian(t)
	for name, target := range map[string]string{"InRelease": "/srv/weak/dists/stable/InRelease", "key.asc": "/etc/apt/keyrings/weak.asc"} {
		raw, err := os.ReadFile("testdata/weak-key/" + name) // the key is RSA with 1024 bits
		if err != nil {
			t.Fatal(err)
		}
		m.Write(target, string(raw))
	}
	m.Write("/srv/weak/dists/stable/main/binary-all/Packages", "")
	m.Shell(`echo 'deb [signed-by=/etc/apt/keyrings/weak.asc arch=all] file:/srv/weak stable main' >/etc/apt/sources.list.d/weak.list
		apt-get update -qq --error-on=any
		apt-get install -qq python3 cron hello ed pcregrep
		cp /usr/bin/pcregrep /usr/local/bin/search
		apt-get purge -qq pcregrep
		printf 'Package: ed\nPin: version 1.19*\nPin-Priority: 1001\n' >/etc/apt/preferences.d/ed
		echo '@daily cd / && lastb | wc -l' | crontab -u nopw -
		printf '[Service]\nExecStart=/usr/bin/nice /usr/bin/python3.11 -V\nType=oneshot\n' >/etc/systemd/system/job.service
		printf '[Timer]\nOnCalendar=2099-01-01\n[Install]\nWantedBy=timers.target\n' >/etc/systemd/system/job.timer
		systemctl enable --quiet --now job.timer
		for dir in /usr/local/lib/python3.11/dist-packages /home/nopw/.local/lib/python3.11/site-packages /usr/local/share/perl/5.36.0; do
			install -D /dev/null $dir/module
		done
		apt-mark hold hello
		# Like a real server, it has a kernel and a boot loader. With MODULES=dep, no initramfs can be built in a container.
		INITRD=No apt-get install -qq linux-image-cloud-"$(dpkg --print-architecture)" grub2-common
		echo placeholder >/boot/initrd.img-"$(ls /lib/modules)"
		echo MODULES=dep >/etc/initramfs-tools/conf.d/dep
		python3 -m venv --without-pip /opt/certbot
		echo net.ipv4.ip_forward=1 >>/etc/sysctl.conf
		echo MaxAuthTries 4 >>/etc/ssh/sshd_config`)
	m.conditionalResources(`
		- {type: file, path: /etc/cron.d/logins, content: "0 6 * * * root /usr/bin/last\n"}`)
	m.mustApply()
	m.Write("/etc/apt/apt.conf.d/default", `APT::Default-Release "bookworm";`)
	m.operator(1, "gyrum ssh rehearse --release trixie t", "is invalid for APT::Default-Release")
	m.Shell(`rm /etc/apt/apt.conf.d/default
		echo 'deb [trusted=yes] http://127.0.0.1:3142/bookworm/vendor bookworm main' >/etc/apt/sources.list.d/named.list`)

	before := m.Snapshot("/etc", "/var/lib/dpkg", "/var/lib/apt")
	out := m.operator(2, "gyrum ssh rehearse -v --diff --release trixie t", "14 decisions to make", "hello is held", "a pin keeps the package ed",
		"crontabs/nopw would fail: the program lastb does not exist", "job.service would fail: /usr/bin/python3.11 does not exist",
		"/usr/local/bin/search needs libpcre.so.3", "modules in /usr/local/lib/python3.11/dist-packages", "modules in /home/nopw/.local/lib/python3.11",
		"modules in /usr/local/share/perl/5.36.0", "/bookworm/vendor names the old release",
		"/usr/bin/last does not exist", "environment /opt/certbot does not fit", "/etc/sysctl.conf is edited, and no package of trixie uses it",
		"/etc/ssh/sshd_config is edited", "-MaxAuthTries 4", "refuses the repository file:/srv/weak", "news of openssh", "DSA", "/tmp: trixie keeps it in memory")
	t.Log(out)
	if strings.Contains(out, "expect during the upgrade") {
		t.Error("apt has stopped")
	}
	if changes := before.Changes(m.Snapshot("/etc", "/var/lib/dpkg", "/var/lib/apt")); len(changes) > 0 {
		t.Errorf("the host has changed: %q", changes)
	}
}

func TestTheNextReleaseOnAFreshSystem(t *testing.T) {
	t.Parallel()
	m := bootWithDebian(t)
	m.Shell("apt-get install -qq mmdebstrap")
	m.conditionalResources(`
		- {type: command, id: "command:old", run: "false", creates: /etc/old` + onBookworm + `}
		- {type: command, id: "command:new", run: "grep trixie /etc/os-release >/etc/new", creates: /etc/new` + onTrixie + `}`)
	m.operator(1, "gyrum ssh rehearse --fresh --base /base --release trixie t", "the base is debian 12 bookworm, but --release is trixie")
	t.Log(m.operator(0, "gyrum ssh rehearse -v --fresh --release trixie t", "debian 13 trixie, from mmdebstrap", "run grep trixie /etc/os-release"))
}
