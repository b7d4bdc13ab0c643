package status

import (
	"slices"

	"gyrum.ai/internal/drift"
)

// Change is a resource that a check found in another state than an earlier one.
type Change struct {
	// Difference is the present one, or the earlier one if the resource is in sync now.
	Difference
	Differs bool
}

// Changes compares a check with what differed before. checked are the resources that the check looked at. The result is in their order.
func Changes(before []Difference, report *drift.Report, checked []drift.Resource) []Change {
	was, is := byID(before), byID(differencesOf(report.Items))
	var changes []Change
	for _, r := range checked {
		b, differed := was[r.ID]
		now, differs := is[r.ID]
		if differs && !(differed && b.same(now)) {
			changes = append(changes, Change{now, true})
		} else if differed && !differs {
			b.Role = r.Role // the catalog may have changed
			changes = append(changes, Change{b, false})
		}
	}
	return changes
}

// After returns what differs after a check of everything that differed before. What the catalog tells gyrum to ignore stays as it was.
func After(before []Difference, report *drift.Report) []Difference {
	ignored := map[string]bool{}
	for _, i := range report.Ignored {
		ignored[i.Resource] = true
	}
	kept := slices.DeleteFunc(slices.Clone(before), func(d Difference) bool { return !ignored[d.Resource.ID] })
	return append(kept, differencesOf(report.Items)...)
}

func byID(differences []Difference) map[string]Difference {
	ids := map[string]Difference{}
	for _, d := range differences {
		ids[d.Resource.ID] = d
	}
	return ids
}

// differencesOf returns items as differences, without their history.
func differencesOf(items []drift.Item) []Difference {
	var all []Difference
	for _, it := range items {
		all = append(all, Difference{Resource: it.Resource, Role: it.Role, Verb: it.Action.Verb, Severity: it.Severity, Reason: it.Reason, Blocked: it.Blocked,
			Warnings: it.Warnings, Cause: causeOfOrigin(it.Origin)})
	}
	return all
}

// causeOfOrigin returns the cause that the origin of an item proves, or "" if it proves none.
func causeOfOrigin(o string) Cause {
	switch o {
	case drift.OriginHost:
		return Host
	case drift.OriginCatalog, drift.OriginBoth:
		return Catalog
	}
	return ""
}

// same reports whether two checks found the same difference.
func (d Difference) same(other Difference) bool {
	return d.Verb == other.Verb && d.Severity == other.Severity && d.Reason == other.Reason && d.Blocked == other.Blocked
}

// exitCode returns the exit code of a check that finds these differences.
func exitCode(differences []Difference) int {
	report := drift.Report{}
	for _, d := range differences {
		report.Items = append(report.Items, drift.Item{Severity: d.Severity, Blocked: d.Blocked})
	}
	return report.ExitCode()
}
