package lint_test

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
)

// lintFiles lints a role with n files.
func lintFiles(t testing.TB, n int) {
	var role strings.Builder
	role.WriteString("role: r\nversion: 1\nresources:\n")
	for i := range n {
		fmt.Fprintf(&role, "  - {type: file, path: /a/%d, content: x}\n", i)
	}
	c, err := catalog.Open(tree(t, t.TempDir(), map[string]string{"host-roles/r.yaml": role.String()}))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if found, err := lint.Catalog(c, lint.Options{}); err != nil || len(found) > 0 {
		t.Fatal(found, err)
	}
}

// fixWords fixes a role that has n ambiguous words on one line.
func fixWords(t testing.TB, n int) {
	role := "role: r\nversion: 1\nx: [" + strings.Repeat("'a', yes, ", n) + "b]\nresources: []\n"
	if changed := fix(t, tree(t, t.TempDir(), map[string]string{"host-roles/r.yaml": role})); len(changed) != 1 {
		t.Fatalf("changed %v", changed)
	}
}

func TestManyFiles(t *testing.T) { lintFiles(t, fewerIfShort(40000)) }
func TestManyWords(t *testing.T) { fixWords(t, fewerIfShort(32000)) }

// fleet writes a catalog in which each of 20 hosts sets values for a role with a loop and a unit.
func fleet(t *testing.T) string {
	files := map[string]string{
		"catalog.yaml": "ignore: [{resource: 'file:/etc/r/a.conf', reason: r, until: '2999-01-01'}]\n",
		"host-roles/r.yaml": `role: r
version: 1
values: {sites: {"*": {root: ~}}}
resources:
  - {for_each: sites, type: file, path: "/etc/r/${each:key}.conf", template: site}
  - {type: systemd_unit, name: r.service, state: started, restart_on: ["file:/etc/r/*"]}
`,
		"host-roles/r/files/site":  "root {{.each.value.root}};\n",
		"host-roles/packages.yaml": "role: packages\nversion: 1\nresources: [{type: package, name: rr}]\n",
	}
	for i := range 20 {
		const record = "name: h%d\nroles: [packages, r]\nvalues: {r: {sites: {a: {root: /a%[1]d}, b: {root: /b}}}}\n"
		files[fmt.Sprintf("hosts/h%d.yaml", i)] = fmt.Sprintf(record, i)
	}
	return tree(t, t.TempDir(), files)
}

// largeRole writes a catalog whose role has 300 sources, and a unit that has half of them as inputs.
func largeRole(t *testing.T) string {
	files := map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n"}
	manifest := "role: r\nversion: 1\nresources:\n"
	for i := range 300 {
		manifest += fmt.Sprintf("  # lint:allow unlisted-input\n  - {type: file, path: /a/%d.%d, source: f%[1]d}\n", i, i%2)
		files[fmt.Sprint("host-roles/r/files/f", i)] = "x"
	}
	files["host-roles/r.yaml"] = manifest + "  - {type: systemd_unit, name: r.service, state: started, restart_on: ['file:/a/*.0']}\n"
	return tree(t, t.TempDir(), files)
}

// Lint neither parses a file nor renders a host a second time, and Fix renders none without need.
func TestLintAllocatesLittleMoreThanValidation(t *testing.T) {
	t.Setenv("PATH", "") // without git
	for name, dir := range map[string]string{"many hosts": fleet(t), "a large role": largeRole(t)} {
		allocations := func(work func(*catalog.Catalog)) float64 {
			return testing.AllocsPerRun(1, func() {
				c, err := catalog.Open(dir)
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				work(c)
			})
		}

		validation := allocations(func(c *catalog.Catalog) {
			if found := c.Validate(); len(found) > 0 {
				t.Fatal(found)
			}
		})
		linting := allocations(func(c *catalog.Catalog) { _, _ = lint.Catalog(c, lint.Options{}) })
		fixing := allocations(func(c *catalog.Catalog) { _, _ = lint.Fix(c, "") })
		t.Log(name, linting/validation, fixing/validation)
		if linting > 1.5*validation || linting+fixing > 3*validation {
			t.Errorf("%s: validation allocates %v times, lint %v and Fix %v", name, validation, linting, fixing)
		}
	}
}

func fewerIfShort(count int) int {
	if testing.Short() {
		return count / 10
	}
	return count
}

func BenchmarkManyFiles(b *testing.B) { scale(b, lintFiles) }
func BenchmarkManyWords(b *testing.B) { scale(b, fixWords) }

// scale reports the time per item at two sizes. It should be about the same for both.
func scale(b *testing.B, work func(testing.TB, int)) {
	for _, n := range []int{2500, 40000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				work(b, n)
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N*n), "ns/item")
		})
	}
}
