package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestAnUndoDestroysNothingElse asks sshd and PostgreSQL who can log in after an undo.
func TestAnUndoDestroysNothingElse(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"postgresql-15"}
	host := bootSSH(t, "t", recipe, nil)
	host.Shell("systemctl start postgresql@15-main")
	host.acceptDroppedAccess()
	setPassword := func(m *managed, password string) { m.Shell("umask 077; echo " + password + " >/etc/pw") }

	host.sshCase("keys that were added and revoked by hand", func(m *managed) {
		m.Shell(`sed -i 's|^AuthorizedKeysFile|& .ssh/authorized_keys|' /etc/ssh/sshd_config.d/test.conf
			systemctl restart ssh; cd /root
			for key in declared added revoked; do ssh-keygen -q -t ed25519 -N '' -C $key -f $key; done
			install -d -m 700 -o plain ~plain/.ssh; install -m 600 -o plain revoked.pub ~plain/.ssh/authorized_keys`)
		const admitted = `for key in declared added revoked; do
			ssh -n -o BatchMode=yes -o IdentitiesOnly=yes -i /root/$key plain@t echo $key; done | xargs`
		m.resources(fmt.Sprintf("- {type: ssh_key, user: plain, name: k, key: %q}", m.Shell("cat /root/declared.pub")))
		m.operator(0, applyAll)
		m.Shell("cat /root/declared.pub /root/added.pub >~plain/.ssh/authorized_keys")

		m.operator(3, undoAll, "discard a manual edit", "--allow-rollback")
		m.exits(3, m.Try("gyrum undo last --auto-confirm"), "discard a manual edit")
		m.prints(admitted, "declared added")

		m.operator(0, undoAll+" --allow-rollback")
		m.prints(admitted, "revoked")
	})

	host.sshCase("a file that is too large for a copy", func(m *managed) {
		m.Shell("truncate -s 65M /srv/large")
		m.resources("- {type: file, path: /srv/large, state: absent}\n- {type: file, path: /srv/small, content: x}")
		m.operator(0, applyAll)

		m.operator(2, undoAll, "it cannot restore /srv/large")
		m.prints("ls /srv/small", "")
		m.operator(0, undoAll, "already undone")
	})

	const app = `
		- {type: postgres_role, name: app, password: {secret_ref: "file:/etc/pw"}}
		- {type: env, path: /etc/app.env, mode: "0600", vars: {WORKERS: "2", PGPASSWORD: {secret_ref: "file:/etc/pw"}}}`
	const logIn = `set -a; . /etc/app.env; psql -XAtw -h 127.0.0.1 -U app postgres -c "SELECT $WORKERS"`
	host.sshCase("variables beside a password", func(m *managed) {
		setPassword(m, "needle-one")
		for _, workers := range []string{`"2"`, `"64"`} {
			m.resources(strings.Replace(app, `"2"`, workers, 1))
			m.operator(0, applyAll)
		}
		m.prints(logIn, "64")

		m.operator(0, undoAll)
		m.prints(logIn, "2")
		m.prints("grep -rl needle- /var/lib/gyrum", "")
	})

	host.sshCase("a rotated password", func(m *managed) {
		m.resources(app)
		setPassword(m, "needle-two")
		m.operator(0, applyAll)
		m.operator(3, undoAll, "restore a password that its account no longer has")
		m.prints(logIn, "2")

		setPassword(m, "needle-three")
		m.operator(0, applyAll+" --only postgres_role")
		m.operator(0, applyAll)
		m.operator(3, undoAll, "restore a password that its account no longer has")
		m.prints(logIn, "2")

		m.operator(0, undoAll+" --allow-rollback")
		m.prints(logIn, "")
	})
}
