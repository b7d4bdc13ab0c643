package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/app/author/explain"
	"gyrum.ai/app/ui/reference"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

var update = flag.Bool("update", false, "write the pages in docs/reference")

// The pages are generated from the texts in the program, so both always have the same content.
func TestReferencePagesSayWhatTheProgramSays(t *testing.T) {
	pages := map[string]string{
		"commands.md":  commandsPage(),
		"manifests.md": manifestsPage(t),
	}
	dir := filepath.Join("..", "..", "docs", "reference")
	for name, want := range pages {
		file := filepath.Join(dir, name)
		if *update {
			if err := os.MkdirAll(dir, 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
			continue
		}
		if have, err := os.ReadFile(file); err != nil || string(have) != want {
			t.Errorf("docs/reference/%s is out of date; go test ./cmd/gyrum -run Reference -update writes it (%v)", name, err)
		}
	}
}

const generated = "<!-- Written by go test ./cmd/gyrum -run Reference -update. Change the program, not this page. -->\n"

func testProgram() *program {
	return &program{caller: localCaller{}, in: os.Stdin, out: &output{f: os.Stdout}, err: &output{f: os.Stderr}, getenv: func(string) string { return "" }}
}

// commandsPage returns a table with one row for each command.
func commandsPage() string {
	var b strings.Builder
	b.WriteString(generated + "# Commands\n\n`gyrum help all COMMAND` prints the description, the examples and the flags of a command. " +
		"`gyrum man DIR` writes man pages. `gyrum completion SHELL` prints a script for tab completion in a shell.\n\n" +
		"| command | purpose |\n|---|---|\n")
	for _, c := range reference.Commands(newRootCmd(testProgram())) {
		if c.HasParent() {
			fmt.Fprintf(&b, "| `%s` | %s. |\n", c.CommandPath(), cell(strings.TrimSuffix(c.Short, ".")))
		}
	}
	return b.String()
}

// cell escapes a text for a cell of a table.
func cell(s string) string { return strings.ReplaceAll(s, "|", `\|`) }

// manifestsPage returns a table of fields for each kind of file, followed by its example from testdata/manifests.
func manifestsPage(t *testing.T) string {
	var b strings.Builder
	b.WriteString(generated + "# Manifest reference\n\nThis page lists the fields of the files in a [catalog](../how-it-works.md#the-catalog). " +
		"`gyrum explain host.name` also prints the values that a field accepts, and the [JSON schemas](../../schemas) describe the " +
		"nested fields. The fields of resources are on [the page of each type](../types/README.md).\n")
	section := func(r catalog.RecordDoc) {
		title := r.Name
		if r.File != "" {
			title = r.Name + ": `" + r.File + "`"
		}
		fmt.Fprintf(&b, "\n## %s\n\n| field | meaning |\n|---|---|\n", title)
		for i := range r.Fields {
			f := &r.Fields[i]
			name, meaning := "`"+f.Name+"`", f.Doc
			if note := explain.FieldNote(f); note != "" {
				name += " (" + note + ")"
			}
			if len(f.Values) > 1 {
				meaning += " The values are `" + strings.Join(f.Values, "`, `") + "`."
			}
			fmt.Fprintf(&b, "| %s | %s |\n", cell(name), cell(meaning))
		}
		example, err := os.ReadFile(filepath.Join("testdata", "manifests", r.Name+".txt"))
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&b, "\n%s", example)
	}
	for _, r := range catalog.DescribeFiles() {
		section(r)
	}
	return b.String()
}

func TestEveryTopicHasItsOwnNameAndWords(t *testing.T) {
	seen := map[string]bool{}
	topics, err := (&program{caller: localCaller{}, flags: commonFlags{noCache: true}}).topics()
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range topics {
		if seen[strings.ToLower(x.Name)] {
			t.Errorf("two topics are named %s", x.Name)
		}
		seen[strings.ToLower(x.Name)] = true
		if strings.TrimSpace(x.Doc) == "" {
			t.Errorf("%s %s has no words", x.Kind, x.Name)
		}
	}
	for i, v := range drift.Verbs() {
		if words := drift.VerbWords(); len(words) != len(drift.Verbs()) || words[i].Name != string(v) {
			t.Fatalf("VerbWords differs from the verbs of the schema: %v", words)
		}
	}
}

// groff formats the man pages without warnings, and they have the usual sections.
func TestManPagesAreReadWithoutComplaint(t *testing.T) {
	root := newRootCmd(testProgram())
	root.InitDefaultCompletionCmd()
	groff, err := exec.LookPath("groff")
	if err != nil {
		defer t.Skip("needs groff: the pages were checked for their parts only")
	}
	for _, c := range reference.Commands(root) {
		page := reference.Man(c, "1")
		for _, part := range []string{".TH ", ".SH NAME\n", ".SH SYNOPSIS\n"} {
			if !strings.Contains(page, part) {
				t.Errorf("%s: no %q", c.CommandPath(), part)
			}
		}
		if groff == "" {
			continue
		}
		cmd := exec.Command(groff, "-man", "-Tutf8", "-ww", "-K", "utf8")
		cmd.Stdin = strings.NewReader(page)
		var complaints strings.Builder
		cmd.Stderr = &complaints
		if out, err := cmd.Output(); err != nil || complaints.Len() > 0 || len(out) == 0 {
			t.Errorf("%s: %v: %s", c.CommandPath(), err, complaints.String())
		}
	}
}
