package hosts

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const (
	applyAll = "gyrum ssh apply --auto-confirm"
	undoAll  = "gyrum ssh undo --auto-confirm"
	// colleague begins a command of a controller that has seen none of the earlier rollouts.
	colleague = "XDG_STATE_HOME=$(mktemp -d) "
)

// canaryPair is the canary u and the host t, which is also the controller.
type canaryPair struct{ t, u *managed }

// run runs a subtest in which u changes before t.
func (p canaryPair) run(name string, test func(p canaryPair)) {
	p.t.sshCase(name, func(m *managed) {
		m.put("hosts/u.yaml", "name: u\nssh: nopw@u\nroles: [t]\nlabels: {rollout: first}\n")
		test(canaryPair{t: m, u: p.u.in(m.t.(*testing.T))})
	})
}

// print asserts the output of a command on u and on t.
func (p canaryPair) print(script, onCanary, onOther string) {
	p.t.t.Helper()
	p.u.prints(script, onCanary)
	p.t.prints(script, onOther)
}

// TestSSHRolloutsHaveAnIdentity has one real case of each rule. The tests of package controller have the others.
func TestSSHRolloutsHaveAnIdentity(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	network := realhost.NewNetwork(t)
	hosts := canaryPair{t: bootSSH(t, "t", realhost.WithArchive(), network), u: bootSSH(t, "u", realhost.WithArchive(), network)}
	hosts.u.Write("/etc/ssh/keys", hosts.t.Shell("cat /etc/ssh/keys")+"\n")
	hosts.t.Shell("echo " + hosts.u.Address() + " u >>/etc/hosts; apt-get -qq install --no-install-recommends git >/dev/null")

	hosts.run("an undo takes back one rollout", undoTakesBackOneRollout)
	hosts.run("a repeated undo finishes the first", repeatedUndoFinishesTheFirst)
	hosts.run("a failed verdict stays and stops the change", failedVerdictStays)
	hosts.run("a repeat does not skip an interrupted soak", interruptedSoakIsFinished)
	hosts.run("a repeat confirms the change of a killed controller", repeatConfirms)
	hosts.run("an old checkout is refused", oldCheckoutIsRefused)
	hosts.run("doctor follows an undo and needs no valid catalog", doctorFollowsAnUndo)
}

func undoTakesBackOneRollout(p canaryPair) {
	const good = "- {type: file, path: /srv/good, content: a}\n"
	p.t.resources(good)
	first := regexp.MustCompile(`rollout (\w{26})`).FindStringSubmatch(p.t.operator(0, applyAll))[1]
	p.print("cat /var/lib/gyrum/runs/*.jsonl | grep -c "+first, "1", "1")

	p.t.resources(good + "- {type: file, path: /srv/half, content: a}\n- {type: command, id: 'command:fail', run: 'false', creates: /never}")
	advised := p.t.printedCommand(p.t.operator(1, applyAll, "t was not started"), "gyrum ssh undo")
	p.t.operator(0, colleague+advised+" --auto-confirm", "1 host converged")
	p.print("echo /srv/good* /srv/hal[f]", "/srv/good /srv/hal[f]", "/srv/good /srv/hal[f]")
}

func repeatedUndoFinishesTheFirst(p canaryPair) {
	version := func(content string) {
		p.t.resources(`
		- {type: file, path: /srv/version, content: ` + content + `}
		- {type: systemd_unit, name: slow.service, state: started, restart_on: ["file:/srv/version"]}`)
		p.t.operator(0, applyAll)
	}
	for _, m := range []*managed{p.t, p.u} {
		m.unit("slow.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=sh -c 'while test -e /run/hold; do touch /run/held; sleep .1; done'\n")
	}
	version("good")
	version("bad")

	p.u.Shell("touch /run/hold")
	controller := p.t.Start(asOperator("echo $$ >~/pid; exec " + undoAll)...)
	p.u.await("test -e /run/held")
	p.t.Shell("kill -INT $(cat /home/op/pid)")
	if r := controller.Wait(); !strings.Contains(r.Stdout, "still running on u") || strings.Contains(r.Stdout, "failed") {
		p.t.t.Errorf("a host whose undo continues has not failed: %s", r)
	}
	p.t.operator(4, "gyrum ssh cleanup u", "an earlier undo has been running")
	p.u.Shell("rm /run/hold")
	p.u.await("! systemctl -q is-active 'gyrum-ssh-*.scope'")

	p.t.operator(0, undoAll, "an earlier undo lost its connection", "1 host converged")
	p.print("cat /srv/version", "good", "good")
}

// startVictim starts an undeclared service that fails once /srv/NAME says bad, but only after the apply has ended.
func (p canaryPair) startVictim(name string) {
	const script = "until grep -qs bad /srv/%s && ! systemctl -q is-active gyrum-ssh-\\*.scope; do sleep .1; done; exit 1"
	for _, m := range []*managed{p.t, p.u} {
		m.Write("/run/"+name, fmt.Sprintf(script, name))
		m.unit(name+".service", "[Service]\nExecStart=sh /run/"+name+"\n")
		m.Shell("systemctl start " + name)
	}
}

func failedVerdictStays(p canaryPair) {
	p.startVictim("victim")
	declare := func(victim, other string) {
		p.t.resources("- {type: file, path: /srv/victim, content: " + victim + "}\n- {type: file, path: /srv/other, content: " + other + "}\n" +
			"- {type: command, id: 'command:revive', run: 'grep -q bad /srv/victim || systemctl start victim', run_on: ['file:/srv/victim']}")
	}
	declare("bad", "one")
	p.t.operator(1, applyAll+" --soak 2s", "victim.service has failed", "t was not started")
	p.t.operator(1, colleague+"gyrum ssh status u", "has not recovered", "victim.service")
	p.t.operator(3, applyAll, "still broken and has nothing to apply", "--retry-failed")
	p.t.operator(3, colleague+applyAll+" t", "failed on u", "is not selected")
	declare("bad", "two")
	p.t.operator(1, applyAll, "has not recovered", "t was not started")
	p.print("systemctl is-active victim", "failed", "active")

	declare("good", "two")
	p.t.put("hosts/u.yaml", "name: u\nssh: nopw@u\nroles: [t]\nlabels: {rollout: last}\n")
	p.t.operator(0, applyAll, "\n\n  ✓ u ", "2 hosts converged")
	p.print("systemctl is-active victim; cat /srv/victim", "active\ngood", "active\ngood")
}

func interruptedSoakIsFinished(p canaryPair) {
	p.t.resources("- {type: file, path: /srv/soaked, content: late}")
	controller := p.t.Start(asOperator("echo $$ >~/pid; exec " + applyAll + " --soak 1h >~/out")...)
	p.t.await("grep -q 'new login works' /home/op/out")
	p.t.Shell("kill -INT $(cat /home/op/pid)")
	controller.Wait()

	repeat := p.t.Start(asOperator("echo $$ >~/pid; " + colleague + "exec " + applyAll + " >~/out 2>&1")...)
	p.t.await("grep -q 'u: waiting .* for the soak' /home/op/out")
	p.t.Shell("kill -INT $(cat /home/op/pid)")
	repeat.Wait()

	p.u.Shell(`sed -i 's/"soak_ends":"..../"soak_ends":"2001/g' /var/lib/gyrum/failed-rollouts.json`)
	p.u.unit("late.service", "[Service]\nExecStart=false\n")
	p.u.Shell("systemctl start late")
	p.u.await("systemctl -q is-failed late")
	p.t.operator(3, applyAll, "after the soak: late.service has failed")
	p.print("cat /srv/soaked", "late", "")
	p.u.Shell("systemctl reset-failed late")
	// The failed soak must be passed again, so its length is cut to a second in all copies of the record.
	const shorten = `find /var/lib/gyrum /home /tmp -name failed-rollouts.json -exec sed -i 's/"soak_time":[0-9]*/"soak_time":1000000000/g' {} +`
	p.u.Shell(shorten)
	p.t.Shell(shorten)
	p.t.operator(0, applyAll, "a soak of 1s", "2 hosts converged")
}

func repeatConfirms(p canaryPair) {
	const dropIn = "/etc/ssh/sshd_config.d/tries.conf"
	p.t.resources(`
	- {type: file, path: ` + dropIn + `, content: "MaxAuthTries 5\n"}
		- {type: systemd_unit, name: ssh.service, state: started}
	- {type: command, id: "command:wait", run: "touch /run/waits; until test -e /run/go; do sleep .1; done", creates: /run/waits}`)
	p.t.Shell("touch /run/go")
	controller := p.t.Start(asOperator("echo $$ >~/pid; exec " + applyAll + " --confirm-within 1h")...)
	p.u.await("test -e /run/waits")
	p.t.Shell("kill -9 -$(cat /home/op/pid)")
	controller.Wait()
	p.t.operator(3, applyAll, "u must pass first, but it is busy")
	p.u.Shell("touch /run/go")
	p.u.await("! systemctl -q is-active 'gyrum-ssh-*.scope'")

	p.t.operator(1, "gyrum ssh check u", "awaiting confirmation")
	p.t.operator(0, applyAll, "u: confirming rollout", "1 host converged")
	p.print("systemctl is-active gyrum-undo.timer; cat "+dropIn, "inactive\nMaxAuthTries 5", "inactive\nMaxAuthTries 5")
}

func oldCheckoutIsRefused(p canaryPair) {
	const git = "export GIT_AUTHOR_NAME=a GIT_COMMITTER_NAME=a EMAIL=a@example.org; "
	const apply = applyAll + " t"
	commit := func(access string) string {
		return "sed -i 's/content: [a-z]*/content: " + access + "/' host-roles/t.yaml; git commit -qam " + access + "; "
	}
	p.t.resources("- {type: file, path: /srv/access, content: revoked}")
	p.t.operator(0, git+"mkdir ~/new; cp -r hosts host-roles ~/new; cd ~/new; git init -q; git add .; git commit -qm first; "+
		commit("granted")+"git clone -q . ~/old; "+commit("revoked")+apply)

	p.t.operator(3, "cd ~/old; "+apply, "lacks commit", "file:/srv/access on t", "--allow-rollback")
	p.t.operator(2, "cd ~/old; gyrum ssh check t", "lacks commit", "file:/srv/access on t")
	p.t.operator(3, "cd ~/old; git fetch -q; "+apply, "lacks commit")
	p.t.prints("cat /srv/access", "revoked")
	p.t.operator(0, "cd ~/old; "+apply+" --allow-rollback", "rolls back")
	p.t.prints("cat /srv/access", "granted")
	p.t.operator(0, "cd ~/new; "+apply)

	// An undo that finds nothing to restore leaves the earlier commit on record.
	p.t.operator(0, git+"cd ~/new; "+commit("extra")+apply)
	p.t.Write("/srv/access", "revoked")
	p.t.operator(0, undoAll+" t")
	p.t.operator(3, "cd ~/old; "+apply, "lacks commit")

	// A typing error that the validator rejects leaves no trace, and an amend needs no flag.
	const typo = `echo '  - {type: file, path: /srv/key, content: tpyo, validate: "grep -q right /srv/key"}' >>host-roles/t.yaml; `
	const fix = "sed -i s/tpyo/right/ host-roles/t.yaml; git commit -qa --amend -m key; "
	p.t.operator(1, git+"cd ~/new; "+typo+"git commit -qam key; "+apply)
	p.t.operator(0, git+"cd ~/new; "+fix+apply)

	// A cleanup counts like an apply.
	p.t.operator(0, git+"cd ~/old; git pull -q; cd ~/new; sed -i /srv.key/d host-roles/t.yaml; git commit -qam drop; gyrum ssh cleanup --auto-confirm t")
	p.t.operator(3, "cd ~/old; "+apply, "lacks commit", "file:/srv/key on t")
	p.t.Shell(reloadSSHD) // the cleanup has also removed the drop-in of an earlier case

	p.t.resources("- {type: file, path: /srv/access, content: loose}")
	p.t.operator(0, apply, "cannot verify", "not in a git checkout")
}

func doctorFollowsAnUndo(p canaryPair) {
	listen := func(port string) {
		p.t.resources(`
		- {type: file, path: /srv/port, content: "` + port + `"}
		- {type: systemd_unit, name: listener.service, state: started, restart_on: ["file:/srv/port"]}`)
		p.t.operator(0, applyAll+" t")
	}
	p.t.Write("/run/listen.pl", `use IO::Socket::INET; my $s = IO::Socket::INET->new(LocalPort => 0 + qx(cat /srv/port), Listen => 1, ReuseAddr => 1); sleep`)
	p.t.unit("listener.service", "[Service]\nExecStart=perl /run/listen.pl\n")
	listen("8001")
	listen("8002")
	p.t.operator(0, undoAll+" t")
	if r := p.t.Run(asOperator("gyrum ssh doctor t")...); strings.Contains(r.Stdout, "does not listen") {
		p.t.t.Errorf("doctor expects the port from before the undo: %s", r)
	}

	p.t.Shell("systemctl kill -s KILL listener")
	p.t.await("systemctl -q is-failed listener")
	p.t.resources("- {type: file, path: /srv/port, contnet: a}")
	p.t.operator(1, "gyrum ssh doctor t", "listener.service has failed", "contnet")
}
