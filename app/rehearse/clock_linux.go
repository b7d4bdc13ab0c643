package rehearse

import (
	"golang.org/x/sys/unix"

	"gyrum.ai/internal/format/unitfile"
)

// chronyDropIn adds -x to chronyd's options, with which it only measures the offset. ExecStart differs between releases, so it stays.
const chronyDropIn = `[Unit]
ConditionCapability=
[Service]
ExecStartPre=+/bin/rm -f /run/gyrum-rehearsal-chrony
ExecStartPre=+/bin/sh -c 'echo "DAEMON_OPTS=$$DAEMON_OPTS -x" >/run/gyrum-rehearsal-chrony'
EnvironmentFile=-/run/gyrum-rehearsal-chrony
`

func maySetClock() bool {
	has, err := unix.PrctlRetInt(unix.PR_CAPBSET_READ, unix.CAP_SYS_TIME, 0, 0, 0)
	return err == nil && has == 1
}

// spareClock lets chrony start in a copy, which cannot set the clock. If the machine cannot either, chrony must fail as it would there.
func spareClock(root string, machineMay bool) error {
	if !machineMay {
		return nil
	}
	return write(root, "usr/lib/systemd/system/chrony.service.d/"+unitfile.RehearsalDropIn, chronyDropIn, 0o644)
}
