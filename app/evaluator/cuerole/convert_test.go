package cuerole

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/seed"
)

// generator makes valid roles with values, and hosts for them.
type generator struct {
	*rand.Rand
	files map[string]string
	count int
}

type object = map[string]any

func (g *generator) one(of ...string) string { return of[g.IntN(len(of))] }

func (g *generator) join(of ...string) (s string) {
	for range 1 + g.IntN(4) {
		s += g.one(of...)
	}
	return s
}

func (g *generator) value() string {
	return g.join("a", " ", "'", `"`, `\`, `\(x)`, "$", "${secret:s}", "{secret:s}", "${value:port}", "{{.x}}", "\n", "é", ": #", "<no>")
}

const defaults = `values:
  # The port.
  port: 80
  text: it's
  flag: false
  ratio: 0.5
  any: ~
  ref: {secret_ref: "file:/s"}
  list: [a, b]
  string: {values: 1, log-level: info}
  free: {}
  tuning: {"*": ~, zeta: 1, beta: two}
  sites:
    "*": {root: ~, php: true, aliases: []}
    main: {root: /srv/main}
  maybe: ~
  people: [{name: p}]
constraints:
  port: {kind: port, except: [23], message: "Not \"telnet\"."}
  ratio: {min: 0.5, max: 2}
  list: {max_length: 2}
  list.*: {choices: [a, b, x, y, z]}
  sites: {keys: {kind: dns_name}}
  sites.*.root: {kind: absolute_path}
  maybe: {pattern: "[a-z]+", optional: true}
  people: {fields: {name: ~, home: ~, admin: false}}
  people.*.home: {kind: absolute_path, optional: true}
selections:
  peers: {role: r, labels: {rack: "${host:labels.rack}"}}
`

const functions = `{{define "a"}}{{sql .}}{{end}}{{template "a" .values.text}}${secret:s} {{join .values.list "'" | shell}} {{.values.list | join ","}}
Environment=A={{systemd .values.text}} {{range .selections.peers}}{{json .name}}{{end}}`

// optionals are resources that use optional values, filters and other hosts.
const optionals = `  - {type: user, for_each: people, name: "${each:value.name}", home: "${each:value.home}", system: "${each:value.admin}"}
  - {type: command, id: "command:optional", creates: /a, run: [a, "${value:list...}", "${value:text|sql}"]}
  - {type: setting, format: json, path: /optional.json, key: k, value: [a, "${value:maybe}", "${value:list...}"]}
  - {type: directory, for_each: "selection:peers", path: "/peers/${each:value.name|slug}"}
  - {type: file, path: /filters, content: "${value:text|json} ${value:text|url} ${value:text|shell}\nExecStart=${value:text|systemd}"}
  - {type: file, path: /functions, template: functions.tmpl, secrets: {s: "${value:ref}"}}
  - {type: group, name: optional, when: {maybe: some}}
`

// set returns some values for a host or a group.
func (g *generator) set(required bool) object {
	all := object{"port": []any{8080, "443"}[g.IntN(2)], "text": []any{g.value(), 12}[g.IntN(2)], "flag": []any{true, false, "yes"}[g.IntN(3)], "ratio": []any{2, 1.25}[g.IntN(2)],
		"list": []any{g.one("x", "y"), "z"}[:g.IntN(3)], "string": object{"log-level": g.value()}, "ref": object{"secret_ref": "file:/other"},
		"free": object{g.one("m", "b"): g.value(), "k": 3}, "tuning": object{g.one("alpha", "omega"): true, "zeta": 2},
		"sites": object{g.one("a.example", "z.example"): object{"root": "/srv/x", "aliases": []string{"p", "q"}[:g.IntN(3)]}, "main": object{"php": g.IntN(2) == 0}}}
	all["maybe"] = g.one("", "some")
	all["people"] = []object{{"name": "a", "home": "/a"}, {"name": "b", "admin": true}}[:g.IntN(3)]
	for _, name := range []string{"maybe", "people", "port", "text", "flag", "ratio", "list", "string", "ref", "free", "tuning", "sites"} {
		if g.IntN(2) == 0 {
			delete(all, name)
		}
	}
	if required {
		all["any"] = []any{g.value(), 7}[g.IntN(2)]
	}
	return all
}

// item returns a resource or a group. names has the scalars that it can use, and suffix tells the entries of its loops apart.
func (g *generator) item(depth int, names []string, suffix string) object {
	it, when := object{}, object{}
	if over := g.one("", "", "list", "free", "tuning", "sites", "literal", "each:value.aliases"); over != "" && (over[0] != 'e' || strings.HasSuffix(names[len(names)-1], "each:value.root")) {
		it["for_each"], suffix = over, strings.ReplaceAll(suffix, "each:", "each:parent.")+"-${each:key}"
		inner := []string{}
		for _, name := range names {
			inner = append(inner, strings.Replace(name, "each:", "each:parent.", 1))
		}
		names = append(inner, "each:key", "each:value")
		switch over {
		case "literal":
			it["for_each"] = []any{[]any{"u", 2}, object{"y": 1, "x": "w"}}[g.IntN(2)]
		case "sites":
			names[len(names)-1] = "each:value.root"
			if g.IntN(2) == 0 {
				when["each:value.php"] = true
			}
		}
	}
	switch g.IntN(8) {
	case 0:
		when["flag"] = g.IntN(2) == 0
	case 1:
		when["port"], when["host:labels.site"] = []int{80, 443}, "fra"
	case 3:
		when[g.one("maybe", "list", "free", "host:labels.site")] = object{"set": g.IntN(2) == 0}
	case 2:
		when["any"], when["host:machine.cpus"] = 7, 2
	}
	if len(when) > 0 {
		it["when"] = when
	}
	if depth < 2 && g.IntN(4) == 0 {
		it["resources"] = []any{g.item(depth+1, names, suffix), g.item(depth+1, names, suffix)}
		return it
	}
	g.count++
	id := fmt.Sprintf("n%d%s", g.count, suffix)
	placeholder := func() string { return "${" + g.one(names...) + "}" }
	text := func() string {
		return g.join(placeholder(), placeholder(), "x\n", " \n\t", `"`, `\`, "$${value:a}", "${HOME}", `"""`)
	}
	secrets := object{"s": "${value:ref}"}
	var fields object
	switch g.IntN(9) {
	case 8:
		fields = object{"type": "line", "path": "/" + id, "key": "k", "line": "a", "match": "^" + placeholder() + " "}
	case 0:
		fields = object{"type": "file", "path": "/" + id, "content": text(), "once": "${value:flag}"}
	case 1:
		fields = object{"type": "file", "path": "/" + id, "content": text() + "${secret:s}" + text(), "secrets": secrets}
	case 2:
		action := "{{index ." + strings.NewReplacer("value:", "values.", ":", ".", ".log-level", ` "log-level"`).Replace(g.one(names...)) + "}}"
		name := fmt.Sprintf("%d.tmpl", g.count)
		g.files["host-roles/r/files/"+name] = action + "${secret:s} {{range $k, $v := .values.sites}}{{$k}}={{if $v.php}}{{$v.root}}{{end}}\n{{end}}{{if gt .values.port 80}}high{{end}}"
		if fields = (object{"type": "file", "path": "/" + id, "template": name}); g.IntN(2) == 0 {
			fields["secrets"] = secrets
		}
	case 3:
		fields = object{"type": "command", "id": "command:" + id, "creates": "/a", "run": []any{placeholder(), "a " + placeholder() + ` "` + placeholder() + `" '` + placeholder() + "'",
			[]string{"a", placeholder()}, []string{"sh", "-c", "a " + placeholder()}}[g.IntN(4)]}
	case 4:
		fields = object{"type": "env", "path": "/" + id, "vars": object{"A": "${value:port}", "PASSWORD": "${value:ref}", "B": "${value:flag}"}}
	case 5:
		fields = object{"type": "setting", "format": "json", "path": "/" + id, "key": "k", "value": []any{placeholder(), "${value:free}", "${secret:s}"}, "secrets": secrets}
	case 6:
		fields = object{"type": "systemd_unit", "name": fmt.Sprintf("u%d@${value:port}", g.count) + suffix + "-${host:name}", "enabled": "${value:flag}"}
	case 7:
		fields = object{"type": "group", "name": fmt.Sprintf("g%d", g.count), "gid": fmt.Sprintf("%d${host:labels.rack}", 100+g.count)}
		if suffix != "" {
			fields = object{"type": "directory", "path": "/" + id}
		}
	}
	for name, value := range fields {
		it[name] = value
	}
	return it
}

func asJSON(v any) string {
	raw, _ := json.Marshal(v)
	return string(raw)
}

// manifests returns the rendered manifests and the digest of each host.
func manifests(t *testing.T, dir string) (*catalog.Catalog, map[string]string) {
	t.Helper()
	c, err := catalog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	c.SetEvaluator(Direct{})
	out := map[string]string{}
	c.Plans(func(name string, p *catalog.HostPlan, found []catalog.Finding) {
		if p == nil {
			t.Errorf("%s: %v", name, found)
			return
		}
		for _, m := range p.Manifests() {
			out[name] += string(m.JSON) + "\n"
		}
		out[name] += p.Digest
	})
	return c, out
}

// sameInCUE converts YAML roles with values, and compares what each host gets. It returns the last of them in CUE.
func sameInCUE(t *testing.T, dir string, roles ...string) (text string) {
	t.Helper()
	c, before := manifests(t, dir)
	for _, role := range roles {
		var err error
		if text, err = Convert(role+".cue", c.AsCUE(role)); err != nil {
			t.Fatalf("%v\n%s", err, c.AsCUE(role))
		}
		stem := filepath.Join(dir, "host-roles", role)
		if os.WriteFile(stem+".cue", []byte(text), 0o644) != nil || os.Remove(stem+".yaml") != nil {
			t.Fatal("the role cannot be replaced")
		}
	}
	_, after := manifests(t, dir)
	for host, want := range before {
		if after[host] != want {
			t.Fatalf("%s gets\n%s\nin place of\n%s\nfrom\n%s", host, after[host], want, text)
		}
	}
	return text
}

func TestAConvertedRoleRendersTheSame(t *testing.T) {
	count := 30
	if testing.Short() {
		count = 5
	}
	for seed := range seed.Cases(count) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g := &generator{Rand: rand.New(rand.NewPCG(43, seed)), files: map[string]string{}}
			role := "role: r\nversion: 1\n" + defaults + "resources:\n  # The first.\n"
			for range 5 {
				role += "  - " + asJSON(g.item(0, []string{"value:port", "value:text", "value:flag", "value:ratio", "value:any", "value:string.values", "value:string.log-level", "host:name", "host:machine.cpus"}, "")) + "\n"
			}
			role += optionals
			g.files["host-roles/r/files/functions.tmpl"] = functions
			g.files["host-roles/r.yaml"] = role
			groups := []any{object{"where": object{"site": "fra"}, "values": object{"r": g.set(false)}}}
			// Some values look like placeholders, and must stay literal text in both languages.
			g.files["catalog.yaml"] = asJSON(object{"strict": false, "groups": groups})
			for i := range 4 {
				name, labels := fmt.Sprint("h", i), object{"rack": fmt.Sprint(i)}
				if i > 0 {
					labels["site"] = g.one("fra", "fra", "ams")
				}
				g.files["hosts/"+name+".yaml"] = asJSON(object{"name": name, "roles": []string{"r"}, "labels": labels, "machine": object{"cpus": 1 + g.IntN(2)}, "values": object{"r": g.set(true)}})
			}
			dir := t.TempDir()
			for name, text := range g.files {
				if name = filepath.Join(dir, name); os.MkdirAll(filepath.Dir(name), 0o755) != nil || os.WriteFile(name, []byte(text), 0o644) != nil {
					t.Fatal("cannot write", name)
				}
			}
			if text := sameInCUE(t, dir, "r"); !strings.Contains(text, "// The port.\n") || !strings.Contains(text, "// The first.\n") {
				t.Errorf("a comment is lost:\n%s", text)
			}
		})
	}
}

func TestNegatedConditionsRenderTheSameInCUE(t *testing.T) {
	const ofHost = `- {type: group, name: a, when: {host:labels.site: {not: fra}}}
- {type: group, name: b, when: {host:name: {not: [one, other]}, host:labels.site: {not: {set: false}}}}
`
	const ofValue = "- {type: group, name: c, when: {stage: {not: prod}}}\n"
	dir := t.TempDir()
	for name, text := range map[string]string{
		"host-roles/plain.yaml": "role: plain\nversion: 1\nresources:\n" + ofHost,
		"host-roles/r.yaml":     "role: r\nversion: 1\nvalues: {stage: ~}\nconstraints: {stage: {kind: text, optional: true}}\nresources:\n" + ofValue,
		"hosts/one.yaml":        "name: one\nroles: [plain, r]\nlabels: {site: fra}\nvalues: {r: {stage: prod}}\n",
		"hosts/two.yaml":        "name: two\nroles: [plain, r]\nlabels: {site: ams}\nvalues: {r: {stage: test}}\n",
		"hosts/three.yaml":      "name: three\nroles: [plain, r]\n",
	} {
		path := filepath.Join(dir, name)
		err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644))
		if err != nil {
			t.Fatal(err)
		}
	}
	sameInCUE(t, dir, "plain", "r")
}

func TestTheExamplesRenderTheSameInCUE(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../../examples")); err != nil {
		t.Fatal(err)
	}
	t.Log(sameInCUE(t, dir, "web", "sshd", "shop", "nginx", "node_exporter"))
}

func TestAConvertedRoleKeepsItsConstraints(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		name = filepath.Join(dir, name)
		if os.MkdirAll(filepath.Dir(name), 0o755) != nil || os.WriteFile(name, []byte(text), 0o644) != nil {
			t.Fatal("cannot write", name)
		}
	}
	write("host-roles/r.yaml", "role: r\nversion: 1\n"+defaults+"resources:\n"+optionals)
	write("host-roles/r/files/functions.tmpl", functions)
	write("hosts/h.yaml", "name: h\nroles: [r]\nvalues: {r: {any: 1}}\nlabels: {rack: a}\n")
	sameInCUE(t, dir, "r")
	for set, want := range map[string]string{
		"port: 23":                       `values.r.port: 23 is not allowed; Not "telnet".`,
		"port: 65536":                    "values.r.port",
		"ratio: 0.25":                    "values.r.ratio",
		"list: [a, b, a]":                "values.r.list",
		"list: [c]":                      "values.r.list",
		"sites: {a_b: {root: /a}}":       "values.r.sites.a_b",
		"sites: {main: {root: a}}":       "values.r.sites.main.root",
		"maybe: a1":                      "values.r.maybe",
		"people: [{name: a, home: a}]":   "values.r.people",
		"people: [{name: a, hmoe: /a/}]": "values.r.people",
	} {
		write("hosts/h.yaml", "name: h\nroles: [r]\nvalues: {r: {any: 1, "+set+"}}\nlabels: {rack: a}\n")
		c, err := catalog.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		c.SetEvaluator(Direct{})
		if found := fmt.Sprint(c.Validate()); !strings.Contains(found, "hosts/h.yaml:3:") || !strings.Contains(found, want) {
			t.Errorf("%s: the findings are %s", set, found)
		}
		c.Close()
	}
}
