package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// services declares a web server with 20 virtual hosts, an SSH server and a rule for sudo. Each replacement puts a typing error into it.
func services(replace ...string) string {
	var b strings.Builder
	b.WriteString(`- {type: package, name: nginx}
- {type: package, name: openssh-server}
- {type: package, name: sudo}
`)
	for i := range 20 {
		fmt.Fprintf(&b, `- {type: file, path: /etc/nginx/conf.d/site-%[1]d.conf, content: "server {\n  listen 80%02[1]d;\n  return 200 site-%[1]d;\n}\n"}
`, i)
	}
	b.WriteString(`- {type: systemd_unit, name: nginx.service, state: started, reload_on: ["file:/etc/nginx/**"], validate: nginx -t}
- {type: file, path: /etc/ssh/sshd_config.d/hardening.conf, content: "PermitRootLogin no\nMaxAuthTries 3\n"}
- {type: systemd_unit, name: ssh.service, state: started, reload_on: ["file:/etc/ssh/**"], validate: mkdir -p /run/sshd && sshd -t}
- {type: file, path: /etc/sudoers.d/admins, content: "%admins ALL=(ALL) ALL\n", mode: "0440", validate: visudo -c}
`)
	return strings.NewReplacer(replace...).Replace(b.String())
}

// TestATypoStopsNoService has the mistakes of which administrators are afraid. Nothing on the host changes, the service runs on, and the
// error names the file and the line.
func TestATypoStopsNoService(t *testing.T) {
	t.Parallel()
	recipe := realhost.Base()
	recipe.Archive = []string{"nginx", "openssh-server", "sudo"}
	m := &managed{t: t, catalog: t.TempDir()}
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	m.resources(services())
	m.Host = realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "t", Binds: []realhost.Bind{
		{Outside: m.catalog, Inside: "/c"}, {Outside: program, Inside: "/opt/gyrum"}, ownCache(t),
	}})
	m.converge()
	for name, tt := range map[string]struct{ right, typo, file, line, runs string }{
		"one of 20 virtual hosts": {"return 200 site-13;", "retrun 200 site-13;", "/etc/nginx/conf.d/site-13.conf", ":3", "nginx.service"},
		"sshd_config":             {"MaxAuthTries 3", "MaxAuthTrys 3", "/etc/ssh/sshd_config.d/hardening.conf", " 2", "ssh.service"},
		"a sudoers file":          {"%admins ALL=(ALL) ALL", "%admins ALL=(ALL ALL", "/etc/sudoers.d/admins", ":1", "nginx.service"},
	} {
		t.Run(name, func(t *testing.T) {
			m := m.in(t)
			m.resources(services(tt.right, tt.typo))
			before, process := withoutTimes(m.Snapshot("/etc")), m.property(tt.runs, "MainPID")
			o := m.apply()
			if o.code != 1 || !strings.Contains(o.result.Stdout, tt.file) || !strings.Contains(o.result.Stdout, tt.file+tt.line) && !strings.Contains(o.result.Stdout, "line"+tt.line) {
				t.Errorf("the error does not name %s and the line%s: %s", tt.file, tt.line, o)
			}
			if changes := before.Changes(withoutTimes(m.Snapshot("/etc"))); len(changes) != 0 {
				t.Errorf("it changed something: %s", strings.Join(changes, "\n"))
			}
			if now := m.property(tt.runs, "MainPID"); now != process || m.active(tt.runs) != "active" {
				t.Errorf("%s has the process %s instead of %s", tt.runs, now, process)
			}
		})
	}
	m.resources(services("return 200 site-13;", "return 200 new-13;"))
	process := m.property("nginx.service", "MainPID")
	m.converge()
	if now := m.property("nginx.service", "MainPID"); now != process {
		t.Error("nginx was restarted, and not reloaded")
	}
	if got := m.Shell(`bash -c 'exec 3<>/dev/tcp/127.0.0.1/8013; printf "GET / HTTP/1.0\r\n\r\n" >&3; tail -n1 <&3'`); got != "new-13" {
		t.Errorf("nginx answers %q", got)
	}
}
