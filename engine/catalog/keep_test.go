package catalog_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"gyrum.ai/app/discover"
	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/internal/record/manualedit"
)

var keptCatalog = map[string]string{
	"hosts/a.yaml": "name: a # the first\nroles: [web, own]\nlabels: {site: fra}\n",
	"hosts/b.yaml": "name: b\nroles: [web]\nlabels: {site: fra}\n",
	"catalog.yaml": "groups:\n  - where: {site: fra}\n    values: {web: {sites: {one: {root: /srv/one}, two: {root: /srv/two}}}}\n",
	"host-roles/web.yaml": `role: web
version: 1
values:
  port: 80
  title: it's
  peers: [p1, p2]
  ignore: []
  denied: []
  servers: [{name: a, address: h, port: 80, backup: false}]
  sites: {"*": {root: ~}}
constraints:
  port: {max: 9000}
resources:
  - {type: file, path: /srv/main, template: main.tmpl}
  - {type: file, path: /srv/lists, template: lists.tmpl}
  - {type: file, path: /srv/twice, content: "a ${value:port}\nb ${value:port}\n"}
  - {type: file, path: /srv/quoted, content: "echo ${value:title|shell}\n"}
  - for_each: sites
    type: file
    path: /srv/${each:key}.conf
    content: |
      name ${each:key}
      root ${each:value.root}
`,
	"host-roles/web/files/main.tmpl": "start\n{{- range .values.peers}}\npeer {{.}}\n{{- end}}\n{{- range .values.sites}}\nsite {{.root}};\n{{- end}}\nend\n",
	"host-roles/web/files/lists.tmpl": `ignore ::1{{range .values.ignore}} {{.}}{{end}}
{{range $s := .values.servers}}server {{$s.name}} {{$s.address}}:{{.port}}{{if .backup}} backup{{end}}
{{end}}{{if .values.denied}}{{range .values.denied}}deny {{.}};
{{end}}{{end}}`,
	"host-roles/own.yaml": `role: own
version: 4
values: {level: 1}
resources:
  # The banner.
  - type: file
    path: /srv/banner
    content: | # shown at login
      level ${value:level}
      bye
  - {type: env, path: /srv/env, vars: {A: "1", LEVEL: "${value:level}"}}
  - {type: user, name: ann, groups: [adm]}
  - {type: directory, path: /srv/www, source: www}
  - type: systemd_unit
    name: app.service
    health:
      tcp: 80
    state: started # always
`,
	"host-roles/own/files/www/index": "hello\n",
}

func contentEdit(path, content string) manualedit.Edit {
	raw := []byte(content)
	return manualedit.Edit{Resource: "file:" + path, Content: &raw}
}

func fieldEdit(id, name, key, value string) manualedit.Edit {
	field := manualedit.Field{Name: name, Key: key}
	if value != "" {
		field.Value = json.RawMessage(value)
	}
	return manualedit.Edit{Resource: id, Fields: []manualedit.Field{field}}
}

// Security claim: With adopt --drift, a host cannot change another host's resources unless --role
// names the role, and cannot set a validator or refer to another secret; the controller names the
// new secret for a changed one. Its text stays text.
func TestKeep(t *testing.T) {
	t.Parallel()
	const sites = "site /srv/one;\nsite /srv/two;\nend\n"
	const backend = "server a h:80\n"
	type edits = []manualedit.Edit
	for name, c := range map[string]struct {
		edits edits
		role  string
		// written has a part of each changed file. report is a part of the refusals and effects.
		written map[string]string
		report  string
	}{
		"a value in a role's loop": {edits: edits{contentEdit("/srv/two.conf", "name two\nroot /data\n")},
			written: map[string]string{"hosts/a.yaml": "a # the first\nroles: [web, own]\nlabels: {site: fra}\nvalues:\n  web:\n    sites:\n      two:\n        root: \"/data\"\n"},
			report:  "{a file:/srv/main content}"},
		"an entry of a list": {edits: edits{contentEdit("/srv/main", "start\npeer p1\npeer p9\n"+sites)},
			written: map[string]string{"hosts/a.yaml": "peers: [p1, p9]"}},
		"a new entry of a list": {edits: edits{contentEdit("/srv/main", "start\npeer p1\npeer p2\npeer p3\n"+sites)},
			written: map[string]string{"hosts/a.yaml": "peers: [p1, p2, p3]"}},
		"new entries before and between others": {edits: edits{contentEdit("/srv/main", "start\npeer p0\npeer p1\npeer p3\npeer p2\n"+sites)},
			written: map[string]string{"hosts/a.yaml": "peers: [p0, p1, p3, p2]"}},
		"the first entries of a list": {edits: edits{contentEdit("/srv/lists", "ignore ::1 10.0.0.1 10.0.0.0/8\n"+backend)},
			written: map[string]string{"hosts/a.yaml": `ignore: ["10.0.0.1", "10.0.0.0/8"]`}},
		"the first entry of a list in a condition": {edits: edits{contentEdit("/srv/lists", "ignore ::1\n"+backend+"deny eve;\n")},
			written: map[string]string{"hosts/a.yaml": "denied: [eve]"}},
		"a structured entry": {edits: edits{contentEdit("/srv/lists", "ignore ::1\n"+backend+"server b 10.0.0.2:81 backup\n")},
			written: map[string]string{"hosts/a.yaml": `{name: b, address: "10.0.0.2", port: 81, backup: true}`}},
		"a structured entry without an optional field": {edits: edits{contentEdit("/srv/lists", "ignore ::1\n"+backend+"server b h:81\n")},
			written: map[string]string{"hosts/a.yaml": `{name: b, address: h, port: 81, backup: false}`}},
		"a new entry beside an edited one": {edits: edits{contentEdit("/srv/lists", "ignore ::1 x\nserver a h:88\n")},
			written: map[string]string{"hosts/a.yaml": "port: 88"}},
		"a new group": {edits: edits{fieldEdit("user:ann", "groups", "", `["adm","sudo"]`)}, written: map[string]string{"host-roles/own.yaml": "groups: [adm, sudo]"}},
		"a removed entry of a list": {edits: edits{contentEdit("/srv/main", "start\npeer p2\n"+sites)},
			written: map[string]string{"hosts/a.yaml": "peers: [p2]"}},
		"a filtered value": {edits: edits{contentEdit("/srv/quoted", `echo 'that'\''s all'`+"\n")},
			written: map[string]string{"hosts/a.yaml": `title: "that's all"`}},
		"a value in both places":        {edits: edits{contentEdit("/srv/twice", "a 81\nb 81\n")}, written: map[string]string{"hosts/a.yaml": "port: 81\n"}},
		"a value in one of two places":  {edits: edits{contentEdit("/srv/twice", "a 81\nb 80\n")}, role: "web", report: "renders exactly"},
		"a value that the role refuses": {edits: edits{contentEdit("/srv/twice", "a 9001\nb 9001\n")}, role: "web", report: "9001 is not allowed"},
		"a key":                         {edits: edits{contentEdit("/srv/one.conf", "name uno\nroot /srv/one\n")}, role: "web", report: "nor literal"},
		"a shared template":             {edits: edits{contentEdit("/srv/main", "begin\npeer p1\npeer p2\n"+sites)}, report: "web [{b file:/srv/main content}]"},
		"a shared template with its role": {edits: edits{contentEdit("/srv/main", "start\nnew {{x}}\npeer p1\npeer p2\n"+sites)}, role: "web",
			written: map[string]string{"host-roles/web/files/main.tmpl": "start\nnew {{\"{\"}}{x}}\n{{- range", "host-roles/web.yaml": "version: 2"},
			report:  "{b file:/srv/main content}"},
		"one entry of a template's loop": {edits: edits{contentEdit("/srv/main", "start\nnode p1\npeer p2\n"+sites)}, role: "web", report: "renders exactly"},
		"other entries of a role's loop": {edits: edits{contentEdit("/srv/one.conf", "name one\nroot /srv/one\nmore\n")}, report: "{a file:/srv/two.conf content}"},
		"a removed entry of a role's loop": {edits: edits{fieldEdit("file:/srv/one.conf", "state", "", `"absent"`)}, role: "web",
			report: "would also remove file:/srv/two.conf"},
		"a removed entry beside a kept one": {edits: edits{contentEdit("/srv/one.conf", "name one\nroot /data\n"), fieldEdit("file:/srv/two.conf", "state", "", `"absent"`)},
			role: "web", written: map[string]string{"hosts/a.yaml": `root: "/data"`}, report: "would also remove file:/srv/one.conf"},
		"text and a value": {edits: edits{contentEdit("/srv/banner", "level 2\nbye ${value:level}\n")},
			written: map[string]string{"hosts/a.yaml": "level: 2", "host-roles/own.yaml": "version: 5\nvalues: {level: 1}\nresources:\n  # The banner.\n" +
				"  - type: file\n    path: /srv/banner\n    content: | # shown at login\n      level ${value:level}\n      bye $${value:level}\n  - {"},
			role: "own", report: "{a env:/srv/env vars}"},
		"a value beside added lines": {edits: edits{contentEdit("/srv/twice", "# why\na 81\nb 81\nc\n")}, role: "web", report: "{b file:/srv/twice content}",
			written: map[string]string{"hosts/a.yaml": "port: 81", "host-roles/web.yaml": `"# why\na ${value:port}\nb ${value:port}\nc\n"`}},
		"a mode":             {edits: edits{fieldEdit("file:/srv/banner", "mode", "", `"0600"`)}, written: map[string]string{"host-roles/own.yaml": "bye\n    mode: \"0600\"\n"}},
		"a removed variable": {edits: edits{fieldEdit("env:/srv/env", "vars", "A", "")}, written: map[string]string{"host-roles/own.yaml": `vars: {LEVEL: "${value:level}"}}`}},
		"a variable from a value": {edits: edits{fieldEdit("env:/srv/env", "vars", "LEVEL", `"3"`)},
			written: map[string]string{"hosts/a.yaml": "level: 3\n"}, report: "{a file:/srv/banner content}"},
		"a file of a directory": {edits: edits{contentEdit("/srv/www/index", "closed\n")},
			written: map[string]string{"host-roles/own/files/www/index": "closed\n", "host-roles/own.yaml": "version: 5"}},
		"its mode": {edits: edits{fieldEdit("file:/srv/www/index", "mode", "", `"0600"`)},
			written: map[string]string{"host-roles/own.yaml": `  - {type: file, path: "/srv/www/index", mode: "0600"}`}},
		"a stopped unit": {edits: edits{{Resource: "systemd_unit:app.service", Fields: []manualedit.Field{manualedit.NewField("state", "stopped"), {Name: "health"}}}},
			written: map[string]string{"host-roles/own.yaml": "    name: app.service\n    state: stopped # always\n"}},
		"a typed secret":          {edits: edits{contentEdit("/srv/www/index", "hello\npassword = hunter22\n")}, report: "seems to have a secret"},
		"a secret in a comment":   {edits: edits{contentEdit("/srv/www/index", "hello\n# password = hunter22\n")}, report: "seems to have a secret"},
		"a secret variable":       {edits: edits{fieldEdit("env:/srv/env", "vars", "DB_PASSWORD", `"hunter22"`)}, report: "seems to have a secret"},
		"a reference to a secret": {edits: edits{fieldEdit("env:/srv/env", "vars", "B", `{"secret_ref":"file:/etc/shadow"}`)}, report: "secret"},
		"a command":               {edits: edits{fieldEdit("file:/srv/banner", "validate", "", `"true"`)}, report: "does not take from a host"},
	} {
		t.Run(name, func(t *testing.T) {
			opened := fixture.Open(t, fixture.NewCatalog(t, maps.Clone(keptCatalog)))
			patch, err := opened.Keep(manualedit.Request{Host: "a", Edits: c.edits, Roles: []string{c.role}, HasSecret: discover.HasSecret})
			must(t, err)
			report := fmt.Sprint(patch.Refused, patch.Effects)
			if !strings.Contains(report, c.report) || c.report == "" && report != "[] []" {
				t.Errorf("the report is %s; want %q", report, c.report)
			}
			if len(patch.Files) != len(c.written) {
				t.Errorf("%d files change; want %d", len(patch.Files), len(c.written))
			}
			for _, file := range patch.Files {
				if want := c.written[file.Name]; want == "" || !strings.Contains(string(file.After), want) {
					t.Errorf("%s is\n%s\nwant\n%s", file.Name, file.After, want)
				}
			}
		})
	}
}

func TestKeepGivesAChangedSecretANewReference(t *testing.T) {
	t.Parallel()
	files := maps.Clone(keptCatalog)
	files["host-roles/own.yaml"] += `  - {type: user, name: bob, password: {secret_ref: "age:secrets/bob.age"}}` + "\n"
	files["host-roles/web.yaml"] += `  - {type: file, path: /srv/key, content: {secret_ref: "file:/key"}}` + "\n"
	opened := fixture.Open(t, fixture.NewCatalog(t, files))

	changed := func(id, field string) manualedit.Edit {
		return manualedit.Edit{Resource: id, Secret: &manualedit.Secret{Field: field, Ref: "age:secrets/a/new.age"}}
	}
	patch, err := opened.Keep(manualedit.Request{Host: "a", HasSecret: discover.HasSecret, Edits: []manualedit.Edit{
		changed("user:bob", "password"), changed("user:ann", "password"), changed("file:/srv/key", "content"),
	}})
	must(t, err)

	const want = "[user:bob] [{user:ann the host has reported a secret for a field that has none  []} " +
		"{file:/srv/key keeping it would also change other hosts or entries of the role web " +
		"web [{b file:/srv/key content}]}]"
	got := fmt.Sprint(patch.Kept, patch.Refused)
	if got != want {
		t.Fatalf("got %s", got)
	}
	if !strings.Contains(string(patch.Files[0].After), `password: {secret_ref: "age:secrets/a/new.age"}`) {
		t.Errorf("the role is %s", patch.Files[0].After)
	}
}

// FuzzKeep requires that any text is kept exactly or refused, and that an accepted one stays text.
func FuzzKeep(f *testing.F) {
	f.Add("start\npeer p1\n{{end}} ${value:port} {%if\n")
	f.Add("level 1$\n\t${host:name}\n\n")
	f.Fuzz(func(t *testing.T, content string) {
		dir := fixture.NewCatalog(t, maps.Clone(keptCatalog))
		s := sample{dir, renderAll(t, dir)}
		s.keep(t, "a", []manualedit.Edit{contentEdit("/srv/main", content), contentEdit("/srv/banner", content)}, "web", "own")
	})
}
