package hosts

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// addAdministrator adds a user with a key and a sudo rule, so that other people's logins are not the last way in.
func (m *managed) addAdministrator() {
	m.Shell(`useradd -m -s /bin/sh chief; mkdir -p /etc/sudoers.d ~chief/.ssh
		echo 'chief ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/chief; echo 'ssh-ed25519 ` + keyOf("chief") + `' >~chief/.ssh/authorized_keys`)
}

func TestPruningAndUndoMeetFailures(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"openssh-server", "sudo", "nginx", "curl"}
	host := bootSSH(t, "t", recipe, nil)
	host.Shell("systemctl restart nginx")
	const apply, check = "/opt/gyrum/gyrum apply --catalog /c --auto-confirm", "/opt/gyrum/gyrum check --catalog /c"
	const kept = "- {type: file, path: /etc/kept, content: x}\n"
	story := func(name string, run func(m *managed)) {
		host.sshCase(name, func(m *managed) {
			m.put("catalog.yaml", "prune: true\nundo_on: outage\nid: test\n")
			// A story that does not declare nginx would prune an earlier one's site without a reload.
			m.Shell("rm -f /etc/nginx/conf.d/*; systemctl reload nginx")
			run(m)
		})
	}

	story("a site is renamed with a typo", func(m *managed) {
		site := func(name, end string) string {
			return fmt.Sprintf("- {type: directory, path: /srv/%s}\n- {type: file, path: /srv/%[1]s/index.html, content: %[1]s}\n"+
				"- {type: file, path: /etc/nginx/conf.d/%[1]s.conf, content: 'server { listen 8080 default_server; root /srv/%[1]s%s }'}\n", name, end) +
				"- {type: systemd_unit, name: nginx.service, state: started, reload_on: ['file:/etc/nginx/**']}\n"
		}
		m.resources(site("old", ";"))
		m.exits(0, m.Try(apply))
		m.resources(site("new", ""))
		if out := m.says(1, "gyrum ssh apply --auto-confirm"); strings.Count(out, "would not") != 1 {
			m.t.Errorf("the error is not printed once:\n%s", out)
		}
		m.prints("systemctl restart nginx; curl -s localhost:8080", "old")
		m.resources(site("new", ";"))
		m.exits(0, m.Try(apply))
		m.prints("curl -s localhost:8080; ls /srv/old /etc/nginx/conf.d/old.conf 2>/dev/null || true", "new")
	})

	host.Write("/etc/app.conf", "pid /run/app.pid; daemon off; events {} http { server { listen 8081; return 200 app; } }\n")
	unit := func(name, command, more string) string {
		return fmt.Sprintf("- {type: file, path: /etc/systemd/system/%s.service, content: \"[Service]\\nExecStart=%s\\nRestart=always\\n\"}\n"+
			"- {type: systemd_unit, name: %[1]s.service, state: started%[3]s}\n", name, command, more)
	}
	const serve, crashLate = "/usr/sbin/nginx -c /etc/app.conf", "/bin/sh -c 'sleep 4; exit 1'"
	story("a unit is renamed with a wrong command", func(m *managed) {
		m.resources(unit("app", serve, ""))
		m.exits(0, m.Try(apply))
		m.resources(unit("shop", "/bin/false", ""))
		m.says(1, "gyrum ssh apply --auto-confirm", "what it had pruned is back", "systemd_unit:app.service")
		m.prints("curl -s localhost:8081", "app")
		m.says(0, "gyrum ssh undo --auto-confirm")
		m.prints("curl -s localhost:8081; ls /etc/systemd/system/shop.service 2>/dev/null || true", "app")
	})
	story("a service exits after four seconds", func(m *managed) {
		m.resources(unit("app", crashLate, ""))
		m.exits(1, m.Try(apply), "and was undone")
		m.prints("curl -s localhost:8081", "app")
	})
	story("the old version fails its probe", func(m *managed) {
		m.Shell("systemctl reset-failed") // a service that was just in a loop has no outage
		m.resources(unit("app", serve, ", health: {tcp: 8081, timeout: 3s}"))
		m.exits(0, m.Try(apply))
		m.Shell("sed -i s/8081/8082/ /etc/app.conf")
		m.resources(unit("app", "/bin/false", ""))
		m.exits(1, m.Try(apply), "8081", "its undo has failed")
	})

	story("a site that no longer needs its backend has a typo", func(m *managed) {
		site := func(location string) string {
			return "- {type: file, path: /etc/nginx/conf.d/site.conf, " +
				"content: 'server { listen 8090; location / { " + location + " } }'}\n" +
				"- {type: systemd_unit, name: nginx.service, state: started, reload_on: ['file:/etc/nginx/**']}\n"
		}
		const work = "/bin/sleep infinity"
		m.Write("/etc/api.conf",
			"pid /run/api.pid; daemon off; events {} http { server { listen 8091; return 200 api; } }\n")
		api := unit("api", "/usr/sbin/nginx -c /etc/api.conf", "")
		m.resources(api + unit("worker", work, "") + site("proxy_pass http://127.0.0.1:8091;"))
		m.exits(0, m.Try(apply))

		m.resources(unit("renamed", work, "") + site("root /var/www/html"))
		m.says(1, "gyrum ssh apply --auto-confirm", "what it had pruned is back")
		m.prints("systemctl restart nginx; curl -s localhost:8090", "api")
		m.prints("systemctl is-active worker renamed", "inactive\nactive")

		m.resources(unit("renamed", work, "") + site("root /var/www/html;"))
		m.exits(0, m.Try(apply))
		m.prints("systemctl is-active api worker renamed", "inactive\ninactive\nactive")
	})

	story("a service still requires a renamed worker", func(m *managed) {
		const failing = "- {type: command, id: 'command:migrate', run: 'false', creates: /migrated}\n"
		worker := func(name string) string { return unit(name, "/bin/sleep infinity", "") }
		api := func(required string) string {
			return unit("api", `/usr/sbin/nginx -c /etc/api.conf\n[Unit]\nRequires=`+required+`\n[Service]`, "")
		}
		m.resources(worker("renamed") + api("renamed.service"))
		m.exits(0, m.Try(apply))

		m.resources(worker("worker") + failing + api("worker.service"))
		m.exits(1, m.Try(apply), "what it had pruned is back")
		m.prints("curl -s localhost:8091", "api")

		m.resources(worker("worker") + api("worker.service"))
		m.exits(0, m.Try(apply))
		m.prints("systemctl is-active api worker renamed", "active\nactive\ninactive")
	})

	story("a job and a backend are retired beside a typo", func(m *managed) {
		const typo = "- {type: file, path: /etc/nginx/conf.d/typo.conf, content: typo}\n"
		const job = `- {type: file, path: /etc/systemd/system/seed.service, content: "[Service]\nType=oneshot\n` +
			`RemainAfterExit=yes\nExecStart=/bin/cp /etc/kept /srv/data\n"}` + "\n" +
			"- {type: systemd_unit, name: seed.service, state: started}\n"
		backend := func(name string) string {
			m.Write("/etc/"+name+".conf", fmt.Sprintf(
				"pid /run/%s.pid; daemon off; events {} http { server { listen 8092; return 200 %[1]s; } }\n", name))
			const atBoot = `\n[Install]\nWantedBy=multi-user.target\n[Service]`
			return unit(name, "/usr/sbin/nginx -c /etc/"+name+".conf"+atBoot, ", enabled: true")
		}
		failToReplace := func() {
			m.Shell("echo real >/srv/data")
			m.resources(kept + backend("new") + typo)
			m.exits(1, m.Try(apply))
			m.prints("cat /srv/data; curl -s localhost:8092", "real\nnew")
			m.prints("systemctl is-enabled old new", "disabled\nenabled")
			m.Shell("systemctl is-active old | grep -Ex 'inactive|failed'")
		}
		m.resources(kept + job + backend("old"))
		m.exits(0, m.Try(apply))

		failToReplace()
		m.exits(0, m.Try("/opt/gyrum/gyrum undo last --catalog /c --auto-confirm"))
		m.prints("systemctl is-enabled old; curl -s localhost:8092", "enabled\nold")

		failToReplace()
		m.resources(kept + backend("new"))
		m.exits(0, m.Try(apply))
		m.prints("cd /etc/systemd/system; ls new.service old.service seed.service 2>/dev/null || true", "new.service")
	})

	story("a replacement is reverted at once", func(m *managed) {
		const typo = "- {type: file, path: /etc/nginx/conf.d/typo.conf, content: typo}\n"
		backend := func(name string) string {
			command := "/usr/sbin/sshd -D -f /dev/null -p 8095 -o PidFile=/run/" + name // it gives up at once
			return unit(name, command+`\nRestartSec=0\n[Unit]\nStartLimitIntervalSec=1h\nStartLimitBurst=2\n[Service]`, "")
		}
		m.resources(kept + backend("first"))
		m.exits(0, m.Try(apply))
		m.resources(kept + backend("second") + typo)
		m.exits(1, m.Try(apply))
		m.prints("systemctl show -P ActiveState first", "inactive")

		m.resources(kept + backend("first"))
		m.exits(0, m.Try(apply))
		m.prints("systemctl is-active first", "active")
	})

	story("a reload has failed twice", func(m *managed) {
		const nginx = "- {type: systemd_unit, name: nginx.service, state: started, reload_on: ['file:/etc/nginx/**']}\n"
		const undo = "/opt/gyrum/gyrum undo --catalog /c --auto-confirm "
		site := func(port int) string {
			return fmt.Sprintf("- {type: file, path: /etc/nginx/conf.d/z.conf, "+
				"content: 'server { listen %d; }'}\n", port)
		}
		m.resources(unit("worker", "/bin/sleep infinity", "") + site(8093) + nginx)
		m.exits(0, m.Try(apply))

		m.resources(site(22) + nginx) // sshd has this port
		m.exits(1, m.Try(apply))
		m.exits(1, m.Try(apply))
		r := m.Try(undo + "last")
		first := regexp.MustCompile(`the change before it, run .*\b(\w{26})\b`).FindStringSubmatch(r.Stdout + r.Stderr)
		if first == nil {
			m.t.Fatalf("the undo does not lead to the first attempt: %s", r)
		}

		m.exits(0, m.Try(undo+first[1]))
		m.Shell("systemctl restart nginx; curl -s localhost:8093")

		r = m.Try(undo + first[1])
		if strings.Contains(r.Stdout+r.Stderr, "the change before it") {
			m.t.Errorf("a repeated undo leads to a good change: %s", r)
		}
	})

	story("an edit of a job was overwritten", func(m *managed) {
		m.resources(kept + "- {type: cron_job, name: nightly, schedule: '@daily', command: /bin/true}")
		m.exits(2, m.Try(apply), "cron is not running") // the host has none
		m.Shell("echo '# by hand' >>/etc/cron.d/nightly")
		m.exits(2, m.Try(apply), "cron is not running")
		m.resources(kept)
		m.exits(0, m.Try(apply))
		m.Shell("test ! -e /etc/cron.d/nightly")
	})
	story("a key is added, undone and deleted", func(m *managed) {
		m.Shell(`sed -i 's|/etc/ssh/keys|.ssh/authorized_keys /etc/ssh/keys|' /etc/ssh/sshd_config.d/test.conf
			useradd -m ann; install -d -o ann -m 700 ~ann/.ssh; echo 'ssh-ed25519 ` + keyOf("own") + `' | install -o ann -m 600 /dev/stdin ~ann/.ssh/authorized_keys`)
		m.resources(kept + "- {type: ssh_key, user: ann, name: guest, key: 'ssh-ed25519 " + keyOf("guest") + "'}")
		m.exits(0, m.Try(apply))
		m.Shell("/opt/gyrum/gyrum undo last --auto-confirm")
		m.resources(kept)
		m.Shell("/opt/gyrum/gyrum cleanup --catalog /c --auto-confirm")
		m.saysNot(m.Shell(apply+" 2>&1; "+check+" 2>&1"), "authorized_keys")
	})
}
