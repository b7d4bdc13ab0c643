package catalog_test

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/testdata/fixture"
)

// Four values have the same last name. A boolean is refused only for those that a condition names.
func TestAConditionTestsTheValueWithItsWholeName(t *testing.T) {
	const defaults = "{a: {x: t}, b: {x: t}, s: {'*': {x: t}}, x: t}"
	settings := map[string]string{"a": "a: {x: off}", "b": "b: {x: false}", "s": "s: {k: {x: no}}", "x": "x: off"}
	looped := func(over string) string {
		return "- {type: file, path: '/f${each:key}', template: a.tmpl, for_each: " + over + "}"
	}
	for _, c := range []struct{ resources, template, refused string }{
		{templated, "{{if .values.a.x}}{{end}}{{.values.b.x}}", "a"},
		{templated, "{{with .values.b}}{{if .x}}{{end}}{{else}}{{if .values.x}}{{end}}{{end}}", "b x"},
		{templated, "{{with .values.b}}{{if $.values.a.x}}{{end}}{{end}}", "a"},
		{templated, "{{range .values.s}}{{with .x}}{{end}}{{end}}", "s"},
		{templated, "{{range $k, $v := .values.s}}{{if $v.x}}{{end}}{{end}}", "s"},
		{templated, `{{range $k, $v := .values.s}}{{if index $.values.s $k "x"}}{{end}}{{end}}`, "s"},
		{templated, `{{$k := "a"}}{{if index .values $k "x"}}{{end}}`, "a"},
		{templated, `{{if (index .values "b").x}}{{end}}`, "b"},
		{templated, "{{$v := .values.a.x}}{{if 1}}{{$v := .values.b.x}}{{$v}}{{end}}{{if $v}}{{end}}", "a"},
		{templated, "{{$v := .values.a}}{{if 1}}{{$v = .values.b}}{{end}}{{if $v.x}}{{end}}", "a b"},
		{templated, "{{or .values.a.x .values.b.x}}", "a"},
		{templated, "{{if and .values.a.x .values.b.x}}{{end}}", "a b"},
		{templated, `{{define "d"}}{{if $.x}}{{end}}{{end}}{{template "d" .values.b}}`, "b"},
		{templated, `{{define "d"}}{{if .x}}{{end}}{{if 0}}{{template "d" .}}{{end}}{{end}}{{template "d" .values.a}}`, "a"},
		{templated, `{{define "unused"}}{{if .x}}{{end}}{{end}}t`, ""},
		{templated, "{{range $v := .values.a}}{{if $v}}{{end}}{{end}}{{.values.x | not}}", ""},
		{looped("s"), "{{if .each.value.x}}{{end}}", "s"},
		{looped(`["${value:b}"]`), "{{if .each.value.x}}{{end}}", "b"},
		{"- {for_each: s, resources: [{type: file, path: /f, template: a.tmpl, for_each: [1]}]}", "{{if .each.parent.value.x}}{{end}}", "s"},
		{"- {type: group, name: g, when: {a.x: {set: true}}}", "", "a"},
		{"- {type: group, name: g, for_each: s, when: {'each:value.x': {set: true}}}", "", "s"},
		{"- {type: group, name: 'g${each:key}', for_each: a, when: {'each:value': {set: true}}}", "", ""},
		{looped("a"), "{{if .each.value}}{{end}}", ""},
		{looped(`[{y: "${value:b.x}"}]`), "{{if .each.value.y}}{{end}}", ""},
		{"- {type: group, name: g, when: {'host:labels.x': {set: true}}}", "", ""},
	} {
		for name, set := range settings {
			opened := fixture.Open(t, withValues(t, defaults, c.resources, set, c.template))
			found := strings.Join(fixture.Lines(opened.Validate()), "\n")
			isRefused := slices.Contains(strings.Fields(c.refused), name)
			if isRefused && !strings.Contains(found, "would be a text") || !isRefused && found != "" {
				t.Errorf("%s %s with %s: the findings are %q", c.resources, c.template, set, found)
			}
		}
	}
}
