package changetest

import (
	"fmt"
	"regexp"
)

// portOption in the file of a unit makes it listen while it runs.
var portOption = regexp.MustCompile(`--port=\d+`)

// Ports returns the port of each unit that listens.
func (m *Machine) Ports() map[string]string {
	ports := map[string]string{}
	for unit := range m.Units.State() {
		text, _ := m.Units.RunsFrom(unit, "/etc/systemd/system/"+unit)
		if port := portOption.FindString(text); port != "" {
			ports[unit] = port
		}
	}
	return ports
}

// Listeners returns those ports by their sockets.
func (p *process) Listeners() map[string]string {
	listeners := map[string]string{}
	for unit, port := range p.machine.Ports() {
		listeners[p.socketOf(unit)] = port
	}
	return listeners
}

// SocketsOf returns nil unless a unit runs.
func (p *process) SocketsOf(unit string) map[string]bool {
	if !p.machine.Runs(unit) {
		return nil
	}
	return map[string]bool{p.socketOf(unit): true}
}

func (p *process) socketOf(unit string) string { return fmt.Sprint(unit, p.machine.Units.Starts(unit)) }
