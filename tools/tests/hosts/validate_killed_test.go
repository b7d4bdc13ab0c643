package hosts

import (
	"strings"
	"testing"
)

// Without namespaces, a kill can leave a file in place that its validator would have refused.
func TestNoServiceLoadsAFileWhoseValidatorWasInterrupted(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.unit("app.service", "[Service]\nExecStart=/bin/sh -c 'cp /etc/app.conf /run/loaded; exec sleep infinity'\n")
	m.Shell("echo good >/etc/app.conf; systemctl start app.service")
	m.Await("test -s /run/loaded")
	apply := func(content string) (code int, output string) {
		m.resources(`
			- {type: file, path: /etc/app.conf, content: "` + content + `\n"}
			- type: systemd_unit
			  name: app.service
			  state: started
			  restart_on: ["file:/etc/app.conf"]
			  validate: if rm /run/kill; then kill -KILL $(cat /run/apply.pid); fi; grep -q good /etc/app.conf
		`)
		r := m.Try("echo $$ >/run/apply.pid; " +
			"exec setpriv --bounding-set=-sys_admin gyrum apply --catalog /c --host t --auto-confirm")
		return r.Code, r.Stdout + r.Stderr
	}

	m.Shell("touch /run/kill")
	apply("bad")
	m.Shell("test ! -e /run/kill; grep bad /etc/app.conf")
	invocation := m.property("app.service", "InvocationID")
	code, output := apply("bad")
	isRestarted := m.property("app.service", "InvocationID") != invocation
	if code != 1 || isRestarted || !strings.Contains(output, "interrupted apply") {
		t.Errorf("the apply after the kill exited with %d; restarted: %v\n%s", code, isRestarted, output)
	}

	code, output = apply("good again")
	if code != 0 {
		t.Errorf("the corrected file: %s", output)
	}
	m.Await("grep again /run/loaded")
}
