package hosts

import (
	"fmt"
	"testing"
)

func TestAServiceThatLacksAGroupOfItsUserIsAProblem(t *testing.T) {
	t.Parallel()
	m := bootForNewServices(t)
	const role = `
		- {type: user, name: app, system: true, groups: [%s]}
		- type: file
		  path: /etc/systemd/system/app.service
		  content: "[Service]\nUser=app\nExecStart=sleep infinity\n"
		- {type: systemd_unit, name: app.service, state: started}
	`
	const hasStaff = `grep ^Groups /proc/$(systemctl show -P MainPID app)/status | grep -w 50`
	expectNoItem := func() {
		t.Helper()
		settled := m.check()
		if len(settled.last().Items) != 0 {
			t.Errorf("the service has all its groups: %s", settled)
		}
	}

	m.resources(fmt.Sprintf(role, "adm"))
	m.converge()
	expectNoItem()

	m.resources(fmt.Sprintf(role, "adm, staff"))
	m.operator(2, "gyrum ssh apply --auto-confirm", "has 1 problem")
	m.Shell("! " + hasStaff)
	m.operator(2, "gyrum ssh check", "without the group staff", "systemctl restart app.service")

	m.Shell("systemctl restart app.service")
	m.Await(hasStaff)
	expectNoItem()
}
