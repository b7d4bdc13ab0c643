package hosts

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// applyPlan executes the plan of a check, which allows one pass and no action that the plan does not list.
func (m *managed) applyPlan() {
	m.t.Helper()
	if o := m.gyrum("apply", "--confirm-plan", m.check().last().PlanHash); o.code != 0 || o.drifted() != "" {
		m.t.Fatalf("the plan does not converge: %s", o)
	}
}

// mustApply runs an apply that has to succeed.
func (m *managed) mustApply(flags ...string) {
	m.t.Helper()
	if o := m.apply(flags...); o.code != 0 {
		m.t.Fatalf("apply %s: %s", flags, o)
	}
}

// printsWords asserts the output of a script, ignoring the kind of white space.
func (m *managed) printsWords(script, want string) {
	m.t.Helper()
	if got := strings.Join(strings.Fields(m.Shell(script)), " "); got != want {
		m.t.Errorf("%s prints %q, want %q", script, got, want)
	}
}

func TestRepairedInputsAreLoaded(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	repairInputs(boot(t))
}

// repairInputs gives each kind of input a unit that restarts, one that reloads and a command. Somebody changes the inputs and loads them
// behind systemd's back, so that the repair restores the recorded digests.
func repairInputs(m *managed) {
	tarball := m.Shell("mkdir /tmp/app; echo 1 >/tmp/app/version; tar -C /tmp/app -cf - version")
	go http.Serve(m.Listen("127.0.0.1:80"), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, tarball) }))
	download := fmt.Sprintf(`type: download, path: /srv/app, url: "http://127.0.0.1/app.tar", sha256: "%x", unpack: true`, sha256.Sum256([]byte(tarball)))
	inputs := []struct{ id, declared, read, damage, want string }{
		{"file:/srv/f", `type: file, path: /srv/f, content: "drop\n"`, "cat /srv/f", "echo accept >/srv/f", "drop"},
		{"file:/srv/gone", "type: file, path: /srv/gone, state: absent", "cat /srv/gone || echo none", "echo x >/srv/gone", "none"},
		{"line:/srv/l#a", `type: line, path: /srv/l, key: a, match: "^a=", line: a=1, create: "0644"`, "cat /srv/l", "echo a=2 >/srv/l", "a=1"},
		{"symlink:/srv/s", "type: symlink, path: /srv/s, target: /etc/passwd", "readlink /srv/s", "ln -sf /etc/group /srv/s", "/etc/passwd"},
		{"directory:/srv/d", "type: directory, path: /srv/d, only_declared: true", "ls /srv/d | wc -l", "touch /srv/d/x", "0"},
		{"download:/srv/app", download, "cat /srv/app/version", "echo 2 >/srv/app/version", "1"},
		{"package:with-conf", `type: package, name: with-conf, version: "2.0"`, "cat /etc/with-conf.conf", "dpkg -i /srv/repo/with-conf*1.0*.deb", "a=2"},
	}
	var declared, consumers, damage string
	m.unit("load@.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh /srv/load-%i\nExecReload=/bin/sh /srv/load-%i\n")
	for i, in := range inputs {
		m.Shell(fmt.Sprintf(`for how in restart reload run; do echo "(%s) >/run/%d-$how" >/srv/load-%[2]d-$how; done`, in.read, i))
		declared, damage = declared+"- {"+in.declared+"}\n", damage+in.damage+"\n"
		for _, how := range []string{"restart", "reload"} {
			consumers += fmt.Sprintf("- {type: systemd_unit, name: load@%d-%s.service, state: started, %[2]s_on: [%q]}\n", i, how, in.id)
		}
		consumers += fmt.Sprintf("- {type: command, id: \"command:c%d\", run: sh /srv/load-%[1]d-run, run_on: [%q]}\n", i, in.id)
	}
	m.resources(declared + consumers)
	m.converge()
	for _, partial := range []bool{false, true} {
		m.Shell(damage + "for load in /srv/load-*; do sh $load; done")
		if partial { // with a catalog that has none of the consumers, like that of an undo
			m.resources(declared)
			m.mustApply()
			m.resources(declared + consumers)
		}
		m.applyPlan()
		for i, in := range inputs {
			m.printsWords(fmt.Sprintf("cat /run/%d-*", i), in.want+" "+in.want+" "+in.want)
		}
	}

	m.Shell("rm /run/?-r*; touch /srv/f /srv/l /srv/d; chmod 600 /srv/f")
	m.resources(strings.Replace(declared, `"2.0"`, `"2.0", hold: true`, 1) + consumers)
	m.converge()
	m.printsWords("find /run -name '?-r*'", "") // neither a touch, a mode nor a hold loads anything
}

// generator stands in for Ubuntu's sshd-socket-generator, which writes nothing for the default port, and for Podman's.
const generator = `#!/bin/sh
port=$(cat /etc/port)
if [ "$port" != 22 ]; then
	mkdir "$1/port.socket.d"
	printf '[Socket]\nListenStream=\nListenStream=127.0.0.1:%s\n' "$port" >"$1/port.socket.d/port.conf"
fi
for f in $(find /etc/containers/systemd -name '*.container'); do
	unit=$(basename "$f" .container).service
	{ printf '[Unit]\nSourcePath=%s\n' "$f"; cat "$f" "$f".d/*.conf; } >"$1/$unit"
	if grep -q WantedBy "$f"; then mkdir -p "$1/multi-user.target.wants"; ln -s "../$unit" "$1/multi-user.target.wants/"; fi
done
`

func TestInputsOfGenerators(t *testing.T) {
	t.Parallel()
	generateUnits(boot(t))
}

func generateUnits(m *managed) {
	m.Write("/lib/systemd/system-generators/test-generator", generator)
	m.Shell("chmod 755 /lib/systemd/system-generators/test-generator; echo 22 >/etc/port; mkdir -p /etc/containers/systemd/web.container.d")
	m.Write("/etc/systemd/system/port@.service", "[Service]\nExecStart=/bin/echo hello\nStandardOutput=socket\n")
	m.unit("port.socket", "[Socket]\nListenStream=127.0.0.1:22\nAccept=yes\n")
	for _, c := range []struct {
		port   string
		before func()
	}{
		{"22", func() {}},
		{"2222", func() {}},
		{"2223", func() { m.exits(2, m.apply("--only", "file").result, `"not-loaded"`) }},
		{"2224", func() { m.Shell("echo 2224 >/etc/port") }},
		{"2225", func() { m.killAfterWriting("/etc/port", "2225"); m.Shell("systemctl restart port.socket") }},
		{"22", func() {}},
	} {
		m.resources(`- {type: file, path: /etc/port, content: "` + c.port + `\n"}
			- {type: systemd_unit, name: port.socket, state: started, restart_on: ["file:/etc/port"]}`)
		c.before()
		m.applyPlan()
		m.printsWords("bash -c 'cat </dev/tcp/127.0.0.1/"+c.port+"'", "hello")
	}

	const install = "[Install]\nWantedBy=multi-user.target\n"
	quadlet := func(name, text string) string {
		return fmt.Sprintf("- {type: file, path: /etc/containers/systemd/%s.container, content: %q}\n"+
			"- {type: systemd_unit, name: %[1]s.service, state: started, enabled: true}\n", name, recorder+text)
	}
	const dropIn = "- {type: file, path: /etc/containers/systemd/web.container.d/a.conf, "
	second := quadlet("web", "Environment=VALUE=2\n"+install)
	for _, c := range [][2]string{
		{quadlet("web", install), "0"},
		{second, "2"},
		{second + dropIn + `content: "[Service]\nEnvironment=VALUE=3\n"}`, "3"},
		{second + dropIn + "state: absent}", "2"},
	} {
		m.resources(c[0])
		m.applyPlan()
		m.printsWords("cat /run/web.service", c[1])
	}
	m.resources(quadlet("dropped", install) + second)
	m.applyPlan()
	m.resources(`- {type: file, path: /etc/port, content: "22\n"}` + "\n" + second)
	if r := m.Run(command("cleanup", "--auto-confirm")...); r.Code != 0 {
		m.t.Errorf("cleanup: %s", r)
	}
	m.printsWords("systemctl is-active dropped web; ls /etc/containers/systemd/*.container", "inactive active /etc/containers/systemd/web.container")
	m.Write("/etc/containers/systemd/copied.container", recorder+install)
	m.resources(quadlet("copied", install))
	m.applyPlan()
	m.printsWords("cat /run/copied.service", "0")
	m.resources(quadlet("manual", ""))
	if o := m.apply(); o.code != 1 || !strings.Contains(o.result.Stdout, "add an [Install] section") {
		m.t.Errorf("a quadlet that does not start at boot: %s", o)
	}
}
