package readers

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"gyrum.ai/internal/effect/apparmor"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/tool"
)

// This file finds the declared files that AppArmor has kept from a service at a start or a reload.
// Checks look for them too, because the load may come after the apply.

// denials returns the complaints about the latest loads of confined services. It may repeat one.
func (s *Survey) denials(ctx context.Context) (all []complaint, err error) {
	if s.confinement == nil || s.journal == nil {
		return nil, nil
	}

	confined := s.confinement.ConfinedServices()
	for _, unit := range slices.Sorted(maps.Keys(confined)) {
		found, err := s.denialsOf(ctx, unit, confined[unit])
		if err != nil {
			return all, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// denialsOf returns the complaints about the latest load of one service. The journal may lack the
// kernel's record, because of auditd or a rate limit. So an objection of the service counts too, if
// its only profile forbids the file that it names. It comes first, because its repetition shows a
// later denial.
func (s *Survey) denialsOf(ctx context.Context, unit string, profiles []string) (all []complaint, err error) {
	began, logged, err := unitlog.OfLoad(ctx, s.journal, unit, time.Now())
	if err != nil || began.IsZero() {
		return nil, err
	}
	records, err := unitlog.OfKernel(ctx, s.journal, began)
	if err != nil {
		return nil, err
	}

	names := namesOf(slices.Collect(maps.Keys(s.resourcesByPath())))
	for _, message := range logged {
		m, found := names.in(message.Text)
		objects := found && (message.IsWarning || m.objects())
		if !objects || len(profiles) > 1 {
			continue
		}

		d := apparmor.Denial{Profile: profiles[0], Path: diskFiles{s.host}.Resolve(m.file)}
		if s.confinement.Forbids(d.Profile, d.Path) {
			c := s.complaintOfDenial(ctx, unit, m.file, d)
			c.Message = s.keyedDigest(identity(message.Text))
			all = append(all, c)
		}
	}

	seen := map[apparmor.Denial]bool{}
	for _, record := range records {
		d, isDenial := apparmor.DenialIn(record)
		if !isDenial || seen[d] || !slices.Contains(profiles, d.Profile) {
			continue
		}

		seen[d] = true
		if file := s.declaredAs(path.Clean(d.Path)); file != "" {
			all = append(all, s.complaintOfDenial(ctx, unit, file, d))
		}
	}
	return all, nil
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
	place := apparmor.PlaceForRules(diskFiles{s.host}, d.Profile)
	c.Text = fmt.Sprintf("AppArmor's profile %s has denied %s the reading of %s; add the rule '\"%s\" r,' to %s, "+
		"and run systemctl reload apparmor.service && systemctl %s %s",
		d.Profile, unit, file, d.Path, place, load, tool.ShellQuote(unit))
	return c
}

// isDenialOver reports whether a recorded denial has lost its subject, or its unit has loaded again
// without objecting. If the kernel has logged it again, denials finds it again.
func (s *Survey) isDenialOver(ctx context.Context, c complaint) bool {
	return s.stateAt(c.Path) == absent || s.staysStopped(c.Unit) || s.isWithdrawn(ctx, c)
}
