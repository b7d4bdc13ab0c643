package role

import (
	"bytes"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

// Resource is a resource as a person would write it: only the fields that say something.
type Resource struct {
	// Type is empty for a comment that stands for itself.
	Type string
	// Comment stands above the resource.
	Comment string
	Given   []Field
}

// Field is a field of a resource.
type Field struct {
	Name  string
	Value any // a string, a bool, a list of strings, or a map of variables
}

// SecretRef is a value that the host keeps for itself.
type SecretRef struct {
	Ref string `yaml:"secret_ref"`
}

// Set adds a field, or gives it another value.
func (r *Resource) Set(name string, value any) {
	r.Given = slices.Clone(r.Given)
	if at := slices.IndexFunc(r.Given, func(f Field) bool { return f.Name == name }); at >= 0 {
		r.Given[at].Value = value
		return
	}
	r.Given = append(r.Given, Field{Name: name, Value: value})
}

// SetContent replaces the empty content of a file by the field that has it.
func (r *Resource) SetContent(name string, value any) {
	r.Given = slices.Clone(r.Given)
	r.Given[slices.IndexFunc(r.Given, func(f Field) bool { return f.Name == "content" })] = Field{Name: name, Value: value}
}

// SetUnless sets a field unless the value is its default.
func (r *Resource) SetUnless(name string, value, fallback any) {
	if value != fallback {
		r.Set(name, value)
	}
}

// Value returns the value of a field, or nil.
func (r Resource) Value(name string) any {
	for _, f := range r.Given {
		if f.Name == name {
			return f.Value
		}
	}
	return nil
}

// Text returns the value of a field that is a text, or "".
func (r Resource) Text(name string) string {
	text, _ := r.Value(name).(string)
	return text
}

// Fields lists the names of the fields.
func (r Resource) Fields() []string {
	var names []string
	for _, f := range r.Given {
		names = append(names, f.Name)
	}
	return names
}

// Name returns the name or the path of the resource.
func (r Resource) Name() string {
	name, _ := r.Given[0].Value.(string)
	return name
}

// widest is the longest line on which a whole resource stands.
const widest = 110

// YAML returns the resource as an item of a list.
func (r Resource) YAML() string {
	n := &yaml.Node{Kind: yaml.MappingNode}
	add := func(name string, value any) {
		var v yaml.Node
		if err := v.Encode(value); err != nil {
			panic(err) // the fields have only strings, lists and maps of them
		}
		n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: name}, styled(&v))
	}
	add("type", r.Type)
	for _, f := range r.Given {
		add(f.Name, f.Value)
	}
	var b strings.Builder
	for line := range strings.Lines(r.Comment) {
		b.WriteString("  # " + strings.TrimSuffix(line, "\n") + "\n")
	}
	if r.Type == "" {
		return b.String()
	}
	n.Style = yaml.FlowStyle
	if line := marshal(n); len(line) <= widest && strings.Count(line, "\n") == 1 && !strings.Contains(line, `\n`) && !strings.Contains(line, "secret_ref") {
		return b.String() + "  - " + line
	}
	n.Style = 0
	for i, line := range strings.SplitAfter(strings.TrimSuffix(marshal(n), "\n"), "\n") {
		switch {
		case i == 0:
			line = "  - " + line
		case line != "\n":
			line = "    " + line
		}
		b.WriteString(line)
	}
	return b.String() + "\n"
}

// styled chooses how a value is written: references on one line, and texts of several lines as such.
func styled(n *yaml.Node) *yaml.Node {
	switch {
	case n.Kind == yaml.MappingNode && len(n.Content) == 2 && n.Content[0].Value == "secret_ref":
		n.Style, n.Content[1].Style = yaml.FlowStyle, yaml.DoubleQuotedStyle
		return n
	case n.Kind == yaml.ScalarNode && strings.Contains(n.Value, "\n"):
		n.Style = yaml.LiteralStyle
	}
	for _, child := range n.Content {
		styled(child)
	}
	return n
}

func marshal(value any) string {
	var b bytes.Buffer
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	if err := e.Encode(value); err != nil {
		panic(err) // the fields have only strings, lists and maps of them
	}
	return b.String()
}
