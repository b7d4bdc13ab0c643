package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestSSHManualEdits(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	host := bootSSH(t, "t", realhost.WithArchive(), nil)
	host.sshCase("a plan says where a difference comes from", func(m *managed) {
		m.unit("idle.service", "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n")
		declare := func(shell string) {
			m.resources("- {type: systemd_unit, name: idle.service, state: started}\n- {type: user, name: ann, shell: " + shell + "}")
		}
		declare("/bin/sh")
		m.operator(0, "gyrum ssh apply --auto-confirm")

		m.Shell("systemctl kill --signal=KILL idle.service")
		m.await("systemctl is-failed idle.service")
		declare("/bin/dash")
		if out := m.operator(2, "gyrum ssh check -v", "changed in the catalog"); strings.Contains(out, "edit") {
			m.t.Errorf("neither a crash nor a change in the catalog is a manual edit: %s", out)
		}

		m.Shell("systemctl reset-failed idle.service; usermod --shell /bin/bash ann")
		m.operator(0, atTerminal("gyrum ssh apply", "Type yes", "yes"), "edited on the host, and changed in the catalog too",
			"To keep 1 of them, run: gyrum ssh adopt t --drift", "and overwrite 2 manual edits?")
		m.operator(0, "gyrum ssh history -v --since today user:ann", "nopw as root", "changed: user:ann (overwrote a manual edit)")

		before := m.property("idle.service", "InvocationID")
		m.operator(0, "gyrum ssh apply --auto-confirm --rerun systemd_unit:idle.service", "named by --rerun")
		if m.property("idle.service", "InvocationID") == before {
			m.t.Error("--rerun has not restarted the unit")
		}
		m.operator(0, "gyrum ssh check")
	})
	host.sshCase("adopt records what it takes", func(m *managed) {
		const in, state = "cd ~/new; ", " --state-dir=/var/lib/adopted"
		m.Shell("echo one >/srv/site; echo one >/srv/other")
		m.operator(0, "mkdir ~/new; "+in+"gyrum ssh adopt root@t file:/srv/site file:/srv/other --role site"+state)
		m.Shell("echo two >/srv/site")
		m.operator(2, in+"gyrum ssh check"+state, "edited on the host\n", "overwrites 1 manual edit on t")
		m.operator(0, in+"gyrum ssh adopt t --role site"+state, "file:/srv/site: edited on the host", "--drift takes manual edits")

		m.Shell("rm /srv/other") // so an apply creates it, and a cleanup could take it for gyrum's own
		m.operator(0, in+"gyrum ssh apply --auto-confirm"+state)
		m.operator(0, in+"gyrum ssh show t"+state, "-two", "+one")

		m.operator(0, in+"printf 'role: site\\nversion: 1\\nresources: []\\n' >host-roles/site.yaml")
		const note = "no longer in the catalog (file:/srv/other, file:/srv/site)"
		m.operator(0, in+"gyrum ssh check"+state, note)
		m.operator(0, in+"gyrum ssh cleanup --dry-run"+state, "each of these 2, because it was adopted", "  file:/srv/site\n")
		m.operator(0, in+"gyrum ssh check"+state, note)
		m.operator(0, in+"gyrum ssh cleanup --auto-confirm"+state, "each of these 2, because it was adopted", "  file:/srv/other\n")
		m.operator(0, in+"gyrum ssh cleanup --auto-confirm"+state)
		m.prints("cat /srv/site /srv/other", "one\none")
		if out := m.operator(0, in+"gyrum ssh check"+state); strings.Contains(out, "cleanup") {
			m.t.Errorf("the note outlasts the cleanup: %s", out)
		}
	})
}
