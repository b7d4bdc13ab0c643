package hosts

import (
	"fmt"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestDeletingAnEntryRemovesIt(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"openssh-server", "sudo", "nginx", "curl"}
	m := bootSSH(t, "t", recipe, nil)
	m.Shell(`sed -i 's|/etc/ssh/keys|.ssh/authorized_keys /etc/ssh/keys|' /etc/ssh/sshd_config.d/test.conf; systemctl restart ssh nginx
		for name in bob eve; do ssh-keygen -q -t ed25519 -N '' -f /root/$name; done`)
	site := func(name string) string {
		return fmt.Sprintf("- {type: file, path: /etc/nginx/conf.d/%s.conf, content: 'server { listen 8080 default_server; return 200 %[1]s; }'}\n", name)
	}
	const nginx = "- {type: systemd_unit, name: nginx.service, state: started, reload_on: ['file:/etc/nginx/**']}\n"
	bob := fmt.Sprintf("- {type: ssh_key, user: nopw, name: bob, key: %q}\n", m.Shell("cat /root/bob.pub"))
	const eve = "- {type: user, name: eve, shell: /bin/sh, home: /home/eve, create_home: true}\n"
	eveKey := fmt.Sprintf("- {type: ssh_key, user: eve, name: eve, key: %q}\n", m.Shell("cat /root/eve.pub"))
	const logins = "ssh -i /root/bob -o BatchMode=yes nopw@t echo bob; ssh -i /root/eve -o BatchMode=yes eve@t echo eve; true"
	serves := func(name string) { m.await("test $(curl -s localhost:8080) = " + name) }

	m.put("catalog.yaml", "strict: true\nundo_on: outage\n")
	m.resources(site("old") + nginx + bob + eve + eveKey)
	m.operator(0, "gyrum ssh apply --auto-confirm")
	m.resources(site("old") + nginx + eve + eveKey)
	m.operator(2, "gyrum ssh check", "ssh_key:nopw#bob is no longer in the catalog, but still works on t; to revoke it, run gyrum ssh cleanup")

	m.put("catalog.yaml", "strict: true\nundo_on: outage\nprune: true\n")
	m.resources(site("old") + nginx + bob + eve + eveKey)
	m.operator(0, "gyrum ssh apply --auto-confirm") // it changes nothing, and records the setting
	m.prints(logins, "bob\neve")

	m.resources(site("new") + nginx)
	m.Shell("rm -r /var/lib/gyrum/ssh/gyrum-*") // as after an upgrade, the host lacks the modules of the deleted types
	m.saysNot(m.operator(2, "gyrum ssh check --skip ssh_key", "expires", " no longer in the catalog\n"), "remove key")
	reloads := m.logged("Reloaded nginx.service")
	m.operator(0, atTerminal("gyrum ssh apply", "Type yes", "yes"), "and remove 4 resources that")
	m.prints(logins, "")
	serves("new")
	if n := m.logged("Reloaded nginx.service") - reloads; n != 1 {
		t.Errorf("the rename took %d reloads", n)
	}
	m.saysNot(m.operator(0, "gyrum ssh check"), "no longer in the catalog")

	m.operator(0, "gyrum ssh undo --auto-confirm")
	m.prints(logins, "bob\neve")
	serves("old")

	m.resources(nginx) // the pattern loses its last match
	m.operator(0, "gyrum ssh apply --auto-confirm")
	m.await("! curl -s localhost:8080")
	m.prints(logins, "")
	m.resources(nginx + eve + eveKey)
	m.operator(0, "gyrum ssh apply --auto-confirm")
	m.prints(logins, "eve")
}
