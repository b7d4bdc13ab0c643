package hosts

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// makeBusy starts timers whose jobs always fail or always succeed, and workers that exit regularly. It returns the workers that the catalog
// may declare, once every unit has a history.
func (m *managed) makeBusy(random *rand.Rand) (workers []string) {
	between := func(low, high float64) string { return fmt.Sprintf("%.1f", low+random.Float64()*(high-low)) }
	const unlimited = "[Unit]\nStartLimitIntervalSec=0\n[Service]\n"
	jobs := []struct{ name, kind, exit string }{{"failing", "oneshot", "1"}, {"failing-simple", "simple", "3"}, {"passing", "oneshot", "0"}}
	for _, job := range jobs {
		m.unit(job.name+".service", unlimited+"Type="+job.kind+"\nExecStart=sh -c 'sleep "+between(1, 3)+"; exit "+job.exit+"'\n")
		m.unit(job.name+".timer", "[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\nOnUnitInactiveSec="+between(0.2, 1.5)+"\n")
		m.Shell("systemctl start " + job.name + ".timer")
	}
	services := []struct{ name, settings string }{
		{"quick", "ExecStart=sleep " + between(5, 7)},
		{"pausing", "ExecStart=sleep " + between(5, 7) + "\nRestartSec=" + between(1, 2)},
		{"limited", "ExecStart=sleep infinity\nRuntimeMaxSec=" + between(5, 7)},
		{"polling", "ExecStart=true\nRestartSec=" + between(1.5, 3)},
		{"leaking", "ExecStart=sh -c 'sleep " + between(2, 3) + "; exit 12'"},
	}
	for _, s := range services {
		m.unit(s.name+".service", unlimited+"Restart=always\n"+s.settings+"\n")
		m.Shell("systemctl start " + s.name)
	}
	for _, s := range services {
		m.await("test $(systemctl show -P NRestarts " + s.name + ") -ge 2")
	}
	return []string{"quick", "pausing", "limited"}
}

// TestDeclaredWorkersMayRecycle restarts workers whose usual exit comes while the apply still watches or probes them.
func TestDeclaredWorkersMayRecycle(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	const worker = "[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=always\n"
	m.Write("/run/serve.pl", `use IO::Socket::INET; my $s = IO::Socket::INET->new(LocalPort => 8001, Listen => 99, ReuseAddr => 1); select undef, undef, undef, 1.4`)
	m.unit("brief.service", worker+"ExecStart=sh -c 'sleep 1.2; read word </srv/conf; test $$word != bad'\n")
	m.unit("probed.service", worker+"RestartSec=1\nExecStart=perl /run/serve.pl\n")
	m.Shell("echo first >/srv/conf; systemctl start brief probed")
	m.await("test $(systemctl show -P NRestarts probed) -ge 2")
	declare := func(content, beforeRestarts string) {
		m.resources("- {type: file, path: /srv/conf, content: " + content + "}\n" + beforeRestarts +
			"- {type: systemd_unit, name: brief.service, state: started, restart_on: ['file:/srv/conf']}\n" +
			"- {type: systemd_unit, name: probed.service, state: started, restart_on: ['file:/srv/conf'], health: {tcp: 8001}}")
	}
	for _, content := range []string{"one", "two"} {
		declare(content, "")
		m.operator(0, applyAll, "1 host converged")
	}

	// The failures between the write and the restart come from this apply, so they are no habit.
	m.Write("/run/await.sh", "until test $(journalctl -u brief | grep -c 'Failed with') -ge 3; do sleep 0.2; done")
	declare("bad", "- {type: command, id: 'command:slow', run: 'sh /run/await.sh; touch /run/ok', creates: /run/ok}\n")
	m.operator(1, applyAll+" --undo-on lockout", "brief.service")
}

// TestAWorkerMayStopSlowly checks and restarts a worker that spends much of its time between the end of one run and the next start.
func TestAWorkerMayStopSlowly(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	m.unit("slow.service", "[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=always\nRuntimeMaxSec=1.8\nExecStart=sleep infinity\nExecStopPost=sleep 2\n")
	m.Shell("systemctl start slow")
	m.await("test $(systemctl show -P NRestarts slow) -ge 2")
	m.resources("- {type: systemd_unit, name: slow.service, state: started}")
	m.operator(0, "gyrum ssh check", "in sync")
	m.await("test $(systemctl show -P SubState slow) = stop-post")
	m.operator(0, "gyrum ssh check", "in sync")
	m.resources("- {type: file, path: /srv/conf, content: one}\n" +
		"- {type: systemd_unit, name: slow.service, state: started, restart_on: ['file:/srv/conf']}")
	m.operator(0, applyAll, "1 host converged")
}

func TestHarmlessChangesConverge(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	random := seed.Rand(t)
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	workers := m.makeBusy(random)
	rounds := 4
	if seed.Full() {
		rounds = 40
	}
	versions := make([]int, len(workers))
	for round := range rounds {
		extras := []string{
			fmt.Sprintf("- {type: file, path: /srv/note, content: v%d}", round),
			fmt.Sprintf("- {type: directory, path: /srv/d%d}", round),
			fmt.Sprintf("- {type: user, name: guest%d}", round),
			fmt.Sprintf("- {type: command, id: 'command:slow', run: 'sleep 2; touch /run/slow%d', creates: /run/slow%[1]d}", round),
			fmt.Sprintf("- {type: command, id: 'command:reload', run: 'systemctl daemon-reload; touch /run/r%d', creates: /run/r%[1]d}", round),
		}
		resources := []string{extras[random.IntN(len(extras))]}
		for i, name := range workers {
			versions[i] += random.IntN(2)
			resources = append(resources,
				fmt.Sprintf("- {type: file, path: /srv/%s.conf, content: v%d}", name, versions[i]),
				fmt.Sprintf("- {type: systemd_unit, name: %s.service, state: started, restart_on: ['file:/srv/%[1]s.conf']}", name))
		}
		m.resources(strings.Join(resources, "\n"))
		m.operator(0, fmt.Sprintf("gyrum ssh apply --auto-confirm --soak %ds", 1+random.IntN(6)), "1 host converged")
		for i, name := range workers {
			m.prints("cat /srv/"+name+".conf", fmt.Sprint("v", versions[i]))
		}
	}
}
