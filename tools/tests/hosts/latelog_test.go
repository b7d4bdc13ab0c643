package hosts

import "testing"

// journald looks up the invocation of a line when it stores it. On a busy host, the unit has ended
// by then, so the line has none.
func TestDoctorShowsALineThatJournaldHasStoredLate(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.unit("job.service", `[Service]
ExecStart=/bin/sh -c '/bin/echo it has begun; read go </run/job.fifo; echo the disk is full; exit 1'
`)
	m.resources(`- {type: file, path: /etc/t, mode: "0644", content: t}`)
	m.Shell("mkfifo /run/job.fifo; systemctl start job.service")
	m.await("journalctl -u job.service | grep 'it has begun'")

	journald := m.Shell("systemctl show -P MainPID systemd-journald")
	m.Shell("kill -STOP " + journald + "; echo >/run/job.fifo")
	m.awaitState("job.service", "failed")
	m.Shell("kill -CONT " + journald)
	m.await("journalctl -u job.service | grep 'Failed with result'")
	m.await("journalctl -u job.service | grep 'the disk is full'")

	m.exits(1, m.Run(command("doctor")...), "job.service has failed", "it has begun", "the disk is full")
}
