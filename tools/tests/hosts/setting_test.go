package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestSettings compares the bytes that a service was started with, and asks systemd about an edited unit file.
func TestSettings(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	const ini, doc = "; top\n[other]\nworkers = 4\n\n[main]\nworkers = 1\nold = x\n", "{\n\t\"z\": 1.50,\n\t\"a\": {\"b\": {}}\n}\n"
	m.Write("/srv/a.ini", ini)
	m.Write("/srv/a.json", doc)
	m.Shell(`mkdir -p /etc/gyrum/secrets; umask 077; echo 'p"CANARY' >/etc/gyrum/secrets/db`)
	m.unit("app.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh -c 'cat /srv/a.ini /srv/a.json >/srv/loaded'\n")
	m.Shell("systemctl start app")
	loaded := func(want string) {
		t.Helper()
		if got := m.Run("cat", "/srv/loaded").Stdout; got != want {
			t.Errorf("the service loaded\n%s\nwant\n%s", got, want)
		}
	}
	run := func(args ...string) {
		t.Helper()
		if r := m.Run(command(args[0], append(args[1:], "--auto-confirm")...)...); r.Code != 0 || strings.Contains(r.String(), "CANARY") {
			t.Fatalf("%s: %s", args[0], r)
		}
	}
	const resources = `
		- {type: setting, path: /srv/a.ini, format: ini, section: main, key: workers, value: 4, validate: "! grep bad /srv/a.ini"}
		- {type: setting, path: /srv/a.ini, format: ini, section: main, key: old, state: absent}
		- {type: setting, path: /srv/a.ini, format: ini, section: new, key: workers, dialect: plain, create: "0644", value: "${secret:db}", secrets: {db: {secret_ref: "file:/etc/gyrum/secrets/db"}}}
		- {type: setting, path: /srv/a.json, format: json, section: a.b, key: c.d, create: "0644", value: [0.5, null, "${secret:db}"], secrets: {db: {secret_ref: "file:/etc/gyrum/secrets/db"}}}
		- {type: setting, path: /srv/new.json, format: json, key: k, value: null, create: "0600"}
		- {type: setting, path: /etc/systemd/system/app.service, format: ini, section: Unit, key: Description, value: edited}
		- {type: systemd_unit, name: app.service, state: started, restart_on: ["setting:/srv/a.ini#main.workers", "setting:/srv/a.json#**"]}`
	const edited = "; top\n[other]\nworkers = 4\n\n[main]\nworkers = 4\n\n[new]\n"
	const want = edited + "workers = p\"CANARY\n{\n\t\"z\": 1.50,\n\t\"a\": {\"b\": {\"c.d\": [0.5,null,\"p\\\"CANARY\"]}}\n}\n"
	m.resources(resources)
	run("apply")
	loaded(want)
	if got := m.property("app.service", "Description"); got != "edited" {
		t.Errorf("systemd has the description %q", got)
	}
	run("undo", "last")
	loaded(ini + doc)
	m.converge()
	m.Shell(`echo 'p"CANARY2' >/etc/gyrum/secrets/db`)
	run("apply")
	loaded(strings.ReplaceAll(want, "CANARY", "CANARY2"))

	m.resources(strings.Replace(resources, "value: 4", "value: bad", 1))
	if o := m.apply(); o.code != 1 || strings.Contains(m.Shell("cat /srv/a.ini"), "bad") {
		t.Errorf("a value that the validator refuses: %s", o)
	}
	m.resources(resources)
	m.Shell(`printf 'a\nadmin = true' >/etc/gyrum/secrets/db`)
	if o := m.check(); !strings.Contains(o.find("setting:/srv/a.ini#new.workers").Blocked, "one line") {
		t.Errorf("a secret of two lines: %s", o)
	}

	m.resources(`- {type: file, path: /srv/new.json, mode: "0600", content: '{"k": null}'}`)
	m.converge()
	run("cleanup")
	if got := m.Run("cat", "/srv/a.ini", "/srv/a.json", "/srv/new.json").Stdout; got != edited+doc+`{"k": null}` {
		t.Errorf("the cleanup left\n%s", got)
	}

	t.Run("keys that repeat or have no value", func(t *testing.T) {
		const dropIn = "/etc/systemd/system/app.service.d/run.conf"
		m.Shell("mkdir /etc/systemd/system/app.service.d")
		m.Write(dropIn, "[Service]\nEnvironment=A=1\nEnvironment=B=2\n")
		m.Write("/srv/my.cnf", "[mysqld]\nskip-ssl  # for tests\nport = 1\n!includedir /srv/conf.d\n")
		m.Write("/srv/b.json", `{"same": 1.50}`)
		m.resources(`
		- {type: setting, path: ` + dropIn + `, format: ini, section: Service, key: ExecStart, value: ["", "/bin/sh -c 'echo $A-$B >/srv/loaded'"]}
		- {type: setting, path: ` + dropIn + `, format: ini, section: Service, key: Environment, value: [A=1], state: absent}
		- {type: setting, path: /srv/my.cnf, format: ini, section: mysqld, key: skip-networking, value: null}
		- {type: setting, path: /srv/my.cnf, format: ini, section: mysqld, key: skip-ssl, state: absent}
		- {type: setting, path: /srv/b.json, format: json, key: same, value: 1.5}
		- {type: setting, path: /srv/b.json, format: json, key: new, value: 1.0}
		- {type: systemd_unit, name: app.service, state: started, restart_on: ["setting:` + dropIn + `#**", "setting:/srv/my.cnf#**"]}`)
		if o := m.apply(); o.code != 0 {
			t.Fatal(o)
		}
		if got := m.Run("cat", "/srv/loaded", "/srv/my.cnf", "/srv/b.json").Stdout; got != "-2\n[mysqld]\nport = 1\n!includedir /srv/conf.d\nskip-networking\n"+`{"same": 1.50,"new": 1.0}` {
			t.Errorf("got\n%s", got)
		}
		if o := m.check(); o.code != 0 || o.drifted() != "warn: noop setting:/srv/my.cnf#mysqld.skip-ssl" {
			t.Errorf("a key that an included file can set: %s", o)
		}
	})
}
