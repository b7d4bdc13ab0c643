package hosts

import (
	"fmt"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const (
	// askSite prints the header that tells the versions of the site apart. It fails unless the key belongs to the certificate.
	askSite    = "curl -sI --cacert /etc/ssl/site.crt https://localhost:8443/ | grep -o 'X-Version: [a-z]*'"
	siteInputs = `["file:/etc/apache2/conf-enabled/site.conf", "file:/etc/ssl/private/site.key"]`
	// missingAddress passes apache2ctl configtest, which binds nothing.
	missingAddress = `Listen 192.0.2.99:8080\n`
)

// declareApache declares a site with TLS. key names one of the keys in /etc/gyrum, and more is added to the site's configuration.
func (m *managed) declareApache(version, key, more string) {
	m.resources(fmt.Sprintf(`
	- {type: file, path: /etc/ssl/private/site.key, mode: "0600", content: {secret_ref: "file:/etc/gyrum/%s.key"}}
	- type: file
	  path: /etc/apache2/conf-enabled/site.conf
	  content: "Listen 8443\n<VirtualHost *:8443>\nSSLEngine on\nSSLCertificateFile /etc/ssl/site.crt\nSSLCertificateKeyFile /etc/ssl/private/site.key\nHeader always set X-Version %s\n</VirtualHost>\n%s"
	- {type: systemd_unit, name: apache2.service, state: started, reload_on: %s}`, key, version, more, siteInputs))
}

func TestAnOutageIsUndone(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.Base()
	recipe.Archive = []string{"openssh-server", "sudo", "apache2", "curl", "openssl"}
	recipe.Installed = []string{"apache2", "curl", "openssl"}
	host := bootSSH(t, "t", recipe, nil)
	host.Shell(`mkdir -p /etc/gyrum; cd /etc/gyrum; umask 077
		for name in wrong right; do
			openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout $name.key -out /etc/ssl/site.crt
		done
		a2enmod -q ssl headers; systemctl restart apache2`)
	const local = "/opt/gyrum/gyrum apply --catalog /c --auto-confirm"
	withSite := func(name, settings string, run func(m *managed)) {
		host.sshCase(name, func(m *managed) {
			m.put("catalog.yaml", settings)
			m.declareApache("old", "right", "")
			m.Shell(local)
			m.prints(askSite, "X-Version: old")
			run(m)
			m.prints(askSite, "X-Version: old")
			m.prints("cmp /etc/gyrum/right.key /etc/ssl/private/site.key && find /var/lib/gyrum -name '*unconfirmed*'", "")
		})
	}

	withSite("a reload kills Apache", "{}", func(m *managed) {
		m.declareApache("new", "right", missingAddress)
		m.exits(1, m.Try(local), "could not bind to address 192.0.2.99", "has brought down apache2.service, and was undone")
	})
	withSite("a reload kills Apache over SSH", "undo_on: outage", func(m *managed) {
		m.declareApache("new", "right", missingAddress)
		out := m.says(1, "gyrum ssh apply --auto-confirm", "could not bind to address 192.0.2.99", "and was undone")
		m.saysNot(out, "To undo", "too late")
		m.saysNot(m.says(2, "gyrum ssh check"), "repair the host")
	})
	withSite("a wrong key", "undo_on: never", func(m *managed) {
		m.declareApache("old", "wrong", "")
		m.exits(1, m.Try(local+" --undo-on outage"), "do not match", "and was undone")
	})
	withSite("a wrong key over SSH", "{}", func(m *managed) {
		m.declareApache("old", "wrong", "")
		m.operator(1, atTerminal("gyrum ssh apply", "Type yes", "yes"), "was undone")
	})
	withSite("a command keeps the undo from being automatic", "undo_on: outage", func(m *managed) {
		m.resources(`
		- {type: file, path: /etc/apache2/conf-enabled/more.conf, content: "` + missingAddress + `"}
		- type: command
		  id: "command:reload"
		  run: systemctl reload apache2; until systemctl -q is-failed apache2; do sleep .1; done
		  run_on: ["file:/etc/apache2/conf-enabled/more.conf"]`)
		r := m.Try(local)
		m.exits(1, r, "it cannot restore command:reload", "to undo it, run gyrum undo")
		m.prints(askSite, "")
		m.Shell("/opt/gyrum/gyrum undo last --auto-confirm")
	})
	withSite("a key that has left the agent is not blamed on the host", "undo_on: lockout", func(m *managed) {
		m.temporarily("/etc/ssh/sshd_config.d/a.conf", "PasswordAuthentication yes")
		m.Shell(reloadSSHD + "; mv /home/op/.ssh/id_ed25519 /home/op/key")
		defer m.Shell("mv /home/op/key /home/op/.ssh/id_ed25519")
		m.resources(`
		- {type: file, path: /etc/harmless, content: new}
		- {type: command, id: "command:expire", run: "SSH_AUTH_SOCK=/home/op/agent ssh-add -D", run_on: ["file:/etc/harmless"]}`)
		out := m.says(1, "ssh-agent -a ~/agent sh -c 'ssh-add ~/key; gyrum ssh apply --auto-confirm'", "your key or your agent")
		m.saysNot(out, "repair the host")
		if n := m.logged("Failed password") + m.logged("Failed none"); n > 0 {
			m.t.Errorf("ssh has sent %d empty passwords", n)
		}
	})
}
