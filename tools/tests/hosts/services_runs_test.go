package hosts

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// says runs a shell command as the operator. It reports a wrong exit code or a missing text, and returns the output on one line.
func (m *managed) says(code int, script string, texts ...string) string {
	m.t.Helper()
	r := m.Run(asOperator(script)...)
	out := strings.Join(strings.Fields(strings.ReplaceAll(r.Stdout+r.Stderr, "t | ", "")), " ")
	if r.Code != code {
		m.t.Errorf("%s: want exit code %d: %s", script, code, r)
	}
	m.mentionsAll(out, texts...)
	return out
}

// saysNot reports the texts that an output has.
func (m *managed) saysNot(out string, texts ...string) {
	m.t.Helper()
	for _, text := range texts {
		if strings.Contains(out, text) {
			m.t.Errorf("%q is in:\n%s", text, out)
		}
	}
}

func TestEveryRunNamesWhatServicesLack(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootWithServices(t)
	m.Shell(sshSetup + "\nsystemctl start nginx postfix php8.2-fpm")
	m.sshCase("undo and cleanup", undoWithoutALoad)
	m.sshCase("a selection", skipALoad)
	m.sshCase("a table", undoATable)
	m.sshCase("a refusal", repeatARefusal)
	m.sshCase("a deadly reload", reloadToDeath)
}

const (
	sshApply      = "gyrum ssh apply --auto-confirm --retry-failed"
	sshUndo       = "gyrum ssh undo --auto-confirm"
	headerFile    = "/etc/nginx/conf.d/header.conf"
	nginxLacks    = "nginx.service has not loaded the change of " + headerFile
	nginxWillLack = "nothing in this run makes nginx.service load this change"
)

func nginxHeader(value string) string {
	return fmt.Sprintf("- {type: file, path: %s, content: \"add_header X-V %s;\\n\"}\n", headerFile, value)
}

func (m *managed) reloadNginx(header string) {
	m.Shell("systemctl reload nginx")
	m.await("curl -sI http://127.0.0.1/ | grep 'X-V: " + header + "'")
	m.awaitNoWarning()
}

func undoWithoutALoad(m *managed) {
	m.resources(nginxHeader("one"))
	m.says(2, sshApply+" -q", nginxLacks)
	m.saysNot(m.says(2, "gyrum ssh check -q", nginxLacks, "differs, 1 problem"), "in sync")
	m.reloadNginx("one")

	m.resources(nginxHeader("two"))
	m.says(2, sshApply, nginxLacks)
	m.saysNot(m.says(0, sshUndo), "nginx.service") // it has never loaded the second value
	m.says(2, sshApply, nginxLacks)
	m.reloadNginx("two")
	m.saysNot(m.says(0, sshUndo, nginxWillLack, nginxLacks), "reload_on")

	m.resources(nginxHeader("one"))
	m.reloadNginx("one")
	m.resources("- {type: package, name: curl}\n- {type: package, name: nginx}")
	m.exits(0, m.Run(command("cleanup", "--auto-confirm")...), "nginx.service has not loaded")
	if o := m.check(); o.drifted() != "warn: noop package:nginx" {
		m.t.Errorf("the warning about a file that the catalog lacks: %s", o)
	}
	m.Shell("systemctl restart nginx")
}

func skipALoad(m *managed) {
	m.unit("reader.service", "[Service]\nExecStart=/bin/sleep infinity\n")
	declare := func(value string) {
		m.resources(`- {type: line, path: /srv/reader.ini, key: a, line: "a=` + value + `", match: "^a="}
			- {type: line, path: /srv/reader.ini, key: b, line: b=1}
			- {type: systemd_unit, name: reader.service, state: started, restart_on: ["line:/srv/reader.ini#a"]}`)
	}
	m.Write("/srv/reader.ini", "")
	declare("1")
	m.converge()
	declare("2")
	m.says(2, sshApply+" --skip systemd_unit", "nothing in this run makes reader.service load", "reader.service has not loaded the change of /srv/reader.ini")
	if o := m.check("--only", "line"); o.drifted() != "warn: noop line:/srv/reader.ini#a" {
		m.t.Errorf("the warning is not at the line that has changed: %s", o)
	}
	m.converge()
	m.Shell("systemctl stop reader") // later catalogs lack it, and would warn that it still runs
}

func undoATable(m *managed) {
	const lookup = "postmap -q example.org hash:/etc/postfix/transport"
	const step = `- {type: command, id: "command:compile", run: [postmap, "hash:/etc/postfix/transport"], creates: /etc/postfix/transport.db,` +
		` run_on: ["file:/etc/postfix/transport"]}`
	table := func(relay string) string {
		return `- {type: file, path: /etc/postfix/transport, content: "example.org ` + relay + `\n"}` + "\n"
	}
	m.Shell("touch /etc/postfix/transport; postmap /etc/postfix/transport; postconf -e transport_maps=hash:/etc/postfix/transport")
	m.resources(table("old") + step)
	m.converge()
	m.resources(table("new") + step)
	m.says(0, sshApply)
	m.prints(lookup, "new")
	m.saysNot(m.says(0, sshUndo, "command compile"), "cannot be undone", "warning", "1 note", "problem")
	m.prints(lookup, "old")
	m.resources(table("old") + step)
	if o := m.check(); o.drifted() != "" {
		m.t.Errorf("after the undo, with the old catalog: %s", o)
	}

	m.resources(table("skipped") + step)
	m.saysNot(m.says(2, sshApply+" --skip command", "nothing in this run compiles", "transport was not compiled"), "declare the command", "declare that command")
	m.converge()

	// gyrum does not know what else this command does.
	m.resources(table("other") + `- {type: command, id: "command:more", run: "postmap /etc/postfix/transport; date", run_on: ["file:/etc/postfix/transport"]}`)
	m.converge()
	m.saysNot(m.says(0, sshUndo, "cannot be undone", "nothing in this run compiles", "transport was not compiled"), "declare the command", "declare that command")
	m.prints(lookup, "other")
	m.Shell("postmap /etc/postfix/transport")
}

func repeatARefusal(m *managed) {
	for attempt := range 3 {
		m.resources(fmt.Sprintf(`- {type: file, path: /etc/nginx/conf.d/typo.conf, content: "typo%d on;\n"}`, attempt))
		out := m.says(1, sshApply, "nginx would not start")
		m.saysNot(out, "ssh undo")
		if strings.Count(out, "nothing makes nginx.service") != 1 || strings.Count(out, "failed on t:") != min(attempt, 1) {
			m.t.Errorf("attempt %d does not say each thing once:\n%s", attempt, out)
		}
	}
}

func reloadToDeath(m *managed) {
	m.resources(`- {type: file, path: /etc/php/8.2/fpm/pool.d/b.conf, test_readers: false,` +
		` content: "[b]\nuser=www-data\nlisten=/run/nodir/b.sock\npm=static\npm.max_children=1\n"}
		- {type: systemd_unit, name: php8.2-fpm.service, state: started, reload_on: ["file:/etc/php/8.2/fpm/pool.d/b.conf"]}`)
	o := m.apply("--undo-on=never")
	expectReport(m.t, "the reload", o, 1, "when it was reloaded")
	if unit := o.find("systemd_unit:php8.2-fpm.service"); unit.status() != "failed" || !strings.Contains(unit.Result.Error, "unable to bind") {
		m.t.Errorf("the action lacks the failure or its reason: %s\n%s", o, m.Shell("journalctl -u php8.2-fpm -n 20; tail /var/log/php8.2-fpm.log"))
	}
}

// TestAdoptTakesWhatFollowsAnInstallation writes files that a package's script has created, in the second in which dpkg ends.
func TestAdoptTakesWhatFollowsAnInstallation(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	// Perl reads the same coarse clock as dpkg. That of date is up to a tick ahead.
	const awaitNewSecond = `perl -e '$start = time; select undef, undef, undef, 0.01 while time == $start'`
	var packages []realhost.Deb
	for _, name := range []string{"applied", "scripted", "early", "untouched"} {
		postinst := fmt.Sprintf("echo default >/etc/%s.cf\n%s", name, awaitNewSecond)
		if name == "untouched" { // only a second in the middle of an installation proves the author
			postinst = awaitNewSecond + "\n" + postinst
		}
		packages = append(packages, realhost.Deb{Name: name, Version: "1", Scripts: map[string]string{"postinst": postinst}})
	}
	m.Publish(packages...)
	m.resources("- {type: package, name: applied}\n- {type: file, path: /etc/applied.cf, content: own}")
	m.converge()
	m.Shell("apt-get install -qq scripted; echo own >/etc/scripted.cf; apt-get install -qq early")
	m.Shell("apt-get install -qq untouched")

	out := m.Run("gyrum", "adopt", "--catalog", "/tmp/new", "--host", "t").Stdout
	roles := m.Shell("cat /tmp/new/host-roles/*.yaml")
	t.Log(out, m.Shell("stat -c '%n %y' /etc/*.cf; grep 'status installed' /var/log/dpkg.log | tail -4"))
	if !strings.Contains(roles, "/etc/applied.cf") {
		t.Errorf("the file of the apply was not taken:\n%s", roles)
	}
	if !strings.Contains(roles+out, "/etc/scripted.cf") {
		t.Errorf("the file of the script was neither taken nor listed:\n%s", roles)
	}
	if strings.Contains(roles, "/etc/untouched.cf") {
		t.Errorf("the package's file was taken:\n%s", roles)
	}

	isMarked := regexp.MustCompile(`/etc/early\.cf.* is doubtful`).MatchString(out)
	isTakenSilently := strings.Contains(roles, "/etc/early.cf") && !isMarked
	if isTakenSilently {
		t.Errorf("a package's file from the first second was taken without a mark:\n%s", out)
	}
}
