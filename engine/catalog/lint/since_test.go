package lint

import (
	"strings"
	"testing"
)

func TestANewVersionChangesNothingElse(t *testing.T) {
	const resources = "resources:\n  - type: file\n    path: /a\n    content: |\n      version: 9\n"
	for name, text := range map[string]string{
		"plain":            "role: a\nversion: 9\n" + resources,
		"first":            "version: 9\nrole: a\n" + resources,
		"a comment":        "# A role.\n---\nrole: a\nversion: 9 # raised by lint\n" + resources,
		"Windows":          "\ufeff" + strings.ReplaceAll("role: a\nversion: 9\n"+resources, "\n", "\r\n"),
		"after a block":    "role: a\ndescription: |\n  A role.\nversion: 9\n\n" + resources,
		"at the end":       "role: a\nresources: []\nversion: 9",
		"a flow mapping":   "{role: a, resources: [],\nversion: 9\n}\n",
		"after a text":     "description: \"a\nversion: 7\nb\"\nversion: 9\n" + resources,
		"before an anchor": "role: a\nversion: 9\nx-a: &a [1]\nx-b: *a\n" + resources,
	} {
		want := strings.Replace(text, "version: 9", "version: 10", 1)
		if got := string(withVersion([]byte(text), 10)); got != want {
			t.Errorf("%s: got\n%q\nwant\n%q", name, got, want)
		}
	}
}
