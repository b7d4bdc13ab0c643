package lint_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
)

// fix runs the safe fixes on a catalog.
func fix(t testing.TB, dir string) (changed []string) {
	t.Helper()
	c, err := catalog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	changed, err = lint.Fix(c, "")
	if err != nil {
		t.Fatal(err)
	}
	return changed
}

func TestAmbiguousWords(t *testing.T) {
	const env = "role: r\nversion: 1\nresources:\n  - {type: env, path: /a, vars: {A: yes, B: 1:30, C: 2026-01-31, D: \"no\", E: nothing, ü: off, G: 089}}\n"
	for name, c := range map[string]struct {
		text  string
		at    []string
		fixed string // empty if there is nothing to fix
	}{
		"words, times, dates and octal numbers": {env, []string{"4:37", "4:45", "4:54", "4:90", "4:98"},
			"role: r\nversion: 1\nresources:\n  - {type: env, path: /a, vars: {A: \"yes\", B: \"1:30\", C: \"2026-01-31\", D: \"no\", E: nothing, ü: \"off\", G: \"089\"}}\n"},
		"a key":                      {"x-on: 1\non: 1\n", []string{"2:1"}, "x-on: 1\n\"on\": 1\n"},
		"several lines":              {"a: [no,   # no\n  on]\r\nb:\r  no\n", []string{"1:5", "2:3", "4:3"}, "a: [\"no\",   # no\n  \"on\"]\r\nb:\r  \"no\"\n"},
		"numbers and booleans":       {"a: [0644, 12, true, 1.5, ~]\n", nil, ""},
		"a part of a text":           {"a: say yes\nb: |\n  no\nc: 'off'\nd: 2026-01-31 to\n  2026-02-01\n", nil, ""},
		"what validation refuses":    {"a: &x no\n", nil, ""},
		"a line break for some only": {"# \u2028\na: no\n", nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: []\n", "host-roles/r.yaml": c.text})
			var at []string
			for _, f := range judge(t, dir, "") {
				if where, ok := strings.CutSuffix(strings.TrimPrefix(f, "host-roles/r.yaml:"), " ambiguous-word"); ok {
					at = append(at, where)
				}
			}
			want(t, at, c.at...)
			fix(t, dir)
			if c.fixed == "" {
				c.fixed = c.text
			}
			if raw, err := os.ReadFile(filepath.Join(dir, "host-roles/r.yaml")); err != nil || string(raw) != c.fixed {
				t.Errorf("fixed %q, want %q, %v", raw, c.fixed, err)
			}
		})
	}
}
