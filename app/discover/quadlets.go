package discover

import (
	"os"
	"path/filepath"
	"slices"

	"gyrum.ai/internal/format/unitfile"
)

// readGenerated implements unitfile.ReadFile.
func (m *Machine) readGenerated(file string) []byte {
	text, _ := os.ReadFile(m.host.path(file)) // most units are not generated
	return text
}

// readQuadlet sets what Podman has made of a unit's quadlet. systemd reports only that the unit is
// generated. It is enabled if the generator has made the links of an [Install] section.
func (m *Machine) readQuadlet(u *unit) {
	service, _ := unitfile.FindQuadlet(m.readGenerated, u.name)
	u.quadlets = []unitfile.QuadletService{service}
	for _, required := range service.Required(m.readGenerated) {
		if !unitfile.RunsContainers(required.Source) {
			u.quadlets = append(u.quadlets, required)
		}
	}

	links, _ := filepath.Glob(m.host.path(unitfile.GeneratedDir + "/*.*/" + u.name))
	if len(links) > 0 {
		u.enabled = "enabled"
	}
}

// usesQuadlet reports whether a file defines a unit's container, or something that it needs.
func (u *unit) usesQuadlet(path string) bool {
	return slices.ContainsFunc(u.quadlets, func(s unitfile.QuadletService) bool { return s.IsMadeFrom(path) })
}

// isOnlyUser reports whether a unit uses a quadlet that no other one does. A shared one stays in
// Podman's role, because the roles of two containers cannot require each other.
func (m *Machine) isOnlyUser(u *unit, path string) bool {
	if !u.usesQuadlet(path) {
		return false
	}
	for _, other := range m.units {
		if other != u && other.usesQuadlet(path) {
			return false
		}
	}
	return true
}

// isMadeByQuadlet reports whether Podman has written a file for the network quadlet of a container.
func (m *Machine) isMadeByQuadlet(path string) bool {
	for _, u := range m.units {
		if slices.ContainsFunc(u.quadlets, func(s unitfile.QuadletService) bool { return s.Place(m.readGenerated) == path }) {
			return true
		}
	}
	return false
}
