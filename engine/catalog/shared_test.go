package catalog_test

import (
	"cmp"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/seed"
)

// sharing returns the files of a catalog whose base role has values, and whose host t has a role
// that selects all hosts. Its resources begin in line 6.
func sharing(resources, template string, more map[string]string) map[string]string {
	files := map[string]string{
		"catalog.yaml": "strict: true\ngroups:\n- where: {}\n  values: {host: {domain: example.org, admins: [ann, " +
			"bob]}}\n",
		"host-roles/host.yaml": "role: host\nversion: 1\n" +
			"values: {domain: ~, ip: ~, port: 80, admins: [], token: ~, free: {}}\n" +
			"constraints: {ip: {kind: ip_address}, token: {kind: secret, optional: true}}\nresources: []\n",
		"host-roles/r.yaml": "role: r\nversion: 1\nvalues: {}\nselections: {all: {}}\nresources:\n" +
			resources + "\n",
		"host-roles/r/files/a.tmpl": template,
		"hosts/t.yaml": "name: t\nroles: [r]\nvalues: {host: {ip: 10.0.0.1, token: {secret_ref: " +
			"'file:/own'}}}\n",
		"hosts/u.yaml": "name: u\nroles: []\nlabels: {env: prod}\nvalues:\n  host:\n    ip: 10.0.0.2\n" +
			"    port: '81'\n" +
			"    token: {secret_ref: 'file:/other'}\n    free: {a: [1, {secret_ref: 'file:/other'}], b: {secret_ref: " +
			"'file:/other'}}\n",
	}
	maps.Copy(files, more)
	return files
}

func fileWith(content string) string { return "- {type: file, path: /a, content: '" + content + "'}" }

func TestRolesReadSharedValues(t *testing.T) {
	for _, c := range []struct{ resources, template, want string }{
		{fileWith("${host:values.domain}:${host:values.port}"), "", fileWith("example.org:80")},
		{"- {type: group, for_each: 'host:values.admins', name: '${each:value}', when: {host:values.port: 80}}", "",
			"- {type: group, name: ann}\n- {type: group, name: bob}"},
		{"- {type: env, path: /e, vars: {A: '${host:values.token}'}}", "",
			"- {type: env, path: /e, vars: {A: {secret_ref: 'file:/own'}}}"},
		{"- {type: group, for_each: 'selection:all', when: {each:value.values.port: 81}, name: '${each:value.name}', " +
			"gid: '${each:value.values.port}'}", "", "- {type: group, name: u, gid: 81}"},
		{templated, `{{.host.values.domain}}{{with .host}} {{.values.port}}{{end}}`, fileWith("example.org 80")},
		{templated, `{{index .host "values" "ip"}} {{(index .selections.all 1).values.ip}}`,
			fileWith("10.0.0.1 10.0.0.2")},
		{templated, `{{define "a"}}{{.values.ip}};{{end}}{{range $h := .selections.all}}{{template "a" $h}}{{end}}`,
			fileWith("10.0.0.1;10.0.0.2;")},
		{"- {type: file, for_each: 'selection:all', when: {each:value.name: u}, path: /a, template: a.tmpl}",
			`{{toJson .each.value.values}}`,
			fileWith(`{"admins":["ann","bob"],"domain":"example.org","free":{"a":[1]},"ip":"10.0.0.2","port":81}`)},
		{templated, `{{hasPrefix "[{\"labels\":{},\"name\":\"t\",\"values\":{" (toJson .selections.all)}}`,
			fileWith("true")},
		{templated, `{{range .selections.all}}{{. | toJson | split "example.org" | len}}{{end}}`, fileWith("22")},

		// A role that does not name the values gets the hosts as every release has given them.
		{templated, `{{range $k, $_ := .host}}{{$k}} {{end}}{{range .selections.all}}{{len .}}{{end}}`,
			fileWith("labels machine name 22")},
	} {
		plan := fixture.Plan(t, fixture.NewCatalog(t, sharing(c.resources, c.template, nil)))
		got, want := plan.Manifests()[1].YAML, fixture.Plan(t, fixture.One(t, c.want+"\n")).Manifests()[0].YAML
		if string(got) != string(want) {
			t.Errorf("%s %s: got\n%s\nwant\n%s", c.resources, c.template, got, want)
		}

		// What is published has no values, so a host of any version gets the same resources.
		sent := sentPart(t, plan)
		if fixture.Plan(t, fixture.NewCatalog(t, sent)).Digest != plan.Digest || strings.Contains(fmt.Sprint(sent),
			"file:/other") {
			t.Errorf("%s %s: the host is sent %v", c.resources, c.template, sent)
		}
	}
}

// sentPart returns the files that a host gets over SSH or from a hub.
func sentPart(t *testing.T, plan *catalog.HostPlan) map[string]string {
	t.Helper()
	files, err := plan.Alone(time.Now(), nil)
	must(t, err)
	texts := map[string]string{}
	for name, raw := range files {
		texts[name] = string(raw)
	}
	return texts
}

func TestTheBaseRoleReadsOtherHosts(t *testing.T) {
	files := sharing("- {type: group, name: a}", "", map[string]string{
		"host-roles/host.yaml": "role: host\nversion: 1\nvalues: {domain: ~, ip: ~, port: 80, admins: [], token: {}, " +
			"free: {}}\n" +
			"selections: {peers: {labels: {env: '${host:values.free.env}'}}}\nresources:\n" +
			"- {type: file, for_each: 'selection:peers', path: /a, content: '${each:value.values.ip}'}\n",
		"hosts/t.yaml": "name: t\nroles: []\nvalues: {host: {ip: 10.0.0.1, free: {env: prod}}}\n",
	})
	if got := fixture.Plan(t, fixture.NewCatalog(t, files)).Resources[0].Text("content"); got != "10.0.0.2" {
		t.Errorf("the content is %q", got)
	}
}

func TestWrongUsesOfSharedValues(t *testing.T) {
	const all = "{{range .selections.all}}{{.values.ip}}{{end}}"
	loop := func(field string) string {
		return "- {type: env, for_each: 'selection:all', when: {each:value.name: u}, path: /e, vars: {A: " +
			"'${each:value." + field + "}'}}"
	}
	record := func(name, text string) map[string]string { return map[string]string{"hosts/" + name + ".yaml": text} }
	for _, c := range []struct {
		resources, template string
		more                map[string]string
		want                string
	}{
		{fileWith("${host:values.domian}"), "", nil, "host-roles/r.yaml:6:…did you mean domain?"},
		{loop("values.x"), "", nil, "host-roles/r.yaml:6:…declare it under values in the base role"},
		{loop("x"), "", nil, "host-roles/r.yaml:6:…there are name, labels, address, values"},
		{templated, "{{if false}}{{.host.values.x}}{{end}}", nil, "host-roles/r/files/a.tmpl:1:…in the base role"},
		{fileWith("${host:values.free.x}"), "", nil, "host-roles/host.yaml:3:…values.host.free: it has no field x"},
		{"- {type: group, name: a, when: {host:values.port: http}}", "", nil, "host-roles/r.yaml:6:…is never"},
		{"- {type: group, name: '${host:values.ip}'}", "", nil,
			"hosts/t.yaml:3:…host-roles/r.yaml:6 uses values.host.ip"},

		{loop("values.token"), "", nil, "host-roles/r.yaml:6:…is a secret of a selected host"},
		{loop("values.free.b"), "", nil, "hosts/u.yaml:9:…values.host.free of the host u: it has no b…unless it is a " +
			"secret"},
		{templated, "{{range .selections.all}}{{.values.token.secret_ref}}{{end}}", nil,
			"host-roles/r/files/a.tmpl:1:…without secrets"},
		{templated, "{{toJson .host.values}}", nil, "host-roles/r/files/a.tmpl:1:…would contain a secret reference"},
		{templated, "{{ $labels.instance }}", nil, `host-roles/r/files/a.tmpl:1:…for literal braces, write {{"{{"}}`},

		{fileWith("${host:values.ip}"), "", map[string]string{"host-roles/host.yaml": "role: ["},
			"host-roles/host.yaml:…syntax"},
		{templated, all, record("u", "name: u\nroles: []\n"), "hosts/u.yaml:1:…values.host.ip: the value is missing"},
		{templated, all, record("u", "name: u\nroles: []\nvalues: {host: {ip: a}}\n"),
			"hosts/u.yaml:3:…a is not allowed"},
		{templated, all + "{{.host.values.ip}}", record("t", "name: t\nroles: [r]\n"),
			"hosts/t.yaml:1:…the value is missing"},
		{fileWith("${host:values.ip}"), "", record("t", "name: x\nroles: [r]\nvalues: {host: {ip: 10.0.0.1}}\n"),
			"hosts/t.yaml:1:…R3"},
	} {
		t.Run(c.want, func(t *testing.T) {
			dir := fixture.NewCatalog(t, sharing(c.resources, c.template, c.more))
			wantOneError(t, dir, c.want)
			if _, found := fixture.Open(t, dir).Host("t"); len(found) != 1 {
				t.Errorf("the host has the errors %q", fixture.Lines(found))
			}
		})
	}
}

func TestAWrongValueStopsEveryHostThatReadsIt(t *testing.T) {
	opened := fixture.Open(t, fixture.NewCatalog(t,
		sharing(templated, "{{.host.name}}{{range .selections.all}}{{.values.ip}}{{end}}",
			map[string]string{
				"hosts/u.yaml": "name: u\nroles: []\n",
				"hosts/v.yaml": "name: v\nroles: [r]\nvalues: {host: {ip: 10.0.0.3}}\n",
			})))
	for _, name := range []string{"t", "v", "t"} {
		if plan, found := opened.Host(name); plan != nil || len(found) != 1 {
			t.Errorf("%s has the errors %q", name, fixture.Lines(found))
		}
	}
}

func TestValuesAsJSON(t *testing.T) {
	const defaults = `{m: {b: [1, 0.5, true], a: "<\"x\">"}, s: "80", l: []}`
	wantRendered(t, withValues(t, defaults, templated, "",
		`{{toJson .values.m}} {{.values.s | toJson}} {{toJson .values.l}}`),
		fileWith(`{"a":"<\"x\">","b":[1,0.5,true]} "80" []`))
	wantOneError(t, withValues(t, defaults, templated, "", `{{json .values.m}}`), "host-roles/r/files/a.tmpl:1:…toJson")
}

func TestAnEditOfASharedValueIsRefused(t *testing.T) {
	const template = "name {{.host.values.domain}}\n{{range .selections.all}}peer {{.values.ip}}\n" +
		"{{end}}{{toJson .host.values.admins}}\n"
	const rendered = "name example.org\npeer 10.0.0.1\npeer 10.0.0.2\n[\"ann\",\"bob\"]\n"
	resources := templated + "\n- {type: file, path: /b, content: '${host:values.domain}'}" +
		"\n- {type: file, path: /c, content: 'a ${host:values.domain}'}"
	dir := fixture.NewCatalog(t, sharing(resources, template, nil))
	keep := func(edit manualedit.Edit) *manualedit.Patch {
		patch, err := fixture.Open(t, dir).Keep(manualedit.Request{Host: "t", Edits: []manualedit.Edit{edit},
			HasSecret: func([]byte) bool { return false }})
		must(t, err)
		return patch
	}

	for _, edit := range []manualedit.Edit{
		contentEdit("/a", strings.Replace(rendered, "example.org", "example.com", 1)),
		contentEdit("/a", strings.Replace(rendered, "10.0.0.2", "10.0.0.9", 1)),
		contentEdit("/a", strings.Replace(rendered, "bob", "eve", 1)),
		contentEdit("/b", "example.com"),
		contentEdit("/c", "a example.com"),
	} {
		if patch := keep(edit); len(patch.Refused) != 1 || len(patch.Files) > 0 {
			t.Errorf("%s: the patch is %s", *edit.Content, patch.Files)
		}
	}

	patch := keep(contentEdit("/a", "# note\n"+rendered))
	if len(patch.Kept) != 1 || string(patch.Files[1].After) != "# note\n"+template {
		t.Errorf("another line is not kept: %v", patch)
	}
}

func TestTheNarrowerGroupWins(t *testing.T) {
	const all, prod, fra, both = "{}", "{env: prod}", "{site: fra}", "{env: prod, site: fra}"
	const conflict = "sets another value"
	random := seed.Rand(t)
	for _, c := range []struct {
		groups     []string // where and values, in turn
		host, want string
	}{
		{[]string{all, "a: 1"}, "", `{"a":1,"m":{},"n":0}`},
		{[]string{all, "a: 1", prod, "a: 2", both, "a: 3", "{env: test}", "a: 4"}, "", `"a":3`},
		{[]string{prod, "a: 1", fra, "a: 2", both, "a: 3"}, "", `"a":3`},
		{[]string{all, "a: 1", prod, "a: 2", fra, "a: 2"}, "", `"a":2`},
		{[]string{all, "a: 1, m: {x: [1], y: 1}", prod, "m: {x: [2]}"}, "m: {z: 3}", `"m":{"x":[2],"y":1,"z":3}`},
		{[]string{all, "a: {x: 1}", prod, "a: 2", both, "a: {y: 3}"}, "", `"a":{"y":3}`},
		{[]string{prod, "a: 1", fra, "a: 2"}, "a: 3", `"a":3`},
		{[]string{prod, "a: 1", both, "a: {x: 1}"}, "a: {y: 2}", `"a":{"y":2}`},
		{[]string{all, "a: 1", prod, "a: 2", fra, "a: 3"}, "", conflict},
		{[]string{prod, "a: 1", prod, "a: 2"}, "", conflict},
		{[]string{all, "a: 1", all, "a: 2"}, "", conflict},
		{[]string{both, "a: 1", "{rack: r1}", "a: 2"}, "", conflict},
		{[]string{prod, "a: {x: 1}", fra, "a: 2"}, "", conflict},
		{[]string{prod, "a: 1, n: 1", fra, "n: 2", both, "n: ~"}, "", conflict},
		{[]string{"{env: }", "a: 1"}, "a: 2", "where.env"},
		{[]string{"", "a: 1"}, "a: 2", "groups[0].where"},
		{[]string{"[]", "a: 1"}, "a: 2", "groups[0].where"},
	} {
		for range 8 {
			groups := "groups:\n"
			for _, i := range random.Perm(len(c.groups) / 2) {
				groups += fmt.Sprintf("- where: %s\n  values: {r: {%s}}\n", c.groups[2*i], c.groups[2*i+1])
			}
			plan, found := fixture.Open(t, fixture.NewCatalog(t, map[string]string{
				"catalog.yaml": groups,
				"host-roles/r.yaml": "role: r\nversion: 1\nvalues: {a: ~, m: {}, n: 0}\nresources:\n" +
					templated + "\n",
				"host-roles/r/files/a.tmpl": "{{toJson .values}}",
				"hosts/t.yaml": "name: t\nroles: [r]\nlabels: {env: prod, site: fra, rack: r1}\n" +
					"values: {r: {" + c.host + "}}\n",
			})).Host("t")
			got := fmt.Sprintf("%#v", found)
			if plan != nil {
				got = plan.Resources[0].Text("content")
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("%sgot %s, want %s", groups, got, c.want)
				break
			}
		}
	}
}

func TestAValueNamesTheGroupsThatItReplaces(t *testing.T) {
	dir := fixture.NewCatalog(t, sharing(templated, "", map[string]string{"catalog.yaml": `groups:
- {where: {env: prod}, values: {host: {port: 2}}}
- {where: {}, values: {host: {port: 1, domain: a}}}
`}))
	values, _, err := fixture.Open(t, dir).Values("u", "host")
	must(t, err)
	var got []string
	for _, v := range values {
		for _, source := range append([]catalog.Source{v.Source}, v.Replaces...) {
			if v.Name == "host.port" {
				got = append(got, fmt.Sprintf("%s %s:%d", source.Value, cmp.Or(source.Layer, "none"), source.At.Line))
			}
		}
	}
	if want := "[81 host:7 2 group:2 1 group:3 80 role:3]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}
