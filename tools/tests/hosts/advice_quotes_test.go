package hosts

import (
	"regexp"
	"strings"
	"testing"
)

func TestTheAdvisedCommandShowsTheLogOfAnEscapedUnit(t *testing.T) {
	t.Parallel()
	m := boot(t)
	const unit = `'job@my\x2dsite.service'`
	m.unit("job@.service", "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo the tape is missing; exit 1'\n")
	m.Try("systemctl start " + unit)
	m.await("journalctl -u " + unit + " | grep -q 'Failed to start'")

	r := m.Run(command("doctor")...)
	advised := regexp.MustCompile(`journalctl -u \S*job@\S+`).FindString(r.Stdout)
	if advised == "" || !strings.Contains(m.Shell(advised), "Failed to start") {
		t.Errorf("%q does not show the log: %s", advised, r)
	}
}
