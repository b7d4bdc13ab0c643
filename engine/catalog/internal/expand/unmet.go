package expand

import (
	"iter"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/manifest/document"
)

// noteHostTests records the comparisons of one when with the name or the labels of a host. Those
// that the role's own host must meet together form one test.
func (c *compiler) noteHostTests(conditions []condition) {
	var together []condition
	for _, cond := range conditions {
		switch {
		case cond.inRecord() == nil || cond.set != nil:
		case cond.scope == scopeHost && !cond.negated:
			together = append(together, cond)
		default:
			c.role.hostTests = append(c.role.hostTests, []condition{cond})
		}
	}
	if together != nil {
		c.role.hostTests = append(c.role.hostTests, together)
	}
}

// inRecord returns the path of the name or the label that a reference reads in a record, or nil.
func (r *ref) inRecord() []string {
	switch {
	case r.isLabel(), r.scope == scopeHost && r.path[0] == "name":
		return r.path
	case r.decl.isLabel && len(r.path) == 3: // each:value.labels.NAME of a selected host
		return r.path[1:]
	}
	return nil
}

// WarnOfUnmet reports the conditions whose names and labels no record has. A nil record cannot be
// read, and may have any.
func (ro *Role) WarnOfUnmet(records iter.Seq[*document.Node], r *document.Report) {
	for _, test := range ro.hostTests {
		if isMet(test, records) {
			continue
		}
		var parts []string
		for _, cond := range test {
			wanted := strings.Join(document.Texts(cond.anyOf), " or ")
			parts = append(parts, strings.Join(cond.inRecord(), ".")+": "+wanted)
		}
		r.Warn(test[0].at, manifest.RuleSlip, "when",
			"no host has "+strings.Join(parts, " and ")+", so the condition has the same result on every host",
			"correct it, unless such a host is still to come")
	}
}

func isMet(test []condition, records iter.Seq[*document.Node]) bool {
	for record := range records {
		misses := func(cond condition) bool {
			has := record.At(cond.inRecord())
			return has == nil || !slices.Contains(document.Texts(cond.anyOf), has.Text)
		}
		if record == nil || !slices.ContainsFunc(test, misses) {
			return true
		}
	}
	return false
}
