// Command typedocs writes the tables in docs/types. One table lists the fields of a resource type, from the type's
// definition. The others list what check decides in each state of the host, from the type's golden cases. Each golden
// case is one row, and there are no other rows. The command also writes the list of all types, and the first version of
// a new type's page. All other text on the pages is written by hand.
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

// pages returns the page of each type and the list of them, by path in the repository.
func pages(root string) (map[string][]byte, error) {
	out := map[string][]byte{}
	list := "\n| type | |\n|---|---|\n"
	for _, doc := range catalog.DescribeTypes() {
		list += fmt.Sprintf("| [%s](%[1]s.md) | %s |\n", doc.Name, cell(doc.Doc))
		cases, err := corpus.Load(os.DirFS(filepath.Join(root, "plugins", doc.Name, "testdata", "cases")))
		if err != nil {
			return nil, err
		}
		tables, err := tablesOf(root, doc, cases)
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
		if out[name], err = place(string(text), tables); err != nil {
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

// tablesOf returns all tables of a type.
func tablesOf(root string, doc catalog.RecordDoc, cases []corpus.Case) (string, error) {
	if len(cases) == 0 {
		return "", fmt.Errorf("plugins/%s/testdata/cases has no case", doc.Name)
	}
	var b strings.Builder
	b.WriteString("\n## Fields\n\n| field | | default | |\n|---|---|---|---|\n")
	for _, f := range doc.Fields {
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", f.Name, cell(kinds(f)), fallback(f), cell(f.Doc))
	}
	b.WriteString("\n## What check decides\n\nEvery row is a case of `plugins/" + doc.Name + "/testdata/cases`, which the tests run.\n")
	file := ""
	for _, c := range cases {
		if c.File != file {
			file = c.File
			fmt.Fprintf(&b, "\n### %s\n\n| on the host | action | reason | blocked, or what it needs |\n|---|---|---|---|\n", strings.TrimSuffix(file, ".txt"))
		}
		action, reason := outcome(c.Expect["want"])
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", cell(c.Name), action, reason, cell(hindrance(c)))
	}
	b.WriteString("\n")
	states, err := os.ReadFile(filepath.Join(root, "plugins", doc.Name, "testdata", "states.txt"))
	if err == nil {
		fmt.Fprintf(&b, "### every state\n\n```text\n%s```\n\n", states)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	return b.String(), nil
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
	if f.Required {
		said += "; required"
	}
	return said
}

func fallback(f catalog.FieldDoc) string {
	if f.Default == nil {
		return ""
	}
	return fmt.Sprintf("`%v`", f.Default)
}

// cell escapes a text for a cell of a Markdown table.
func cell(s string) string { return strings.NewReplacer("|", `\|`, "\n", " ", "<", "&lt;").Replace(s) }
