package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// loopGate holds the service $1 in the phase $2 while /run/$1.hold names that phase, unless systemd
// counts no restarts. So the first attempt passes, and so does one whose count an apply has reset.
const loopGate = `
while test "$(cat /run/$1.hold)" = $2 && test $(systemctl show -P NRestarts loop@$1) != 0; do
	echo $2 >/run/$1.held
	sleep 0.2
done`

// loopService fails with any word but "good", unless it is lucky.
const loopService = `
read word </srv/conf
sh /run/gate $1 start
test $word = good -o -e /run/$1.lucky || exit 1
echo $word >>/run/$1.served
systemd-notify --ready
exec sleep infinity`

const loopUnit = `[Unit]
StartLimitIntervalSec=0
[Service]
Type=notify
NotifyAccess=all
ExecStartPre=sh /run/gate %i start-pre
ExecStart=sh /run/service %i
ExecStopPost=sh /run/gate %i stop-post
TimeoutSec=infinity
Restart=on-failure
`

func TestOneApplyRepairsARestartLoop(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	hold := func(name, phase string) {
		m.Shell("echo " + phase + " >/run/next; mv /run/next /run/" + name + ".hold")
	}
	awaitHeld := func(name, phase string) { m.await("grep -x " + phase + " /run/" + name + ".held") }

	m.Write("/run/gate", loopGate)
	m.Write("/run/service", loopService)
	m.Write("/srv/conf", "bad\n")
	m.unit("loop@old.service", loopUnit)
	m.unit("loop@new.service", loopUnit)
	for _, name := range []string{"old", "new"} {
		hold(name, "start-pre")
		m.Shell("systemctl start --no-block loop@" + name)
		awaitHeld(name, "start-pre")
	}

	// The command lets systemd start loop@new with the corrected file before gyrum comes to it.
	m.Write("/run/release", "echo >/run/new.hold; until systemctl is-active loop@new; do sleep 0.1; done")
	m.resources(`
		- {type: file, path: /srv/conf, content: "good\n"}
		- {type: command, id: "command:release", run: sh /run/release, creates: /run/new.served}
		- {type: systemd_unit, name: loop@old.service, state: started, restart_on: ["file:/srv/conf"]}
		- {type: systemd_unit, name: loop@new.service, state: started, restart_on: ["file:/srv/conf"]}
	`)
	planHash := func() string {
		_, rest, _ := strings.Cut(m.operator(2, "gyrum ssh check", "\nplan "), "\nplan ")
		hash, _, _ := strings.Cut(rest, "\n")
		return hash
	}

	hashes := map[string]string{}
	for _, phase := range []string{"start-pre", "start", "stop-post"} {
		hold("old", phase)
		awaitHeld("old", phase)
		hashes[phase] = planHash()
	}

	m.unit("loop@old.service", loopUnit+"RestartSec=1h\n")
	hold("old", "start")
	m.await("test $(systemctl show -P SubState loop@old) = auto-restart")
	confirmed := planHash()
	for phase, hash := range hashes {
		if hash != confirmed {
			t.Errorf("the plan is %s in the phase %s, and %s in the pause", hash, phase, confirmed)
		}
	}

	// The apply finds loop@old in an attempt that has read the old file, and that will succeed.
	m.unit("loop@old.service", loopUnit)
	awaitHeld("old", "start")
	m.Shell("touch /run/old.lucky")
	m.operator(0, "gyrum ssh apply --confirm-plan "+confirmed, "1 host converged")

	m.prints("cat /run/old.served", "bad\ngood")
	m.prints("cat /run/new.served", "good")
	for _, unit := range []string{"loop@old", "loop@new"} {
		m.prints("systemctl show -P SubState "+unit, "running")
		m.prints("systemctl show -P NRestarts "+unit, "0")
	}
}
