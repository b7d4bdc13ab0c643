package owntype

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/backend/program"
)

const reviewedDir = "plugins/x_t"

// author edits a catalog with one type. Each file is newer than the one before it.
type author struct {
	t    *testing.T
	root *os.Root
	now  time.Time
}

func newAuthor(t *testing.T) *author {
	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { root.Close() })
	a := &author{t: t, root: root, now: time.Unix(1e9, 0)}
	a.write("docs/adr/0001-t.md", "The query `show_all` reads, and set writes.")
	a.write(reviewedDir+"/diff.go", "first")
	a.write(reviewedDir+"/apply.wasm", "module")
	return a
}

func (a *author) write(name, text string) {
	a.t.Helper()
	a.now = a.now.Add(time.Second)
	if err := a.root.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		a.t.Fatal(err)
	}
	if err := a.root.WriteFile(name, []byte(text), 0o644); err != nil {
		a.t.Fatal(err)
	}
	if err := a.root.Chtimes(name, a.now, a.now); err != nil {
		a.t.Fatal(err)
	}
}

// review returns the findings of the type if its export has this digest of the source.
func (a *author) review(code string) []catalog.Finding {
	c := &Catalog{root: a.root}
	c.Types = []*Type{{Name: "x_t", catalog: c, Definition: &catalog.OwnType{Sources: map[string]string{codeKey: code}},
		Manifest: &plugin.Manifest{Decision: "0001-t", Programs: &program.Set{
			Queries: map[string]program.Template{"show_all": {}}, Changes: map[string]program.Template{"set": {}}}}}}
	return c.Review()
}

func TestWhichFilesNeedABuild(t *testing.T) {
	for name, needsBuild := range map[string]bool{
		"diff.go": true, "new.go": true, "observe/main.go": true, "go.mod": true, "build": true, "observe.ts": true,
		"README.md": false, "cases_test.go": false, "testdata/cases/a.txt": false, ".diff.go.swp": false,
		"diff.go~": false, "type.cue": false, "plugin.json": false, "apply.wasm.minisig": false,
		"node_modules/a/b.ts": false, "cover.out": false, "diff.go.orig": false, "src/lib.rs": true,
	} {
		a := newAuthor(t)
		code := builtFrom(a.root, reviewedDir, false)
		a.write(reviewedDir+"/"+name, "second")
		found := a.review(code)
		if catalog.HasErrors(found) != needsBuild {
			t.Errorf("%s: %v", name, found)
		}
	}
}

func TestTheRecordNamesEachQueryAndChange(t *testing.T) {
	for record, want := range map[string]string{
		"show_all, set.":              "",
		"It will show all settings.":  "show_all set",
		"`show_all` and then `reset`": "set",
	} {
		a := newAuthor(t)
		a.write("docs/adr/0001-t.md", record)
		var missing []string
		for _, f := range a.review(builtFrom(a.root, reviewedDir, false)) {
			missing = append(missing, f.Message[strings.LastIndex(f.Message, " ")+1:])
		}
		if got := strings.Join(missing, " "); got != want {
			t.Errorf("%q lacks %q, want %q", record, got, want)
		}
	}
}

func TestAnEarlierExportGetsOnlyAdvice(t *testing.T) {
	a := newAuthor(t)
	a.write("docs/adr/0001-t.md", "set")
	found := a.review("")
	if len(found) != 2 || catalog.HasErrors(found) || found[0].Rule != catalog.RuleEarlier {
		t.Error(found)
	}
}

func TestOnlyABuildRenewsTheDigestOfTheSource(t *testing.T) {
	a := newAuthor(t)
	a.write(reviewedDir+"/type.json", `{"name":"x_t","sources":{"code":"last"},"def":{"kind":"struct","fields":[
		{"name":"type","required":true,"alts":[{"kind":"string","enum":["x_t"]}]},
		{"name":"id","alts":[{"kind":"string","id":"name"}]},
		{"name":"name","required":true,"alts":[{"kind":"string"}]}]}}`)
	a.write(reviewedDir+"/diff.go", "second")
	t.Chdir(filepath.Join(a.root.Name(), reviewedDir))
	if got := builtFrom(a.root, reviewedDir, false); got != "last" {
		t.Errorf("an export without a build records %s", got)
	}

	a.write(reviewedDir+"/apply.wasm", "module") // as after an edit of a comment
	if found := a.review(builtFrom(a.root, reviewedDir, false)); len(found) > 0 {
		t.Errorf("after a build: %v", found)
	}
	if got := builtFrom(a.root, reviewedDir, true); got != "last" {
		t.Errorf("a check depends on the times of files: %s", got)
	}

	t.Chdir(a.root.Name())
	if got := builtFrom(a.root, reviewedDir, false); got != "last" {
		t.Errorf("an export after a checkout of a module records %s", got)
	}
	a.write(reviewedDir+"/type.json", "<<<<<<< HEAD")
	if found := a.review(builtFrom(a.root, reviewedDir, false)); len(found) == 0 {
		t.Errorf("after a merge conflict: %v", found)
	}
}
