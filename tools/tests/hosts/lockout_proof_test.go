package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const (
	sshdDropIn  = "/etc/ssh/sshd_config.d/port.conf"
	pendingFile = "/var/lib/gyrum/pending.json"
	expireTimer = `grep -x OnActiveSec=120000ms /etc/systemd/system/gyrum-undo.timer
		sed -i s/^OnActiveSec.*/OnActiveSec=1ms/ /etc/systemd/system/gyrum-undo.timer; systemctl daemon-reload; systemctl try-restart gyrum-undo.timer || true`
)

func fileWith(path, content string) string {
	return fmt.Sprintf("- {type: file, path: %s, content: %q}\n", path, content+"\n")
}

// keysRemovedFirst empties the only file of keys. The command keeps that from being the last step.
const keysRemovedFirst = `- {type: file, path: /etc/ssh/keys, content: "# nobody\n"}
	- {type: command, id: "command:next", run: "true", run_on: ["file:/etc/ssh/keys"]}
	`

// startApply starts an apply from outside. The process id of the controller, which leads a process group, is in /home/op/pid.
func (o outside) startApply(resources string) *realhost.Process {
	o.resources(resources)
	const script = "echo $$ >~/pid; exec gyrum ssh apply --auto-confirm"
	return o.Start(append([]string{"nsenter", "--net=/run/netns/client"}, asOperator(script)...)...)
}

// abandons applies resources, and kills the controller before the apply ends.
func (o outside) abandons(resources string) {
	o.t.Helper()
	o.Shell("rm -f /run/go /run/waits")
	controller := o.startApply(resources +
		`- {type: command, id: "command:wait", run: "touch /run/waits; until test -e /run/go; do sleep .1; done", creates: /run/waits}`)
	o.await("test -e /run/waits")
	o.Shell("kill -9 -$(cat /home/op/pid); touch /run/go")
	controller.Wait()
	o.await("! systemctl -q is-active 'gyrum-ssh-*.scope'")
}

// isUndoneByTimer lets the timer expire, and asserts that a login works afterwards.
func (o outside) isUndoneByTimer() {
	o.t.Helper()
	o.Shell(expireTimer)
	o.await("! test -e " + pendingFile + " && ! systemctl -q is-active gyrum-undo.service")
	o.isRestored()
}

// Security claim: The old content of a file with a secret is kept only encrypted. If the
// confirmation arrives just as the host's timer starts the undo, exactly one of them takes effect,
// and the controller reports which.
func TestTheLoginIsProved(t *testing.T) {
	t.Parallel()
	host := bootOutside(t)

	host.runCases([]lockoutCase{
		{name: "ordinary resources lock out and are undone", protected: true, run: func(o outside) {
			o.Shell("install -d -o nopw /home/nopw/.ssh; install -o nopw /etc/ssh/keys /home/nopw/.ssh/authorized_keys; : >/etc/ssh/keys")
			for _, resource := range sampleVariants(o.t, []string{
				`- {type: line, path: /etc/environment, key: p, line: "PATH=$PATH:/opt/app/bin", create: "0644"}`,
				`- {type: mount, path: /home/nopw, device: tmpfs, fstype: tmpfs, force: true}`,
				`- {type: file, path: /usr/bin/sudo, owner: plain}`,
				fileWith(sshdDropIn, "PubkeyAuthentication no") + `- {type: command, id: "command:hup", run: systemctl restart ssh, run_on: ["file:` + sshdDropIn + `"]}`,
			}) {
				o.applies(1, resource, undoneAtOnce)
				o.isRestored()
			}
			o.Shell("chown root /home/nopw/.ssh/authorized_keys; chmod 0644 /home/nopw/.ssh/authorized_keys") // the directory stays the user's
			o.applies(1, `- {type: file, path: /home/nopw/.ssh/authorized_keys, content: ""}`, undoneAtOnce)
			o.isRestored()
		}},
		{name: "a crash after the keys are gone leaves the timer", protected: true, run: func(o outside) {
			o.Shell("rm -f /run/waits")
			controller := o.startApply(keysRemovedFirst +
				`- {type: command, id: "command:wait", run: "touch /run/waits; sleep infinity", creates: /run/waits}`)
			o.await("test -e /run/waits")
			o.Shell("kill -9 -$(cat /home/op/pid); systemctl kill --signal=KILL 'gyrum-ssh-*.scope'")
			controller.Wait()
			o.prints("cat /etc/ssh/keys", "# nobody")
			o.isUndoneByTimer()
		}},
		{name: "only an apply warns of what no undo restores", protected: true, inFull: true, run: func(o outside) {
			o.Shell("truncate -s 65M /etc/sudoers.d/too.large")
			defer o.Shell("rm /etc/sudoers.d/too.large")
			o.resources("- {type: directory, path: /etc/sudoers.d, state: absent, force: true}")
			o.operator(3, "gyrum ssh apply", "your login depends on directory:/etc/sudoers.d", "the undo may not end a lock-out")
			if out := o.operator(2, "gyrum ssh check"); strings.Contains(out, "lock-out") {
				o.t.Errorf("a check warns: %s", out)
			}
		}},
		{name: "downloads and removed directories come back", protected: true, run: outside.treesComeBack},
		{name: "replaced secrets are kept encrypted", protected: true, run: func(o outside) {
			o.Shell("mkdir -p /etc/gyrum; umask 077; echo '# needle-one' | cat - /etc/ssh/keys >/etc/gyrum/keys")
			const keys = `- {type: file, path: /etc/ssh/keys, mode: "0644", content: {secret_ref: "file:/etc/gyrum/keys"}}`
			o.applies(0, keys)
			o.isRestored()
			o.Shell("echo '# needle-two' >/etc/gyrum/keys")
			for _, resource := range []string{keys, "- {type: file, path: /etc/ssh/keys, state: absent}"} {
				o.applies(1, resource, undoneAtOnce)
				o.prints("head -1 /etc/ssh/keys", "# needle-one")
				o.isRestored()
			}

			o.Shell("cat /etc/ssh/keys >>/etc/gyrum/keys")
			o.abandons(keys + "\n")
			o.prints("grep -rl needle- /var/lib/gyrum", "")
			o.operator(0, "gyrum ssh confirm")
			o.isRestored()
			o.Shell("rm /var/lib/gyrum/secret-places.json")
		}},
		{name: "a configuration that sshd has not read is tested", protected: true, run: func(o outside) {
			o.Shell("systemd-run -q -u squatter systemd-socket-activate -l 2200 true")
			defer o.Shell("systemctl stop squatter")
			type mistake struct{ settings, reason string }
			for _, m := range sampleVariants(o.t, []mistake{
				{"AuthenticationMethods publickey,password\nPasswordAuthentication yes", "a test against it failed"},
				{"Match Address 192.0.2.2\nForceCommand /bin/false", "a test against it failed"},
				{"ListenAddress 127.0.0.1", "would not listen at 192.0.2.1"},
				{"Port 2200", "address already in use"},
			}) {
				o.applies(1, fileWith(sshdDropIn, m.settings), m.reason, undoneAtOnce)
				o.prints("ls "+sshdDropIn, "")
			}
			o.isSilent(fileWith(sshdDropIn, "AllowUsers nopw@192.0.2.2")) // gyrum warns if the test did not take place
			o.applies(2, fileWith(sshdDropIn, "ListenAddress 192.0.2.1"), "ssh.service has not loaded",
				"only if that address exists when it starts", "ip_nonlocal_bind")
			o.Shell("systemctl restart ssh")
			o.isRestored()
		}},
		{name: "root's login is closed on purpose", protected: true, run: func(o outside) {
			o.logInAs("root@192.0.2.1")
			o.operator(0, "ssh -O exit nopw@192.0.2.1") // its ControlPath is the same for all users
			o.Shell("cp /etc/ssh/keys /root/key")
			admin := fmt.Sprintf(`- {type: user, name: admin, home: /home/admin, create_home: true}
			- {type: ssh_key, user: admin, name: op, key: %q}
			`, o.Shell("cat /root/key"))
			closing := fileWith(sshdDropIn, "PermitRootLogin no")
			o.applies(1, admin+closing, "as admin", undoneAtOnce) // without sudo
			o.applies(2, admin+closing+`- {type: file, path: /etc/sudoers.d/z, mode: "0440", content: "admin ALL=NOPASSWD: ALL\n"}`,
				"root can no longer log in, and admin can", "ssh: admin@192.0.2.1", "ssh.service has not loaded")
			o.Shell("systemctl restart ssh")
			o.operator(255, "ssh -S none root@192.0.2.1 true")
			o.operator(0, "ssh -S none "+patiently+"admin@192.0.2.1 sudo -n true")
			o.isRestored()
		}},
		{name: "a controller that goes away leaves harmless changes", protected: true, run: func(o outside) {
			const rules = "- {type: ufw_rule, name: ssh, proto: tcp, port: 22}\n%s- {type: ufw_rule, name: default, policy: deny}\n"
			o.applies(0, fmt.Sprintf(rules, ""))
			o.abandons(fmt.Sprintf(rules, "- {type: ufw_rule, name: web, proto: tcp, port: 80}\n") +
				`- {type: file, path: /etc/sudoers.d/z, mode: "0440", content: "plain ALL=/bin/true\n"}
			- {type: command, id: "command:bridge", creates: /sys/class/net/docker0, run: "ip link add docker0 up type veth; ip addr add 198.51.100.1/24 dev docker0;
			    iptables -t nat -A POSTROUTING -s 198.51.100.0/24 ! -o docker0 -j MASQUERADE; iptables -I INPUT -s 203.0.113.9 -p tcp --dport 22 -j REJECT;
			    nft 'add table inet f2b; add set inet f2b bans { type ipv4_addr; elements = { 203.0.113.7 }; };
			    add chain inet f2b in { type filter hook input priority -1; }; add rule inet f2b in tcp dport 22 ip saddr @bans reject'"}
			`)
			o.prints("ls "+pendingFile+"; systemctl is-active gyrum-undo.timer; ufw status | grep -c '^80/tcp '; nft list tables | grep f2b", "inactive\n2\ntable inet f2b")
		}},
		{name: "a harmless apply that outlasts the timer stays, and leaves no failed unit", protected: true, run: func(o outside) {
			o.Shell("rm -f /run/go /run/waits")
			controller := o.startApply(`- {type: file, path: /etc/sudoers.d/long, mode: "0440", content: "plain ALL=/bin/true\n"}
			- {type: command, id: "command:wait", run: "touch /run/waits; until test -e /run/go; do sleep .1; done", creates: /run/waits}`)
			o.await("test -e /run/waits")
			o.Shell(expireTimer)
			o.await(`test "$(systemctl show -P NRestarts gyrum-undo.service)" -ge 1`)
			o.Shell("touch /run/go")
			if r := controller.Wait(); r.Code != 0 {
				o.t.Errorf("the apply: %s", r)
			}
			o.prints("ls /etc/sudoers.d/long; systemctl is-active gyrum-undo.service", "/etc/sudoers.d/long\ninactive")
		}},
		{name: "the timer undoes a removed key without the controller", protected: true, inFull: true, run: func(o outside) {
			o.abandons(keysRemovedFirst)
			o.operator(255, newLogin+"22 true")
			o.isUndoneByTimer()
			o.operator(0, "gyrum ssh history", "the host has undone it")
		}},
		{name: "the timer undoes a change that cuts the first connection", protected: true, run: func(o outside) {
			o.Write("/etc/systemd/system/lan.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=sh /etc/lan\n")
			const working = "ip addr flush dev lan; ip route flush type blackhole; ip addr add 192.0.2.1/24 dev lan"
			const unit = `- {type: systemd_unit, name: lan.service, state: started, restart_on: ["file:/etc/lan"]}`
			o.Shell("systemctl daemon-reload")
			o.applies(0, fileWith("/etc/lan", working)+unit)
			for _, resources := range sampleVariants(o.t, []string{
				fileWith("/etc/lan", strings.Replace(working, "2.1/", "2.9/", 1)) + unit,
				fileWith("/etc/lan", working+"; ip route add blackhole 192.0.2.2") + unit,
				fileWith("/etc/lan", "ip addr flush dev lan") + `- {type: command, id: "command:lan", run: sh /etc/lan, run_on: ["file:/etc/lan"]}`,
			}) {
				controller := o.startApply(resources)
				o.await("test -e " + pendingFile + " && ! systemctl -q is-active 'gyrum-ssh-*.scope'")
				o.operator(255, newLogin+"22 true")
				o.Shell("kill -9 -$(cat /home/op/pid)")
				controller.Wait()
				o.isUndoneByTimer()
			}
		}},
		{name: "either the confirmation or the timer wins", run: outside.confirmationRaces},
		{name: "sshd's penalty for the refused login is no lock-out", protected: true, run: func(o outside) {
			if o.Try("sshd -T | grep -q ^persourcepenalties").Code != 0 {
				o.t.Skip("runs on releases with OpenSSH 9.8 or later, which has penalties")
			}
			o.Shell("echo PerSourcePenalties authfail:25s >" + sshdDropIn + "; systemctl restart ssh") // by default, it takes four refusals
			o.applies(1, fileWith("/etc/ssh/keys", "# nobody"), undoneAtOnce)
			o.Shell("journalctl --sync; journalctl -u ssh -o cat | grep 'drop connection.*penalty'")
			o.isRestored()
		}},
		{name: "a rate limit is no lock-out", protected: true, run: func(o outside) {
			o.Shell("mv /home/op/.ssh/config /root/ssh_config")
			defer o.Shell("mv /root/ssh_config /home/op/.ssh/config")
			logins := o.logged("Accepted publickey")
			o.applies(0, fileWith("/etc/first", "a"))
			if n := o.logged("Accepted publickey") - logins; n != 2 {
				o.t.Errorf("an apply took %d logins", n)
			}

			// The apply's first login is the fifth, so ufw rejects the proof.
			o.Shell("ufw limit 22/tcp; ufw --force enable")
			o.resources(fileWith("/etc/first", "b"))
			o.operator(0, "for i in 1 2 3 4; do "+newLogin+"22 true; done; gyrum ssh apply --auto-confirm", "1 host converged")
			o.prints("cat /etc/first", "b")
		}},
	})
}

// confirmationRaces lets a confirmation arrive before, while and after the timer acts. Its exit code must match the host.
func (o outside) confirmationRaces() {
	arm := func() {
		o.Write("/etc/raced", "old")
		o.resources(fileWith("/etc/raced", "new"))
		o.Shell("gyrum apply --catalog /c --auto-confirm --confirm-within 1h")
	}
	arm()
	o.operator(0, "gyrum ssh confirm", "stay")
	o.prints("gyrum confirm --undo; cat /etc/raced", "new") // what a timer runs that had fired already

	// The undo is stopped before it takes the lock of an apply.
	arm()
	o.Shell(`systemctl start --no-block gyrum-undo.service
		while flock -n /var/lib/gyrum/confirm.lock test -e ` + pendingFile + `; do :; done; systemctl kill -s STOP gyrum-undo.service || true`)
	confirmation := o.Start(append([]string{"nsenter", "--net=/run/netns/client"}, asOperator("gyrum ssh confirm")...)...)
	o.await("test $(ls -l /proc/[0-9]*/fd 2>/dev/null | grep -c confirm.lock) != 1")
	o.Shell("systemctl kill -s CONT gyrum-undo.service || true")
	if r := confirmation.Wait(); r.Code != 1 || !strings.Contains(r.Stderr, "were undone") {
		o.t.Errorf("a confirmation during the undo: %s", r)
	}
	o.prints("cat /etc/raced", "old")
	o.operator(1, "gyrum ssh confirm", "were undone")

	for _, within := range []string{"1ms", "500ms"} {
		o.Write("/etc/raced", "old")
		o.resources(fileWith("/etc/raced", within))
		out := o.operator(0, "gyrum ssh apply --auto-confirm --confirm-within "+within+"; echo exit=$?")
		o.await("! systemctl -q is-active gyrum-undo.service")
		kept := o.Shell("cat /etc/raced") == within
		saysKept := strings.Contains(out, "new login works, confirmed") && strings.Contains(out, "exit=0")
		saysUndone := strings.Contains(out, "came too late") && strings.Contains(out, "exit=1")
		if kept != saysKept || kept == saysUndone {
			o.t.Errorf("the change was kept: %t; %s", kept, out)
		}
	}
}

// closeRootWithTheRole applies the library's role sshd as root, on a host whose sshd is started by ssh.socket.
func (m *managed) closeRootWithTheRole() {
	m.Shell(`sed -i 's|^AuthorizedKeysFile|& .ssh/authorized_keys|' /etc/ssh/sshd_config.d/test.conf
		chmod 0440 /etc/sudoers.d/test; systemctl stop ssh.service; systemctl is-active ssh.socket`)
	m.operator(0, `mkdir -p ~/own/hosts; cd ~/own; echo 'strict: true' >catalog.yaml; gyrum role add sshd
		printf 'name: t\nssh: root@t\nroles: [sshd]\nvalues: {sshd: {root_login: false, key: %s}}\n' "$(cat ~/.ssh/id_ed25519.pub)" >hosts/t.yaml
		gyrum ssh apply --auto-confirm --rename`, "ssh: ops@t", "1 host converged")
	// An old sshd that systemd has lost would share the socket, and accept some of root's logins.
	m.prints(`pgrep -f '^sshd: .*\[listener\]'`, m.property("ssh.service", "MainPID"))
	m.operator(255, "ssh root@t true")
	m.operator(0, "ssh ops@t sudo -n true")
}
