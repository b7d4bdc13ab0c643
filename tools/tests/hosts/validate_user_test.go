package hosts

import (
	"strings"
	"testing"
)

func TestAValidatorWithoutACopyLeavesTheLogToItsService(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Write("/usr/local/bin/app", `#!/bin/sh -e
		. /etc/app.conf
		echo "${1:-started}" >>"$LOG"
		[ "$1" = --check ] || exec sleep infinity
	`)
	m.Shell("chmod 755 /usr/local/bin/app; useradd -u 4321 app; install -d -o app /var/log/app")

	for _, c := range []struct{ log, user, prefix, warning string }{
		{log: "first", user: "app"},
		{log: "second", user: "4321"},
		{log: "private", user: "app", prefix: "cat /etc/shadow >/dev/null && "},
		{log: "third", user: "app", prefix: "runuser -u app -- ", warning: "may not be used by non-root users"},
	} {
		m.resources(`
			- {type: file, path: /etc/app.conf, content: "LOG=/var/log/app/` + c.log + `\n"}
			- type: file
			  path: /etc/systemd/system/app.service
			  content: "[Service]\nUser=` + c.user + `\nExecStart=/usr/local/bin/app\n"
			- type: systemd_unit
			  name: app.service
			  state: started
			  restart_on: ["file:/etc/app.conf"]
			  validate: ` + c.prefix + `/usr/local/bin/app --check
		`)

		output := m.Shell("setpriv --bounding-set=-sys_admin gyrum apply --catalog /c --host t --auto-confirm")
		m.awaitOutput("cat /var/log/app/"+c.log, "--check\nstarted")
		warns := strings.Contains(output, "passed only as root")
		if warns != (c.warning != "") || !strings.Contains(output, c.warning) {
			t.Errorf("%+v: %s", c, output)
		}
	}
}
