package definitions

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/cuecontext"
)

// Rule is a rule across the fields of a type, as #Rule in cue/rules.cue describes it. engine/catalog reads its JSON
// from the exported definition of a catalog's own type.
type Rule struct {
	Beside     string `json:"beside,omitempty"`
	Expression string `json:"expression,omitempty"`
	Hint       string `json:"hint"`
	// If and Is are the field and the value of the condition in when. Is is the value as text. If is empty for a rule
	// that always holds.
	If       string   `json:"if,omitempty"`
	Is       string   `json:"is,omitempty"`
	Matching Pattern  `json:"matching,omitempty"`
	Message  string   `json:"message"`
	Need     []string `json:"need,omitempty"`
	Program  string   `json:"program,omitempty"`
	Refuse   string   `json:"refuse,omitempty"`

	name, brief string
	value       any // the value in when, not yet as text
}

// told returns the message that cue vet and editors show.
func (r *Rule) told() string {
	return cmp.Or(r.brief, r.Message+"; "+r.Hint)
}

// isBesideFlag reports whether the rule is a need beside a field whose default is false.
func (r *Rule) isBesideFlag(def Alt) bool {
	beside := def.field(r.Beside)
	return r.Need != nil && beside != nil && beside.Default == false
}

// readRules reads the value of #rules.
func readRules(f *ast.Field) ([]Rule, error) {
	value := cuecontext.New().BuildExpr(f.Value)
	named, err := value.Fields()
	if err != nil {
		return nil, fmt.Errorf("#rules: %w", err)
	}
	var rules []Rule
	for named.Next() {
		raw, err := named.Value().MarshalJSON()
		if err != nil {
			return nil, fmt.Errorf("#rules: %w", err)
		}
		rule := Rule{name: named.Selector().Unquoted()}
		in := struct {
			*Rule
			When  map[string]any
			Brief string
		}{Rule: &rule}
		strict := json.NewDecoder(bytes.NewReader(raw))
		strict.DisallowUnknownFields()
		if err := strict.Decode(&in); err != nil {
			return nil, fmt.Errorf("#rules.%s: %w", rule.name, err)
		}
		if rule.If+rule.Is != "" || len(in.When) > 1 {
			return nil, fmt.Errorf("#rules.%s: a condition is when, with one field", rule.name)
		}
		rule.brief = in.Brief
		for rule.If, rule.value = range in.When {
			rule.Is = fmt.Sprint(rule.value)
		}
		rules = append(rules, rule)
	}
	return rules, nil
}

// checkRules returns an error for rules that are incomplete or contradict themselves.
func checkRules(rules []Rule, def Alt) error {
	for _, r := range rules {
		forms := 0
		for _, given := range []bool{r.Need != nil, r.Refuse != "", r.Program != "", r.Expression != ""} {
			if given {
				forms++
			}
		}
		switch {
		case forms != 1:
			return fmt.Errorf("#rules.%s has %d of need, refuse, program and expression; write one of them", r.name, forms)
		case r.Message == "" || r.Hint == "":
			return fmt.Errorf("#rules.%s: message and hint say what is wrong and what to write", r.name)
		case r.Refuse == "" && (r.Matching != "" || r.Beside != "" && r.Need == nil):
			return fmt.Errorf("#rules.%s: beside and matching belong to refuse, and beside also to need", r.name)
		}
		for _, name := range append(slices.Clone(r.Need), r.Refuse, r.Program, r.Expression, r.Beside, r.If) {
			within := def
			outer, _, _ := strings.Cut(cmp.Or(r.Beside, r.Program), ".")
			mayNest := r.Need != nil || r.Program != ""
			if inner, nested := strings.CutPrefix(name, outer+"."); nested && mayNest && def.field(outer) != nil {
				within, name = def.field(outer).Alts[0], inner
			}
			if name != "" && within.field(name) == nil {
				return fmt.Errorf("#rules.%s names %s, which is not a field of the type", r.name, name)
			}
		}
	}
	return nil
}
