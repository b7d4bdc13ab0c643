package hosts

import (
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestAServiceRetiresInOnePlan(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootForLibrary(t, "t", realhost.Options{}, "openssh-server", "curl")
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	m.Shell("apt-get install -qy nginx; useradd -r app; mkdir -p /etc/cron.d; echo '@daily app true' >/etc/cron.d/jobs")
	m.unit("app.service", "[Service]\nType=exec\nUser=app\nExecStart=/bin/sleep infinity\n")
	m.Shell("systemctl start nginx app")

	const stopped = "- {type: systemd_unit, name: nginx.service, state: stopped, enabled: false}\n"
	m.resources(stopped + "- {type: file, path: /etc/nginx/conf.d/a.conf, content: misspelled;}")
	m.exits(1, m.apply("--only", "file").result, "nginx would not start")

	m.checkMentions("- {type: user, name: app, state: absent}\n- {type: systemd_unit, name: app.service, state: stopped}\n"+stopped+
		"- {type: file, path: /etc/nginx/nginx.conf, state: absent}\n- {type: directory, path: /etc/nginx/sites-available, state: absent, force: true}\n"+
		"- {type: package, name: nginx, state: absent, purge: true}", "/etc/cron.d/jobs (cron would ignore the whole file)")
	m.exits(0, m.gyrum("apply", "--confirm-plan", m.check().last().PlanHash).result)
	m.prints(isOpen(80)+"getent passwd app; command -v nginx", "")
	m.warns(map[string]string{"user:app": "still-needed"})
	m.Shell("rm /etc/cron.d/jobs")
	m.warns(nil)
}
