package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// needing returns the resources of a started service with these lines in its section Unit.
func needing(name, lines string) string {
	return serviceFile(name, "[Unit]\n"+lines+"\n[Service]\nExecStart=/bin/sleep infinity") +
		"- {type: systemd_unit, name: " + name + ".service, state: started, enabled: true}\n"
}

// A test host is a container itself, so it imitates a real one: it has a file in /dev that no
// rehearsal has, and runs units whose needs were lifted for their start.
func TestARehearsalLeavesOutWhatOnlyAContainerCannotRun(t *testing.T) {
	t.Parallel()
	host := bootWithBase(t, realhost.Base())
	const (
		noContainer = "ConditionVirtualization=!container"
		device      = `dev-virtio\x2dports-agent.device`
		port        = "BindsTo=" + device
		dongle      = "ConditionPathExists=/dev/dongle"
		after       = "- {type: command, id: \"command:after\", run: touch /etc/after, creates: /etc/after}\n"
	)
	host.resources(needing("metal", "") + needing("agent", ""))
	host.exits(0, host.Run(command("apply", "--auto-confirm")...))
	host.unit("agent.service.d/port.conf", "[Unit]\nRequires="+device+"\nAfter="+device+"\n")
	host.Shell(`touch /dev/dongle
		sed -i '2c ` + noContainer + `' /etc/systemd/system/metal.service
		systemctl daemon-reload
		systemctl is-active metal; systemctl is-active agent`)
	const running = `
		- {type: systemd_unit, name: metal.service, state: started, enabled: true}
		- {type: systemd_unit, name: agent.service, state: started}
`

	t.Run("running and new units", func(t *testing.T) {
		m := host.in(t)
		m.resources(running + needing("new", dongle) + after)
		r := m.Run(command("rehearse", "--quiet")...)
		m.exits(0, r, "converged",
			"systemd_unit:metal.service is not tested", noContainer,
			"systemd_unit:agent.service is not tested", device,
			"systemd_unit:new.service is not tested", dongle)
		if strings.Contains(r.Stdout, "agent.service: ") {
			t.Errorf("a unit is listed twice: %s", r)
		}

		applied := strings.Join(statuses(m.rehearse().Executed), "\n")
		for _, want := range []string{"file:/etc/systemd/system/new.service applied", "command:after applied"} {
			if !strings.Contains(applied, want) {
				t.Errorf("the rehearsal lacks %q:\n%s", want, applied)
			}
		}
	})

	t.Run("a rebuild", func(t *testing.T) {
		m := host.in(t)
		m.resources(needing("metal", noContainer) + after + needing("agent", port))
		m.exits(0, m.Run(onBase...), "rebuilt in part", noContainer, port)
	})

	for name, resources := range map[string]string{
		"the host is a container too":      needing("bad", noContainer),
		"the host lacks the device too":    needing("bad", port),
		"another condition is not met":     needing("bad", dongle+"\nConditionPathExists=/etc/missing"),
		"the unit cannot be enabled":       strings.Replace(needing("bad", dongle), "WantedBy", "#", 1),
		"a running unit gets a wrong need": needing("metal", "ConditionPathExists=/dev/missing"),
		"another unit fails": needing("new", dongle) +
			strings.Replace(needing("bad", ""), "/bin/sleep", "/missing", 1),
	} {
		t.Run(name, func(t *testing.T) {
			m := host.in(t)
			m.resources(resources)
			r := m.Run(command("rehearse")...)
			m.exits(1, r, "not converged")
			if strings.Contains(r.Stdout, "bad.service is not tested") {
				t.Errorf("the unit is excused: %s", r)
			}
		})
	}
}
