package packaging

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// modeService does what /etc/mode/NAME says, and rereads that file. app also listens on port 8080.
const modeService = `use IO::Socket::INET;
my $server = $ARGV[0] eq "app" && IO::Socket::INET->new(LocalPort => 8080, Listen => 99, ReuseAddr => 1, Blocking => 0);
for (;;) {
	open my $file, "/etc/mode/$ARGV[0]"; my ($mode, $delay) = split ' ', <$file>;
	sleep $delay;
	exit 1 if $mode eq "crash"; exit 0 if $mode eq "exit"; $server = undef if $mode eq "deaf";
	$server->accept if $server;
	select undef, undef, undef, 0.1;
}`

// verdictSetup creates the services. app, worker, looper and whole are declared, whole consists of part, and neighbour is not declared.
const verdictSetup = `mkdir /etc/mode; cd /etc/systemd/system
for u in app worker looper part neighbour restless; do printf '[Service]\nExecStart=perl /opt/mode.pl %s\n' $u >$u.service; done
for u in looper restless; do printf 'Restart=always\nRestartSec=%s\n[Unit]\nStartLimitIntervalSec=0\n' $(test $u = looper && echo 0.2 || echo 1h) >>$u.service; done
printf '[Unit]\nPartOf=whole.service\nBefore=whole.service\n' >>part.service
printf '[Unit]\nWants=part.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\n' >whole.service
systemctl daemon-reload`

// nameServer answers each query on 127.0.0.1 with an empty reply.
const nameServer = `use IO::Socket::INET;
my $socket = IO::Socket::INET->new(LocalAddr => "127.0.0.1:53", Proto => "udp") or die $!;
while (defined $socket->recv(my $query, 512)) { substr($query, 2, 2) = "\x81\x80"; $socket->send($query) }`

// slowPackage installs a package whose configuration lasts until the next scenario begins.
const slowPackage = `mkdir -p /run/slow/DEBIAN; cd /run/slow/DEBIAN
printf 'Package: slow\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: slow\n' >control
printf '#!/bin/sh\ntouch /run/configuring; while test -e /run/step; do sleep .1; done\n' >postinst
chmod 755 . postinst; dpkg-deb -b /run/slow >/dev/null; systemd-run -q -u slow-dpkg dpkg -i /run/slow.deb`

// ownService returns a script that creates a service for one scenario, so that it has no history from another. Its name must begin with x-.
func ownService(name, settings string) string {
	return fmt.Sprintf("cat >/etc/systemd/system/%s.service <<'END'\n[Unit]\nStartLimitIntervalSec=0\n[Service]\n%s\nEND\nsystemctl daemon-reload\n", name, settings)
}

const verdictReset = `systemctl stop 'x-*'; : >/etc/resolv.conf
nft flush ruleset; rm -f /etc/mode/* /run/step; for u in app worker looper part neighbour restless; do printf ok >/etc/mode/$u; done
systemctl stop app worker looper whole neighbour restless; systemctl reset-failed; systemctl start app worker looper whole neighbour restless`

// scenario is a change of one service's mode.
type scenario struct {
	name, unit, mode string
	// unwell is a script that runs before the change, and then one that is part of it.
	unwell, then string
	// stopped is a unit that the change stops.
	stopped string
	// broken is a script that succeeds once the change has done its harm, and culprit a word of the report. Both are empty for a harmless change.
	broken, culprit string
	// late is set if only a soak can see the harm. A local apply does not wait, so the next check or doctor has to.
	late bool
	// restarted is a further unit that the catalog declares and the change restarts. Such a scenario has the long soak.
	restarted string
	// variantOf is set if other scenarios prove the same mechanism. The usual run has one of them.
	variantOf mechanism
	// inFull is set if the scenario is a variant of one that always runs.
	inFull bool
}

// mechanism is a part of the verdict that has several scenarios.
type mechanism string

const (
	seesLoops        mechanism = "a loop counts"
	seesClosedPorts  mechanism = "a failing probe counts"
	seesParts        mechanism = "a part of a declared unit counts"
	seesNeighbours   mechanism = "an undeclared unit counts"
	seesLateHarm     mechanism = "harm after the apply counts"
	excusesOldStates mechanism = "what was so before does not count"
	excusesRestarts  mechanism = "a harmless restart does not count"
)

func (s scenario) asVariantOf(m mechanism) scenario {
	s.variantOf = m
	return s
}

func (s scenario) onlyInFull() scenario {
	s.inFull = true
	return s
}

// sampleScenarios returns the scenarios of this run in the order of the table. The seed chooses among the variants of a mechanism.
func sampleScenarios(t *testing.T) []scenario {
	if seed.Full() {
		return scenarios
	}
	random := seed.Rand(t)
	chosen := map[mechanism]string{}
	for _, i := range random.Perm(len(scenarios)) {
		chosen[scenarios[i].variantOf] = scenarios[i].name
	}
	isLeftOut := func(s scenario) bool {
		isOtherVariant := s.variantOf != "" && s.name != chosen[s.variantOf]
		return s.inFull || isOtherVariant
	}
	return slices.DeleteFunc(slices.Clone(scenarios), isLeftOut)
}

func isDown(unit string) string { return "! systemctl -q is-active " + unit }

func until(script string) string { return "until " + script + "; do sleep .1; done" }

var scenarios = func() []scenario {
	// An apply that finds the service between two starts restarts it, and systemd then counts from zero.
	restarted := until("test $(systemctl show -P NRestarts looper) -ge 3")
	const deaf = "! perl -MIO::Socket::INET -e 'IO::Socket::INET->new(PeerAddr => \"127.0.0.1:8080\", Timeout => 1) or exit 1'"
	atOnce := func(name, unit, mode, broken string) scenario {
		return scenario{name: name, unit: unit, mode: mode, then: until(broken), broken: broken, culprit: unit + ".service"}
	}
	late := func(name, unit, mode, broken string) scenario {
		return scenario{name: name, unit: unit, mode: mode + " 4", broken: broken, culprit: unit + ".service", late: true, variantOf: seesLateHarm}
	}
	crash := func(unit string) string { return "printf crash >/etc/mode/" + unit + "; " + until(isDown(unit)) }
	hasRestarts := func(unit string, n int) string {
		return until(fmt.Sprintf("test $(systemctl show -P NRestarts %s) -ge %d", unit, n))
	}
	hasFailed := func(unit string) string { return "systemctl -q is-failed " + unit }
	// runningJob has had one run with an exit code, and its second one fails during the change.
	runningJob := func(unit, code string) string {
		const job = "Type=oneshot\nExecStart=sh -c 'test -e /run/%%n || { touch /run/%%n; exit %s; }; until test -e /run/step; do sleep .1; done; exit 1'"
		return ownService(unit, fmt.Sprintf(job, code)) + "systemctl start " + unit + " || true; systemctl start --no-block " + unit
	}
	// client fails during the change, as long as a condition holds. It has run for a while by then.
	client := func(unit, delay, condition string) string {
		const settings = "Restart=on-failure\nRestartSec=%s\nExecStart=sh -c 'until test -e /run/step && %s; do sleep .1; done; echo >>/run/%%n; exit 1'"
		return ownService(unit, fmt.Sprintf(settings, delay, condition)) + "touch /run/" + unit + ".service; systemctl start " + unit + "; sleep 1.1"
	}
	const withNameServer = "systemd-run -q -u x-dns perl /opt/dns.pl; echo nameserver 127.0.0.1 >/etc/resolv.conf; until grep -q ':0035 ' /proc/net/udp; do sleep .1; done"
	const keepsCrashing = "test $(journalctl -u x-turns -o cat | grep -c 'Failed with result') -ge 4"
	const connection = "ExecStart=sh -c 'exit 1'"
	return []scenario{
		atOnce("a service crashes", "worker", "crash", isDown("worker")),
		atOnce("a service exits 0", "worker", "exit", isDown("worker")).onlyInFull(),
		atOnce("a service loops", "looper", "crash", restarted).asVariantOf(seesLoops),
		atOnce("a service stops listening", "app", "deaf", deaf).asVariantOf(seesClosedPorts),
		atOnce("a part crashes", "part", "crash", isDown("part")).asVariantOf(seesParts),
		atOnce("a part exits 0", "part", "exit", isDown("part")).asVariantOf(seesParts),
		atOnce("a neighbour crashes", "neighbour", "crash", isDown("neighbour")).asVariantOf(seesNeighbours),
		atOnce("a neighbour loops", "restless", "crash", isDown("restless")).asVariantOf(seesNeighbours),
		{name: "the firewall", variantOf: seesClosedPorts, unit: "worker", mode: "fine", broken: deaf, culprit: "app.service",
			then: "nft 'add table t; add chain t in { type filter hook input priority 0; }; add rule t in tcp dport 8080 reject with tcp reset'"},
		{name: "the name server", unit: "worker", mode: "fine", unwell: withNameServer, then: "echo nameserver 127.0.0.2 >/etc/resolv.conf",
			broken: "grep -q 127.0.0.2 /etc/resolv.conf", culprit: "name server"},
		{name: "a job fails for the first time", variantOf: seesNeighbours, unit: "worker", mode: "fine", unwell: runningJob("x-good", "0"),
			then: until(hasFailed("x-good")), broken: hasFailed("x-good"), culprit: "x-good.service"},
		{name: "a recycling worker begins to crash", variantOf: seesLoops, unit: "worker", mode: "fine",
			then: until(keepsCrashing), broken: keepsCrashing, culprit: "x-turns.service",
			unwell: ownService("x-turns", "Restart=always\nRestartSec=0.3\nExecStart=sh -c 'test ! -e /run/step && sleep 2'") + "systemctl start x-turns; " + hasRestarts("x-turns", 1)},
		late("a service crashes late", "worker", "crash", isDown("worker")),
		late("a service exits 0 late", "worker", "exit", isDown("worker")),
		late("a neighbour crashes late", "neighbour", "crash", isDown("neighbour")),

		{name: "a neighbour had failed", variantOf: excusesOldStates, unit: "worker", mode: "fine", unwell: crash("neighbour")},
		{name: "a neighbour was looping", variantOf: excusesOldStates, unit: "worker", mode: "fine", unwell: crash("restless")},
		{name: "a part had failed", variantOf: excusesOldStates, unit: "worker", mode: "fine", unwell: crash("part")},
		{name: "a service had been restarted", variantOf: excusesOldStates, unit: "worker", mode: "fine",
			unwell: "systemctl kill looper; " + until("test $(systemctl show -P NRestarts looper) = 1")},
		{name: "a service is repaired", variantOf: excusesOldStates, unit: "worker", mode: "fine", unwell: crash("worker")},
		{name: "the name server stays", variantOf: excusesOldStates, unit: "worker", mode: "fine", unwell: withNameServer},
		{name: "a job fails as it always does", variantOf: excusesOldStates, unit: "worker", mode: "fine",
			unwell: runningJob("x-bad", "1"), then: until(hasFailed("x-bad"))},
		{name: "a client exits once", variantOf: excusesRestarts, unit: "worker", mode: "fine",
			unwell: client("x-once", "3", "! test -s /run/%n"), then: until("test -s /run/x-once.service")},
		{name: "a client needs several attempts", variantOf: excusesRestarts, unit: "worker", mode: "fine",
			unwell: client("x-retry", "0.1", "! sed 1,3d /run/%n | grep -q ^"), then: hasRestarts("x-retry", 4)},
		{name: "a recycling worker is restarted", variantOf: excusesRestarts, unit: "worker", mode: "fine", restarted: "x-recycler",
			unwell: ownService("x-recycler", "Restart=always\nRestartSec=1\nExecStart=sleep 5") + "systemctl start x-recycler; " + hasRestarts("x-recycler", 1)},
		{name: "another connection fails", variantOf: excusesOldStates, unit: "worker", mode: "fine",
			then:   "systemctl start x-connection@2; " + until(hasFailed("x-connection@2")),
			unwell: ownService("x-connection@", connection) + "systemctl start x-connection@1; " + until(hasFailed("x-connection@1"))},
		{name: "another dpkg is running", unit: "worker", mode: "fine", then: slowPackage + "\n" + until("test -e /run/configuring")},
		{name: "the plan stops a service", unit: "worker", mode: "fine", unwell: crash("neighbour"), stopped: "whole"},
	}
}()

func (s scenario) role() string {
	role := fmt.Sprintf("role: web\nversion: 1\ndescription: %s\nresources:\n  - {type: file, path: /etc/mode/%s, content: %s}\n", s.name, s.unit, s.mode)
	role += fmt.Sprintf("  - {type: command, id: 'command:step', creates: /run/step, run: %q}\n", "touch /run/step # "+s.name+"\n"+s.then)
	for _, unit := range []string{"app", "worker", "looper", "whole"} {
		state := map[bool]string{true: "stopped", false: "started"}[unit == s.stopped]
		role += fmt.Sprintf("  - {type: systemd_unit, name: %s.service, state: %s%s}\n", unit, state, map[string]string{"app": ", health: {tcp: 8080, timeout: 1s}"}[unit])
	}
	if s.restarted != "" {
		role += fmt.Sprintf("  - {type: systemd_unit, name: %s.service, state: started, restart_on: ['file:/etc/mode/%s']}\n", s.restarted, s.unit)
	}
	return role
}

// TestAllRoutesJudgeAlike makes each change by a local apply, over SSH and through the hub, on a host for each.
func TestAllRoutesJudgeAlike(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	l, network, recipe := &lifecycleLab{rolloutLab: &rolloutLab{t: t}}, realhost.NewNetwork(t), realhost.WithArchive()
	for _, name := range []string{"local", "remote", "member"} {
		h := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: name, Network: network, Binds: []realhost.Bind{{Outside: work, Inside: "/w"}}})
		h.Write("/opt/mode.pl", modeService)
		h.Write("/opt/dns.pl", nameServer)
		h.Shell("cp -r /w/cache /var/cache/gyrum; dpkg -i " + file(newer) + " >/dev/null; apt-get -qq install nftables >/dev/null; " + verdictSetup)
		l.hosts = append(l.hosts, h)
	}
	l.hub = l.hosts[0]
	l.startHub("")
	l.hosts[1].Write("/root/.ssh/authorized_keys", l.hub.Shell("cat ~/.ssh/id_ed25519.pub"))
	l.hosts[1].Shell("mkdir -p /etc/ssh; touch /etc/ssh/ssh_host_rsa_key; DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends openssh-server; systemctl start ssh")
	l.hub.Write("/root/.ssh/config", "StrictHostKeyChecking accept-new\nLogLevel ERROR\nKexAlgorithms curve25519-sha256\n")
	l.hub.Write("/srv/catalog/catalog.yaml", "undo_on: lockout\n") // the harm must stay
	for _, h := range l.hosts {
		l.hub.Write("/srv/catalog/hosts/"+h.Name()+".yaml", "name: "+h.Name()+"\nssh: root@"+h.Address()+"\nroles: [web]\n")
	}
	l.hub.Write("/srv/catalog/host-roles/web.yaml", "role: web\nversion: 1\nresources: []\n")
	l.run(0, "gyrum fleet publish")
	l.hosts[2].Shell(l.hub.Shell(operatorEnv + "gyrum fleet invite member"))
	l.await("1 in sync")

	for _, s := range sampleScenarios(t) {
		t.Run(s.name, func(t *testing.T) {
			hub := l.hub.In(t)
			for _, h := range l.hosts {
				h.In(t).Shell(verdictReset + "\n" + s.unwell)
			}
			hub.Write("/srv/catalog/host-roles/web.yaml", s.role())
			soak := " --soak 1s"
			if s.late || s.restarted != "" {
				soak = " --soak 6s"
			}
			local := "gyrum apply --auto-confirm"
			if s.late {
				local += "; " + until(s.broken) + "; gyrum check && gyrum doctor"
			}
			var routes []*realhost.Process
			// The scenarios share some of their changes, which the hub would refuse after a failure.
			hubRoute := "gyrum fleet publish && gyrum fleet approve member --yes --wait --retry-failed" + soak
			for _, script := range []string{local, "gyrum ssh apply remote --auto-confirm" + soak, hubRoute} {
				routes = append(routes, hub.Start("timeout", "300", "sh", "-c", operatorEnv+script))
			}
			for i, route := range routes {
				r, h := route.Wait(), l.hosts[i].In(t)
				if (r.Code != 0) != (s.broken != "") || !strings.Contains(r.Stdout+r.Stderr, s.culprit) {
					t.Errorf("%s: %s", h.Name(), r)
				}
				h.Shell("test -e /run/step")
				if s.broken != "" {
					h.Shell(s.broken)
				}
			}
		})
	}
}
