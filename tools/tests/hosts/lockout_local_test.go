package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const (
	applyLocally = "gyrum apply --catalog /c --host t --auto-confirm"
	lockoutFile  = "file:/etc/ssh/sshd_config.d/a.conf"
)

// bootWithRootOnly starts a host whose only login is root's, with the keys of op and dave.
func bootWithRootOnly(t *testing.T) *managed {
	return withRootOnly(bootSSH(t, "t", lockoutRecipe(), nil))
}

func withRootOnly(m *managed) *managed {
	m.Shell(`sed -i /^AuthorizedKeysFile/d /etc/ssh/sshd_config.d/test.conf; userdel pw; rm /etc/sudoers.d/test
		usermod -p '*' root; ssh-keygen -q -t ed25519 -N '' -C dave -f /srv/dave
		install -d -m 700 /root/.ssh; cat /etc/ssh/keys /srv/dave.pub >/root/.ssh/authorized_keys
		mkdir /etc/systemd/system/ssh.service.d
		printf '[Unit]\nStartLimitIntervalSec=0\n' >/etc/systemd/system/ssh.service.d/test.conf
		systemctl daemon-reload; systemctl restart ssh`)
	m.logInAs("root@t")
	return m
}

func sshdSetting(line string) string {
	return fmt.Sprintf("- {type: file, path: /etc/ssh/sshd_config.d/a.conf, content: %q}\n", line+"\n")
}

func reloadedSSHD(line string) string {
	return sshdSetting(line) +
		"- {type: systemd_unit, name: ssh.service, state: started, reload_on: ['" + lockoutFile + "']}\n"
}

func (m *managed) opsKey(user, state string) string {
	return fmt.Sprintf("- {type: ssh_key, user: %s, name: op, state: %s, key: %s}\n", user, state,
		strings.TrimSpace(m.Shell("cat /etc/ssh/keys")))
}

// appliesLocally applies some resources as root, and asserts the exit code and parts of the output.
func (m *managed) appliesLocally(resources, flags string, code int, parts ...string) {
	m.t.Helper()
	m.resources(resources)
	r := m.Try(applyLocally + " " + flags + " 2>&1")
	if r.Code != code {
		m.t.Fatalf("%s: want exit code %d: %s", resources, code, r)
	}
	m.saysAll(r.Stdout, parts...)
}

func (m *managed) awaitLogin(user, command string) {
	m.t.Helper()
	m.await("runuser -u op -- ssh " + user + "@t " + command)
}

// TestALocalApplyLeavesAWayIn asks sshd whether each lock-out is real, and whether it has ended.
func TestALocalApplyLeavesAWayIn(t *testing.T) {
	t.Parallel()
	m := bootWithRootOnly(t)
	const (
		undone  = "it was undone"
		refused = "no administrator could log in by SSH without it"
		reload  = "- {type: command, id: 'command:reload', run: systemctl reload ssh, " +
			"run_on: ['" + lockoutFile + "']}\n"
		sudoRule = `- {type: file, path: /etc/sudoers.d/nopw, mode: "0440", content: "nopw ALL=(ALL) %s ALL\n"}` + "\n"
	)
	locksOut := func(user, command string, cases ...string) {
		for _, resources := range cases {
			m.appliesLocally(resources, "", 1, "not converged", "locked every administrator out", undone)
			m.awaitLogin(user, command)

			m.Shell("GYRUM_PASS_PROBLEMS=1 " + applyLocally + " --undo-on never")
			m.await("! runuser -u op -- ssh " + user + "@t " + command)
			m.Shell("gyrum undo last --catalog /c --auto-confirm --allow-rollback; systemctl restart ssh")
			m.awaitLogin(user, command)
		}
	}

	locksOut("root", "true",
		sshdSetting("AllowUsers rooot")+"- {type: systemd_unit, name: ssh.service, state: started}\n",
		reloadedSSHD("PermitRootLogin no"),
		reloadedSSHD("PubkeyAuthentication no"),
		"- {type: directory, path: /root, mode: \"0777\"}\n",
	)
	m.appliesLocally(sshdSetting("DenyUsers root")+reload, "", 1, undone)
	m.awaitLogin("root", "true")

	// The undo restores no key, and the last one stays until its successor works.
	m.appliesLocally(m.davesKey("root", "absent")+m.opsKey("plain", "present")+reloadedSSHD("AllowUsers rooot"), "", 1,
		undone, "not restored the revoked ssh_key:root#dave")
	m.awaitLogin("root", "true")
	m.wantDaveAs("root", "refused")

	withoutRoot := m.opsKey("root", "absent")
	successor := m.opsKey("nopw", "present") + fmt.Sprintf(sudoRule, "NOPASSWD:")
	m.appliesLocally(withoutRoot, "", 1, refused, "--undo-on never")
	m.appliesLocally(withoutRoot+m.opsKey("nopw", "present")+fmt.Sprintf(sudoRule, ""), "", 1, refused)
	m.operator(1, "ssh nopw@t sudo -n true")
	m.appliesLocally(withoutRoot+successor+reloadedSSHD("AllowUsers nopww"), "", 1, refused, undone)
	m.awaitLogin("root", "true")

	m.appliesLocally(withoutRoot+successor+reloadedSSHD("PermitRootLogin no"), "", 0)
	m.awaitLogin("nopw", "sudo -n true")
	m.operator(255, "ssh root@t true")

	locksOut("nopw", "sudo -n true",
		successor+"- {type: user, name: nopw, shell: /usr/sbin/nologin}\n",
		successor+"- {type: user, name: nopw, expires: \"2001-01-01\"}\n",
		successor+"- {type: directory, path: /home/nopw, owner: nopw, group: plain, mode: \"0775\"}\n",
		m.opsKey("nopw", "present")+fmt.Sprintf(sudoRule, ""),
	)

	// gyrum cannot tell what a command for keys returns, and that login works.
	const keysCommand = "AuthorizedKeysCommand /usr/bin/cat /etc/ssh/keys\nAuthorizedKeysCommandUser nobody"
	m.appliesLocally(m.opsKey("nopw", "absent")+fmt.Sprintf(sudoRule, "NOPASSWD:")+reloadedSSHD(keysCommand), "", 0)
	m.awaitLogin("nopw", "sudo -n true")
}

// TestADeletedKeyThatWasAdoptedEnds follows the README's way to begin.
func TestADeletedKeyThatWasAdoptedEnds(t *testing.T) {
	t.Parallel()
	m := bootWithRootOnly(t)
	const inCatalog = "cd ~/s && "
	m.operator(0, "mkdir ~/s; "+inCatalog+"gyrum ssh adopt root@t && gyrum ssh check")
	role := strings.TrimSpace(m.Shell("grep -rl 'type: ssh_key' /home/op/s/host-roles"))
	deleteKey := func(name string) {
		var kept []string
		for resource := range strings.SplitSeq(m.Shell("cat "+role), "\n  - ") {
			if !strings.Contains(resource, "ssh_key") || !strings.Contains(resource, "name: "+name) {
				kept = append(kept, resource)
			}
		}
		m.Write(role, strings.Join(kept, "\n  - ")+"\n")
	}

	deleteKey("dave")
	m.saysAll(m.operator(2, inCatalog+"gyrum ssh check"), "ssh_key:root#dave", "no longer in the catalog")
	m.operator(0, inCatalog+applyBySSH)
	m.wantDaveAs("root", "refused")
	m.operator(0, inCatalog+"gyrum ssh check")

	m.operator(0, inCatalog+"gyrum ssh undo t --auto-confirm")
	m.wantDaveAs("root", "open")
	m.operator(0, inCatalog+applyBySSH)
	m.wantDaveAs("root", "refused")

	deleteKey("op")
	m.saysAll(m.operator(2, inCatalog+applyBySSH), "may lock out the last administrator")
	m.operator(0, "ssh root@t true")
}

func TestAnOldCheckoutRevokesNoKey(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"git"}
	m := withRootOnly(bootSSH(t, "t", recipe, nil))
	const (
		asAnn  = "cd ~/ann && "
		asBob  = "cd ~/bob && "
		commit = "git add -A && git -c user.name=op -c user.email=op@example.org commit -qm edit && "
		role   = "host-roles/keys.yaml"
	)
	m.operator(0, "mkdir -p ~/ann/hosts ~/ann/host-roles; "+asAnn+`git init -q -b main
		echo 'prune: true' >catalog.yaml
		printf 'name: t\nssh: root@t\nroles: [keys]\n' >hosts/t.yaml
		printf 'role: keys\nversion: 1\nresources:\n- {type: directory, path: /srv}\n' >`+role+`
		`+commit+"git clone -q . ../bob")

	key := m.Shell("grep dave /root/.ssh/authorized_keys")
	declaration := fmt.Sprintf("- {type: ssh_key, user: root, name: dave, key: %q}", key)
	m.operator(0, asAnn+"echo '"+declaration+"' >>"+role+" && "+commit+applyBySSH)
	m.saysAll(m.operator(3, asBob+applyBySSH), "this checkout lacks commit", "ssh_key:root#dave")
	m.wantDaveAs("root", "open")

	m.operator(0, asBob+"git pull -q && sed -i /dave/d "+role)
	m.operator(0, asAnn+"echo '- {type: directory, path: /srv/ann}' >>"+role+" && "+commit+applyBySSH)
	m.operator(0, asBob+commit+applyBySSH+" --only ssh_key")
	m.wantDaveAs("root", "refused")
}

func TestADeletedGrantThatTheRoleHadBeforeIsAProblem(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootInstalled(t, "postgresql-15")
	const (
		grant   = "- {type: postgres_grant, role: eve, database: postgres, schema: public, objects: tables, %s}\n"
		mayRead = "SELECT has_table_privilege('eve', 'orders', 'SELECT')"
	)
	m.sql("postgres", "CREATE ROLE eve; CREATE TABLE orders (); GRANT INSERT ON orders TO eve")
	m.put("catalog.yaml", "prune: true\n")
	m.appliesLocally(fmt.Sprintf(grant, "privileges: [SELECT]"), "", 0)

	m.appliesLocally("", "", 2, "still works", "declare it with state: absent")
	m.appliesLocally(fmt.Sprintf(grant, "state: absent"), "", 0)
	answer := m.sql("postgres", mayRead)
	if answer != "f" {
		t.Errorf("eve may read: %s", answer)
	}
	m.appliesLocally("", "", 0)
}
