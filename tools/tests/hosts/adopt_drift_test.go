package hosts

import (
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestDriftKeepsWhatAdoptDiscovers edits resources that are no files, and keeps the edits over SSH.
func TestDriftKeepsWhatAdoptDiscovers(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootForMariaDB(t, "mariadb-server")
	m.Shell(`mkdir /srv/share /srv/plain
		update-alternatives --quiet --install /usr/bin/answer answer /bin/true 2
		update-alternatives --quiet --install /usr/bin/answer answer /bin/false 1`)
	m.resources(`
		- {type: systemd_unit, name: mariadb.service, state: started}
		- {type: user, name: ann, groups: [adm]}
		- {type: user, name: bob, home: /srv/bob}
		- {type: membership, user: games, group: adm}
		- {type: acl, path: /srv/share, entries: ["user:ann:r-x"]}
		- {type: acl, path: /srv/plain, entries: ["user:ann:r-x"]}
		- {type: alternative, name: answer, choice: /bin/true}
		- {type: mysql_user, name: app, host: localhost, socket: true, grants: ["SELECT ON shop.*"]}`)
	m.operator(0, "gyrum ssh apply --auto-confirm; cp -r /c ~/c")

	m.Shell(`usermod -aG staff ann; usermod -d /srv/robert bob; gpasswd -d games adm; setfacl -m u:games:r /srv/share; setfacl -b /srv/plain
		update-alternatives --set answer /bin/false; mariadb -e 'GRANT PROCESS ON *.* TO app@localhost'`)
	m.operator(2, "gyrum ssh check", "overwrites 7 manual edits on t. To keep 6 of them, run: gyrum ssh adopt t --drift")
	m.operator(2, "cd ~/c; gyrum ssh adopt t --drift --auto-confirm", "kept 6 manual edits", "not kept: user:bob: gyrum does not keep edits of its field home")
	m.operator(0, "cd ~/c; gyrum ssh apply --auto-confirm; gyrum ssh status; cat host-roles/t.yaml",
		"groups: [adm, staff]", "group: adm, state: absent", "user:games:r--", "entries: []", `/bin/false`, "PROCESS ON *.*")
	m.prints("id -Gn ann; readlink /etc/alternatives/answer; getent passwd bob | cut -d: -f6", "ann adm staff\n/bin/false\n/srv/bob")
}
