package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/tools/tests/realhost"
)

// warns asserts that a check exits 0 and has only warnings, with these reason codes by resource id.
func (m *managed) warns(want map[string]string) {
	m.t.Helper()
	o := m.check()
	for id, code := range want {
		if it := o.find(id); it.Severity != "warn" || it.Reason.Code != code {
			m.t.Errorf("%s: want the warning %s, got %s %v", id, code, it.Severity, it.Reason)
		}
	}
	if o.code != exitCodeWith(want) || len(o.last().Items) != len(want) {
		m.t.Errorf("want %d warnings, got %s\n%s", len(want), o.drifted(), o)
	}
}

// convergeWith is converge for a host on which one warning remains.
func (m *managed) convergeWith(id, code string) {
	m.t.Helper()
	want := map[string]string{id: code}
	if o := m.apply(); o.code != exitCodeWith(want) {
		m.t.Fatalf("apply does not end with the warning %s: %s", code, o)
	}
	m.warns(want)
}

// exitCodeWith returns the exit code for a host that has nothing but warnings, with their codes by id.
func exitCodeWith(warnings map[string]string) int {
	for _, code := range warnings {
		if drift.IsProblemCode(code) {
			return 2
		}
	}
	return 0
}

// Each case is in sync at first. After spoil, the host's own programs show that the declaration misses its purpose.
func TestLimitsOfTypesAreReported(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.Repository("/srv/debs", realhost.Deb{Name: "substitute", Version: "1", Control: []string{"Provides: unwanted"}})
	m.Shell("cd /srv/debs; install -Dm644 Packages dists/stable/main/binary-all/Packages; cp -r /srv/debs /srv/vendor")
	m.put("host-roles/t/files/key", m.sign("/srv/vendor/dists/stable", "main/binary-all/Packages"))
	const sleeps = "[Service]\nExecStart=/bin/sleep infinity\n"
	for name, text := range map[string]string{
		"door.service": sleeps, "door.socket": "[Socket]\nListenStream=/run/door\n", "static.service": sleeps,
		"wanted.service": sleeps + "[Install]\nWantedBy=multi-user.target\n",
		"wants.service":  "[Unit]\nWants=wanted.service\n" + sleeps + "[Install]\nWantedBy=multi-user.target\n",
		"whole.service":  "[Unit]\nWants=part.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
		"part.service":   "[Unit]\nPartOf=whole.service\n" + sleeps,
	} {
		m.Write("/etc/systemd/system/"+name, text)
	}
	m.Shell(`systemctl enable wanted; systemctl start whole
		groupadd crew; useradd ann; useradd bob; useradd eve; mkdir -p /srv/tree/mount; echo last >/etc/order; touch /etc/target /srv/tool`)

	// holds starts a process with the user's groups and crew, and then takes the user out of crew.
	holds := func(user, slice string) string {
		return strings.NewReplacer("USER", user, "SLICE", slice).Replace(`gpasswd -a USER crew; systemd-run -p Type=exec --uid=USER --slice=SLICE -u USER sleep infinity
			gpasswd -d USER crew; grep "^Groups:.*$(getent group crew | cut -d: -f3)" /proc/$(systemctl show -P MainPID USER)/status`)
	}
	cases := []struct{ id, fields, spoil, code string }{
		{"file:/etc/secret", `path: /etc/secret, content: x, mode: "0640"`, "setfacl -m u:eve:r /etc/secret; runuser -u eve cat /etc/secret", "acl-grants"},
		{"file:/etc/masked", `path: /etc/masked, content: x, mode: "0640"`, "setfacl -n -m u:eve:w,m::r /etc/masked; runuser -u eve -- test ! -w /etc/masked", ""},
		{"file:/etc/kept", `path: /etc/kept, content: x, mode: keep`, "setfacl -m u:eve:rw /etc/kept", ""},
		{"env:/etc/a.env", `path: /etc/a.env, vars: {A: b}`, "setfacl -m g:eve:r /etc/a.env; runuser -u eve cat /etc/a.env", "acl-grants"},
		{"directory:/srv/closed", `path: /srv/closed, mode: "0750"`, "setfacl -m u:eve:rx /srv/closed; runuser -u eve ls /srv/closed", "acl-grants"},
		{"directory:/srv/tree", "path: /srv/tree, owner: eve, recursive: true",
			"mount -t tmpfs -o mode=755 none /srv/tree/mount; runuser -u eve -- test ! -w /srv/tree/mount", "mount-skipped"},
		{"symlink:/etc/link", "path: /etc/link, target: target", "rm /etc/target; test ! -e /etc/link", "target-missing"},
		{"symlink:/etc/mounts", "path: /etc/mounts, target: ../proc/self/mounts", "test -e /etc/mounts", ""},
		{"command:link", "id: command:link, run: ln -s tool /srv/link, creates: /srv/link", "rm /srv/tool", "target-missing"},
		{"line:/etc/order#k", "path: /etc/order, key: k, line: first, before: ^last", "sort -r -o /etc/order /etc/order", "line-misplaced"},
		{"package:unwanted", "name: unwanted, state: absent", "dpkg -i /srv/debs/substitute*.deb", "still-provided"},
		{"apt_source:/etc/apt/sources.list.d/good.sources", `path: /etc/apt/sources.list.d/good.sources, uris: ["file:/srv/vendor"], suites: [stable], components: [main], key: key`, "true", ""},
		{"apt_source:/etc/apt/sources.list.d/typo.sources", `path: /etc/apt/sources.list.d/typo.sources, uris: ["file:/srv/vendor"], suites: [typo], components: [main], key: key`,
			"apt-get update 2>&1 | grep '^E:.*typo'", "source-unusable"},
		{"membership:ann#crew", "user: ann, group: crew, state: absent", holds("ann", "system"), "group-retained"},
		{"user:bob", "name: bob, groups: []", holds("bob", "user"), "group-retained"},
		{"user:daemon", "name: daemon, groups: []", "systemd-run -p Type=exec --uid=daemon -p SupplementaryGroups=crew sleep infinity", ""},
		{"user:eve", "name: eve, locked: true", "sed -i 's/^eve:x:/eve::/' /etc/passwd; passwd -S eve >/dev/null; runuser -u ann -- su eve -c true </dev/null", "overridden"},
		{"systemd_unit:door.service", "name: door.service, state: stopped", "systemctl start door.socket", "started-by-other"},
		{"systemd_unit:static.service", "name: static.service, enabled: false",
			"mkdir -p /lib/systemd/system/multi-user.target.wants; ln -s /etc/systemd/system/static.service /lib/systemd/system/multi-user.target.wants/; " +
				"systemctl daemon-reload; systemctl start multi-user.target; systemctl is-active static", "started-by-other"},
		{"systemd_unit:wanted.service", "name: wanted.service, enabled: false", "systemctl stop wanted; systemctl enable --now wants; systemctl is-active wanted", "started-by-other"},
		{"systemd_unit:whole.service", "name: whole.service, state: started", "systemctl stop part; systemctl is-active whole", "part-down"},
	}
	var list string
	want := map[string]string{}
	for _, c := range cases {
		typ, _, _ := strings.Cut(c.id, ":")
		list += "- {type: " + typ + ", " + c.fields + "}\n"
		if c.code != "" {
			want[c.id] = c.code
		}
	}
	m.resources(list)
	m.converge()
	for _, c := range cases {
		m.Shell("set -e; " + c.spoil)
	}
	m.warns(want)
	if text := m.check("--only", "apt_source").find("apt_source:/etc/apt/sources.list.d/typo.sources").Reason.Text; !strings.Contains(text, "file:/srv/vendor typo main") {
		t.Errorf("the warning does not name the repository: %s", text)
	}

	t.Run("a copy of a unit file hides the declared one", func(t *testing.T) {
		m := m.in(t)
		const declared = `
		- {type: file, path: /usr/lib/systemd/system/hidden.service, content: "[Service]\nExecStart=/bin/sleep infinity\n"}
		- {type: systemd_unit, name: hidden.service, state: started}`
		m.resources(declared)
		m.converge()
		m.Write("/etc/systemd/system/hidden.service", "[Service]\nExecStart=/bin/sleep 1d\n")
		m.Shell("systemctl daemon-reload; systemctl restart hidden")
		m.prints("systemctl show -P FragmentPath hidden", "/etc/systemd/system/hidden.service")
		m.convergeWith("systemd_unit:hidden.service", "overridden")
		m.resources("\n\t\t- {type: file, path: /etc/systemd/system/hidden.service, state: absent}" + declared)
		m.converge()
		m.prints("systemctl show -P ExecStart hidden | grep -o infinity; systemctl is-active hidden", "infinity\nactive")

		m.Shell("mkdir /etc/systemd/system/hidden.service.d")
		const dropIn = `
		- {type: file, path: /etc/systemd/system/hidden.service.d/a.conf, content: "[Service]\nNice=1\n"}`
		for list, want := range map[string]bool{dropIn: true, dropIn + declared: false} {
			m.resources(list)
			if o := m.check(); strings.Contains(o.result.Stdout, "nothing makes hidden.service load") != want {
				t.Errorf("want a warning: %v; %s", want, o)
			}
		}
		m.resources(strings.Replace(dropIn, "a.conf", "a", 1) + `
		- {type: file, path: /etc/systemd/system/hidden.service.d/env, content: "A=1\n"}`)
		m.convergeWith("file:/etc/systemd/system/hidden.service.d/a", "skipped-file")
		m.prints("systemctl daemon-reload; systemctl show -P Nice hidden", "0")
	})
	t.Run("a command that ends halfway", func(t *testing.T) {
		m := m.in(t)
		m.resources(`
		- {type: command, id: "command:half", run: "touch /srv/half; . /srv/rest", creates: /srv/half}
		`)
		for _, rest := range []string{"false", "kill -9 $PPID"} {
			m.Shell("rm -f /srv/half")
			m.Write("/srv/rest", rest)
			if r := m.Run(command("apply", "--auto-confirm")...); r.Code == 0 {
				t.Fatalf("%s: %s", rest, r)
			}
			m.warns(map[string]string{"command:half": "run-unfinished"})
			m.Write("/srv/rest", "true")
			m.apply("--rerun", "command:half")
			m.warns(nil)
		}
		m.resources(`- {type: command, id: "command:early", run: "false", creates: /srv/by-hand}`)
		m.apply()
		m.Shell("touch /srv/by-hand")
		m.warns(nil)
	})
}
