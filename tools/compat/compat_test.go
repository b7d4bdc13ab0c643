package main

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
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

func TestEachKindOfBreak(t *testing.T) {
	if testing.Short() {
		t.Skip("builds six programs")
	}
	t.Setenv("GOWORK", "off")
	snapshot := []string{filepath.Join(t.TempDir(), "v1")}
	if err := run("record", project(t, nil), snapshot); err != nil {
		t.Fatal(err)
	}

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
	if err := run("check", project(t, harmless), snapshot); err != nil {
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
	err := run("check", project(t, harmful), snapshot)
	for _, e := range harmful {
		if err == nil || !strings.Contains(err.Error(), e.report) {
			t.Errorf("%s to %s: want %q, got %v", e.from, e.to, e.report, err)
		}
	}
}
