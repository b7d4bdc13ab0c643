package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/tools/internal/generated"
)

// TestPagesAreUpToDate compares the pages with the definitions.
func TestPagesAreUpToDate(t *testing.T) {
	stale, err := generated.Update("../..", true, pages)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range stale {
		t.Errorf("%s is out of date; run go run ./tools/typedocs", name)
	}
}

func TestMarksAreNeeded(t *testing.T) {
	if _, err := place("# a page\n", "x"); err == nil {
		t.Error("a page without the marks is taken")
	}
	if got, err := place("a\n"+begin+"old\n"+end+"b\n", "new\n"); err != nil || string(got) != "a\n"+begin+"new\n"+end+"b\n" {
		t.Errorf("%q, %v", got, err)
	}
}

// The command creates the page of a new type.
func TestFirstPage(t *testing.T) {
	root := t.TempDir()
	for _, dir := range []string{"docs/types", "plugins"} {
		if err := os.CopyFS(filepath.Join(root, dir), os.DirFS(filepath.Join("../..", dir))); err != nil {
			t.Fatal(err)
		}
	}
	page := filepath.Join(root, "docs/types/group.md")
	if err := os.Remove(page); err != nil {
		t.Fatal(err)
	}
	if stale, err := generated.Update(root, true, pages); err != nil || len(stale) != 1 {
		t.Errorf("stale: %v, %v", stale, err)
	}
	if _, err := generated.Update(root, false, pages); err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"# group\n\nA group, without its members.\n", "```yaml\n- type: \"group\"\n  name: ", "[ADR 0017](../adr/0017-group.md)", "| `gid` |"} {
		if !strings.Contains(string(raw), want) {
			t.Errorf("the page lacks %q:\n%.600s", want, raw)
		}
	}
}

func TestAPageListsOnlyTheFieldsOfItsOwn(t *testing.T) {
	all, err := pages("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		page, text string
		want       bool
	}{
		{"README", "| `parents` |", true},
		{"env", "| `parents` |", false},
		{"env", "(README.md#common-fields): `validate`, `parents`, `test_readers`.", true},
		{"systemd_unit", "| `validate` |", true}, // it means something else there
		{"timezone", "| `path` |", false},        // it is derived
	} {
		got := strings.Contains(string(all["docs/types/"+c.page+".md"]), c.text)
		if got != c.want {
			t.Errorf("%s.md has %q: %v, want %v", c.page, c.text, got, c.want)
		}
	}
}

// allFields returns the fields of all types, by names such as file.mode.
func allFields() map[string]catalog.FieldDoc {
	fields := map[string]catalog.FieldDoc{}
	for _, doc := range catalog.DescribeTypes() {
		for _, f := range doc.Fields {
			fields[doc.Name+"."+f.Name] = f
		}
	}
	return fields
}

func TestARowNamesASharedFormAndSpellsOutAnyOther(t *testing.T) {
	fields := allFields()
	for name, want := range map[string]string{
		"file.once":          "boolean",
		"file.path":          "path",
		"file.mode":          "mode",
		"user.uid":           "integer",
		"user.groups":        "list of names",
		"file.state":         "present, absent",
		"alternative.choice": "an absolute path such as /usr/bin/vim.basic, or auto",
		"apt_source.suites":  "list",
		"package.version":    "present, or an exact Debian version",
	} {
		if got := formOf(fields[name]); got != want {
			t.Errorf("%s has the form %q, want %q", name, got, want)
		}
	}
}

// A form that matches no field shows that the wording of a definition has changed.
func TestEveryFormIsUsed(t *testing.T) {
	var used []string
	for _, f := range allFields() {
		used = append(used, formOf(f))
	}
	for _, form := range forms {
		if !slices.Contains(used, form.name) && !slices.Contains(used, form.list()) {
			t.Errorf("no field has the form %s", form.name)
		}
	}
}
