package ansiblerun

import (
	"context"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/util/lazy"
)

// ufwRule is a ufw_rule resource on its way out of the copy.
type ufwRule struct {
	Name   string
	Fields [][2]string
}

// ufwFile matches the files that ufw_rule resources write.
var ufwFile = lazy.Regexp(`^/etc/(ufw/((user|after)6?\.rules|ufw\.conf)|default/ufw)$`)

var ufwRules = lazy.Regexp(`^/etc/ufw/user6?\.rules$`)

// readFirewall adopts ufw's final rules in the copy. If that fails, the roles get its files.
func (r *recorder) readFirewall() {
	if !slices.ContainsFunc(r.Steps, func(s *step) bool { return s.is("ufw") && !s.Failed }) {
		return
	}
	m, err := discover.Read(context.Background(), discover.ThisHost())
	if err != nil {
		return
	}
	roles, _ := m.Take([]string{"ufw_rule:default"}, "ufw", discover.Declared{})
	for _, role := range roles {
		for _, x := range role.Resources {
			if x.Type != "ufw_rule" {
				continue
			}
			rule := ufwRule{Name: x.Name()}
			for _, field := range x.Fields()[1:] {
				if !oneOf(field, "only_declared keep_bans") {
					rule.Fields = append(rule.Fields, [2]string{field, scalar(x.Value(field))})
				}
			}
			r.Firewall = append(r.Firewall, rule)
		}
	}
}

// declaresRules reports whether ufw_rule resources stand for a step.
func (d *deriver) declaresRules(s *step) bool { return s.is("ufw") && d.Firewall != nil }

// ufwRule returns the rule that a task adds or deletes. It has no fields if a ufw_rule cannot express it.
func (s *step) ufwRule() (rule ufwRule) {
	if s.arg("name", "app") != "" || s.arg("from_port") != "" || s.yes("route") {
		return rule
	}
	direction := strings.TrimSuffix(strings.TrimSuffix(s.arg("direction"), "coming"), "going")
	if s.arg("interface_out", "if_out") != "" {
		direction = "out"
	}
	var words []string
	for _, f := range [][2]string{{"action", s.arg("rule")}, {"direction", direction}, {"port", s.arg("to_port", "port")}, {"proto", s.arg("proto", "protocol")},
		{"from", s.arg("from_ip", "from", "src")}, {"to", s.arg("to_ip", "dest", "to")}, {"interface", s.arg("interface", "if", "interface_in", "if_in", "interface_out", "if_out")}} {
		if f[1] != "" && f[1] != "any" && f != [2]string{"direction", "in"} {
			rule.Fields, words = append(rule.Fields, f), append(words, f[1])
		}
	}
	rule.Name = "no-" + strings.Join(alphanumeric().FindAllString(strings.Join(words, " "), -1), "-")
	return rule
}

func (r ufwRule) fields() map[string]string {
	fields := map[string]string{"action": "allow"}
	for _, f := range r.Fields {
		fields[f[0]] = strings.TrimSuffix(f[1], "/32")
	}
	return fields
}

func (r ufwRule) same(other ufwRule) bool { return maps.Equal(r.fields(), other.fields()) }

// ownRules returns the machine's final rules and policy without the rules that no task asks for, after those that tasks delete.
func (d *deriver) ownRules(steps []*step) (rules []ufwRule) {
	var added []ufwRule
	unknown := 0 // the tasks whose rule is not recognized, such as one for an application profile
	for _, s := range d.Steps {
		if s.is(commandModules) && ufwCommand().MatchString(s.commandLine()) {
			unknown++
		}
	}
	for _, s := range steps {
		rule := s.ufwRule()
		switch present := slices.ContainsFunc(d.Firewall, rule.same); {
		case s.arg("state") == "reset":
			d.refuse(s, s.Module, "it deletes all rules, but the roles keep those of others; remove only_declared from the policy")
		case s.arg("rule") == "":
		case !s.yes("delete") && present && rule.Fields != nil:
			added = append(added, rule)
		case !s.yes("delete"):
			unknown++
		case rule.Fields == nil:
			d.refuse(s, s.Module, "a ufw_rule cannot name the rule that it deletes")
		case !present:
			rules = append(rules, ufwRule{rule.Name, append(rule.Fields, [2]string{"state", "absent"})})
		}
	}
	var unasked []string
	for _, rule := range d.Firewall {
		if asked := rule.fields()["policy"] != "" || slices.ContainsFunc(added, rule.same); asked || unknown > 0 {
			if rules = append(rules, rule); !asked {
				unasked = append(unasked, rule.Name)
			}
		}
	}
	if len(unasked) > unknown {
		d.refuse(steps[len(steps)-1], strings.Join(unasked, ", "), "the roles have these rules of this machine; delete those that the playbook does not ask for")
	}
	return rules
}

var ufwCommand = lazy.Regexp(`\bufw\s.*\b(allow|deny|reject|limit)\b`)

// declareFirewall declares the rules at the place of the last task for ufw.
func (d *deriver) declareFirewall() {
	steps := slices.DeleteFunc(slices.Clone(d.Steps), func(s *step) bool { return !d.declaresRules(s) || s.Failed })
	if len(steps) == 0 {
		return
	}
	s := steps[len(steps)-1]
	if slices.ContainsFunc(d.Firewall, func(r ufwRule) bool { return r.fields()["state"] == "absent" }) {
		if !slices.ContainsFunc(steps, func(s *step) bool { return oneOf(s.arg("state"), "disabled reset") }) {
			for _, s := range steps {
				d.refuse(s, s.Module, "ufw is disabled on this machine, and the roles would disable it on every host; enable it in the playbook")
			}
			return
		}
	}
	for _, rule := range d.ownRules(steps) {
		it := d.declare(s, discover.NewResource("ufw_rule", "name", rule.Name))
		for _, f := range rule.Fields {
			if it.Set(f[0], f[1]); f[0] == "port" {
				it.Set(f[0], typed(f[1]))
			}
		}
		if it.Value("policy") != nil {
			it.Set("only_declared", false) // Ansible keeps the rules of others
		}
	}
}
