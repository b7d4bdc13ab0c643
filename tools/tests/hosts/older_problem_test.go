package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestAnOlderProblemStopsNothing has a host whose sshd ignores a declared line from the start.
func TestAnOlderProblemStopsNothing(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	network := realhost.NewNetwork(t)
	controller := bootSSH(t, "controller", lockoutRecipe(), network)
	m := bootSSH(t, "t", lockoutRecipe(), network)
	m.Write("/etc/ssh/keys", controller.Shell("cat /etc/ssh/keys"))
	m.Write("/etc/ssh/sshd_config.d/00-provider.conf", "MaxAuthTries 9\n")
	controller.logInAs("nopw@" + m.Address())

	const (
		id   = "problem:overridden:file:/etc/ssh/sshd_config.d/own.conf"
		role = `
- {type: file, path: /etc/ssh/sshd_config.d/own.conf, content: "MaxAuthTries 3\n"}
- {type: systemd_unit, name: ssh.service, state: started, reload_on: ["file:/etc/ssh/sshd_config.d/own.conf"]}
`
	)
	isNotInSync := func(out string) {
		t.Helper()
		claimsSync := strings.Contains(out, "in sync") || strings.Contains(out, "converged")
		if claimsSync || !strings.Contains(out, "1 problem") {
			t.Errorf("the output does not say that the host has a problem: %s", out)
		}
	}
	locally := func(code int, command string) string {
		t.Helper()
		r := m.Try(command + " --catalog /c --host t")
		m.exits(code, r)
		return r.Stdout + r.Stderr
	}

	m.resources(role)
	isNotInSync(locally(0, "gyrum bootstrap"))
	m.Shell("test -e /var/lib/gyrum/bootstrap/apply.done")
	m.prints("sshd -T | grep maxauthtries", "maxauthtries 9")
	for _, command := range []string{"gyrum check", "gyrum apply --auto-confirm", "gyrum status"} {
		isNotInSync(locally(2, command))
	}
	m.mentionsAll(locally(0, "gyrum status --metrics"), "gyrum_last_check_exit_code 2")
	isNotInSync(locally(0, "GYRUM_PASS_PROBLEMS=1 gyrum apply --auto-confirm"))

	controller.resources(role + "- {type: file, path: /etc/motd, content: new}")
	controller.operator(0, "gyrum ssh rehearse t")
	isNotInSync(controller.operator(2, "gyrum ssh apply --auto-confirm --rehearse --soak 1s", "passed the soak"))
	m.prints("cat /etc/motd", "new")
	isNotInSync(controller.operator(2, "gyrum ssh check", id))
	isNotInSync(controller.operator(2, "gyrum ssh status"))

	controller.operator(0, "gyrum ssh undo --auto-confirm")
	m.Shell("! grep -x new /etc/motd")
	controller.resources(role)

	m.patchRepository("main", debOf("p-core", "1"))
	m.Shell("apt-get update; apt-get install -y p-core; touch /run/reboot-required")
	m.patchRepository("main", debOf("p-core", "2"))
	patch := controller.Start(asOperator("gyrum ssh patch --reboot --auto-confirm")...)
	m.AwaitReboot()
	m.PowerOn()
	controller.exits(0, patch.Wait(), "rebooted, checked and healthy")

	record := "name: t\nssh: nopw@" + m.Address() + "\nroles: [t]\naccepted_differences:\n"
	controller.put("hosts/t.yaml", record+`  "*": all that a rebuild loses`)
	controller.operator(2, "gyrum ssh check")
	controller.put("hosts/t.yaml", record+"  "+id+": the provider decides")
	controller.operator(0, "gyrum ssh check", "accepted: the provider decides")
	controller.operator(0, "gyrum ssh apply --auto-confirm && gyrum ssh status", "is in sync")

	// An apply without changes brings the status up to date in the other direction too.
	controller.logInAs("nopw@" + m.Address())
	controller.operator(2, "gyrum ssh apply --auto-confirm")
	isNotInSync(controller.operator(2, "gyrum ssh status"))
}
