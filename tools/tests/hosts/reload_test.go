package hosts

import (
	"strings"
	"testing"
)

// rereader declares a service that appends its configuration to a log when it starts and at each reload.
const rereader = `
	- {type: directory, path: /etc/rereader.d}
	- type: file
	  path: /etc/systemd/system/rereader.service
	  content: |
	    [Service]
	    ExecStart=/bin/sh -c 'r() { cat /etc/rereader.d/* >>/run/reread; echo . >>/run/reread; }; trap r HUP; r; while :; do sleep 1 & wait; done'
	    ExecReload=/bin/kill -HUP $MAINPID
	- {type: file, path: /etc/rereader.d/a, content: "a\n"}
	- type: systemd_unit
	  name: rereader.service
	  state: started
	  unit_file: /etc/systemd/system/rereader.service
	  reload_on: ["file:/etc/rereader.d/**"]
`

// TestReload checks that a unit reads changed configuration again and keeps its process, also if the apply before had no time to
// reload it.
func TestReload(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.resources(rereader)
	m.converge()
	process := m.property("rereader.service", "MainPID")
	reloads := func(m *managed, read string) {
		m.t.Helper()
		m.awaitOutput("tail -n1 /run/reread; tac /run/reread | sed 1d | sed '/^[.]$/,$d' | tac | tr -d '\\n'", ".\n"+read)
		if got := m.property("rereader.service", "MainPID"); got != process {
			m.t.Errorf("it has the process %s instead of %s", got, process)
		}
		if o := m.apply(); o.code != 0 || o.done() != "" {
			m.t.Errorf("a second apply: %s", o)
		}
	}

	t.Run("a new file", func(t *testing.T) {
		m := m.in(t)
		m.resources(rereader + "\t- {type: file, path: /etc/rereader.d/b, content: \"b\\n\"}\n")
		plan := m.check()
		if got, want := plan.drifted(), "write file:/etc/rereader.d/b, start systemd_unit:rereader.service"; got != want {
			t.Errorf("check: %s, want %s", got, want)
		}
		if it := plan.find("systemd_unit:rereader.service"); it.Action.Params["reload"] != true {
			t.Errorf("the unit's item: %+v", it)
		}
		m.converge()
		reloads(m, "ab")
	})

	t.Run("a file that is in place and was never read", func(t *testing.T) {
		m := m.in(t)
		m.resources(rereader + "\t- {type: file, path: /etc/rereader.d/b, content: \"c\\n\"}\n")
		m.Shell("echo c >/etc/rereader.d/b")
		if o := m.check(); o.drifted() != "start systemd_unit:rereader.service" || o.last().Items[0].Reason.Code != "outdated" {
			t.Errorf("check: %s", o)
		}
		m.converge()
		reloads(m, "ac")
	})

	t.Run("a file in restart_on that the host renews", func(t *testing.T) {
		m := m.in(t)
		renewed := strings.Replace(rereader, "reload_on", "restart_on", 1)
		const file = "\t- {type: file, path: /etc/rereader.d/b, content: first, once: true}\n"
		m.resources(renewed + file)
		m.Shell("echo d >/etc/rereader.d/b")

		m.apply() // it must neither replace the process nor end the warning
		warned := m.check()
		if warned.code != 0 || warned.find("systemd_unit:rereader.service").Reason.Code != "freshness-unknown" {
			t.Errorf("before the reload: %s", warned)
		}

		m.resources(rereader + file) // as the warning advises
		m.converge()
		reloads(m, "ad")
		settled := m.check()
		if len(settled.last().Items) != 0 {
			t.Errorf("after the reload: %s", settled)
		}
	})

	t.Run("a removed file", func(t *testing.T) {
		m := m.in(t)
		owned := strings.Replace(rereader, "rereader.d}", "rereader.d, only_declared: true}", 1)
		for _, interrupted := range []bool{false, true} {
			m.resources(owned + "\t- {type: file, path: /etc/rereader.d/b, content: \"c\\n\"}\n")
			m.converge()
			m.resources(owned)
			if interrupted { // as by an apply that ended between the removal and the reload
				m.Shell("rm /etc/rereader.d/b")
			}
			if it := m.check().find("systemd_unit:rereader.service"); it.Action.Params["reload"] != true {
				t.Errorf("interrupted %t: the unit's item: %+v", interrupted, it)
			}
			m.converge()
			reloads(m, "a")
		}
	})

	t.Run("a reload that another unit passes on", func(t *testing.T) {
		m := m.in(t)
		m.unit("back.service", "[Service]\nExecReload=/bin/sleep 1\n"+sleeper)
		m.unit("front.service", "[Unit]\nPropagatesReloadTo=back.service\n[Service]\nExecReload=/bin/sleep 1\n"+sleeper)
		m.Shell("mkdir /etc/available")
		declare := func(text string) {
			m.resources(`
				- {type: file, path: /etc/available/a, content: ` + text + `}
				- {type: symlink, path: /etc/enabled, target: /etc/available/a}
				- {type: systemd_unit, name: front.service, state: started, reload_on: ["symlink:/etc/enabled"]}
				- {type: systemd_unit, name: back.service, state: started, restart_on: ["file:/etc/available/a"]}
			`)
		}
		declare("one")
		m.converge()
		front, back := m.property("front.service", "MainPID"), m.property("back.service", "MainPID")
		declare("two")
		o := m.check()
		if params := o.find("systemd_unit:front.service").Action.Params; params["reload"] != true {
			t.Errorf("the link leads to a changed file: %s", o)
		}
		if o := m.gyrum("apply", "--confirm-plan", o.last().PlanHash); o.code != 0 || m.property("front.service", "MainPID") != front || m.property("back.service", "MainPID") == back {
			t.Errorf("one is to be reloaded, and the other one restarted: %s", o)
		}
	})

	t.Run("a unit that cannot be reloaded", func(t *testing.T) {
		m := m.in(t)
		m.resources(strings.Replace(rereader, "ExecReload=/bin/kill -HUP $MAINPID", "", 1))
		m.converge()
		m.resources(strings.Replace(strings.Replace(rereader, "ExecReload=/bin/kill -HUP $MAINPID", "", 1), `"a\n"`, `"d\n"`, 1))
		if o := m.check(); o.code != 1 || o.find("systemd_unit:rereader.service").Reason.Code != "cannot-reload" {
			t.Errorf("check: %s", o)
		}
	})

	t.Run("masked", func(t *testing.T) {
		m := m.in(t)
		m.resources("- {type: systemd_unit, name: systemd-timesyncd.service, masked: true}")
		m.converge()
		if r := m.Run("systemctl", "start", "systemd-timesyncd.service"); r.Code == 0 || !strings.Contains(r.Stderr, "masked") {
			t.Errorf("start of a masked unit: %s", r)
		}
		m.resources("- {type: systemd_unit, name: systemd-timesyncd.service, masked: false}")
		m.converge()
		if got := m.enabled("systemd-timesyncd.service"); got == "masked" {
			t.Error("it is still masked")
		}
	})
}
