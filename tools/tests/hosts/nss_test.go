package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestAccountsFromLDAP(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootInstalled(t, "libnss-ldapd slapd")
	m.Write("/srv/slapd.conf", "include /etc/ldap/schema/core.schema\ninclude /etc/ldap/schema/cosine.schema\ninclude /etc/ldap/schema/nis.schema\n"+
		"database ldif\nsuffix o=t\ndirectory /srv/ldap\n")
	m.Write("/srv/entries", "dn: o=t\nobjectClass: organization\n\n"+
		"dn: uid=lea,o=t\nobjectClass: account\nobjectClass: posixAccount\ncn: lea\nuidNumber: 5000\ngidNumber: 5000\nhomeDirectory: /home/lea\n\n"+
		"dn: cn=domain users,o=t\nobjectClass: posixGroup\ngidNumber: 5000\nmemberUid: ann\n\n"+
		"dn: cn=admins,o=t\nobjectClass: posixGroup\ngidNumber: 27\nmemberUid: ann\n")
	m.Write("/etc/nslcd.conf", "uri ldap://127.0.0.1/\nbase o=t\nreconnect_retrytime 1\n")
	m.Shell(`systemctl stop slapd; useradd ann; mkdir /srv/ldap; slapadd -f /srv/slapd.conf -l /srv/entries
		systemd-run -q -u directory -p Type=forking slapd -f /srv/slapd.conf -h ldap://127.0.0.1/
		sed -i -E 's/^(passwd|group):.*/\1: files uninstalled ldap/' /etc/nsswitch.conf; systemctl restart nslcd; id lea`)

	m.resources(`
	- {type: user, name: lea}
	- {type: user, name: local}
	- {type: directory, path: /srv/share, group: domain users}
	- {type: membership, user: ann, group: domain users}
	- {type: membership, user: local, group: sudo, state: absent}`)
	m.converge()
	if got := m.Shell("stat -c %G /srv/share; grep -oE '^(lea|local)' /etc/passwd; id -nG ann | grep -o sudo"); got != "domain users\nlocal\nsudo" {
		t.Errorf("the host has %q", got)
	}
	for _, revoked := range []string{"- {type: membership, user: ann, group: sudo, state: absent}", "- {type: user, name: ann, groups: []}"} {
		m.resources(revoked)
		if o := m.check(); o.code != 1 || !strings.Contains(o.String(), "another source") {
			t.Errorf("%s: %s", revoked, o)
		}
	}

	m.resources("- {type: user, name: lea}\n- {type: group, name: admins, state: absent}\n- {type: membership, user: ann, group: sudo, state: absent}")
	for _, unit := range []string{"directory", "nslcd"} {
		m.Shell("systemctl stop " + unit)
		o := m.apply()
		for _, id := range []string{"user:lea", "group:admins", "membership:ann#sudo"} {
			if o.code != 1 || !strings.Contains(o.find(id).Reason.Text, "source ldap does not answer") {
				t.Errorf("%s without %s: %s", id, unit, o)
			}
		}
		m.Shell("! grep ^lea: /etc/passwd")
	}
}

func TestAccountsAsTheShadowToolsSeeThem(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Shell(`useradd boxed; useradd ann; sed -i '/^sudo:/s/$/ghost/' /etc/group; sed -i '/^sudo:/s/$/ann/' /etc/gshadow
		ln -sf /usr/share/zoneinfo/Etc/GMT-13 /etc/localtime; test $(date +%z) = +1300
		mkdir -p /srv/box/usr; mount --bind /usr /srv/box/usr; cp -a /lib* /srv/box/
		systemd-run -q -p Type=exec -p RootDirectory=/srv/box -p User=boxed /usr/bin/sleep 600`)
	newgrp := "setpriv --reuid ann --regid ann --clear-groups sg sudo 'id -gn' </dev/null"
	if m.Try("newgrp --version </dev/null | grep util-linux").Code == 0 { // its sg ignores the members in gshadow
		newgrp = "getent gshadow sudo | grep -w ann | cut -d: -f1"
	}
	if got := m.Shell(newgrp); got != "sudo" {
		t.Fatalf("gshadow grants %q", got)
	}
	m.resources(`
	- {type: user, name: boxed, state: absent}
	- {type: user, name: temp, expires: "2030-01-01"}
	- {type: membership, user: ghost, group: sudo, state: absent}
	- {type: membership, user: ann, group: sudo, state: absent}`)
	if o := m.check(); o.code != 2 {
		t.Errorf("check: %s", o)
	}
	m.convergeWith("user:boxed", "still-needed") // its service still runs
	if got := m.Shell("useradd ghost; id -nG ghost; getent shadow temp | cut -d: -f8; getent passwd boxed || true; " + newgrp + " 2>/dev/null || true"); got != "ghost\n21915" {
		t.Errorf("the host has %q", got)
	}
}

func TestAWarmCacheWithoutExecutableMemory(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.resources("- {type: file, path: /srv/a, content: one}")
	m.converge()
	m.resources("- {type: file, path: /srv/a, content: two}")
	r := m.Try("systemd-run -q --wait --pipe -p MemoryDenyWriteExecute=yes /opt/gyrum/" + strings.Join(command("apply", "--auto-confirm"), " "))
	if got := m.Shell("cat /srv/a"); got != "two" {
		t.Errorf("the file has %q: %s", got, r)
	}
}
