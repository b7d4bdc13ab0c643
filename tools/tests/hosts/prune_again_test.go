package hosts

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestPruningAfterEditsAndUndos has one real case of each rule. The tests of package change have
// the others.
func TestPruningAfterEditsAndUndos(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"openssh-server", "sudo", "nginx", "curl"}
	host := bootSSH(t, "t", recipe, nil)
	host.Shell("systemctl restart nginx")
	host.addAdministrator()
	host.put("catalog.yaml", "prune: true\nundo_on: outage\nid: test\n")

	host.sshCase("a kept edit is pruned", keptEditIsPruned)
	host.sshCase("a path changes its kind", pathChangesItsKind)
	host.sshCase("an undo leaves an edited archive", undoLeavesAnEditedArchive)
	host.sshCase("an older undo restores a key", olderUndoRestoresAKey)
	host.sshCase("deleted fields are reported", deletedFieldsAreReported)
}

const (
	checkAll  = "gyrum ssh check"
	runsNginx = "- {type: systemd_unit, name: nginx.service, state: started, reload_on: ['file:/etc/nginx/**']}\n"

	// systemd allows five starts in ten seconds, and reset-failed clears its counter.
	fetchesURL = "systemctl reset-failed nginx; systemctl restart nginx; curl -s localhost:8080 || echo nothing"
)

func keptEditIsPruned(m *managed) {
	site := func(answer string) string {
		const file = "- {type: file, path: /etc/nginx/conf.d/a.conf, content: 'server { listen 8080; return 200 %s; }'}\n"
		return fmt.Sprintf(file, answer) + runsNginx
	}
	m.resources(site("first"))
	m.operator(0, applyAll)

	m.Shell("sed -i s/first/edited/ /etc/nginx/conf.d/a.conf; systemctl reload nginx")
	m.resources(site("edited"))
	m.operator(0, applyAll)
	m.prints(fetchesURL, "edited")

	m.resources(runsNginx)
	m.operator(0, applyAll)
	m.prints(fetchesURL, "nothing")
}

func pathChangesItsKind(m *managed) {
	const site = "- {type: file, path: /etc/nginx/conf.d/b.conf, content: 'server { listen 8080; root /srv/current; }'}\n"
	m.Shell("mkdir /srv/release; echo release >/srv/release/index.html")
	m.resources(site + runsNginx + `
		- {type: directory, path: /srv/current}
		- {type: file, path: /srv/current/index.html, content: directory}`)
	m.operator(0, applyAll)

	m.resources(site + runsNginx + "- {type: symlink, path: /srv/current, target: release}")
	m.operator(0, applyAll)
	m.prints(fetchesURL, "release")
	out := m.operator(0, undoAll)
	if strings.Contains(out, "not converge") || strings.Contains(out, "changed again") {
		m.t.Errorf("the undo has a false alarm:\n%s", out)
	}
	m.prints(fetchesURL, "directory")
	m.operator(0, applyAll)

	m.resources(site + runsNginx + "- {type: file, path: /srv/current/index.html, content: own, parents: true}")
	m.operator(0, applyAll)
	m.prints(fetchesURL+"; cat /srv/release/index.html", "ownrelease")
	m.operator(0, checkAll, "in sync")

	m.resources(runsNginx) // the next case would prune the site without a reload
	m.operator(0, applyAll)
}

func undoLeavesAnEditedArchive(m *managed) {
	sum := m.Shell(`cd /var/www/html; echo shipped >db; tar czf app.tgz db; sha256sum app.tgz | cut -d' ' -f1`)
	archive := "- {type: download, path: /srv/%s, url: 'http://127.0.0.1/app.tgz', sha256: '" + sum + "', unpack: true}\n"
	m.resources(fmt.Sprintf(archive, "used") + fmt.Sprintf(archive, "unused"))
	out := m.operator(0, applyAll)

	m.Shell("echo order >/srv/used/db")
	m.follow(out, advice{
		command: "gyrum ssh undo",
		keeps:   []probe{m.probe("cat /srv/used/db", "order")},
		repairs: []probe{m.probe("test -e /srv/unused || echo gone", "gone")},
		says:    []string{"/srv/used"},
	})
}

func olderUndoRestoresAKey(m *managed) {
	m.Shell("useradd -m -p '*' guest; ssh-keygen -qN '' -f /run/bob; ssh-keygen -qN '' -f /run/cy")
	m.Write("/etc/ssh/sshd_config.d/z.conf", "Match User guest\nAuthorizedKeysFile .ssh/authorized_keys\n")
	m.Shell("systemctl restart ssh")
	key := func(name string) string {
		return fmt.Sprintf("- {type: ssh_key, user: guest, name: %s, key: %s}\n", name, m.Shell("cat /run/"+name+".pub"))
	}
	const logsIn = "ssh -i /run/bob -o BatchMode=yes -o StrictHostKeyChecking=no guest@t echo yes || echo no"

	m.resources(key("bob"))
	m.operator(0, applyAll)
	m.resources(key("bob") + key("cy"))
	second := regexp.MustCompile(`rollout (\w{26})`).FindStringSubmatch(m.operator(0, applyAll))[1]
	m.resources(key("cy"))
	m.operator(0, applyAll)
	m.prints(logsIn, "no")

	m.operator(0, undoAll+" --allow-rollback --rollout "+second)
	m.prints(logsIn, "yes")
	m.saysNot(m.operator(1, "gyrum ssh doctor", "to revoke it, run gyrum ssh apply"), "cleanup")
	out := m.operator(2, checkAll, "ssh_key:guest#bob is no longer in the catalog, but still works")
	m.follow(out, advice{command: "gyrum ssh apply", repairs: []probe{m.probe(logsIn, "no")}})
}

func deletedFieldsAreReported(m *managed) {
	m.Shell("umask 077; echo '$6$salt$" + strings.Repeat("x", 86) + "' | tr -d '\\n' >/etc/hash")
	m.Shell("echo '%sudo ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/group")
	const access = "runuser -u dan -- sudo -n id -u || echo refused; passwd -S dan | cut -d' ' -f2"
	declare := func(code int, fields string) string {
		m.resources("- {type: user, name: dan, shell: /bin/sh" + fields + "}")
		m.operator(code, applyAll)
		return m.operator(code, checkAll)
	}
	declare(0, `, groups: [sudo], password: {secret_ref: "file:/etc/hash"}`)

	out := declare(2, "")
	m.prints(access, "0\nP")
	var advised string
	for _, found := range regexp.MustCompile(`declare the user with (.*), and apply`).FindAllStringSubmatch(out, -1) {
		advised += ", " + found[1]
	}

	out = declare(0, advised)
	m.prints(access, "refused\nL")
	if strings.Contains(out, "still works") {
		m.t.Errorf("the warning stays:\n%s", out)
	}
}
