package catalog_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
)

// planWarnings returns the warnings of a plan, one a line.
func planWarnings(plan *catalog.HostPlan) (text string) {
	for _, r := range plan.Resources {
		for _, f := range plan.Pitfalls(r.ID) {
			text += f.Rule + ": " + f.Message + "; " + f.Hint + "\n"
		}
	}
	return text
}

func TestOutdatedPins(t *testing.T) {
	const url = "file:///nonexistent/app"
	commit, other, digest := strings.Repeat("a", 40), strings.Repeat("b", 40), strings.Repeat("c", 64)
	git := func(fields string) string { return "- {type: git, path: /srv/a, url: '" + url + "', " + fields + "}" }
	values, ofValues := "values: {ref: v1, commit: "+commit+"}", git("ref: '${value:ref}', commit: '${value:commit}'")
	groups := func(broad, narrow string) string {
		return "groups:\n- {where: {}, values: {r: {" + broad + "}}}\n- {where: {env: prod}, values: {r: {" + narrow +
			"}}}\n"
	}
	for _, c := range []struct {
		name, head, resource, set, settings string
		isOutdated                          bool
	}{
		{"current", "", git("ref: v1, commit: " + commit), "", "", false},
		{"another ref", "", git("ref: v2, commit: " + commit), "", "", true},
		{"without a record", "", git("ref: v2, commit: " + other), "", "", false},
		{"without a ref", "", git("commit: " + commit), "", "", false},
		{"a download", "", "- {type: download, path: /a, url: 'https://b.invalid/2', sha256: " + digest + "}", "",
			"", true},
		{"a package", "", "- {type: package, name: ab, url: 'https://b.invalid/2', sha256: " + digest + "}", "", "",
			true},
		{"current values", values, ofValues, "", "", false},
		{"an inherited pin", values, ofValues, "r: {ref: v2}", "", true},
		{"the host's own pin", values, ofValues, "r: {ref: v2, commit: " + commit + "}", "", true},
		{"a held host", strings.Replace(values, "v1", "v2", 1), ofValues, "r: {commit: " + commit + "}", "", false},
		{"a narrower group", values, ofValues, "", groups("ref: v1, commit: "+commit, "ref: v2"), true},
		{"a held group", values, ofValues, "", groups("ref: v2, commit: "+other, "commit: "+commit), false},
		{"a shared ref", values, git("ref: '${host:values.ref}', commit: '${value:commit}'"), "host: {ref: v2}", "",
			true},
		{"a shared pin", values, git("ref: '${host:values.ref}', commit: '${host:values.commit}'"),
			"host: {ref: v2}", "", true},
		{"a loop", "values: {apps: {a: {ref: v1}, b: {ref: v2}}}",
			"- {for_each: apps, type: git, path: '/srv/${each:key}', url: '" +
				url + "', ref: '${each:value.ref}', commit: " + commit + "}", "", "", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			files := map[string]string{
				"pins.lock":            commit + " " + url + " v1\n" + digest + " https://b.invalid/1\n",
				"catalog.yaml":         c.settings + "id: a\nstrict: false\n",
				"host-roles/host.yaml": "role: host\nversion: 1\n" + values + "\nresources: []\n",
				"host-roles/r.yaml": "role: r\nversion: 1\n" + c.head +
					"\nresources:\n- {type: group, name: a}\n" + c.resource + "\n",
				"hosts/t.yaml": "name: t\nroles: [r]\nlabels: {env: prod}\nvalues: {" + c.set + "}\n",
			}
			dir := fixture.NewCatalog(t, files)
			result, err := fixture.Open(t, dir).Pin(t.Context(), catalog.PinOptions{Check: true})
			must(t, err)
			if len(result.Changes) > 0 != c.isOutdated {
				t.Errorf("pin --check finds %v", result.Changes)
			}

			plan := fixture.Plan(t, dir)
			for where, warnings := range map[string]string{
				"lint":            strings.Join(fixture.Lines(fixture.Open(t, dir).Warnings()), "\n"),
				"the plan":        planWarnings(plan),
				"the host's part": planWarnings(fixture.Plan(t, fixture.NewCatalog(t, sentPart(t, plan)))),
			} {
				isNamed := strings.Count(warnings, "outdated-pin: ") == 1 && strings.Contains(warnings, "run gyrum pin")
				if isNamed != c.isOutdated || !c.isOutdated && warnings != "" {
					t.Errorf("%s has the warnings %q", where, warnings)
				}
			}

			strict := maps.Clone(files)
			strict["catalog.yaml"] = c.settings + "id: a\n"
			opened := fixture.Open(t, fixture.NewCatalog(t, strict))
			if plan, found := opened.Host("t"); (plan == nil) != c.isOutdated || len(opened.Validate()) != len(found) {
				t.Errorf("a strict catalog has the errors %v", found)
			}

			if c.set == "" && c.settings == "" {
				files["hosts/t.yaml"] = "name: t\nroles: []\n"
				if found := fixture.Open(t, fixture.NewCatalog(t, files)).Warnings(); len(found) > 0 != c.isOutdated {
					t.Errorf("without a host, the role has the warnings %v", found)
				}
			}
		})
	}
}

func TestACommentAllowsThePinOfAMirror(t *testing.T) {
	digest := strings.Repeat("a", 64)
	dir := fixture.NewCatalog(t, map[string]string{
		"pins.lock":    digest + " https://b.invalid/1\n",
		"catalog.yaml": "strict: true\n",
		"host-roles/r.yaml": "role: r\nversion: 1\nvalues: {url: 'https://b.invalid/1'}\nresources:\n" +
			"# lint:allow outdated-pin\n- {type: download, path: /a, url: '${value:url}', sha256: " + digest + "}\n",
		"hosts/t.yaml": "name: t\nroles: [r]\nvalues: {r: {url: 'https://mirror.invalid/1'}}\n",
	})

	warnings := planWarnings(fixture.Plan(t, dir))
	found := fixture.Open(t, dir).ValidateWithPitfalls()
	if warnings != "" || len(found) > 0 {
		t.Errorf("the plan has the warnings %q, and the catalog %v", warnings, found)
	}
}

func TestPinsAreUnknownIfTheirRecordCannotBeRead(t *testing.T) {
	dir := fixture.One(t, "- {type: git, path: /srv/a, url: 'file:///a', ref: v1, commit: "+strings.Repeat("a",
		40)+"}\n")
	must(t, os.Mkdir(filepath.Join(dir, "pins.lock"), 0o755))
	if warnings := planWarnings(fixture.Plan(t, dir)); !strings.Contains(warnings, "may be outdated: pins.lock") {
		t.Errorf("the warnings are %q", warnings)
	}
}

// A narrower group that chooses its own version gets its own pin, also through shared values.
func TestAPinGoesToTheGroupThatSelectsIt(t *testing.T) {
	repository := t.TempDir()
	create := exec.Command("sh", "-ec", `git init -q; for v in v1 v2; do
		git -c user.name=a -c user.email=a@example.org commit -qm $v --allow-empty; git tag $v
		git rev-parse HEAD; done`)
	create.Dir = repository
	out, err := create.Output()
	must(t, err)

	dir := fixture.NewCatalog(t, map[string]string{
		"catalog.yaml": "strict: true\ngroups:\n- {where: {env: test}, values: {host: {ref: v2}}}\n" +
			"- {where: {}, values: {host: {ref: v1}}}\n",
		"host-roles/host.yaml": "role: host\nversion: 1\nvalues: {ref: ~, commit: ~}\nresources: []\n",
		"host-roles/r.yaml": "role: r\nversion: 1\nvalues: {}\nresources:\n" +
			"- {type: git, path: /srv/a, url: 'file://" + repository +
			"', ref: '${host:values.ref}', commit: '${host:values.commit}'}\n",
		"hosts/a.yaml": "name: a\nroles: [r]\n",
		"hosts/b.yaml": "name: b\nroles: [r]\nlabels: {env: test}\n",
	})
	for _, changes := range []int{2, 0} {
		result, err := fixture.Open(t, dir).Pin(t.Context(), catalog.PinOptions{})
		if err != nil || len(result.Changes) != changes {
			t.Fatalf("want %d changes: %+v, %v", changes, result, err)
		}
	}

	for i, host := range []string{"a", "b"} {
		plan, found := fixture.Open(t, dir).Host(host)
		if plan == nil || !strings.Contains(string(plan.Manifests()[1].YAML), strings.Fields(string(out))[i]) {
			t.Errorf("%s does not get its commit: %v", host, found)
		}
	}
}

func TestPinGrowsLikeTheCatalog(t *testing.T) {
	allocations := func(size int) float64 {
		files := map[string]string{}
		for i := range size {
			files[fmt.Sprintf("hosts/h%d.yaml", i)] = fmt.Sprintf("name: h%d\nroles: [r%[1]d]\n", i)
			role := fmt.Sprint("r", i)
			files["host-roles/"+role+".yaml"] = "role: " + role + "\nversion: 1\nvalues: {}\nresources: []\n"
		}
		opened := fixture.Open(t, fixture.NewCatalog(t, files))
		return testing.AllocsPerRun(1, func() {
			_, err := opened.Pin(t.Context(), catalog.PinOptions{Check: true})
			must(t, err)
		})
	}
	if few, many := allocations(10), allocations(100); many > 11*few {
		t.Errorf("ten times the roles and hosts take %.1f times the allocations", many/few)
	}
}
