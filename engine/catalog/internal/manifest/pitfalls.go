package manifest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/manifest/schema"
)

// The rules of pitfalls. They are also the reason codes in reports.
const (
	RulePlaceholder = "placeholder"
	RulePattern     = "unmatched-pattern"
	RuleUnitSecret  = "secret-in-unit"
	RuleSlip        = "silent-slip"
	RulePin         = "outdated-pin"
)

// Pitfall is a valid declaration that converges without doing what its author meant.
type Pitfall struct {
	// Of is nil for a pitfall in a condition, a template or a value. At is then its position.
	Of                  *Declared
	At                  drift.Position
	Rule, Message, Hint string
	// Pattern is set if nothing in the role matches an input. That is a pitfall only if nothing in another role does.
	Pattern *InputPattern
	// UnlessID is set if this is no pitfall on a host that has a resource whose id ends with it.
	UnlessID string
	// Uncertain is set if the declaration may be harmless, so that a strict catalog may have it.
	Uncertain bool
	// OfValue is set if only the role with its values shows the pitfall, and the rendered manifest does not.
	OfValue bool
}

// IsExcusedBy reports whether one of a host's roles has the resource that UnlessID asks for.
func (p Pitfall) IsExcusedBy(roles map[string]*Role) bool {
	if p.UnlessID == "" {
		return false
	}
	for _, ro := range roles {
		if slices.ContainsFunc(ro.Resources, func(d Declared) bool { return strings.HasSuffix(d.ID, p.UnlessID) }) {
			return true
		}
	}
	return false
}

// InputPattern is a pattern in restart_on, reload_on or run_on.
type InputPattern struct {
	Text string
	of   string
	glob *Glob
}

// Key is the same for patterns with the same matches.
func (p *InputPattern) Key() string { return p.of + "\x00" + p.Text }

// Matches reports whether the pattern stands for the resource with an id.
func (p *InputPattern) Matches(id string) bool { return id != p.of && Meets(p.glob, id) }

// MatchesIn reports whether the pattern stands for a resource of a role.
func (p *InputPattern) MatchesIn(ro *Role) bool {
	for i := range ro.Resources {
		if r := &ro.Resources[i].Resource; r.ID != p.of && triggers(r, p.Text, p.glob) {
			return true
		}
	}
	return false
}

// pitfalls returns the pitfalls of a role's valid resources.
func (l *Loader) pitfalls(ro *Role) (found []Pitfall) {
	for i := range ro.Resources {
		d := &ro.Resources[i]
		if len(d.Wrong) > 0 {
			continue
		}
		if p, has := l.unexpanded(d); has {
			found = append(found, p)
		}
		if p, has := d.unitSecret(); has {
			found = append(found, p)
		}
		for _, field := range inputFields {
			for _, n := range d.Node.List(field) {
				if !IsPattern(n.Text) || d.interpreted(field) == nil {
					continue
				}
				id := cleanID(n.Text)
				if p := (&InputPattern{id, d.ID, Pattern(id)}); !p.MatchesIn(ro) {
					found = append(found, Pitfall{Of: d, Rule: RulePattern, Pattern: p,
						Message: "no resource of any host matches " + id + " in " + field, Hint: "correct it, or remove it"})
				}
			}
		}
	}
	return found
}

// expandedFields are those in which a resource with the field secrets has its placeholders expanded.
var expandedFields = []string{"content", "source", "value", "block", "line"}

// unexpanded finds the first placeholder of a secret that would reach the host as text.
func (l *Loader) unexpanded(d *Declared) (Pitfall, bool) {
	expands := d.Node.Get("secrets") != nil
	if expands && d.interpreted("secrets") == nil {
		return Pitfall{}, false // the custom type has its own meaning for the field
	}
	for _, f := range d.Node.Fields {
		name := placeholderIn(f.Value)
		if f.Name == "source" && d.Content != nil && d.Content.Source != "" {
			if inFile, has := l.Dir.Placeholders.Load(d.Content.Source); has {
				name = inFile.(string)
			}
		}
		expandable := slices.Contains(expandedFields, f.Name)
		if name == "" || f.Name == "reason" || expands && expandable {
			continue
		}
		p := Pitfall{Of: d, Rule: RulePlaceholder, Message: fmt.Sprintf("${secret:%s} stays literal text in the field %s", name, f.Name),
			Hint: "only the text of a file, line or setting can have placeholders; write the secret into a file or an env, and read it from there"}
		switch {
		case f.Name == "vars" && d.Traits().Render == drift.RenderEnv:
			p.Hint = `write {secret_ref: "age:secrets/NAME.age"} as the whole value of the variable`
		case expandable && d.Traits().Reads("secrets"):
			p.Message = fmt.Sprintf("${secret:%s} stays literal text without the field secrets", name)
			p.Hint = fmt.Sprintf(`add secrets: {%s: {secret_ref: "age:secrets/NAME.age"}}; `+
				`to keep the text, write $${secret:%[1]s} and add secrets: {}`, name)
		}
		return p, true
	}
	return Pitfall{}, false
}

// placeholderIn returns the name in the first placeholder of a value, or "".
func placeholderIn(n *document.Node) (name string) {
	if n.Kind == schema.String {
		return placeholder.Find(n.Text)
	}
	for _, item := range n.Items {
		name = cmp.Or(name, placeholderIn(item))
	}
	for _, f := range n.Fields {
		name = cmp.Or(name, placeholderIn(f.Value))
	}
	return name
}
