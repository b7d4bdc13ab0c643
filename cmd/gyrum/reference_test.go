package main

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/cmd/gyrum/internal/ui/explain"
	"gyrum.ai/cmd/gyrum/internal/ui/reference"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/plan"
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
		"A field is optional unless it is marked as required. Run `gyrum lint` after an edit. `gyrum explain R7` describes a rule such as R7. " +
		"The fields of resources are on [the page of each type](../types/README.md), and `gyrum explain TYPE` prints them too.\n")
	section := func(r catalog.RecordDoc) {
		title := r.Name
		if r.File != "" {
			title = r.Name + ": `" + r.File + "`"
		}
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n| field | required or default | accepted values | meaning |\n|---|---|---|---|\n", title, r.Doc)
		for i := range r.Fields {
			f := &r.Fields[i]
			takes := strings.Join(f.Kinds, " or ")
			if len(f.Values) > 1 {
				takes = strings.Join(f.Values, ", ")
			} else if f.Allowed != "" {
				takes = f.Allowed
				if slices.Equal(f.Kinds, []string{"a list"}) && !strings.Contains(takes, "list") {
					takes = "a list; each item is " + takes
				}
			}
			fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", f.Name, cell(explain.FieldNote(f)), cell(takes), cell(f.Doc))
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

// drift.Reasons describes every reason code of the plugins and the engine. The test collects the codes from the plugins'
// cases and from the sources.
func TestEveryReasonIsExplained(t *testing.T) {
	known := map[string]bool{}
	for _, w := range drift.Reasons() {
		known[w.Name] = true
	}
	found := map[string]string{plan.ReasonPluginFailed: "engine", plan.ReasonOnePath: "engine"}
	cases, err := filepath.Glob("../../plugins/*/testdata/cases/*.txt")
	if err != nil || len(cases) == 0 {
		t.Fatal("no cases of plugins", err)
	}
	want := regexp.MustCompile(`(?m)^want: +[a-z]+ (?:drift|warn|error) ([a-z-]+)$`)
	for _, file := range cases {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range want.FindAllStringSubmatch(string(raw), -1) {
			found[m[1]] = file
		}
	}
	err = filepath.WalkDir("../../plugins", func(file string, d fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(file) == ".go" && !strings.HasSuffix(file, "_test.go") && !strings.Contains(file, "/apply") {
			for _, code := range reasonCodes(t, file) {
				found[code] = file
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(found) < 30 {
		t.Fatalf("only %d codes were found", len(found))
	}
	for code, where := range found {
		if !known[code] {
			t.Errorf("drift.Reasons has no entry for the code %s (%s)", code, where)
		}
	}
}

// reasonCodes finds guest.Reason{Code: "…"} in a source file.
func reasonCodes(t *testing.T, file string) []string {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var codes []string
	ast.Inspect(parsed, func(n ast.Node) bool {
		lit, ok := n.(*ast.CompositeLit)
		if !ok {
			return true
		}
		name := ""
		switch typ := lit.Type.(type) {
		case *ast.SelectorExpr:
			name = typ.Sel.Name
		case *ast.Ident:
			name = typ.Name
		}
		if name != "Reason" {
			return true
		}
		for _, e := range lit.Elts {
			if kv, ok := e.(*ast.KeyValueExpr); ok && fmt.Sprint(kv.Key) == "Code" {
				e = kv.Value
			} else if ok {
				continue
			}
			if s, ok := e.(*ast.BasicLit); ok && s.Kind == token.STRING {
				if code, err := strconv.Unquote(s.Value); err == nil {
					codes = append(codes, code)
				}
			}
			break
		}
		return true
	})
	return codes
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
