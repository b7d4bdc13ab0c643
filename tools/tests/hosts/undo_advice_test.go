package hosts

import (
	"fmt"
	"strings"
	"testing"
)

// These cases of TestTheAdviceAfterMixedFailures have several rollouts before an undo.

func secondAttemptFailsToo(p canaryPair) {
	const migration = "- {type: command, id: 'command:upgrade', run: 'touch /srv/upgraded', creates: /srv/upgraded}\n"
	service := func(mode string) string {
		return fileWith("/etc/shop.env", "MODE="+mode) + `- type: file
		  path: /etc/systemd/system/shop.service
		  content: "[Service]\nEnvironmentFile=/etc/shop.env\nExecStart=sh -c 'test $$MODE = good && exec sleep 1d'\n"
		- {type: systemd_unit, name: shop.service, state: started}
		`
	}
	p.rollOut(0, service("good"))
	p.rollOut(1, migration+service("wrong"))
	out := p.rollOut(1, migration+service("worse"))

	const works = "systemctl is-active shop; cat /etc/shop.env"
	first, _ := p.t.follow(out, advice{
		command: undoStep,
		keeps:   []probe{p.t.probe(works, "active\nMODE=good")},
		repairs: []probe{p.u.probe(works, "active\nMODE=good")},
		says:    []string{"Revert the commit"},
	})
	p.t.saysNot(first, "not recovered", "To reverse")

	p.t.operator(3, undoAll, "known failure", "--allow-rollback")
	p.u.prints(works, "active\nMODE=good")
	p.t.resources(service("wrong"))
	p.t.operator(2, checkAll, "repeats a change that was undone")
}

func secondAttemptChangesAnotherFile(p canaryPair) {
	migration := func(name string) string {
		return fmt.Sprintf("- {type: command, id: 'command:%s', run: 'touch /srv/%[1]s', creates: /srv/%[1]s}\n", name)
	}
	service := func(mode, local string) string {
		return fileWith("/etc/till.env", "MODE="+mode) + fileWith("/etc/till.local", local) + `- type: file
		  path: /etc/systemd/system/till.service
		  content: "[Service]\nEnvironmentFile=/etc/till.env\nEnvironmentFile=/etc/till.local\n\
		    ExecStart=sh -c 'test $$MODE = good && exec sleep 1d'\n"
		- {type: systemd_unit, name: till.service, state: started}
		`
	}
	p.rollOut(0, service("good", "LOG=info"))
	p.rollOut(1, migration("first")+service("wrong", "LOG=info"))
	out := p.rollOut(1, migration("first")+service("wrong", "LOG=debug"))

	const works = "systemctl is-active till"
	p.t.follow(out, advice{command: undoStep, repairs: []probe{p.u.probe(works, "active")}})

	// The undo of a repair in another file would return to the failure.
	p.rollOut(1, migration("second")+service("wrong", "LOG=info"))
	p.t.saysNot(p.rollOut(0, migration("second")+service("wrong", "MODE=good")), "To undo")
	p.t.operator(3, undoAll, "known failure")
	p.u.prints(works, "active")
}

func hostIsDownDuringARollout(p canaryPair) {
	const revision = ".gyrum-revision" // it stands for the commit of a checkout
	defer screens{managed: p.t}.discard(revision)
	p.t.put(revision, "1111111")
	p.rollOut(0, fileWith("/etc/greeting", "old"))

	p.u.Shell("systemctl stop ssh")
	p.t.put(revision, "2222222")
	p.t.resources(fileWith("/etc/greeting", "new"))
	out := p.t.operator(1, applyAll+" --undo-on lockout", "u was left out")
	p.u.Shell("systemctl start ssh")
	p.t.operator(0, "gyrum ssh status u", "used commit 1111111, but your checkout has 2222222")
	p.t.saysNot(p.t.operator(0, "gyrum ssh status t"), "your checkout")

	out, _ = p.t.follow(out, advice{
		command: applyStep + " --undo-on lockout",
		repairs: []probe{p.u.probe("cat /etc/greeting", "new")},
	})
	p.t.follow(out, advice{command: undoStep, repairs: p.probes("cat /etc/greeting", "old")})
}

func colleagueBuildsOnARollout(p canaryPair) {
	p.t.Shell("for name in ann bob; do ssh-keygen -q -t ed25519 -N '' -C $name -f /root/$name; done")
	key := func(name string) string {
		public := p.t.Shell("cat /root/" + name + ".pub")
		return fmt.Sprintf("- {type: ssh_key, user: plain, name: %s, key: %q}\n", name, public)
	}
	snippet := fileWith("/etc/nginx/snippets/p.conf", "autoindex on;")
	site := siteAt(8008, "bob", "bob", "include snippets/p.conf;")
	ofKey := p.t.printedCommand(p.rollOut(0, key("ann")), undoStep)
	ofSnippet := p.rollOut(0, key("ann")+snippet+fileWith("/etc/note", "ann")+reloadedNginx)
	p.rollOut(0, key("ann")+key("bob")+snippet+fileWith("/etc/note", "ann")+site+reloadedNginx)
	works := append(p.probes("nginx -tq && curl -s localhost:8008", "bob"),
		p.t.probe("ssh -i /root/bob plain@u echo in", "in"))

	out := p.t.operator(3, ofKey+" --auto-confirm", "ssh_key:plain#bob, by nopw", "revert only your commit")
	if !strings.Contains(out, ofKey+" --allow-rollback") {
		p.t.t.Errorf("the refusal lacks the command that overrules it:\n%s", out)
	}

	out = p.t.runConfirmed(1, p.t.printedCommand(ofSnippet, undoStep))
	p.t.saysNot(out, "To complete the undo")
	p.t.mentionsAll(out, "nginx would not start", "--allow-rollback")
	p.u.prints("ls /etc/note 2>/dev/null || echo gone", "gone")

	p.t.resources(key("ann") + key("bob") + snippet + site + reloadedNginx)
	p.t.follow(out, advice{command: applyStep, keeps: works, repairs: []probe{p.t.probe("cat /etc/note", "")}})
}

func siteNeedsAnUpstream(p canaryPair) {
	upstream := fileWith("/etc/nginx/conf.d/pool.conf", "upstream pool { server 127.0.0.1:9; }")
	site := siteAt(8008, "bob", "bob", "location /api { proxy_pass http://pool; }")
	undo := p.t.printedCommand(p.rollOut(0, upstream+reloadedNginx), undoStep)
	p.rollOut(0, upstream+site+reloadedNginx)

	p.t.mentionsAll(p.t.runConfirmed(1, undo), `host not found in upstream "pool"`, "--allow-rollback")
	p.shell("nginx -tq")

	// The same change may delete the upstream together with its last use.
	p.rollOut(0, fileWith("/etc/nginx/conf.d/pool.conf", "")+siteAt(8008, "bob", "bob", "")+reloadedNginx)
	p.shell("nginx -tq")
}

func certificateChangesWithItsKey(p canaryPair) {
	rollOut := func(version string) string {
		certificate, key := pair(p.t.t.(*testing.T), 90, version+".example.org")
		p.t.Write("/root/tls.key", key)
		p.u.Write("/root/tls.key", key)
		p.shell("chmod 600 /root/tls.key")
		return p.rollOut(0, fileWith("/etc/banner", version)+fileWith("/etc/nginx/tls.crt", certificate)+
			`- {type: file, path: /etc/nginx/tls.key, mode: "0600", content: {secret_ref: "file:/root/tls.key"}}
			`+siteAt(8009, "tls", "tls", "listen 8443 ssl; ssl_certificate tls.crt; ssl_certificate_key tls.key;")+
			reloadedNginx)
	}
	rollOut("old")

	p.t.follow(rollOut("new"), advice{
		command: undoStep,
		keeps:   p.probes("nginx -tq && curl -sk https://localhost:8443", "tls"),
		repairs: p.probes("cat /etc/banner; curl -skv https://localhost:8443 2>&1 | grep -om1 'old.example.org'",
			"old\nold.example.org"),
		says: []string{"has restored the earlier secret in /etc/nginx/tls.key"},
	})
}
