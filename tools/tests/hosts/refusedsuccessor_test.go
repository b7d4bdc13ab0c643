package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestTheSSHDRoleOnASocketActivatedHost(t *testing.T) {
	t.Parallel()
	m := bootInstalled(t, "openssh-server sudo")
	key := m.Shell(`systemctl disable -q --now ssh.service; systemctl enable -q --now ssh.socket; test ! -e /run/sshd
		ssh-keygen -q -t ed25519 -N '' -C test -f /root/key; cat /root/key.pub`)
	m.resources(`- {type: file, path: /etc/ssh/sshd_config.d/a.conf, content: "MaxSessions 9\n", validate: sshd -t}`)
	m.converge()
	m.Shell("test ! -e /run/sshd")

	for _, name := range []string{"host-roles/sshd.yaml", "host-roles/sshd/files/hardening.conf.tmpl"} {
		text, err := readRepository("examples/" + name)
		if err != nil {
			t.Fatal(err)
		}
		m.put(name, string(text))
	}
	m.put("hosts/t.yaml", "name: t\nroles: [sshd]\nvalues: {sshd: {tcp_forwarding: never, key: "+key+"}}\n")
	if o := m.apply(); o.code != 1 || !strings.Contains(o.String(), "never") || m.enabled("ssh.socket") != "enabled" {
		t.Fatalf("ssh.socket is %s after %s", m.enabled("ssh.socket"), o)
	}
	m.replace("hosts/t.yaml", "tcp_forwarding: never, ", "")
	if o := m.apply("--skip", "systemd_unit:ssh.service"); o.code != 2 || m.enabled("ssh.socket") != "enabled" {
		t.Fatalf("ssh.socket is %s after %s", m.enabled("ssh.socket"), o)
	}
	m.converge()
	if got := m.enabled("ssh.socket") + " " + m.enabled("ssh.service"); got != "disabled enabled" {
		t.Errorf("socket and service are %s", got)
	}
	m.Shell("ssh -i /root/key -o BatchMode=yes -o StrictHostKeyChecking=no ops@127.0.0.1 true")
}

func TestTheOldThingStaysIfTheNewOneIsRefused(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	const service = "[Service]\nExecStart=/bin/sleep 600\n[Install]\nWantedBy=multi-user.target\n"
	m.unit("old.service", service)
	m.unit("new.service", service)
	m.Shell("systemctl enable -q --now old.service; touch /srv/old.conf")
	const (
		old        = "- {type: systemd_unit, name: old.service, state: stopped, enabled: false}\n"
		successor  = "- {type: systemd_unit, name: new.service, state: started, enabled: true, restart_on: ['file:/srv/**'], validate: grep good /srv/new.conf}\n"
		bad        = "- {type: file, path: /srv/new.conf, content: bad}\n"
		unresolved = "- {type: file, path: /srv/new.conf, mode: '0600', content: {secret_ref: 'file:/etc/missing'}}\n"
	)
	for _, list := range []string{
		bad + old + successor, old + bad + successor, bad + successor + old, old + successor + bad,
		old + "- {type: systemd_unit, name: typo.service, state: started}",
		old + "- {type: file, path: /srv/old.conf, state: absent}\n" + unresolved + successor,
	} {
		m.resources(list)
		if o := m.apply(); o.code != 1 || o.find("systemd_unit:old.service").status() != "skipped" || m.active("old.service") != "active" || m.enabled("old.service") != "enabled" {
			t.Fatalf("%s\n%s", list, o)
		}
		m.Shell("test -e /srv/old.conf")
	}
	m.unit("broken.service", "[Service]\nExecStart=/bin/false\n")
	for _, list := range []string{
		old + "- {type: systemd_unit, name: broken.service, state: started}",
		old + "- {type: command, id: 'command:between', run: touch /srv/between, creates: /srv/between}\n" + bad + successor,
	} {
		m.resources(list)
		if o := m.apply(); o.code != 1 || !strings.Contains(o.String(), "was restored") || m.active("old.service") != "active" || m.enabled("old.service") != "enabled" {
			t.Fatalf("%s\n%s", list, o)
		}
	}
	m.resources(old + strings.Replace(bad, "bad", "good", 1) + successor)
	m.converge()
	if got := m.active("old.service") + " " + m.active("new.service"); got != "inactive active" {
		t.Errorf("old and new are %s", got)
	}
}

// The same script is the unit's program and its validator, so systemd confirms what the validator must get.
func TestAValidatorGetsWhatItsUnitGets(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Write("/srv/token", "token")
	m.Write("/srv/verify", `set -ex
		test "$A,$B,$C,$PWD,$RUNTIME_DIRECTORY" = "a one,from file,drop-in,/var/lib/app,/run/app-one"
		test "$(stat -c %U:%a /run/app-one) $(cat $CREDENTIALS_DIRECTORY/t)" = "daemon:750 token"
		test -d /var/log/app`)
	m.put("host-roles/t/files/unit", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh /srv/verify\nUser=daemon\nEnvironment=\"A=a %i\" \\\n B=unit C=unit\n"+
		"EnvironmentFile=/srv/app.env\nRuntimeDirectory=app-%i\nRuntimeDirectoryMode=0750\nStateDirectory=app\nLogsDirectory=app\nWorkingDirectory=%S/app\nLoadCredential=t:/srv/token\n")
	m.resources(`
	- {type: file, path: /etc/systemd/system/app@.service, source: unit}
	- {type: directory, path: /etc/systemd/system/app@one.service.d}
	- {type: file, path: /etc/systemd/system/app@one.service.d/c.conf, content: "[Service]\nEnvironment=C=drop-in\n"}
	- {type: env, path: /srv/app.env, vars: {B: from file}, validate: sh /srv/verify}
	- {type: systemd_unit, name: app@one.service, state: started, restart_on: ["env:/srv/app.env"], validate: sh /srv/verify}`)
	if o := m.check("--validate"); o.code != 2 {
		t.Errorf("check: %s", o)
	}
	m.Shell("test ! -e /var/lib/app")
	m.converge()
}

func TestAValidatorThatThePlanInstalls(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.unit("a.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/cp /srv/a.conf /srv/read\n")
	declare := func(content, validator string) {
		m.Shell("rm -f /usr/local/bin/verify; echo old >/srv/a.conf")
		m.resources(`
		- {type: file, path: /srv/a.conf, content: ` + content + `, validate: ` + validator + ` good /srv/a.conf}
		- {type: command, id: "command:install", run: cp /bin/grep /usr/local/bin/verify, creates: /usr/local/bin/verify}
		- {type: systemd_unit, name: a.service, state: started, restart_on: ["file:/srv/a.conf"]}`)
	}
	for content, validator := range map[string]string{"bad": "verify", "good": "typo"} {
		declare(content, validator)
		if o := m.apply(); o.code != 1 || m.Shell("cat /srv/a.conf; test ! -e /srv/read") != "old" || !strings.Contains(o.String(), "restored") {
			t.Errorf("%s with %s: %s", content, validator, o)
		}
	}
	m.resources(`
	- {type: file, path: /srv/a.conf, content: bad, validate: late good /srv/a.conf}
	- {type: command, id: "command:killed", run: "cp /bin/grep /usr/local/bin/late; kill -9 $PPID", creates: /usr/local/bin/late}`)
	m.apply()
	if o := m.apply(); o.code != 1 || !strings.Contains(o.String(), "interrupted apply") {
		t.Errorf("after a kill: %s", o)
	}
	declare("good", "verify")
	if o := m.check("--validate"); o.code != 2 {
		t.Errorf("check: %s", o)
	}
	m.converge()
	if got := m.Shell("gyrum history >/dev/null; cat /srv/read"); got != "good" {
		t.Errorf("the service read %q", got)
	}
}
