package hosts

import (
	"strings"
	"testing"
)

// webd reads its whole configuration, as nginx does. A virtual host alone is not valid. It also writes its log, and fails if it
// has a network.
const webd = `#!/bin/sh
echo tested >>/var/log/webd.log || exit 3
test "$(grep -c : /proc/net/dev)" = 1 || exit 4
grep -q '^server' /etc/webd/webd.conf || { echo "no server in /etc/webd/webd.conf" >&2; exit 1; }
for f in /etc/webd/sites/*; do
	grep -q '^site ' "$f" || { echo "webd: [emerg] unknown directive in $f:$(grep -vn '^site ' "$f" | head -1 | cut -d: -f1)" >&2; exit 1; }
done
`

func TestABadFileDoesNotTakeItsPlace(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Write("/usr/local/bin/webd-test", webd)
	m.unit("webd.service", "[Service]\nExecStart=/bin/sleep infinity\n")
	m.Shell("chmod 755 /usr/local/bin/webd-test; mkdir -p /etc/webd/sites; echo server >/etc/webd/webd.conf; echo 'site a' >/etc/webd/sites/a; systemctl start webd.service")
	declare := func(b string) {
		m.resources(`
			- {type: file, path: /etc/webd/sites/a, content: "site a with more\n"}
			- {type: file, path: /etc/webd/sites/b, content: "` + b + ` b\n"}
			- {type: line, path: /etc/webd/webd.conf, key: workers, line: "workers 4"}
			- type: systemd_unit
			  name: webd.service
			  state: started
			  restart_on: ["file:/etc/webd/sites/a", "file:/etc/webd/sites/b", "line:/etc/webd/webd.conf#workers"]
			  validate: webd-test
		`)
	}
	declare("siet")
	invocation := m.property("webd.service", "InvocationID")
	before := withoutTimes(m.Snapshot("/etc/webd"))
	const refusal = "webd: [emerg] unknown directive in /etc/webd/sites/b:1"
	if o := m.check("--validate"); o.code != 1 || !strings.Contains(o.result.Stdout, refusal) {
		t.Errorf("check --validate: %s", o)
	}
	if o := m.apply(); o.code != 1 || !strings.Contains(o.result.Stdout, refusal) {
		t.Errorf("apply of a bad file: %s", o)
	}
	if changes := before.Changes(withoutTimes(m.Snapshot("/etc/webd"))); len(changes) != 0 {
		t.Errorf("the refused files changed something: %s", strings.Join(changes, "\n"))
	}
	if m.Run("test", "-e", "/var/log/webd.log").Code == 0 {
		t.Error("the validator wrote its log on the host")
	}
	if now := m.property("webd.service", "InvocationID"); now != invocation {
		t.Error("the service was restarted")
	}

	declare("site")
	if o := m.check("--validate"); o.code != 2 {
		t.Errorf("check --validate of good files: %s", o)
	}
	m.converge()
	if now := m.property("webd.service", "InvocationID"); now == invocation {
		t.Error("the service was not restarted with its new configuration")
	}
}

func TestAFileValidatesItself(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.resources(`- {type: file, path: /etc/number, content: "x\n", validate: ["grep", "-q", "^[0-9]*$", "/etc/number"]}`)
	if o := m.apply(); o.code != 1 || m.Run("test", "-e", "/etc/number").Code == 0 || m.Shell("ls -A /etc | grep gyrum- || true") != "" {
		t.Errorf("apply: %s", o)
	}
	m.resources(`- {type: file, path: /etc/number, content: "1\n", validate: ["grep", "-q", "^[0-9]*$", "/etc/number"]}`)
	m.converge()

	m.Write("/etc/three", "old\nkept\n")
	m.resources(`
		- {type: line, path: /etc/three, key: old, match: "^old", state: absent, validate: "grep kept /etc/three"}
		- {type: package, name: gyrum-prober}
		- {type: file, path: /etc/by-package/a, content: "x\n", validate: "cat /etc/by-package/a /usr/bin/gyrum-prober"}
	`)
	if o := m.check("--validate"); o.code != 2 || !strings.Contains(o.find("file:/etc/by-package/a").Note, "only after package:gyrum-prober") {
		t.Errorf("an earlier package brings what the validator needs: %s", o)
	}
	m.resources(`
		- {type: command, id: "command:always", run: "true", idempotent: false}
		- {type: file, path: /etc/four, content: "bad\n", validate: "grep good /etc/four"}
	`)
	if o := m.check("--validate"); o.code != 1 || o.find("file:/etc/four").Blocked == "" {
		t.Errorf("a command that every apply runs excuses nothing: %s", o)
	}
}
