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
