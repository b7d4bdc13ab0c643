package ufw

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// Declared is a resource: a rule, or the host's policy if Policy is set.
type Declared struct {
	Name, State, Action, Direction, Proto, From, To, Interface string
	Port                                                       any
	Policy, Outgoing, Routed                                   string
	OnlyDeclared                                               *bool `json:"only_declared"`
	KeepBans                                                   *bool `json:"keep_bans"`
	Previous                                                   string
	// Rules has the rule of each family, or nil.
	Rules [2]*Rule `json:"-"`

	earlier snapshot
}

// snapshot is the part of the saved configuration that one resource changes. An undo declares it in Previous.
type snapshot struct {
	Settings map[string]string `json:"settings,omitempty"`
	Rules    [2][]placed       `json:"rules"`
}

type placed struct {
	Index int    `json:"index"`
	Text  string `json:"text"`
	// After names the resources whose rules took precedence.
	After []string `json:"after,omitempty"`
}

// Parse decodes and validates a declared resource.
func Parse(record []byte) (*Declared, error) {
	d := &Declared{}
	err := json.Unmarshal(record, d)
	selects := d.Port != nil || d.From+d.To+d.Interface != ""
	switch {
	case err != nil:
	case d.Previous != "" && d.Policy == "" && !d.Present():
		d.Previous = "" // a rule that an undo restored is removed by name, because the other fields describe the undone one
	case d.Previous != "":
		if json.Unmarshal([]byte(d.Previous), &d.earlier) != nil || slices.ContainsFunc(managed, func(name string) bool {
			return !slices.Contains([]string{"", "yes", "no", "ACCEPT", "DROP", "REJECT"}, d.earlier.Settings[name])
		}) {
			err = errors.New("previous is reserved for gyrum undo")
		}
	case d.Policy != "":
		if selects || d.Action != "allow" || d.Direction != "in" || d.Proto != "any" {
			err = errors.New("policy applies to all traffic, so the fields of a rule need a resource of their own")
		}
	case d.Outgoing+d.Routed != "" || d.OnlyDeclared != nil || d.KeepBans != nil:
		err = errors.New("outgoing, routed, only_declared and keep_bans require policy")
	case selects:
		d.Rules, err = d.rules()
	}
	return d, err
}

// Present reports whether the resource is declared present.
func (d *Declared) Present() bool { return d.State != "absent" }

// Set is the resources of a host, in order.
type Set []*Declared

// Policy returns the resource that declares the policy, or nil.
func (set Set) Policy() *Declared {
	if i := slices.IndexFunc(set, func(d *Declared) bool { return d.Policy != "" && d.Previous == "" }); i >= 0 {
		return set[i]
	}
	return nil
}

// Contradiction returns why a resource cannot take effect together with the others, or "".
func (set Set) Contradiction(d *Declared, s *Saved) string {
	switch policy := set.Policy(); {
	case d.Previous != "":
	case d.Policy != "" && policy != d:
		return policy.Name + " declares ufw's policy too; keep one of them"
	case d.Present() && policy == nil:
		return "no resource enables ufw; declare {type: ufw_rule, name: default, policy: deny} after the rules"
	case d.Present() && d.Rules[V4] == nil && d.Rules[V6] != nil && len(s.Families()) == 1:
		return "ufw loads no IPv6 rules; set IPV6=yes in " + DefaultsPath
	}
	for i, other := range set {
		covered := d.Present() && d.Rules != [2]*Rule{}
		for family, r := range d.Rules {
			if r == nil {
				continue
			}
			o := other.Rules[family]
			if o != nil && other.Present() && !d.Present() && o.Match == r.Match && o.Action == r.Action {
				return other.Name + " declares the same rule present; keep one of them"
			}
			covered = covered && o != nil && other.Present() && o.Action != r.Action && o.covers(r.Match)
		}
		if covered && i < slices.Index(set, d) {
			return "the earlier rule " + other.Name + " matches all of this rule's traffic; declare this one first"
		}
	}
	return ""
}

// owner returns the position of the resource that a saved rule belongs to, by its comment or else by its traffic, or -1.
func (set Set) owner(r Rule, family int) int {
	if i := slices.IndexFunc(set, func(d *Declared) bool { return d.Policy == "" && d.Name == r.Owner }); i >= 0 {
		return i
	}
	if r.Owner != "" && set.Policy() == nil {
		return -1 // an undo or a cleanup does not know the other resources
	}
	return slices.IndexFunc(set, func(d *Declared) bool {
		want := d.Rules[family]
		return want != nil && want.Match == r.Match && (d.Present() || want.Action == r.Action)
	})
}

// manages reports whether a resource may replace or remove a saved rule.
func (set Set) manages(d *Declared, r Rule, family int) bool {
	if want := d.Rules[family]; d.Policy == "" && r.Owner != d.Name && (want == nil || want.Match != r.Match) {
		return false
	}
	i := set.owner(r, family)
	if d.Policy != "" {
		return i < 0 && d.Previous == "" && d.Present() && (d.OnlyDeclared == nil || *d.OnlyDeclared || r.Action == "") && !d.keeps(r)
	}
	return i >= 0 && set[i] == d
}

// keeps reports whether a policy leaves an undeclared rule in its place because it is another program's ban. d may be nil.
func (d *Declared) keeps(r Rule) bool {
	return d != nil && d.KeepBans != nil && *d.KeepBans && r.Owner == "" && (r.Action == "deny" || r.Action == "reject") && network(r.From).Bits() > 0
}

// Snapshot returns the value of Previous that restores a resource's part of s, or "" if it has none.
func (set Set) Snapshot(d *Declared, s *Saved) string {
	var shot snapshot
	for family, rules := range s.Rules {
		for i, r := range rules {
			if !set.manages(d, r, family) {
				continue
			}
			p := placed{Index: i, Text: r.Text}
			for _, o := range rules[:i] {
				if d.Policy == "" && o.Owner != r.Owner && o.Owner != "" && set.owner(o, family) >= 0 && o.conflicts(r) {
					p.After = append(p.After, o.Owner)
				}
			}
			shot.Rules[family] = append(shot.Rules[family], p)
		}
	}
	if d.Policy != "" {
		shot.Settings = map[string]string{enabled: "no", incoming: s.Setting(incoming), outgoing: s.Setting(outgoing), routed: s.Setting(routed)}
		if s.Enabled() {
			shot.Settings[enabled] = "yes"
		}
	} else if len(shot.Rules[V4])+len(shot.Rules[V6]) == 0 {
		return ""
	}
	raw, _ := json.Marshal(shot) // it has only strings and numbers
	return string(raw)
}

// Edit changes s as a resource declares, and describes each change.
func (set Set) Edit(d *Declared, s *Saved) (changes []string) {
	note := func(format string, args ...any) {
		if text := fmt.Sprintf(format, args...); !slices.Contains(changes, text) { // both families have most rules
			changes = append(changes, text)
		}
	}
	for _, name := range managed {
		if want := d.settings()[name]; want != "" && want != s.Setting(name) {
			note("set %s=%s", name, want)
			s.set(name, want)
		}
	}
	for _, family := range s.Families() {
		wanted := d.earlier.Rules[family]
		if d.Rules[family] != nil && d.Present() {
			wanted = []placed{set.place(d, s.Rules[family], family)}
		}
		rules := slices.DeleteFunc(s.Rules[family], func(r Rule) bool {
			goes := set.manages(d, r, family) && !d.accepts(r, family) && !slices.ContainsFunc(wanted, func(p placed) bool { return p.Text == r.Text })
			if goes {
				note("delete %s", r)
			}
			return goes
		})
		for _, p := range wanted {
			at := slices.IndexFunc(rules, func(r Rule) bool { return r.Text == p.Text })
			if at < 0 {
				at = min(max(p.Index, 0), len(rules))
				rules = slices.Insert(rules, at, parseRule(p.Text))
				note("add %s", rules[at])
			}
			if d.Previous == "" {
				if passed := set.raise(rules[:at+1], family); passed != nil {
					note("move before %s", passed)
				}
			}
			for i, r := at+1, rules[at]; i < len(rules); i++ {
				if slices.Contains(p.After, rules[i].Owner) {
					note("move after %s", rules[i])
					copy(rules[at:], rules[at+1:i+1])
					rules[i], at = r, i
				}
			}
		}
		s.Rules[family] = rules
	}
	return changes
}

func (d *Declared) settings() map[string]string {
	switch {
	case d.Policy == "" || d.Previous != "":
		return d.earlier.Settings
	case !d.Present():
		return map[string]string{enabled: "no"}
	}
	return map[string]string{enabled: "yes", incoming: targets[d.Policy], outgoing: targets[cmp.Or(d.Outgoing, "allow")], routed: targets[cmp.Or(d.Routed, "deny")]}
}

// accepts reports whether a saved rule does what the resource declares, whoever added it.
func (d *Declared) accepts(r Rule, family int) bool {
	want := d.Rules[family]
	return want != nil && d.Present() && r.Match == want.Match && r.Action == want.Action && cmp.Or(r.Owner, d.Name) == d.Name &&
		slices.EqualFunc(parseLines(r.Text), parseLines(want.Text), line.equal)
}

// place returns the saved rule that satisfies a resource, or else the declared one at the end.
func (set Set) place(d *Declared, rules []Rule, family int) placed {
	for _, r := range rules {
		if d.accepts(r, family) && set.manages(d, r, family) {
			return placed{Text: r.Text}
		}
	}
	return placed{Index: len(rules), Text: d.Rules[family].Text}
}

// raise moves the last rule before the first one that wrongly takes precedence, and returns that one, or nil. Rules that are declared
// earlier, and bans that are kept, move with it.
func (set Set) raise(rules []Rule, family int) *Rule {
	last := rules[len(rules)-1]
	own, policy := set.owner(last, family), set.Policy()
	first := slices.IndexFunc(rules, func(r Rule) bool {
		return r.conflicts(last) && set.owner(r, family) > own || r.shadows(last) && set.owner(r, family) < 0 && !policy.keeps(r)
	})
	if first < 0 {
		return nil
	}
	passed := rules[first]
	var moving, staying []Rule
	for _, r := range rules[first:] {
		if i := set.owner(r, family); i >= 0 && i <= own || i < 0 && policy.keeps(r) {
			moving = append(moving, r)
		} else {
			staying = append(staying, r)
		}
	}
	copy(rules[first:], append(moving, staying...))
	return &passed
}
