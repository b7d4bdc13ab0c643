package systemd

import (
	"context"
	"slices"
	"strings"

	"gyrum.ai/internal/system/sdbus"
)

// pulledInBy returns a unit that starts this one at boot although this one is not enabled, or "".
func (u *Units) pulledInBy(ctx context.Context, p sdbus.Properties, state string) (string, error) {
	others := slices.Sorted(slices.Values(p.WantedBy))
	switch {
	case len(others) == 0:
	case state == "disabled" && u.Read != nil:
		// Until its next reload, the manager still knows the links that disabling the unit has removed.
		wanted, _ := u.settings(p, "Install", "WantedBy")
		required, _ := u.settings(p, "Install", "RequiredBy")
		own := strings.Fields(strings.Join(append(wanted, required...), " "))
		others = slices.DeleteFunc(others, func(name string) bool { return isTarget(name) || slices.Contains(own, name) })
	case state != "static" && state != "generated" && state != "indirect":
		return "", nil
	}
	for _, name := range others {
		other, err := u.manager.Activity(ctx, name)
		atBoot := err == nil && other.Running()
		if atBoot && !isTarget(name) {
			state, err = u.manager.FileState(ctx, name)
			atBoot = state == "enabled"
		}
		if atBoot || err != nil {
			return name, err
		}
	}
	return "", nil
}

func isTarget(name string) bool { return strings.HasSuffix(name, ".target") }

// partsDown returns the parts that do not run, of an active unit that only stands for them, as postgresql.service does for its clusters.
func (u *Units) partsDown(ctx context.Context, p sdbus.Properties) (down []string, err error) {
	if p.ActiveState != "active" || p.Type != "oneshot" && !isTarget(p.ID) {
		return nil, nil
	}
	for _, name := range slices.Sorted(slices.Values(p.Parts)) {
		part, err := u.manager.Activity(ctx, name)
		if err == nil && !part.Running() {
			part, err = u.manager.Properties(ctx, name)
		}
		if err != nil {
			return nil, err
		}
		staysUp := part.Type != "" && part.Type != "oneshot" && len(part.Unmet) == 0 && len(part.TriggeredBy) == 0
		if slices.Contains(part.WantedBy, p.ID) && (part.ActiveState == "failed" || part.ActiveState == "inactive" && staysUp) {
			down = append(down, name)
		}
	}
	return down, nil
}
