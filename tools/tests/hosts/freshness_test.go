package hosts

import (
	"fmt"
	"path"
	"strings"
	"syscall"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// echoer declares a service whose command line contains the versions of its unit file and its environment.
func echoer(version, level string) string {
	return fmt.Sprintf(`
		- {type: env, path: /etc/echoer.env, vars: {LEVEL: "%s"}}
		- type: file
		  path: /etc/systemd/system/echoer.service
		  content: |
		    [Service]
		    EnvironmentFile=/etc/echoer.env
		    ExecStart=/bin/sh -c 'while :; do sleep 1; done' %s $LEVEL
		    [Install]
		    WantedBy=multi-user.target
		- {type: systemd_unit, name: echoer.service, state: started, enabled: true, unit_file: /etc/systemd/system/echoer.service}
	`, level, version)
}

// runs returns the end of the running process's command line. Before systemd has started the program, the process is systemd's own,
// with a name in parentheses.
func (m *managed) runs() string {
	m.t.Helper()
	const started = `line=$(tr '\0' ' ' </proc/$(systemctl show -P MainPID echoer.service)/cmdline)
		case $line in "("* | "" | *systemd-executor*) exit 1 ;; esac
		echo "$line"`
	words := strings.Fields(m.Await(started).Stdout)
	return strings.Join(words[max(0, len(words)-2):], " ")
}

// convergeWithDropIn is converge for a host on which one unit has an undeclared drop-in.
func (m *managed) convergeWithDropIn(unit string) {
	m.t.Helper()
	m.mustApply()
	if o := m.check(); o.code != 0 || o.drifted() != "warn: noop systemd_unit:"+unit || o.last().Items[0].Reason.Code != "undeclared-drop-in" {
		m.t.Fatalf("check after apply: %s", o)
	}
}

// TestRunningUnitFollowsItsInputs checks that a unit is restarted when the files that it was started from change.
func TestRunningUnitFollowsItsInputs(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.resources(echoer("V1", "info"))
	m.converge()
	if got := m.runs(); got != "V1 info" {
		t.Fatalf("the process runs %q", got)
	}

	t.Run("its unit file", func(t *testing.T) {
		m := m.in(t)
		m.resources(echoer("V2", "info"))
		plan := m.check()
		if got, want := plan.drifted(), "write file:/etc/systemd/system/echoer.service, start systemd_unit:echoer.service"; got != want {
			t.Errorf("check: %s, want %s", got, want)
		}
		if restart := plan.find("systemd_unit:echoer.service"); restart.Action.Params["restart"] != true || restart.Reason.Code != "input-changes" {
			t.Errorf("the unit's item: %+v", restart)
		}
		m.converge()
		if got := m.runs(); got != "V2 info" {
			t.Errorf("the process runs %q", got)
		}
	})

	t.Run("its environment file", func(t *testing.T) {
		m := m.in(t)
		m.resources(echoer("V2", "debug"))
		m.converge()
		if got := m.runs(); got != "V2 debug" {
			t.Errorf("the process runs %q", got)
		}
	})

	t.Run("a touch restarts nothing", func(t *testing.T) {
		m := m.in(t)
		process := m.property("echoer.service", "MainPID")
		m.Shell("touch /etc/echoer.env")
		if o := m.apply(); o.code != 0 || o.done() != "" {
			t.Errorf("after a touch of the environment file: %s", o)
		}
		m.Shell("touch /etc/systemd/system/echoer.service")
		// systemd asks for a daemon-reload because the file has a new time. The process itself is still fine.
		if o := m.check(); o.drifted() != "start systemd_unit:echoer.service" || o.last().Items[0].Reason.Code != "reload-needed" {
			t.Errorf("after a touch of the unit file: %s", o)
		}
		m.converge()
		if after := m.property("echoer.service", "MainPID"); after != process {
			t.Errorf("process %s became %s", process, after)
		}
	})

	t.Run("a time in the future restarts it once at most", func(t *testing.T) {
		m := m.in(t)
		m.Shell("touch -d '+1 day' /etc/echoer.env; sleep 0.1; systemctl restart echoer")
		m.converge()
		process := m.property("echoer.service", "MainPID")
		m.converge()
		if after := m.property("echoer.service", "MainPID"); after != process {
			t.Errorf("process %s became %s", process, after)
		}
	})

	t.Run("a change by another hand", func(t *testing.T) {
		m := m.in(t)
		m.Shell("sed -i s/debug/loud/ /etc/echoer.env; systemctl restart echoer")
		if got := m.runs(); got != "V2 loud" {
			t.Fatalf("the process runs %q", got)
		}
		m.converge()
		if got := m.runs(); got != "V2 debug" {
			t.Errorf("the process runs %q", got)
		}
	})

	t.Run("a restart by hand counts", func(t *testing.T) {
		m := m.in(t)
		m.Shell("printf '[Service]\\nNice=1\\n' >/tmp/d; mkdir -p /etc/systemd/system/echoer.service.d; cp /tmp/d /etc/systemd/system/echoer.service.d/nice.conf; systemctl daemon-reload; sleep 0.1; systemctl restart echoer")
		if o := m.check(); o.code != 0 {
			t.Errorf("check after a drop-in and a restart by hand: %s", o)
		}
	})

	t.Run("a file changed under a running process and never restarted", func(t *testing.T) {
		m := m.in(t)
		m.Shell("sleep 0.1; printf '[Service]\\nNice=2\\n' >/etc/systemd/system/echoer.service.d/nice.conf; systemctl daemon-reload")
		if o := m.check(); o.code != 2 || o.drifted() != "start systemd_unit:echoer.service" || o.last().Items[0].Action.Params["restart"] != true {
			t.Errorf("check: %s", o)
		}
		m.convergeWithDropIn("echoer.service")
	})

	t.Run("undeclared drop-ins are warnings", func(t *testing.T) {
		m := m.in(t)
		defer m.Shell("rm -r /etc/systemd/system/echoer.service.d /run/systemd/system.control; systemctl daemon-reload; systemctl restart echoer")
		m.Shell("systemctl set-property --runtime echoer CPUWeight=50; systemctl daemon-reload")
		for declared, shown := range map[string]bool{"": true, "- {type: file, path: /etc/systemd/system/echoer.service.d/nice.conf, owner: root}": false} {
			m.resources(echoer("V2", "debug") + declared)
			o := m.check()
			if o.code != 0 || o.drifted() != "warn: noop systemd_unit:echoer.service" {
				t.Fatalf("check: %s", o)
			}
			if text := o.last().Items[0].Reason.Text; !strings.Contains(text, "50-CPUWeight.conf") || strings.Contains(text, "nice.conf") != shown {
				t.Errorf("with %q: %s", declared, text)
			}
		}
	})

	t.Run("files that the start itself changes", func(t *testing.T) {
		m := m.in(t)
		m.unit("pre.service", "[Service]\nEnvironmentFile=-/run/pre.env\nExecStartPre=/bin/sh -c 'sleep 0.1; date +NOW=%%s%%N >/run/pre.env; chmod 0644 /etc/pre.conf'\n"+
			"ExecStart=/bin/sleep infinity\n")
		m.resources(`
			- {type: file, path: /etc/pre.conf, content: a}
			- {type: systemd_unit, name: pre.service, state: started, restart_on: ["file:/etc/pre.conf"]}
		`)
		m.converge()
		m.Shell("systemctl restart pre.service")
		if o := m.check(); o.code != 0 || o.drifted() != "" {
			t.Errorf("after a restart by hand: %s", o)
		}
		for kind, start := range map[string]string{"oneshot": "true", "forking": "sleep infinity &"} {
			m.unit(kind+".service", "[Service]\nType="+kind+"\nRemainAfterExit=yes\nEnvironmentFile=-/run/"+kind+".env\n"+
				"ExecStart=/bin/sh -c 'sleep 0.1; date +NOW=%%s%%N >/run/"+kind+".env; "+start+"'\n")
			m.resources("- {type: systemd_unit, name: " + kind + ".service, state: started}")
			m.converge()
		}
	})

	t.Run("files that the first process has read before they changed", func(t *testing.T) {
		m := m.in(t)
		m.Write("/srv/replace", "sleep infinity &\nsystemd-notify --pid=$!\nsleep 0.3\n")
		m.unit("replaced.service", "[Service]\nType=notify\nNotifyAccess=all\nEnvironmentFile=/etc/early.env\n"+
			"ExecStart=/bin/sh -c 'systemd-notify --ready; exec sleep infinity'\nExecReload=/bin/sh /srv/replace\n")
		m.unit("steps.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nEnvironmentFile=/etc/early.env\n"+
			"ExecStart=/bin/sh -c 'touch /run/first-step; until test -e /run/next-step; do sleep 0.1; done'\nExecStart=/bin/true\n")
		m.Shell("echo A=1 >/etc/early.env; systemctl start replaced; systemctl start --no-block steps")
		m.await("test -e /run/first-step")
		// The pauses separate timestamps, which have the resolution of the kernel's tick.
		m.Shell("sleep 0.1; echo A=2 >/etc/early.env; sleep 0.1; systemctl reload replaced; touch /run/next-step; systemctl start steps")
		m.resources("- {type: systemd_unit, name: replaced.service, state: started}\n- {type: systemd_unit, name: steps.service, state: started}")
		if o := m.check(); o.drifted() != "start systemd_unit:replaced.service, start systemd_unit:steps.service" {
			t.Errorf("a restart is lost: %s", o)
		}
	})

	t.Run("a change by another hand during a start", func(t *testing.T) {
		m := m.in(t)
		m.Write("/etc/slow.env", "A=1\n")
		m.unit("slow.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nEnvironmentFile=/etc/slow.env\nExecStart=/bin/sh -c 'echo $A >/run/slow; until grep -q 2 /etc/slow.env; do sleep 0.1; done; sleep 0.1'\n")
		m.resources("- {type: systemd_unit, name: slow.service, state: started}")
		m.Shell("(until test -e /run/slow; do sleep 0.1; done; sleep 0.2; echo A=2 >/etc/slow.env) >/dev/null 2>&1 &")
		m.converge()
		if got := m.Shell("cat /run/slow"); got != "2" {
			t.Errorf("the service has read %q", got)
		}
	})

	t.Run("files that a pattern names", func(t *testing.T) {
		m := m.in(t)
		m.Shell("mkdir /etc/g")
		m.unit("g.service", "[Service]\nEnvironmentFile=-/etc/g/*.env\nExecStart=/bin/sh -c 'echo $A $B >/srv/g; exec sleep infinity'\n")
		m.Shell("systemctl start g.service")
		unit := "- {type: systemd_unit, name: g.service, state: started}\n"
		m.resources(unit + `- {type: env, path: /etc/g/1.env, vars: {A: "a"}}`)
		m.converge()
		m.resources(unit + `
			- {type: env, path: /etc/g/1.env, vars: {A: "a"}}
			- {type: env, path: /etc/g/2.env, vars: {B: "b"}}
		`)
		if o := m.check(); o.drifted() != "write env:/etc/g/2.env, start systemd_unit:g.service" {
			t.Errorf("the plan does not show the restart: %s", o)
		}
		m.converge()
		if got := m.Shell("cat /srv/g"); got != "a b" {
			t.Errorf("the service has %q", got)
		}
		m.resources(unit)
		if o := m.check(); o.code != 0 {
			t.Errorf("files that nobody declares any more: %s", o)
		}
	})
}

// TestApplyKilledBetweenWriteAndRestart checks that the next apply restarts the unit, even if the first one was killed
// after it wrote the file. The engine finds that out from the host and not from its own records.
func TestApplyKilledBetweenWriteAndRestart(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	for _, c := range []struct{ name, before, after, file, mark, want string }{
		{"unit file", echoer("V1", "info"), echoer("V2", "info"), "/etc/systemd/system/echoer.service", "V2", "V2 info"},
		{"environment file", echoer("V1", "info"), echoer("V1", "debug"), "/etc/echoer.env", "debug", "V1 debug"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := boot(t)
			m.resources(c.before)
			m.converge()
			m.resources(c.after)
			m.killAfterWriting(c.file, c.mark)
			o := m.apply()
			if o.code != 0 {
				t.Errorf("apply after the kill: %s", o)
			}
			if got := m.runs(); got != c.want {
				t.Errorf("the process runs %q, want %q\n%s", got, c.want, o)
			}
			if o := m.check(); o.code != 0 {
				t.Errorf("check: %s", o)
			}
		})
	}
	t.Run("power cut", func(t *testing.T) {
		m := boot(t)
		m.resources(echoer("V1", "info"))
		m.converge()
		m.resources(echoer("V2", "debug"))
		p := m.Start(command("apply", "--auto-confirm")...)
		m.await("grep -q V2 /etc/systemd/system/echoer.service")
		m.PowerCut()
		p.Wait()
		m.PowerOn()
		if o := m.apply(); o.code != 0 {
			t.Errorf("apply after the power cut: %s", o)
		}
		if got := m.runs(); got != "V2 debug" {
			t.Errorf("the process runs %q", got)
		}
	})
}

// killAfterWriting starts an apply and kills it as soon as a file has a mark. strace holds the apply in the rename that puts the file in
// place, so that the kill comes before the next step.
func (m *managed) killAfterWriting(file, mark string) realhost.Result {
	m.t.Helper()
	p := m.Start(append([]string{"strace", "-f", "-b", "execve", "-qq", "-o", "/dev/null", "-P", file, "-P", path.Base(file), "-e", "trace=?rename,?renameat,?renameat2",
		"-e", "inject=renameat,renameat2:delay_exit=600s"}, command("apply", "--auto-confirm")...)...)
	m.await(fmt.Sprintf("grep -q %s %s", mark, file))
	m.Shell("kill -9 $(pgrep -x gyrum)")
	p.Signal(syscall.SIGKILL)
	return p.Wait()
}
