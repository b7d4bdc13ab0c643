package readers

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"gyrum.ai/engine/internal/effect/apparmor"
	"gyrum.ai/engine/internal/effect/unitlog"
	"gyrum.ai/internal/services"
	"gyrum.ai/internal/tool"
)

// This file finds the declared files that AppArmor has kept from a service at a start or a reload.
// Checks look for them too, because the load may come after the apply.

// denials returns the complaints about the latest loads of the confined services.
func (s *Survey) denials(ctx context.Context) (all []complaint, err error) {
	if s.confinement == nil || s.journal == nil {
		return nil, nil
	}

	confined := s.confinement.ConfinedServices()
	for _, unit := range slices.Sorted(maps.Keys(confined)) {
		denied, err := s.deniedAtLoad(ctx, unit, confined[unit])
		if err != nil {
			return all, err
		}
		for _, d := range denied {
			file := s.declaredAs(path.Clean(d.Path))
			if file != "" {
				all = append(all, s.complaintOfDenial(ctx, unit, file, d))
			}
		}
	}
	return all, nil
}

// deniedAtLoad returns what a unit could not read when it last started or reloaded. The journal may
// lack the kernel's record, because of auditd or a rate limit. So an objection of the service counts
// too, if its profile forbids the file that it names.
func (s *Survey) deniedAtLoad(ctx context.Context, unit string, profiles []string) (all []apparmor.Denial, err error) {
	began, logged, err := unitlog.OfLoad(ctx, s.journal, unit, time.Now())
	if err != nil || began.IsZero() {
		return nil, err
	}
	records, err := unitlog.OfKernel(ctx, s.journal, began)
	if err != nil {
		return nil, err
	}

	for _, record := range records {
		d, isDenial := apparmor.DenialIn(record)
		if isDenial && slices.Contains(profiles, d.Profile) && !slices.Contains(all, d) {
			all = append(all, d)
		}
	}

	names := namesOf(slices.Collect(maps.Keys(s.resourcesByPath())))
	for _, message := range logged {
		m, found := names.in(message.Text)
		objects := found && (message.IsWarning || m.objects())
		if !objects || !s.forbids(profiles, m.file) {
			continue
		}
		d := apparmor.Denial{Profile: profiles[0], Path: diskFiles{s.host}.Resolve(m.file)}
		if !slices.Contains(all, d) {
			all = append(all, d)
		}
	}
	return all, nil
}

// forbids reports whether the processes of a service have one profile, which forbids a file.
func (s *Survey) forbids(profiles []string, file string) bool {
	return len(profiles) == 1 && s.confinement.Forbids(profiles[0], diskFiles{s.host}.Resolve(file))
}

// declaredAs returns the path by which the catalog declares one without symlinks, or "".
func (s *Survey) declaredAs(real string) string {
	declared := s.resourcesByPath()
	if declared[real] != nil || s.host.Owner(real) != nil || s.treeAround(real) != nil {
		return real
	}

	for _, file := range slices.Sorted(maps.Keys(declared)) {
		if (diskFiles{s.host}).Resolve(file) == real {
			return file
		}
	}
	return ""
}

func (s *Survey) complaintOfDenial(ctx context.Context, unit, file string, d apparmor.Denial) complaint {
	c := complaint{From: fromDenial, Path: file, Unit: unit, At: time.Now().UnixNano()}
	declaring := s.resourcesByPath()[file]
	if len(declaring) > 0 {
		c.Resource = declaring[0].ID
	}

	load := cmp.Or(s.serviceOf(ctx, unit).LoadOf(file), services.Restart)
	c.Text = fmt.Sprintf("AppArmor's profile %s has denied %s the reading of %s; add the rule '\"%s\" r,' to %s, "+
		"and run systemctl reload apparmor.service && systemctl %s %s",
		d.Profile, unit, file, d.Path, apparmor.PlaceForRules(diskFiles{s.host}, d.Profile), load, tool.ShellQuote(unit))
	return c
}

// isDenialOver reports whether a recorded denial has lost its subject, or its unit has loaded again.
// That load cannot have read a file that is still forbidden, whatever the journal has of it.
func (s *Survey) isDenialOver(ctx context.Context, c complaint) bool {
	if s.stateAt(c.Path) == absent || s.staysStopped(c.Unit) {
		return true
	}
	if s.loads == nil || s.confinement == nil {
		return false
	}

	loaded, _, err := s.loads.ConfigurationLoaded(ctx, c.Unit, "")
	if err != nil || loaded < c.At {
		return false
	}
	return !s.forbids(s.confinement.ConfinedServices()[c.Unit], c.Path) || !s.ServiceReads(ctx, c.Unit, c.Path)
}
