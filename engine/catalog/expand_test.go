package catalog_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/catalog/testdata/fixture"
)

// withValues returns a catalog whose role has its values in line 3 and its resources from line 5. The host sets its own in line 4.
func withValues(t testing.TB, defaults, resources, set, template string) string {
	return fixture.NewCatalog(t, map[string]string{
		"host-roles/r.yaml":         "role: r\nversion: 1\nvalues: " + defaults + "\nresources:\n" + resources + "\n",
		"host-roles/r/files/a.tmpl": template,
		"hosts/t.yaml":              "name: t\nroles: [r]\nlabels: {site: fra, a.b/c: d}\nvalues: {r: {" + set + "}}\naddress: 192.0.2.1\nmachine: {cpus: 4, os: {version: \"12\"}}\n",
	})
}

const templated = "- {type: file, path: /a, template: a.tmpl}"

func TestValuesRenderAsThePlainRole(t *testing.T) {
	for _, c := range []struct{ name, defaults, resources, set, template, want string }{
		{"types", "{port: 80, hold: true, more: [], pw: ~}",
			"- {type: ufw_rule, name: a, port: '${value:port}'}\n- {type: package, names: '${value:more}', hold: '${value:hold}'}\n- {type: env, path: /e, vars: {PORT: '${value:port}', PASSWORD: '${value:pw}'}}",
			"port: '81', hold: no, more: [vim, git], pw: {secret_ref: 'file:/s'}", "",
			"- {type: ufw_rule, name: a, port: 81}\n- {type: package, names: [vim, git], hold: false}\n- {type: env, path: /e, vars: {PORT: '81', PASSWORD: {secret_ref: 'file:/s'}}}"},
		{"text as typed", "{php: '8.2'}", "- {type: systemd_unit, name: 'php${value:php}-fpm', state: started}", "php: 8.10", "", "- {type: systemd_unit, name: php8.10-fpm, state: started}"},
		{"a switch for a text", "{a: 'yes'}", "- {type: file, path: /a, content: '${value:a}', when: {a: no}}", "a: no", "", "- {type: file, path: /a, content: 'no'}"},
		{"the host", "{}", "- {type: file, path: /a, content: '${host:name} ${host:address} ${host:labels.a.b/c} ${host:machine.cpus}'}", "", "", "- {type: file, path: /a, content: t 192.0.2.1 d 4}"},
		{"escapes", "{a: x}", "- {type: file, path: /a, content: '$${value:a} $$${value:a} ${HOME} $$ ${host:-h} ${value:0:1}'}", "", "", "- {type: file, path: /a, content: '${value:a} $x ${HOME} $$ ${host:-h} ${value:0:1}'}"},
		{"once", "{a: x, b: y}", "- {type: file, path: /a, content: '${value:a}'}", `a: "${value:b}\nmode: x"`, "", `- {type: file, path: /a, content: "${value:b}\nmode: x"}`},
		{"no secret from a value", "{a: x}", "- {type: file, path: /a, template: a.tmpl, secrets: {s: {secret_ref: 'file:/s'}}}", "a: '${secret:s} $'", "{{.values.a}}${secret:s}",
			"- {type: file, path: /a, content: '$${secret:s} $$${secret:s}', secrets: {s: {secret_ref: 'file:/s'}}}"},
		{"commands", "{a: x}", "- {type: command, id: 'command:a', creates: /a, run: 'touch ${value:a}'}\n- {type: command, id: 'command:b', creates: /b, run: [touch, '-${value:a}']}\n" +
			"- {type: command, id: 'command:c', creates: /c, run: [sh, -ec, 'touch ${value:a}']}\n- {type: cron_job, name: a, schedule: '@daily', command: '${value:a}'}", "a: b; c", "",
			"- {type: command, id: 'command:a', creates: /a, run: \"touch 'b; c'\"}\n- {type: command, id: 'command:b', creates: /b, run: [touch, -b; c]}\n" +
				"- {type: command, id: 'command:c', creates: /c, run: [sh, -ec, \"touch 'b; c'\"]}\n- {type: cron_job, name: a, schedule: '@daily', command: \"'b; c'\"}"},
		{"a value in a regular expression", "{a: x}", "- {type: line, path: /a, key: k, line: x, match: '^${value:a} ', after: '${value:a}'}", "a: a.b|c", "",
			`- {type: line, path: /a, key: k, line: x, match: '^a\.b\|c ', after: a.b|c}`},
		{"empty values that leave a path intact", "{a: '', root: /}", "- {type: directory, path: '${value:root}/srv/a${value:a}/${value:a}b'}\n" +
			"- {type: command, id: 'command:a', creates: /a, run: [get, '${value:a}', 'http://a/${value:a}']}", "", "",
			"- {type: directory, path: //srv/a/b}\n- {type: command, id: 'command:a', creates: /a, run: [get, '', 'http://a/']}"},
		{"a format, and keys below a moved dot", "{a: '%!d(', m: {k: {b: 1}}}", templated, "", `{{printf "%s %d%%!" .values.a 1}}{{range .values.m}}{{.b}}{{$.host.name}}{{end}}{{with .values.m}}{{.k.b}}{{end}}`,
			"- {type: file, path: /a, content: '%!d( 1%!1t1'}"},
		{"a template that only defines", "{}", templated, "", `{{define "a"}}{{.b}}{{end}}`, "- {type: file, path: /a, content: ''}"},
		{"groups, entries and their defaults", "{sites: {'*': {dirs: [], live: true}, b: {dirs: [x]}}}", `
- for_each: sites
  when: {each:value.live: true}
  resources:
    - {type: directory, path: "/${each:key}"}
    - {type: file, for_each: each:value.dirs, path: "/${each:parent.key}/${each:value}", template: a.tmpl}`, "sites: {c: {live: false}, a: {dirs: [y, z]}}", "{{.each.key}} {{.each.parent.key}} {{.host.name}}",
			"- {type: directory, path: /a}\n- {type: file, path: /a/y, content: 0 a t}\n- {type: file, path: /a/z, content: 1 a t}\n- {type: directory, path: /b}\n- {type: file, path: /b/x, content: 0 b t}"},
		{"conditions", "{tls: {use: false}, n: 1}", `
- {type: group, name: a, when: {tls.use: false, n: [1, 2], host:labels.site: fra, host.machine.os.version: 12}}
- {type: group, name: b, when: {tls.use: yes}}
- {type: group, name: c, when: {host:labels.absent: x}}`, "", "", "- {type: group, name: a}"},
		{"a template for a block", "{a: [x, y]}", "- {type: line, path: /a, key: k, template: a.tmpl}", "", "{{range .values.a}}{{printf \"%q\" .}}\n{{end}}", `- {type: line, path: /a, key: k, block: "\"x\"\n\"y\"\n"}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, want := fixture.Plan(t, withValues(t, c.defaults, c.resources, c.set, c.template)), fixture.Plan(t, fixture.One(t, c.want+"\n"))
			if got.Digest != want.Digest {
				t.Fatalf("got\n%s\nwant\n%s", got.Manifests()[0].YAML, want.Manifests()[0].YAML)
			}
			// This is what SSH and a hub send. It has no values, so no version expands it again.
			files, err := got.Alone(time.Now(), nil)
			withoutDerived := derivedOfCronJob.ReplaceAllString(string(want.Manifests()[0].YAML), "")
			if sent := string(files["host-roles/r.yaml"]); err != nil || len(files) != 2 || sent != withoutDerived || strings.Contains(string(files["hosts/t.yaml"]), "values:") {
				t.Errorf("a host gets %s (%v)", files, err)
			}
		})
	}
}

// derivedOfCronJob matches the derived fields of a cron job in a rendered manifest.
var derivedOfCronJob = regexp.MustCompile(`    path: /etc/cron.d/.*\n    content: \|\n(      .*\n)+`)

func TestARoleWithoutValuesIsNotExpanded(t *testing.T) {
	const text = "${value:a} $${host:name} ${each:"
	p := fixture.Plan(t, fixture.One(t, "- {type: file, path: /a, content: '"+text+"'}\n"))
	if got := p.Resources[0].Text("content"); got != text {
		t.Errorf("the content is %q", got)
	}
}

func TestWrongValues(t *testing.T) {
	const ufw = "- type: ufw_rule\n  name: a\n  port: ${value:port}"
	for _, c := range []struct{ name, defaults, resources, set, template, want string }{
		{"undeclared", "{port: 80}", ufw, "prot: 1", "", "hosts/t.yaml:4:20: unknown-field: values.r.prot: the role r has no such value; did you mean port?"},
		{"another type", "{port: 80}", ufw, "port: http", "", "hosts/t.yaml:4:20: wrong-type: values.r.port: this is a string, which the role does not take; host-roles/r.yaml:3 wants an integer"},
		{"required", "{port: ~}", ufw, "", "", "hosts/t.yaml:4:13: missing-field: values.r.port: the value is missing; host-roles/r.yaml:3 wants a value from"},
		{"refused by the field", "{port: 80}", ufw, "port: 99999", "", "hosts/t.yaml:4:20: wrong-value: …99999 is not allowed…host-roles/r.yaml:7 uses values.r.port"},
		{"a refused default", "{port: 99999}", ufw, "", "", "host-roles/r.yaml:7:9: wrong-value: …host-roles/r.yaml:3 sets values.r.port"},
		{"a refused item", "{a: []}", "- {type: package, names: '${value:a}'}", "a: [vim, X]", "", "hosts/t.yaml:4:23: wrong-value: …host-roles/r.yaml:5 uses values.r.a[1]"},
		{"a refused key", "{a: {}}", "- {type: group, for_each: a, name: '${each:key}'}", "a: {x y: 1}", "", "hosts/t.yaml:4:18: wrong-value: …host-roles/r.yaml:5 uses values.r.a"},
		{"twice", "{a: []}", "- {type: file, for_each: a, path: '/${each:value}', content: 'n${each:key}'}", "a: [x, x]", "", "host-roles/r.yaml:5:3: R7: …hosts/t.yaml:4 sets values.r.a[1]"},
		{"an empty entry", "{a: {'*': {b: 1}}}", "  []", "a: {x: }", "", "hosts/t.yaml:4:…write {} for the defaults"},
		{"a misread number", "{a: ~}", "  []", "a: 8.10", "", `hosts/t.yaml:4:17: wrong-value: values.r.a: 8.10 would be written as 8.1; write "8.10"`},
		{"a switch without a type", "{a: {}}", "  []", "a: {php: no}", "", `hosts/t.yaml:4:23: wrong-value: values.r.a.php: no could be a boolean or a text; write false, or "no"`},
		{"a switch as the default", "{a: off}", "  []", "", "", "host-roles/r.yaml:3:13: wrong-value: values.a: off could be a boolean or a text"},
		{"a misread default", "{a: 0755}", "  []", "", "", "host-roles/r.yaml:3:13: wrong-value: values.a: 0755 would be read as the octal number"},
		{"a secret", "{password: ~}", "- {type: directory, path: '${value:password}'}", "password: hunter2-hunter2", "", "hosts/t.yaml:4:24: R11: values.r.password: a literal secret"},
		{"a secret as the default", "{password: hunter2-hunter2}", "  []", "", "", "host-roles/r.yaml:3:20: R11: values.password: a literal secret"},
		{"a placeholder in a default", "{a: '${value:a}'}", "  []", "", "", "host-roles/r.yaml:3:13: …not expanded again"},
		{"a reference in a text", "{a: ~}", "- {type: file, path: /a, content: 'x${value:a}'}", "a: {secret_ref: 'file:/s'}", "", "hosts/t.yaml:4:17: …a secret reference, not the secret; host-roles/r.yaml:5 uses it"},
		{"a list in a text", "{a: []}", "- {type: file, path: /a, content: 'x${value:a}'}", "", "", "host-roles/r.yaml:5:35: …a list cannot be a part of a text…gyrum role to-cue"},
		{"an unknown name", "{port: 80}", "- {type: directory, path: '/${value:prot}'}", "", "", "host-roles/r.yaml:5:27: …value:prot does not exist; did you mean port?"},
		{"a misspelled scope", "{a: 1}", "- {type: directory, path: '/${values.a}'}", "", "", "host-roles/r.yaml:5:27: …write ${value:a}"},
		{"a filter", "{a: 1}", "- {type: directory, path: '/${value:a | upper}'}", "", "", "host-roles/r.yaml:5:27: …there is no such filter…sql…gyrum role to-cue"},
		{"an expression", "{a: 1}", "- {type: group, name: a, when: a > 1}", "", "", "host-roles/r.yaml:5:32: …no expressions…gyrum role to-cue"},
		{"a condition that never holds", "{a: 1}", "- {type: group, name: a, when: {a: many}}", "", "", "host-roles/r.yaml:5:36: …so it is never a string"},
		{"text for a boolean", "{a: ~}", "- {type: group, name: a, when: {a: true}}", "a: 'yes'", "", "hosts/t.yaml:4:17: …compares it with a boolean; host-roles/r.yaml:5 uses it"},
		{"no loop", "{}", "- {type: directory, path: '/${each:key}'}", "", "", "host-roles/r.yaml:5:27: …no such loop"},
		{"a loop over a number", "{a: 1}", "- {type: group, name: a, for_each: a}", "", "", "host-roles/r.yaml:5:36: …not a list or a mapping"},
		{"a missing field", "{a: {}}", "- {type: directory, for_each: a, path: '${each:value.root}'}", "a: {x: {}}", "", "hosts/t.yaml:4:21: missing-field: values.r.a.x: it has no field root; host-roles/r.yaml:5 uses it"},
		{"a missing fact", "{}", "- {type: group, name: a, when: {host:machine.arch: arm64}}", "", "", "hosts/t.yaml:6:10: missing-field: machine.arch: the role r reads it (host-roles/r.yaml:5); run gyrum ssh adopt t --machine"},
		{"a mistake that no host reaches", "{a: false}", "- {type: directory, when: {a: true}, path: '/${value:a}', mode: '99'}", "", "", "host-roles/r.yaml:5:65: wrong-value: resources[0].mode:"},
		{"a type from a value", "{a: group}", "- {type: '${value:a}', name: a}", "", "", "host-roles/r.yaml:5:10: wrong-value: resources[0].type:"},
		{"a field of a group", "{}", "- {owner: a, resources: []}", "", "", "host-roles/r.yaml:5:4: unknown-field: resources[0]: a group has no field owner"},
		{"no quotes", "{a: x}", "- {type: group, name: b}\n- {type: group, name: ${value:a}}", "", "", "host-roles/r.yaml:6:23: syntax: inside [ ] or { }, a placeholder needs quotes"},
		{"a here-document", "{a: x}", "- {type: command, id: 'command:a', creates: /a, run: \"cat <<E\\n${value:a}\\nE\"}", "", "", "host-roles/r.yaml:5:…here-document"},
		{"template and content", "{}", "- {type: file, path: /a, template: a.tmpl, content: x}", "", "", "host-roles/r.yaml:5:…template and content together"},
		{"a template without a text", "{}", "- {type: group, name: a, template: a.tmpl}", "", "", "host-roles/r.yaml:5:26: unknown-field: …no text for a template"},
		{"a template elsewhere", "{}", "- {type: file, path: /a, template: ../../r.yaml}", "", "", "host-roles/r.yaml:5:36: R10:"},
		{"a missing key", "{port: 1}", templated, "", "a\n{{.values.prot}}", `host-roles/r/files/a.tmpl:2:1: missing-field: .values.prot: there is no key "prot"…host-roles/r.yaml:5 uses the template`},
		{"a missing key that no host reaches", "{tls: false}", templated, "", "{{if .values.tls}}\n{{.values.cert}}{{end}}", `host-roles/r/files/a.tmpl:2:1: missing-field: .values.cert: there is no key "cert"…host-roles/r.yaml:5 uses`},
		{"a missing key in an empty loop", "{a: []}", templated, "", "{{range .values.a}}{{print ($.value.a)}}{{end}}", `host-roles/r/files/a.tmpl:1:1: missing-field: …did you mean values?`},
		{"a format for another type", "{a: ~}", templated, "a: 1", "a\n{{printf \"%s\" .values.a}}", "host-roles/r/files/a.tmpl:2:1: …the format does not fit…hosts/t.yaml:4 sets values.r.a"},
		{"a format without its argument", "{}", templated, "", `{{printf "%s %s" "a"}}`, "host-roles/r/files/a.tmpl:1:1: …the format does not fit"},
		{"a comparison with another type", "{a: ~}", templated, "a: x", "{{if eq .values.a 5}}{{end}}", "host-roles/r/files/a.tmpl:1:1: …host-roles/r.yaml:5 uses the template; hosts/t.yaml:4 sets values.r.a"},
		{"an empty end of a path", "{a: x}", "- {type: directory, path: '/srv/www/${value:a}', state: absent, force: true}", "a: ''", "", `hosts/t.yaml:4:17: wrong-value: values.r.a: "" would drop an element of a path; host-roles/r.yaml:5 uses it`},
		{"a dot in a path", "{a: x}", "- {type: user, name: a, home: '/home/${value:a}/a'}", "a: ./", "", "hosts/t.yaml:4:17: …would drop an element"},
		{"an empty start of a path", "{a: x}", "- {type: command, id: 'command:a', creates: /a, run: 'rm -r \"${value:a}\"/*'}", "a: ''", "", "hosts/t.yaml:4:17: …would drop an element"},
		{"an empty element in an argument", "{a: x, b: /srv}", "- {type: command, id: 'command:a', creates: /a, run: [rm, -r, '${value:b}/${value:a}']}", "a: ''", "", "hosts/t.yaml:4:17: …would drop an element"},
		{"an empty part of a regular expression", "{a: x}", "- {type: line, path: /a, key: k, match: '^${value:a}', state: absent}", "a: ''", "", "hosts/t.yaml:4:17: …match other lines"},
		{"a quoted number for a number", "{a: 1.5}", "  []", "a: '17.10'", "", "hosts/t.yaml:4:17: …quote the role's default"},
		{"a missing index", "{a: {}}", templated, "", `{{index .values.a "x"}}`, "host-roles/r/files/a.tmpl:1:1: …index .values.a…empty or missing"},
		{"a printed list", "{a: [x]}", templated, "", "{{.values.a}}", "host-roles/r/files/a.tmpl:1:1: …a list cannot be a part of a text"},
		{"a printed reference", "{a: {secret_ref: 'file:/s'}}", templated, "", `{{printf "%v" .values.a}}`, "host-roles/r/files/a.tmpl:1:1: …a secret reference, not the secret"},
		{"Ansible's variable", "{a: 1}", templated, "", "{{ a }}", "host-roles/r/files/a.tmpl:1:1: syntax: …{{.values.port}}"},
		{"Jinja", "{a: 1}", templated, "", "a\n{% if a %}", "host-roles/r/files/a.tmpl:2:1: syntax: this is Jinja"},
		{"a placeholder in a template", "{a: 1}", templated, "", "${value:a}", "host-roles/r/files/a.tmpl:1:1: …write {{.values.a}}"},
		{"an endless template", "{}", templated, "", "{{range 100000000000}}{{end}}", "host-roles/r/files/a.tmpl:1:1: …more than 300000 steps"},
		{"a doubling template", "{}", templated, "", `{{$a := "x"}}{{range 99}}{{$a = print $a $a}}{{end}}`, "host-roles/r/files/a.tmpl:1:1: …more than 4 MiB"},
		{"a recursive template", "{}", templated, "", `{{define "a"}}{{template "a"}}{{end}}{{template "a"}}`, "host-roles/r/files/a.tmpl:1:1: …depth"},
		{"a wide format", "{}", templated, "", `{{printf "%999999d" 1}}`, "host-roles/r/files/a.tmpl:1:1: …up to 999"},
		{"too many resources", "{a: [" + strings.Repeat("1,", 999) + "]}", "- {for_each: a, resources: [{for_each: a, type: group, name: a}]}", "", "", "host-roles/r.yaml:5:…more than 10000 resources"},
		{"too many empty loops", "{a: [" + strings.Repeat("1,", 999) + "]}", "- {for_each: a, resources: [{for_each: a, resources: [{for_each: a, resources: []}]}]}", "", "", "host-roles/r.yaml:5:…more than 300000 steps"},
	} {
		t.Run(c.name, func(t *testing.T) {
			wantOneError(t, withValues(t, c.defaults, c.resources, c.set, c.template), c.want)
		})
	}
}

// wantOneError checks that the host t has no plan, because of one error. In want, … stands for any text.
func wantOneError(t *testing.T, dir, want string) {
	t.Helper()
	opened := fixture.Open(t, dir)
	found := fixture.Lines(opened.Validate())
	if p, _ := opened.Host("t"); p != nil || len(found) != 1 || strings.Contains(found[0], "hunter2") {
		t.Fatalf("the findings are %q", found)
	}
	rest := found[0]
	for i, part := range strings.Split(want, "…") {
		before, after, has := strings.Cut(rest, part)
		if rest = after; !has || i == 0 && before != "" {
			t.Fatalf("got  %s\nwant %s", found[0], want)
		}
	}
}

func TestValuesThatSilentlyDoNothing(t *testing.T) {
	c := fixture.Open(t, withValues(t, "{a: x}", "- {type: group, name: a, when: {host:labels.stie: fra}}\n- {type: group, name: b, when: {host:labels.site: ams}}", "a: '${host:nmae}.example'", ""))
	found := fixture.Lines(c.Warnings())
	if len(found) != 2 || !strings.Contains(found[0], "r.yaml:5:") || !strings.Contains(found[0], "no host has the label stie") ||
		!strings.Contains(found[1], "t.yaml:4:") || !strings.Contains(found[1], "${host:nmae} would stay as it is") {
		t.Errorf("the warnings are %q", found)
	}
}

// fleet returns a catalog in which every host has values of its own.
func fleet(t testing.TB, hosts int) string {
	files := map[string]string{
		"host-roles/r.yaml":         "role: r\nversion: 1\nvalues: {port: 80, sites: [a, b, c]}\nresources:\n- {type: package, name: nginx}\n- {type: file, for_each: sites, path: '/srv/${each:value}', template: a.tmpl}\n",
		"host-roles/r/files/a.tmpl": "{{.host.name}} {{.each.value}} {{.values.port}}\n",
	}
	for i := range hosts {
		files[fmt.Sprintf("hosts/h%d.yaml", i)] = fmt.Sprintf("name: h%d\nroles: [r]\nvalues: {r: {port: %d}}\n", i, i+1)
	}
	return fixture.NewCatalog(t, files)
}

func TestValidatingValuesIsLinear(t *testing.T) {
	allocations := func(hosts int) float64 {
		dir := fleet(t, hosts)
		return testing.AllocsPerRun(1, func() {
			if found := fixture.Open(t, dir).Validate(); len(found) > 0 {
				t.Fatal(found)
			}
		})
	}
	if few, many := allocations(50), allocations(500); many > 11*few {
		t.Errorf("50 hosts take %v allocations, and 500 take %v", few, many)
	}
}

// A check reads its catalog every time, so a role with values must cost about as much as its rendered manifest.
func TestValuesCostLittle(t *testing.T) {
	with := withValues(t, "{a: ["+strings.Repeat("x,", 50)+"]}", "- {type: file, for_each: a, path: '/${each:key}', template: a.tmpl}", "", "{{.host.name}} {{.each.value}}\n")
	plain := fixture.NewCatalog(t, map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/r.yaml": string(fixture.Plan(t, with).Manifests()[0].YAML)})
	allocations := func(dir string) float64 { return testing.AllocsPerRun(1, func() { fixture.Plan(t, dir) }) }
	if a, b := allocations(with), allocations(plain); a > 1.5*b {
		t.Errorf("with values it takes %v allocations, and rendered %v", a, b)
	}
}

func BenchmarkValues(b *testing.B) {
	for _, hosts := range []int{1000, 10_000} {
		b.Run(fmt.Sprint(hosts), func(b *testing.B) {
			dir := fleet(b, hosts)
			for b.Loop() {
				if found := fixture.Open(b, dir).Validate(); len(found) > 0 {
					b.Fatal(found)
				}
			}
		})
	}
}
