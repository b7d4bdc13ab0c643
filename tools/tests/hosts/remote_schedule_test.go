package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// scheduledSecrets has a secret in each kind of place. Only the operator can decrypt them.
const scheduledSecrets = `
	- {type: file, path: /etc/whole, mode: "0600", content: {secret_ref: "age:secrets/a.age"}}
	- {type: file, path: /etc/inside, mode: "0600", content: "key=${secret:a}\n", secrets: {a: {secret_ref: "age:secrets/a.age"}}}
	- {type: env, path: /etc/vars, mode: "0600", vars: {DB: {secret_ref: "age:secrets/db.age"}, PUBLIC: one}}
	- {type: line, path: /etc/lines, key: k, line: "key ${secret:a}", match: "^key ", secrets: {a: {secret_ref: "age:secrets/a.age"}}}
	- {type: setting, path: /etc/app.json, format: json, key: key, value: "${secret:a}", secrets: {a: {secret_ref: "age:secrets/a.age"}}}
	- {type: user, name: ann, password: {secret_ref: "age:secrets/hash.age"}}
	- {type: postgres_role, name: app, password: {secret_ref: "age:secrets/db.age"}}
	- {type: postgres_role, name: remote, password: {secret_ref: "age:secrets/remote.age"}}`

// scheduledCheck runs the timer's service to its end. The second start is for a run that had begun before the call.
func (m *managed) scheduledCheck() {
	m.t.Helper()
	m.Shell("systemctl reset-failed; systemctl start gyrum-schedule.service && systemctl start gyrum-schedule.service")
}

func TestHostsCheckThemselves(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"postgresql-15"}
	m := bootSSH(t, "t", recipe, nil)
	const (
		metrics = "/var/lib/prometheus/node-exporter/gyrum.prom"
		gyrum   = "cd ~/s && PATH=~/upgrade:$PATH gyrum ssh "
		apply   = gyrum + "apply --auto-confirm"
		undo    = gyrum + "undo --auto-confirm"
		check   = gyrum + "check"
		status  = gyrum + "status"
		traces  = "ls -d /etc/systemd/system/gyrum-schedule.* /etc/systemd/system/*/gyrum-schedule.* " + metrics + "; systemctl is-active gyrum-schedule.timer"
	)
	declare := func(schedule, plain, more string) {
		m.put("catalog.yaml", schedule+"\nfail_on_problems: false\n")
		m.resources("\t- {type: file, path: /etc/plain, content: " + plain + "}" + more)
		m.operator(0, "mkdir -p ~/s; cp -r catalog.yaml hosts host-roles ~/s")
	}
	// step goes on after a failure, so that one run reports on all steps.
	step := func(name string, run func(m *managed)) {
		t.Run(name, func(t *testing.T) { run(m.in(t)) })
	}
	expect := func(m *managed, code int, parts ...string) string {
		m.t.Helper()
		m.scheduledCheck()
		return m.operator(code, status, parts...)
	}
	const daily = "check_schedule: daily"
	m.Shell(`install -d -o plain /var/lib/prometheus /var/lib/prometheus/node-exporter
		umask 077; echo other >/etc/lines; echo '{"other": 1}' >/etc/app.json`)
	declare(daily, "one", "")
	m.operator(0, `cd ~/s; for name in a db remote; do echo "needle-$name" | gyrum secret set $name || exit; done
		echo '$6$salt$needle' | gyrum secret set hash`)
	declare(daily, "one", scheduledSecrets)
	m.await("pg_isready")

	m.operator(2, check, "gyrum-schedule.timer", "gyrum-schedule.service")
	m.operator(0, apply)
	m.prints("systemctl is-active gyrum-schedule.timer; systemctl is-enabled gyrum-schedule.timer", "active\nenabled")

	step("in sync, with secrets that the host cannot decrypt", func(m *managed) {
		expect(m, 0, "in sync", "checks itself daily", "just now")
		m.prints("grep -rlsF -D skip -e needle- -e 'salt$needle' /var/lib/gyrum /var/cache/gyrum/applied* /var/lib/prometheus", "")
		m.prints("runuser -u plain -- grep -c -e '^gyrum_last_check_exit_code 0' -e ^gyrum_next_check_deadline "+metrics, "2")
		m.operator(0, check)
	})
	step("other edits of the same files are no drift", func(m *managed) {
		m.Shell(`sed -i 's/other/changed/' /etc/lines /etc/app.json`)
		expect(m, 0, "in sync")
	})
	step("edits are drift, and are not reverted", func(m *managed) {
		m.Shell(`sed -i 's/needle-a/needle-b/' /etc/whole /etc/inside /etc/lines /etc/app.json; printf edited >/etc/plain
			usermod -p '$6$salt$other' ann; runuser -u postgres -- psql -c "ALTER ROLE app PASSWORD 'other'"`)
		out := expect(m, 2, "differs in 7 places", "/etc/plain", "/etc/whole", "/etc/inside", "/etc/lines", "/etc/app.json", "ann", "app")
		if strings.Contains(out, "needle") {
			m.t.Errorf("the status has a secret: %s", out)
		}
		m.prints("grep -rlsF -D skip needle- /var/lib/gyrum", "")
		m.operator(0, gyrum+"history -v", "/etc/plain")
		m.prints("cat /etc/plain /etc/whole; grep ^gyrum_last_check_exit_code "+metrics, "editedneedle-b\ngyrum_last_check_exit_code 2")
		m.operator(0, apply)
		m.Shell("sed -i 's/needle-db/needle-xx/' /etc/vars")
		expect(m, 2, "differs in 1 place", "/etc/vars")
		m.Shell("sed -i 's/needle-xx/needle-db/' /etc/vars")
	})
	step("a password that cannot be compared is unknown", func(m *managed) {
		m.Shell(`runuser -u postgres -- psql -c "ALTER ROLE remote PASSWORD 'needle-remote'"`)
		expect(m, 1, "remote", "cannot be compared")
		m.operator(0, apply)
		expect(m, 0, "in sync")
	})
	step("an apply without changes renews the catalog, and a check does not", func(m *managed) {
		m.Shell("printf two >/etc/plain")
		declare(daily, "two", scheduledSecrets)
		m.operator(0, check)
		expect(m, 2, "/etc/plain")
		m.operator(0, apply)
		expect(m, 0, "in sync")
	})
	step("an undo brings the earlier catalog back", func(m *managed) {
		declare(daily, "three", scheduledSecrets)
		m.operator(0, apply)
		m.operator(0, undo)
		m.prints("cat /etc/plain", "two")
		expect(m, 0, "in sync")
	})
	step("other commands leave the timer alone", func(m *managed) {
		declare(daily, "two", "\n\t- {type: file, path: /etc/dropped, content: x}"+scheduledSecrets)
		m.operator(0, apply+" --soak 1s")
		declare(daily, "two", scheduledSecrets)
		m.operator(0, gyrum+"cleanup --auto-confirm", "/etc/dropped")
		expect(m, 0, "in sync", "checks itself daily")
		if r := m.Run(asOperator(gyrum + "doctor")...); r.Stdout == "" || strings.Contains(r.Stdout+r.Stderr, "gyrum-schedule") { // it may doubt the clock
			m.t.Errorf("doctor: %s", r)
		}
		if out := m.operator(0, gyrum+"untracked /etc/systemd/system"); strings.Contains(out, "system/gyrum-schedule") {
			m.t.Errorf("the units count as unmanaged: %s", out)
		}
	})
	step("what a partial or a failed apply has left is drift", func(m *managed) {
		m.acceptDroppedAccess() // the catalog has no accounts from here on
		declare(daily, "four", "\n\t- {type: file, path: /etc/skipped, content: x}")
		m.operator(0, apply+" --only file:/etc/plain")
		expect(m, 2, "differs in 1 place", "/etc/skipped")
		declare(daily, "five", "\n\t- {type: command, id: 'command:fails', run: 'false', creates: /etc/never}")
		m.operator(1, apply)
		expect(m, 2, "differs in 1 place", "fails")
		m.operator(0, undo)
		expect(m, 2, "differs in 1 place", "/etc/skipped")
	})
	step("the check waits for an apply", func(m *managed) {
		declare(daily, "six", "\n\t- {type: command, id: 'command:slow', creates: /etc/done, run: 'touch /run/begun; until [ -e /run/go ]; do sleep .1; done; touch /etc/done'}")
		running := m.Start(asOperator(apply)...)
		m.await("test -e /run/begun")
		m.Shell("systemctl start --no-block gyrum-schedule.service")
		m.awaitState("gyrum-schedule.service", "activating")
		cursor := m.Shell("journalctl --sync; journalctl -n 0 --show-cursor -q | sed 's/.*cursor: //'")
		m.operator(2, status, "An apply runs now")
		m.prints("systemctl is-active gyrum-schedule.service", "activating")
		m.Shell("touch /run/go")
		if r := running.Wait(); r.Code != 0 {
			m.t.Errorf("the apply: %s", r)
		}
		expect(m, 0, "in sync")
		m.prints("journalctl --sync; journalctl -u gyrum-schedule.service --after-cursor '"+cursor+"' | grep -c differs", "0")
	})
	step("an overdue or a failed check is not good", func(m *managed) {
		const stored = "/var/lib/gyrum/ssh/schedule"
		m.Shell(`touch -d '-3 days' /etc/systemd/system/gyrum-schedule.timer
			sed -i "s/\"at\":\"[^\"]*/\"at\":\"$(date -u -d '-50 hours' +%FT%TZ)/" ` + stored + "/last-run.json")
		overdue := m.operator(1, status, "overdue", "2 days ago")
		m.Shell("systemctl daemon-reload; sed -i 's/^resources/broken/' " + stored + "/catalog-*/host-roles/t.yaml")
		failed := expect(m, 1, "has failed", "was edited or is damaged")
		if strings.Contains(overdue+failed, "in sync") {
			m.t.Errorf("the host is shown as good: %s%s", overdue, failed)
		}
		m.prints("grep ^gyrum_last_check_exit_code "+metrics, "gyrum_last_check_exit_code 1")
		m.operator(0, apply)
		expect(m, 0, "in sync")
	})
	step("an upgrade prunes the first program, and the host reboots", func(m *managed) {
		first := m.Shell("ls -d /var/lib/gyrum/ssh/gyrum-[0-9a-f]*")
		m.Shell("mkdir /var/lib/gyrum/ssh/gyrum-" + strings.Repeat("0", 64)) // a host keeps two programs
		// status needs no module itself, so the check after the reboot shows that the timer's were uploaded.
		m.operator(0, "mkdir ~/upgrade; (cat /opt/gyrum/gyrum; echo another build) >~/upgrade/gyrum; chmod +x ~/upgrade/gyrum; "+status)
		m.prints("ls -d "+first, "")
		m.prints("tail -c 14 /var/lib/gyrum/ssh/gyrum-schedule/gyrum", "another build")
		// This only shortens the wait after the boot.
		m.Shell(`printf edited >/etc/plain; mkdir /etc/systemd/system/gyrum-.timer.d
			printf '[Timer]\nOnBootSec=1s\nRandomizedDelaySec=0\nAccuracySec=1s\n' >/etc/systemd/system/gyrum-.timer.d/soon.conf`)
		m.rebootCleanly()
		m.await("grep -q '^gyrum_last_check_exit_code 2' " + metrics)
		m.Shell("printf six >/etc/plain; rm -r /etc/systemd/system/gyrum-.timer.d; systemctl daemon-reload")
	})
	step("the timer goes when the catalog stops asking for it", func(m *managed) {
		declare("", "six", "")
		m.operator(2, check, "gyrum-schedule.timer")
		m.operator(0, apply)
		m.prints(traces, "inactive")
		if out := m.operator(0, status, "in sync"); strings.Contains(out, "itself") {
			m.t.Errorf("the status names a schedule: %s", out)
		}
		m.operator(0, undo)
		expect(m, 0, "checks itself daily")
	})
	step("remove", func(m *managed) {
		m.Shell("umount /var/cache/gyrum") // other tests share the mounted cache
		m.operator(0, gyrum+"remove", "timer")
		m.prints("ls -d /var/lib/gyrum/ssh; "+traces, "inactive")
	})
}

func TestScheduledChecksAndManualEdits(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootForMariaDB(t, "mariadb-server")
	const gyrum = "cd ~/s && gyrum ssh "
	step := func(name string, run func(m *managed)) {
		t.Run(name, func(t *testing.T) { run(m.in(t)) })
	}
	m.unit("idle.service", "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n")
	m.put("catalog.yaml", "check_schedule: weekly\nfail_on_problems: false\n")
	m.operator(0, `mkdir ~/s; cp -r catalog.yaml hosts host-roles ~/s; cd ~/s; for name in a db; do echo "needle-$name" | gyrum secret set $name || exit; done`)
	m.resources(`
	- {type: file, path: /etc/plain, content: "one\n"}
	- {type: file, path: /etc/inside, mode: "0600", content: "key=${secret:a}\nsize=1\n", secrets: {a: {secret_ref: "age:secrets/a.age"}}}
	- {type: mysql_user, name: app, host: localhost, password: {secret_ref: "age:secrets/db.age"}}
	- {type: systemd_unit, name: idle.service, state: started, enabled: true, restart_on: ["file:/etc/plain"]}`)
	m.await("mariadb-admin ping")
	m.operator(0, "cp -r host-roles ~/s; "+gyrum+"apply --auto-confirm")

	step("a password that only MariaDB has", func(m *managed) {
		m.scheduledCheck()
		m.operator(0, gyrum+"status", "in sync")
		for _, login := range []string{"BY 'other'", "VIA mysql_native_password USING PASSWORD('needle-db') OR unix_socket"} {
			m.mariadb("ALTER USER app@localhost IDENTIFIED " + login)
			m.scheduledCheck()
			m.operator(1, gyrum+"status", "the password has been set or removed")
		}
		m.mariadb("DROP USER app@localhost; CREATE USER app@localhost IDENTIFIED BY 'needle-db'")
		m.scheduledCheck()
		m.operator(0, gyrum+"status", "in sync")
	})
	step("the history has no secret that was pasted into another file", func(m *managed) {
		m.Shell("echo see needle-db or needle-a >>/etc/plain; sed -i s/size=1/size=2/ /etc/inside")
		m.scheduledCheck()
		m.prints("grep -rlsF -D skip needle- /var/lib/gyrum", "")
		m.operator(0, gyrum+`show t "$(gyrum ssh history /etc/plain | grep ' edited: ' | tail -n 1 | sed 's/.* //')"`,
			"-see [secret] or [secret]", " key=${secret:a}", "+size=1")
		m.operator(0, gyrum+"apply --auto-confirm")
	})
	step("a kept unit that waits for a restart is no manual edit", func(m *managed) {
		m.Shell("echo two >/etc/plain; systemctl disable idle.service")
		m.operator(0, gyrum+"adopt t --drift --auto-confirm", "kept 2 manual edits")
		if out := m.operator(2, gyrum+"check", "restart"); strings.Contains(out, "edit") {
			m.t.Errorf("the plan has a manual edit: %s", out)
		}
		m.operator(0, gyrum+"apply --auto-confirm")
	})
	step("a stopped or edited timer", func(m *managed) {
		m.scheduledCheck()
		m.Shell("systemctl stop gyrum-schedule.timer")
		m.operator(1, gyrum+"status", "timer is stopped")
		m.Shell("sed -i s/weekly/daily/ /etc/systemd/system/gyrum-schedule.timer")
		m.operator(2, gyrum+"adopt t --drift --auto-confirm", "system/gyrum-schedule.timer: gyrum derives it from check_schedule")
	})
}
