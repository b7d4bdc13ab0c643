package hosts

import (
	"fmt"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestAnUndoDoesNotLockOut gives the operator a new laptop, whose key only the catalog has.
func TestAnUndoDoesNotLockOut(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	host := bootSSH(t, "t", realhost.WithArchive(), nil)
	host.put("catalog.yaml", "undo_on: outage\n")
	host.Shell(`sed -i 's|^AuthorizedKeysFile|& .ssh/authorized_keys|' /etc/ssh/sshd_config.d/test.conf
		systemctl restart ssh; runuser -u op -- ssh-keygen -q -t ed25519 -N '' -f /home/op/laptop`)
	host.Write("/etc/laptop", "IdentityFile /home/op/laptop\nStrictHostKeyChecking accept-new\nLogLevel ERROR\n")

	const takenBack = "the undo was taken back through the first connection, and a new login works"
	const undoFromLaptop = undoAll + " -F /etc/laptop"
	const sudoRule = `- {type: file, path: /etc/sudoers.d/%[1]s, mode: "0440", content: "%[1]s ALL=NOPASSWD: ALL\n"}
	`
	publicKey := host.Shell("cat /home/op/laptop.pub")
	laptopKey := func(user string) string {
		return fmt.Sprintf("- {type: ssh_key, user: %s, name: laptop, key: %q}\n", user, publicKey)
	}
	fromLaptop := func(user string) string { return "ssh -F /etc/laptop " + user + "@t sudo -n true" }

	host.sshCase("it would remove the key that runs it", func(m *managed) {
		m.resources(laptopKey("nopw"))
		m.operator(0, applyAll)

		out := m.operator(1, undoFromLaptop, takenBack, "--undo-on never")
		m.operator(0, fromLaptop("nopw"))
		m.prints("ls "+pendingFile, "")
		hasKey := m.probe("grep -c ssh- ~nopw/.ssh/authorized_keys", "1")
		m.follow(out, advice{command: "gyrum ssh apply", keeps: []probe{hasKey}})

		m.operator(1, undoFromLaptop+" --undo-on never", "the changes stay")
		m.operator(255, fromLaptop("nopw"))
	})
	host.sshCase("it would take sudo away", func(m *managed) {
		m.resources(laptopKey("plain"))
		m.operator(0, applyAll)
		m.resources(laptopKey("plain") + fmt.Sprintf(sudoRule, "plain"))
		m.operator(0, applyAll)
		m.logInAs("plain@t")

		m.operator(1, undoFromLaptop, "the sudo rules of plain", takenBack)
		m.operator(0, fromLaptop("plain"))
	})
	host.sshCase("it would remove the account, and restores root's login", func(m *managed) {
		m.logInAs("root@t")
		m.acceptDroppedAccess()
		m.resources("- {type: user, name: admin, home: /home/admin, create_home: true}\n" + laptopKey("admin") +
			fmt.Sprintf(sudoRule, "admin") + fileWith(sshdDropIn, "PermitRootLogin no") +
			`- {type: systemd_unit, name: ssh.service, state: started, reload_on: ["file:` + sshdDropIn + `"]}`)
		m.operator(0, applyAll, "ssh: admin@t")
		m.logInAs("admin@t")

		m.operator(1, undoFromLaptop, "as root", takenBack) // root lacks the laptop's key
		m.operator(0, fromLaptop("admin"))

		// The account itself cannot go while it runs the undo.
		out := m.operator(1, undoAll, "can no longer log in with sudo, and root can", "update the field ssh first")
		m.prints("ls "+pendingFile, "")
		m.logInAs("root@t")
		m.await("! pgrep -u admin")
		m.follow(out, advice{command: "gyrum ssh undo", repairs: []probe{m.probe("getent passwd admin", "")}})
	})
}
