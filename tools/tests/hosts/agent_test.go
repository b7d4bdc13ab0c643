package hosts

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/agent"
	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// observed is a host on which the agent runs in its unit. The test sees its state folder, and a folder with managed files.
type observed struct {
	*managed
	state, files string
}

// differs reports whether the status of the host lists a resource, and when the status was written.
func (o *observed) differs(id string) (bool, time.Time) {
	file := filepath.Join(o.state, "status.json")
	raw, _ := os.ReadFile(file)
	info, err := os.Stat(file)
	if err != nil {
		return false, time.Time{}
	}
	differences, _, _ := strings.Cut(string(raw), `"in_sync"`)
	return strings.Contains(differences, `"id":"`+id+`"`), info.ModTime()
}

// expect waits until the status says whether a resource differs. It returns how long after the change that was.
func (o *observed) expect(id string, differs bool, changed time.Time) time.Duration {
	o.t.Helper()
	var is bool
	var at time.Time
	if !poll.Until(func() bool { is, at = o.differs(id); return is == differs && !at.IsZero() }) {
		o.t.Fatalf("%s: the status does not become %v\n%s", id, differs, o.Shell("systemctl status gyrum-agent; journalctl -o cat SYSLOG_IDENTIFIER=gyrum | tail -20; cat /var/lib/gyrum/agent/state.json"))
	}
	return max(0, at.Sub(changed))
}

// now runs a command and returns when it had ended.
func (o *observed) now(command string) time.Time {
	o.t.Helper()
	ns, err := strconv.ParseInt(o.Shell(command+" >/dev/null; date +%s%N"), 10, 64)
	if err != nil {
		o.t.Fatal(err)
	}
	return time.Unix(0, ns)
}

func (o *observed) write(name, content string) time.Time {
	o.t.Helper()
	if err := os.WriteFile(filepath.Join(o.files, name), []byte(content), 0o644); err != nil {
		o.t.Fatal(err)
	}
	return time.Now()
}

// bootAgent starts a host with 203 resources in sync, and its agent.
func bootAgent(t testing.TB) *observed {
	o := &observed{state: t.TempDir(), files: t.TempDir()}
	if err := os.Chmod(o.state, 0o700); err != nil {
		t.Fatal(err)
	}
	o.managed = boot(t, realhost.Bind{Outside: o.state, Inside: "/var/lib/gyrum", Writable: true}, realhost.Bind{Outside: o.files, Inside: "/srv/m", Writable: true},
		realhost.Bind{Outside: filepath.Join(repository(), "packaging"), Inside: "/p"})
	o.Shell(`ln -s /opt/gyrum/gyrum /usr/bin/gyrum; mkdir /usr/lib/gyrum; cp /p/report /p/metrics /usr/lib/gyrum; cp /p/units/* /usr/lib/systemd/system
		echo GYRUM_CATALOG=/c >/etc/default/gyrum; systemctl daemon-reload; systemctl disable --now cron 2>/dev/null || true`)
	o.unit("web.service", "[Unit]\nStartLimitIntervalSec=0\n[Service]\nEnvironmentFile=-/etc/web.env\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n")
	o.Shell("systemctl enable --now --quiet web.service; touch /srv/made")
	list := "- {type: systemd_unit, name: web.service, state: started, enabled: true}\n- {type: package, name: plain, state: absent}\n" +
		"- {type: command, id: 'command:make', run: touch /srv/made, creates: /srv/made, run_on: ['file:/srv/m/11']}\n"
	for i := range 200 {
		o.write(fmt.Sprint(i), "x")
		list += fmt.Sprintf("- {type: file, path: /srv/m/%d, content: x}\n", i)
	}
	o.resources(list)
	o.converge()
	o.Shell("systemctl start gyrum-agent.service")
	o.expect("file:/srv/m/0", false, time.Now())
	return o
}

// Security claim: The agent's unit cannot write to the host, and scores 2.5 or better in
// systemd-analyze security. Frequent file changes do not grow its memory, and average at most 5 %
// of a core.
func TestTheAgentKnowsTheHost(t *testing.T) {
	t.Parallel()
	o := bootAgent(t)
	in := func(name string, test func(o *observed)) {
		t.Run(name, func(t *testing.T) { test(&observed{o.in(t), o.state, o.files}) })
	}
	in("hardened", func(o *observed) {
		o.Shell("systemd-analyze security --threshold=25 --no-pager gyrum-agent.service")
	})
	in("hooks", func(o *observed) { // before all others, because they are told at most once a minute
		o.Shell("mkdir -p /etc/gyrum/hooks.d; printf '#!/bin/sh\\ncat >/run/told\\n' >/etc/gyrum/hooks.d/a; chmod +x /etc/gyrum/hooks.d/a")
		o.write("6", "y")
		o.awaitOutput("grep -o -m 1 file:/srv/m/6 /run/told 2>/dev/null | head -1", "file:/srv/m/6")
		o.expect("file:/srv/m/6", false, o.write("6", "x"))
	})
	in("idle", func(o *observed) {
		if !poll.Until(func() bool { return o.cpuShare(3*time.Second) <= 0.002 }) {
			o.t.Fatalf("the agent never comes to rest: %s", o.Shell("cat /var/lib/gyrum/agent/state.json; journalctl -o short-precise | tail -20"))
		}
	})
	in("files", func(o *observed) { changeFiles(o) })
	in("units", func(o *observed) { changeUnits(o) })
	in("settings", func(o *observed) { // of a unit; no resource manages them
		o.expect("systemd_unit:web.service", true, o.now("echo A=1 >/etc/web.env"))
		o.expect("systemd_unit:web.service", false, o.now("systemctl restart web.service"))
	})
	in("descriptors", func(o *observed) {
		// A check that is still running has files open too. Only those that stay open are a leak.
		const functions = `p=$(systemctl show -P MainPID gyrum-agent)
			fewest() { for i in $(seq 10); do ls /proc/$p/fd | wc -l; sleep .1; done | sort -n | head -1; }
			`
		o.reload(3)
		before := o.Shell(functions + "fewest")
		o.reload(20)
		o.await(functions + "echo before: " + before + "; ls -l /proc/$p/fd; test $(fewest) -le $((" + before + " + 3))")
		if open := o.Shell("find /proc/$(systemctl show -P MainPID gyrum-agent)/fd -lname '/srv*'"); open != "" {
			t.Errorf("the agent keeps directories open, so that their file system cannot be unmounted: %s", open)
		}
	})
	in("packages", func(o *observed) { changePackages(o) })
	in("losses", func(o *observed) { losses(o) })
	in("followers", func(o *observed) {
		o.write("11", "y")
		o.expect("command:make", true, time.Now())
		o.expect("command:make", false, o.write("11", "x"))
	})
	in("somebody else checks first", func(o *observed) {
		check := "printf y >/srv/m/10; gyrum check --catalog /c --host t --save >/dev/null || [ $? = 2 ]; "
		for i, script := range []string{
			"p=$(systemctl show -P MainPID gyrum-agent); kill -STOP $p; " + check + "kill -CONT $p",
			"systemctl stop gyrum-agent; " + check + "systemctl start gyrum-agent",
		} {
			o.Shell(script)
			o.awaitOutput("journalctl -o cat SYSLOG_IDENTIFIER=gyrum | grep -c 'm/10 differs' || true", fmt.Sprint(i+1))
			o.expect("file:/srv/m/10", false, o.write("10", "x"))
		}
	})
	in("somebody else records an old state", func(o *observed) {
		o.expect("file:/srv/m/10", true, o.write("10", "y"))
		old, err := os.ReadFile(filepath.Join(o.state, "status.json"))
		if err != nil {
			o.t.Fatal(err)
		}
		o.expect("file:/srv/m/10", false, o.write("10", "x"))
		o.write("12", "y") // the next check has another id
		o.expect("file:/srv/m/12", true, time.Now())
		o.expect("file:/srv/m/12", false, o.write("12", "x"))
		if err := os.WriteFile(filepath.Join(o.state, "status.json"), old, 0o600); err != nil {
			o.t.Fatal(err)
		}
		o.expect("file:/srv/m/10", false, time.Now())
	})
	in("killed", func(o *observed) {
		o.Shell("systemctl kill -s KILL gyrum-agent.service")
		o.write("8", "y")
		o.expect("file:/srv/m/8", true, time.Now())
		o.expect("file:/srv/m/8", false, o.write("8", "x"))
	})
	in("metrics", func(o *observed) {
		o.Shell("systemctl start gyrum-metrics.socket")
		got := o.Shell(`perl -MIO::Socket::INET -e '$s = IO::Socket::INET->new("127.0.0.1:9477") or die $!; print $s "GET /metrics HTTP/1.1\r\nHost: t\r\n\r\n"; print <$s>'`)
		if !strings.HasPrefix(got, "HTTP/1.0 200 OK\r\n") || !strings.Contains(got, "\ngyrum_resources 203\n") || !strings.Contains(got, "\ngyrum_agent_needs_help 0") {
			o.t.Errorf("the metrics are %s", got)
		}
	})
	in("after a first check that failed", func(o *observed) {
		o.Shell("systemctl stop gyrum-agent; rm /var/lib/gyrum/status.json; echo 'a: 1' >>/c/host-roles/t.yaml; ! gyrum check --save")
		o.Shell("sed -i '$d' /c/host-roles/t.yaml; systemctl start gyrum-agent")
		o.awaitOutput("gyrum status | grep -o 'No check\\|in sync' || true", "in sync")
	})
	in("enforced", enforced)
}

// reload asks the agent for checks of everything, and waits for the end of each. During such a check, the agent has closed its watchers.
func (o *observed) reload(times int) {
	o.t.Helper()
	for range times {
		asked := time.Now()
		o.Shell("kill -HUP $(systemctl show -P MainPID gyrum-agent)")
		if !poll.Until(func() bool { return o.lastFullCheck().After(asked) }) {
			o.t.Fatalf("the agent does not check after SIGHUP: %s", o.Shell("cat /var/lib/gyrum/agent/state.json"))
		}
	}
}

// lastFullCheck returns the start time of the last check of everything that the agent has completed.
func (o *observed) lastFullCheck() time.Time {
	o.t.Helper()
	raw, err := os.ReadFile(filepath.Join(o.state, "agent", "state.json"))
	if err != nil {
		o.t.Fatal(err)
	}
	var state agent.State
	if err := json.Unmarshal(raw, &state); err != nil {
		o.t.Fatal(err)
	}
	return state.CheckedAt
}

// cpuShare returns the share of one CPU that the agent uses during the next period.
func (o *observed) cpuShare(period time.Duration) float64 {
	used := func() float64 {
		ns, _ := strconv.ParseFloat(o.property("gyrum-agent.service", "CPUUsageNSec"), 64)
		return ns
	}
	before, since := used(), time.Now()
	time.Sleep(period)
	return (used() - before) / float64(time.Since(since))
}

// changeFiles, changeUnits and changePackages fail unless the agent notices each change. They return how long it needed.
func changeFiles(o *observed) []time.Duration {
	var times []time.Duration
	for range 15 {
		times = append(times, o.expect("file:/srv/m/7", true, o.write("7", "y")), o.expect("file:/srv/m/7", false, o.write("7", "x")))
	}
	return times
}

func changeUnits(o *observed) []time.Duration {
	var times []time.Duration
	for _, verbs := range [][2]string{{"stop", "start"}, {"disable", "enable"}, {"kill -s KILL", "start"}} {
		for range 3 {
			times = append(times, o.expect("systemd_unit:web.service", true, o.now("systemctl --quiet "+verbs[0]+" web.service")),
				o.expect("systemd_unit:web.service", false, o.now("systemctl --quiet "+verbs[1]+" web.service")))
		}
	}
	link := "/etc/systemd/system/multi-user.target.wants/web.service"
	times = append(times, o.expect("systemd_unit:web.service", true, o.now("rm "+link)), o.expect("systemd_unit:web.service", false, o.now("ln -s /etc/systemd/system/web.service "+link)))
	return times
}

func changePackages(o *observed) []time.Duration {
	return []time.Duration{o.expect("package:plain", true, o.now("apt-get install -y -qq plain")), o.expect("package:plain", false, o.now("apt-get purge -y -qq plain"))}
}

// losses makes the agent lose messages, and changes something at the same time.
func losses(o *observed) (times []time.Duration) {
	for name, lose := range map[string]string{
		"dbus restarts":              "systemctl restart dbus.service",
		"systemd executes itself":    "systemctl daemon-reexec",
		"30,000 files come and go":   "cd /srv/m; perl -e 'for (1..30000) { open F, \">$_.new\"; close F; unlink \"$_.new\" }'",
		"a unit is reloaded by hand": "systemctl daemon-reload",
	} {
		o.Shell(lose + "; systemctl stop web.service; echo y >/srv/m/9")
		changed := time.Now()
		took := max(o.expect("systemd_unit:web.service", true, changed), o.expect("file:/srv/m/9", true, changed))
		o.t.Logf("%s: right after %v", name, took)
		times = append(times, took)
		o.Shell("systemctl start web.service; printf x >/srv/m/9")
		o.expect("systemd_unit:web.service", false, time.Now())
		o.expect("file:/srv/m/9", false, time.Now())
	}
	return times
}

// enforced lets the agent apply a role, until it reaches its limit.
func enforced(o *observed) {
	o.put("catalog.yaml", "enforce: [t]\n")
	o.Shell("mkdir -p /run/systemd/system/gyrum-agent.service.d; printf '[Service]\\nExecStart=\\nExecStart=/usr/bin/gyrum agent --max-changes 1\\n' >/run/systemd/system/gyrum-agent.service.d/limit.conf; " +
		"systemctl daemon-reload; systemctl restart gyrum-agent.service")
	content := func() string { raw, _ := os.ReadFile(filepath.Join(o.files, "5")); return string(raw) }
	restored := func() bool { return poll.Until(func() bool { return content() == "x" }) }
	// refrains reports whether the agent gives a reason for not applying, and leaves the file as it is.
	refrains := func(reason string) bool {
		return poll.Until(func() bool {
			return content() == "x" || strings.Contains(o.Run("gyrum", "agent", "status").Stdout, reason)
		}) && content() == "y"
	}
	o.write("5", "y")
	if !restored() {
		o.t.Fatalf("the agent does not apply: %s", o.Shell("gyrum agent status; journalctl -u 'gyrum-*' | tail -30"))
	}
	o.expect("file:/srv/m/5", false, time.Now())
	o.write("5", "y")
	o.expect("file:/srv/m/5", true, time.Now())
	if !refrains("over the limit") {
		o.t.Error("the agent goes beyond its limit")
	}
	if r := o.Run("gyrum", "agent", "status"); r.Code != 1 || !strings.Contains(r.Stdout, "1 change within the last hour and 1 more, such as file:/srv/m/5, are over the limit of 1") {
		o.t.Errorf("status: %s", r)
	}
	o.Shell("systemctl reload gyrum-agent.service")
	if !restored() {
		o.t.Error("the agent does not go on after a reload")
	}
	if r := o.Run("gyrum", "agent", "status"); !strings.Contains(r.Stdout, "It applies t, and made 1 change within the last hour.") {
		o.t.Errorf("status: %s", r)
	}
	o.Shell("sed -i 's/ --max-changes 1//' /run/systemd/system/gyrum-agent.service.d/limit.conf; systemctl daemon-reload; systemctl restart gyrum-agent.service; gyrum undo last --auto-confirm")
	const undone = "an undo reverted these changes"
	if !refrains(undone) {
		o.t.Errorf("the agent brings back what an undo took back: %s", o.Run("gyrum", "agent", "status"))
	}
	o.patched(0, "--versions=none")
	// The stored reason is removed, so that only a new decision shows it.
	o.Shell("systemctl stop gyrum-agent.service; sed -i 's/" + undone + "//' /var/lib/gyrum/agent/state.json; systemctl start gyrum-agent.service")
	if !refrains(undone) {
		o.t.Error("after a patch, the agent brings back what an undo took back")
	}
	o.resources("- {type: file, path: /srv/m/5, content: z}")
	if !poll.Until(func() bool { return content() == "z" }) {
		o.t.Fatalf("the agent does not apply the corrected catalog: %s", o.Shell("gyrum agent status"))
	}
}

// TestProgramsHearOfAStateOnce runs what the agent, the weekly check and an apply start, as they do it one after another.
func TestProgramsHearOfAStateOnce(t *testing.T) {
	t.Parallel()
	m := boot(t, realhost.Bind{Outside: filepath.Join(repository(), "packaging"), Inside: "/p"})
	m.Shell(`ln -s /opt/gyrum/gyrum /usr/bin/gyrum; mkdir -p /etc/gyrum/hooks.d; printf '#!/bin/sh\ncat >/dev/null; echo >>/run/told; test ! -e /run/broken\n' >/etc/gyrum/hooks.d/a
		chmod +x /etc/gyrum/hooks.d/a`)
	m.put("host-roles/t.yaml", "role: t\nresources: []\n")
	m.Try("sed -i 's/cat >.dev.null/cat >\\/run\\/got/' /etc/gyrum/hooks.d/a; gyrum check --catalog /c --save; /p/report; rm /run/told")
	if got := m.Shell("cat /run/got"); !strings.Contains(got, `"host":"t"`) || !strings.Contains(got, `"failure":{`) {
		t.Errorf("if the very first check fails, a program gets %s", got)
	}
	m.resources("- {type: file, path: /srv/a, content: x}\n- {type: command, id: 'command:bad', run: 'false', creates: /srv/no}\n")
	for _, step := range []struct {
		name, before string
		told         int
	}{
		{"a check", "", 1},
		{"the same again", "", 1},
		{"an apply that fails", "gyrum apply --catalog /c --auto-confirm || true; /p/report", 2},
		{"and fails again", "gyrum apply --catalog /c --auto-confirm || true; /p/report", 2},
		{"a day later", "touch -d yesterday /run/gyrum-told", 3},
		{"another difference", "rm /srv/a; touch /run/broken", 4},
		{"after a program has failed", "rm /run/broken", 5},
		{"the same once more", "", 5},
		{"all is well", "printf 'role: t\nversion: 1\nresources: []\n' >/c/host-roles/t.yaml", 5},
		{"an error in the catalog", "echo 'a: 1' >>/c/host-roles/t.yaml", 6},
		{"the same mistake", "", 6},
		{"all is well again", "sed -i '$d' /c/host-roles/t.yaml", 6},
		{"the mistake is back", "echo 'a: 1' >>/c/host-roles/t.yaml", 7},
	} {
		m.Shell(step.before + "\ngyrum check --catalog /c --save >/dev/null || true; /p/report")
		if told := m.Shell("wc -l </run/told"); told != strconv.Itoa(step.told) {
			t.Errorf("%s: a program ran %s times, and not %d", step.name, told, step.told)
		}
	}
	m.resources("- {type: command, id: 'command:slow', run: 'touch /run/slow; sleep infinity', timeout: 10m, creates: /srv/no}\n")
	m.Shell("gyrum check --catalog /c --save >/dev/null || true; systemd-run --unit slow gyrum apply --catalog /c --auto-confirm")
	m.await("test -e /run/slow")
	m.Shell("rm -f /run/gyrum-told; /p/report")
	if got := m.Shell("cat /run/got"); !strings.Contains(got, `"dry_run":true`) || !strings.Contains(got, "command:slow") {
		t.Errorf("while an apply runs, a program does not get the report of the check: %.500s", got)
	}
}
