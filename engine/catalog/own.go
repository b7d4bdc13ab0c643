package catalog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/internal/lazy"
)

// OwnPrefix is the prefix of a catalog's own resource types. It prevents conflicts with the types of later gyrum
// versions.
const OwnPrefix = "x_"

// OwnType is a resource type that a catalog defines itself. It has the same form as gyrum's own types in the table and
// is exported from the same kind of definition.
type OwnType struct {
	typeDef
	// Sources holds the digests of the plugin.cue and type.cue from which the type was exported.
	Sources map[string]string
}

var ownName = lazy.Regexp(`^x_[a-z0-9_]{1,61}$`)

// ParseOwnType reads a type.json file, which is the exported form of a type.cue.
func ParseOwnType(raw []byte) (t OwnType, err error) {
	strict, err := canonical.Transform(raw)
	if err == nil {
		strict, err = currentOwnType(strict)
	}
	if err != nil {
		return t, err
	}
	dec := json.NewDecoder(bytes.NewReader(strict))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&t); err != nil {
		return t, err
	}
	if !ownName().MatchString(t.Name) {
		return t, fmt.Errorf("%.70q is no name of a catalog's own type: it begins with %s", t.Name, OwnPrefix)
	}
	if err = t.Def.whole(); err == nil {
		err = usable(t.Name, t.Def)
	}
	if err == nil {
		err = t.judgeable()
	}
	if err != nil {
		return t, fmt.Errorf("type %s: %w", t.Name, err)
	}
	return t, nil
}

// HasField reports whether resources of the type can have a field.
func (t *OwnType) HasField(name string) bool { return t.Def.field(name) != nil }

// UnmarshalJSON reads a pattern and checks that it is a valid regular expression.
func (p *pattern) UnmarshalJSON(raw []byte) error {
	if err := json.Unmarshal(raw, &p.text); err != nil {
		return err
	}
	_, err := regexp.Compile(p.text)
	return err
}

// kinds lists the kinds that a definition may name.
var kinds = []kind{kindString, kindBool, kindInt, kindList, kindMap, "any"}

// whole returns an error when a definition from a file lacks something that the generated table always has.
func (a *alt) whole() error {
	if a == nil || !slices.Contains(kinds, a.Kind) || slices.Contains(a.Match, nil) || slices.Contains(a.Reject, nil) {
		return errors.New("a value has no kind that there is, or an empty pattern")
	}
	var values []*value
	if a.Items != nil {
		values = append(values, a.Items)
	}
	for i := range a.Fields {
		values = append(values, &a.Fields[i].value)
	}
	for i := range a.Labels {
		if l := &a.Labels[i]; slices.Contains(l.Match, nil) || slices.Contains(l.Reject, nil) {
			return errors.New("a label has an empty pattern")
		}
		values = append(values, &a.Labels[i].value)
	}
	for _, v := range values {
		switch v.Default.(type) {
		case nil, string, bool:
		default:
			return fmt.Errorf("a default is a string or a boolean, not %v", v.Default)
		}
		if len(v.Alts) == 0 {
			return errors.New("a value may be nothing")
		}
		for _, alt := range v.Alts {
			if err := alt.whole(); err != nil {
				return err
			}
		}
	}
	return nil
}

// usable returns an error when the rest of the engine cannot work with a definition.
func usable(name string, def *alt) error {
	if def.Kind != kindMap {
		return errors.New("its definition is no struct")
	}
	typ, id := def.field("type"), def.field("id")
	switch {
	case typ == nil || !typ.Required || len(typ.Alts) != 1 || !slices.Equal(typ.Alts[0].Enum, []string{name}):
		return fmt.Errorf(`it needs type!: %q`, name)
	case id == nil || len(id.Alts) != 1 || id.Alts[0].ID == "":
		return fmt.Errorf(`it needs id?: "%s:\(FIELD)", with the field that names a resource`, name)
	case len(def.Labels) > 0 || def.Open:
		return errors.New("its fields are not a closed set")
	}
	for key := range strings.SplitSeq(id.Alts[0].ID, "#") {
		f := def.field(key)
		if f == nil || !f.Required || len(f.Alts) != 1 || f.Alts[0].Kind != kindString {
			return fmt.Errorf("the field %s, of which an id is made, is not a required string", key)
		}
	}
	if err := def.makeable(); err != nil {
		return err
	}
	if p := def.field("path"); p != nil && p.Alts[0].Made == nil && !slices.ContainsFunc(p.Alts[0].Match, func(m *pattern) bool { return m.match("/a") && !m.match("a") }) {
		return errors.New("its path takes relative ones: write path!: #Path or #Directory")
	}
	return nil
}

// judgeable returns an error when a rule names a field that the type does not have.
func (t *typeDef) judgeable() error {
	for _, r := range t.Rules {
		for _, name := range append([]string{r.If, r.Refuse, r.Beside, r.Program, r.Expression}, r.Need...) {
			if name != "" && t.Def.field(name) == nil {
				return fmt.Errorf("a rule names %.70q, which is no field of the type", name)
			}
		}
	}
	return nil
}

// Adopt adds types of the catalog's own. Call it before any manifest is read.
func (c *Catalog) Adopt(types ...OwnType) {
	for _, t := range types {
		c.loader.own[t.Name] = &t.typeDef
	}
}

// Decline records why one of the catalog's own types cannot be used. The findings for resources of that type include
// the reason.
func (c *Catalog) Decline(typ, why string) { c.loader.declined[typ] = why }

// typ returns the definition of a resource type, or nil when the type is unknown.
func (l *loader) typ(name string) *typeDef {
	if t := definitions.find(name); t.Def != nil {
		return t
	}
	return l.own[name]
}

// noOwnType returns the message and the hint for one of the catalog's own types that cannot be used.
func (l *loader) noOwnType(name string) (message, hint string) {
	if why := l.declined[name]; why != "" {
		return "the catalog's own type " + name + " cannot be used: " + why, ""
	}
	hint = cmp.Or(didYouMean(name, slices.Sorted(maps.Keys(l.own))), "a type of the catalog's own lies in plugins/"+name+"/")
	return "the catalog has no type " + clip(name), hint
}

// Types returns the resource types that the roles of the catalog declare, sorted.
func (c *Catalog) Types() []string {
	seen := map[string]bool{}
	for _, name := range c.roles {
		if ro, _ := c.role(name); ro != nil {
			for i := range ro.resources {
				seen[ro.resources[i].Type] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(seen))
}
