package hosts

import (
	"fmt"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// In each of these tests, one commit changes two things. Only one of them fails, or fails on only
// one host. The administrator then does what gyrum says.

const (
	undoStep  = "gyrum ssh undo"
	applyStep = "gyrum ssh apply"

	failingCommand = "- {type: command, id: 'command:unrelated', run: 'false', creates: /never}\n"
	reloadedNginx  = "- {type: systemd_unit, name: nginx.service, state: started, reload_on: ['file:/etc/nginx/**']}\n"
)

func TestTheAdviceAfterMixedFailures(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.Base()
	recipe.Installed = []string{"nginx", "curl", "cron"}
	recipe.Archive = append([]string{"openssh-server", "sudo"}, recipe.Installed...)
	network := realhost.NewNetwork(t)
	hosts := canaryPair{t: bootSSH(t, "t", recipe, network), u: bootSSH(t, "u", recipe, network)}
	hosts.u.Write("/etc/ssh/keys", hosts.t.Shell("cat /etc/ssh/keys")+"\n")
	hosts.t.Shell("echo " + hosts.u.Address() + " u >>/etc/hosts")
	hosts.t.put("catalog.yaml", "strict: true\nprune: true\nundo_on: outage\nid: test\n")
	hosts.shell(`sed -i 's|^AuthorizedKeysFile|& .ssh/authorized_keys|' /etc/ssh/sshd_config.d/test.conf
		systemctl restart ssh nginx cron`)

	run := func(name string, test func(canaryPair)) {
		hosts.run(name, func(p canaryPair) {
			p.shell(`rm -rf /home/op/.local/state; mkdir -p -m 700 /var/lib/gyrum
				find /var/lib/gyrum -mindepth 1 -maxdepth 1 ! -name ssh -exec rm -r {} +`)
			test(p)
		})
	}
	run("a page changes and a new site has a typo", newSiteHasATypo)
	run("a new site gets an upload", newSiteGetsAnUpload)
	run("a site is deleted with its htpasswd", siteIsDeletedWithItsPasswords)
	run("one of two services crashes on the second host", serviceCrashesOnSecondHost)
	run("a service writes one line to a new directory and exits", serviceLogsAndExits)
	run("a worker is renamed", workerIsRenamed)
	run("a renamed unit fails twice", renamedUnitFailsTwice)
	run("one of two packages fails on the second host", packageFailsOnSecondHost)
	run("a key is replaced and another user is missing", keyIsReplaced)
	run("a job changes and the user of another is missing", jobLacksItsUser)
	run("one of two commands fails on the second host", commandFailsOnSecondHost)
	run("a second attempt fails too", secondAttemptFailsToo)
	run("a second attempt changes another file", secondAttemptChangesAnotherFile)
	run("a host is down during a rollout", hostIsDownDuringARollout)
	run("a colleague builds on a rollout", colleagueBuildsOnARollout)
	run("a site needs an upstream", siteNeedsAnUpstream)
	run("a certificate changes with its key", certificateChangesWithItsKey)
	run("a local apply changes a service and a command fails", localApplyFailsHalfway)
}

// shell runs a command of root on both hosts.
func (p canaryPair) shell(script string) {
	p.t.t.Helper()
	p.u.Shell(script)
	p.t.Shell(script)
}

// probes returns the same probe for both hosts.
func (p canaryPair) probes(script, want string) []probe {
	return []probe{p.u.probe(script, want), p.t.probe(script, want)}
}

// rollOut applies resources to both hosts, and asserts the exit code and parts of the output.
func (p canaryPair) rollOut(code int, resources string, parts ...string) string {
	p.t.t.Helper()
	p.t.resources(resources)
	return p.t.operator(code, applyAll, parts...)
}

// siteAt declares a site of nginx with one page, in /srv/NAME. more has further directives.
func siteAt(port int, name, page, more string) string {
	return fmt.Sprintf(`- {type: directory, path: /srv/%[2]s}
		- {type: file, path: /srv/%[2]s/index.html, content: %[3]s}
		- {type: file, path: /etc/nginx/conf.d/%[2]s.conf, content: 'server { listen %[1]d; root /srv/%[2]s; %[4]s }'}
		`, port, name, page, more)
}

// fetchFrom returns a command that prints a page, once the old workers of nginx have gone.
func fetchFrom(port int, pathAndFlags string) string {
	const wait = "while pgrep -f '^nginx: .*shutting down' >/dev/null; do sleep .1; done; "
	return fmt.Sprintf(wait+"curl -s localhost:%d/%s", port, pathAndFlags)
}

// serviceRunning declares a service with a script.
func serviceRunning(name, script string) string {
	return fmt.Sprintf(`- {type: file, path: /srv/%[1]s.sh, content: %[2]q}
		- {type: file, path: /etc/systemd/system/%[1]s.service, content: "[Service]\nExecStart=sh /srv/%[1]s.sh\n"}
		- {type: systemd_unit, name: %[1]s.service, state: started, restart_on: ["file:/srv/%[1]s.sh"]}
		`, name, script)
}

const runsForever = "exec sleep infinity"

func newSiteHasATypo(p canaryPair) {
	p.rollOut(0, siteAt(8001, "blog", "one", "")+reloadedNginx)
	out := p.rollOut(1, siteAt(8001, "blog", "two", "")+siteAt(8002, "wiki", "wiki", "tpyo on;")+reloadedNginx, "tpyo")
	p.u.Write("/srv/blog/comment", "nice")

	p.t.resources(siteAt(8001, "blog", "two", "") + siteAt(8002, "wiki", "wiki", "") + reloadedNginx)
	p.t.follow(out, advice{
		command: applyStep,
		keeps:   []probe{p.u.probe(fetchFrom(8001, "comment"), "nice")},
		repairs: append(p.probes(fetchFrom(8001, ""), "two"), p.probes(fetchFrom(8002, ""), "wiki")...),
	})
}

func newSiteGetsAnUpload(p canaryPair) {
	old := siteAt(8003, "news", "news", "") + reloadedNginx
	p.rollOut(0, old)
	out := p.rollOut(1, siteAt(8004, "photos", "photos", "")+old+failingCommand)
	p.u.Write("/srv/photos/cat.jpg", "cat")

	first, _ := p.t.follow(out, advice{
		command: undoStep,
		keeps:   append(p.probes(fetchFrom(8003, ""), "news"), p.u.probe("cat /srv/photos/cat.jpg", "cat")),
		repairs: []probe{p.u.probe("ls /srv/photos", "cat.jpg"), p.u.probe(fetchFrom(8004, "cat.jpg"), "")},
		says:    []string{"/etc/nginx/conf.d/photos.conf", "/srv/photos"},
	})
	p.t.saysNot(out+first, "force: true")
}

func siteIsDeletedWithItsPasswords(p canaryPair) {
	passwords := fileWith("/etc/nginx/staff.htpasswd", "ann:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=")
	staff := siteAt(8006, "staff", "staff", "auth_basic staff; auth_basic_user_file /etc/nginx/staff.htpasswd;")
	status := fetchFrom(8006, " -u ann:secret -o /dev/null -w '%{http_code}'")
	other := siteAt(8005, "public", "public", "") + reloadedNginx
	p.rollOut(0, passwords+staff+other)

	out := p.rollOut(1, other+failingCommand)
	p.print(status, "000", "200")

	p.t.follow(out, advice{
		command: undoStep,
		keeps:   append(p.probes(fetchFrom(8005, ""), "public"), p.t.probe(status, "200")),
		repairs: []probe{p.u.probe(status, "200")},
		says:    []string{"staff.htpasswd"},
	})
}

func serviceCrashesOnSecondHost(p canaryPair) {
	const migration = "- {type: command, id: 'command:migrate', run: 'echo migrated >>/srv/rows', creates: /srv/rows}\n"
	p.rollOut(0, serviceRunning("api", runsForever)+serviceRunning("mailer", runsForever))
	p.u.Shell("touch /srv/licence")
	out := p.rollOut(1, migration+serviceRunning("api", "test -e /srv/licence && "+runsForever)+
		serviceRunning("mailer", "true; "+runsForever), "api.service")
	p.shell("echo order >>/srv/rows")

	p.t.follow(out, advice{
		command: undoStep,
		keeps: append(p.probes("cat /srv/rows; systemctl is-active mailer", "migrated\norder\nactive"),
			p.u.probe("systemctl is-active api", "active")),
		repairs: []probe{p.t.probe("systemctl is-active api", "active")},
		says:    []string{"/srv/mailer.sh", "command:migrate"},
	})
}

func serviceLogsAndExits(p canaryPair) {
	const logs = "- {type: directory, path: /var/log/app}\n"
	p.rollOut(0, serviceRunning("app", runsForever))
	out := p.rollOut(1, logs+serviceRunning("app", "echo first >>/var/log/app/log; exit 1"), "and was undone")
	p.t.saysNot(out, "force: true")

	p.t.resources(logs + serviceRunning("app", "echo fixed >/var/log/app/state; "+runsForever))
	p.t.follow(out, advice{
		command: applyStep,
		keeps:   append(p.probes("systemctl is-active app", "active"), p.u.probe("cat /var/log/app/log", "first")),
		repairs: p.probes("cat /var/log/app/state", "fixed"),
	})
}

func workerIsRenamed(p canaryPair) {
	const running = "systemctl list-units --plain --no-legend --state=running 'sched*.service' | cut -d' ' -f1"
	p.rollOut(0, serviceRunning("sched", runsForever))
	out := p.rollOut(1, serviceRunning("scheduler", runsForever)+failingCommand)
	p.print(running, "scheduler.service", "sched.service")

	p.t.follow(out, advice{
		command: undoStep,
		keeps:   p.probes(running+" | wc -l", "1"),
		repairs: []probe{p.u.probe(running, "sched.service")},
		says:    []string{"scheduler.service"},
	})
}

func renamedUnitFailsTwice(p canaryPair) {
	p.rollOut(0, serviceRunning("till", runsForever))
	p.rollOut(1, serviceRunning("checkout", "exit 1"))
	out := p.rollOut(1, serviceRunning("checkout", "exit 1"))

	p.t.follow(out, advice{
		command: undoStep,
		keeps:   p.probes("systemctl is-active till", "active"),
		repairs: []probe{p.u.probe("ls /etc/systemd/system/checkout.service /srv/checkout.sh", "")},
	})
}

func packageFailsOnSecondHost(p canaryPair) {
	const postinst = `test "$(hostname)" = u || exit 1; mkdir -p /var/lib/indexer`
	indexer := realhost.Deb{Name: "indexer", Version: "1", Scripts: map[string]string{"postinst": postinst}}
	viewer := realhost.Deb{Name: "viewer", Version: "1"}
	p.u.Publish(viewer, indexer)
	p.t.Publish(viewer, indexer)
	site := siteAt(8007, "docs", "docs", "") + reloadedNginx
	p.rollOut(0, site)
	out := p.rollOut(1, site+"- {type: package, name: viewer}\n- {type: package, name: indexer}\n", "indexer")
	p.u.Write("/var/lib/indexer/index", "words")

	p.t.follow(out, advice{
		command: undoStep,
		keeps:   append(p.probes(fetchFrom(8007, ""), "docs"), p.u.probe("cat /var/lib/indexer/index", "words")),
		repairs: []probe{p.t.probe("dpkg --audit", "")},
		says:    []string{"viewer", "indexer"},
	})
}

func keyIsReplaced(p canaryPair) {
	p.t.Shell("for name in old new; do ssh-keygen -q -t ed25519 -N '' -C $name -f /root/$name; done")
	key := func(user, name string) string {
		public := p.t.Shell("cat /root/" + name + ".pub")
		return fmt.Sprintf("- {type: ssh_key, user: %s, name: laptop, key: %q}\n", user, public)
	}
	logsIn := func(login, name string) probe { return p.t.probe("ssh -i /root/"+name+" "+login+" echo in", "in") }
	p.u.Shell("useradd -m guest")
	p.rollOut(0, key("plain", "old"))
	out := p.rollOut(1, key("plain", "new")+key("guest", "new"), "guest")
	p.u.Write("/home/guest/.ssh/known_hosts", "known")

	p.t.follow(out, advice{
		command: undoStep,
		keeps:   []probe{logsIn("plain@t", "old"), p.u.probe("cat /home/guest/.ssh/known_hosts", "known")},
		repairs: []probe{logsIn("plain@u", "old"), p.t.probe("ssh -i /root/new guest@u echo in", "")},
		says:    []string{"/home/guest/.ssh/authorized_keys", "(SSH key old)"},
	})
}

func jobLacksItsUser(p canaryPair) {
	job := func(name, user, schedule string) string {
		const format = "- {type: cron_job, name: %s, user: %s, schedule: %q, command: /bin/true}\n"
		return fmt.Sprintf(format, name, user, schedule)
	}
	p.u.Shell("useradd reports")
	p.rollOut(0, job("backup", "root", "@daily"))
	out := p.rollOut(1, job("backup", "root", "@hourly")+job("report", "reports", "@weekly"), "reports")

	p.t.follow(out, advice{
		command: undoStep,
		keeps:   p.probes("systemctl is-active cron; grep -c 'root /bin/true' /etc/cron.d/backup", "active\n1"),
		repairs: []probe{p.u.probe("grep -o '^@[a-z]*' /etc/cron.d/backup; ls /etc/cron.d/report", "@daily")},
		says:    []string{"backup", "report"},
	})
}

func commandFailsOnSecondHost(p canaryPair) {
	const commands = `- {type: command, id: 'command:seed', run: 'echo seed >>/srv/table', creates: /srv/table}
		- {type: command, id: 'command:import', run: 'cat /srv/dump >>/srv/table && touch /srv/done', creates: /srv/done}`
	p.u.Write("/srv/dump", "dump\n")
	out := p.rollOut(1, commands, "command:import")
	p.shell("echo row >>/srv/table")
	p.t.Write("/srv/dump", "dump\n")

	p.t.follow(out, advice{
		command: applyStep,
		keeps:   append(p.probes("grep -c -e seed -e row /srv/table", "2"), p.u.probe("grep -c dump /srv/table", "1")),
		repairs: []probe{p.t.probe("grep -c dump /srv/table", "1")},
	})
}

func localApplyFailsHalfway(p canaryPair) {
	const apply = "gyrum apply --catalog /c --auto-confirm 2>&1"
	m := p.t
	m.resources(serviceRunning("queue", runsForever))
	m.Shell(apply)
	const spool = "- {type: directory, path: /srv/spool}\n"
	m.resources(spool + serviceRunning("queue", "true; "+runsForever) + failingCommand)
	failed := m.Try(apply)
	m.exits(1, failed)
	m.Write("/srv/spool/first", "job")

	m.follow(failed.Stdout, advice{
		command: "gyrum undo",
		keeps:   []probe{m.probe("systemctl is-active queue; cat /srv/spool/first", "active\njob")},
		repairs: []probe{m.probe("cat /srv/queue.sh", runsForever)},
		says:    []string{"command:unrelated", "/srv/spool"},
		meanwhile: func() []probe {
			return []probe{m.probe("systemctl show -P MainPID queue", m.property("queue", "MainPID"))}
		},
	})
}
