package lint

import (
	"crypto/sha256"
	"maps"
	"slices"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// rendered checks the resources that YAML roles with values have on the hosts. A line of a role gets one warning for each rule.
func (l *linter) rendered() {
	roles := map[string]*catalog.RoleRecord{}
	for _, name := range l.catalog.RoleNames() {
		if r := l.catalog.Role(name); r != nil && r.Text != "" && !l.catalog.InCUE(name) {
			roles[name] = r
		}
	}
	if len(roles) == 0 {
		return
	}
	type line struct {
		drift.Position
		rule string
	}
	earlier, first, seen := l.found, map[line]catalog.Finding{}, map[[sha256.Size]byte]bool{}
	l.catalog.Plans(func(_ string, p *catalog.HostPlan, _ []catalog.Finding) {
		if p == nil {
			return // validation reports why
		}
		for _, use := range p.Roles {
			if roles[use.Name] == nil {
				continue
			}
			r, views := *roles[use.Name], []byte(use.Name)
			r.Resources = nil
			for _, res := range p.Resources {
				if res.Role == r.Name || slices.Contains(res.SharedWith, r.Name) {
					r.Resources, views = append(r.Resources, res), append(views, res.View...)
				}
			}
			if digest := sha256.Sum256(views); !seen[digest] {
				seen[digest], l.found = true, nil
				l.resources(&r)
				for _, f := range l.found {
					// Hosts come in any order, and the result must not depend on it.
					if old, has := first[line{f.Pos, f.Rule}]; f.Pos.File == r.File && (!has || f.Message < old.Message) {
						first[line{f.Pos, f.Rule}] = f
					}
				}
			}
		}
	})
	for _, f := range earlier {
		delete(first, line{f.Pos, f.Rule})
	}
	l.found = slices.AppendSeq(earlier, maps.Values(first))
}
