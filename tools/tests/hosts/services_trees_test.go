package hosts

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestServicesTestCheckoutsAndArchives gives nginx its site from a checkout, and then from an archive.
func TestServicesTestCheckoutsAndArchives(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.WithArchive()
	m := bareWith(t, &recipe, ownCache(t))
	m.Shell(`DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends git nginx curl
		git init -q /srv/origin; echo 'include /srv/sites/*.conf;' >/etc/nginx/conf.d/sites.conf; systemctl start nginx`)
	commit := func(reply string) string {
		m.Write("/srv/origin/site.conf", "log_format site '$status';\nserver { listen 8098; include /srv/sites/parts/reply; }\n")
		m.Write("/srv/origin/parts/reply", reply+"\n")
		return m.Shell("cd /srv/origin; git add -A; git -c user.name=t -c user.email=t@example.org commit -q --allow-empty -m t; git rev-parse HEAD")
	}
	mux := http.NewServeMux()
	go http.Serve(m.Listen("127.0.0.1:8097"), mux)

	checkout := func(reply string) string {
		return fmt.Sprintf("- {type: git, path: /srv/sites, url: /srv/origin, commit: %q}\n", commit(reply))
	}
	archive := func(reply string) string {
		id := commit(reply)
		content := m.Run("git", "-C", "/srv/origin", "archive", "--format=tar", id).Stdout
		mux.HandleFunc("/"+id, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, content) })
		return fmt.Sprintf("- {type: download, path: /srv/sites, unpack: true, url: \"http://127.0.0.1:8097/%s\", sha256: \"%x\"}\n", id, sha256.Sum256([]byte(content)))
	}
	for _, source := range []struct {
		kind    string
		declare func(reply string) string
	}{{"git", checkout}, {"download", archive}} {
		m.Shell("rm -rf /srv/sites /etc/nginx/conf.d/uses.conf; systemctl restart nginx")
		unit := "- {type: systemd_unit, name: nginx.service, state: started, reload_on: [\"" + source.kind + ":/srv/sites\"]}\n"
		m.resources(source.declare("return 200 one;") + unit)
		m.converge()
		m.answers("curl -s 127.0.0.1:8098", "one")

		m.resources(source.declare("return 200 two") + unit)
		expectReport(t, "a mistake from "+source.kind, m.apply(), 1, "nginx would not start")
		m.Shell("systemctl restart nginx")
		m.answers("curl -s 127.0.0.1:8098", "one")

		m.resources(source.declare("return 200 three;"))
		expectReport(t, "the plan", m.check(), 2, "nothing makes nginx.service load this change; add "+source.kind+":/srv/sites")
		expectReport(t, "the apply", m.apply(), 2)
		expectReport(t, "the check", m.check(), 2, "nginx.service has not loaded the change of /srv/sites/parts/reply")
		m.Shell("systemctl reload nginx")
		m.awaitNoWarning()
		m.answers("curl -s 127.0.0.1:8098", "three")

		m.Shell("echo 'access_log /var/log/nginx/site.log site;' >/etc/nginx/conf.d/uses.conf; nginx -t")
		m.resources("- {type: " + source.kind + ", path: /srv/sites, state: absent}")
		expectReport(t, "the removal", m.apply(), 1, "nginx would not start")
		m.resources("- {type: directory, path: /srv/sites, state: absent, force: true}")
		expectReport(t, "the removal of the directory", m.apply(), 1, "nginx would not start")
		m.Shell("nginx -t")
	}
}

// changeAccess makes PostgreSQL's key unreadable for it, or too readable.
func changeAccess(t *testing.T, m *managed) {
	const key = "/etc/ssl/private/ssl-cert-snakeoil.key"
	m.Shell("grep -q '^ssl = on' /etc/postgresql/*/main/postgresql.conf")
	for _, resource := range []string{
		`- {type: file, path: ` + key + `, mode: "0644", group: ssl-cert}`,
		`- {type: file, path: ` + key + `, mode: "0640", group: root}`,
		`- {type: directory, path: /etc/ssl/private, mode: "0700", group: ssl-cert}`,
	} {
		m.resources(resource)
		expectReport(t, resource, m.apply(), 1, "PostgreSQL", "would not start")
	}
	m.resources(`- {type: file, path: ` + key + `, mode: "0644", group: ssl-cert}
		- {type: command, id: "command:nothing", run: touch /run/nothing, creates: /run/nothing}`)
	expectReport(t, "a later action that repairs nothing", m.apply(), 1, "the old files were restored")
	m.prints("stat -c %a:%G /etc/ssl/private "+key, "710:ssl-cert\n640:ssl-cert")

	m.resources(`- {type: file, path: ` + key + `, mode: "0440", group: ssl-cert}`)
	m.converge()
	m.Shell("systemctl start 'postgresql@'$(ls /etc/postgresql)-main; pg_isready; systemctl stop 'postgresql@*'")
}

// changeAPackagesDirectory changes files of a service that has no row in the table.
func changeAPackagesDirectory(t *testing.T, m *managed) {
	m.Repository("/srv/ticker", realhost.Deb{Name: "ticker", Version: "1", Files: map[string]string{
		"/etc/ticker/ticker.ini":                 "[main]\nrate = 1\n",
		"/usr/lib/systemd/system/ticker.service": "[Service]\nExecStart=/bin/sleep infinity\n",
	}})
	m.Shell("dpkg -i /srv/ticker/*.deb; systemctl daemon-reload; systemctl start ticker")
	for _, resource := range []string{
		`- {type: setting, path: /etc/ticker/ticker.ini, format: ini, section: main, key: rate, value: 2}`,
		`- {type: env, path: /etc/ticker/environment, vars: {RATE: "3"}}`,
	} {
		m.resources(resource)
		expectReport(t, "the apply", m.apply(), 0)
		expectReport(t, "the check", m.check(), 0, "ticker.service may not have loaded the change of /etc/ticker/")
		m.Shell("systemctl restart ticker")
		m.awaitNoWarning()
	}
}
