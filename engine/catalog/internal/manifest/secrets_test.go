package manifest_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"gyrum.ai/engine/catalog"
)

// wantFindings checks resources, one on each line. An empty message means that they are valid.
func wantFindings(t *testing.T, messages map[string]string) {
	t.Helper()
	for resources, want := range messages {
		dir := t.TempDir()
		if err := os.CopyFS(dir, fstest.MapFS{
			"hosts/t.yaml":      {Data: []byte("name: t\nroles: [t]\n")},
			"host-roles/t.yaml": {Data: []byte("role: t\nversion: 1\nresources:\n- {" + strings.ReplaceAll(resources, "\n", "}\n- {") + "}\n")},
		}); err != nil {
			t.Fatal(err)
		}
		c, err := catalog.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		found := c.Validate()
		c.Close()
		if text := fmt.Sprint(found); (len(found) == 0) != (want == "") || !strings.Contains(text, want) || strings.Contains(text, "hunter2") {
			t.Errorf("%s: got %v, want %q", resources, found, want)
		}
	}
}

func TestPlaceholdersAgreeWithSecrets(t *testing.T) {
	const file, line = `type: file, path: /a, secrets: {db: {secret_ref: "exec:db"}}, `, `type: line, path: /a, key: k, secrets: {db: {secret_ref: "exec:db"}}, `
	wantFindings(t, map[string]string{
		file + `content: "x://u:${secret:db|url}@h $${secret:x}"`: "",
		file + `state: absent`:                                                                "",
		file + `content: "${secret:x}"`:                                                       "x is not declared",
		file + `content: "${secrets:db}"`:                                                     "db is not used",
		file + `content: {secret_ref: "exec:db"}`:                                             "",
		file + `content: "\n${secret:db|xml}"`:                                                "line 2 has a malformed placeholder",
		line + `line: "a ${secret:db}"`:                                                       "needs match",
		line + `block: "a ${secret:db}"`:                                                      "",
		`type: file, path: /a, content: "${secret:"`:                                          "",
		`type: file, path: /a, content: "${secret:db}", secrets: {db: hunter2}`:               "secret_ref",
		`type: file, path: /a, content: "${secret:db}", secrets: {db: {secret_ref: hunter2}}`: "R11",
	})
}
