package hosts

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// bootOldServerForRoles starts an old server that has further services, and can install the packages of all library roles.
func bootOldServerForRoles(t *testing.T) *managed {
	recipe := realhost.OldServer(strings.Fields(`openssh-server sudo curl ca-certificates logrotate iptables-persistent nftables bind9 bind9-dnsutils
		git python3-venv certbot pebble busybox-static`)...)
	recipe.Archive = append(recipe.Archive, strings.Fields(`postfix unattended-upgrades caddy fail2ban python3-systemd chrony prometheus-node-exporter
		docker.io docker-compose`)...)
	m := &managed{t: t, catalog: t.TempDir()}
	m.Host = realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "t", Containers: true, Binds: []realhost.Bind{
		{Outside: m.catalog, Inside: "/c", Writable: true}, {Outside: program, Inside: "/opt/gyrum"}, ownCache(t),
	}})
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	return m
}

// judgedFile is a file whose contents an apply must accept exactly if a program of the host does.
type judgedFile struct {
	path, program string
	// validates is set if the program is declared as a validator.
	validates bool
	good, bad []string
}

func judgedFiles() []judgedFile {
	rules := func(rule string) string { return "*filter\n-A INPUT " + rule + " -j DROP\nCOMMIT" }
	site := func(directive string) string { return "server { " + directive + "; }" }
	rotate := func(directive string) string { return "/srv/logs/a.log {\n" + directive + "\n}" }
	const postfix = "compatibility_level = 3.6\nmyhostname = t.example.org\ninet_interfaces = "
	return []judgedFile{{
		path: "/etc/nginx/conf.d/t.conf", program: "nginx -t",
		good: []string{site("listen 198.51.100.11:81"), site("listen [2001:db8:200::10]:81"), site("access_log /srv/logs/large.log")},
		bad:  []string{"client_max_body_size 20m", site("listen 198.51.100.12:81"), site("listen [2001:db8:200::12]:81")},
	}, {
		path: "/etc/nginx/modules-enabled/t.conf", program: "nginx -t", validates: true,
		good: []string{"pcre_jit on;"}, bad: []string{"pcre_jit on"},
	}, {
		path: "/etc/iptables/rules.v4", program: "iptables-restore --test /etc/iptables/rules.v4",
		good: []string{rules("-m set --match-set " + realhost.OldIPSet + " src")},
		bad:  []string{rules("-m set --match-set other src"), rules("-m set --match-set " + realhost.OldIPSet + " src -p tcp --dprt 22")},
	}, {
		path: "/etc/t.nft", program: "nft -c -f /etc/t.nft", validates: true,
		good: []string{"table inet t { chain c { iif " + realhost.OldInterface + " accept; }; }"},
		bad:  []string{"table inet t { chain c { iif old1 accept; }; }"},
	}, {
		path: "/etc/postfix/main.cf", program: "postmap -q a static:b && postfix check",
		good: []string{postfix + "[2001:db8:100::11]"}, bad: []string{postfix + "[2001:db8:100::12]"},
	}, {
		path: "/etc/logrotate.d/t", program: "logrotate --debug /etc/logrotate.conf",
		good: []string{rotate("su staff7 root")},
		bad:  []string{rotate("su staff999 root"), "/srv/open/a.log {\n}"},
	}}
}

func (f judgedFile) compare(m *managed, content string, accepted bool) {
	m.t.Helper()
	m.Shell("touch " + f.path + "; cp -p " + f.path + " /root/old")
	m.Write(f.path, content+"\n")
	if r := m.Try(f.program); (r.Code == 0) != accepted {
		m.t.Errorf("the host's own test of %q: %s", content, r)
	}
	m.Shell("cp -p /root/old " + f.path)

	validate := ""
	if f.validates {
		validate = fmt.Sprintf(", validate: %q", f.program)
	}
	m.resources(fmt.Sprintf("- {type: file, path: %s, content: %q%s}", f.path, content+"\n", validate))
	o := m.apply()
	isWritten := m.Shell("cat "+f.path) == content

	// No unit is declared, so a service that runs does not load its new file.
	isUnloaded := o.code == 2 && len(o.last().Items) == 1 && o.last().Items[0].Reason.Code == "not-loaded"
	isApplied := o.code == 0 || isUnloaded
	if isApplied != accepted || isWritten != accepted || strings.Contains(o.result.Stdout, "not tested") {
		m.t.Errorf("the apply of %q: %s", content, o)
	}
}

func TestTheCopyAgreesWithAnOldServer(t *testing.T) {
	t.Parallel()
	host := bootOldServerForRoles(t)
	host.Shell(`DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends postfix
		install -d /srv/logs; install -d -m 777 /srv/open; touch /srv/logs/a.log /srv/open/a.log
		cp ` + realhost.OldSyslog + ` /srv/logs/large.log`)
	for _, f := range judgedFiles() {
		t.Run(f.path, func(t *testing.T) {
			for _, content := range f.good {
				f.compare(host.in(t), content, true)
			}
			for _, content := range f.bad {
				f.compare(host.in(t), content, false)
			}
		})
	}
	t.Run("a check", func(t *testing.T) {
		m := host.in(t)
		m.resources(`
		- {type: file, path: /etc/iptables/rules.v4, content: "*filter\n-A INPUT -m set --match-set blocked dst -j DROP\nCOMMIT\n"}
		- {type: file, path: /etc/a, content: a, validate: "id staff9 && ipset list blocked"}`)
		if o := m.check("--validate"); o.code != 2 || strings.Contains(o.result.Stdout, "not tested") {
			t.Errorf("check --validate: %s", o)
		}
	})
	t.Run("accounts that are not listed", func(t *testing.T) {
		m := host.in(t)
		m.Shell("echo 'nss_disable_enumeration yes' >>/etc/nslcd.conf; systemctl restart nslcd")
		m.prints("getent passwd | grep -c ^staff", "0")
		f := judgedFile{path: "/etc/nginx/modules-enabled/t.conf", program: "nginx -t"}
		m.Shell("sed -i 's/^user /#&/' /etc/nginx/nginx.conf")
		f.compare(m, `user staff8 "`+realhost.OldLDAPGroup+`";`, true)
	})
	host.Shell("systemctl stop postfix netfilter-persistent; systemctl restart nginx") // no change remains to be loaded
	host.acceptDroppedAccess()
	t.Run("old errors", func(t *testing.T) { changeBesideOldErrors(t, host.in(t)) })
	t.Run("a dynamic zone", func(t *testing.T) { changeZones(t, host.in(t)) })
	t.Run("the uptime of a container", func(t *testing.T) {
		m := host.in(t)
		const unit = `- {type: systemd_unit, name: nginx.service, state: started, reload_on: ["file:/etc/nginx/**"]}` + "\n"
		m.resources(unit + `- {type: file, path: /etc/nginx/conf.d/t.conf, content: "server { listen 8080; }"}`)
		m.converge()
		m.Shell("echo 1.00 1.00 >/run/uptime; mount --bind /run/uptime /proc/uptime")
		m.resources(unit + `- {type: file, path: /etc/nginx/conf.d/t.conf, content: "server { listen 127.0.0.1:8080; }"}`)
		expectReport(t, "a rejected reload", m.apply(), 1, "8080 failed (98")
	})
}

func changeBesideOldErrors(t *testing.T, m *managed) {
	const rotate = `- {type: file, path: /etc/logrotate.d/app, content: "/var/log/app/none.log {\n}\n", mode: "%s"}`
	m.resources(fmt.Sprintf(rotate, "0644"))
	if o := m.converge(); strings.Contains(o.result.Stdout, "not tested") {
		t.Errorf("a log that does not exist yet: %s", o)
	}
	m.Shell("echo 'rotate many' >/etc/logrotate.d/other")
	m.resources(fmt.Sprintf(rotate, "0664"))
	expectReport(t, "a new error", m.apply(), 1, "writable by group")
	m.resources(fmt.Sprintf(rotate, "0444"))
	expectReport(t, "only the old error", m.apply(), 0, "not tested with logrotate", "bad rotation count")
	const served = "compress\n"
	go http.Serve(m.Listen("127.0.0.1:8099"), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, served) }))
	m.resources(fmt.Sprintf(`- {type: download, path: /etc/logrotate.d/more, url: "http://127.0.0.1:8099/more", sha256: "%x"}`, sha256.Sum256([]byte(served))))
	expectReport(t, "a download beside the old error", m.apply(), 0, "not tested with logrotate")

	m.Shell("install -m 644 /dev/null /etc/sudoers.d/other")
	const sudo = `- {type: file, path: /etc/sudoers.d/t, content: "%s\n", mode: "0440", validate: visudo -c}`
	m.resources(fmt.Sprintf(sudo, "nobody ALL"))
	expectReport(t, "a validator with a new error", m.apply(), 1, "syntax error")
	m.resources(fmt.Sprintf(sudo, "nobody ALL=(root) /bin/true"))
	expectReport(t, "the check", m.check("--validate"), 2, "not tested with the validator", "sudoers.d/other")
	expectReport(t, "a validator with an old error", m.apply(), 0, "not tested with the validator", "sudoers.d/other")

	m.Shell("echo 'no_such_directive;' >/etc/nginx/conf.d/other.conf")
	m.resources(`
	- {type: file, path: /etc/nginx/conf.d/a.conf, content: "# right\n"}
	- {type: systemd_unit, name: nginx.service, state: started, validate: nginx -t, restart_on: ["file:/etc/nginx/**"]}`)
	expectReport(t, "a restart that would fail", m.apply(), 1, "it rejects the old files too")
	m.Shell("rm /etc/nginx/conf.d/other.conf; systemctl is-active nginx")

	// The untested changes remain a warning until an apply has repeated their test without the old error.
	m.Shell("rm /etc/logrotate.d/other")
	m.resources(fmt.Sprintf(rotate, "0644"))
	m.converge()
}

func changeZones(t *testing.T, m *managed) {
	declare := func(serial int) {
		list := `- {type: file, path: /etc/bind/named.conf.local, content: 'zone "fixed.test" { type primary; file "/var/lib/bind/fixed"; }; ` +
			`zone "dynamic.test" { type primary; file "/var/lib/bind/dynamic"; allow-update { localhost; }; };'}` + "\n"
		for _, name := range []string{"fixed", "dynamic"} {
			list += fmt.Sprintf(`- {type: file, path: /var/lib/bind/%s, content: "$TTL 9\n@ SOA ns root %d 9 9 9 9\n@ NS ns\nns A 192.0.2.%[2]d\n"}`+"\n", name, serial)
		}
		m.resources(list + `- {type: systemd_unit, name: named.service, state: started, reload_on: ["file:/etc/bind/**", "file:/var/lib/bind/**"]}`)
	}
	const ask = "dig +short @127.0.0.1 ns.fixed.test ns.dynamic.test"
	declare(1)
	m.converge()
	m.answers(ask, "192.0.2.1\n192.0.2.1")
	declare(2)
	expectReport(t, "the apply", m.apply(), 2, "a dynamic zone needs a restart")
	m.answers(ask, "192.0.2.2\n192.0.2.1")
	if o := m.check(); o.drifted() != "warn: noop file:/var/lib/bind/dynamic" || !strings.Contains(o.result.Stdout, "a dynamic zone needs a restart") {
		t.Errorf("the check: %s", o)
	}
	m.Shell("rndc sync -clean; systemctl restart named")
	m.answers(ask, "192.0.2.2\n192.0.2.2")
	m.converge()
}

// bootWithLibraryRoles returns an old server whose record has the roles that can share a host.
func bootWithLibraryRoles(t *testing.T) *managed {
	m := bootOldServerForRoles(t)
	const together = "sshd auto_updates fail2ban chrony node_exporter mariadb postgresql python_app certbot nginx compose"
	m.Shell(`install -d -m 700 /etc/gyrum /etc/gyrum/secrets; install -m 644 /dev/null /etc/sudoers.d/other; rm /c/hosts/t.yaml
		gyrum role add caddy ` + together + " --catalog /c --host t")
	m.secret("db", "open-sesame")
	m.startPebble()
	m.Write("/srv/compose/web/Dockerfile", "FROM scratch\nCOPY busybox index.html /\nSTOPSIGNAL SIGKILL\nCMD [\"/busybox\", \"httpd\", \"-f\"]\n")
	m.Shell("cp /usr/bin/busybox /srv/compose/web; echo Hello >/srv/compose/web/index.html")
	m.put("hosts/t.yaml", `name: t
roles: [`+strings.ReplaceAll(together, " ", ", ")+`]
values:
  sshd: {key: `+m.Shell("ssh-keygen -q -t ed25519 -N '' -f /root/ann; cat /root/ann.pub")+`}
  chrony: {set_clock: false, sources: [server 127.0.0.1 port 1123]}
  mariadb:
    databases: {shop: {}}
    users: {shop: {password: {secret_ref: "file:/etc/gyrum/secrets/db"}, grants: ["ALL ON shop.*"]}}
  postgresql:
    users: {shop: {password: {secret_ref: "file:/etc/gyrum/secrets/db"}}}
    databases: {shop: {owner: shop}}
  python_app:
    apps:
      shop:
        url: /srv/app.git
        commit: "`+m.Shell("V=1; "+pythonRepository)+`"
        command: python app.py
        health: http://127.0.0.1:8000/
        env: {TOKEN: {secret_ref: "file:/etc/gyrum/secrets/db"}}
  compose:
    apps:
      web: {health: "http://127.0.0.1:8080/", file: 'services: {web: {build: ., ports: ["127.0.0.1:8080:80"]}}'}
  certbot: {agree_to_terms: true, server: "https://localhost:14000/dir", certificates: {acme.example.org: {}}}
  nginx:
    sites: {acme.example.org: {proxy: "http://127.0.0.1:8000"}}
`)
	return m
}

func TestEveryLibraryRoleConvergesOnAnOldServer(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootWithLibraryRoles(t)
	converge := func() {
		t.Helper()
		if o := m.apply(); o.code != 0 || strings.Contains(o.result.Stdout, "not tested") {
			t.Fatalf("the apply: %s", o)
		}
		expectReport(t, "the check", m.check(), 0) // it warns of the drop-in that keeps apt's timers of a test host from firing
	}
	converge()

	m.Shell("systemctl disable -q --now nginx") // Caddy needs its ports
	m.put("hosts/t.yaml", "name: t\nroles: [caddy]\nvalues: {caddy: {sites: {www.example.org: {https: false}}}}\n")
	m.acceptDroppedAccess()
	converge()
}
