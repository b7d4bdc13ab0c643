package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestSSHCleanupOfAdoptedResources(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.WithArchive()
	recipe.Installed = append(recipe.Installed, "nginx", "curl", "git", "ufw", "make")
	host := bootSSH(t, "t", recipe, nil)

	host.sshCase("a cleanup removes what is named, and an undo brings it back", func(m *managed) {
		const (
			in      = "cd ~/new; "
			state   = " --state-dir=/var/lib/adopted"
			site    = "file:/etc/nginx/conf.d/old.conf"
			unit    = "systemd_unit:report.service"
			file    = "file:/etc/systemd/system/report.service"
			shipped = "file:/etc/ssh/sshd_config file:/etc/nginx/nginx.conf"
			probe   = "curl -s localhost:8081; systemctl is-active report; command -v make; ufw status | grep -o 9000"
		)
		m.Write("/etc/nginx/conf.d/old.conf", "server { listen 8081; return 200 \"old \"; }\n")
		m.Shell("sed -i s/IPV6=yes/IPV6=no/ /etc/default/ufw; ufw allow 22/tcp; ufw allow 9000/tcp; ufw --force enable")
		for _, name := range []string{"report", "stays"} {
			m.unit(name+".service", "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n")
		}
		m.Shell("systemctl enable --now report stays nginx; systemctl reload nginx")
		m.Shell("echo '#' | tee -a /etc/nginx/nginx.conf /etc/ssh/sshd_config")
		m.operator(0, "git config --global user.email ann@example.org; mkdir ~/new")
		m.operator(0, in+"gyrum ssh adopt root@t --role site "+
			site+" "+unit+" "+shipped+" ufw_rule:default package:make "+
			"systemd_unit:stays.service systemd_unit:nginx.service systemd_unit:ssh.service"+state)

		const rest = "{type: systemd_unit, name: nginx.service, state: started}, " +
			"{type: ufw_rule, name: ssh, port: 22, proto: tcp}, " +
			"{type: ufw_rule, name: default, policy: deny, only_declared: false}"
		m.operator(0, in+"printf 'role: site\\nversion: 1\\nresources: ["+rest+"]\\n' >host-roles/site.yaml")
		m.operator(0, in+"gyrum ssh apply --auto-confirm"+state,
			"stays.service is no longer in the catalog, but still runs", "--adopted ID")
		m.saysNot(m.operator(0, in+"gyrum ssh check -v"+state, "allow-9000-tcp"), "allow-22-tcp")
		m.operator(64, in+"gyrum ssh cleanup --adopted 'file:/etc/*'"+state, "takes no pattern")

		cleanup := in + "gyrum ssh cleanup" + state
		for _, id := range append(strings.Fields(shipped), site, unit, file, "ufw_rule:allow-9000-tcp", "package:make") {
			cleanup += " --adopted " + id
		}
		m.operator(2, cleanup+" --dry-run", "sshd_config: it belongs to the package openssh-server",
			"/etc/nginx/nginx.conf: it belongs to the package nginx-common",
			"stays.service: it was adopted, and keeps running")
		m.operator(0, cleanup+" --auto-confirm", "1 host converged")
		m.await("! curl -s localhost:8081")
		m.prints(probe, "inactive")
		m.prints("systemctl is-active stays; ls /etc/nginx/nginx.conf /etc/ssh/sshd_config",
			"active\n/etc/nginx/nginx.conf\n/etc/ssh/sshd_config")
		m.saysNot(m.operator(0, in+"gyrum ssh check"+state), "no longer in the catalog")

		m.operator(0, in+"gyrum ssh undo --auto-confirm"+state)
		m.await("curl -s localhost:8081")
		m.prints(probe, "old active\n/usr/bin/make\n9000")
		m.operator(0, in+"gyrum ssh cleanup --dry-run"+state, unit, "package:make", "systemd_unit:stays.service")
		history := m.operator(0, in+"gyrum ssh history -v"+state)
		if strings.Count(history, `who claims to be "ann@example.org"`) != 3 {
			m.t.Errorf("the apply, the cleanup or the undo lacks the claim: %s", history)
		}
		m.operator(0, in+"gyrum ssh history -o json"+state, `claimed_user`)
	})
	host.sshCase("what only gyrum has open is not needed by sshd", func(m *managed) {
		m.Shell("echo UsePAM no >/etc/ssh/sshd_config.d/pam.conf; systemctl restart ssh")
		m.put("catalog.yaml", "prune: true\n")
		m.resources("- {type: file, path: /srv/page/index.html, content: x, parents: true}")
		m.operator(0, "gyrum ssh apply --auto-confirm")
		m.resources("")
		m.saysNot(m.operator(2, "gyrum ssh check", "/srv/page/index.html"), "needed by")
	})
}
