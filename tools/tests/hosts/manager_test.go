package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestAChrootLeavesTheOuterSystemdAlone builds an image inside a test host, with the test host's /run bound into it.
func TestAChrootLeavesTheOuterSystemdAlone(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := boot(t)
	m.unit("outer.service", "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n")
	m.Shell("systemctl enable --now outer.service; mkdir -p /image/var/lib /image/tmp; cp -a /etc /bin /sbin /lib* /image")
	m.resources(`
		- {type: file, path: /etc/systemd/system/new.service, content: "[Service]\nExecStart=/bin/true\n"}
		- {type: systemd_unit, name: outer.service, state: stopped, enabled: false}
	`)
	const outer = "systemctl show -P InvocationID outer; systemctl is-enabled outer; systemctl show -P UnitsLoadTimestampMonotonic"
	before := m.Shell(outer)
	for name, c := range map[string]struct{ first, run, enter string }{
		"a directory":     {"true", "run", "chroot /image"},
		"a mount point":   {"mount --bind /image /image", "run", "chroot /image"},
		"a PID namespace": {"true", "run", "unshare --pid --fork --mount-proc --root=/image"},
		"without systemd": {"true", "", "chroot /image"},
	} {
		inside := func(verb string, flags ...string) realhost.Result {
			script := c.first + "; for d in usr dev proc opt c var/cache " + c.run + "; do mkdir -p /image/$d; mount --rbind /$d /image/$d; done; exec " + c.enter + ` "$@"`
			return m.Run(append([]string{"unshare", "-m", "sh", "-ec", script, "sh"}, command(verb, flags...)...)...)
		}
		if r := inside("apply", "--auto-confirm", "--skip", "systemd_unit", "--confirm-within", "1m"); r.Code == 0 || !strings.Contains(r.Stderr, "needs systemd") {
			t.Errorf("%s: no timer can undo this apply: %s", name, r)
		}
		if r := inside("apply", "--auto-confirm", "--skip", "systemd_unit"); r.Code != 0 {
			t.Errorf("%s: apply without the units: %s", name, r)
		}
		for _, r := range []realhost.Result{inside("check"), inside("apply", "--auto-confirm")} {
			if r.Code != 1 || !strings.Contains(strings.Join(strings.Fields(r.Stdout), " "), "--skip systemd_unit") {
				t.Errorf("%s: %s", name, r)
			}
		}
		m.Shell("rm /image/etc/systemd/system/new.service")
		if after := m.Shell(outer); after != before {
			t.Fatalf("%s: the outer host had %q and has %q", name, before, after)
		}
	}
	sandbox := []string{"systemd-run", "-qP", "--wait", "-pProtectSystem=strict", "-pProtectProc=invisible", "-pCapabilityBoundingSet=CAP_DAC_READ_SEARCH", "-pReadWritePaths=/var/cache/gyrum"}
	if r := m.Run(append(sandbox, command("check")...)...); r.Code != 2 {
		t.Errorf("the sandbox of a service is not a chroot: %s", r)
	}
}

// TestSlowStartsSucceed has two units that take far longer than their TimeoutStartSec=, with systemd's consent.
func TestSlowStartsSucceed(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := boot(t)
	m.Write("/etc/systemd/system/waits.service", recorder+"TimeoutStartSec=4\n[Unit]\nWants=recovers.service\nAfter=recovers.service\n")
	m.unit("recovers.service", "[Service]\nType=notify\nNotifyAccess=all\nTimeoutStartSec=4\n"+
		"ExecStart=/bin/sh -c 'systemd-notify EXTEND_TIMEOUT_USEC=200000000; sleep 35; systemd-notify --ready; exec sleep infinity'\n")
	m.resources("- {type: systemd_unit, name: recovers.service, state: started}\n- {type: systemd_unit, name: waits.service, state: started}")
	m.mustApply()
	m.printsWords("systemctl is-active recovers waits", "active active")
}

func TestJobsSurviveADaemonReexec(t *testing.T) {
	t.Parallel()
	reexecDuringJobs(boot(t))
}

func reexecDuringJobs(m *managed) {
	const script = "/bin/sh -c 'systemctl daemon-reexec; grep good /etc/reexec >/run/reexec'\n"
	m.unit("reexec.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart="+script+"ExecReload="+script)
	for _, c := range [][3]string{
		{"restart_on", "good start"}, {"restart_on", "good restart"}, {"reload_on", "good reload"},
		{"reload_on", "bad reload", "did not reload"}, {"restart_on", "bad restart", "did not start"},
	} {
		m.resources(fmt.Sprintf(`- {type: file, path: /etc/reexec, content: %q}
			- {type: systemd_unit, name: reexec.service, state: started, %s: ["file:/etc/reexec"]}`, c[1], c[0]))
		if c[2] == "" {
			m.mustApply()
			m.printsWords("cat /run/reexec", c[1])
		} else if o := m.apply("--undo-on=never"); o.code != 1 || !strings.Contains(o.result.Stdout, c[2]) {
			m.t.Errorf("%s: %s", c[1], o)
		}
	}
}

func TestFailuresQuoteTheService(t *testing.T) {
	t.Parallel()
	quoteFailures(boot(t))
}

func quoteFailures(m *managed) {
	m.Shell("install -d -m 700 /etc/gyrum /etc/gyrum/secrets")
	m.secret("db", "hunter2hunter2")
	m.Write("/srv/crash", "echo \"cannot log in with $(cat /etc/db)\" >&2; seq 20; echo api_token=tiger99tiger; exit 1\n")
	m.Write("/etc/systemd/system/missing.service", "[Service]\nType=exec\nExecStart=/srv/no-program\n")
	m.unit("crash.service", "[Service]\nType=notify\nExecStart=/bin/sh /srv/crash\nRestart=always\n[Unit]\nStartLimitIntervalSec=1h\n")
	m.resources(`
		- {type: file, path: /etc/db, mode: "0600", content: {secret_ref: "file:/etc/gyrum/secrets/db"}}
		- {type: systemd_unit, name: crash.service, state: started}
		- {type: systemd_unit, name: missing.service, state: started}
	`)
	applied := m.Run(command("apply", "--auto-confirm")...)
	m.awaitState("crash.service", "failed")
	for _, r := range []realhost.Result{applied, m.Run(command("doctor")...)} {
		if r.Code != 1 || !strings.Contains(r.Stdout, "cannot log in with [secret]") || !strings.Contains(r.Stdout, "/srv/no-program") || strings.Contains(r.Stdout, "tiger99") {
			m.t.Errorf("the errors of the services are missing, or a secret is shown: %s", r)
		}
	}
	m.printsWords("grep -rlE 'hunter2|tiger99' /var/lib/gyrum || true", "")
}

// TestSystemd247 runs on Debian 11. Like that of Ubuntu 22.04, its systemd does not report the time of the last daemon-reload.
func TestSystemd247(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.Base()
	recipe.Suite = "bullseye"
	m := &managed{t: t, catalog: t.TempDir()}
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	m.Host = realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "t", Binds: []realhost.Bind{
		{Outside: m.catalog, Inside: "/c"}, {Outside: program, Inside: "/opt/gyrum"}, ownCache(t),
	}})
	m.printsWords("systemctl --version | head -c 11", "systemd 247")
	for _, version := range []string{"V1", "V2"} {
		m.resources(echoer(version, "info") + "- {type: systemd_unit, name: dbus.service, state: started}")
		m.applyPlan()
		if got := m.runs(); got != version+" info" {
			t.Errorf("the process runs %q, want %s", got, version)
		}
	}
	m.Write("/etc/systemd/system/echoer.service.d/nice.conf", "[Service]\nNice=1\n")
	m.Shell("sleep 0.1; systemctl daemon-reload; systemctl restart echoer")
	if o := m.check(); o.code != 0 || o.drifted() != "warn: noop systemd_unit:echoer.service" || o.last().Items[0].Reason.Code != "undeclared-drop-in" {
		t.Errorf("after a manual daemon-reload and restart: %s", o)
	}
	m.Shell("rm -r /etc/systemd/system/echoer.service.d; systemctl daemon-reload; systemctl restart echoer")
	// generateUnits runs a cleanup, which the held package of repairInputs would block.
	for _, scenario := range []func(*managed){generateUnits, repairInputs, reexecDuringJobs, quoteFailures} {
		scenario(m)
	}
}
