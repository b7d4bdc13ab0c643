// Command typedocs writes the table of fields on each page in docs/types, from the type's definition. It also writes the
// list of all types, the first version of a new type's page, and docs/dev/cases, where each golden case is one row.
// All other text in docs/types is written by hand.
//
//	go run ./tools/typedocs
//
// With -check it writes nothing. It then fails and names the pages that are out of date.
package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/plugins/corpus"
	"gyrum.ai/plugins/guest"
	"gyrum.ai/tools/internal/generated"
)

const (
	begin = "<!-- The tables are written by go run ./tools/typedocs; change the definition or the cases. -->\n"
	end   = "<!-- end of the tables -->\n"
)

func main() { generated.Main("typedocs", pages) }

// pages returns the two pages of each type and the list of types, by path in the repository.
func pages(root string) (map[string][]byte, error) {
	out := map[string][]byte{}
	list := "\n| type | what it manages |\n|---|---|\n"
	for _, doc := range catalog.DescribeTypes() {
		list += fmt.Sprintf("| [%s](%[1]s.md) | %s |\n", doc.Name, cell(doc.Doc))
		cases, err := corpus.Load(os.DirFS(filepath.Join(root, "plugins", doc.Name, "testdata", "cases")))
		if err != nil {
			return nil, err
		}
		out["docs/dev/cases/"+doc.Name+".md"], err = casesPage(root, doc.Name, cases)
		if err != nil {
			return nil, err
		}
		name := "docs/types/" + doc.Name + ".md"
		text, err := os.ReadFile(filepath.Join(root, name))
		if errors.Is(err, fs.ErrNotExist) {
			text, err = firstPage(root, doc, cases)
		}
		if err != nil {
			return nil, err
		}
		if out[name], err = place(string(text), fieldsTable(doc)); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	const name = "docs/types/README.md"
	text, err := os.ReadFile(filepath.Join(root, name))
	if err == nil {
		out[name], err = place(string(text), list+"\n")
	}
	return out, err
}

// firstPage returns the page of a new type without its tables. The example on the page is the first golden case.
func firstPage(root string, doc catalog.RecordDoc, cases []corpus.Case) ([]byte, error) {
	plugin, err := os.ReadFile(filepath.Join(root, "plugins", doc.Name, "plugin.cue"))
	if err != nil {
		return nil, err
	}
	record := regexp.MustCompile(`decision:\s+"(([0-9]+)[^"]*)"`).FindSubmatch(plugin)
	if record == nil {
		return nil, fmt.Errorf("plugins/%s/plugin.cue names no decision record", doc.Name)
	}
	var example []string
	for _, f := range doc.Fields {
		if v := cases[0].Declared.Get(f.Name); !v.IsNull() && (f.Name != "id" || f.Required) {
			example = append(example, fmt.Sprintf("%s: %s", f.Name, guest.Encode(v)))
		}
	}
	return fmt.Appendf(nil, "# %s\n\n%s\n\n```yaml\n- %s\n```\n\nDesign: [ADR %s](../adr/%s.md). Capabilities: `gyrum plugin inspect %[1]s`.\n\n%[6]s%[7]s",
		doc.Name, doc.Doc, strings.Join(example, "\n  "), record[2], record[1], begin, end), nil
}

// place replaces the text between the two marks with the tables.
func place(page, tables string) ([]byte, error) {
	before, rest, ok := strings.Cut(page, begin)
	_, after, ok2 := strings.Cut(rest, end)
	if !ok || !ok2 {
		return nil, fmt.Errorf("the two lines between which the tables belong are missing:\n%s%s", begin, end)
	}
	return []byte(before + begin + tables + end + after), nil
}

var ruleNumber = regexp.MustCompile(`\(R(\d+)\)`)

// forUndo matches the description of a field that exists for the catalogs that undo and cleanup generate.
var forUndo = regexp.MustCompile(`Undo and cleanup use it|An undo uses it|that an undo restores`)

// fieldsTable returns the generated part of a type's page.
func fieldsTable(doc catalog.RecordDoc) string {
	var b strings.Builder
	b.WriteString("\n## Fields\n\n")
	var declared, undoOnly []catalog.FieldDoc
	for _, f := range doc.Fields {
		switch {
		case f.Name == "type":
		case f.Name == "id" && !f.Required:
			fmt.Fprintf(&b, "The resource's [id](../how-it-works.md#resources) is %s.\n\n", idForms(f))
		case forUndo.MatchString(f.Doc):
			undoOnly = append(undoOnly, f)
		default:
			declared = append(declared, f)
		}
	}
	writeFields(&b, declared)
	if len(undoOnly) > 0 {
		b.WriteString("\nAn undo or a cleanup writes the following fields into its own plan. You do not need them in a role.\n\n")
		writeFields(&b, undoOnly)
	}
	fmt.Fprintf(&b, "\nThe test cases list [what a check decides](../dev/cases/%s.md) in each state of the host.\n\n", doc.Name)
	return ruleNumber.ReplaceAllString(b.String(), "([R$1](../reference/rules.md#r$1))")
}

func writeFields(b *strings.Builder, fields []catalog.FieldDoc) {
	b.WriteString("| field | meaning | accepted values | default |\n|---|---|---|---|\n")
	for _, f := range fields {
		fmt.Fprintf(b, "| `%s` | %s | %s | %s |\n", f.Name, cell(f.Doc), cell(kinds(f)), fallback(f))
	}
}

var idForm = regexp.MustCompile(`\w+:<\S*>`)

// idForms returns the description of an optional id, with each form of it as code.
func idForms(id catalog.FieldDoc) string {
	forms, _, _ := strings.Cut(id.Doc, "; optional")
	return idForm.ReplaceAllString(forms, "`$0`")
}

// casesPage returns the page with a type's golden cases.
func casesPage(root, name string, cases []corpus.Case) ([]byte, error) {
	if len(cases) == 0 {
		return nil, fmt.Errorf("plugins/%s/testdata/cases has no case", name)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "<!-- Written by go run ./tools/typedocs. Change the cases, not this page. -->\n# %s: what a check decides\n\n"+
		"Each row is a test case in `plugins/%[1]s/testdata/cases`. See also [the type's page](../../types/%[1]s.md) and the [reason codes](../../reference/reasons.md).\n", name)
	file := ""
	for _, c := range cases {
		if c.File != file {
			file = c.File
			fmt.Fprintf(&b, "\n## %s\n\n| on the host | action | reason | blocked, or what it needs |\n|---|---|---|---|\n", strings.TrimSuffix(file, ".txt"))
		}
		action, reason := outcome(c.Expect["want"])
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", cell(c.Name), action, reason, cell(hindrance(c)))
	}
	states, err := os.ReadFile(filepath.Join(root, "plugins", name, "testdata", "states.txt"))
	if err == nil {
		fmt.Fprintf(&b, "\n## every state\n\n```text\n%s```\n", states)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return []byte(b.String()), nil
}

// outcome returns the table cells for the result that a case expects. The result is "in sync", "unobservable", or a
// verb with its severity and reason code.
func outcome(want string) (action, reason string) {
	words := strings.Fields(want)
	switch {
	case want == "in sync":
		return "none, in sync", ""
	case want == "unobservable":
		return "none, `error`", "`unobservable`"
	case len(words) != 3:
		return cell(want), ""
	}
	action = "`" + words[0] + "`"
	if words[1] != "drift" {
		action += ", `" + words[1] + "`"
	}
	return action, "`" + words[2] + "`"
}

func hindrance(c corpus.Case) string {
	var parts []string
	for _, part := range []struct{ key, lead string }{{"blocked", "blocked: "}, {"needs", "needs "}, {"fails", "the action fails: "}} {
		if text := c.Expect[part.key]; text != "" {
			parts = append(parts, part.lead+text)
		}
	}
	return strings.Join(parts, "; ")
}

// kinds returns a text that describes the values that a field accepts.
func kinds(f catalog.FieldDoc) string {
	said := strings.Join(f.Kinds, " or ")
	switch {
	case len(f.Values) > 0:
		said = strings.Join(f.Values, ", ")
	case f.Allowed != "":
		if said == "a list" && !strings.Contains(f.Allowed, "list") {
			said += "; each item is " + f.Allowed
		} else {
			said = f.Allowed
		}
	}
	return said
}

func fallback(f catalog.FieldDoc) string {
	if f.Required {
		return "required"
	}
	if f.Default == nil {
		return ""
	}
	return fmt.Sprintf("`%v`", f.Default)
}

// cell escapes a text for a cell of a Markdown table.
func cell(s string) string { return strings.NewReplacer("|", `\|`, "\n", " ", "<", "&lt;").Replace(s) }
