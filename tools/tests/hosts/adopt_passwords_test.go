package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// expectShop asserts that the application of testdata/adopt-passwords.sh, its workers and its backup log in.
func expectShop(t *testing.T, server *realhost.Host) {
	t.Helper()
	const ask = `curl -s http://127.0.0.1:8000/; mariadb --defaults-extra-file=/etc/mysql/backup.cnf -Ne 'SELECT CURRENT_USER()'
		cut -d' ' -f7- /etc/cron.d/snapshot | sed s/bgsave/ping/ | sh`
	var answer realhost.Result
	answers := func() bool {
		answer = server.Try(ask)
		return strings.Join(strings.Fields(answer.Stdout), " ") == "${secret:none} 42 mail image backup@localhost PONG"
	}
	if !poll.Until(answers) {
		t.Fatalf("%s: %s", server.Name(), answer)
	}
}

// TestAdoptedPasswordsAreSharedSecrets adopts a server whose programs share passwords, rotates each, and rebuilds the server.
func TestAdoptedPasswordsAreSharedSecrets(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	network, recipe := realhost.NewNetwork(t), realhost.Base()
	recipe.Archive = []string{"openssh-server", "sudo", "curl", "cron", "mariadb-server", "redis-server"}
	recipe.Installed = []string{"curl"}
	m := bootSSH(t, "t", recipe, network)
	bootServer := func(name string, installed ...string) *realhost.Host {
		recipe.Installed = installed
		h := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: name, Network: network, Binds: []realhost.Bind{ownCache(t)}})
		h.Shell("mkdir -p -m 700 /root/.ssh; echo '" + m.Shell("cat /etc/ssh/keys") + "' >/root/.ssh/authorized_keys")
		m.Shell("echo " + h.Address() + " " + name + " >>/etc/hosts")
		return h
	}
	old := bootServer("old", recipe.Archive...)
	setup, err := readRepository("tools/tests/hosts/testdata/adopt-passwords.sh")
	if err != nil {
		t.Fatal(err)
	}
	old.Shell(string(setup))
	old.Shell("useradd -m dev")
	expectShop(t, old)

	t.Log(m.operator(0, "mkdir ~/new; cd ~/new; gyrum ssh adopt root@old", "this machine is in sync with the new roles",
		"/etc/shop/mail.conf in secrets/old/", "the password of mysql_user:analyst#localhost"))
	m.prints("cd /home/op/new; grep -rl needle .", "")
	m.prints(`cd /home/op/new; grep -rhv 'content: ' host-roles/*.yaml | grep -o '[a-z-]*\.age' | sort -u | xargs`,
		"mysql-backup-password.age mysql-shop-password.age redis-requirepass.age shop-mail-conf.age")
	m.operator(0, "cd ~/new; cat host-roles/*/files/*; for f in secrets/old/*.c*nf.age; do gyrum secret show $f; done",
		"maxmemory 64mb", "MaxAuthTries 4", "#PermitRootLogin", "user = backup")
	m.operator(0, "cd ~/new; gyrum secret show secrets/old/mysql-shop-password.age", "needle@db/'7%")

	for _, name := range []string{"mysql-shop-password", "mysql-backup-password", "redis-requirepass"} {
		m.operator(0, "cd ~/new; gyrum secret generate --force secrets/old/"+name+".age && gyrum ssh apply old --auto-confirm", "1 host converged")
		expectShop(t, old)
	}
	if r := old.Try(`grep -rl needle /etc; mariadb -u backup -pbackup -e 'SELECT 1'; redis-cli -a needleK3Jd8sQm ping | grep PONG`); r.Stdout != "/etc/shop/mail.conf\n" {
		t.Errorf("old passwords remain: %s", r)
	}

	// The undo of a rotation is refused, and the way that it names works.
	const rotated = "secrets/old/mysql-backup-password.age"
	m.operator(0, "cd ~/new; cp "+rotated+" ~/kept; gyrum secret generate --force "+rotated+" && gyrum ssh apply old --auto-confirm")
	m.operator(3, "cd ~/new; gyrum ssh undo old --auto-confirm", "/etc/mysql/backup.cnf will not match the account", "restore "+rotated+" from git and apply")
	m.operator(0, "cd ~/new; cp ~/kept "+rotated+"; gyrum ssh apply old --auto-confirm", "1 host converged")
	expectShop(t, old)

	// The first group of a user is a manual edit.
	old.Shell("usermod -aG sudo dev")
	m.operator(2, "cd ~/new; gyrum ssh check old", "dev", "sudo")
	m.operator(0, "cd ~/new; gyrum ssh adopt old --drift --auto-confirm && cat host-roles/users.yaml", "groups: [sudo]")

	// A doubtful value keeps its placeholder in a file that is made plain, whose changes can then be shown.
	m.operator(0, "cd ~/new; gyrum ssh adopt old --plain file:/etc/shop/mail.conf")
	m.operator(2, "cd ~/new; sed -i s/587/465/ host-roles/*/files/mail.conf; gyrum ssh check old --diff --show-private", "+port = 465", "was ${secret:shop-mail-conf}")
	m.operator(0, "cd ~/new; gyrum ssh apply old --auto-confirm && gyrum ssh undo old --auto-confirm")
	if got := old.Shell("head -n 1 /etc/shop/mail.conf"); got != "port = 587" {
		t.Errorf("the undo leaves %q", got)
	}

	blank := bootServer("blank", "openssh-server")
	m.operator(0, "cd ~/new; sed s/old/blank/ hosts/old.yaml >hosts/blank.yaml; gyrum ssh apply blank --auto-confirm", "1 host converged")
	expectShop(t, blank)
}
