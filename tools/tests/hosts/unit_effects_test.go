package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// passedTime returns a time of day that lies between the call and its return.
func (m *managed) passedTime() string {
	m.t.Helper()
	second := strings.TrimSpace(m.Shell("expr $(date +%s) + 1"))
	m.Await("test $(date +%s) -gt " + second)
	return strings.TrimSpace(m.Shell("date +%T -d @" + second))
}

func TestAChangeOfAUnitHasNoSideEffect(t *testing.T) {
	t.Parallel()
	host := boot(t)
	host.unit("job.service", "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo >>/run/runs'\n")
	host.Shell("touch /run/runs")
	const started = "\n- {type: systemd_unit, name: job.timer, state: started}"
	timer := func(settings string) string {
		return `- {type: file, path: /etc/systemd/system/job.timer, ` +
			`content: "[Timer]\nAccuracySec=1ms\n` + settings + `\n"}`
	}
	dropIn := func(at string) string {
		return "- {type: directory, path: /etc/systemd/system/job.timer.d}\n" +
			`- {type: file, path: /etc/systemd/system/job.timer.d/at.conf, ` +
			`content: "[Timer]\nOnCalendar=\nOnCalendar=` + at + `\n"}`
	}
	// A timer that waits for a time in the future owes no run.
	waitsFor := func(m *managed, at string, runs int) {
		m.t.Helper()
		m.Await("systemctl show -P NextElapseUSecRealtime job.timer | grep -F " + at)
		m.Shell(fmt.Sprintf(
			`test $(date +%%s -d "$(systemctl show -P NextElapseUSecRealtime job.timer)") -gt $(date +%%s)
			test $(wc -l </run/runs) = %d; test $(systemctl show -P Persistent job.timer) = no`, runs))
	}

	t.Run("a timer", func(t *testing.T) {
		m := host.in(t)
		m.resources(timer("OnCalendar=2099-01-01") + started)
		m.converge()
		at := m.passedTime()
		m.resources(timer("OnCalendar="+at) + started)
		m.converge()
		waitsFor(m, at, 0)

		// systemd 252 forgets the last run at a restart.
		m.Shell("systemctl stop job.timer")
		at = strings.TrimSpace(m.Shell("date +%T -d '+15 seconds'"))
		m.resources(timer("OnCalendar="+at) + started)
		m.converge()
		m.Await("test -s /run/runs")
		m.Shell("gyrum apply --catalog /c --host t --auto-confirm --rerun systemd_unit:job.timer")
		waitsFor(m, at, 1)

		// The timer is not declared, and a command reloads systemd first.
		other := m.passedTime()
		m.resources(dropIn(other) + "\n- {type: command, id: 'command:load', " +
			"run: systemctl daemon-reload; touch /run/loaded, creates: /run/loaded}")
		m.converge()
		waitsFor(m, other, 1)
	})

	t.Run("an undo", func(t *testing.T) {
		m := host.in(t)
		first := strings.TrimSpace(m.Shell("date +%T -d '+20 seconds'"))
		for _, at := range []string{first, "2099-01-01"} {
			m.resources(dropIn(at) + started)
			m.converge()
		}
		m.Await("test $(date +%s) -gt $(date +%s -d " + first + ")")
		m.Shell(": >/run/runs; gyrum undo last --catalog /c --host t --auto-confirm")
		waitsFor(m, first, 0)
	})

	t.Run("a killed apply", func(t *testing.T) {
		m := host.in(t)
		at := m.passedTime()
		m.resources(dropIn(at))
		m.Shell("mkdir -p /run/systemd/system-generators")
		m.Write("/run/systemd/system-generators/slow", "#!/bin/sh\nwhile test -e /run/hold; do sleep .1; done\n")
		m.Shell(`chmod +x /run/systemd/system-generators/slow; touch /run/hold; trap 'rm -f /run/hold' EXIT
			gyrum apply --catalog /c --host t --auto-confirm >/dev/null 2>&1 & apply=$!
			until grep -qsax 'daemon-reloa[d]' -z /proc/[0-9]*/cmdline; do kill -0 $apply; sleep .1; done
			kill -9 $apply; rm /run/hold /run/systemd/system-generators/slow`)
		m.Await("test -z \"$(systemctl list-units --no-legend 'gyrum-timers-*')\"")
		waitsFor(m, at, 0)
	})

	t.Run("an interval that has not begun", func(t *testing.T) {
		m := host.in(t)
		m.unit("new.service", "[Service]\nType=oneshot\nExecStart=/bin/touch /run/new\n")
		for _, settings := range []string{"OnCalendar=2099-01-01", `OnBootSec=1s\nOnUnitActiveSec=1d`} {
			m.resources(strings.ReplaceAll(timer(settings)+started, "job.", "new."))
			m.converge()
		}
		m.Await("test -e /run/new")
	})

	t.Run("a linked unit", func(t *testing.T) {
		m := host.in(t)
		const service = "[Service]\nExecStart=/bin/sleep 1000\n[Install]\nWantedBy=multi-user.target\n"
		m.Shell("mkdir /opt/app")
		m.Write("/opt/app/app.service", service+"Alias=other.service\nAlso=aide.service\n")
		m.Write("/opt/app/aide.service", service)
		m.Write("/opt/app/each@.service", service)
		m.Shell("systemctl link /opt/app/*; systemctl enable --now app each@one each@two")
		invocation := m.property("app.service", "InvocationID")

		m.resources(`
		- {type: systemd_unit, name: app.service, state: started, enabled: false}
		- {type: systemd_unit, name: each@one.service, state: stopped, enabled: false}`)
		m.converge()

		if m.property("app.service", "InvocationID") != invocation {
			t.Error("app.service was restarted")
		}
		m.Shell(`systemctl daemon-reload; systemctl restart app aide each@one; ` +
			`cd /etc/systemd/system; test ! -L other.service
			test "$(ls multi-user.target.wants | grep -E '^(app|aide|each)')" = each@two.service`)
	})

	t.Run("a command that survives", func(t *testing.T) {
		m := host.in(t)
		m.resources(`
		- {type: command, id: "command:slow", creates: /run/done, ` +
			`run: "echo >>/run/begun; until test -e /run/go; do sleep .1; done; touch /run/done"}`)
		m.Shell(`gyrum apply --catalog /c --host t --auto-confirm >/dev/null 2>&1 & apply=$!
			until test -s /run/begun && grep -qs . /run/gyrum-command-*; ` +
			`do kill -0 $apply; sleep .1; done; kill -9 $apply`)

		status := m.Try("gyrum status --catalog /c")
		if status.Code != 2 || !strings.Contains(status.String(), "needs a new check") {
			t.Errorf("status: %s", status)
		}

		o := m.apply()
		if o.code != 1 || !strings.Contains(o.String(), "still runs from an interrupted apply") {
			t.Errorf("apply: %s", o)
		}
		m.Shell("touch /run/go")
		m.Await("test -e /run/done")
		m.Shell("test $(wc -l </run/begun) = 1; gyrum history -v | grep '1 of 1 item begun'")
	})

	t.Run("an interrupted undo", func(t *testing.T) {
		m := host.in(t)
		m.unit("slow.service", "[Service]\nExecStartPre=/bin/sh -c 'while test -e /run/hold; do sleep .1; done'\n"+
			"ExecStart=/bin/sleep 1000\n")
		for _, content := range []string{"good", "bad"} {
			m.resources(`
			- {type: file, path: /srv/slow, content: ` + content + `}
			- {type: systemd_unit, name: slow.service, state: started, restart_on: ["file:/srv/slow"]}`)
			m.apply()
		}
		m.Shell(`touch /run/hold; gyrum undo last --catalog /c --host t --auto-confirm >/dev/null 2>&1 & undo=$!
			until test $(systemctl show -P SubState slow) = start-pre; ` +
			`do kill -0 $undo; sleep .1; done; kill -9 $undo; rm /run/hold`)

		status := m.Try("gyrum status --catalog /c")
		text := status.String()
		if status.Code != 2 || strings.Contains(text, "in sync") || strings.Contains(text, "next apply") {
			t.Errorf("status: %s", status)
		}
		m.Shell(`advice=$(gyrum status --catalog /c | tr '\n' ' ' | grep -oE 'gyrum +undo +[0-9A-Z]+')
			$advice --catalog /c --host t --auto-confirm; grep good /srv/slow; ` +
			`test -z "$(gyrum status --catalog /c | grep interrupted)"`)
	})
}

func TestAServiceThatIsActiveMustWork(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	host := bootInstalled(t, "nginx curl nftables")
	host.put("catalog.yaml", "prune: true\nundo_on: unhealthy\n")
	fails := func(m *managed, message string, flags ...string) {
		m.t.Helper()
		r := m.Run(command("apply", append(flags, "--auto-confirm")...)...)
		if r.Code != 1 || !strings.Contains(strings.Join(strings.Fields(r.String()), " "), message) {
			m.t.Fatalf("want %q: %s", message, r)
		}
	}
	nginx := func(m *managed, settings, site string) {
		m.resources(`
		- {type: file, path: /etc/nginx/nginx.conf, ` +
			`content: "pid /run/nginx.pid; error_log /var/log/nginx/error.log; ` +
			settings + ` events {} http { server { ` + site + ` } }"}
		- {type: systemd_unit, name: nginx.service, state: started, reload_on: ["file:/etc/nginx/**"]}`)
	}
	const oldSite = "listen 8080; return 200 old;"

	t.Run("nginx without workers", func(t *testing.T) {
		m := host.in(t)
		nginx(m, "", oldSite)
		m.converge()
		nginx(m, "worker_rlimit_nofile 4;", oldSite)
		fails(m, "was undone")
		m.Shell("test $(curl -s 127.0.0.1:8080) = old")

		fails(m, "serves nothing", "--undo-on", "never")
		o := m.check()
		if o.code != 2 || !strings.Contains(o.String(), "serves nothing") {
			t.Errorf("check: %s", o)
		}
		fails(m, "serves nothing")
		nginx(m, "", oldSite)
		m.converge()
		m.Shell("test $(curl -s 127.0.0.1:8080) = old")
	})

	t.Run("a rejected reload while the workers crash", func(t *testing.T) {
		m := host.in(t)
		m.Shell("systemd-run -q -u taken --socket-property ListenStream=0.0.0.0:8081 sleep 600")
		m.Write("/srv/crash", `while sleep .05; do
			grep -vx $(cat /run/nginx.pid) /sys/fs/cgroup/system.slice/nginx.service/cgroup.procs | `+
			`while read -r pid; do
				grep -qs 'worker process' /proc/$pid/cmdline && kill -9 $pid
			done
		done`)
		m.Shell("systemd-run -q -u crash sh /srv/crash")
		m.Await("grep 'exited on signal 9' /var/log/nginx/error.log")
		nginx(m, "", "listen 8080; listen 8081; return 200 new;")
		fails(m, "rejected the reload")
		fails(m, "rejected the reload")

		m.Shell("systemctl stop crash taken.socket")
		m.converge()
		m.Shell("test $(curl -s 127.0.0.1:8081) = new")

		// The unit does not list its file.
		m.Shell("systemd-run -q -u taken2 --socket-property ListenStream=0.0.0.0:8090 sleep 600; " +
			"systemd-run -q -u crash2 sh /srv/crash")
		m.resources(`
		- {type: file, path: /etc/nginx/nginx.conf, ` +
			`content: "pid /run/nginx.pid; error_log /var/log/nginx/error.log; ` +
			`events {} http { server { listen 8080; listen 8081; listen 8090; } }"}
		- {type: systemd_unit, name: nginx.service, state: started}`)
		fails(m, "rejected the reload")
		fails(m, "rejected the reload")
		m.Shell("systemctl stop crash2 taken2.socket")
		m.converge()
	})

	t.Run("a port that is kept in the catalog", func(t *testing.T) {
		m := host.in(t)
		complains := func() bool {
			return strings.Contains(m.Run(command("doctor")...).String(), "does not listen")
		}
		move := func(from, to string) {
			m.Shell("sed -i s/" + from + "/" + to + "/ /etc/nginx/nginx.conf; systemctl restart nginx")
		}
		nginx(m, "", "listen 8080; listen 8081; return 200 new;")
		m.converge()
		move("8081", "8082")
		if !complains() {
			t.Error("doctor misses a lost port")
		}

		nginx(m, "", "listen 8080; listen 8082; return 200 new;")
		if complains() {
			t.Error("doctor misses the old port before the apply")
		}

		m.converge()
		if complains() {
			t.Error("doctor misses the old port after the apply")
		}

		move("8082", "8083")
		if !complains() {
			t.Error("the new port was not recorded")
		}

		nginx(m, "", "listen 8080; listen 8083; return 200 new;")
		m.Shell("gyrum check --save --catalog /c --host t")
		if complains() {
			t.Error("doctor misses the old port after a saved check")
		}
	})

	for _, kind := range []string{"forking", "oneshot"} {
		t.Run("the daemon of a "+kind+" service", func(t *testing.T) {
			m := host.in(t)
			name := kind + ".service"
			m.unit(name, "[Service]\nType="+kind+"\nRemainAfterExit=yes\nGuessMainPID=no\n"+
				"ExecStart=/bin/sh -c 'sh /srv/"+kind+" &'\n")
			declare := func(script string) {
				m.resources(`
				- {type: file, path: /srv/` + kind + `, content: ` + script + `}
				- {type: systemd_unit, name: ` + name + `, state: started, restart_on: ["file:/srv/` + kind + `"]}`)
			}
			declare("sleep 1000")
			m.converge()
			declare("sleep .5")
			fails(m, "was undone")
			m.Shell("grep . /sys/fs/cgroup/system.slice/" + name + "/cgroup.procs")
		})
	}

	t.Run("a command replaces a firewall unit", func(t *testing.T) {
		m := host.in(t)
		const kept = "\n- {type: file, path: /srv/kept, content: x}"
		m.resources(`
		- {type: file, path: /etc/systemd/system/fw.service, content: "[Service]\nType=oneshot\nRemainAfterExit=yes\n` +
			`ExecStart=/usr/sbin/nft add table inet old\nExecStop=/usr/sbin/nft flush ruleset\n"}
		- {type: systemd_unit, name: fw.service, state: started}` + kept)
		m.converge()
		replace := func(rule string) {
			m.resources(`
			- {type: command, id: 'command:load', run: nft ` + rule +
				` && touch /run/loaded, creates: /run/loaded}` + kept)
		}

		replace("add nonsense")
		fails(m, "is back: systemd_unit:fw.service")
		m.Shell("nft list table inet old; systemctl is-active fw")

		replace("add table inet new")
		m.converge()
		m.Shell(`test "$(nft list tables)" = 'table inet new'`)
	})
}
