package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestStatusListsWhatAPartialApplyLeavesDue(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := boot(t)
	m.unit("load.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=cp /srv/f /run/loaded\n")
	const declared = `- {type: file, path: /srv/f, content: "%d\n"}
- {type: systemd_unit, name: load.service, state: started, restart_on: ["file:/srv/f"]}
- {type: command, id: "command:copy", run: cp /srv/f /run/copied, run_on: ["file:/srv/f"]}
`
	m.resources(fmt.Sprintf(declared, 0))
	m.converge()
	for i, flags := range []string{"--only file", "--skip systemd_unit --skip command"} {
		m.resources(fmt.Sprintf(declared, i+1))
		expectReport(t, "apply "+flags, m.apply(strings.Fields(flags)...), 2, "load.service has not loaded")
		m.printsWords("cat /srv/f /run/loaded /run/copied", fmt.Sprint(i+1, i, i))
		if r := m.Run(command("status")...); r.Code != 2 || !strings.Contains(r.Stdout, "load.service") || !strings.Contains(r.Stdout, "copy") {
			t.Errorf("after apply %s: %s", flags, r)
		}
		m.mustApply("--only", "systemd_unit", "--only", "command")
		if r := m.Run(command("status")...); r.Code != 0 {
			t.Errorf("after the rest was applied: %s", r)
		}
	}
}
