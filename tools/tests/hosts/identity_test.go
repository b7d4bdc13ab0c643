package hosts

import (
	"strings"
	"testing"
)

// TestHostnameTimezoneAndLocale asks hostname, date, locale and a login, also after manual changes and a reboot.
func TestHostnameTimezoneAndLocale(t *testing.T) {
	t.Parallel()
	m := bootInstalled(t, "locales cron")
	const (
		all = `- {type: hostname, name: db-1.example.org}
			- {type: timezone, name: Asia/Kolkata}
			- {type: locale, name: de_DE@euro}
			- {type: locale, name: de_DE.iso88591, default: true}
			- {type: locale, name: C.UTF-8}`
		ask      = `hostname; date +%z; locale -a | grep -cx 'de_DE@euro\|de_DE.iso88591' || true; `
		month    = `su - root -c 'date -d 2020-10-01 +%B'; systemd-run -qP date -d 2020-10-01 +%B`
		declared = "db-1.example.org +0530 2 Oktober Oktober"
		before   = "t +0000 0 October October"
	)
	// The new hostname is that of another record.
	m.put("hosts/db-1.yaml", "name: db-1\nroles: []\n")
	m.Shell("echo '127.0.1.1 db-1.example.org' >>/etc/hosts")
	m.Shell("localedef -i POSIX -c -f ANSI_X3.4-1968 xx_XX 2>/dev/null || true; echo LC_PAPER=C >>/etc/default/locale")
	const kept = "grep -hv '^#\\|^$\\|^LANG=C' /etc/locale.gen /etc/default/locale; locale -a; cat /etc/timezone /etc/hostname 2>&1 || true"
	found := m.Shell(kept)
	m.printsWords(ask+month, before)

	m.resources(all)
	m.Shell("gyrum apply --catalog /c --auto-confirm")
	m.printsWords(ask+month, declared)
	m.printsWords("locale -a | grep -x xx_XX; test ! -e /etc/timezone || grep -qx Asia/Kolkata /etc/timezone", "xx_XX")
	m.exits(0, m.Run("gyrum", "check", "--catalog", "/c"), "t is in sync")
	m.prints("systemctl is-active cron; gyrum check --catalog /c | grep cron", "active") // cron follows the zone
	m.exits(0, m.Run("gyrum", "undo", "last", "--catalog", "/c", "--auto-confirm"))
	m.printsWords(ask+month, before)
	if now := m.Shell(kept); now != found {
		t.Errorf("after the undo:\n%s\nwant\n%s", now, found)
	}

	m.Shell("systemctl mask --now dbus.socket dbus.service")
	m.applyPlan()
	m.Shell("systemctl unmask dbus.socket dbus.service")
	m.PowerCut()
	m.PowerOn()
	m.printsWords(ask+month, declared)
	m.exits(0, m.Run("gyrum", "check", "--catalog", "/c"), "t is in sync")

	m.tolerates(`printf '# a comment\n\n  db-1.example.org \r\n' >/etc/hostname; ln -sf ../usr/share/zoneinfo/Asia/Kolkata /etc/localtime
		sed -i --follow-symlinks 's/^LANG=.*/LANG="de_DE.ISO-8859-1"/' /etc/default/locale`)
	for _, change := range []string{
		"hostname other; ln -sf /usr/share/zoneinfo/Asia/Tokyo /etc/localtime; update-locale LANG=C.UTF-8; localedef --delete-from-archive de_DE@euro",
		"echo other >/etc/hostname; cp --remove-destination /usr/share/zoneinfo/Asia/Kolkata /etc/localtime; sed -i s/^de_DE@/#de_DE@/ /etc/locale.gen",
		"rm /etc/hostname; echo Etc/UTC >/etc/timezone; echo LANG=C >/etc/locale.conf",
	} {
		m.Shell(change)
		if o := m.check(); len(o.last().Items) < 3 {
			t.Fatalf("after %s: %s", change, o)
		}
		m.applyPlan()
		m.printsWords(ask+month+"; tail -n 1 /etc/hostname; readlink /etc/localtime", declared+" db-1.example.org /usr/share/zoneinfo/Asia/Kolkata")
	}
	// This is what upgrades of the packages do.
	m.tolerates("dpkg-reconfigure -f noninteractive tzdata; locale-gen; grep -qx Asia/Kolkata /etc/timezone")

	m.Shell("mkdir -p /etc/cloud/cloud.cfg.d; touch /usr/bin/cloud-init; echo 'preserve_hostname: false' >/etc/cloud/cloud.cfg; printf 'TZ=UTC\\nLC_ALL=C\\n' >/etc/environment")
	m.warns(map[string]string{"hostname:db-1.example.org": "boot-uncertain", "timezone:Asia/Kolkata": "overridden", "locale:de_DE.iso88591": "overridden"})
	m.Shell("echo 'preserve_hostname: true' >/etc/cloud/cloud.cfg.d/99_hostname.cfg; : >/etc/environment")
	m.warns(nil)

	m.agentSeesHostname()

	adopted := m.Shell(`mkdir -p /tmp/a/hosts /tmp/a/host-roles; printf 'name: t\nroles: []\n' >/tmp/a/hosts/t.yaml; cd /tmp/a
		gyrum adopt --catalog . --host t hostname:db-1.example.org timezone:Asia/Kolkata locale:de_DE@euro >/dev/null; gyrum check --catalog . --host t; cat host-roles/*`)
	m.mentionsAll(adopted, "in sync", "type: hostname, name: db-1.example.org", "type: timezone, name: Asia/Kolkata", "type: locale")

	m.declines("- {type: timezone, name: Europe/Berlim}", "there is no time zone")
	m.declines("- {type: timezone, name: Europe}", "there is no time zone")
	m.declines("- {type: locale, name: de_XX.UTF-8}", "has no locale")
	m.declines("- {type: locale, name: de_DE, state: absent}", "it is the system's default")
	m.declines("- {type: locale, name: C, default: true}\n- {type: locale, name: de_DE, default: true}", "default too")
	m.printsWords(ask+month, declared)

	// A new default and the removal of the old one are one plan, and one undo.
	m.resources(strings.Replace(all, "de_DE.iso88591, default: true}", "C, default: true}\n\t\t\t- {type: locale, name: de_DE.iso88591, state: absent}", 1))
	m.applyPlan()
	m.printsWords(ask+month, "db-1.example.org +0530 1 October October")
	m.reverts("undo", "last")
	m.printsWords(ask+month, declared)

	m.resources("")
	m.reverts("cleanup")
	m.printsWords(ask+month+"; locale -a | grep -x de_DE.iso88591", "db-1.example.org +0530 1 October October de_DE.iso88591") // it has been the default

	m.unit("clock.service", "[Service]\nExecStart=/bin/sh -c 'date +%%z >/run/offset; exec sleep infinity'\n")
	m.Shell("systemctl start clock")
	m.resources("- {type: timezone, name: Asia/Tokyo}\n- {type: systemd_unit, name: clock.service, state: started, restart_on: ['timezone:Asia/Tokyo']}")
	m.applyPlan()
	m.printsWords("cat /run/offset", "+0900")

	m.resources("- {type: timezone, name: UTC}")
	m.tolerates("ln -sf /usr/share/zoneinfo/Etc/UTC /etc/localtime; echo Etc/UTC >/etc/timezone")

	// The scripts of the package keep the default only in their own spelling.
	m.resources("- {type: locale, name: en_US.utf8, default: true}")
	m.converge()
	m.Shell("dpkg-reconfigure -f noninteractive locales; grep -x 'LANG=.*en_US.UTF-8.*' /etc/default/locale")

	m.Shell("systemd-run -q -u reporter --service-type=exec -E LC_TIME=de_DE.UTF-8 sleep infinity")
	m.resources("- {type: locale, name: de_DE.UTF-8}")
	m.converge()
	m.checkMentions("- {type: locale, name: de_DE.UTF-8, state: absent}", "reporter.service (LC_TIME names it)")
}

// agentSeesHostname changes the running name under the packaged agent, and replays that from a tape.
func (m *managed) agentSeesHostname() {
	m.t.Helper()
	for _, name := range []string{"gyrum-agent.service", "gyrum-firewall.socket", "gyrum-firewall@.service"} {
		text, err := readRepository("packaging/units/" + name)
		if err != nil {
			m.t.Fatal(err)
		}
		m.Write("/etc/systemd/system/"+name, string(text))
	}
	m.Shell("ln -sf /opt/gyrum/gyrum /usr/bin/gyrum; echo GYRUM_CATALOG=/c >/etc/default/gyrum; systemctl daemon-reload; systemctl start gyrum-agent")
	m.await("gyrum status --catalog /c")
	m.Shell("hostname other; systemctl reload gyrum-agent")
	m.await("gyrum status --catalog /c; test $? = 2")
	m.Shell("systemctl stop gyrum-agent; rm /etc/default/gyrum")
	recorded := m.check("--record", "/tmp/tape")
	m.applyPlan()
	if o := m.check("--replay", "/tmp/tape"); o.code != 2 || o.drifted() != recorded.drifted() {
		m.t.Fatalf("the tape: %s", o)
	}
}
