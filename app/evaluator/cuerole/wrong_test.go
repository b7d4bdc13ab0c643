package cuerole

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
)

const secretAdvice = `{secret_ref: "age:secrets/NAME.age"}, and store the value with gyrum secret set NAME`

// files is a catalog with one role in CUE for two hosts. Each test changes some of it.
var files = map[string]string{
	"hosts/web-1.yaml": `name: web-1
roles: [web]
labels: {site: fra, kind: shop}
values: {web: {port: 8443}}
`,
	"hosts/web-2.yaml": `name: web-2
roles: [web]
`,
	"catalog.yaml": `groups:
  - where: {site: fra}
    values: {web: {sites: {a.example: {root: /srv/a}}}}
  - where: {kind: shop}
    values: {web: {mode: fast}}
`,
	"host-roles/plain.yaml": `role: plain
version: 1
resources: []
`,
	"host-roles/lib/lib.cue": `package lib

#Port: int & >0 & <65536
`,
	"host-roles/web/files/site.tmpl": `server {{.host_name}}
`,
	"host-roles/web.cue": `@extern(embed)

package web

import (
	gyrum "gyrum.ai/cue:gyrum"
	"catalog.localhost/host-roles/lib"
	"text/template"
)

_site: _ @embed(file="web/files/site.tmpl",type=text)

gyrum.#Role & {
	role:    "web"
	version: 1
	resources: [
		{type: "package", name: "nginx"},
		for name, site in values.sites {
			type:    "file"
			path:    "/srv/\(name).conf"
			content: template.Execute(_site, {host_name: name}) + "port \(values.port)\n"
		},
		// more
	]
}

host: _

values: {
	port: lib.#Port | *8080
	mode: "fast" | "safe" | *"safe"
	sites: [string]: root: =~"^/"
	token?: {secret_ref: string}
}
// end
`,
}

// The first line of a message has the place that somebody has to change: the host, the group, or the role itself.
var wrongInputs = []struct {
	name string
	file string
	// old is replaced by text. Without it, text is the whole file.
	old, text string
	want      string
}{
	{"out of range", "hosts/web-1.yaml", "8443", "99999",
		"hosts/web-1.yaml:4:22: wrong-value: values.web.port: 99999 is not allowed; host-roles/web.cue:30 wants lib.#Port | *8080"},
	{"a fraction", "hosts/web-1.yaml", "8443", "80.5",
		"hosts/web-1.yaml:4:22: wrong-type: values.web.port: 80.5 is not allowed; host-roles/web.cue:30 wants lib.#Port | *8080"},
	{"wrong type", "hosts/web-1.yaml", "8443", "https",
		"hosts/web-1.yaml:4:22: wrong-type: values.web.port: this is a string, which the role does not take; host-roles/web.cue:30 wants lib.#Port | *8080"},
	{"a list for a text", "hosts/web-1.yaml", "port: 8443", "sites: {b: {root: [~]}}",
		"hosts/web-1.yaml:4:34: wrong-type: values.web.sites.b.root: this is a list, which the role does not take; host-roles/web.cue:32 wants =~\"^/\""},
	{"misspelt", "hosts/web-1.yaml", "port:", "prot:",
		"hosts/web-1.yaml:4:22: unknown-field: values.web.prot: the role web has no such value; did you mean port?"},
	{"unknown", "hosts/web-1.yaml", "port: 8443", "colour: red",
		"hosts/web-1.yaml:4:24: unknown-field: values.web.colour: the role web has no such value; the values here are port, mode, sites, token"},
	{"not one of some words", "hosts/web-1.yaml", "port: 8443", "mode: slow",
		`hosts/web-1.yaml:4:22: wrong-value: values.web.mode: slow is not allowed; host-roles/web.cue:31 wants "fast" | "safe" | *"safe"`},
	{"a pattern", "catalog.yaml", "/srv/a", "srv/a",
		`catalog.yaml:3:46: wrong-value: values.web.sites.a.example.root: srv/a is not allowed; host-roles/web.cue:32 wants =~"^/"`},
	{"a text in place of a mapping", "hosts/web-1.yaml", "port: 8443", "sites: {b.example: /srv/b}",
		`hosts/web-1.yaml:4:35: wrong-type: values.web.sites.b.example: this is a string, which the role does not take; host-roles/web.cue:32 wants root: =~"^/"`},
	{"missing without a default", "host-roles/web.cue", `*"safe"`, `*"safe"
	shop: int`,
		"hosts/web-1.yaml:4:15: missing-field: values.web.shop: the value is missing; host-roles/web.cue:32 wants int"},
	{"missing", "catalog.yaml", "root: /srv/a", "",
		`catalog.yaml:3:39: missing-field: values.web.sites.a.example.root: the value is missing; host-roles/web.cue:32 wants =~"^/"`},
	{"unknown in a group", "catalog.yaml", "root: /srv/a", "root: /srv/a, rot: 1",
		"catalog.yaml:3:59: unknown-field: values.web.sites.a.example.rot: the role web has no such value; did you mean root?"},
	{"a list in place of a mapping", "catalog.yaml", "{a.example: {root: /srv/a}}", "[a.example]",
		"catalog.yaml:3:27: wrong-type: values.web.sites: this is a list, which the role does not take; host-roles/web.cue:32"},
	{"two groups disagree", "catalog.yaml", "mode: fast", "sites: {a.example: {root: /srv/b}}",
		"catalog.yaml:3:46: wrong-value: values.web.sites.a.example.root: the group in line 5 sets another value; host web-1 has both groups: set the value in hosts/web-1.yaml, or in one group only"},
	{"a group without a label's value", "catalog.yaml", "where: {kind: shop}", "where: {kind: }", "catalog.yaml:4:"},
	{"a group without values", "catalog.yaml", "    values: {web: {mode: fast}}\n", "",
		"catalog.yaml:4:5: missing-field: groups[1]: the field values is missing; give values"},
	{"a role that does not exist", "hosts/web-1.yaml", "{web:", "{wbe:",
		"hosts/web-1.yaml:4:10: R1: values.wbe: there is no role wbe; did you mean web?"},
	{"a role in YAML", "hosts/web-1.yaml", "{web:", "{plain:",
		"hosts/web-1.yaml:4:10: wrong-value: values.plain: the role plain takes no values; declare them under values in host-roles/plain.yaml, or delete them"},
	{"values without a role", "hosts/web-1.yaml", "{web: {port: 8443}}", "{port: 8443}",
		"hosts/web-1.yaml:4:16: wrong-type: values.port: this is a number, not a mapping; write name: value, a field a line"},
	{"a secret by its name", "hosts/web-1.yaml", "port: 8443", "db_password: hunter2-values",
		`hosts/web-1.yaml:4:29: R11: values.web.db_password: a literal secret; write ` + secretAdvice},
	{"a secret by its shape", "catalog.yaml", "mode: fast", "mode: [hunter2-values, AKIAHUNTER2VALUES000]",
		`catalog.yaml:5:43: R11: groups[1].values.web.mode: a literal secret; write ` + secretAdvice},
	{"a reference that leads nowhere", "hosts/web-1.yaml", "port: 8443", "token: {secret_ref: hunter2-values}",
		"hosts/web-1.yaml:4:36: R11: values.web.token.secret_ref: this value is not allowed; write file:/absolute/path, credential:NAME, age:path/in/catalog or exec:NAME"},
	{"a secret that the role puts into a file", "hosts/web-1.yaml", "port: 8443", "sites: {b.example: {root: /AKIAHUNTER2VALUES000}}",
		`hosts/web-1.yaml:4:42: R11: values.web.sites.b.example.root: a literal secret; write ` + secretAdvice},
	{"a secret as a default", "host-roles/web.cue", "// end", `#DB: {user: string | *"shop", password: string | *"hunter2-values"}`,
		`host-roles/web.cue:35:1: R11: a literal secret (by its name); take it out, let the host give ` + secretAdvice},
	{"a secret in the role", "host-roles/web.cue", `"safe" | *"safe"`, `"AKIAHUNTER2VALUES000" | *"safe"`,
		`host-roles/web.cue:31:1: R11: a literal secret (by its shape); take it out, let the host give ` + secretAdvice},
	{"a label that the host lacks", "host-roles/web.cue", "// more", `{type: "file", path: "/srv/\(host.labels.rack)", content: ""},`,
		"hosts/web-1.yaml:3:9: missing-field: labels.rack: the role web reads it (host-roles/web.cue:23); write it into the record of the host"},
	{"a machine that is not recorded", "host-roles/web.cue", "// more", `{type: "file", path: "/srv/\(host.machine.arch)", content: ""},`,
		"hosts/web-1.yaml:1:1: missing-field: machine.arch: the role web reads it (host-roles/web.cue:23); run gyrum ssh adopt web-1 --machine, or gyrum adopt --machine on the host itself"},
	{"something that no host has", "host-roles/web.cue", "// more", `{type: "file", path: "/srv/\(host.machine.cpu)", content: ""},`,
		"host-roles/web.cue:23:45: unknown-field: host.machine.cpu: no host has this field; did you mean cpus?"},
	{"a value that is not declared", "host-roles/web.cue", "// more", `{type: "file", path: "/srv/\(values.root)", content: ""},`,
		"host-roles/web.cue:23:39: cue-role: values.root is not declared; declare it under values, with its type, or correct the name"},
	{"a name that does not exist", "host-roles/web.cue", "// more", `{type: "package", name: programm},`,
		`host-roles/web.cue:23:27: cue-role: resources.name: reference "programm" not found; declare it in values, or correct the name`},
	{"a package that is not imported", "host-roles/web.cue", "// more", `{type: "package", name: strings.ToLower("X")},`,
		`host-roles/web.cue:23:27: cue-role: resources.name: reference "strings" not found; write import "strings" below the first line`},
	{"text in single quotes", "host-roles/web.cue", "// more", `{type: "file", path: "/srv/x", content: 'x'},`,
		"host-roles/web.cue:23:34: cue-role: resources[2].content: these are bytes, not a string; use double quotes, or convert the bytes with hex.Encode or base64.Encode"},
	{"two values for one field", "host-roles/web.cue", "// more", `{type: "package", name: "a", name: "b"},`,
		`host-roles/web.cue:23:38: cue-role: resources[1].name: conflicting values "b" and "a"`},
	{"two resources in one loop body", "host-roles/web.cue", "// more", `for n in ["a"] {{type: "package", name: n}, {type: "group", name: n}},`,
		`host-roles/web.cue:23:54: cue-role: resources[1].type: conflicting values "group" and "package"; the body of a for or an if is one resource; for several, write for x in list for r in [{...}, {...}] {r}`},
	{"a role that is required and does not exist", "host-roles/web.cue", "version: 1", `version: 1, requires: ["lib"]`,
		"host-roles/web.cue:15:14: R4: requires[0]: there is no role lib"},
	{"a name that a template does not get", "host-roles/web/files/site.tmpl", "{{.host_name}}", "\n{{.hostname}}",
		"host-roles/web.cue:21:4: cue-role: resources[1].content: a template uses a name that does not exist: line 2 of the text has <no value>; correct the name in the template, or declare it in values"},
	{"a quotient in a text", "host-roles/web.cue", "// more", `{type: "file", path: "/srv/x", content: "\(8000/2)"},`,
		"host-roles/web.cue:23:34: cue-role: resources[1].content: a number would be rendered as 4.0E+3; write integers without an exponent, and div(a, b) in place of a/b"},
	{"a quotient in a part of a text", "host-roles/web.cue", "// more", `{type: "file", path: "/srv/x", content: "a" + "\(8000/2)"},`,
		"host-roles/web.cue:23:34: cue-role: resources[1].content: a number would be rendered as 4.0E+3; write integers without an exponent, and div(a, b) in place of a/b"},
	{"an error in a template", "host-roles/web/files/site.tmpl", "{{.host_name}}", "{{if}}",
		"host-roles/web.cue:21:13: cue-role: resources[1].content: line 1 of the template: missing value for if"},
	{"a field beside a definition", "host-roles/web.cue", "// end", "values: #More\n#More: {port: int}",
		"host-roles/web.cue:31:2: cue-role: values.mode: a definition in values does not have this field; write the definition and the field in the same braces: {#NAME, field: type}"},
	{"a cycle", "host-roles/web.cue", "// more", `{type: "package", name: _n, _n: _n + "x"},`,
		"host-roles/web.cue:23:35: cue-role: resources[1]._n: a value depends on itself; take one of the references out"},
	{"a cycle of definitions", "host-roles/web.cue", "// end", "#Site: {next: #Site}",
		"host-roles/web.cue:35:9: cue-role: #Site.next: a value depends on itself; take one of the references out"},
	{"a field that refers to itself", "host-roles/web.cue", "{host_name: name}", "{name: name}",
		"host-roles/web.cue:21:38: cue-role: a value that is never given; in {name: name} the field refers to itself; give the variable of the loop another name"},
	{"a host that is not declared", "host-roles/web.cue", "host: _\n", "_x: host.name\n",
		"host-roles/web.cue:27:5: cue-role: _x: the role reads its host and does not say so; write host: _ beside values"},
	{"a mode without quotes", "host-roles/web.cue", "// more", `{type: "file", path: "/srv/x", mode: 0600},`,
		`host-roles/web.cue:23:40: syntax: a number that begins with 0; put it in quotes: "0644"`},
	{"a missing comma", "host-roles/web.cue", "// more", `{type: "file" path: "/srv/x"},`,
		"host-roles/web.cue:23:17: syntax: missing ',' in struct literal; check quotes, brackets and commas here and in the line above"},
	{"another name", "host-roles/web.cue", `role:    "web"`, `role: "wbe"`,
		"host-roles/web.cue:14:8: R3: role: wbe is not the name of the file, web.cue; make the two the same"},
	{"a package with a hyphen", "host-roles/web.cue", "package web", "package web-site",
		"host-roles/web.cue:3:12: syntax: the name of a package has no hyphens; write package web"},
	{"another package", "host-roles/web.cue", "package web", "package wbe",
		"host-roles/web.cue:1:1: cue-role: the file does not belong to the package web; write package web in the first line"},
	{"an unknown field of a role", "host-roles/web.cue", "version: 1", "version: 1\n\trequire: []",
		"host-roles/web.cue:16:2: unknown-field: the field require does not exist; the fields of a role are role, version, description, requires, mutually_exclusive, backups, resources"},
	{"an unknown field of a resource", "host-roles/web.cue", `name: "nginx"`, `nam: "nginx"`,
		"host-roles/web.cue:17:3: unknown-field: resources[0]: the field nam does not exist; did you mean name?; seen with the values of host web-1"},
	{"a wrong mode from a value", "host-roles/web.cue", "// more", `{type: "file", path: "/srv/x", mode: values.mode, content: ""},`,
		`host-roles/web.cue:23:3: wrong-value: file:/srv/x: mode: "fast" is not allowed; write a quoted octal string such as "0644"; seen with the values of host web-1`},
	{"an import that runs programs", "host-roles/web.cue", `"text/template"`, `"tool/exec"`,
		`host-roles/web.cue:8:2: cue-role: a role cannot import "tool/exec"; import a package below host-roles/ of this catalog, or one of `},
	{"an import from elsewhere", "host-roles/web.cue", `"catalog.localhost/host-roles/lib"`, `"example.com/lib"`,
		`host-roles/web.cue:7:2: cue-role: a role cannot import "example.com/lib"; import a package below host-roles/ of this catalog, or one of `},
	{"a package that does not exist", "host-roles/web.cue", `host-roles/lib"`, `host-roles/lbi"`,
		"host-roles/web.cue:7:2: cue-role: there is no package host-roles/lbi; write a file with package lbi into that directory, or correct the name"},
	{"a tag", "host-roles/web.cue", `"safe" | *"safe"`, `string @tag(mode)`,
		"host-roles/web.cue:31:24: cue-role: a role cannot use @tag; its result would depend on the machine; declare a field in values, and let the host set it"},
	{"a file outside the folder", "host-roles/web.cue", "web/files/site.tmpl", "../hosts/web-1.yaml",
		`host-roles/web.cue:11:10: cue-role: a role embeds only files of its own directory; put the file into host-roles/web/ and write @embed(file="web/NAME", type=text)`},
	{"a file through a parent", "host-roles/web.cue", "web/files/site.tmpl", "web/../../hosts/web-1.yaml",
		`host-roles/web.cue:11:10: cue-role: a role embeds only files of its own directory; put the file into host-roles/web/ and write @embed(file="web/NAME", type=text)`},
	{"a file without @extern", "host-roles/web.cue", "@extern(embed)", "",
		"host-roles/web.cue:11:10: cue-role: @embed has no effect without @extern(embed); write @extern(embed) in the first line, above package web"},
	{"a file that does not exist", "host-roles/web.cue", "files/site.tmpl", "files/sit.tmpl",
		"host-roles/web.cue:11:10: cue-role: there is no file web/files/sit.tmpl beside the role; create it, or correct the name"},
	{"two manifests", "host-roles/web.yaml", "", "role: web\nversion: 1\nresources: []\n",
		"host-roles/web.yaml: R3: the role web is written twice, in YAML and in CUE; delete one of the two files"},
}

func TestWrongInput(t *testing.T) {
	if n := len(wrongInputs); n < 30 {
		t.Errorf("%d kinds of wrong input; 30 are wanted", n)
	}
	for _, c := range wrongInputs {
		t.Run(c.name, func(t *testing.T) {
			dir := write(t, c.file, c.old, c.text)
			found := validate(t, dir)
			if len(found) == 0 {
				t.Fatal("nothing is found")
			}
			if !slices.ContainsFunc(found, func(f catalog.Finding) bool { return strings.HasPrefix(f.String(), c.want) }) {
				t.Errorf("got:  %s\nwant: %s", found, c.want)
			}
			for _, f := range found {
				if strings.Contains(strings.ToLower(f.String()), "hunter2") {
					t.Errorf("a secret is printed: %s", f)
				}
				if strings.Contains(f.Message+f.Hint, "\n") {
					t.Errorf("more than three lines: %q", f.String())
				}
			}
			if len(found) > 2 {
				t.Errorf("one mistake has %d findings: %v", len(found), found)
			}
		})
	}
}

// A value shows everything that it replaces, also the values of groups that do not agree. Without a value of the host, these are a mistake.
func TestOrigin(t *testing.T) {
	dir := write(t, "catalog.yaml", "mode: fast", "port: 1}}\n  - where: {kind: shop}\n    values: {web: {port: 2}}\n  - where: {site: fra}\n    values: {web: {port: 3")
	values := func() ([]catalog.Value, []catalog.Finding) {
		c, err := catalog.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		c.SetEvaluator(Direct{})
		all, found, err := c.Values("web-1", "web")
		if err != nil {
			t.Fatal(err)
		}
		return all, found
	}
	all, found := values()
	if len(found) > 0 {
		t.Fatal(found)
	}
	i := slices.IndexFunc(all, func(v catalog.Value) bool { return v.Name == "web.port" })
	var replaced []string
	for _, r := range all[i].Replaces {
		replaced = append(replaced, fmt.Sprintf("%s at %s:%d", r.Value, r.At.File, r.At.Line))
	}
	want := []string{"1 at catalog.yaml:5", "2 at catalog.yaml:7", "3 at catalog.yaml:9", "8080 at host-roles/web.cue:30"}
	if string(all[i].Value) != "8443" || !slices.Equal(replaced, want) {
		t.Errorf("%s replaces %q, want %q", all[i].Value, replaced, want)
	}
	record := "name: web-1\nroles: [web]\nlabels: {site: fra, kind: shop}\n"
	if err := os.WriteFile(filepath.Join(dir, "hosts/web-1.yaml"), []byte(record), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, found = values(); len(found) != 1 || !strings.HasPrefix(found[0].String(), "catalog.yaml:5:26: wrong-value: values.web.port: the group in line 7 sets another value") {
		t.Errorf("groups that do not agree: %v", found)
	}
}

// CUE quotes values in its messages. Those about a role that gets a secret are not printed.
func TestSecretInAMessageOfCUE(t *testing.T) {
	dir := write(t, "host-roles/web.cue", "// more", `for name, site in values.sites {type: "package", name: "a" & site.root},`)
	for value, want := range map[string]string{
		"sites: {b.example: {root: /srv/b}}":                "host-roles/web.cue:23:",
		"sites: {b.example: {root: /AKIAHUNTER2VALUES000}}": "hosts/web-1.yaml:3:42: R11",
	} {
		found := with(t, dir, value)
		if len(found) == 0 || !strings.HasPrefix(found[0].String(), want) || strings.Contains(fmt.Sprint(found), "HUNTER2") {
			t.Errorf("%s: %v", value, found)
		}
	}
}

// What only looks like a secret is no mistake.
func TestNoSecret(t *testing.T) {
	for _, text := range []string{`#T: {password: =~"^file:", token_file: "/srv/token", db: secret_ref: string | *"file:/srv/db"}`,
		"_text: \"\"\"\n\tpassword: \"asked for\"\n\t\"\"\"", "#T: {token: \"\\(values.mode)\"}"} {
		for _, f := range validate(t, write(t, "host-roles/web.cue", "// end", text)) {
			t.Errorf("%s: %s", text, f)
		}
	}
}

// Values can be written in several parts and with definitions, as in all of CUE.
func TestValuesInParts(t *testing.T) {
	const whole, parts = "values: {\n", "values: port: lib.#Port | *8080\nvalues: {#More, shop?: string}\n#More: {\n"
	for _, f := range validate(t, write(t, "host-roles/web.cue", whole, parts)) {
		t.Error(f)
	}
	dir := write(t, "host-roles/web.cue", whole, parts)
	for value, want := range map[string]string{
		"prt: 1":     `hosts/web-1.yaml:3:21: unknown-field: values.web.prt: the role web has no such value; did you mean port?`,
		"mode: slow": `hosts/web-1.yaml:3:22: wrong-value: values.web.mode: slow is not allowed; host-roles/web.cue:33 wants "fast" | "safe" | *"safe"`,
	} {
		if found := with(t, dir, value); len(found) != 1 || found[0].String() != want {
			t.Errorf("got:  %v\nwant: %s", found, want)
		}
	}
}

// One wrong element of a list is one mistake, although CUE also compares all elements with those of the default.
func TestWrongElement(t *testing.T) {
	dir := write(t, "host-roles/web.cue", `*"safe"`, "*\"safe\"\n\ttags: [...string] | *[\"a\"]\n\tports: [...int]")
	for value, want := range map[string]string{
		"tags: [b, {}]": `hosts/web-1.yaml:3:22: wrong-value: values.web.tags: this value is not allowed; host-roles/web.cue:32 wants [...string] | *["a"]`,
		"ports: [1, b]": `hosts/web-1.yaml:3:27: wrong-type: values.web.ports[1]: this is a string, which the role does not take; host-roles/web.cue:33`,
	} {
		if found := with(t, dir, value); len(found) != 1 || found[0].String() != want {
			t.Errorf("got:  %v\nwant: %s", found, want)
		}
	}
}

// A group for labels that no host has may have a typing error.
func TestGroupWithoutHosts(t *testing.T) {
	c, err := catalog.Open(write(t, "catalog.yaml", "{kind: shop}", "{kind: shpo}"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetEvaluator(Direct{})
	want := "catalog.yaml:4:12: warning: wrong-value: groups[1].where: no host has these labels; correct them, or delete the group"
	if found := c.Warnings(); len(found) != 1 || found[0].String() != want {
		t.Errorf("got:  %v\nwant: %s", found, want)
	}
}

func TestValid(t *testing.T) {
	for _, f := range validate(t, write(t, "", "", "")) {
		t.Error(f)
	}
}

// A mapping with free names can have a default for some of them, and values can be declared in several places.
func TestSettingsDeclaredInParts(t *testing.T) {
	dir := write(t, "host-roles/web.cue", "// end", "values: sites: \"a.example\": root: string | *\"/srv/a\"\nvalues: options: [string]: string\nvalues: options: size: string | *\"1\"")
	for set, want := range map[string]string{
		"sites: {b.example: {root: /srv/b}}, port: 1, options: {colour: red}": "",
		"prot: 1":                    "hosts/web-1.yaml:3:22: unknown-field: values.web.prot: the role web has no such value; did you mean port?",
		"sites: {b.example: {r: 1}}": "hosts/web-1.yaml:3:39: unknown-field: values.web.sites.b.example.r: the role web has no such value; the values here are root",
	} {
		record := "name: web-1\nroles: [web]\nvalues: {web: {" + set + "}}\n"
		if err := os.WriteFile(filepath.Join(dir, "hosts/web-1.yaml"), []byte(record), 0o644); err != nil {
			t.Fatal(err)
		}
		if found := validate(t, dir); len(found) > 0 && found[0].String() != want || len(found) == 0 && want != "" {
			t.Errorf("%s\ngot:  %v\nwant: %s", set, found, want)
		}
	}
}

// CUE reads all files of a folder for each package in it.
func TestAMistakeIsNoMistakeOfOtherRoles(t *testing.T) {
	dir := write(t, "host-roles/other.cue", "", "package other\n\nimport gyrum \"gyrum.ai/cue:gyrum\"\n\ngyrum.#Role & {role: \"other\" version: 1}\n")
	record := "name: web-1\nroles: [web, other]\n"
	if err := os.WriteFile(filepath.Join(dir, "hosts/web-1.yaml"), []byte(record), 0o644); err != nil {
		t.Fatal(err)
	}
	if found := validate(t, dir); len(found) != 1 || found[0].Rule != "syntax" {
		t.Errorf("%v", found)
	}
}

// write writes the catalog with one change and returns its folder.
func write(t *testing.T, changed, old, text string) string {
	t.Helper()
	dir := t.TempDir()
	all := map[string]string{changed: text}
	if changed == "" {
		all = map[string]string{}
	}
	for name, content := range files {
		if name == changed {
			if !strings.Contains(content, old) {
				t.Fatalf("%s does not contain %q", name, old)
			}
			content = strings.Replace(content, old, text, 1)
		}
		all[name] = content
	}
	for name, content := range all {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// with returns the findings when the host web-1 sets only this value.
func with(t *testing.T, dir, value string) []catalog.Finding {
	t.Helper()
	record := "name: web-1\nroles: [web]\nvalues: {web: {" + value + "}}\n"
	if err := os.WriteFile(filepath.Join(dir, "hosts/web-1.yaml"), []byte(record), 0o644); err != nil {
		t.Fatal(err)
	}
	return validate(t, dir)
}

func validate(t *testing.T, dir string) []catalog.Finding {
	t.Helper()
	c, err := catalog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetEvaluator(Direct{})
	return c.Validate()
}
