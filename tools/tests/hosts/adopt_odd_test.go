package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// oddServer has a script that names gyrum's directories and other odd places, and users with odd comments.
const oddServer = `
latin=$(printf 'caf\351')
mkdir -p /srv/$latin /var/lib/gyrum /etc/gyrum/secrets
echo text | tee /srv/$latin/menu.conf /etc/gyrum/secrets/token.conf
chmod -R go= /var/lib/gyrum /etc/gyrum/secrets
ln -s $latin /srv/latin; ln -s /var/lib/gyrum /srv/state; ln -s /proc/self /srv/self; ln -s loop /srv/loop
ln -s gyrum/secrets/token.conf /etc/token.conf
cat >/usr/local/bin/backup <<END
#!/bin/sh
tar -czf /var/backups/state.tgz /var/lib/gyrum /var/lib/gyrum/ssh /var/cache/gyrum \
/etc/gyrum /etc/gyrum/secrets/token.conf
ls / /var/lib /proc /proc/self/mem /dev/zero /srv/$latin /srv/latin/menu.conf /srv/state/runs /srv/self/mem /srv/loop/x
END
chmod 755 /usr/local/bin/backup
useradd -c 'Owner of the binary cache' cache; useradd -c "$latin" latin
mkdir /home/op/catalog; chown op /home/op/catalog`

func TestAdoptOfAnOddServer(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t) // apt 3 has no apt-key
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	const index, keyring = "main/binary-all/Packages", "/etc/apt/trusted.gpg"
	const source = "/etc/apt/sources.list.d/vendor.list"
	m.Shell(oddServer)
	m.Write(keyring, "") // as after apt-key del
	m.Repository("/srv/vendor", realhost.Deb{Name: "app", Version: "1"})
	m.Shell("cd /srv/vendor; install -Dm644 Packages dists/stable/" + index)
	key := m.sign("/srv/vendor/dists/stable", index)

	const record = `printf 'name: t\nssh: nopw@t\nroles: []\n' >hosts/t.yaml`
	output := m.operator(0, "cd ~/catalog; mkdir hosts; "+record+"; gyrum ssh adopt t", "/etc/token.conf")
	roles := m.Shell("cat /home/op/catalog/host-roles/*.yaml")
	for _, part := range []string{"path: /usr/local/bin/backup", "comment: Owner of the binary cache", "name: latin"} {
		if !strings.Contains(roles, part) {
			t.Errorf("the roles lack %q:\n%s", part, roles)
		}
	}
	m.saysNot(output+roles, keyring)
	m.saysNot(output+roles, "directory:/etc/gyrum")

	// One apply restores a package whose repository needs a key of apt-key.
	m.Write(keyring, key)
	m.Write(source, "deb [arch=all] file:/srv/vendor stable main\n")
	m.Shell("apt-get -qq update; apt-get -qq install app")
	m.operator(0, "cd ~/catalog; gyrum ssh adopt t")
	m.Shell("dpkg -P app; rm " + keyring + " " + source + " /var/lib/apt/lists/*vendor*")
	m.operator(0, "cd ~/catalog; gyrum ssh apply --auto-confirm")
	if got := m.installed("app"); got != "1 install ok installed" {
		t.Errorf("dpkg says %q", got)
	}
}
