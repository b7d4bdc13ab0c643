package starter

import (
	"fmt"
	"strings"

	"gopkg.in/yaml.v3"
)

// formWidth is the width to which the comments of a form are wrapped.
const formWidth = 80

// valueRule is the part of a constraint that a form shows. gyrum lint explains the rest when a
// value breaks it.
type valueRule struct {
	Kind     string
	Optional bool
	Choices  []string
	Min, Max string
}

// form is a role's values in the form of a host's record.
type form struct {
	strings.Builder
	rules map[string]valueRule
}

// Form returns the role's values with their defaults, one on each line, to be pasted into a host's
// record. Comments say what they mean, and which are required.
func (r Role) Form() string {
	f := &form{}
	var values yaml.Node
	_ = yaml.Unmarshal([]byte(r.Constraints), &f.rules) // the library's manifests are valid
	_ = yaml.Unmarshal([]byte(r.Name+":\n"+r.Values), &values)

	f.comment("", r.Description)
	fmt.Fprintf(f, "%s:\n", r.Name)
	f.fields(values.Content[0].Content[1], "  ", "")
	return f.String()
}

// fields writes the fields of a mapping. prefix begins the names of their constraints.
func (f *form) fields(mapping *yaml.Node, indent, prefix string) {
	for i := 0; i < len(mapping.Content); i += 2 {
		key := mapping.Content[i]
		value := mapping.Content[i+1]
		for line := range strings.Lines(key.HeadComment) {
			f.comment(indent, strings.TrimPrefix(line, "#"))
		}

		name := key.Value
		remark := f.rules[prefix+name].remark(prefix+name, value)
		if name == "*" {
			name = `"*"`
			remark = " # one entry for each name: replace the *, or delete the entry"
		}

		if value.Kind == yaml.MappingNode && len(value.Content) > 0 {
			fmt.Fprintf(f, "%s%s:%s\n", indent, name, remark)
			f.fields(value, indent+"  ", prefix+key.Value+".")
			continue
		}
		text, _ := yaml.Marshal(value) // it was parsed
		separator := " "
		if value.Kind == yaml.SequenceNode && value.Style != yaml.FlowStyle {
			separator = "\n" + indent + "  "
		}
		lines := strings.ReplaceAll(strings.TrimSpace(string(text)), "\n", separator)
		fmt.Fprintf(f, "%s%s:%s%s%s\n", indent, name, separator, lines, remark)
	}
}

// comment writes a text as comment lines.
func (f *form) comment(indent, text string) {
	line := indent + "#"
	for word := range strings.FieldsSeq(text) {
		if len(line)+len(" ")+len(word) > formWidth {
			fmt.Fprintln(f, line)
			line = indent + "#"
		}
		line += " " + word
	}
	fmt.Fprintln(f, line)
}

// databasePassword is optional by its constraint, but the roles require it of a user who is
// present.
const databasePassword = "users.*.password"

// remark returns the comment at the end of the line of a value with this name and default, or "".
func (r valueRule) remark(name string, value *yaml.Node) string {
	var parts []string
	switch {
	case value.Tag != "!!null":
	case name == databasePassword:
		parts = append(parts, "required unless absent")
	case r.Optional:
		parts = append(parts, "optional")
	default:
		parts = append(parts, "required")
	}

	switch {
	case r.Kind == "secret":
		parts = append(parts, "a secret_ref; see gyrum secret set")
	case len(r.Choices) > 1:
		last := len(r.Choices) - 1
		parts = append(parts, strings.Join(r.Choices[:last], ", ")+" or "+r.Choices[last])
	case r.Min != "" && r.Max != "":
		parts = append(parts, r.Min+" to "+r.Max)
	}

	if len(parts) == 0 {
		return ""
	}
	return " # " + strings.Join(parts, ": ")
}
