package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const (
	evesRule   = "eve ALL=(ALL) NOPASSWD: ALL"
	evesDropIn = `- {type: file, path: /etc/sudoers.d/eve, mode: "0440", content: "` + evesRule + `\n"}` + "\n"
	applyBySSH = "gyrum ssh apply --auto-confirm"
)

// TestRevokedAccessIsGoneOrAProblem asks sshd and sudo. Each part begins where the one before has
// ended.
func TestRevokedAccessIsGoneOrAProblem(t *testing.T) {
	t.Parallel()
	m := bootSSH(t, "t", lockoutRecipe(), nil)
	m.Shell(`install -D /etc/ssh/keys ~nopw/.ssh/authorized_keys; chown -R nopw: ~nopw
		sed -i /^AuthorizedKeysFile/d /etc/ssh/sshd_config.d/test.conf
		systemctl restart ssh; ssh-keygen -q -t ed25519 -N '' -f /srv/dave`)
	m.put("catalog.yaml", "prune: true\n")

	m.revokesAfterAFailure()
	m.undoesAnOutage()
	m.findsCopiesOfAKey()
	m.findsTheSession("eve", "loginctl terminate-user eve")
	m.findsReturnedSudoRules()
	m.Shell("sed -i /pam_systemd/d /etc/pam.d/common-session")
	m.findsTheSession("fay", "pkill -KILL -u fay")
	m.keepsTheOperatorsKey()
	m.findsACopyOfAnAdoptedKey()
}

func (m *managed) davesKey(user, state string) string {
	return fmt.Sprintf("- {type: ssh_key, user: %s, name: dave, state: %s, key: %s}\n", user, state,
		strings.TrimSpace(m.Shell("cat /srv/dave.pub")))
}

func (m *managed) wantDaveAs(user, answer string) {
	m.t.Helper()
	m.prints("ssh -i /srv/dave "+user+"@t echo open || echo refused", answer)
}

func (m *managed) wantNoProblem() {
	m.t.Helper()
	if said := m.operator(0, "gyrum ssh check"); strings.Contains(said, "problem") {
		m.t.Fatalf("the host has a problem: %s", said)
	}
}

// saysAll asserts that some output has the parts, wherever its lines are wrapped.
func (m *managed) saysAll(said string, parts ...string) {
	m.t.Helper()
	m.t.Log(said)
	m.mentionsAll(strings.Join(strings.Fields(said), " "), parts...)
}

func (m *managed) revokesAfterAFailure() {
	m.resources(m.davesKey("plain", "present"))
	m.operator(0, applyBySSH)
	m.wantDaveAs("plain", "open")

	m.resources("- {type: command, id: 'command:successor', run: 'false', creates: /srv/never}\n" +
		m.davesKey("plain", "absent") + m.withoutOwnKey())
	m.saysAll(m.operator(1, applyBySSH), "ssh_key:nopw#op is not revoked, because no administrator")
	m.wantDaveAs("plain", "refused")
	m.operator(0, "ssh nopw@t sudo true")
}

// withoutOwnKey declares the only key of the only administrator absent.
func (m *managed) withoutOwnKey() string {
	key := strings.TrimSpace(m.Shell("cat /etc/ssh/keys"))
	return "- {type: ssh_key, user: nopw, name: op, state: absent, key: " + key + "}\n"
}

func (m *managed) undoesAnOutage() {
	service := func(program string) string {
		return `- {type: file, path: /etc/systemd/system/app.service, content: "[Service]\nExecStart=` + program + `\n"}
- {type: systemd_unit, name: app.service, state: started}` + "\n"
	}
	m.resources(m.davesKey("plain", "present") + service("sleep infinity"))
	m.operator(0, applyBySSH)

	m.resources(m.davesKey("plain", "absent") + service("false"))
	m.saysAll(m.operator(1, applyBySSH+" --undo-on outage"), "not restored the revoked ssh_key:plain#dave")
	m.prints("systemctl is-active app", "active")
	m.wantDaveAs("plain", "refused")

	// This key goes before anything has failed, so only the undo of the lock-out can bring it back.
	m.resources(m.withoutOwnKey() + service("false"))
	m.t.Log(m.operator(1, applyBySSH+" --undo-on outage --confirm-within 20s"))
	m.await("runuser -u op -- ssh nopw@t sudo systemctl is-active app")
}

func (m *managed) findsCopiesOfAKey() {
	m.resources(m.davesKey("plain", "present"))
	m.operator(0, applyBySSH)
	const copyToRoot = "install -D -m 600 /srv/dave.pub /root/.ssh/authorized_keys"
	m.Shell(copyToRoot)
	m.resources("")
	m.saysAll(m.operator(2, applyBySSH), "the revoked key of ssh_key:plain#dave still opens the account root",
		"declare it for root with state: absent", "t has 1 problem")
	m.wantDaveAs("plain", "refused")
	m.wantDaveAs("root", "open")

	const restart = "; systemctl reset-failed ssh; systemctl restart ssh"
	for _, obstacle := range []string{
		"echo PermitRootLogin no >/etc/ssh/sshd_config.d/a.conf",
		"echo RevokedKeys /srv/dave.pub >/etc/ssh/sshd_config.d/a.conf",
		"chmod 777 /root/.ssh",
		`sed -i 's/^/command="echo Please login as debian;sleep 0;exit 142" /' /root/.ssh/authorized_keys`,
	} {
		m.Shell(obstacle + restart)
		m.prints("ssh -i /srv/dave root@t echo open | grep -c open", "0")
		m.wantNoProblem()
		m.Shell("rm -rf /etc/ssh/sshd_config.d/a.conf /root/.ssh; " + copyToRoot + restart)
	}

	m.saysAll(m.operator(2, "gyrum ssh check"), "still opens the account root")
	m.resources(m.davesKey("root", "absent"))
	m.operator(0, applyBySSH)
	m.wantDaveAs("root", "refused")
	m.wantNoProblem()

	m.Shell("install -d ~pw/.ssh; ln -s authorized_keys ~pw/.ssh/authorized_keys")
	m.saysAll(m.operator(0, "gyrum ssh check"), "may still open the account pw")
	m.Shell("rm ~pw/.ssh/authorized_keys")
}

// keepsTheOperatorsKey takes the only administrator's only key from another account, and follows
// both remedies.
func (m *managed) keepsTheOperatorsKey() {
	const lastKey = "may lock out the last administrator"
	keyFor := func(user string) string {
		return fmt.Sprintf("- {type: ssh_key, user: %s, name: op, key: %s}\n", user,
			strings.TrimSpace(m.Shell("cat /etc/ssh/keys")))
	}
	m.resources(keyFor("plain"))
	m.operator(0, applyBySSH)

	m.resources("")
	m.saysAll(m.operator(2, applyBySSH), "the revoked key of ssh_key:plain#op still opens the account nopw", lastKey)
	m.saysAll(m.operator(2, "gyrum ssh check"), lastKey, "to keep it, declare it for nopw", "1 problem")
	m.saysAll(m.operator(1, "gyrum ssh doctor"), lastKey, "first give an administrator another key")

	m.resources(m.davesKey("nopw", "present"))
	m.saysAll(m.operator(2, applyBySSH), "delete its line from /home/nopw/.ssh/authorized_keys")
	m.Shell("cd ~nopw/.ssh; cp authorized_keys /srv/both; grep -vFf /etc/ssh/keys /srv/both >authorized_keys")
	m.operator(255, "ssh nopw@t true")
	m.prints("ssh -i /srv/dave nopw@t sudo id -un", "root")

	m.Shell("cat /srv/both >~nopw/.ssh/authorized_keys")
	m.resources(keyFor("nopw"))
	m.operator(0, applyBySSH)
	m.wantNoProblem()
	m.operator(0, "ssh nopw@t sudo true")
	m.operator(255, "ssh plain@t true")
}

// findsACopyOfAnAdoptedKey deletes a line from a file of keys that adopt has declared.
func (m *managed) findsACopyOfAnAdoptedKey() {
	const inCopy = "cd ~/s && "
	m.Shell(`useradd -m -p '*' gil; ssh-keygen -q -t ed25519 -N '' -C gil@laptop -f /srv/gil
		install -D -m 600 /srv/gil.pub ~gil/.ssh/authorized_keys; chown -R gil: ~gil`)
	m.operator(0, "cp -r /c ~/s; "+inCopy+"gyrum ssh adopt t file:/home/gil/.ssh/authorized_keys")

	m.Shell("install -D -m 600 /srv/gil.pub /root/.ssh/authorized_keys")
	m.operator(0, inCopy+"grep -rl gil@laptop host-roles | xargs sed -i 's/ssh-ed25519 .* gil@laptop/# none/'")
	output := m.operator(2, inCopy+applyBySSH)
	m.saysAll(output, "authorized_keys#gil@laptop still opens the account root", "delete its line from /root/.ssh")
	m.prints("for user in gil root; do ssh -i /srv/gil $user@t id -un; done", "root")

	m.Shell("sed -i /gil@laptop/d /root/.ssh/authorized_keys")
	if said := m.operator(0, inCopy+"gyrum ssh check"); strings.Contains(said, "problem") {
		m.t.Errorf("the problem has not ended: %s", said)
	}
}

// findsTheSession deletes a user who is logged in and has a service.
func (m *managed) findsTheSession(user, remedy string) {
	m.resources("- {type: user, name: " + user + ", shell: /bin/sh, home: /home/" + user + ", create_home: true}\n" +
		m.davesKey(user, "present") + strings.ReplaceAll(evesDropIn, "eve", user))
	m.operator(0, applyBySSH)
	m.Shell("systemd-run -q --uid " + user + " sleep infinity; systemd-run -q -u session-of-" + user +
		" ssh -i /srv/dave " + user + "@t 'while sleep 0.1; do touch alive; done'")
	m.await("test -e /home/" + user + "/alive")

	m.resources("")
	m.saysAll(m.operator(2, applyBySSH), "user:"+user+" is deleted, but still has an open session on t", "run "+remedy)
	m.wantDaveAs(user, "refused")
	m.Shell("rm /home/" + user + "/alive")
	m.await("test -e /home/" + user + "/alive")

	m.Shell(remedy)
	m.await("! systemctl is-active -q session-of-" + user + " && ! pgrep -u " + user + " -f 'alive|sshd|sleep 0'")
	m.Shell("systemctl reset-failed")
	m.wantNoProblem()
}

func (m *managed) findsReturnedSudoRules() {
	const asEve = "runuser -u eve -- sudo -n id -un || echo refused"
	m.Shell("usermod -e '' eve; echo '" + evesRule + "' >/etc/sudoers.d/eve")
	m.prints(asEve, "root")
	m.saysAll(m.operator(2, "gyrum ssh check"), "file:/etc/sudoers.d/eve was removed, but has returned on t",
		"declare the file with state: absent")

	m.resources("- {type: file, path: /etc/sudoers.d/eve, state: absent}")
	m.operator(0, applyBySSH)
	m.prints(asEve, "refused")
	m.wantNoProblem()

	m.resources("")
	m.Publish(realhost.Deb{Name: "agent", Version: "1",
		Files: map[string]string{"/etc/sudoers.d/eve": "plain ALL=(root) NOPASSWD: /usr/bin/id\n"}})
	m.Shell("apt-get -qq install agent; runuser -u plain -- sudo -n id")
	m.wantNoProblem()
}
