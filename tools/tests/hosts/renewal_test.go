package hosts

import "testing"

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
