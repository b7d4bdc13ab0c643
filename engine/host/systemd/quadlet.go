package systemd

import (
	"context"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/internal/systemdpath"
)

// quadletState returns the enable state of a quadlet's service. The manager only calls it generated; the generator creates the links that
// the quadlet's [Install] section asks for.
func (u *Units) quadletState(name string) (string, error) {
	links, err := u.Glob("/run/systemd/generator/*.*/" + strings.ReplaceAll(name, `\`, `\\`))
	if len(links) == 0 {
		return "disabled", err
	}
	return "enabled", nil
}

// quadletsOf returns the quadlets that are named after a service.
func (u *Units) quadletsOf(name string) []string {
	var all []string
	for _, dir := range systemdpath.QuadletDirs() {
		for _, pattern := range []string{"/*", "/*/*"} {
			found, _ := u.Glob(dir + pattern) // the pattern is valid
			all = append(all, found...)
		}
	}
	return slices.DeleteFunc(all, func(file string) bool { return !systemdpath.Defines(file, name) })
}

// awaitsGenerator reports whether a unit that the manager does not find has a quadlet that is newer than the last daemon-reload.
func (u *Units) awaitsGenerator(ctx context.Context, q host.UnitQuery) bool {
	return slices.ContainsFunc(u.quadletsOf(q.Name), func(file string) bool {
		fact, err := q.Inspect(file)
		loads, unknown := u.loadTimes(ctx)
		return err == nil && unknown == nil && fact.CTime >= loads.Last
	})
}

// switchQuadlet fails unless the quadlet itself gives its service the state that verb, enable or disable, asks for.
func (u *Units) switchQuadlet(p Properties, verb string) error {
	state, err := u.quadletState(p.ID)
	switch {
	case err != nil || state == verb+"d":
		return err
	case verb == "enable":
		return fault.New(fault.Failed, "%s is generated from %s: to enable it, add an [Install] section with WantedBy=multi-user.target there", p.ID, p.Source)
	}
	return fault.New(fault.Failed, "%s is generated from %s: to disable it, remove the [Install] section there", p.ID, p.Source)
}
