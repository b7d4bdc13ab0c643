package validate_test

import (
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/testdata/fixture"
)

func TestHabitsFromAnsibleShowGyrumsWay(t *testing.T) {
	const file = "- type: file\n  content: x\n  path: /a\n"
	for _, c := range []struct{ resources, line, want string }{
		{file + "  notify: reload nginx", "7", "write restart_on or reload_on there"},
		{file + "handlers: []", "7", "write restart_on or reload_on there"},
		{file + "  loop: [a, b]", "7", "write for_each: NAME here and ${each:value}"},
		{file + "  with_items: '{{ sites }}'", "7", "declare the items under values"},
		{file + "  regexp: ^a", "7", "write type: line with match"},
		{"- {type: line, path: /a, key: k, state: absent, regexp: ^a}", "4", "write match"},
		{"- {type: package, name: curl, loop: [a, b]}", "4", "write names: [a, b]"},
		{"- {type: package, name: [git, curl]}", "4", "write names in place of name"},
		{"- {type: template, path: /a}", "4", "write type: file with template: NAME"},
		{file + "  mode: '{{ app.mode }}'", "7", "declare app under values, and write ${value:app.mode}"},
		{file + "  once: '{{ once }}'", "7", "write ${value:once}"},
		{file + "  owner: {{ user }}", "7", "write ${value:user}"},
		{"- type: directory\n  path: {{ root }}/conf\n  mode: '0700'", "5", "write ${value:root}"},
		{"- {type: directory, path: /srv/{{ app }}}", "4", "write ${value:app}"},
		{"- {type: package, names: '{{ packages }}'}", "4", "write ${value:packages}"},
		{"- {type: package, name: '{{ item }}'}", "4", "write ${each:value}, with for_each"},
		{"- {type: package, name: '{{item.pkg}}'}", "4", "write ${each:value.pkg}"},
		{"- {type: package, name: '{{ item.key }}'}", "4", "write ${each:key}"},
		{"- {type: package, name: '{{ item.value.pkg }}'}", "4", "write ${each:value.pkg}"},
		{"- {type: group, name: '{{ inventory_hostname }}'}", "4", "write ${host:name}"},
		{"- {type: package, name: '{{ a | default(b) }}'}", "4", "expressions need a role in CUE"},
		{"- {type: env, path: /a, vars: {DB_PASSWORD: '{{ db }}'}}", "4", "secret_ref"},
		{"- {type: file, path: /a, content: '{{ x }}']", "4", "check quotes"},
	} {
		found := fixture.Lines(fixture.Open(t, fixture.One(t, c.resources+"\n")).Validate())
		if len(found) != 1 || !strings.HasPrefix(found[0], "host-roles/r.yaml:"+c.line+":") || !strings.Contains(found[0], c.want) {
			t.Errorf("%s\ngot  %q\nwant line %s, %s", c.resources, found, c.line, c.want)
		}
	}
}

func TestBracesInValidStringsStayText(t *testing.T) {
	p := fixture.Plan(t, fixture.One(t, "- type: file\n  path: /srv/{{ x }}\n  content: '{{ $labels.a }} {{ x }}'\n"))
	if r := p.Resources[0]; r.ID != "file:/srv/{{ x }}" || r.Text("content") != "{{ $labels.a }} {{ x }}" {
		t.Errorf("%s", r.Declared)
	}
}
