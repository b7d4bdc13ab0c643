package catalog

import (
	"bytes"
	"cmp"
	"fmt"
	"path"
	"slices"
	"time"

	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/util/canonical"
)

// Guard identifies the parts of a host's catalog that take effect without an approval, or that decide who approves. A fleet's
// signed policy pins it, so that a publisher cannot change these parts alone.
type Guard struct {
	// Enforce lists the host's enforced roles, and Content is a digest of everything that the agent applies for them.
	Enforce []string `json:"enforce,omitempty"`
	Content string   `json:"content,omitempty"`
	// SignersFile is a digest of the resources that manage or name the host's signers file.
	SignersFile string `json:"signers_file,omitempty"`
	// Holds are the host's freezes and the ignore rules for enforced resources, including those that have ended.
	Holds []Hold `json:"holds,omitempty"`
}

// Hold is a rule that suspends changes for some time.
type Hold struct {
	Rule string `json:"rule"`
	// Until is the last day, in UTC, as YYYY-MM-DD.
	Until string `json:"until"`
}

// Quorum returns approvals.people from catalog.yaml, or 0 if the catalog does not set it.
func (c *Catalog) Quorum() int {
	rec, _ := c.catalog()
	return rec.people
}

// Guard returns the host's guard. It is the same in the catalog that Alone returns, except for holds that have ended.
func (p *HostPlan) Guard() (g Guard, err error) {
	const signersFile = files.ConfigDir + "/signers"
	g.Enforce = p.Enforced()
	var enforced, signers []drift.Resource
	for _, r := range p.Resources {
		// The agent selects with --only, where the name of a role also matches a type of that name.
		if slices.ContainsFunc(append(r.Roles(), r.Type), func(name string) bool { return slices.Contains(g.Enforce, name) }) {
			enforced = append(enforced, r)
		}
	}
	for _, role := range p.Roles {
		for _, r := range p.roles[role.Name].Resources {
			if r.Path == signersFile || slices.Contains(r.Owns, "path "+signersFile) || bytes.Contains(r.View, []byte(signersFile)) {
				signers = append(signers, r.Resource)
			}
		}
	}
	g.Holds = p.holds(enforced)
	if g.Content, err = p.catalog.contentDigest(enforced); err != nil {
		return g, err
	}
	g.SignersFile, err = p.catalog.contentDigest(signers)
	return g, err
}

func (p *HostPlan) holds(enforced []drift.Resource) []Hold {
	var holds []Hold
	rec, _ := p.catalog.catalog()
	for _, f := range rec.freezes {
		if p.selectedBy(&f.where) {
			holds = append(holds, Hold{"freeze from " + f.from.Format(time.DateOnly), f.Until.AddDate(0, 0, -1).Format(time.DateOnly)})
		}
	}
	for _, rule := range p.ignoring(time.Time{}) {
		if slices.ContainsFunc(enforced, rule.concerns) {
			holds = append(holds, Hold{"ignore " + rule.Resource, rule.Until})
		}
	}
	slices.SortFunc(holds, func(a, b Hold) int { return cmp.Or(cmp.Compare(a.Rule, b.Rule), cmp.Compare(a.Until, b.Until)) })
	return holds
}

// contentDigest returns a digest of resources with their contents, encrypted secrets and custom plugins. It is empty for none.
func (c *Catalog) contentDigest(resources []drift.Resource) (string, error) {
	if len(resources) == 0 {
		return "", nil
	}
	var doc []byte
	seen := map[string]bool{}
	for _, r := range resources {
		doc = append(doc, r.View...)
		if c.loader.Own[r.Type] == nil || seen[r.Type] {
			continue
		}
		seen[r.Type] = true
		for _, name := range []string{"plugin.json", "type.json", "observe.wasm", "apply.wasm"} {
			name = path.Join("plugins", r.Type, name)
			raw, err := c.dir.Root.ReadFile(name)
			if err != nil {
				return "", fmt.Errorf("%s: %w", name, tree.Bare(err))
			}
			doc = append(doc, canonical.Digest(raw)...)
		}
	}
	return canonical.Digest(c.appendSealed(doc, resources)), nil
}

// Changes describes how next differs from g. Holds that have ended by the given time do not count.
func (g Guard) Changes(next Guard, at time.Time) []string {
	var changes []string
	before, after := g.rules(at), next.rules(at)
	for _, rule := range before {
		if !slices.Contains(after, rule) {
			changes = append(changes, "removes "+rule)
		}
	}
	for _, rule := range after {
		if !slices.Contains(before, rule) {
			changes = append(changes, "adds "+rule)
		}
	}
	if g.Content != next.Content {
		changes = append(changes, "changes the content of enforced roles")
	}
	if g.SignersFile != next.SignersFile {
		changes = append(changes, "changes a resource that manages the signers file")
	}
	return changes
}

func (g Guard) rules(at time.Time) []string {
	var rules []string
	for _, role := range g.Enforce {
		rules = append(rules, "enforce "+role)
	}
	for _, h := range g.Holds {
		if at.UTC().Format(time.DateOnly) <= h.Until {
			rules = append(rules, h.Rule+" until "+h.Until)
		}
	}
	return rules
}
