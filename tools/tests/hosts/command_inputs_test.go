package hosts

import (
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestCommandsAsInputs(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := boot(t)
	for _, name := range []string{"a", "b"} {
		load := "sh -c 'wc -l </srv/built >/run/" + name + "'\n"
		m.unit(name+".service", "[Unit]\nStartLimitIntervalSec=0\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart="+load+"ExecReload="+load)
	}
	m.Write("/srv/then", "")
	m.resources(`
		- {type: systemd_unit, name: a.service, state: started, restart_on: ["command:build"]}
		- {type: command, id: "command:build", run: "echo >>/srv/built; . /srv/then", creates: /srv/built}
		- {type: command, id: "command:copy", run: "wc -l </srv/built >/run/c", run_on: ["command:build"]}
		- {type: systemd_unit, name: b.service, state: started, reload_on: ["command:b*"]}
	`)
	const loaded, rerun = "cat /run/a /run/b /run/c | xargs", "--rerun=command:build"
	m.converge()
	reloaded := m.property("b.service", "InvocationID")
	m.exits(0, m.apply(rerun).result)
	m.prints(loaded, "2 2 2")
	m.exits(3, m.gyrum("apply", rerun, "--confirm-plan", m.check().last().PlanHash).result)
	m.exits(0, m.gyrum("apply", rerun, "--confirm-plan", m.check(rerun).last().PlanHash).result)
	m.prints(loaded, "3 3 3")

	for _, c := range []struct {
		then, flag, before, after string
		code                      int
	}{
		{"kill -KILL $PPID", "--only=t", "3 3 3", "4 4 4", 2},
		{"false", "--only=t", "4 4 4", "5 5 5", 2},
		{"true", "--only=command:build", "5 5 5", "6 6 6", 0},
	} {
		m.Write("/srv/then", c.then)
		m.Run(command("apply", "--auto-confirm", rerun, c.flag)...)
		m.prints(loaded, c.before)
		m.exits(2, m.check().result, `"stale"`, `"outdated"`, `"inputs-changed"`)
		m.exits(c.code, m.apply().result)
		if left := m.check().last().Items; c.then == "true" && len(left) > 0 || c.then != "true" && (len(left) != 1 || left[0].Reason.Code != "run-unfinished") {
			t.Errorf("only a command that did not succeed may leave a warning, but %q leaves %+v", c.then, left)
		}
		m.prints(loaded, c.after)
	}
	m.prints("systemctl show -P InvocationID b.service", reloaded)

	m.apply(rerun, "--only=command")
	m.Shell("systemctl restart a.service b.service")
	m.exits(0, m.check().result)

	untouched := m.property("a.service", "InvocationID")
	restarted := m.property("b.service", "InvocationID")
	m.exits(0, m.apply("--rerun=systemd_unit:b.service").result, "named by --rerun")
	if m.property("b.service", "InvocationID") == restarted {
		t.Error("--rerun has not restarted the unit")
	}
	m.prints("systemctl show -P InvocationID a.service", untouched)
	m.exits(0, m.check().result)

	for _, flags := range [][]string{{"--rerun=build"}, {"--rerun=systemd_unit:other.service"}, {rerun, "--skip=command"}} {
		m.exits(64, m.Run(command("apply", append(flags, "--auto-confirm")...)...), "is not among the selected commands")
	}
	m.exits(64, m.Run(command("check", rerun, "--save")...))
	m.prints("wc -l </srv/built", "7")

	m.resources(`
		- {type: command, id: "command:always", run: "true", idempotent: false}
		- {type: command, id: "command:x", run: "true", run_on: ["command:y"]}
		- {type: command, id: "command:y", run: "true", run_on: ["command:x"]}
		- {type: systemd_unit, name: a.service, state: started, restart_on: ["command:always"]}
	`)
	m.exits(1, m.Run(command("check")...), "command:always runs at every apply", "command:y leads back")
}
