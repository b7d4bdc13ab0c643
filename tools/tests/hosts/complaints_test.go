package hosts

import (
	"fmt"
	"strings"
	"testing"
)

// appliesWithWarning applies resources, and asserts that the summary and a later check have some texts, although both exit 0.
func (m *managed) appliesWithWarning(resources string, texts ...string) {
	m.t.Helper()
	m.appliesWithCode(0, resources, texts...)
}

// appliesWithCode is appliesWithWarning for any exit code.
func (m *managed) appliesWithCode(code int, resources string, texts ...string) {
	m.t.Helper()
	m.resources(resources)
	if r := m.Run(command("apply", "--auto-confirm")...); r.Code != code || !strings.Contains(r.Stdout, texts[0]) {
		m.t.Errorf("the apply does not warn of %q: %s", texts[0], r)
	}
	expectReport(m.t, "the check", m.check(), code, texts...)
}

func declaredFile(path, content, more string) string {
	return fmt.Sprintf("- {type: file, path: %s, content: %q, %s}\n", path, content, more)
}

// TestProgramsAreAskedAboutTheirFiles has systemd and cron judge files, reads the journal, and examines what units can reach.
func TestProgramsAreAskedAboutTheirFiles(t *testing.T) {
	t.Parallel()
	m := bootInstalled(t, "cron")
	t.Run("rejected", func(t *testing.T) { refuseRejectedFiles(t, m.in(t)) })
	t.Run("units that are not real", func(t *testing.T) { judgeOnlyRealUnits(t, m.in(t)) })
	t.Run("a broken test", func(t *testing.T) { blameNoFileForABrokenTest(t, m.in(t)) })
	t.Run("ignored", func(t *testing.T) { warnOfIgnoredKeys(t, m.in(t)) })
	t.Run("journal", func(t *testing.T) { hearTheJournal(t, m.in(t)) })
	t.Run("access", func(t *testing.T) { nameUnitsThatCannotRun(t, m.in(t)) })
	t.Run("a running job", func(t *testing.T) {
		m := m.in(t)
		m.unit("job.service", "[Service]\nType=oneshot\nExecStart=/bin/sh /srv/job.sh\n")
		m.Write("/srv/job.sh", "exec sleep infinity\n")
		m.Shell("systemctl start --no-block job")
		m.await("test $(systemctl show -P MainPID job) != 0")
		m.resources(declaredFile("/srv/job.sh", "true\n", ""))
		if o := m.converge(); strings.Contains(o.result.Stdout, "job.service") {
			t.Errorf("the apply advises a restart: %s", o)
		}
	})
}

func refuseRejectedFiles(t *testing.T, m *managed) {
	m.Write("/etc/cron.d/broken-before", "no job\n")
	for _, c := range []struct{ path, content, more, want string }{
		{"/etc/cron.d/t", "0 3 * * root true\n", "", "bad day-of-week"},
		{"/etc/cron.d/t", "0 3 * * * /bin/echo hello\n", "", "there is no user /bin/echo"},
		{"/etc/cron.d/t", "0 3 * * * root\n", "", "lacks its user or its command"},
		{"/etc/crontab", "0 3 * * * root true", "", "missing newline"},
		{"/etc/cron.d/t", "0 3 * * * root true\n", `mode: "0664"`, "others may write"},
		{"/var/spool/cron/crontabs/root", "61 3 * * * true\n", `mode: "0600"`, "bad minute"},
		{"/var/spool/cron/crontabs/root", "0 3 * * * true\n", `mode: "0644"`, "0600"},
		{"/etc/systemd/system/t.service", "[Service]\nExecStar=/bin/true\n", "", "has no ExecStart="},
		{"/etc/systemd/system/cron.service.d/t.conf", "[Service]\nExecStart=/bin/true\n", "parents: true", "more than one ExecStart="},
		{"/etc/systemd/journald.conf.d/t.conf", "[Journal\nStorage=auto\n", "parents: true", "Invalid section header"},
		{"/etc/sysusers.d/t.conf", "user t -\n", "parents: true", "t.conf:1"},
	} {
		const state = "cat %s 2>&1 || true"
		before := m.Shell(fmt.Sprintf(state, c.path))
		m.resources(declaredFile(c.path, c.content, c.more))
		expectReport(t, c.content, m.apply(), 1, "would reject", c.want)
		if m.Shell(fmt.Sprintf(state, c.path)) != before {
			t.Errorf("%s has %q", c.path, c.content)
		}
	}
	m.resources(declaredFile("/etc/cron.d/t", "MAILTO=\"\"\nA = b c d e f g\n@daily late true\n*/5 * * * mon-fri\troot\ttrue\n", "") +
		declaredFile("/var/spool/cron/crontabs/root", "0 3 * * * true\n", `mode: "0600"`) +
		declaredFile("/etc/systemd/system/every@.timer", "[Timer]\nOnCalendar=%i\n", "") +
		declaredFile("/etc/systemd/system/old.service", "[Service]\nUser=nobody\nPIDFile=/var/run/old.pid\nExecStart=/opt/later\n", "") +
		declaredFile("/etc/systemd/system/later.service.d/t.conf", "[Service]\nNice=1\n", "parents: true") +
		"- {type: user, name: late}\n")
	m.convergeWith("file:/etc/systemd/system/later.service.d/t.conf", "effect-uncertain") // its unit does not exist yet
}

// judgeOnlyRealUnits declares templates and drop-ins for groups of units, about which systemd can be asked only with an invented name.
func judgeOnlyRealUnits(t *testing.T, m *managed) {
	const units = "/etc/systemd/system/"
	valid := declaredFile(units+"each@.timer", "[Timer]\nOnCalendar=*:0/%i\n[Install]\nWantedBy=timers.target\n", "") +
		declaredFile(units+"each@.service", "[Service]\nExecStart=/bin/true\n", "") +
		declaredFile(units+"user-.slice.d/50.conf", "[Slice]\nTasksMax=500\n", "parents: true") +
		declaredFile(units+"logs.service", "[Service]\nExecStart=/bin/true\nStandardOutput=syslog\n", "")
	m.resources(valid)
	if o := m.converge(); strings.Contains(o.result.Stdout, "not tested") {
		t.Errorf("valid units: %s", o)
	}
	m.Shell("systemctl enable --quiet --now each@15.timer")

	m.resources(strings.Replace(valid, "*:0/%i", "dayly", 1))
	expectReport(t, "a template with an enabled instance", m.apply(), 1, "would reject", "each@15.timer")
	m.Shell("grep -q %i " + units + "each@.timer; systemctl disable --quiet each@15.timer")
	expectReport(t, "a template with a running instance", m.apply(), 1, "would reject", "each@15.timer")
	m.Shell("grep -q %i " + units + "each@.timer; systemctl stop each@15.timer each@15.service")
	m.resources(strings.Replace(valid, "*:0/%i", "dayly", 1) +
		"- {type: systemd_unit, name: each@5.timer, state: started}\n")
	expectReport(t, "a template with a declared instance", m.apply(), 1, "would reject", "each@5.timer")

	m.resources(strings.Replace(valid, "*:0/%i", "*:1/%i", 1))
	if r := m.Run(command("apply", "--auto-confirm")...); r.Code != 0 || strings.Contains(r.Stdout, "passed") {
		t.Errorf("a template without an instance: %s", r)
	}
	m.appliesWithWarning(strings.Replace(valid, "*:0/%i", "dayly", 1), "dayly")

	// A unit that systemd has rejected before must not turn a remark about another one into a new error.
	m.Write(units+"broken.service", "[Service]\nNice=1\n")
	m.resources(valid + declaredFile(units+"broken.service", "[Service]\nNice=2\n", "") +
		declaredFile(units+"logs2.service", "[Service]\nExecStart=/bin/true\nStandardOutput=syslog\n", ""))
	expectReport(t, "beside a broken unit", m.apply(), 0, "failed before")
	m.resources(valid + "- {type: file, path: " + units + "broken.service, state: absent}\n")
	m.converge()
}

// blameNoFileForABrokenTest replaces crontab with a program that fails for every file.
func blameNoFileForABrokenTest(t *testing.T, m *managed) {
	m.Write("/usr/local/bin/crontab", "#!/bin/sh\necho \"crontab: unknown option\" >&2; exit 1\n")
	m.Shell("chmod 755 /usr/local/bin/crontab")
	defer m.Shell("rm /usr/local/bin/crontab")
	m.resources("- {type: cron_job, name: nightly, schedule: \"17 3 * * *\", command: /bin/true}")
	expectReport(t, "the apply", m.converge(), 0, "not tested with cron", "crontab: unknown option")
	m.Shell("grep -q '^17 3' /etc/cron.d/nightly")
}

func warnOfIgnoredKeys(t *testing.T, m *managed) {
	files := func(replace ...string) string {
		return strings.NewReplacer(replace...).Replace(
			declaredFile("/etc/systemd/system/t.service", "[Service]\nExecStart=/bin/sleep infinity\nRestart=on-failure\n", "") +
				declaredFile("/etc/systemd/system/t-.service.d/t.conf", "[Service]\nNice=1\n", "parents: true") +
				declaredFile("/etc/systemd/journald.conf.d/t.conf", "[Journal]\nSystemMaxUse=1G\n", "parents: true") +
				declaredFile("/etc/systemd/logind.conf.d/t.conf", "[Login]\nRemoveIPC=no\n", "parents: true") +
				declaredFile("/etc/systemd/system.conf.d/t.conf", "[Manager]\nDefaultTasksMax=5000\n", "parents: true") +
				declaredFile("/etc/sysctl.d/t.conf", "vm.swappiness = 9\n-vm.optional = 1\n", "parents: true") +
				declaredFile("/etc/tmpfiles.d/t.conf", "d /run/t 0755 root root\n", "") +
				"- {type: setting, path: /etc/systemd/system/cron.service.d/t.conf, format: ini, section: Service, key: LimitNOFILE, value: '4096'}\n")
	}
	m.Shell("systemctl stop cron") // a running service would have to load its drop-in
	defer m.Shell("systemctl start cron")
	m.Write("/etc/systemd/system/cron.service.d/t.conf", "[Service]\n")
	m.appliesWithCode(2, files("failure", "failur", "Nice", "Nise", "MaxUse", "MaxUsage", "IPC=no", "IPC=nope", "TasksMax", "TaskMax", "0755", "0799", "NOFILE", "NoFile",
		"swappiness", "swapiness"),
		"on-failur", "Nise", "SystemMaxUsage", "nope", "DefaultTaskMax", "0799", "LimitNoFile", "vm.swapiness")
	m.Shell("echo '# an edit' >>/etc/systemd/system/cron.service.d/t.conf")
	expectReport(t, "after an edit of another line", m.check(), 2, "Unknown key")
	m.Shell("sed -i /LimitNoFile/d /etc/systemd/system/cron.service.d/t.conf")
	m.resources(files())
	expectReport(t, "the corrected files", m.apply(), 2, "systemd-journald.service has not loaded")
	m.Shell("systemctl try-restart systemd-journald systemd-logind")
	m.converge()
	m.Shell("test ! -e /var/lib/gyrum/complaints.json")
}

func hearTheJournal(t *testing.T, m *managed) {
	m.Write("/srv/app", `#!/bin/sh
echo "reading /srv/app.conf"; echo "warning: /srv/app.conf has no signature"
while read -r key; do test -e "/srv/$key.plugin" || echo "/srv/app.conf: unknown option $key"; done </srv/app.conf
systemd-notify --ready; exec sleep infinity`+"\n")
	m.unit("app.service", "[Service]\nType=notify\nNotifyAccess=all\nExecStart=/srv/app\n")
	m.Shell("chmod 755 /srv/app; touch /srv/app.conf /srv/color.plugin; systemctl start app")
	const unit = "- {type: systemd_unit, name: app.service, state: started, restart_on: [\"file:/srv/app.conf\"]}\n"
	m.appliesWithWarning(declaredFile("/srv/app.conf", "colour\n", "")+unit, "app.service complains: /srv/app.conf: unknown option colour")
	if o := m.check(); strings.Contains(o.result.Stdout, "signature") {
		t.Errorf("the check has an old complaint: %s", o)
	}
	m.appliesWithWarning(declaredFile("/srv/app.conf", "colour\ncolor\n", "")+unit, "unknown option colour")
	m.Shell("systemctl reset-failed; systemctl restart app; journalctl --sync")
	expectReport(t, "after a restart", m.check(), 0, "unknown option colour")
	m.Shell("touch /srv/colour.plugin; systemctl restart app; journalctl --sync")
	m.converge()
}

func nameUnitsThatCannotRun(t *testing.T, m *managed) {
	const install = "[Install]\nWantedBy=multi-user.target\n"
	catalog := func(replace ...string) string {
		all := "- {type: user, name: own, system: true}\n- {type: group, name: team}\n- {type: directory, path: /srv/own, mode: \"0755\"}\n" +
			declaredFile("/srv/own/conf", "a\n", `mode: "0640", group: team`) + declaredFile("/srv/own/env", "A=1\n", `mode: "0600"`) +
			declaredFile("/srv/own/run", "#!/bin/sh\ncat /srv/own/conf\n", `mode: "0755"`)
		for name, user := range map[string]string{"own": "User=own\nSupplementaryGroups=team", "dynamic": "DynamicUser=yes\nGroup=team", "root": ""} {
			all += declaredFile("/etc/systemd/system/"+name+".service", "[Service]\nType=oneshot\nEnvironmentFile=/srv/own/env\nExecStart=/srv/own/run\n"+user+"\n"+install, "") +
				"- {type: systemd_unit, name: " + name + ".service, enabled: true, restart_on: [\"file:/srv/own/*\"]}\n"
		}
		return strings.NewReplacer(replace...).Replace(all)
	}
	const start = "systemctl reset-failed; for u in own dynamic root; do systemctl start $u 2>/dev/null && echo $u; done; systemctl reset-failed"
	m.resources(catalog())
	m.converge()
	m.prints(start, "own\ndynamic\nroot")

	m.appliesWithCode(2, catalog("0640", "0600"), "own.service cannot read its input /srv/own/conf as own", "dynamic.service cannot read")
	m.prints(start, "root")
	m.Shell("setfacl -m g:team:r /srv/own/conf")
	if o := m.check(); strings.Contains(o.result.Stdout, "cannot-run") {
		t.Errorf("with an ACL: %s", o)
	}
	m.prints(start+"; setfacl -b /srv/own/conf", "own\ndynamic\nroot")

	m.appliesWithCode(2, catalog(`own, mode: "0755"`, `own, mode: "0700"`), "own.service cannot run its program /srv/own/run as own: /srv/own has the mode 0700")
	if o := m.check(); strings.Contains(o.result.Stdout, "root.service cannot") {
		t.Errorf("a service that runs as root: %s", o)
	}
	m.prints(start, "root")
	m.appliesWithCode(2, catalog("=/srv/own/run", "=/srv/own/rnu"), "root.service cannot run its program /srv/own/rnu, which does not exist")
	m.resources(catalog())
	m.converge()
}
