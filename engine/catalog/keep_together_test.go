package catalog_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/discover"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/internal/record/manualedit"
)

// editedPart is a part of a role, and the edits of its files. # stands for the part's number.
type editedPart struct {
	resources, sites string
	files            map[string]string
	// contents has the edited contents by path, and modes the paths whose mode was edited.
	contents map[string]string
	modes    []string
}

// refusedPart has an edit that no value renders, one with a value that the role refuses, and two
// that disagree about a value. Its other edits can be kept.
var refusedPart = editedPart{
	resources: `  - type: file
    path: /srv/ROLE/twice#
    content: "a ${value:sites.t#.port}\nb ${value:sites.t#.port}\n"
  - {type: file, path: /srv/ROLE/port#, content: "port ${value:port}\n"}
  - {type: file, path: /srv/ROLE/inline#, content: "old\n"}
  - {type: file, path: /srv/ROLE/copy#, source: copy#}
  - {type: file, path: /srv/ROLE/made#, template: made#}
`,
	sites: "    t#: {}\n    high#: {}\n    low#: {}\n    list#: {aliases: [a]}\n",
	files: map[string]string{"copy#": "old\n", "made#": "old\n", "www/page#": "old\n"},
	contents: map[string]string{
		"twice#": "a 81\nb 80\n", "port#": "port 1#\n", "high#.conf": "port 9001\n",
		"inline#": "new\n", "copy#": "new\n", "made#": "new\n", "www/page#": "new\n",
		"low#.conf": "port 81\n", "list#.conf": "port 80\nalias a\nalias b\n",
	},
	modes: []string{"inline#", "www/page#"},
}

const editedRole = `role: ROLE
version: 1
constraints:
  sites.*.port: {max: 9000}
values:
  port: 80
  sites:
    "*": {port: 80, aliases: []}
SITESresources:
  - {for_each: sites, type: file, path: "/srv/ROLE/${each:key}.conf", template: site}
  - {type: directory, path: /srv/ROLE/www, source: www}
`

// addTo adds a role with some of these parts to a catalog, and returns their edits.
func (p editedPart) addTo(files map[string]string, role string, parts int) (edits []manualedit.Edit) {
	var sites, resources string
	for i := range parts {
		fill := strings.NewReplacer("#", fmt.Sprint(i), "ROLE", role).Replace
		sites, resources = sites+fill(p.sites), resources+fill(p.resources)
		for name, content := range p.files {
			files[fill("host-roles/ROLE/files/"+name)] = content
		}
		for _, path := range slices.Sorted(maps.Keys(p.contents)) {
			edit := contentEdit(fill("/srv/ROLE/"+path), fill(p.contents[path]))
			if slices.Contains(p.modes, path) {
				edit.Fields = []manualedit.Field{manualedit.NewField("mode", "0600")}
			}
			edits = append(edits, edit)
		}
	}

	start := strings.NewReplacer("ROLE", role, "SITES", sites).Replace(editedRole)
	files["host-roles/"+role+".yaml"] = start + resources
	files["host-roles/"+role+"/files/site"] = "port {{.each.value.port}}\n" +
		"{{range .each.value.aliases}}alias {{.}}\n{{end}}"
	return edits
}

func TestKeepGrowsLikeItsEdits(t *testing.T) {
	for name, c := range map[string]struct {
		isShared bool
		// kept is the number of kept edits, for each part and once.
		keptOfPart, keptOnce int
	}{
		"one large role":    {keptOfPart: 6, keptOnce: 1},
		"many shared roles": {isShared: true, keptOfPart: 3},
	} {
		allocations := func(parts int) float64 {
			files := map[string]string{}
			var edits []manualedit.Edit
			var roles []string
			if c.isShared {
				for i := range parts {
					role := fmt.Sprint("r", i)
					edits, roles = append(edits, refusedPart.addTo(files, role, 1)...), append(roles, role)
					files["hosts/"+role+".yaml"] = fmt.Sprintf("name: %s\nroles: [%[1]s]\n", role)
				}
			} else {
				edits, roles = refusedPart.addTo(files, "all", parts), []string{"all"}
			}
			files["hosts/a.yaml"] = "name: a\nroles: [" + strings.Join(roles, ", ") + "]\n"
			dir := fixture.NewCatalog(t, files)

			patch := sample{dir, renderAll(t, dir)}.keep(t, "a", edits)
			if want := c.keptOfPart*parts + c.keptOnce; len(patch.Kept) != want {
				t.Errorf("%s: kept %q; want %d edits. Refused: %v", name, patch.Kept, want, patch.Refused)
			}
			for _, refusal := range patch.Refused {
				for _, effect := range refusal.Effects {
					if effect.Host != refusal.Role || effect.Resource != refusal.Resource {
						t.Errorf("%s: the edit of %s is refused for %v", name, refusal.Resource, effect)
					}
				}
			}

			return testing.AllocsPerRun(1, func() {
				opened, err := catalog.Open(dir)
				must(t, err)
				defer opened.Close()
				_, err = opened.Keep(manualedit.Request{Host: "a", Edits: edits, HasSecret: discover.HasSecret})
				must(t, err)
			})
		}
		if few, many := allocations(3), allocations(15); many > 7*few {
			t.Errorf("%s: five times the edits take %.1f times the allocations", name, many/few)
		}
	}
}

func TestKeepRendersOnlyHostsThatAnEditCanReach(t *testing.T) {
	allocations := func(hosts int) float64 {
		dir := large(t, 20, 1)
		for i := range hosts {
			fixture.Write(t, fmt.Sprintf("%s/hosts/other%d.yaml", dir, i),
				fmt.Sprintf("name: other%d\nroles: [r10, r11, r12, r13, r14, r15, r16, r17, r18, r19]\n", i))
		}
		opened := fixture.Open(t, dir)
		edits := []manualedit.Edit{contentEdit("/etc/f/1.conf", "new\n")}
		return testing.AllocsPerRun(1, func() {
			patch, err := opened.Keep(manualedit.Request{Host: "h0", Edits: edits, HasSecret: discover.HasSecret})
			if err != nil || len(patch.Kept) != 1 {
				t.Fatal(patch, err)
			}
		})
	}
	if few, many := allocations(1), allocations(30); many > 1.5*few {
		t.Errorf("hosts without the edited role raise the allocations from %.0f to %.0f", few, many)
	}
}

func TestKeepTakesAnEmptiedSourceForAChangeOfItsRole(t *testing.T) {
	t.Parallel()
	files := maps.Clone(keptCatalog)
	files["hosts/c.yaml"] = "name: c\nroles: [own]\n"
	dir := fixture.NewCatalog(t, files)
	s, edits := sample{dir, renderAll(t, dir)}, []manualedit.Edit{contentEdit("/srv/www/index", "")}

	if patch := s.keep(t, "a", edits); len(patch.Kept) > 0 {
		t.Error("the edit was kept, although another host has the role")
	}
	if patch := s.keep(t, "a", edits, "own"); !strings.Contains(string(patch.Files[0].After), "version: 5") {
		t.Errorf("the role keeps its version: %q", patch.Files[0].After)
	}
}

func TestKeepNoticesHostsThatReadASharedValue(t *testing.T) {
	t.Parallel()
	opened := fixture.Open(t, fixture.NewCatalog(t, map[string]string{
		"hosts/a.yaml": "name: a\nroles: [web]\n",
		"hosts/b.yaml": "name: b\nroles: [proxy]\n",
		"host-roles/host.yaml": "role: host\nversion: 1\nvalues: {port: 80}\nresources:\n" +
			`  - {type: file, path: /srv/port, content: "${value:port}\n"}`,
		"host-roles/web.yaml": "role: web\nversion: 1\nresources:\n" +
			`  - {type: file, path: /srv/web, content: "old\n"}`,
		"host-roles/proxy.yaml": "role: proxy\nversion: 1\nvalues: {}\nselections: {web: {role: web}}\nresources:\n" +
			"  - {type: file, path: /srv/proxy, template: proxy}",
		"host-roles/proxy/files/proxy": "{{range .selections.web}}{{.values.port}}{{end}}\n",
	}))

	edits := []manualedit.Edit{contentEdit("/srv/port", "81\n"), contentEdit("/srv/web", "new\n")}
	patch, err := opened.Keep(manualedit.Request{Host: "a", Edits: edits, HasSecret: discover.HasSecret})
	must(t, err)
	got := fmt.Sprint(patch.Kept, patch.Refused)
	if !strings.HasPrefix(got, "[file:/srv/web] [{file:/srv/port ") ||
		!strings.HasSuffix(got, "host [{b file:/srv/proxy content}]}]") {
		t.Errorf("got %s", got)
	}
}

func TestKeepChangesNothingForAnEditThatFollowsFromAnother(t *testing.T) {
	t.Parallel()
	const role = "role: web\nversion: 1\nvalues: {mode: prod, prod: 20, dev: 10}\nresources:\n" +
		`  - {type: file, path: /srv/mode, content: "mode ${value:mode}\n"}` + "\n"
	const templated = "  - {type: file, path: /srv/workers, template: workers}\n"

	for name, c := range map[string]struct{ resources, template string }{
		"a branch": {templated, "{{if eq .values.mode \"prod\"}}workers 20{{else}}workers 10{{end}}\n"},
		"a value": {templated,
			"workers {{if eq .values.mode \"prod\"}}{{.values.prod}}{{else}}{{.values.dev}}{{end}}\n"},
		"a condition": {resources: `  - {type: file, path: /srv/workers, when: {value:mode: prod}, content: "workers 20\n"}
  - {type: file, path: /srv/workers, when: {value:mode: dev}, content: "workers 10\n"}`},
	} {
		files := map[string]string{"hosts/a.yaml": "name: a\nroles: [web]\n", "host-roles/web.yaml": role + c.resources}
		if c.template != "" {
			files["host-roles/web/files/workers"] = c.template
		}
		dir := fixture.NewCatalog(t, files)
		mode, workers := contentEdit("/srv/mode", "mode dev\n"), contentEdit("/srv/workers", "workers 10\n")

		for _, edits := range [][]manualedit.Edit{{mode, workers}, {workers, mode}} {
			patch := sample{dir, renderAll(t, dir)}.keep(t, "a", edits)
			if len(patch.Kept) != 2 || len(patch.Files) != 1 {
				t.Errorf("%s: kept %q in %d files; want both edits in one", name, patch.Kept, len(patch.Files))
			} else if record := string(patch.Files[0].After); strings.Contains(record, "10") {
				t.Errorf("%s: the host's record has more than the mode:\n%s", name, record)
			}
		}
	}
}

func TestKeepChangesNothingForAnEditThatFollowsFromAnotherEntryOfItsLoop(t *testing.T) {
	t.Parallel()
	dir := fixture.NewCatalog(t, map[string]string{
		"hosts/a.yaml": "name: a\nroles: [pool]\nvalues:\n  pool:\n    nodes:\n" +
			"      - {name: a, mode: solo, solo: 10, joined: 10}\n" +
			"      - {name: b, mode: solo, solo: 20, joined: 25}\n",
		"host-roles/pool.yaml": "role: pool\nversion: 1\nvalues: {nodes: []}\nresources:\n" +
			`  - {for_each: nodes, type: file, path: "/srv/${each:value.name}", template: node}`,
		"host-roles/pool/files/node": "mode {{.each.value.mode}}\nport " +
			`{{if eq (index .values.nodes 0).mode "solo"}}{{.each.value.solo}}{{else}}{{.each.value.joined}}{{end}}` +
			"\n",
	})
	edits := []manualedit.Edit{
		contentEdit("/srv/a", "mode joined\nport 10\n"), contentEdit("/srv/b", "mode solo\nport 25\n"),
	}

	patch := sample{dir, renderAll(t, dir)}.keep(t, "a", edits)
	if len(patch.Kept) != 2 || len(patch.Files) != 1 {
		t.Fatalf("kept %q in %d files; want both edits in one", patch.Kept, len(patch.Files))
	}
	if record := string(patch.Files[0].After); !strings.Contains(record, "solo: 20") {
		t.Errorf("an unused value has changed:\n%s", record)
	}
}
