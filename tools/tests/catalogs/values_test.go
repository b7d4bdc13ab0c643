package catalogs

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// block matches a block of a page: its language, the file that it is for, and its text.
var block = regexp.MustCompile("(?ms)^```([a-z]+)(?: (\\S+))?\n(.*?)^```$")

// TestOneRoleManyHosts does every step of docs/values.md and of docs/reference/cue.md, which continues it: it writes the files and
// runs the commands. Each command must print what stands below it. The files in testdata/values have the same form.
// They prepare the catalog, and check what the pages say only in prose.
func TestOneRoleManyHosts(t *testing.T) {
	pages := ""
	const own = "tools/tests/catalogs/testdata/values/"
	for _, name := range []string{
		own + "before.txt", "docs/values.md", own + "after-values.txt", "docs/reference/cue.md", own + "after-cue.txt",
	} {
		raw, err := os.ReadFile(filepath.Join(repository(t), name))
		if err != nil {
			t.Fatal(err)
		}
		pages += string(raw)
	}
	dir := t.TempDir()
	t.Setenv("PATH", filepath.Dir(gyrum(t))+":"+filepath.Dir(cue)+":"+os.Getenv("PATH"))
	steps := 0
	for _, m := range block.FindAllStringSubmatch(pages, -1) {
		language, file, text := m[1], m[2], m[3]
		if language != "console" {
			name := filepath.Join(dir, file)
			if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
			continue
		}
		for step := range strings.SplitSeq(strings.TrimPrefix(text, "$ "), "\n$ ") {
			line, want, _ := strings.Cut(step, "\n")
			got := command(t, dir, nil, "sh", "-c", line)
			if got.code != 0 || strings.TrimSpace(got.out) != strings.TrimSpace(want) {
				t.Fatalf("$ %s\nexit code %d, it prints:\n%s\nand the page says:\n%s", line, got.code, got.out, want)
			}
			steps++
		}
	}
	if steps < 10 {
		t.Errorf("the page has %d commands", steps)
	}
}
