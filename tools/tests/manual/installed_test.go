package manual

import (
	"io/fs"
	"os"
	"os/exec"
	"path"
	"strings"
	"testing"
)

// An installed manual has no source code beside it. The Debian package has no file LICENSE either.
func TestInstalledManualHasNoDeadLinks(t *testing.T) {
	for _, license := range []string{"LICENSE", "copyright"} {
		dir := t.TempDir()
		out, err := exec.Command("../../../packaging/manual", dir, license).CombinedOutput()
		if err != nil {
			t.Fatalf("packaging/manual: %v\n%s", err, out)
		}

		installed := os.DirFS(dir)
		pages := pagesOf(t, installed)
		for name, page := range pages {
			for _, target := range brokenLinks(installed, name, page) {
				t.Errorf("%s: broken link to %s", name, target)
			}
		}

		if pages["docs/README.md"] != read(t, "docs/README.md") {
			t.Error("the index has changed, although the copy has all files that it links to")
		}
		for name, want := range map[string]string{
			"README.md":             "](" + license + ")",
			"docs/dev/packaging.md": " (`.github/workflows/release.yml` in the source tree)",
		} {
			if !strings.Contains(pages[name], want) {
				t.Errorf("the copy of %s lacks %q", name, want)
			}
		}
	}
}

// pagesOf returns the text of each Markdown file by its name.
func pagesOf(t *testing.T, files fs.FS) map[string]string {
	t.Helper()
	pages := map[string]string{}
	err := fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".md" {
			return err
		}
		page, err := fs.ReadFile(files, name)
		pages[name] = string(page)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

func TestEveryInstallationCopiesTheManualAlike(t *testing.T) {
	for _, script := range []string{"packaging/archives", "packaging/build", "packaging/install"} {
		if !strings.Contains(read(t, script), `packaging/manual "`) {
			t.Errorf("%s does not run packaging/manual", script)
		}
	}
}
