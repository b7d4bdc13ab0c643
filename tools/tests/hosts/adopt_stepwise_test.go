package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// sharedCertificate lets nginx and Mosquitto use one certificate. Mosquitto cannot see nginx's site.
const sharedCertificate = makePairs + `
install -D -t /etc/ssl/office /srv/pairs/1/cert /srv/pairs/1/key -m 644
openssl req -x509 -key /etc/ssl/office/key -subj /CN=replaced -out /home/op/replaced
rm -r /srv/pairs
cat >/etc/nginx/conf.d/tls.conf <<END
server { listen 8443 ssl; return 200 first;
ssl_certificate /etc/ssl/office/cert; ssl_certificate_key /etc/ssl/office/key; }
END
printf 'listener 8883\ncertfile /etc/ssl/office/cert\nkeyfile /etc/ssl/office/key\n' >/etc/mosquitto/conf.d/tls.conf
mkdir /etc/systemd/system/mosquitto.service.d
printf '[Service]\nInaccessiblePaths=/etc/nginx/conf.d\n' >/etc/systemd/system/mosquitto.service.d/hide.conf
systemctl daemon-reload
systemctl restart nginx mosquitto`

func TestAServerIsAdoptedRoleByRole(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootForNewServices(t, "openssl", "nginx", "mosquitto", "memcached")
	m.Shell(sharedCertificate)
	m.resources("- {type: package, name: memcached}")
	m.operator(0, "cp -r /c ~/new")
	const in = "cd ~/new; "

	m.operator(1, in+"gyrum ssh adopt t --role nginx", "nothing was written", "first adopt with --role mosquitto,")
	m.operator(0, in+"gyrum ssh adopt t --role mosquitto", "in sync with the new roles")

	// nginx has not read this file yet, which is drift too.
	m.Write("/etc/nginx/conf.d/broken.conf", "no_such_directive;\n")
	m.operator(0, "cp -r ~/new ~/other")
	m.operator(0, "cd ~/other; gyrum ssh adopt t --role nginx --state-dir /var/lib/other || test $? = 2",
		"invalid: the validator of systemd_unit:nginx.service", `unknown directive "no_such_directive"`)
	m.Shell("rm /etc/nginx/conf.d/broken.conf")
	m.operator(0, in+"gyrum ssh adopt t --role nginx", "in sync with the new roles")

	report := m.operator(0, in+"gyrum ssh adopt t", "wrote host-roles/memcached.yaml")
	if strings.Contains(report, "invalid:") || strings.Contains(report, "because they exist") {
		t.Errorf("the report finds fault with the earlier roles:\n%s", report)
	}

	m.Shell("systemctl stop memcached")
	m.operator(0, in+"cp ~/replaced host-roles/mosquitto/files/cert && gyrum ssh apply --auto-confirm")
	m.Await(connectTo(11211))
	for _, port := range []string{"8443", "8883"} {
		m.Await("openssl s_client -connect 127.0.0.1:" + port + " </dev/null | grep '^subject=.*replaced'")
	}

	m.keepsRunning("mosquitto", func() {
		m.operator(0, in+"sed -i 's/200 first/200 second/' host-roles/nginx.yaml; gyrum ssh apply --auto-confirm")
		m.Await(`printf 'GET / HTTP/1.0\r\n\r\n' | openssl s_client -quiet -connect 127.0.0.1:8443 | grep second`)
	})
}
