package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestAResultOverSSHHidesNothing(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	m.Repository("/srv/repository", askingPackage,
		realhost.Deb{Name: "mall", Version: "1", Control: []string{"Depends: shop"}})
	m.Shell("echo deb [trusted=yes] file:/srv/repository ./ >/etc/apt/sources.list.d/shop.list; apt-get update -qq")
	m.resources(`
		- {type: package, name: shop}
		- {type: debconf, package: shop, question: shop/password, password: {secret_ref: "file:/root/password"}}`)
	m.Shell("umask 077; echo first-password >/root/password")
	const apply = "gyrum ssh apply --auto-confirm"
	m.operator(0, apply)

	t.Run("a blocked undo", func(t *testing.T) {
		m := m.in(t)
		m.Shell("apt-get install -qqy mall")
		runs := m.Shell("ls /var/lib/gyrum/runs")
		m.operator(1, "gyrum ssh undo --auto-confirm", "would also remove mall")
		m.prints("ls /var/lib/gyrum/runs", runs)
	})

	t.Run("a rotated answer", func(t *testing.T) {
		m := m.in(t)
		const note = "still has the password"
		m.Shell("echo second-password >/root/password")
		m.operator(0, "gyrum ssh check", note)
		m.operator(0, apply, note)
		m.warns(nil)

		m.Shell("echo third-password >/root/password")
		m.warns(map[string]string{"debconf:shop/password": "password-unconfirmed"})
		m.exits(0, m.Run(command("apply", "--auto-confirm")...), note)
		m.warns(nil)
	})

	t.Run("a file that sudo ignores", func(t *testing.T) {
		m := m.in(t)
		const rule = "plain ALL=(ALL) ALL\n"
		for _, fields := range []string{"owner: plain", `mode: "0666"`, `group: plain, mode: "0660"`} {
			m.declines(declaredFile("/etc/sudoers.d/a", rule, fields), "sudo ignores")
		}

		m.Shell("install -o plain /dev/null /etc/sudoers.d/ignored")
		defer m.Shell("rm /etc/sudoers.d/ignored /etc/sudoers.d/a")
		m.resources(declaredFile("/etc/sudoers.d/a", rule, `group: plain, mode: "0640"`))
		m.converge()
		m.warns(nil)
		m.Shell("sudo -l -U plain true")
	})

	const unit = "[Service]\nExecStart=sh -c 'grep -q good /etc/app.conf && exec sleep 1d'\n"
	role := declaredFile("/etc/app.conf", "good", "") + declaredFile("/etc/systemd/system/app.service", unit, "") +
		declaredFile("/etc/systemd/system/app.service.d/a.conf", "[Service]\nNice=1\n", `parents: true, mode: "0755"`) +
		`- {type: systemd_unit, name: app.service, state: started, restart_on: ["file:/etc/app.conf"]}`

	t.Run("a corrected mode", func(t *testing.T) {
		m := m.in(t)
		m.appliesWithWarning(role, "is marked executable")
		role = strings.Replace(role, "0755", "0644", 1)
		m.resources(role)
		m.converge()
		m.warns(nil)
	})

	t.Run("an edit that was taken back", func(t *testing.T) {
		m := m.in(t)
		m.Shell("echo ' debug' >>/etc/app.conf; systemctl restart app")
		m.Await("grep -x sleep /proc/$(systemctl show -P MainPID app)/comm")
		m.Shell("printf good >/etc/app.conf")
		m.warns(map[string]string{"systemd_unit:app.service": "freshness-unknown"})
		m.saysNot(m.operator(0, apply, "1 note about unchanged roles"), "taken back")
		m.operator(0, apply+" -v", "taken back")

		m.Shell("systemctl restart app")
		m.warns(nil)
	})

	t.Run("an undo that leaves its service down", func(t *testing.T) {
		m := m.in(t)
		for _, content := range []string{`"bad"`, `"worse"`} {
			m.resources(strings.Replace(role, `"good"`, content, 1))
			m.operator(1, apply+" --undo-on lockout")
		}
		out := m.operator(2, "gyrum ssh undo --auto-confirm --allow-rollback", "leaves app.service down")
		m.saysNot(out, "converged")
		m.prints("cat /etc/app.conf", "bad")
		t.Log(out)

		m.Try("systemctl daemon-reload; systemctl restart app")
		m.awaitState("app.service", "failed")
		m.resources(role)
		m.converge()
		m.exits(2, m.Try("gyrum undo last --auto-confirm --allow-rollback"), "not converged", "leaves app.service down")
	})

	t.Run("a pruned membership that a process keeps", func(t *testing.T) {
		m := m.in(t)
		m.put("catalog.yaml", "prune: true\n")
		m.resources(role + "\n- {type: membership, user: plain, group: adm}")
		m.converge()
		m.Shell("systemd-run --unit holder --service-type exec --uid plain sleep 1d")

		m.resources(role)
		for range 2 {
			m.operator(2, apply, "1 problem")
			m.operator(2, "gyrum ssh check -q", "differs, 1 problem", "restart the user's services")
		}
		m.Shell("systemctl restart holder")
		m.saysNot(m.operator(0, "gyrum ssh check"), "problem")
	})
}
