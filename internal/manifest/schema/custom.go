package schema

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
)

// OwnPrefix is the prefix of a catalog's own resource types. It prevents conflicts with the types of later gyrum
// versions.
const OwnPrefix = "x_"

var ownName = lazy.Regexp(`^x_[a-z0-9_]{1,61}$`)

// ParseType reads and checks a type.json file. It also returns the digests of its sources.
func ParseType(raw []byte) (t Type, sources map[string]string, err error) {
	strict, err := canonical.Transform(raw)
	if err == nil {
		strict, err = currentOwnType(strict)
	}
	if err != nil {
		return t, nil, err
	}
	dec := json.NewDecoder(bytes.NewReader(strict))
	dec.DisallowUnknownFields()
	file := struct {
		*Type
		Sources map[string]string
	}{Type: &t}
	if err := dec.Decode(&file); err != nil {
		return t, nil, err
	}
	if !ownName().MatchString(t.Name) {
		return t, nil, fmt.Errorf("%.70q is not a custom type name: it must begin with %s", t.Name, OwnPrefix)
	}
	if err = t.Def.whole(); err == nil {
		err = usable(t.Name, t.Def)
	}
	if err == nil {
		err = t.judgeable()
	}
	if err != nil {
		return t, nil, fmt.Errorf("type %s: %w", t.Name, err)
	}
	return t, file.Sources, nil
}

// UnmarshalJSON reads a pattern and checks that it is a valid regular expression.
func (p *Pattern) UnmarshalJSON(raw []byte) error {
	if err := json.Unmarshal(raw, &p.Text); err != nil {
		return err
	}
	_, err := regexp.Compile(p.Text)
	return err
}

// kinds lists the kinds that a definition may name.
var kinds = []Kind{String, Bool, Int, List, Map, "any"}

// whole returns an error when a definition from a file lacks something that the generated table always has.
func (a *Alt) whole() error {
	if a == nil || !slices.Contains(kinds, a.Kind) || slices.Contains(a.Match, nil) || slices.Contains(a.Reject, nil) {
		return errors.New("a value has an unknown kind, or an empty pattern")
	}
	var values []*Value
	if a.Items != nil {
		values = append(values, a.Items)
	}
	for i := range a.Fields {
		values = append(values, &a.Fields[i].Value)
	}
	for i := range a.Labels {
		if l := &a.Labels[i]; slices.Contains(l.Match, nil) || slices.Contains(l.Reject, nil) {
			return errors.New("a label has an empty pattern")
		}
		values = append(values, &a.Labels[i].Value)
	}
	for _, v := range values {
		// JSON has rounded larger numbers. The generated table has its defaults as int.
		n, isNumber := v.Default.(float64)
		isInteger := isNumber && n == float64(int(n)) && max(n, -n) < 1<<53
		if isInteger {
			v.Default = int(n)
		}
		switch v.Default.(type) {
		case nil, string, bool, int:
		default:
			return fmt.Errorf("a default is a string, a boolean or an integer of at most 53 bits, not %v", v.Default)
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
func usable(name string, def *Alt) error {
	if def.Kind != Map {
		return errors.New("its definition is not a struct")
	}
	typ, id := def.Field("type"), def.Field("id")
	switch {
	case typ == nil || !typ.Required || len(typ.Alts) != 1 || !slices.Equal(typ.Alts[0].Enum, []string{name}):
		return fmt.Errorf(`it needs type!: %q`, name)
	case id == nil || len(id.Alts) != 1 || id.Alts[0].ID == "":
		return fmt.Errorf(`it needs id?: "%s:\(FIELD)", with the field that names a resource`, name)
	case len(def.Labels) > 0 || def.Open:
		return errors.New("its fields are not a closed set")
	}
	for key := range strings.SplitSeq(id.Alts[0].ID, "#") {
		f := def.Field(key)
		if f == nil || !f.Required || len(f.Alts) != 1 || f.Alts[0].Kind != String {
			return fmt.Errorf("the field %s, of which an id is made, is not a required string", key)
		}
	}
	if err := def.makeable(); err != nil {
		return err
	}
	p := def.Field("path")
	if p == nil {
		return nil
	}
	form := p.Alts[0]
	if !p.Required && p.Default == nil && len(p.Alts) == 1 && len(form.Enum) == 1 {
		form.Made, p.Hint = form.Enum, cmp.Or(p.Hint, fmt.Sprintf("%q", form.Enum[0])) // 0.3.0 exported a fixed path as an optional field
	}
	if i := slices.IndexFunc(form.Enum, func(path string) bool { return !AnyPath().Accepts(path) }); i >= 0 {
		return fmt.Errorf("its path %.70q is not an absolute path without .. elements", form.Enum[i])
	}
	if form.Enum == nil && form.Made == nil && !slices.ContainsFunc(form.Match, func(m *Pattern) bool { return m.Match("/a") && !m.Match("a") }) {
		return errors.New("its path takes relative ones: write path!: #Path or #Directory")
	}
	return nil
}

// judgeable returns an error when a rule names a field that the type does not have.
func (t *Type) judgeable() error {
	for _, r := range t.Rules {
		for _, name := range append([]string{r.If, r.Refuse, r.Beside, r.Program, r.Expression}, r.Need...) {
			if name != "" && t.Def.Field(name) == nil {
				return fmt.Errorf("a rule names %.70q, which is not a field of the type", name)
			}
		}
	}
	return nil
}

// makeable returns an error when a definition from a file makes a field of something that is no field with a single value.
func (a *Alt) makeable() error {
	for i := range a.Fields {
		for _, form := range a.Fields[i].Alts {
			if form.Made == nil {
				continue
			}
			if len(a.Fields[i].Alts) > 1 || form.Kind != String || len(form.Made)%2 == 0 {
				return errors.New(a.Fields[i].Name + " is derived from other fields and cannot be anything else")
			}
			for j := 1; j < len(form.Made); j += 2 {
				from := a.Field(form.Made[j])
				if from == nil || slices.ContainsFunc(from.Alts, func(a *Alt) bool { return a.Made != nil || a.ID != "" }) {
					return fmt.Errorf("%s is derived from %.70q, which is not a field that a manifest gives", a.Fields[i].Name, form.Made[j])
				}
			}
		}
	}
	return nil
}

// ownTypeFormat is the newest known version of type.json.
const ownTypeFormat = 1

// currentOwnType returns a type.json with the member names that OwnType decodes. Version 1 exists in two spellings; the earlier one has
// the member "definition". raw must be canonical JSON.
func currentOwnType(raw []byte) ([]byte, error) {
	if err := drift.CheckFormat(raw, "format", ownTypeFormat); err != nil {
		return nil, err
	}
	if m := canonical.Members(raw); m.Get("definition") == nil && m.Get("format") == nil {
		return raw, nil
	}
	var file map[string]any
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	if err := dec.Decode(&file); err != nil {
		return nil, err
	}
	delete(file, "format")
	respell(file)
	return json.Marshal(file)
}

// respelled has the member names whose spellings differ in more than case.
var respelled = map[string]string{"type": "Name", "definition": "Def", "non_empty": "NonEmpty", "min_items": "MinItems"}

// respell renames members at any depth. The names of a type's fields are values, so they stay as they are.
func respell(v any) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			respell(item)
		}
	case map[string]any:
		for from, to := range respelled {
			if value, has := v[from]; has && v[to] == nil {
				v[to] = value
				delete(v, from)
			}
		}
		for _, member := range v {
			respell(member)
		}
	}
}
