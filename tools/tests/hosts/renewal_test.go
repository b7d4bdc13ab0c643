package hosts

import (
	"fmt"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestAServicePresentsItsRenewedCertificate(t *testing.T) {
	t.Parallel()
	m := bootForNewServices(t, "mosquitto", "openssl")
	m.Shell(makePairs)
	m.put("host-roles/t/files/cert", m.Shell("cat /srv/pairs/1/cert"))
	m.Shell("cp /srv/pairs/1/key /etc/mosquitto/certs")
	m.resources(`
		- {type: file, path: /etc/mosquitto/certs/cert, source: cert, once: true}
		- {type: file, path: /etc/mosquitto/certs/key, content: unused, once: true}
		- type: file
		  path: /etc/mosquitto/conf.d/tls.conf
		  content: "listener 8883\ncertfile /etc/mosquitto/certs/cert\nkeyfile /etc/mosquitto/certs/key\n"
		- {type: systemd_unit, name: mosquitto.service, state: started, restart_on: ["file:/etc/mosquitto/**"]}
	`)
	m.converge()

	for _, c := range []struct{ pair, hook, plan string }{
		{"2", "true", "start systemd_unit:mosquitto.service"},
		{"1", "systemctl reload mosquitto", ""},
		{"2", "systemctl restart mosquitto", ""},
	} {
		m.Shell("cp /srv/pairs/" + c.pair + "/* /etc/mosquitto/certs; " + c.hook + "; journalctl --sync")
		planned := m.check()
		hasWarning := c.plan == "" && len(planned.last().Items) != 0
		if planned.drifted() != c.plan || hasWarning {
			t.Fatalf("after the hook %q: %s", c.hook, planned)
		}

		m.converge()
		m.Await("openssl s_client -connect 127.0.0.1:8883 </dev/null | grep '^subject=.*v" + c.pair + "'")
	}
}

func TestABrokenRenewalStopsNoService(t *testing.T) {
	t.Parallel()
	m := bootForNewServices(t, "nginx", "openssl")
	m.Shell(makePairs + "; cp -r /srv/pairs/1 /srv/tls")
	const role = `
		- {type: file, path: /srv/tls/cert, content: unused, once: true}
		- {type: file, path: /srv/tls/key, content: unused, once: true}
		- type: file
		  path: /etc/nginx/conf.d/tls.conf
		  content: "server { listen 443 ssl; ssl_certificate /srv/tls/cert; ssl_certificate_key /srv/tls/key; }"
		- type: systemd_unit
		  name: nginx.service
		  state: started
		  restart_on: ["file:/srv/tls/**", "file:/etc/nginx/**"]
	`
	const presents = "openssl s_client -connect 127.0.0.1:443 </dev/null | grep ^subject=.*v"
	m.resources(role)
	m.operator(0, "gyrum ssh apply --auto-confirm")

	m.Shell("cp /srv/pairs/2/cert /srv/tls") // the hook forgets the key
	t.Log(m.operator(1, "gyrum ssh apply --auto-confirm", "nginx would not start", "renewed /srv/tls/cert"))
	m.Shell(presents + "1")

	m.resources(role + "  validate: nginx -t")
	m.operator(1, "gyrum ssh apply --auto-confirm", "nginx.service refused")
	m.Shell(presents + "1")

	m.Shell("cp /srv/pairs/2/key /srv/tls")
	m.operator(0, "gyrum ssh apply --auto-confirm")
	m.Shell(presents + "2")
}

// nginx reveals such a reload by its workers, and Apache by a file that it writes.
func TestARenewalMayReloadWithoutSystemd(t *testing.T) {
	t.Parallel()
	recipe := realhost.Base()
	recipe.Archive = []string{"openssh-server", "sudo", "openssl", "nginx", "apache2"}
	recipe.Installed = []string{"openssl", "nginx", "apache2"}
	m := bootSSH(t, "t", recipe, nil)
	m.Shell(makePairs + `
		systemctl stop nginx apache2; systemctl reset-failed
		rm /etc/nginx/sites-enabled/default; a2enmod -q ssl`)

	const role = `
		- {type: file, path: /srv/tls/cert, content: unused, once: true}
		- {type: file, path: /srv/tls/key, content: unused, once: true}
		- {type: file, path: %s, content: %q}
		- {type: systemd_unit, name: %s.service, state: started, %s: ["file:/srv/tls/**"]}
	`
	const nginxSite = "server { listen 8443 ssl; ssl_certificate /srv/tls/cert; ssl_certificate_key /srv/tls/key; }"
	const apacheSite = "Listen 8443\n<VirtualHost *:8443>\nSSLEngine on\n" +
		"SSLCertificateFile /srv/tls/cert\nSSLCertificateKeyFile /srv/tls/key\n</VirtualHost>\n"
	const presents = "openssl s_client -connect 127.0.0.1:8443 </dev/null | grep ^subject=.*v"
	const rejected = ": >/var/log/nginx/error.log; kill -HUP $(cat /run/nginx.pid); " +
		"until grep emerg /var/log/nginx/error.log; do sleep .1; done"

	for _, c := range []struct{ unit, field, file, site, hook, broken string }{
		{"nginx", "restart_on", "/etc/nginx/conf.d/tls.conf", nginxSite, "nginx -s reload", rejected},
		{"nginx", "reload_on", "/etc/nginx/conf.d/tls.conf", nginxSite, "nginx -s reload", rejected},
		{"apache2", "restart_on", "/etc/apache2/conf-enabled/tls.conf", apacheSite, "apache2ctl graceful", "true"},
	} {
		t.Run(c.unit+" with "+c.field, func(t *testing.T) {
			m := m.in(t)
			m.Shell("systemctl stop nginx apache2; rm -rf /srv/tls; cp -r /srv/pairs/1 /srv/tls")
			m.resources(fmt.Sprintf(role, c.file, c.site, c.unit, c.field))
			m.operator(0, "gyrum ssh apply --auto-confirm")
			m.Await(presents + "1")

			m.Shell("pgrep -f '^nginx: worker' >/run/workers || true; cp /srv/pairs/2/* /srv/tls; " + c.hook)
			m.Await(presents + "2 && ! pgrep -f '^nginx: worker' | grep -xFf /run/workers")
			m.operator(0, "gyrum ssh check", "in sync")

			// A renewal stays due if the service rejects it, as it does without the key, or is not told.
			m.Shell("cat /srv/pairs/[12]/cert >/srv/tls/cert; " + c.broken)
			m.operator(2, "gyrum ssh check", c.unit+".service")
			m.Shell(presents + "2")
		})
	}
}

func TestASecondSSHDIsNoReloadOfTheFirst(t *testing.T) {
	t.Parallel()
	m := bootForNewServices(t)
	m.resources(`
		- {type: file, path: /etc/ssh/sshd_config.d/a.conf, content: "VersionAddendum loaded\n"}
		- {type: systemd_unit, name: ssh.service, state: started, reload_on: ["file:/etc/ssh/**"]}
	`)
	const hasLoaded = "ssh-keyscan 127.0.0.1 2>&1 | grep loaded"
	m.exits(2, m.apply("--only", "file").result, `"not-loaded"`)

	m.Shell("/usr/sbin/sshd -p 2222")
	m.Await("test $(cat /run/sshd.pid) != $(systemctl show -P MainPID ssh)")
	m.Shell("! " + hasLoaded)
	m.operator(2, "gyrum ssh check", "ssh.service")

	m.Shell("kill -HUP $(systemctl show -P MainPID ssh)")
	m.Await(hasLoaded)
	m.operator(0, "gyrum ssh check", "in sync")
}
