package catalog

import (
	"encoding/json"
	"fmt"
	"strings"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/drift/canonical"
)

// Value is one value that a role in CUE takes, as a host has it.
type Value struct {
	// Name is the role and the name of the value, such as web.port.
	Name string `json:"name"`
	Source
	// Replaces lists the values that this one replaced, the latest first.
	Replaces []Source `json:"replaces,omitempty"`
	// Rule is what the role says about the value, and RuleAt where.
	Rule   string         `json:"rule,omitempty"`
	RuleAt evaluate.Place `json:"rule_at"`
}

// Source is a value with the layer that sets it: role, group or host.
type Source struct {
	// Value is nil if the value is missing. A value that looks like a secret is replaced.
	Value json.RawMessage `json:"value"`
	Layer string          `json:"layer,omitempty"`
	At    evaluate.Place  `json:"at"`
}

// Values returns all values that a role takes on a host, with where they come from. It works for wrong values, too. The error
// says why there are none.
func (c *Catalog) Values(hostName, role string) ([]Value, []Finding, error) {
	if !has(c.hosts, hostName) {
		return nil, []Finding{c.noHost(hostName)}, nil
	}
	if !has(c.roles, role) {
		return nil, nil, fmt.Errorf("there is no role %s", role)
	}
	if !c.inCUE[role] {
		return nil, nil, fmt.Errorf("the role %s is written in YAML and takes no values; gyrum role to-cue %s converts it", role, role)
	}
	h, found := c.host(hostName)
	s, of := c.source(role)
	if h == nil || s == nil {
		return nil, append(found, of...), nil
	}
	rec, _ := c.catalog()
	set := c.settings(h, rec, role)
	if set.conflicts(h.name, h.file, "values."+role, &found); HasErrors(found) {
		return nil, found, nil
	}
	given, plain := evaluate.Task{Source: s.Source, Host: hostObject(h), Settings: true, Values: set.merged().json()}, evaluate.Task{Source: s.Source, Host: hostObject(h), Settings: true, Partial: true}
	results := c.evaluate([]evaluate.Host{{Name: c.absolute(h.file), Tasks: []evaluate.Task{given, plain}}})[0]
	if len(results[0].Settings) == 0 && len(results[0].Problems) > 0 {
		return nil, c.manifest(role, &valuesOf{host: h, use: use{name: role, at: h.record}, settings: set}, results[0]).findings, nil
	}
	defaults := map[string]evaluate.Setting{}
	for _, d := range results[1].Settings {
		defaults[strings.Join(d.Path, "\x00")] = d
	}
	var out []Value
	for _, r := range results[0].Settings {
		v := Value{Name: strings.Join(append([]string{role}, r.Path...), "."), Rule: r.Rule, RuleAt: r.Place}
		byRole := Source{Value: r.Value, Layer: LayerRole, At: v.RuleAt}
		v.Source = byRole
		if in, is := set.at(r.Path); is {
			v.Source = originOf(in, r.Path)
			for _, o := range in.over {
				v.Replaces = append(v.Replaces, originOf(o, r.Path))
			}
			if d, is := defaults[strings.Join(r.Path, "\x00")]; is && d.Value != nil {
				byRole.Value = d.Value
				v.Replaces = append(v.Replaces, byRole)
			}
		}
		out = append(out, v)
	}
	return out, nil, nil
}

// originOf returns a setting for people.
func originOf(s *setting, path []string) Source {
	out := Source{Layer: s.layer, At: evaluate.Place{File: s.file, Line: s.node.line, Column: s.node.column}, Value: s.merged().json()}
	if secretValue(path[len(path)-1], s.node.text) {
		out.Value = canonical.AppendString(nil, notPrinted)
	}
	return out
}
