package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestACatalogWithoutSettingsIsProtected has no catalog.yaml.
func TestACatalogWithoutSettingsIsProtected(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	host := bootSSH(t, "t", realhost.WithArchive(), nil)
	const (
		local    = "gyrum apply --catalog /c --auto-confirm"
		schedule = "- {type: command, id: 'command:reboot', run: 'shutdown -r +4', run_on: ['file:/etc/planned']}\n"
		cancel   = "shutdown -c; test ! -e /run/nologin"
	)

	host.sshCase("an unfilled placeholder is refused", func(m *managed) {
		m.resources(fileWith("/etc/db.conf", "password=${secret:db}"))
		m.operator(1, applyAll, "stays literal text")
		m.exits(1, m.Try(local), "stays literal text")
		m.Shell("test ! -e /etc/db.conf")
	})
	host.sshCase("an outage is undone", func(m *managed) {
		m.Write("/etc/app.conf", "good\n")
		m.unit("app.service", "[Service]\nType=exec\nExecStartPre=grep good /etc/app.conf\nExecStart=sleep 1d\n")
		m.Shell("systemctl start app")
		m.resources(fileWith("/etc/app.conf", "bad") +
			"- {type: systemd_unit, name: app.service, state: started, restart_on: ['file:/etc/app.conf']}")

		m.says(1, applyAll, "and was undone")
		m.prints("systemctl is-active app; cat /etc/app.conf", "active\ngood")
		m.exits(1, m.Try(local), "and was undone")
		m.prints("systemctl is-active app; cat /etc/app.conf", "active\ngood")
	})
	host.sshCase("a long watch is announced", func(m *managed) {
		const notice = "watching that app.service stays up for 10 s"
		m.unit("app.service", "[Service]\nExecStart=sh -c 'grep good /etc/app.conf && exec sleep 1d; sleep 2; exit 1'\n")
		m.Write("/etc/app.conf", "good\n")
		m.Shell("systemctl daemon-reload; systemctl reset-failed; systemctl restart app")
		m.resources(fileWith("/etc/app.conf", "late") +
			"- {type: systemd_unit, name: app.service, state: started, restart_on: ['file:/etc/app.conf']}")

		if out := m.says(1, applyAll, "t: "+notice); strings.Count(out, notice) != 1 {
			m.t.Errorf("the notice is repeated: %s", out)
		}
		m.exits(1, m.Try(local), notice)
	})
	host.sshCase("a lock-out is undone", func(m *managed) {
		m.resources(fileWith("/etc/ssh/sshd_config.d/a.conf", "AllowUsers rooot"))
		m.says(1, applyAll, undoneAtOnce)
		m.Shell("systemctl restart ssh")
		m.operator(0, "ssh nopw@t sudo true")
	})
	host.sshCase("a scheduled reboot undoes nothing", func(m *managed) {
		m.resources(fileWith("/etc/planned", "new") + schedule + "- {type: command, id: 'command:await', " +
			"run: 'until test -e /run/nologin; do sleep .1; done', run_on: ['file:/etc/planned']}")
		t.Log(m.says(1, applyAll, "the host is going down"))
		m.operator(255, "ssh nopw@t true")
		m.Shell(cancel)
		m.prints("cat /etc/planned; ls "+pendingFile, "new")
		m.says(0, applyAll, "confirming rollout")
	})
	host.sshCase("it does not excuse /etc/nologin", func(m *managed) {
		m.resources(fileWith("/etc/planned", "newer") + schedule + fileWith("/etc/nologin", "closed"))
		t.Log(m.says(1, applyAll, "the change was undone"))
		m.Shell(cancel)
		m.operator(0, "ssh nopw@t sudo true")
	})
}
