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
