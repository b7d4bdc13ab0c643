package catalog_test

import (
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/testdata/fixture"
)

// constrained returns a catalog as withValues does, whose role has its constraints in line 4.
func constrained(t testing.TB, defaults, constraints, resources, set string) string {
	return withValues(t, defaults+"\nconstraints: "+constraints, resources, set, "{{if .values.a}}set{{else}}unset{{end}}")
}

func TestKindsOfValues(t *testing.T) {
	for kind, c := range map[string]struct{ right, wrong []string }{
		"text":          {[]string{"a", "12", "''"}, []string{"[a]", "~"}},
		"integer":       {[]string{"-1", "'7'"}, []string{"1.5", "a"}},
		"number":        {[]string{"1", "1.5"}, []string{"a", "true"}},
		"boolean":       {[]string{"true", "no"}, []string{"2"}},
		"list":          {[]string{"[]", "[a, {b: 1}]"}, []string{"{a: 1}"}},
		"mapping":       {[]string{"{}", "{a: [1]}"}, []string{"a", "[]"}},
		"secret":        {[]string{"{secret_ref: 'file:/s'}"}, []string{"x", "{}", "{secret_ref: nowhere}"}},
		"regexp":        {[]string{"'.*-dev'"}, []string{"'*-dev'", "'(a'"}},
		"port":          {[]string{"1", "65535", "'443'"}, []string{"0", "-1", "65536", "http", "99999999999999999999"}},
		"line":          {[]string{"a b"}, []string{`"a\nb"`, `"a\n"`, "''"}},
		"absolute_path": {[]string{"/", "/srv/a b", "/a..b"}, []string{"srv", "''", "/a/../b", `"/a\n"`}},
		"dns_name":      {[]string{"a", "Shop.example", "xn--a.example"}, []string{"a..b", "-a", "a_b", "a b", "192.0.2.1", strings.Repeat("a", 64), strings.Repeat("a.", 127) + "a"}},
		"ip_address":    {[]string{"192.0.2.1", "'::'", "'2001:db8::1'", "'1:2:3:4:5:6:7:8'"}, []string{"192.0.2.256", "192.0.2.01", "'1::2::3'", "192.0.2.0/24", "a"}},
		"host":          {[]string{"db.example", "192.0.2.1", "'::1'"}, []string{"192.0.2", "'db:5432'"}},
		"network":       {[]string{"192.0.2.1", "0.0.0.0/0", "'2001:db8::/128'"}, []string{"192.0.2.0/33", "'::/129'"}},
		"url":           {[]string{"'http://127.0.0.1:8000'", "'https://[::1]/a?b=c'", "'ssh://git@example.org/a.git'"}, []string{"'127.0.0.1:8000'", "'http://'", "'http://a/b c'", "'http://a:99999'"}},
		"email":         {[]string{"a.b+c@example.org"}, []string{"a", "a b@example.org"}},
		"account_name":  {[]string{"www-data"}, []string{"a b", "-a", "''"}},
	} {
		check := func(value string) []string {
			return fixture.Lines(fixture.Open(t, constrained(t, "{a: ~}", "{a: {kind: "+kind+"}}", "  []", "a: "+value)).Validate())
		}
		for _, value := range c.right {
			if found := check(value); len(found) > 0 {
				t.Errorf("%s refuses %s: %q", kind, value, found)
			}
		}
		for _, value := range c.wrong {
			if found := check(value); len(found) != 1 || !strings.HasPrefix(found[0], "hosts/t.yaml:4:") {
				t.Errorf("%s: the findings for %s are %q", kind, value, found)
			}
		}
	}
}

func TestViolatedConstraints(t *testing.T) {
	const users = "{users: {fields: {name: ~, shell: /bin/sh}}, users.*.shell: {kind: absolute_path}}"
	for _, c := range []struct{ name, defaults, constraints, set, want string }{
		{"a range", "{days: 14}", "{days: {min: 1, message: 'backups would be deleted at once'}}", "days: -1",
			"hosts/t.yaml:4:20: wrong-value: values.r.days: -1 is not allowed; backups would be deleted at once; host-roles/r.yaml:4 wants an integer from 1"},
		{"a converted number", "{days: 14}", "{days: {max: 30}}", "days: '31'", "hosts/t.yaml:4:20: wrong-value: …31 is not allowed"},
		{"a fraction", "{a: 0.5}", "{a: {min: 0.1, max: 1}}", "a: 0.09", "hosts/t.yaml:4:17: …a number from 0.1 to 1"},
		{"choices", "{a: 'no'}", "{a: {choices: [yes, no, local]}}", "a: all", `hosts/t.yaml:4:17: …wants "yes", "no" or "local"`},
		{"an exception", "{a: ops}", "{a: {kind: account_name, except: [root]}}", "a: root", `hosts/t.yaml:4:17: …other than "root"`},
		{"a part of the text", "{a: 1h}", "{a: {pattern: '[0-9]+h|never'}}", "a: 1h30", "hosts/t.yaml:4:17: …a text that matches"},
		{"an empty text", "{a: x}", "{a: {min_length: 1}}", "a: ''", "hosts/t.yaml:4:17: …an empty value is not allowed…with at least 1 character"},
		{"an entry of a list", "{a: []}", "{a.*: {kind: regexp}}", "a: [x,\n  '*-dev']", "hosts/t.yaml:5:3: wrong-value: values.r.a[1]: *-dev is not allowed"},
		{"one entry for a list", "{a: []}", "{a.*: {kind: port}}", "a: 0", "hosts/t.yaml:4:17: wrong-value: values.r.a[0]: 0 is not allowed"},
		{"deep down", "{s: {'*': {l: []}}}", "{s.*.l.*: {kind: dns_name}}", "s: {x: {l: [a, b_]}}", "hosts/t.yaml:4:29: wrong-value: values.r.s.x.l[1]:"},
		{"an entry that the role names", "{s: {'*': {p: 1}, m: {p: 2}}}", "{s.*.p: {kind: port}}", "s: {m: {p: 0}}", "hosts/t.yaml:4:25: wrong-value: values.r.s.m.p:"},
		{"a key", "{s: {}}", "{s: {keys: {kind: dns_name}}}", "s: {a_b:\n  {x: 1}}", "hosts/t.yaml:4:18: wrong-value: values.r.s.a_b: this key is not allowed; host-roles/r.yaml:4 wants a DNS name"},
		{"no entry", "{s: []}", "{s: {min_length: 1}}", "", "hosts/t.yaml:4:13: missing-field: values.r.s: …a list with at least 1 entry"},
		{"too many entries", "{s: {}}", "{s: {max_length: 1}}", "s: {a: 1, b: 2}", "hosts/t.yaml:4:17: wrong-value: values.r.s:"},
		{"required, with a message", "{a: ~}", "{a: {kind: port, message: ask the vendor}}", "", "hosts/t.yaml:4:13: missing-field: …ask the vendor; host-roles/r.yaml:3 wants a port"},
		{"optional, but wrong", "{a: ''}", "{a: {kind: url, optional: true}}", "a: x", "hosts/t.yaml:4:17: wrong-value:"},
		{"a secret is not printed", "{token: ~}", "{token: {kind: secret}}", "token: hunter2-hunter2", "hosts/t.yaml:4:21: R11:"},
		{"a misspelled field of an entry", "{users: []}", users, "users: [{name: a,\n  shel: x}]", "hosts/t.yaml:5:9: unknown-field: values.r.users[0].shel: …did you mean shell?"},
		{"a missing field of an entry", "{users: []}", users, "users: [{name: a},\n  {shell: /a}]", "hosts/t.yaml:5:3: missing-field: values.r.users[1].name:"},
		{"a wrong field of an entry", "{users: []}", users, "users: [{name: a,\n  shell: sh}]", "hosts/t.yaml:5:10: wrong-value: values.r.users[0].shell: sh is not allowed"},

		{"a blank restriction", "{from: []}", "{from: {restricts: true}}", "from: ", "hosts/t.yaml:4:…values.r.from: this is empty, and leaving it out would allow more"},
		{"a blank restriction of an entry", `{p: {"*": {from: []}}}`, "{p.*.from: {restricts: true}}", "p: {db: {from: ~}}", "hosts/t.yaml:4:…values.r.p.db.from: this is empty, and"},

		{"a text that restricts", "{a: x}", "{a: {restricts: true}}", "", "host-roles/r.yaml:4:15: wrong-type: …restricts is for a list"},
		{"a wrong default", "{a: 0}", "{a: {kind: port}}", "a: 1", "host-roles/r.yaml:3:13: wrong-value: values.a: the default is not a port"},
		{"an empty default", "{a: ''}", "{a: {kind: url}}", "", "host-roles/r.yaml:3:13: …add optional: true"},
		{"a wrong entry of a default", "{users: [{name: a, shell: sh}]}", users, "", "host-roles/r.yaml:3:35: wrong-value: values.users[0].shell:"},
		{"a misspelled path", "{port: 1}", "{prot: {min: 1}}", "", "host-roles/r.yaml:4:15: unknown-field: constraints.prot: …did you mean port?"},
		{"a misspelled constraint", "{a: []}", "{a.*: {minimum: 1}}", "", "host-roles/r.yaml:4:21: unknown-field: constraints.a.*: the field minimum does not exist"},
		{"a misspelled kind", "{a: 1}", "{a: {kind: prot}}", "", "host-roles/r.yaml:4:25: wrong-value: …port"},
		{"another type", "{a: x}", "{a: {kind: port}}", "", "host-roles/r.yaml:4:15: wrong-type: …kind: port is for an integer"},
		{"a range for a text", "{a: x}", "{a: {min: 1}}", "", "host-roles/r.yaml:4:15: wrong-type: …a range is for a number"},
		{"an empty range", "{a: 1}", "{a: {min: 2, max: 1}}", "", "host-roles/r.yaml:4:15: …nothing would be allowed"},
		{"a text as a limit", "{a: 1}", "{a: {min: few}}", "", "host-roles/r.yaml:4:15: …a limit is a number"},
		{"a broken pattern", "{a: x}", "{a: {pattern: 'x)|(y'}}", "", "host-roles/r.yaml:4:15: …pattern: "},
		{"choices for a list", "{a: []}", "{a: {choices: [x]}}", "", "host-roles/r.yaml:4:15: …add .* to the path"},
		{"entries of a number", "{a: 1}", "{a.*: {min: 1}}", "", "host-roles/r.yaml:4:15: …only a list or a mapping has entries"},
	} {
		t.Run(c.name, func(t *testing.T) { wantOneError(t, constrained(t, c.defaults, c.constraints, "  []", c.set), c.want) })
	}
}

func TestAHostAndTheRestrictionOfItsGroup(t *testing.T) {
	for set, want := range map[string]string{
		"":                                 "",
		"values: {r: {from: []}}":          "",
		"values: {r: {from: ~}}":           "hosts/t.yaml:4:…this is empty, and leaving it out would allow more",
		"values: {r: {from: [\n # a\n ]}}": "hosts/t.yaml:4:…this is empty, and leaving it out would allow more",
		"drop_values: {r: {from: [a]}}":    "",
		"drop_values: {r: {from: [a, b]}}": "catalog.yaml:…drop_values removes the last entry",
	} {
		dir := fixture.NewCatalog(t, map[string]string{
			"catalog.yaml":      "groups:\n  - {where: {tier: db}, values: {r: {from: [a, b]}}}\n",
			"hosts/t.yaml":      "name: t\nroles: [r]\nlabels: {tier: db}\n" + set + "\n",
			"host-roles/r.yaml": "role: r\nversion: 1\nvalues: {from: []}\nconstraints: {from: {restricts: true}}\nresources: []\n",
		})
		if want != "" {
			wantOneError(t, dir, want)
		} else if found := fixture.Lines(fixture.Open(t, dir).Validate()); len(found) > 0 {
			t.Errorf("%q is refused: %q", set, found)
		}
	}
}

func TestConstraintsNeedValues(t *testing.T) {
	dir := fixture.NewCatalog(t, map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/r.yaml": "role: r\nversion: 1\nconstraints: {a: {min: 1}}\nresources: []\n"})
	wantOneError(t, dir, "host-roles/r.yaml:3:1: fields: constraints: only a role with values")
}

// wantRendered checks that the host t gets the same as from a plain role with some resources.
func wantRendered(t *testing.T, dir, resources string) {
	t.Helper()
	got, want := fixture.Plan(t, dir), fixture.Plan(t, fixture.One(t, resources+"\n"))
	if string(got.Manifests()[0].YAML) != string(want.Manifests()[0].YAML) {
		t.Errorf("got\n%s\nwant\n%s", got.Manifests()[0].YAML, want.Manifests()[0].YAML)
	}
}

func TestOptionalValues(t *testing.T) {
	const optional = "{a: {optional: true}}"
	for _, c := range []struct{ name, defaults, constraints, resources, set, want string }{
		{"a field of some entries", "{u: {'*': {uid: ~}}}", "{u.*.uid: {min: 1000, kind: integer, optional: true}}", "- {type: user, for_each: u, name: '${each:key}', uid: '${each:value.uid}'}",
			"u: {a: {uid: '1500'}, b: {}, c: {uid: ~}}", "- {type: user, name: a, uid: 1500}\n- {type: user, name: b}\n- {type: user, name: c}"},
		{"a secret", "{a: ~, b: ~}", "{a: {kind: secret, optional: true}, b: {kind: secret, optional: true}}", "- {type: env, path: /e, vars: {A: '${value:a}', B: '${value:b}'}}",
			"b: {secret_ref: 'file:/s'}", "- {type: env, path: /e, vars: {B: {secret_ref: 'file:/s'}}}"},
		{"a secret in a template", "{a: ~}", "{a: {kind: secret, optional: true}}", "- {type: file, path: /a, template: a.tmpl, secrets: {s: '${value:a}'}}", "", "- {type: file, path: /a, content: unset, secrets: {}}"},
		{"spliced arguments, a loop and a comparison", "{a: ~}", optional, "- {type: command, id: 'command:a', creates: /a, run: [x, '${value:a...}']}\n- {type: group, name: a, for_each: a}\n- {type: group, name: b, when: {a: 1}}",
			"", "- {type: command, id: 'command:a', creates: /a, run: [x]}"},
		{"the fields of a list's entries", "{u: [{name: a}]}", "{u: {fields: {name: ~, gid: 1500}}}", "- {type: group, for_each: u, name: '${each:value.name}', gid: '${each:value.gid}'}", "", "- {type: group, name: a, gid: 1500}"},
		{"a constraint for one entry", "{s: {'*': {p: 1}, m: {}}}", "{s.m.p: {max: 1}}", "- {type: group, name: a}", "s: {x: {p: 2}}", "- {type: group, name: a}"},
	} {
		t.Run(c.name, func(t *testing.T) {
			wantRendered(t, constrained(t, c.defaults, c.constraints, c.resources, c.set), c.want)
		})
	}
	wantOneError(t, constrained(t, "{a: ~}", optional, "- {type: file, path: /a, content: 'x${value:a}'}", ""), "host-roles/r.yaml:3:13: missing-field: values.r.a: the optional value is not set…{set: true}")
}

func TestWhenAValueIsSet(t *testing.T) {
	const resources = "- {type: group, name: 'true', when: {a: {set: true}, host:labels.site: {set: true}}}\n- {type: group, name: 'false', when: {a: {set: false}, host:machine.arch: {set: false}}}"
	for set, want := range map[string]bool{"": false, "a: ~": false, "a: ''": false, "a: []": false, "a: {}": false, "a: 0": true, "a: false": true, "a: [x]": true, "a: {secret_ref: 'file:/s'}": true} {
		wantRendered(t, constrained(t, "{a: ~}", "{a: {optional: true}}", resources, set), "- {type: group, name: '"+strconv.FormatBool(want)+"'}")
	}
}
