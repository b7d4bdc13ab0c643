package dryrun

import (
	"cmp"
	"slices"
	"strings"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/internal/system/inventory"
)

// unknown returns the queries that failed at any time, each once.
func (l *listing) unknown() []hostscan.Unknown {
	all := []hostscan.Unknown{}
	for _, u := range l.Unknown {
		if reported := hostscan.UnknownOf(u); !slices.Contains(all, reported) {
			all = append(all, reported)
		}
	}
	return all
}

// factChanges returns the changes of everything but files.
func (l *listing) factChanges() []Change {
	differences := inventory.Compare(l.Before.Facts, l.After.Facts)
	restarted := map[inventory.Key]string{}
	for _, p := range l.Phases {
		for _, r := range p.Restarts {
			if l.Before.Facts.Units[r.Unit].Active() {
				restarted[inventory.Key{Kind: inventory.KindUnit, Name: r.Unit}] = r.How
			}
		}
	}
	for key := range restarted {
		if !slices.ContainsFunc(differences, func(d inventory.Difference) bool { return d.Key == key }) {
			differences = append(differences, inventory.Difference{Key: key, InFirst: true, InSecond: true})
		}
	}
	slices.SortFunc(differences, func(a, b inventory.Difference) int { return strings.Compare(a.String(), b.String()) })

	var all []Change
	for _, d := range differences {
		if !l.All && l.isNoise(d) {
			continue
		}
		c := Change{Action: action(d.InFirst, d.InSecond), Kind: string(d.Kind), Subject: d.Name}
		details := l.describe(d, &c)
		if how := restarted[d.Key]; how != "" {
			details = append(details, how)
		}
		c.Detail = strings.Join(details, ", ")
		if c.Action != changed || c.Detail != "" {
			all = append(all, c)
		}
	}
	return all
}

// isNoise reports whether a difference is listed only on request.
func (l *listing) isNoise(d inventory.Difference) bool {
	before := l.Before.Facts
	after := l.After.Facts
	switch d.Kind {
	case inventory.KindUnit:
		u := after.Units[d.Name]
		return !d.InFirst && u.State == "inactive" && slices.Contains([]string{"static", "alias", "indirect"}, u.Boot)
	case inventory.KindPort:
		ephemeral := before.Ports[d.Name].Ephemeral() || after.Ports[d.Name].Ephemeral()
		return ephemeral && inventory.MayBeRandom(d.Name, before, after)
	}
	return false
}

// describe returns the details of a difference. It may also set the action and the diff of its change.
func (l *listing) describe(d inventory.Difference, c *Change) []string {
	before := l.Before.Facts
	after := l.After.Facts
	switch {
	case d.Kind == inventory.KindPackage && before.Packages[d.Name].Installed() && after.Packages[d.Name].Status == "config-files":
		c.Action = removed
		return []string{"its configuration stays"}
	case d.Kind == inventory.KindPackage && !d.InFirst:
		return []string{after.Packages[d.Name].Version}
	case d.Kind == inventory.KindUnit && !d.InFirst:
		return []string{cmp.Or(after.Units[d.Name].Boot, "not enabled"), after.Units[d.Name].State}
	case d.Kind == inventory.KindFirewall:
		if l.Diff {
			c.Diff = filediff.Between([]byte(before.Rulesets[d.Name].Rules()+"\n"),
				[]byte(after.Rulesets[d.Name].Rules()+"\n"))
		}
		return []string{"different rules"}
	}

	var details []string
	startedLate := d.Kind == inventory.KindUnit && after.Units[d.Name].Active() && l.units[d.Name].Active() // only the copy had not started it
	for _, f := range d.Fields {
		switch {
		case f.Name == inventory.FieldState && startedLate:
		case f.Secret:
			details = append(details, "different "+f.Name)
		default:
			details = append(details, beforeAndAfter.Contrast(f.Name, f.First, f.Second))
		}
	}
	return details
}
