package catalog_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
)

// large writes a catalog. Each of its roles has five resources, and each of its hosts has ten roles.
func large(t testing.TB, roles, hosts int) string {
	t.Helper()
	dir := t.TempDir()
	for _, d := range []string{"hosts", "host-roles"} {
		if err := os.Mkdir(filepath.Join(dir, d), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	var names []string
	for i := range roles {
		names = append(names, fmt.Sprintf("r%d", i))
		requires := ""
		if i%10 > 0 {
			requires = fmt.Sprintf("r%d", i-i%10)
		}
		fixture.Write(t, fmt.Sprintf("%s/host-roles/r%d.yaml", dir, i), fmt.Sprintf(`role: r%[1]d
version: 1
description: generated
requires: [%[2]s]
resources:
  - {type: package, name: p%[1]d}
  - {type: file, path: /etc/f/%[1]d.conf, content: "text %[1]d\n", mode: "0640", group: adm}
  - {type: directory, path: /etc/d/%[1]d}
  - {type: env, path: /etc/default/e%[1]d, vars: {A: "1", B: two, C_TOKEN: {secret_ref: "file:/etc/gyrum/secrets/c"}}}
  - {type: systemd_unit, name: u%[1]d.service, state: started, enabled: true, restart_on: ["file:/etc/f/%[1]d.conf"]}
`, i, requires))
	}
	fixture.Write(t, dir+"/catalog.yaml", "roles: ["+strings.Join(names, ", ")+"]\n")
	for h := range hosts {
		from := h * 10 % roles
		fixture.Write(t, fmt.Sprintf("%s/hosts/h%d.yaml", dir, h), fmt.Sprintf("name: h%d\nroles: [%s]\n", h, strings.Join(names[from:from+10], ", ")))
	}
	return dir
}

func TestLargeCatalogIsValid(t *testing.T) {
	c := fixture.Open(t, large(t, 1000, 200))
	if fs := c.Validate(); len(fs) > 0 {
		t.Fatalf("%d findings, first %s", len(fs), fs[0])
	}
	p, fs := c.Host("h7")
	if p == nil || len(p.Resources) != 50 {
		t.Fatalf("%v", fixture.Lines(fs))
	}
}

func BenchmarkValidate(b *testing.B) {
	for _, n := range []int{1000, 5000} {
		b.Run(fmt.Sprintf("%d roles", n), func(b *testing.B) {
			dir := large(b, n, n/5)
			b.ReportAllocs()
			for b.Loop() {
				c, err := catalog.Open(dir)
				if err != nil {
					b.Fatal(err)
				}
				if fs := c.Validate(); len(fs) > 0 {
					b.Fatal(fs[0])
				}
				c.Close()
			}
		})
	}
}

func BenchmarkHost(b *testing.B) {
	var files strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&files, "  - type: file\n    path: /etc/g/%d.conf\n    content: |\n      # file %d\n      key = value\n    mode: \"0640\"\n    owner: root\n    group: adm\n", i, i)
	}
	for name, resources := range map[string]string{"one resource": "  - {type: package, name: curl}\n", "1000 files": files.String()} {
		b.Run(name, func(b *testing.B) {
			dir := fixture.One(b, resources)
			b.ReportAllocs()
			for b.Loop() {
				c, err := catalog.Open(dir)
				if err != nil {
					b.Fatal(err)
				}
				if p, fs := c.Host("t"); p == nil {
					b.Fatal(fs)
				}
				c.Close()
			}
		})
	}
}

// BenchmarkGrowth reads hosts of two sizes. The cost of a resource (cpu-ns/resource) must not depend on the number of
// resources.
func BenchmarkGrowth(b *testing.B) {
	for _, c := range []struct {
		name string
		per  int // resources in a role; 0 puts all into one role
		make func(i int) string
	}{
		{"files in one role", 0, func(i int) string {
			return fmt.Sprintf("  - {type: file, path: /etc/f/%d, content: x}\n", i)
		}},
		{"units in one role", 0, func(i int) string {
			return fmt.Sprintf(`  - {type: file, path: /etc/systemd/system/u%[1]d.service, content: x}
  - {type: systemd_unit, name: u%[1]d.service, state: started, unit_file: /etc/systemd/system/u%[1]d.service, restart_on: ["file:/etc/systemd/system/u%[1]d.service"]}
`, i/2)
		}},
		{"lines in many files", 100, func(i int) string {
			return fmt.Sprintf("  - {type: line, path: /etc/l/%d, key: k, line: x, match: '^x'}\n", i)
		}},
		{"lines of files", 0, func(i int) string {
			return fmt.Sprintf("  - {type: line, path: /etc/l/%[2]d, key: k%[1]d, line: '10.0.0.1 h%[1]d', match: '^\\S+ h%[1]d$'}\n", i, i/20)
		}},
		{"many roles", 10, func(i int) string { return fmt.Sprintf("  - {type: package, name: p%d}\n", i) }},
	} {
		for _, n := range []int{1000, 30000} {
			b.Run(fmt.Sprintf("%s/%d", c.name, n), func(b *testing.B) {
				files := map[string]string{}
				var roles []string
				per := c.per
				if per == 0 {
					per = n
				}
				for from := 0; from < n; from += per {
					name := fmt.Sprintf("r%d", from)
					var text strings.Builder
					fmt.Fprintf(&text, "role: %s\nversion: 1\nresources:\n", name)
					for i := from; i < from+per; i++ {
						text.WriteString(c.make(i))
						if strings.Count(c.make(i), "\n") > 1 {
							i++
						}
					}
					files["host-roles/"+name+".yaml"] = text.String()
					roles = append(roles, name)
				}
				files["hosts/t.yaml"] = "name: t\nroles: [" + strings.Join(roles, ", ") + "]\n"
				dir := fixture.NewCatalog(b, files)
				before := processorTime(b)
				for b.Loop() {
					if p, fs := fixture.Open(b, dir).Host("t"); p == nil || len(p.Resources) != n {
						b.Fatal(fixture.Lines(fs))
					}
				}
				b.ReportMetric(float64(processorTime(b)-before)/float64(b.N)/float64(n), "cpu-ns/resource")
			})
		}
	}
}

// processorTime returns the processor time that this process has used. Unlike the elapsed time, it hardly depends on
// other processes.
func processorTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

func TestASourceIsReadOnceForAllHosts(t *testing.T) {
	c := fixture.Open(t, fixture.NewCatalog(t, map[string]string{
		"hosts/a.yaml":         "name: a\nroles: [r]\nvalues: {r: {to: /a}}\n",
		"hosts/b.yaml":         "name: b\nroles: [r]\nvalues: {r: {to: /b}}\n",
		"host-roles/r.yaml":    "role: r\nversion: 1\nvalues: {to: ~}\nresources: [{type: file, path: '${value:to}', source: s}]\n",
		"host-roles/r/files/s": "large",
	}))

	a, ofA := c.Host("a")
	b, ofB := c.Host("b")
	if a == nil || b == nil {
		t.Fatal(ofA, ofB)
	}
	if a.Resources[0].Content != b.Resources[0].Content {
		t.Error("each host has read the source")
	}
}
