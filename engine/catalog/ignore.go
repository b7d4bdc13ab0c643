package catalog

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
	"gyrum.ai/internal/util/suggest"
)

// ignoreRule is an entry of ignore in catalog.yaml.
type ignoreRule struct {
	drift.Ignored
	file    string
	where   group
	node    *document.Node
	pattern *manifest.Glob // nil for an id
}

// readIgnore reads the rules for resources that gyrum leaves alone for some time.
func readIgnore(r *document.Report, n *document.Node) []ignoreRule {
	var rules []ignoreRule
	for i, item := range n.List("ignore") {
		if typ, name, _ := strings.Cut(item.Str("resource"), ":"); schema.Definitions.Find(typ).OwnsA(drift.Unit) && !IsPattern(name) {
			item.Get("resource").Text = typ + ":" + validate.UnitName(name)
		}
		rule := ignoreRule{Ignored: drift.Ignored{Resource: item.Str("resource"), Reason: item.Str("reason"), Until: item.Str("until")}, node: item, file: r.File}
		if _, err := time.Parse(time.DateOnly, rule.Until); err != nil && !r.Has(fmt.Sprintf("ignore[%d].until", i)) && item.Get("until") != nil {
			r.At(item.Get("until"), RuleValue, fmt.Sprintf("ignore[%d].until", i), "the date is invalid", "write a date such as 2027-01-31")
		}
		if rule.where = whereOf(item, "ignore", i); manifest.IsPattern(rule.Resource) {
			rule.pattern = manifest.Pattern(rule.Resource)
		}
		rules = append(rules, rule)
	}
	return rules
}

// ignoring returns the rules that hold for the host on a day. Days are those of UTC, so that all hosts have the same plan.
func (p *HostPlan) ignoring(now time.Time) []ignoreRule {
	rec, _ := p.catalog.catalog()
	var rules []ignoreRule
	for _, rule := range rec.ignore {
		if now.UTC().Format(time.DateOnly) <= rule.Until && p.selectedBy(&rule.where) {
			rules = append(rules, rule)
		}
	}
	return rules
}

// Ignored returns the resources of the host that gyrum leaves alone on a day, in the order of the plan. A resource that several rules
// match is listed with the first one. A directory that would be removed with something in it that a rule names is left alone too.
func (p *HostPlan) Ignored(now time.Time) []drift.Ignored {
	rules := p.ignoring(now)
	var ignored []drift.Ignored
	for i := range p.Resources {
		res := &p.Resources[i]
		for _, rule := range rules {
			if rule.matches(res.ID) || removesTree(res) && rule.matchesPath(path.Clean(strings.TrimPrefix(res.ID, res.Type+":")), true) {
				ignored = append(ignored, drift.Ignored{Resource: res.ID, Reason: rule.Reason, Until: rule.Until})
				break
			}
		}
	}
	return ignored
}

// IgnoresPath reports whether a rule names what is at a path, although no resource may declare it. If a folder is there, a rule counts
// that names something in it.
func (p *HostPlan) IgnoresPath(now time.Time, at string, folder bool) bool {
	return slices.ContainsFunc(p.ignoring(now), func(rule ignoreRule) bool { return rule.matchesPath(at, folder) })
}

// IgnoresThing reports whether a rule names a thing of a kind, although no resource may declare it. Without a kind, the name is the id of
// a resource.
func (p *HostPlan) IgnoresThing(now time.Time, kind drift.ThingKind, name string) bool {
	if kind.IsPath() {
		return p.IgnoresPath(now, name, kind == drift.Directory)
	}
	return slices.ContainsFunc(p.ignoring(now), func(rule ignoreRule) bool {
		return kind == "" && rule.matches(name) || kind != "" && slices.ContainsFunc(schema.Definitions.Types, func(t schema.Type) bool {
			return t.OwnsA(kind) && rule.matches(t.Name+":"+name)
		})
	})
}

func (r *ignoreRule) matches(id string) bool {
	return r.Resource == id || r.pattern != nil && r.pattern.MatchString(id)
}

// matchesPath reports whether the rule names a resource that could manage the path, of whatever type: who has the files of a folder left
// alone means its links too.
func (r *ignoreRule) matchesPath(at string, folder bool) bool {
	fixed, _, _ := strings.Cut(r.Resource, "*")
	return slices.ContainsFunc(schema.Definitions.Types, func(t schema.Type) bool {
		id := t.Name + ":" + at
		return t.Owns != nil && t.Owns.Kind.IsPath() &&
			(r.matches(id) || strings.HasPrefix(r.Resource, id+"#") || folder && (strings.HasPrefix(fixed, id+"/") || r.pattern != nil && strings.HasPrefix(id+"/", fixed)))
	})
}

// removesTree reports whether a resource removes a directory with everything in it.
func removesTree(r *drift.Resource) bool {
	return r.Traits().OwnsA(drift.Directory) && r.Enables("force") && r.Text("state") == "absent"
}

// Expired returns the places of the rules in ignore that are over, with the last day of each.
func (c *Catalog) Expired(now time.Time) map[drift.Position]string {
	rec, _ := c.catalog()
	over := map[drift.Position]string{}
	for _, rule := range rec.ignore {
		if rule.Until != "" && rule.Until < now.UTC().Format(time.DateOnly) {
			over[rule.at()] = rule.Until
		}
	}
	return over
}

// IdleRules finds the rules in ignore that probably have a typing error: they concern nothing on
// any host, but something similar is declared. A rule also concerns what lies in a declared folder.
// Other rules can keep gyrum cleanup from removing what was declared once.
type IdleRules struct {
	catalog *Catalog
	// left has the rules that concern no host so far.
	left []ignoreRule
	// names has the names of the declared resources, by their types.
	names map[string]map[string]bool
}

// IdleRules returns the search for idle rules, which has seen no host yet. It is nil if the
// catalog has no rules.
func (c *Catalog) IdleRules() *IdleRules {
	rec, _ := c.catalog()
	if len(rec.ignore) == 0 {
		return nil
	}
	return &IdleRules{catalog: c, left: slices.Clone(rec.ignore), names: map[string]map[string]bool{}}
}

// Note takes the plan of a host. If that is nil, no rule is idle, because nobody knows the host's
// resources.
func (s *IdleRules) Note(p *HostPlan) {
	s.left = slices.DeleteFunc(s.left, func(rule ignoreRule) bool {
		return p == nil || p.selectedBy(&rule.where) && slices.ContainsFunc(p.Resources, rule.concerns)
	})
	if len(s.left) == 0 {
		return
	}

	for i := range p.Resources {
		res := &p.Resources[i]
		if s.names[res.Type] == nil {
			s.names[res.Type] = map[string]bool{}
		}
		s.names[res.Type][strings.TrimPrefix(res.ID, res.Type+":")] = true
	}
}

// Found returns the places of the idle rules with their resources, once all hosts are noted.
func (s *IdleRules) Found() map[drift.Position]string {
	if s == nil || len(s.names) == 0 {
		return nil
	}

	idle := map[drift.Position]string{}
	for _, rule := range s.left {
		typ, name, _ := strings.Cut(rule.Resource, ":")
		if s.catalog.loader.Type(typ) == nil || suggest.Nearest(name, slices.Collect(maps.Keys(s.names[typ]))) != "" {
			idle[rule.at()] = rule.Resource
		}
	}
	return idle
}

func (r *ignoreRule) concerns(res drift.Resource) bool {
	kind, dir := res.Owned()
	return r.matches(res.ID) || kind == drift.Directory && r.matchesPath(dir, true)
}

func (r *ignoreRule) at() drift.Position {
	return drift.Position{File: r.file, Line: r.node.Line, Column: r.node.Column}
}
