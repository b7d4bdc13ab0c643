// Command typedocs writes the table of fields on each page in docs/types, from the type's definition. It also writes the
// list of all types, the tables of the fields and the forms of values that several types share, and the first version
// of a new type's page. All other text in docs/types is written by hand.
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
	"reflect"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/plugins/corpus"
	"gyrum.ai/plugins/guest"
	"gyrum.ai/tools/internal/generated"
)

const (
	begin = "<!-- Generated from the definitions by tools/typedocs. -->\n"
	end   = "<!-- end of the tables -->\n"
)

func main() { generated.Main("typedocs", pages) }

// pages returns the page of each type and the list of types, by path in the repository.
func pages(root string) (map[string][]byte, error) {
	out := map[string][]byte{}
	list := "\n| type | what it manages |\n|---|---|\n"
	for _, doc := range catalog.DescribeTypes() {
		list += fmt.Sprintf("| [%s](%[1]s.md) | %s |\n", doc.Name, cell(doc.Doc))
		name := "docs/types/" + doc.Name + ".md"
		text, err := os.ReadFile(filepath.Join(root, name))
		if errors.Is(err, fs.ErrNotExist) {
			text, err = firstPage(root, doc)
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
		out[name], err = place(string(text), list+commonFieldsTable()+formsTable()+"\n")
	}
	return out, err
}

// firstPage returns the page of a new type without its tables. The example on the page is the first golden case.
func firstPage(root string, doc catalog.RecordDoc) ([]byte, error) {
	cases, err := corpus.Load(os.DirFS(filepath.Join(root, "plugins", doc.Name, "testdata", "cases")))
	if err != nil {
		return nil, err
	}
	if len(cases) == 0 {
		return nil, fmt.Errorf("plugins/%s/testdata/cases has no case", doc.Name)
	}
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

// notForRoles matches the description of a field that gyrum derives, or that exists for the catalogs that undo and cleanup generate.
var notForRoles = regexp.MustCompile(`It is derived|Undo and cleanup use it|An undo uses it|that an undo restores`)

// commonFields returns the fields that mean the same in several types, as the type file defines them.
func commonFields() []catalog.FieldDoc {
	types := catalog.DescribeTypes()
	file := types[slices.IndexFunc(types, func(doc catalog.RecordDoc) bool { return doc.Name == "file" })]
	return slices.DeleteFunc(file.Fields, func(f catalog.FieldDoc) bool {
		return !slices.Contains([]string{"parents", "test_readers", "validate"}, f.Name)
	})
}

// commonFieldsTable returns the section of the list of types that describes the common fields.
func commonFieldsTable() string {
	var b strings.Builder
	b.WriteString("\n## Common fields\n\n")
	writeFields(&b, commonFields())
	return b.String()
}

// fieldsTable returns the generated part of a type's page.
func fieldsTable(doc catalog.RecordDoc) string {
	var b strings.Builder
	b.WriteString("\n## Fields\n\n")
	common := commonFields()
	var own []catalog.FieldDoc
	var commonNames []string
	for _, f := range doc.Fields {
		switch {
		case f.Name == "type", notForRoles.MatchString(f.Doc):
		case f.Name == "id" && !f.Required:
			fmt.Fprintf(&b, "The resource's [id](../how-it-works.md#resources) is %s.\n\n", idForms(f))
		case slices.ContainsFunc(common, func(c catalog.FieldDoc) bool { return reflect.DeepEqual(c, f) }):
			commonNames = append(commonNames, "`"+f.Name+"`")
		default:
			own = append(own, f)
		}
	}
	writeFields(&b, own)
	if len(commonNames) > 0 {
		fmt.Fprintf(&b, "\nThe type also has these [common fields](README.md#common-fields): %s.\n", strings.Join(commonNames, ", "))
	}
	return b.String() + "\n"
}

func writeFields(b *strings.Builder, fields []catalog.FieldDoc) {
	b.WriteString("| field | meaning | [form](README.md#forms-of-values) | default |\n|---|---|---|---|\n")
	for _, f := range fields {
		fmt.Fprintf(b, "| `%s` | %s | %s | %s |\n", f.Name, cell(f.Doc), cell(formOf(f)), fallback(f))
	}
}

var idForm = regexp.MustCompile(`\w+:<\S*>`)

// idForms returns the description of an optional id, with each form of it as code.
func idForms(id catalog.FieldDoc) string {
	forms, _, _ := strings.Cut(id.Doc, "; optional")
	return idForm.ReplaceAllString(forms, "`$0`")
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
