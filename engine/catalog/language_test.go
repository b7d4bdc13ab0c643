package catalog_test

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/catalog/testdata/fixture"
)

func TestFiltersAndSplices(t *testing.T) {
	for _, c := range []struct{ name, defaults, resources, set, template, want string }{
		{"filters", "{a: x}", `- {type: file, path: /a, content: "${value:a|sql} ${value:a | shell} ${value:a|json} ${value:a|url} ${value:a|raw}"}`, `a: 'b''\'`, "",
			`- {type: file, path: /a, content: "b''\\\\ 'b'\\''\\' b'\\\\ b%27%5C b'\\"}`},
		{"a filter before the quotes of a command", "{a: x}", `- {type: command, id: "command:a", creates: /a, run: "db ${value:a|standard_sql}"}`, `a: "b'c"`, "",
			`- {type: command, id: "command:a", creates: /a, run: "db 'b'\\'''\\''c'"}`},
		{"keys as names and ids", "{a: {}}", `- {for_each: a, resources: [{type: cron_job, name: "${each:key|slug}", schedule: "@daily", command: a}, {type: command, id: "command:u-${each:key|slug}", creates: /a, run: a}]}`,
			"a: {App@shop.example: 1}", "", `- {type: cron_job, name: app-shop-example, schedule: "@daily", command: a}` + "\n" + `- {type: command, id: "command:u-app-shop-example", creates: /a, run: a}`},
		{"a unit", "{a: x}", `- {type: file, path: /etc/systemd/system/a.service, template: a.tmpl}`, "a: $a %H", "Environment=A={{systemd .values.a}}\nExecStart=/a {{.values.a | systemd}}",
			`- {type: file, path: /etc/systemd/system/a.service, content: "Environment=A=$a\\s%%H\nExecStart=/a $$a\\s%%H"}`},
		{"join", "{a: [x, 1], b: []}", templated, "", `{{join .values.a ", "}}|{{.values.a | join "'" | sql}}|{{join .values.b " "}}`, `- {type: file, path: /a, content: "x, 1|x''1|"}`},
		{"splices", "{a: [], b: []}", `- {type: package, names: ["${value:b...}", vim, "${value:a...}"]}` + "\n" + `- {type: command, id: "command:a", creates: /a, run: [a, "${value:a...}", z]}`,
			"a: [git, jq]", "", "- {type: package, names: [vim, git, jq]}\n- {type: command, id: 'command:a', creates: /a, run: [a, git, jq, z]}"},
		{"a list in a list stays one item", "{a: [x]}", `- {type: setting, format: json, path: /a, key: k, value: ["${value:a}", "${value:a...}"]}`, "", "", "- {type: setting, format: json, path: /a, key: k, value: [[x], x]}"},
		{"a boolean for a text that is only printed or compared", "{a: x}", templated, "a: false", `{{if eq .values.a "x"}}{{end}}{{.values.a}}`, "- {type: file, path: /a, content: 'false'}"},
	} {
		t.Run(c.name, func(t *testing.T) { wantRendered(t, withValues(t, c.defaults, c.resources, c.set, c.template), c.want) })
	}
}

func TestSlipsWithValues(t *testing.T) {
	const source = "- {type: file, path: /a, source: a.tmpl}"
	for _, c := range []struct{ name, defaults, resources, set, template, want string }{
		{"a boolean for a tested text", "{s: {'*': {proxy: ''}}}", templated, "s: {a: {proxy: false}}", "{{range .values.s}}{{if .proxy}}{{end}}{{end}}",
			`hosts/t.yaml:4:29: wrong-type: values.r.s.a.proxy: false would be a text…put it in quotes to keep the text, or write ""`},
		{"a switch for a tested text", "{a: ''}", templated, "a: no", "{{$b := .values.a}}{{print (not $b)}}", "hosts/t.yaml:4:17: wrong-type: values.r.a: no would be a text"},
		{"a boolean for a text that may be set", "{a: ''}", "- {type: group, name: a, when: {a: {set: true}}}", "a: false", "", "hosts/t.yaml:4:17: wrong-type:"},
		{"a placeholder in a source", "{port: 1}", source, "", "a\n${value:port}", "host-roles/r/files/a.tmpl:2:1: placeholder: …write template in place of source in host-roles/r.yaml:5, and {{.values.port}}"},
		{"the host in a source", "{}", source, "", "${host:offset} ${host:name}", "host-roles/r/files/a.tmpl:1:1: placeholder: …{{.host.name}}"},
		{"a list without its dots", "{a: []}", "- {type: package, names: [vim, '${value:a}']}", "a: [git]", "", "hosts/t.yaml:4:17: wrong-type: …write ${value:a...}"},
		{"a spliced text", "{a: x}", "- {type: package, names: ['${value:a...}']}", "", "", "host-roles/r.yaml:5:27: …only a list can be spliced"},
		{"a splice outside a list", "{a: []}", "- {type: package, names: '${value:a...}'}", "", "", "host-roles/r.yaml:5:26: …only as a whole item"},
		{"a wrong spliced entry", "{a: []}", "- {type: package, names: [vim, '${value:a...}']}", "a: [git, X]", "", "hosts/t.yaml:4:23: wrong-value: …uses values.r.a[1]"},
		{"no name for a slug", "{a: x}", "- {type: group, name: '${value:a|slug}'}", "a: '@'", "", "hosts/t.yaml:4:17: …slug needs a letter or a digit"},
		{"a line break in a unit", "{a: x}", "- {type: file, path: /a, content: 'User=${value:a|systemd}'}", `a: "a\nb"`, "", "hosts/t.yaml:4:17: …cannot hold a line break"},
		{"quotes around the filter shell", "{a: x}", `- {type: file, path: /a, content: "a='${value:a|shell}'"}`, "", "", "host-roles/r.yaml:5:35: …writes its own quotes"},
		{"a joined mapping", "{a: [{b: 1}]}", templated, "", `{{join .values.a ","}}`, "host-roles/r/files/a.tmpl:1:1: …a mapping cannot be a part of a text"},
	} {
		t.Run(c.name, func(t *testing.T) { wantOneError(t, withValues(t, c.defaults, c.resources, c.set, c.template), c.want) })
	}
}

func TestTextsThatAreNotWhatTheySeem(t *testing.T) {
	unit := func(content string) string {
		return "- {type: file, path: /etc/systemd/system/a.service, content: '" + content + "'}"
	}
	for _, c := range []struct{ resources, value, template, want string }{
		{unit(`Environment="W=${value:a}"`), "dump-%H%M", "", "values.r.a (hosts/t.yaml:4) is not text in Environment=: systemd expands %"},
		{unit(`Environment=W=${value:a}`), "a b", "", "splits the variable"},
		{unit(`ExecStart=/a ${value:a}`), `\d+`, "", "backslash"},
		{"- {type: file, path: /etc/systemd/system/a.service.d/a.conf, template: a.tmpl}", "$b", "ExecStart=/a {{.values.a}}", "hosts/t.yaml:4) is not text in ExecStart="},
		{"- {type: setting, format: ini, path: /etc/systemd/system/a.service, section: Unit, key: Description, value: '${value:a}'}", "%i", "", "is not text in Description="},
		{unit(`ExecStart=/a ${value:a}`), "-b :${PORT}", "", "expands $"},
		{unit(`ExecStart=/a ${value:a}`), "a$$b", "", "expands $"},
		{unit(`ExecStart=sh -c "a ${value:a}"`), "a$b", "", "expands $"},
		{unit(`ExecStart=/bin/${value:a}`), "date +%Y", "", "expands %"},
		{unit(`ExecStart=/bin/${value:a}`), `gunicorn -b :${PORT} $OPTIONS %%h a\\b`, "", ""},
		{unit(`ExecStart=/a ${value:a}`), "a$b$", "", ""},
		{"- {type: file, path: /etc/systemd/system/a.service, template: a.tmpl}", "-b :${PORT}", "Environment=PORT=1\nExecStart=/a {{.values.a}}", ""},
		{"- {type: file, path: /etc/systemd/system/a.service, template: a.tmpl}", "$OPTIONS", "EnvironmentFile=/e\nExecStart=/a {{.values.a}}", ""},
		{"- {type: file, path: /a, source: a.tmpl}", "x", "value=$1\necho ${value:offset}", ""},
		{unit(`Environment="W=${value:a}"`), "a b 5%", "", ""},
		{unit(`Environment="W=${value:a|systemd} ${value:a|raw}"`), "%H", "", ""},
		{unit(`${value:a}`), "User=%i", "", ""},
		{"- {type: file, path: /etc/systemd/system/a.service, template: a.tmpl}", "x", `User={{print "%i-" .values.a}}`, ""},
		{"- {type: file, path: /etc/a, content: 'A=${value:a}'}", "%H", "", ""},
		{"- {type: file, path: /a, content: 'a {{ .values.a }}'}", "x", "", "write ${value:a}"},
		{"- {type: file, path: /a, content: '{{.host.name}}'}", "x", "", "write ${host:name}"},
		{"- {type: file, path: /a, content: '{{ .Values.a }} {{ .host }} {{ .values.other }}'}", "x", "", ""},
		{"- {type: file, path: /a, source: a.tmpl}", "x", "${value:b}", "${value:b} would stay literal text"},
		{"- {type: file, path: /a, source: a.tmpl}", "x", "${host:offset} ${value:-a} $${value:a}", ""},
	} {
		dir := withValues(t, "{a: x}", c.resources, "a: '"+c.value+"'", c.template)
		fixture.Write(t, dir+"/catalog.yaml", "strict: false")
		opened := fixture.Open(t, dir)
		found := strings.Join(fixture.Lines(opened.ValidateWithPitfalls()), "\n")
		if len(opened.Validate()) > 0 || (found == "") != (c.want == "") || !strings.Contains(found, c.want) {
			t.Errorf("%s with %s: the findings are %q", c.resources, c.value, found)
		}
	}
}

func TestAnUnsetValueAllowsNoMore(t *testing.T) {
	for resource, want := range map[string]string{
		"{type: ufw_rule, name: db, port: 5432, from: '${value:a}'}":                     "leaving it out would allow more",
		"{type: cron_job, name: a, schedule: '@daily', command: a, user: '${value:a}'}":  "leaving it out would allow more",
		"{type: file, path: /a, content: a, mode: '${value:a}'}":                         "leaving it out would allow more",
		"{type: file, path: /a, mode: '0600', content: '${value:a}'}":                    "empty",
		"{type: command, id: 'command:a', creates: /a, run: [cp, '${value:a}', /a, /b]}": "the next argument would take its place",
		"{type: file, path: /a, content: 'pw=${secret:p}', secrets: {p: '${value:a}'}}":  "the optional value is not set",
	} {
		opened := fixture.Open(t, constrained(t, "{a: ~}", "{a: {optional: true}}", "- "+resource, ""))
		found := strings.Join(fixture.Lines(opened.Validate()), "\n")
		if !strings.Contains(found, want) || !strings.Contains(found, "values.r.a") {
			t.Errorf("%s: the findings are %q", resource, found)
		}
		guarded := strings.Replace(resource, "{", "- {when: {a: {set: true}}, ", 1)
		if found := fixture.Open(t, constrained(t, "{a: ~}", "{a: {optional: true}}", guarded, "")).Validate(); len(found) > 0 {
			t.Errorf("%s: %v", guarded, found)
		}
	}
}

// A host that is sent rendered manifests cannot see which text was a value.
func TestAHostIsSentTheWarningsAboutValues(t *testing.T) {
	const unit = "- {type: file, path: /etc/systemd/system/a.service, content: 'Environment=W=${value:a}'}"
	whole := fixture.Plan(t, withValues(t, "{a: x}", unit, "a: dump-%H", ""))
	files, err := whole.Alone(time.Now(), nil)
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{}
	for name, raw := range files {
		texts[name] = string(raw)
	}
	part := fixture.Plan(t, fixture.NewCatalog(t, texts))
	warnings := part.Pitfalls("file:/etc/systemd/system/a.service")
	if len(warnings) != 1 || !strings.Contains(warnings[0].Message, "is not text in Environment=") || part.Digest != whole.Digest {
		t.Errorf("%+v", warnings)
	}
}

// A value cannot end the quotes of a cron job, whose line cron reads before the shell does.
func TestAValueIsNoCodeInACronJob(t *testing.T) {
	for command, value := range map[string]string{"if true; then eval ${value:a}; fi": "b", "trap ${value:a} EXIT": "b", "echo ${value:a}": `"b\n* * * * * root c"`} {
		job := "- {type: cron_job, name: a, schedule: '@daily', command: '" + command + "'}"
		if len(fixture.Open(t, withValues(t, "{a: x}", job, "a: "+value, "")).Validate()) == 0 {
			t.Errorf("%s is accepted with %s", command, value)
		}
	}
}

// grouped returns a catalog in which a group sets values for the host t, whose record goes on in line 4.
func grouped(t *testing.T, resources, record string) string {
	return fixture.NewCatalog(t, map[string]string{
		"host-roles/r.yaml":         "role: r\nversion: 1\nvalues: {m: {'*': ~, own: 1}, l: []}\nresources:\n" + resources + "\n",
		"host-roles/r/files/a.tmpl": "{{range .values.m}}{{.}}{{end}}",
		"catalog.yaml":              "groups:\n- where: {backup: 'yes'}\n  values: {r: {m: {a.example: 2, b: 3}, l: [x, y]}}\n",
		"hosts/t.yaml":              "name: t\nroles: [r]\nlabels: {backup: 'yes'}\n" + record + "\n",
		"hosts/u.yaml":              "name: u\nroles: []\nlabels: {backup: 'true'}\n",
	})
}

func TestAHostDropsEntriesOfItsGroup(t *testing.T) {
	const resources = templated + "\n- {type: group, for_each: l, name: '${each:value}'}"
	dir := grouped(t, resources, "drop_values: {r: {m: [a.example], l: x}}")
	wantRendered(t, dir, "- {type: file, path: /a, content: '31'}\n- {type: group, name: 'y'}")
	if files, err := fixture.Plan(t, dir).Alone(time.Now(), nil); err != nil || strings.Contains(string(files["hosts/t.yaml"]), "drop") {
		t.Errorf("a host gets %s (%v)", files, err)
	}
	wantOneError(t, grouped(t, resources, "drop_values: {r: {m: [a.exampel]}}"), "hosts/t.yaml:4:23: wrong-value: drop_values.r.m: no group of this host sets the entry a.exampel; did you mean a.example?")
	wantOneError(t, grouped(t, resources, "drop_values: {r: {m: [own]}}"), "hosts/t.yaml:4:23: …cannot drop an entry of the role's default")
	wantOneError(t, grouped(t, resources, "drop_values: {r: {m: }}"), "hosts/t.yaml:4:…write a list of names")
}

func TestErrorsNameTheHostAmongItsGroups(t *testing.T) {
	wantOneError(t, grouped(t, templated, "values: {r: {m: {c: [1]}}}"), "host-roles/r/files/a.tmpl:1:1: …uses the template; hosts/t.yaml:4 sets values.r.m.c")
	wantOneError(t, grouped(t, "- {type: group, name: a, when: {host:labels.backup: true}}", ""), `hosts/t.yaml:3:18: wrong-type: host.labels.backup: this is the text "yes", and when compares it with true`)
}

func selecting(t *testing.T, selection, resources string) string {
	return fixture.NewCatalog(t, map[string]string{
		"host-roles/r.yaml":         "role: r\nversion: 1\nvalues: {}\nselections: {web: " + selection + "}\nresources:\n" + resources + "\n",
		"host-roles/r/files/a.tmpl": "{{range .selections.web}}{{.name}}={{.address}} {{end}}",
		"host-roles/web.yaml":       "role: web\nversion: 1\nresources: []\n",
		"hosts/t.yaml":              "name: t\nroles: [r]\nlabels: {site: fra}\n",
		"hosts/a.yaml":              "name: a\nroles: [web]\nlabels: {site: fra, primary: 'true'}\naddress: 192.0.2.1\n",
		"hosts/b.yaml":              "name: b\nroles: [web]\nlabels: {site: fra}\naddress: 192.0.2.2\n",
		"hosts/c.yaml":              "name: c\nroles: [web]\nlabels: {site: ams}\n",
	})
}

func TestOtherHosts(t *testing.T) {
	const (
		nearby = "{role: web, labels: {site: '${host:labels.site}'}}"
		loop   = "- {type: file, for_each: 'selection:web', path: '/${each:value.name}', content: '${each:value.address}'"
	)
	wantRendered(t, selecting(t, nearby, strings.Replace(templated, "/a", "/all", 1)+"\n"+loop+", when: {each:value.labels.primary: true}}"),
		"- {type: file, path: /all, content: 'a=192.0.2.1 b=192.0.2.2 '}\n- {type: file, path: /a, content: 192.0.2.1}")
	wantRendered(t, selecting(t, "{labels: {site: nyc}, optional: true}", loop+"}\n- {type: group, name: alone, when: {'selection:web': {set: false}}}"), "- {type: group, name: alone}")

	wantOneError(t, selecting(t, "{role: web}", loop+"}"), "hosts/c.yaml:1:1: missing-field: the host c in the selection web: it has no address")
	wantOneError(t, selecting(t, "{role: web}", templated), "host-roles/r/files/a.tmpl:1:1: …address is missing in hosts/c.yaml")
	wantOneError(t, selecting(t, "{role: wbe}", templated), "host-roles/r.yaml:4:14: R1: selections.web: there is no role wbe")
	wantOneError(t, selecting(t, "{labels: {site: nyc}}", templated), "host-roles/r.yaml:4:14: …no host has the label site=nyc")
	wantOneError(t, selecting(t, "{role: ''}", templated), "host-roles/r.yaml:4:26: …this is empty")
	wantOneError(t, selecting(t, nearby, "- {type: group, name: a, for_each: 'selection:wbe'}"), "host-roles/r.yaml:6:36: unknown-field: …did you mean web?")
	wantOneError(t, selecting(t, nearby, "- {type: group, name: '${each:value.nmae}', for_each: 'selection:web'}"), "host-roles/r.yaml:6:23: unknown-field: …did you mean name?")
}
