package catalog_test

import (
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

func idsOf(resources []drift.Resource, s plan.Selection) string {
	var ids []string
	for _, r := range resources {
		if s.Keeps(r) {
			ids = append(ids, r.ID)
		}
	}
	return strings.Join(ids, " ")
}

func TestImpliedDirectories(t *testing.T) {
	for _, c := range []struct{ name, resources, want string }{
		{"each parent once", "- {type: file, path: /a//b/f, content: x, parents: true}\n- {type: directory, path: /a/c/d/, parents: true}",
			"directory:/a directory:/a/b file:/a/b/f directory:/a/c directory:/a/c/d"},
		{"up to a declared path", "- {type: symlink, path: /a/b, target: c}\n- {type: env, path: /a/b/c/e, vars: {}, parents: true}",
			"symlink:/a/b directory:/a/b/c env:/a/b/c/e"},
		{"not asked for", "- {type: file, path: /a/f, content: '\"parents\":true', parents: false}\n- {type: file, path: /b/f, state: absent, parents: true}\n" +
			"- {type: directory, path: /, parents: true}\n- {type: user, name: u, home: /h/u, create_home: true, state: absent}",
			"file:/a/f file:/b/f directory:/ user:u"},
		{"a home", "- {type: user, name: u, home: /h/u/, create_home: true}\n- {type: file, path: /h/u/c/f, content: x, parents: true}",
			"user:u directory:/h directory:/h/u directory:/h/u/c file:/h/u/c/f"},
		{"a home is never a parent", "- {type: file, path: /h/f, content: x, parents: true}\n- {type: user, name: u, home: /h, create_home: true}",
			"file:/h/f user:u directory:/h"},
		{"a declared home", "- {type: user, name: u, home: /h, create_home: true}\n- {type: directory, path: /h, owner: u}", "user:u directory:/h"},
		{"no pattern matches them", "- {type: file, path: /a/b/f, content: x, parents: true}\n- {type: command, id: 'command:c', run: c, run_on: ['directory:/**']}",
			"directory:/a directory:/a/b file:/a/b/f command:c"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := fixture.Plan(t, withSettings(t, "strict: false", c.resources+"\n"))
			if got := idsOf(p.Resources, plan.Selection{}); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
			if last := p.Resources[len(p.Resources)-1]; last.Type == "command" && strings.Contains(string(last.Declared), "directory:") {
				t.Errorf("%s", last.Declared)
			}
			if manifest := string(p.Manifests()[0].YAML); strings.Count(manifest, "type:") != strings.Count(c.resources, "type:") {
				t.Errorf("the rendered manifest has other resources:\n%s", manifest)
			}
		})
	}
}

func TestImpliedDirectoriesAreSelectedWithTheirResources(t *testing.T) {
	p := fixture.Plan(t, fixture.NewCatalog(t, map[string]string{
		"hosts/t.yaml":      "name: t\nroles: [a, b]\n",
		"host-roles/a.yaml": "role: a\nversion: 1\nresources: [{type: file, path: /s/a/f, content: x, parents: true}]\n",
		"host-roles/b.yaml": "role: b\nversion: 1\nresources: [{type: symlink, path: /s/l, target: x, parents: true}]\n",
	}))
	const b = "directory:/s symlink:/s/l"
	for _, s := range []plan.Selection{
		{Only: []string{"b"}}, {Only: []string{"symlink"}}, {Only: []string{"symlink:/s/l"}}, {Skip: []string{"a"}}, {Ignore: []drift.Ignored{{Resource: "file:/s/a/f"}}},
	} {
		if got := idsOf(p.Resources, s); got != b {
			t.Errorf("%+v selects %s", s, got)
		}
	}
	if got := idsOf(p.Resources, plan.Selection{Only: []string{"b"}, Skip: []string{"directory:/s"}}); got != "symlink:/s/l" {
		t.Errorf("--skip of the parent leaves %s", got)
	}
}

func TestAHomeThatCannotBeCreated(t *testing.T) {
	for other, refused := range map[string]bool{
		"{type: directory, path: /h/u, state: absent}": true, "{type: directory, path: /h, state: absent, force: true}": true, "{type: file, path: /h/u, content: x}": true,
		"{type: symlink, path: /h/u, target: /data}": false, "{type: directory, path: /h}": false, "{type: file, path: /h/u, state: absent}": true,
	} {
		found := fixture.Lines(fixture.Open(t, fixture.One(t, "- "+other+"\n- {type: user, name: u, home: /h/u, create_home: true}\n")).Validate())
		if refused != (len(found) > 0) || refused && !strings.Contains(found[0], "r.yaml:5:31: R7: user:u: home: the home cannot be created") {
			t.Errorf("%s: %q", other, found)
		}
	}
}
