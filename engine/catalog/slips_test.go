package catalog_test

import (
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/testdata/fixture"
)

func TestFunctionsForTexts(t *testing.T) {
	const defaults = "{a: 192.0.2.7, n: 443, e: '', l: [x, 1], m: {b: 2, a: 1}}"
	for template, want := range map[string]string{
		`{{$p := split "." .values.a}}{{index $p 2}}.{{index $p 1}}.{{index $p 0}}`: "2.0.192",
		`{{join (.values.a | split ".") "-"}}:{{len (split "," .values.e)}}`:        "192-0-2-7:0",
		`{{replace "." "_" .values.a}} {{.values.n | replace 4 "x"}}`:               "192_0_2_7 xx3",
		`{{if hasPrefix "192." .values.a}}a{{end}}{{hasPrefix "2." .values.a}}`:     "afalse",
		`{{.values.a | trimPrefix "192." | trimSuffix ".7" | trimSuffix "x"}}`:      "0.2",
		`{{slice (sha256 "abc") 0 8}}`:                                              "ba7816bf",
		`{{eq (sha256 .values.m) (sha256 "{\"a\":1,\"b\":2}")}}`:                    "true",
		`{{eq (sha256 .values.l) (sha256 "[\"x\",1]")}}`:                            "true",
	} {
		wantRendered(t, withValues(t, defaults, templated, "", template), "- {type: file, path: /a, content: '"+want+"'}")
	}
	for template, want := range map[string]string{
		`{{split "" .values.a}}`:                                        "the separator is empty",
		`{{replace "" "a" .values.a}}`:                                  "the text to replace is empty",
		`{{trimPrefix "a" .values.l}}`:                                  "a list cannot be a part of a text",
		`{{sha256 .values.m}}`:                                          "cannot read a secret",
		`{{$a := "aaaa"}}{{range 30}}{{$a = replace "a" $a $a}}{{end}}`: "MiB of text",
	} {
		wantOneError(t, withValues(t, "{a: x, l: [x], m: ~}", templated, `m: {p: {secret_ref: "credential:p"}}`, template), "host-roles/r/files/a.tmpl:1:1: …"+want)
	}
}

// labelled returns a catalog whose host has some labels, and a role without the field values unless it is in head.
func labelled(t *testing.T, head, resources, record, template string) string {
	return fixture.NewCatalog(t, map[string]string{
		"catalog.yaml":              "strict: true\n",
		"host-roles/r.yaml":         "role: r\nversion: 1\n" + head + "\nresources:\n- {type: group, name: first}\n" + resources + "\n",
		"host-roles/r/files/a.tmpl": template,
		"host-roles/app.yaml":       "role: app\nversion: 1\nresources:\n- {type: mysql_database, name: of_app}\n",
		"hosts/t.yaml":              "name: t\nroles: [r, app]\nlabels: {stage: prod, public: 'false'}\n" + record + "\n",
	})
}

func TestConditionsWithNotAndWithoutValues(t *testing.T) {
	for _, c := range []struct {
		head, when string
		holds      bool
	}{
		{"", "{host:labels.stage: prod}", true},
		{"", "{host:labels.stage: {not: prod}}", false},
		{"", "{host:labels.stage: {not: [test, dev]}}", true},
		{"", "{host:labels.stage: {not: [test, prod]}}", false},
		{"", "{host:labels.site: {not: fra}}", true},
		{"", "{host:name: {not: u}, host:labels.stage: test}", false},
		{"values: {a: true}", "{a: {not: false}}", true},
		{"values: {a: x}", "{a: {not: {set: true}}}", false},
		{"values: {a: ~}\nconstraints: {a: {optional: true}}", "{a: {not: x}}", true},
		{"values: {not: x}", "{not: x}", true},
	} {
		plan := fixture.Plan(t, labelled(t, c.head, "- {type: group, name: second, when: "+c.when+"}", "", ""))
		if holds := len(plan.Resources) == 3; holds != c.holds {
			t.Errorf("%s: the host has %d resources", c.when, len(plan.Resources))
		}
	}
	wantOneError(t, labelled(t, "", "- {type: group, name: second, when: {not: {host:name: u}}}", "", ""), "host-roles/r.yaml:6:…write when: {NAME: {not: VALUE}}")
}

func TestSilentSlips(t *testing.T) {
	const (
		databases = "values: {databases: {blog: {}, my_shop: {}}, users: {}, clients: []}"
		selects   = "values: {a: x}\nselections: {s: {}}"
		source    = "- {type: file, path: /a, source: a.tmpl}"
	)
	when := func(condition string) string { return "- {type: group, name: second, when: " + condition + "}" }
	for _, c := range []struct{ head, resources, record, template, want string }{
		{"values: {use-tls: true}", templated, "", "a\n" + `{{if index .values "use-tsl"}}{{end}}`, `a.tmpl:2: there is no key "use-tsl"`},
		{"values: {s: {'*': {a-b: 1}}}", templated, "", `{{range .values.s}}{{with index . "a-c"}}{{end}}{{end}}`, `there is no key "a-c"`},
		{"values: {}", templated, "", `{{if index .host "adress"}}{{end}}`, `there is no key "adress"`},
		{"values: {use-tls: true, open: {}}", templated, "", `{{if index .values "use-tls"}}{{end}}{{if index .values.open "any"}}{{end}}`, ""},

		{"values: {stage: test}", when(`{stage: "!prod"}`), "", "", `r.yaml:6: when compares value:stage with the literal text "!prod"`},
		{"", when(`{host:labels.stage: "not prod"}`), "", "", "write {not: VALUE}"},
		{"", when(`{host:labels.stage: "prod|test"}`), "", "", "literal text"},
		{"", when(`{host:labels.stage: "prod,test"}`), "", "", "a list for several values"},
		{"values: {a: x}", templated, "", `{{trimPrefix .values.a "www."}}`, "trimPrefix takes the text last"},
		{"values: {a: x}", templated, "", `{{replace .values.a "." "-"}}`, "replace takes the text last"},
		{"values: {a: x}", templated, "", `{{hasPrefix .values.a .host.name}}{{.host.name | replace .values.a "-"}}`, ""},
		{"", when(`{host:name: "web-*"}`), "", "", "literal text"},
		{"values: {stage: test}\nconstraints: {stage: {choices: [test, prod]}}", when(`{stage: {not: prdo}}`), "", "", "value:stage is never prdo"},
		{"values: {port: 80}\nconstraints: {port: {kind: port}}", when(`{port: 0}`), "", "", "is never 0"},
		{"values: {a: '!x', b: x}", when(`{a: "!x", b: ["*", "a b"]}`), "", "", ""},
		{"values: {a: ''}\nconstraints: {a: {kind: url, optional: true}}", when(`{a: ""}`), "", "", ""},

		{"values: {}", templated, "", `{{if .host.labels.public}}{{end}}`, `hosts/t.yaml:3: host.labels.public is the text "false"`},
		{"values: {}", templated, "", `{{if not (index .host.labels "public")}}{{end}}`, "takes as true"},
		{"values: {}\nselections: {all: {}}", templated, "", `{{range .selections.all}}{{if .labels.public}}{{end}}{{end}}`, "takes as true"},
		{"values: {a: 'false'}", templated, "", `{{if .values.a}}{{end}}`, "values.r.a is the text"},
		{"values: {}", templated, "", `{{if .host.labels.stage}}{{end}}{{if eq .host.labels.public "true"}}{{end}}`, ""},
		{"values: {}", templated, "", `{{with .host.labels.public}}public={{.}}{{end}}`, ""},
		{"values: {a: 'false'}", templated, "", `{{if .values.a}}{{.values.a | shell}}{{end}}`, ""},

		{"values: {port: 1}", source, "", "a\n{{ .values.port }}", "{{.values.port}} in host-roles/r/files/a.tmpl:2 stays literal text"},
		{"values: {port: 1}", source, "", "{{ .Values.port }} {{ $labels.port }}", ""},

		{selects, fileWith("{{range .selections.s}}{{.address}}{{end}}"), "", "",
			"{{.selections.s}} stays literal text"},
		{selects, fileWith("${selection:s.0.address}"), "", "", "${selection:s.0.address} stays literal text"},
		{selects, fileWith("{{ $.host.values.a }}"), "", "", "{{.host.values.a}} stays literal text"},
		{selects, "- {type: setting, format: json, path: /a, key: k, value: {'{{.host.name}}': 1}}", "", "",
			"stays literal text"},
		{selects, templated, "", "a\n${selection:s}", "a.tmpl:2: ${selection:s} stays literal text"},
		{selects, source, "", "{{- range .selections.s }}", "{{.selections.s}} in host-roles/r/files/a.tmpl:1"},
		{selects, source, "", "${host:values.a}", "${host:values.a} in host-roles/r/files/a.tmpl:1"},
		{selects, templated, "values: {r: {a: '{{.host.name}}'}}", "{{.values.a}}",
			"t.yaml:4: {{.host.name}} stays literal text in values.r.a"},
		{selects, templated, "values: {r: {a: '${selection:s.0}'}}", "{{.values.a}}",
			"stays literal text in values.r.a"},
		{"values: {m: {}}", templated, "values: {r: {m: {'${host:name}': 1}}}", "", "stays literal text in values.r.m"},
		{selects, templated, "", `{{"{{"}} .host.name }} {{range .selections.s}}{{end}}`, ""},
		{selects, fileWith("{{ $labels.host.name }} {{ .Labels.each }} {{ $value }} ${selection:-a} " +
			"${selection:0:1}"), "", "", ""},
		{"", fileWith("{{.host.name}}"), "", "", "{{.host.name}} stays literal text"},
		{"", fileWith("${selection:s.0.address}"), "", "", "stays literal text"},
		{"", source, "", "${host:name}", "${host:name} stays literal text"},
		{"", source, "", "{{range .selections.s}}", "stays literal text"},
		{"", source, "", "${host.name} ${host:offset} ${selection:offset} {{ .host.ip }} $${host:name}", ""},
		{"", "# lint:allow placeholder\n" + source, "", "{{.host.name}}", ""},

		{"", when(`{host:labels.stage: production}`), "", "", "r.yaml:6: when: no host has labels.stage: production"},
		{"", when(`{host:labels.stage: {not: production}}`), "", "", "the same result on every host"},
		{"", when(`{host:labels.stage: prod, host:name: u}`), "", "", "no host has labels.stage: prod and name: u"},
		{selects, "- {type: group, name: a, for_each: 'selection:s', when: {each:value.labels.stage: test}}", "", "",
			"labels.stage: test"},
		{"", when(`{host:labels.stage: [prod, test], host:labels.public: false}`), "", "", ""},

		{databases, "", `values: {r: {users: {u: {grants: ["ALL ON blgo.*"]}}}}`, "", "hosts/t.yaml:4: values.r.users.u.grants[0] names the database blgo"},
		{databases, "", `values: {r: {clients: [{database: blgo}]}}`, "", "did you mean blog"},
		{databases, "", `values: {r: {users: {u: {grants: ["ALL ON blog.*", "PROCESS ON *.*", 'ALL ON my\_shop.t', "ALL ON t%.*", "SELECT ON mysql.user", "ALL ON of_app.*"]}}}}`, "", ""},
	} {
		dir := labelled(t, c.head, c.resources, c.record, c.template)
		if errs := fixture.Open(t, dir).Validate(); len(errs) > 0 {
			t.Errorf("%v: %v", c, errs)
			continue
		}
		plan := fixture.Plan(t, dir)
		var warnings []string
		for _, r := range plan.Resources {
			for _, f := range plan.Pitfalls(r.ID) {
				warnings = append(warnings, f.Message+"; "+f.Hint)
			}
		}
		wanted := min(len(c.want), 1)
		if len(warnings) != wanted || !strings.Contains(strings.Join(warnings, ""), c.want) {
			t.Errorf("%v: the plan's warnings are %q", c, warnings)
		}
		if found := fixture.Open(t, dir).ValidateWithPitfalls(); len(found) != wanted {
			t.Errorf("%v: the findings are %v", c, found)
		}
	}
}
