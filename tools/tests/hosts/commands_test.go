package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestCommandsThatFollowInputs checks that a command runs when its inputs differ from those of its last successful run, also if a run
// failed or was cut off in between, and that it runs as its user.
func TestCommandsThatFollowInputs(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	declare := func(m *managed, content, run string) {
		m.resources(`
			- {type: file, path: /etc/app.d/a, content: "` + content + `"}
			- {type: directory, path: /srv/app, owner: daemon}
			- type: command
			  id: "command:build"
			  run: '` + run + `'
			  run_on: ["file:/etc/app.d/**"]
			  user: daemon
		`)
	}
	const build = `cat /etc/app.d/a >>/srv/app/built; id -un >/srv/app/by; echo "$HOME" >/srv/app/home`
	m.Shell("mkdir /etc/app.d")
	built := func(m *managed, want string) {
		m.t.Helper()
		if got := m.Shell("cat /srv/app/built"); strings.TrimSpace(got) != want {
			m.t.Errorf("it has worked with %q, want %q", got, want)
		}
		if o := m.apply(); o.code != 0 || o.done() != "" {
			m.t.Errorf("a second apply: %s", o)
		}
	}
	declare(m, "1", build)
	m.converge()
	built(m, "1")
	if got := strings.Fields(m.Shell("cat /srv/app/by /srv/app/home; stat -c %U /srv/app/built")); strings.Join(got, " ") != "daemon /usr/sbin daemon" {
		t.Errorf("it ran as %q", got)
	}

	declare(m, "2", build)
	if o := m.check(); o.drifted() != "write file:/etc/app.d/a, run command:build" {
		t.Errorf("check: %s", o)
	}
	m.converge()
	built(m, "12")

	// A run that fails is due again, although the file is in place by now.
	declare(m, "3", "exit 7")
	if o := m.apply(); o.code != 1 {
		t.Errorf("apply of a command that fails: %s", o)
	}
	declare(m, "3", build)
	if o := m.check(); o.drifted() != "run command:build" {
		t.Errorf("check after a failed run: %s", o)
	}
	m.converge()
	built(m, "123")

	// Somebody else's change counts too.
	m.Shell("printf 4 >/etc/app.d/b; printf 4 >/etc/app.d/a")
	declare(m, "4", build)
	if o := m.check(); o.drifted() != "run command:build" || o.last().Items[0].Reason.Code != "inputs-changed" {
		t.Errorf("check after a change by hand: %s", o)
	}
	m.converge()
	built(m, "1234")
}

// TestAFailureHoldsBackOnlyWhatNamesIt has a file that cannot be written, and what lists it in reload_on and run_on.
func TestAFailureHoldsBackOnlyWhatNamesIt(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.Shell("mkdir /etc/app.d")
	m.unit("named.service", "[Service]\nExecStart=/bin/sleep infinity\nExecReload=/bin/true\n")
	m.unit("other.service", "[Service]\nExecStart=/bin/sleep infinity\n")
	m.resources(`
		- {type: file, path: /etc/app.d/a, content: "a", owner: nobody-has-this-name}
		- {type: systemd_unit, name: named.service, state: started, reload_on: ["file:/etc/app.d/*"]}
		- {type: systemd_unit, name: other.service, state: started}
		- {type: command, id: "command:other", run: touch /srv/other, run_on: ["directory:/srv"]}
		- {type: directory, path: /srv}
		- {type: command, id: "command:named", run: touch /srv/named, run_on: ["file:/etc/app.d/a"]}
	`)
	const held = "file:/etc/app.d/a blocked"
	o := m.apply()
	for id, want := range map[string]string{"systemd_unit:named.service": held, "command:named": held, "systemd_unit:other.service": "", "command:other": ""} {
		got := o.find(id)
		if got.Result == nil || (want == "") != (got.Result.Status == "applied") || !strings.HasSuffix(got.Result.Error, want) {
			t.Errorf("%s: %+v, want %q", id, got.Result, want)
		}
	}
	if got := m.Shell("cd /srv; ls | grep -v repo") + m.active("named.service") + m.active("other.service"); got != "otherinactiveactive" {
		t.Errorf("the host has %q", got)
	}
}
