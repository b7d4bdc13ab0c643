package discover

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/util/lazy"
)

const policyName = "default"

var (
	policyWords = map[string]string{"ACCEPT": "allow", "DROP": "deny", "REJECT": "reject"}
	// shippedPolicies are the values in the package's /etc/default/ufw.
	shippedPolicies = map[string]string{"INPUT": "DROP", "OUTPUT": "ACCEPT", "FORWARD": "DROP"}
	policyLine      = lazy.Regexp(`(?m)^DEFAULT_(INPUT|OUTPUT|FORWARD)_POLICY=.*$`)
	notInRuleNames  = lazy.Regexp(`[^A-Za-z0-9._]+`)
)

// claimedByUFW reports whether ufw_rule resources express all that was changed in a file.
func (m *Machine) claimedByUFW(f *file) bool {
	if f.path != ufw.DefaultsPath {
		return f.path == ufw.ConfPath || slices.Contains(ufw.RulesPaths[:], f.path)
	}
	reset := policyLine().ReplaceAllStringFunc(string(f.raw), func(line string) string {
		chain := policyLine().FindStringSubmatch(line)[1]
		return fmt.Sprintf("DEFAULT_%s_POLICY=%q", chain, shippedPolicies[chain])
	})
	return m.asShipped(&file{path: f.path, raw: []byte(reset)})
}

func (m *Machine) readUFW() (*ufw.Saved, error) {
	var failure error
	read := func(path string) string {
		raw, err := os.ReadFile(m.host.path(path))
		failure = cmp.Or(failure, err)
		return string(raw)
	}
	s := &ufw.Saved{Defaults: read(ufw.DefaultsPath), Conf: read(ufw.ConfPath)}
	for family, path := range ufw.RulesPaths {
		damaged := s.ReadRules(family, read(path))
		failure = cmp.Or(failure, damaged)
	}
	return s, failure
}

// firewall declares ufw's rules and its policy.
func (p *proposal) firewall() {
	of := p.m.packages["ufw"]
	if of == nil {
		return
	}
	r := p.ofPackage(of)
	if found, err := p.ufwResources(r); err != nil {
		r.omit("the rules of ufw", Unsupported, err.Error())
	} else {
		for _, x := range found {
			p.add(r, x)
		}
	}
}

// ufwResources returns the rules that are not declared yet, followed by the policy.
func (p *proposal) ufwResources(r *Role) (found []Resource, err error) {
	saved, err := p.m.readUFW()
	if err != nil {
		return nil, err
	}
	if slices.Contains(p.known.Paths, ufw.RulesPaths[ufw.V4]) {
		return nil, fmt.Errorf("a role declares the file %s, which does not enable ufw; delete that resource and adopt again", ufw.RulesPaths[ufw.V4])
	}
	var declared ufw.Set
	for _, res := range p.known.Resources {
		if res.Type != "ufw_rule" {
			continue
		}
		if d, err := ufw.Parse(res.Declared); err == nil {
			declared = append(declared, d)
		}
	}
	set, complete := ufw.Set{{Policy: "deny"}}, true
	keepsBans := p.m.packages["fail2ban"] != nil
	for _, rule := range savedRules(saved) {
		if keepsBans && strings.Contains(rule.Text, hex.EncodeToString([]byte("by Fail2Ban"))) {
			continue
		}
		x := ruleResource(rule)
		for n, name := 2, x.Name(); slices.ContainsFunc(set, func(d *ufw.Declared) bool { return d.Name == x.Name() }); n++ {
			x.Set("name", name+"-"+strconv.Itoa(n))
		}
		d, why := parseRule(x, rule)
		if why == "" && append(set, d).Contradiction(d, saved) != "" {
			why = "an earlier rule matches all of its traffic"
		}
		if why != "" {
			r.omit("ufw rule "+strings.Replace(rule.String(), "!out_", " out on ", 1), Unsupported, why)
			complete = false
			continue
		}
		if strings.HasPrefix(rule.Text, "### tuple ### "+rule.Action+"_log") {
			r.omit("the logging of ufw rule "+rule.String(), Unsupported, "")
		}
		if set = append(set, d); !p.has(x.ID()) && !slices.ContainsFunc(declared, func(o *ufw.Declared) bool { return sameRule(o, d) }) {
			found = append(found, x)
		}
	}
	if level := saved.Setting("LOGLEVEL"); level != "" && level != "low" {
		r.omit("ufw's logging level "+level, Unsupported, "")
	}
	if declared.Policy() == nil && !p.has("ufw_rule:"+policyName) && (saved.Enabled() || len(found) > 0) {
		found = append(found, policyResource(saved, complete, keepsBans))
	}
	return found, nil
}

// savedRules merges the rules of the families, and keeps the order of each. An empty address stands for any of both families.
func savedRules(s *ufw.Saved) (all []ufw.Rule) {
	neutral := func(r ufw.Rule) ufw.Rule {
		for _, address := range []*string{&r.From, &r.To} {
			if *address == "0.0.0.0/0" || *address == "::/0" {
				*address = ""
			}
		}
		return r
	}
	var six []ufw.Rule
	if len(s.Families()) > 1 {
		six = s.Rules[ufw.V6]
	}
	for _, r := range s.Rules[ufw.V4] {
		both := neutral(r)
		at := slices.IndexFunc(six, func(o ufw.Rule) bool { return o.Action == r.Action && neutral(o).Match == both.Match })
		switch {
		case at >= 0:
			all, six = append(append(all, six[:at]...), both), six[at+1:]
		case len(s.Families()) == 1 || both.From+both.To != "":
			all = append(all, both)
		default:
			all = append(all, r)
		}
	}
	return append(all, six...)
}

func ruleResource(rule ufw.Rule) Resource {
	x := NewResource("ufw_rule", "name", "")
	words := []string{rule.Action}
	if rule.Action != "allow" {
		x.Set("action", rule.Action)
	}
	if strings.HasSuffix(rule.To, "/0") { // from selects the family
		rule.To = ""
	}
	if strings.HasSuffix(rule.From, "/0") && rule.To != "" {
		rule.From = ""
	}
	for _, f := range []struct{ name, value, word string }{
		{"direction", rule.Direction, ""}, {"port", rule.Port, ""}, {"proto", rule.Proto, ""},
		{"from", rule.From, "from"}, {"to", rule.To, "to"}, {"interface", rule.Interface, "on"},
	} {
		if f.value == "" || f.value == "any" || f.name == "direction" && f.value == "in" {
			continue
		}
		if number, err := strconv.Atoi(f.value); err == nil && f.name == "port" {
			x.Set(f.name, number)
		} else {
			x.Set(f.name, f.value)
		}
		words = append(words, f.word, f.value)
	}
	if rule.Port == "any" && rule.From+rule.To+rule.Interface == "" {
		x.Set("from", "any")
	}
	name := strings.Trim(notInRuleNames().ReplaceAllString(strings.Join(words, " "), "-"), "-")
	x.Set("name", cmp.Or(rule.Owner, name[:min(len(name), 90)]))
	if _, comment, _ := strings.Cut(strings.SplitN(rule.Text, "\n", 2)[0], " comment="); rule.Owner == "" {
		if text, _ := hex.DecodeString(comment); plain(text) {
			x.Comment = string(text)
		}
	}
	return x
}

// parseRule returns a resource as the type reads it, or why it does not express the saved rule.
func parseRule(x Resource, rule ufw.Rule) (d *ufw.Declared, why string) {
	switch {
	case rule.Action == "":
		return nil, "ufw did not write it"
	case rule.Direction == "routed":
		return nil, "ufw_rule has no route rules"
	case rule.FromPort != "any":
		return nil, "ufw_rule has no source ports"
	}
	fields := map[string]any{"action": "allow", "direction": "in", "proto": "any"}
	for _, f := range x.Given {
		fields[f.Name] = f.Value
	}
	raw, _ := json.Marshal(fields) // it has only strings and numbers
	d, err := ufw.Parse(raw)
	if err != nil {
		return nil, err.Error()
	}
	return d, x.Invalid()
}

func sameRule(a, b *ufw.Declared) bool {
	return slices.EqualFunc(a.Rules[:], b.Rules[:], func(x, y *ufw.Rule) bool { return x == y || x != nil && y != nil && x.Match == y.Match })
}

// policyResource declares the default policies. Unless the rules are complete, it keeps undeclared ones.
func policyResource(s *ufw.Saved, complete, keepsBans bool) Resource {
	x := NewResource("ufw_rule", "name", policyName)
	for _, f := range [][2]string{{"policy", "INPUT"}, {"outgoing", "OUTPUT"}, {"routed", "FORWARD"}} {
		if value := s.Setting("DEFAULT_" + f[1] + "_POLICY"); f[0] == "policy" || value != shippedPolicies[f[1]] {
			x.Set(f[0], cmp.Or(policyWords[value], "deny"))
		}
	}
	if !complete {
		x.Set("only_declared", false)
	} else if keepsBans {
		x.Set("keep_bans", true)
	}
	if !s.Enabled() {
		x.Set("state", "absent")
		x.Comment = "ufw is disabled on the adopted host."
	}
	return x
}

// takeFirewall declares one rule. The policy deletes undeclared rules, so a host without one gets all of them.
func (p *proposal) takeFirewall(name string) (*Role, []Resource, error) {
	of := p.m.packages["ufw"]
	if of == nil {
		return nil, nil, errors.New("the package ufw is not installed")
	}
	r := p.ofPackage(of)
	found, err := p.ufwResources(r)
	if err != nil {
		return nil, nil, err
	}
	var names []string
	for _, x := range found {
		names = append(names, x.Name())
	}
	switch at := slices.Index(names, name); {
	case len(names) == 0:
		return nil, nil, errors.New("ufw has no undeclared rule that a resource can express")
	case at < 0:
		return nil, nil, fmt.Errorf("ufw has no undeclared rule %s; it has %s", name, strings.Join(names, ", "))
	case !slices.Contains(names, policyName):
		found = found[at : at+1]
	}
	return r, found, nil
}
