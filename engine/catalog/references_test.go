package catalog_test

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/internal/record/manualedit"
)

// referring returns a catalog in which the hosts t and u have a role with some defaults and
// constraints, and get some values for it from a group.
func referring(t *testing.T, defaults, constraints, values, template string) string {
	files := sharing("", template, map[string]string{
		"host-roles/r.yaml": fmt.Sprintf("role: r\nversion: 1\nvalues: {%s}\nconstraints: {%s}\nresources:\n%s\n",
			defaults, constraints, templated),
		"hosts/u.yaml": "name: u\nroles: [r]\nlabels: {n: '7'}\nvalues: {host: {ip: 10.0.0.2, " +
			"token: {secret_ref: 'file:/u'}, free: {text: '${host:name}'}}}\n",
	})
	files["catalog.yaml"] += "- where: {}\n  values: {r: {" + values + "}}\n"
	return fixture.NewCatalog(t, files)
}

func TestValuesAndDefaultsReferToTheHost(t *testing.T) {
	for _, c := range []struct{ usual, constraint, value, want string }{
		{"~", "kind: email", "'ops@${host:values.domain}'", `"ops@example.org"`},
		{"x", "", "'${host:name} ${host:values.ip} ${host:values.domain|slug}'", `"u 10.0.0.2 example-org"`},
		{"1", "kind: port", "'${host:values.port}'", "80"},
		{"1", "kind: integer", "'${host:labels.n}'", "7"},
		{"x", "kind: text", "'${host:values.port}'", `"80"`},
		{"[]", "", "'${host:values.admins}'", `["ann","bob"]`},
		{"[]", "", "['${host:name}', '${host:values.admins...}']", `["u","ann","bob"]`},
		{"{}", "", "{b: ['${host:name}']}", `{"b":["u"]}`},
		{"x", "", "'$$ $${host:name} $$${host:name} ${host:-a} ${HOME}'", `"$$ $${host:name} $$u ${host:-a} ${HOME}"`},
		{"x", "", "'${host.name} ${values.length} ${host:0:3}'", `"${host.name} ${values.length} ${host:0:3}"`},
	} {
		for defaults, values := range map[string]string{c.usual: "a: " + c.value, c.value: ""} {
			dir := referring(t, "a: "+defaults, "a: {"+c.constraint+"}", values, "{{toJson .values.a}}")
			opened := fixture.Open(t, dir)
			opened.Host("t") // u must not get its manifest
			plan, found := opened.Host("u")
			if plan == nil {
				t.Errorf("%s with the default %s: %q", values, defaults, fixture.Lines(found))
			} else if plan.Resources[0].Text("content") != c.want {
				t.Errorf("%s with the default %s: got %s", values, defaults, plan.Resources[0].Text("content"))
			}
		}
	}
}

func TestAValuePassesOnASharedSecret(t *testing.T) {
	const value = "password: '${host:values.token}'"
	for defaults, values := range map[string]string{"password: ~": value, value: ""} {
		dir := referring(t, defaults, "password: {kind: secret}", values, "{{.values.password.secret_ref}}")
		got := fixture.Plan(t, dir).Resources[0].Text("content")
		if got != "file:/own" {
			t.Errorf("%s: got %s", defaults, got)
		}
	}
}

func TestAReferenceThatDoesNotResolveStaysWithAWarning(t *testing.T) {
	for value, want := range map[string]string{
		"${host:labels.site}":      "${host:labels.site}",
		"${host:localhost}:8080":   "${host:localhost}:8080",
		"a ${host:values.admins}":  "a ${host:values.admins}",
		"${host:name} ${value:a}":  "u ${value:a}",
		"${host:values.free.text}": "${host:name}",
	} {
		opened := fixture.Open(t, referring(t, "a: x", "", "a: '"+value+"'", "{{.values.a}}"))
		plan, found := opened.Host("u")
		if plan == nil {
			t.Fatal(fixture.Lines(found))
		}
		got := plan.Resources[0].Text("content")
		if got != want {
			t.Errorf("%s: got %s", value, got)
		}

		for _, said := range []string{fmt.Sprint(plan.Pitfalls("file:/a")), fmt.Sprint(opened.Warnings())} {
			if !strings.Contains(said, "catalog.yaml:6") {
				t.Errorf("%s: the warnings are %s", value, said)
			}
		}
	}
}

// A strict catalog refuses what no host could resolve. Any other keeps its result, and warns.
func TestAMisspelledReferenceIsRefused(t *testing.T) {
	const malformed = "a malformed reference"
	for _, c := range []struct{ defaults, values, want string }{
		{"a: x", "a: 'shop.${host:values.domian}'", "did you mean domain?"},
		{"a: x", "a: '${host:values.admins.0}'", "no host can have that name"},
		{"a: x", "a: 'shop.${host:values.domain'", malformed},
		{"a: x", "a: '${host:name} ${host:a b}'", malformed},
		{"a: x", "a: '${ host:values.domain }'", malformed},
		{"a: x", "a: '${host.values.domain}'", malformed},
		{"a: x", "a: '${values.domain}'", malformed},
		{"a: x", "a: '${hosts:values.domain}'", malformed},
		{"a: x", "a: '${host:name|upper-case}'", malformed},
		{"a: []", "a: [x, '${host:name']", malformed},
		{"a: {}", "a: {b: {c: '${host:name'}}", malformed},
		{"a: 'shop.${host:values.domain'", "", malformed},
	} {
		dir := referring(t, c.defaults, "", c.values, "{{toJson .values.a}}")
		strict := fixture.Open(t, dir)
		plan, found := strict.Host("u")
		for _, said := range []string{fmt.Sprint(found), fmt.Sprint(strict.Validate())} {
			if plan != nil || !strings.Contains(said, c.want) {
				t.Errorf("%v: a strict catalog has the errors %s", c, said)
			}
		}

		settings, err := os.ReadFile(dir + "/catalog.yaml")
		must(t, err)
		must(t, os.WriteFile(dir+"/catalog.yaml", bytes.Replace(settings, []byte("true"), []byte("false"), 1), 0o644))
		lenient := fixture.Open(t, dir)
		plan, found = lenient.Host("u")
		if plan == nil {
			t.Fatal(c, fixture.Lines(found))
		}
		if !strings.Contains(plan.Resources[0].Text("content"), "${") {
			t.Errorf("%v: the content is %s", c, plan.Resources[0].Text("content"))
		}
		for _, said := range []string{fmt.Sprint(plan.Pitfalls("file:/a")), fmt.Sprint(lenient.Warnings())} {
			if !strings.Contains(said, c.want) {
				t.Errorf("%v: the warnings are %s", c, said)
			}
		}
	}
}

func TestWrongReferencesInValues(t *testing.T) {
	for _, c := range []struct{ defaults, constraints, values, want string }{
		{"a: ~", "a: {kind: email}", "a: '${host:values.domain}'", "example.org is not allowed"},
		{"a: '${host:values.domain}'", "a: {kind: email}", "", "wants an email address"},
		{"a: '${host:values.domian}'", "", "", "did you mean domain?"},
		{"a: '${host:labels.n}'", "", "", `its default "${host:labels.n}" names`},
	} {
		plan, found := fixture.Open(t, referring(t, c.defaults, c.constraints, c.values, "")).Host("t")
		if plan != nil || !strings.Contains(fmt.Sprint(found), c.want) {
			t.Errorf("%v: got %v", c, found)
		}
	}
}

func TestAnEditDoesNotReplaceAReference(t *testing.T) {
	const value = "a: 'ops@${host:values.domain}', l: [x, '${host:name}'], b: plain"
	const template = "mail {{.values.a}}\n{{range .values.l}}name {{.}}\n{{end}}b {{.values.b}}\n"
	const rendered = "mail ops@example.org\nname x\nname t\nb plain\n"
	for defaults, values := range map[string]string{"a: '', l: [], b: ''": value, value: ""} {
		dir := referring(t, defaults, "", values, template)
		for old, edited := range map[string]string{"ops": "me", "name x": "name y", "name t": "name t\nname z", "plain": "p"} {
			edit := contentEdit("/a", strings.Replace(rendered, old, edited, 1))
			patch, err := fixture.Open(t, dir).Keep(manualedit.Request{Host: "t", Edits: []manualedit.Edit{edit},
				HasSecret: func([]byte) bool { return false }})
			must(t, err)

			isKept := len(patch.Files) > 0
			if isKept != (old == "plain") {
				t.Errorf("%s, %s: the patch is %s", defaults, edited, patch.Files)
			}
		}
	}
}

func TestAReferenceNeitherLiftsARestrictionNorRepeatsAnError(t *testing.T) {
	for _, value := range []string{"'${host:values.admins}'", "['${host:values.admins...}']"} {
		for shared, want := range map[string]string{
			"ip: 10.0.0.1, admins: []": "hosts/t.yaml:3:…would allow more",
			"ip: wrong":                "hosts/t.yaml:3:…wrong is not allowed",
		} {
			wantOneError(t, fixture.NewCatalog(t, sharing("", "", map[string]string{
				"host-roles/r.yaml": "role: r\nversion: 1\nvalues: {from: []}\nresources: []\n" +
					"constraints: {from: {restricts: true}, from.*: {kind: account_name}}\n",
				"hosts/t.yaml": "name: t\nroles: [r]\nvalues: {host: {" + shared + "}, r: {from: " + value + "}}\n",
			})), want)
		}
	}
}
