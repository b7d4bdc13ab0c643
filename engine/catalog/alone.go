package catalog

import (
	"encoding/json"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
)

// Alone returns the files of a catalog that declares this host and nothing else, by their paths. The host has the same digest there.
// Roles in CUE are manifests with the values of the host. A path that ends in a slash is a folder.
func (p *HostPlan) Alone(now time.Time) (map[string][]byte, error) {
	files := map[string][]byte{p.record.file: p.aloneRecord().yaml()}
	if settings := p.aloneSettings(now); len(settings.fields) > 0 {
		files[catalogFile] = settings.yaml()
	}
	add := func(name string) error {
		if _, has := files[name]; has {
			return nil
		}
		raw, err := readRegular(p.catalog.dir.root, name, MaxFile)
		if err != nil {
			return fmt.Errorf("%s: %w", name, bare(err))
		}
		files[name] = raw
		return nil
	}
	for i, m := range p.Manifests() {
		if name := path.Join(rolesDir, m.Role+extension); p.catalog.inCUE[m.Role] {
			files[name] = m.YAML
		} else if err := add(name); err != nil {
			return nil, err
		}
		for _, res := range p.roles[p.Roles[i].Name].resources {
			if source := res.node.get("source"); source != nil && res.typ.OwnsA(drift.Directory) {
				files[path.Join(rolesDir, m.Role, filesDir, source.text)+"/"] = nil
			} else if res.Content != nil && res.Content.Source != "" {
				if err := add(res.Content.Source); err != nil {
					return nil, err
				}
			}
			for _, ref := range res.Secrets {
				if ref.Provider == "age" {
					if err := add(filepath.ToSlash(filepath.Clean(ref.Name))); err != nil {
						return nil, err
					}
				}
			}
		}
	}
	return files, nil
}

// aloneRecord returns the host's record with all its roles, and without values, which are in the manifests.
func (p *HostPlan) aloneRecord() *node {
	roles := &node{kind: kindList}
	for _, u := range p.Roles {
		if u.Name != BaseRole {
			roles.items = append(roles.items, stringNode(u.Name))
		}
	}
	return p.record.record.without("roles", "activate", "deactivate", "values").add("roles", roles)
}

// Settings returns what catalog.yaml says about the host at a time, as a JSON object: its enforced roles, what gyrum leaves alone, when the
// host does not change, and who has to approve changes.
func (p *HostPlan) Settings(now time.Time) json.RawMessage {
	text, _ := canonical.Transform(p.aloneSettings(now).json())
	return text
}

// aloneSettings returns what catalog.yaml says about the host.
func (p *HostPlan) aloneSettings(now time.Time) *node {
	rec, _ := p.catalog.catalog()
	n := &node{kind: kindMap}
	var enforce, ignore, frozen []*node
	for _, name := range p.Enforced() {
		enforce = append(enforce, stringNode(name))
	}
	for _, rule := range p.ignoring(now) {
		ignore = append(ignore, rule.node.without("where"))
	}
	for i := range rec.freezes {
		if f := &rec.freezes[i]; now.Before(f.Until) && p.selectedBy(&f.where) {
			frozen = append(frozen, f.node.without("where"))
		}
	}
	n.addList("enforce", enforce)
	n.addList("ignore", ignore)
	n.addList("freeze", frozen)
	if rec.people > 0 {
		people := &node{kind: kindInt, text: strconv.Itoa(rec.people)}
		n.add("approvals", (&node{kind: kindMap}).add("people", people))
	}
	return n
}

// selectedBy reports whether an entry of catalog.yaml is about the host. Without labels, it is about all.
func (p *HostPlan) selectedBy(g *group) bool { return len(g.where) == 0 || g.has(p.record) }

// without returns a mapping without some fields.
func (n *node) without(names ...string) *node {
	return &node{kind: kindMap, fields: slices.DeleteFunc(slices.Clone(n.fields), func(f field) bool { return slices.Contains(names, f.name) })}
}
