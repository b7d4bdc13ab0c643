package hosts

import (
	"io/fs"
	"os"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const (
	playbookFlags = " -i inventory --limit web-1 -e greeting=hello -e @inline.yml --vault-password-file /run/password "
	adoptByRun    = "cd /play; MARK=! gyrum adopt --run --collections-path more" + playbookFlags + "--from-ansible "
	// vaultTraces are parts of the vault's values, also in Base64.
	vaultTraces = "Sw0rd|fish|T0k3nValue|K3yAsT0ken|U3cwcm"
)

// bootWithPlaybooks starts a host that has testdata/ansible-run in /play.
func bootWithPlaybooks(t *testing.T, packages string) *managed {
	t.Helper()
	m, files := bootInstalled(t, packages), os.DirFS("testdata/ansible-run")
	if err := fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		raw, err := fs.ReadFile(files, name)
		m.put("play/"+name, string(raw))
		return err
	}); err != nil {
		t.Fatal(err)
	}
	m.Shell(`install -m 600 -o daemon /dev/null /etc/private
		cp -r /c/play /play; cd /play; echo open >/run/password; export ANSIBLE_VAULT_PASSWORD_FILE=/run/password
		ansible-vault encrypt group_vars/web.yml; ansible-vault encrypt_string -n inline_token T0k3nValue >inline.yml`)
	return m
}

// migrate runs adopt --run into /root/NAME, and checks its exit code, its output, and that no vault value got out.
func (m *managed) migrate(name string, code int, texts ...string) {
	m.t.Helper()
	r := m.Start("sh", "-c", adoptByRun+name+".yml --catalog /root/"+name+" >/root/output 2>&1").Wait()
	output := m.Shell("cat /root/output")
	if r.Code != code || code != 0 && strings.Contains(output, "equivalent") {
		m.t.Fatalf("%s: exit %d, want %d:\n%s", name, r.Code, code, output)
	}
	m.fileContains("/root/output", texts...)
	if leaks := m.Try("grep -rE '" + vaultTraces + "' /root /play /var/log /run/log /tmp").Stdout; leaks != "" {
		m.t.Errorf("%s: vault values in plaintext:\n%s", name, leaks)
	}
}

func (m *managed) fileContains(path string, texts ...string) {
	m.t.Helper()
	content := strings.Join(strings.Fields(m.Shell("cat "+path)), " ")
	for _, text := range texts {
		if !strings.Contains(content, text) {
			m.t.Errorf("%s lacks %q:\n%s", path, text, m.Shell("cat "+path))
		}
	}
}

func TestRunningAnsibleGivesRolesForTheSameHost(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	state := func(m *managed) []string {
		return hostState(m, "/etc/priv*", "/etc/issue*", "/etc/*.conf", "/etc/systemd", "/home", "$(ls -d /srv/* /run/loaded | grep -v repo)")
	}
	checkRoles := func(m *managed) {
		m.migrate("site", 0, "equivalent:", "values of host web-1", "${value:NAME}", "app : Initialize")
		m.fileContains("/root/site/host-roles/base.yaml", "name: needs-part", "line: a=7", "user: app, group: adm", "/etc/issue.net, state: absent")
		m.fileContains("/root/site/host-roles/app.yaml", "requires: [base]", "restart_on: - file:/srv/app/conf/app.conf",
			"run_on: - file:/srv/app/conf/app.conf", "creates: /srv/app/first", "/srv/app/tree/sub/one.txt", "path: /srv/app,")
		m.fileContains("/etc/gyrum/secrets/app_conf", "port = 8080 greeting = HELLO! password = ${secret:db_password}",
			"${secret:inline_token}")
		m.Shell("! grep -r -e base-part -e HELLO /root/site")
	}

	fresh := bootWithPlaybooks(t, "ansible-core python3-apt")
	before := state(fresh)
	fresh.Shell(`systemd-run --unit=job sh -c 'test -e /gyrum-rehearsal && head -c 8 /dev/urandom >/srv/job; sleep infinity'`)
	checkRoles(fresh)
	fresh.Shell("systemctl stop job; ! grep /srv/job /root/output") // the copies do not run the machine's jobs
	// A configured host skips this task. Its file is private, because it is in a private home.
	fresh.fileContains("/root/site/host-roles/app.yaml", `secrets/seeded"} once: true`)
	fresh.fileContains("/etc/gyrum/secrets/seeded", "first")
	fresh.migrate("partly", 2, "delegated to lb, so it was not run task: Drain", "only package sources task: Call an API", "task: Invisible",
		"/srv/shared: different ACLs, capabilities or extended attributes task: Grant access (partly.yml:9)",
		"would reveal a vault value task: Secret name", "/srv/seed: generated with different content")
	fresh.fileContains("/root/partly/host-roles/partly.yaml", "# Not converted: Drain", "/etc/skel/.bashrc, state: absent")
	fresh.migrate("failing", 1, "the catalog is unchanged", "TASK [Give up]", "rejected [secret]")
	if r := fresh.Try("PATH=/opt/gyrum; " + adoptByRun + "site.yml --catalog /root/failing"); r.Code != 1 || !strings.Contains(r.Stderr, "ansible-playbook is not in PATH") {
		t.Errorf("without Ansible: %s", r)
	}
	fresh.Shell("test ! -e /root/failing")
	sameHosts(t, before, state(fresh))
	fresh.Shell("gyrum apply --auto-confirm --catalog /root/site; systemctl is-active app")

	configured := bootWithPlaybooks(t, "ansible-core python3-apt")
	configured.Shell("cd /play; MARK=! ansible-playbook -c local" + playbookFlags + "site.yml; systemctl is-active app; journalctl --rotate --vacuum-time=1us")
	sameHosts(t, state(configured), state(fresh))
	checkRoles(configured) // now no task changes anything, and no handler runs
}

func TestRehearsalWithReadOnlyKernelSettings(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	const read = "cat /proc/sys/net/ipv4/ip_nonlocal_bind"
	if got := boot(t).Shell("mount --bind -o ro /proc/sys /proc/sys; gyrum rehearse -- " + read + "; " + read); got != "1\n0" {
		t.Errorf("ip_nonlocal_bind in the copy and on the host: %q", got)
	}
}

func TestRunningAnsibleKeepsTheEntriesOfOthers(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootWithPlaybooks(t, "ansible openssh-server cron ufw")
	m.Shell("echo Sw0rdOfTheDb >/play/db; touch /etc/fstab")
	m.Shell("cd /play; for h in web-1 web-2; do gyrum adopt --run --from-ansible shared.yml -i inventory --vault-password-file /run/password " +
		"--host $h --catalog /root/c >/root/output 2>&1 || { cat /root/output; exit 1; }; done; ! grep -r Sw0rd /root/c")
	m.fileContains("/root/output", "shares the role shared")
	m.fileContains("/root/c/hosts/web-2.yaml", "roles: [shared]", "port: 9090")

	const apply = "gyrum apply --auto-confirm --catalog /root/c --host web-2"
	m.Shell(`printf '%s\n' '#Ansible: report' '5 * * * * date +\%F >/tmp/report' '@daily mine' >/root/crontab; useradd -m -s /bin/bash ann; crontab -u ann /root/crontab
		` + apply + `
		ssh-keygen -q -t ed25519 -N '' -f /root/other; cat /root/other.pub >>/home/ann/.ssh/authorized_keys
		echo '10.0.0.6 other' >>/etc/hosts; echo 'tmpfs /mnt/other tmpfs noauto 0 0' >>/etc/fstab; echo '@daily root other' >>/etc/cron.d/tidy
		echo '@daily other' | crontab -; echo 'other = 1' >>/etc/app.ini; ufw allow 23/tcp
		ufw allow 81; iptables -F ufw-user-input
		` + apply + `
		ssh -i /root/other -o StrictHostKeyChecking=no ann@localhost 'test $(ulimit -Sn) = 512 -a -s .ssh/id_ed25519'
		getent hosts other; getent hosts db; grep /mnt/other /etc/fstab; grep /mnt/later /etc/fstab; findmnt /mnt/live; grep other /etc/cron.d/tidy
		test "$(crontab -u ann -l)" = '@daily mine'; grep -F '5 * * * * ann date +\%F' /etc/cron.d/ann-report
		test "$(crontab -l)" = '@daily other'; grep MAILTO /etc/cron.d/root-warm; grep other /etc/app.ini; grep 9090 /etc/app.ini
		test -z "$(iptables -S ufw-user-input | grep -w 23)"
		iptables -S ufw-user-input | grep -w 22; iptables -S ufw-user-input | grep -w 81
		test "$(systemctl is-enabled sleep.target)" = masked; test -e /etc/saw-cron; ! grep -r 'PRIVATE KEY' /etc/gyrum /root/c`)
	m.fileContains("/etc/site.conf", "listen 9090; name web-2;")
	m.fileContains("/etc/db.conf", "app Sw0rdOfTheDb")

	m.Shell("rm /play/db")
	m.migrate("doubtful", 2, "lacks this machine's addresses; use a fact such as ansible_default_ipv4 task: Address", "lookup pipe hostname -I",
		"run_on task: Libraries", "gets its effect task: Once", "doubtful.yml: it lists the hosts of the play", "every change task: First password")
}
