package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

// edit changes the test project. report is what the check must say about it.
type edit struct{ from, to, report string }

// project writes the test project with edits. It uses the same cobra as gyrum.
func project(t *testing.T, edits []edit) string {
	t.Helper()
	read := func(name string) string {
		raw, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(raw)
	}
	text := read("testdata/release.txtar")
	for _, e := range edits {
		if !strings.Contains(text, e.from) {
			t.Fatalf("the project lacks %s", e.from)
		}
		text = strings.ReplaceAll(text, e.from, e.to)
	}
	required := regexp.MustCompile(`github.com/(spf13|inconshreveable)/.*\n`).FindAllString(read("../../cmd/gyrum/go.mod"), -1)
	text += "-- go.mod --\nmodule gyrum.ai\ngo 1.26.0\nrequire (\n" + strings.Join(required, "") + ")\n-- go.sum --\n" + read("../../cmd/gyrum/go.sum")
	files, err := txtar.FS(txtar.Parse([]byte(text)))
	dir := t.TempDir()
	if err := errors.Join(err, os.CopyFS(dir, files)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// firstSnapshot returns the snapshot of the unchanged project.
func firstSnapshot(t *testing.T) string {
	if testing.Short() {
		t.Skip("builds several programs")
	}
	t.Setenv("GOWORK", "off")

	first, err := inspect(project(t, nil))
	if err != nil {
		t.Fatal(err)
	}

	snapshot := filepath.Join(t.TempDir(), "v1")
	err = first.save(snapshot)
	if err != nil {
		t.Fatal(err)
	}
	return snapshot
}

func TestASnapshotReplacesOnlyOneThatItCovers(t *testing.T) {
	first := firstSnapshot(t)
	dir := filepath.Dir(first)
	second := filepath.Join(dir, "v2")
	withoutFlag := project(t, []edit{{from: `"nats"`, to: `"broker"`}})
	extended := project(t, []edit{{from: "func Close", to: "func New() {}\nfunc Close"}})

	for _, step := range []struct{ name, source, snapshot, previous, refusal, kept string }{
		{"a removed flag", withoutFlag, second, first, "flag gyrum-hub --nats", first},
		{"no predecessor", extended, second, second, "no such file", first},
		{"an addition", extended, second, first, "", second},
		{"the same release again", extended, second, second, "", second},
		{"that release without a flag of the first", withoutFlag, second, second, "flag gyrum-hub --nats", second},
	} {
		err := record(step.source, step.snapshot, step.previous)
		isExpected := (err == nil) == (step.refusal == "") && strings.Contains(fmt.Sprint(err), step.refusal)
		if !isExpected {
			t.Errorf("%s: got %v, want the refusal %q", step.name, err, step.refusal)
		}

		kept, _ := filepath.Glob(dir + "/*")
		if !slices.Equal(kept, []string{step.kept}) {
			t.Fatalf("%s: the snapshots are %q, want only %s", step.name, kept, step.kept)
		}
	}
}

func TestEachKindOfBreak(t *testing.T) {
	snapshot := firstSnapshot(t)

	harmless := []edit{
		{from: `Use: "check"`, to: `Use: "verify", Aliases: []string{"check"}`},
		{from: "return root", to: `root.Flags().Bool("new", false, ""); return root`},
		{from: "{host}", to: "{name}"},
		{from: `".csv"`, to: `".csv", ".xml"`},
		{from: "versionInfo", to: "buildInfo"},
		{from: "show()", to: "display()"},
		{from: "Size int", to: "Bytes int64"},
		{from: "note,omitempty", to: "note"},
		{from: "type Report struct {", to: "func New() {}\ntype Report struct {\nMore bool"},
		{from: "func Help", to: "func Assist"},
	}
	if err := check(project(t, harmless), snapshot); err != nil {
		t.Errorf("compatible changes: %v", err)
	}

	harmful := []edit{
		{`"man"`, `"manual"`, "command gyrum man:"},
		{`"backup"`, `"save"`, "command gyrum-hub backup:"},
		{`"nats"`, `"broker"`, "flag gyrum-hub --nats"},
		{"PersistentFlags", "Flags", "flag gyrum check --quiet"},
		{`"o"`, `"O"`, "flag gyrum check -o"},
		{"400", "30", "flag gyrum check --keep"},
		{"StringArray", "StringSlice", "flag gyrum check --only"},
		{"POST", "PUT", "route POST /join/{}"},
		{`, ".csv"`, "", "route GET /infra.csv"},
		{`"host"`, `"hostname"`, "Report .host: was string; is removed"},
		{`"count"`, `"count,omitempty"`, "Report .count: was integer; is integer, optional"},
		{`"id"`, `"-"`, "Report .items[].id: was string; is removed"},
		{"Size int", "Size string", ".size: was integer; is string"},
		{`"removed"`, `"deleted"`, ".removed: was bool; is removed"},
		{"func Close", "func Stop", "Close: removed"},
		{"name string", "name string, mode int", "Open: changed"},
		{"Limit = 1", "Limit = 2", "Limit: value changed"},
		{"Read()", "Read(); Seek()", "Reader.Seek: added"},
		{"engine/extra/", "engine/internal/extra/", "gyrum.ai/engine/extra: removed"},
	}
	err := check(project(t, harmful), snapshot)
	for _, e := range harmful {
		if err == nil || !strings.Contains(err.Error(), e.report) {
			t.Errorf("%s to %s: want %q, got %v", e.from, e.to, e.report, err)
		}
	}
}
