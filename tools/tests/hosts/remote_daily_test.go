package hosts

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/tools/tests/realhost"
)

// sshStep is printedCommand for a subcommand of gyrum ssh. It fails if that lacks the user's
// --state-dir, or if the output names a local command.
func (m *managed) sshStep(out, name string) string {
	m.t.Helper()
	if local := regexp.MustCompile(`gyrum (status|doctor|pause|confirm|undo|cleanup|check|apply|history|show|patch)\b`).FindString(out); local != "" {
		m.t.Errorf("%q does not work on the controller: %s", local, out)
	}

	command := m.printedCommand(out, "gyrum ssh "+name)
	if !strings.Contains(command, " --state-dir=") {
		m.t.Fatalf("gyrum ssh %s is not recommended with the user's flags: %s", name, out)
	}
	return command
}

func TestSSHDailyWork(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	host := bootSSH(t, "t", realhost.WithArchive(), nil)
	const state, kept = " --state-dir=/var/lib/daily", "- {type: file, path: /srv/kept, content: a}\n"
	host.sshCase("a dropped site is noted and removed", func(m *managed) {
		m.operator(0, m.sshStep(m.operator(1, "gyrum ssh status"+state), "check"))
		m.resources(kept + "- {type: file, path: /srv/site, content: a, owner: plain}\n- {type: file, path: /etc/issue, content: a}")
		m.put(catalog.RevisionFile, strings.Repeat("a", 40))
		if out := m.operator(0, "gyrum ssh apply --auto-confirm"+state); strings.Contains(out, "upstream") {
			m.t.Errorf("the uploaded catalog is taken for a checkout: %s", out)
		}
		m.resources(kept)
		if out := m.operator(0, "gyrum ssh check --only file"+state); strings.Contains(out, "cleanup") {
			m.t.Errorf("a selection has the note: %s", out)
		}
		m.operator(0, "gyrum ssh check -o json"+state, `"dropped":["file /srv/site","file /etc/issue"]`)
		m.operator(0, "gyrum ssh untracked /srv t"+state, "t | /srv/site")
		cleanup := m.sshStep(m.operator(0, "gyrum ssh check"+state, "2 resources that gyrum managed on t are no longer"), "cleanup")
		m.operator(3, cleanup, "- file  /srv/site", "/etc/issue: it was there before")
		if out := m.operator(0, cleanup+" --auto-confirm", "1 host converged"); strings.Count(out, "it was there before") != 1 {
			m.t.Errorf("what stays must be listed once: %s", out)
		}
		m.prints("ls /srv/kept /srv/site; cat /etc/issue", "/srv/kept\na")
		if out := m.operator(0, "gyrum ssh check"+state); strings.Contains(out, "cleanup") {
			m.t.Errorf("the note outlasts the cleanup: %s", out)
		}
		m.operator(0, cleanup+" -o json", `"items":[]`)
		m.operator(3, "gyrum ssh undo t"+state, "plain:root")
		m.operator(0, "gyrum ssh show t"+state, "t | cleanup", "/srv/site")
		m.operator(0, m.sshStep(m.operator(1, "gyrum ssh show t --run 'last#7'"+state), "show"), "/srv/site")
		m.operator(0, m.sshStep(m.operator(1, "gyrum ssh show t --run 7Z"+state), "history")+" --verify", "anchor sha256:")
		m.operator(0, "gyrum ssh history prune t --runs 1"+state, "t | removed 1 run")
		m.operator(0, "gyrum ssh history verify t"+state, "1 run removed by retention")
	})
	host.sshCase("a dropped line is noted until a cleanup has listed it", func(m *managed) {
		m.resources(kept + "- {type: line, path: /etc/issue.net, key: k, line: a}")
		m.operator(0, "gyrum ssh apply --auto-confirm"+state)
		m.resources(kept)
		m.operator(0, m.sshStep(m.operator(0, "gyrum ssh check"+state, "(file /etc/issue.net)"), "cleanup"), "declare the line absent")
		if out := m.operator(0, "gyrum ssh check"+state); strings.Contains(out, "cleanup") {
			m.t.Errorf("the note outlasts the cleanup: %s", out)
		}
	})
	host.sshCase("a cleanup does not call a drifted host in sync", func(m *managed) {
		m.resources(kept + "- {type: file, path: /srv/missing, content: a}")
		if out := m.operator(0, "gyrum ssh cleanup"+state, "1 host: 1 with nothing to remove", "t   nothing to remove"); strings.Contains(out, "in sync") {
			m.t.Errorf("/srv/missing is drift: %s", out)
		}
	})
	host.sshCase("a cleanup that reloads a unit leaves no reload due", func(m *managed) {
		const state, site = " --state-dir=/var/lib/reloads", "\n- {type: file, path: /srv/d/site, content: a}"
		const role = `- {type: file, path: /srv/d/default, state: absent}
- {type: systemd_unit, name: d.service, state: started, reload_on: ["file:/srv/d/*"]}`
		m.unit("d.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\nExecReload=sh -c 'ls /srv/d >/srv/read'\n")
		m.Shell("mkdir /srv/d; touch /srv/d/default; systemctl start d")
		m.resources(role + site)
		m.operator(0, "gyrum ssh apply --auto-confirm"+state)
		m.prints("cat /srv/read", "site")
		m.resources(role)
		m.operator(0, "gyrum ssh cleanup --auto-confirm"+state)
		m.prints("cat /srv/read", "")
		m.operator(0, "gyrum ssh check"+state)
		m.Shell("touch /srv/d/default")
		m.operator(2, "gyrum ssh apply --auto-confirm --skip systemd_unit"+state, "d.service has not loaded")
		m.operator(2, "gyrum ssh check"+state, "has not read its configuration")
	})
	host.sshCase("a pause is ended from the controller", func(m *managed) {
		m.resources(kept + "- {type: file, path: /srv/later, content: a}")
		m.sshStep(m.operator(0, "gyrum ssh pause t --for 1d --reason moving"+state), "pause")
		if r := m.Try("gyrum patch --catalog /c --auto-confirm -o json" + state); r.Code != 3 || !strings.Contains(r.Stdout, `"patch":{`) {
			m.t.Errorf("a paused patch must print its plan and refuse: %s", r)
		}
		m.operator(0, m.sshStep(m.operator(3, "gyrum ssh apply --auto-confirm"+state, "nopw paused", "moving", "\nt was left out because applies are blocked.\n"), "pause"))
		m.operator(0, "gyrum ssh apply --auto-confirm"+state)
	})
	host.sshCase("an unconfirmed apply is undone at once", func(m *managed) {
		m.resources("- {type: file, path: /srv/risky, content: a}\n- {type: command, id: 'command:fail', run: 'false', creates: /never}")
		m.operator(1, "gyrum ssh apply --auto-confirm --rehearse -o json"+state, "did not converge on a copy", `"output":[{"schema"`)
		confirm := m.sshStep(m.operator(1, "gyrum ssh apply --auto-confirm --confirm-within 1h"+state), "confirm")
		m.operator(3, m.sshStep(m.operator(3, "gyrum ssh apply --auto-confirm"+state, "awaiting confirmation"), "undo"), "/srv/risky")
		m.operator(0, confirm+" --undo")
		m.prints("ls /srv/risky; systemctl is-active gyrum-undo.timer", "inactive")
	})

	host.Shell("cd /proc/sys/kernel/random; umount boot_id; mount --bind uuid boot_id") // each login looks like another machine
	host.Shell("/usr/sbin/sshd -p 2222 -o PidFile=none -o MaxStartups=2 -o PasswordAuthentication=yes")
	for i := range 6 {
		host.put(fmt.Sprintf("hosts/h%d.yaml", i), fmt.Sprintf("name: h%d\nroles: [t]\nlabels: {few: '%t'}\n", i, i < 2))
	}
	const behind = "Host jump\nHostName t\nPort 2222\nUser pw\n%s\nHost h*\nHostName t\nUser root\nProxyJump jump"
	host.sshCase("a jump host drops logins beyond MaxStartups", func(m *managed) {
		m.temporarily("/etc/jump", fmt.Sprintf(behind, ""))
		m.operator(0, "gyrum ssh check -F /etc/jump 'host:h*'", "6 hosts: 6 in sync")
		if m.logged("MaxStartups") == 0 {
			m.t.Error("sshd dropped no connection")
		}
	})
	host.sshCase("a jump host asks for its password in turns", func(m *managed) {
		m.temporarily("/etc/jump", fmt.Sprintf(behind, "PubkeyAuthentication no"))
		out := m.operator(0, `rm -f ~/typescript; (for n in 1 2; do
			until [ "$(grep -so password: ~/typescript | wc -l)" -ge $n ] || grep -qs 'Script done' ~/typescript; do sleep .1; done; echo open sesame
			done; until grep -qs 'Script done' ~/typescript; do sleep .1; done) | script -efc 'gyrum ssh check -F /etc/jump label.few=true' ~/typescript`, "2 in sync")
		if regexp.MustCompile(`password:[^\n]*password:`).MatchString(out) || m.logged("Failed password")+m.logged("Failed none") > 0 {
			m.t.Errorf("the prompts overlap, or a wrong password was sent: %q", out)
		}
	})
}
