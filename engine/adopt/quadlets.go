package adopt

import (
	"os"
	"path/filepath"
	"slices"

	"gyrum.ai/engine/internal/quadlet"
)

// readGenerated implements quadlet.Read.
func (m *Machine) readGenerated(file string) []byte {
	text, _ := os.ReadFile(m.host.path(file)) // most units are not generated
	return text
}

// readQuadlet sets what Podman has made of a unit's quadlet. systemd reports only that the unit is
// generated. It is enabled if the generator has made the links of an [Install] section.
func (m *Machine) readQuadlet(u *unit) {
	service, _ := quadlet.Find(m.readGenerated, u.name)
	u.quadlets = append([]quadlet.Service{service}, service.Required(m.readGenerated)...)

	links, _ := filepath.Glob(m.host.path(quadlet.GeneratedDir + "/*.*/" + u.name))
	if len(links) > 0 {
		u.enabled = "enabled"
	}
}

// usesQuadlet reports whether a file defines a unit's container, or something that it needs.
func (u *unit) usesQuadlet(path string) bool {
	return slices.ContainsFunc(u.quadlets, func(s quadlet.Service) bool { return s.IsMadeFrom(path) })
}

// isMadeByQuadlet reports whether Podman has written a file for the network quadlet of a container.
func (m *Machine) isMadeByQuadlet(path string) bool {
	for _, u := range m.units {
		if slices.ContainsFunc(u.quadlets, func(s quadlet.Service) bool { return s.Place(m.readGenerated) == path }) {
			return true
		}
	}
	return false
}
