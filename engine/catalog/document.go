package catalog

import (
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"

	"gyrum.ai/engine/catalog/internal/document"
	"gyrum.ai/engine/catalog/internal/schema"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/engine/catalog/internal/validate"
	"gyrum.ai/engine/drift"
)

// CheckResources returns what is wrong with the fields of a YAML list of resources. It does not look at what they name elsewhere.
func CheckResources(list []byte) []Finding {
	r := &document.Report{}
	root := document.Parse(r, list)
	if root == nil {
		return exported(r.Findings)
	}
	for _, n := range root.Items {
		if t := schema.Definitions.Find(n.Str("type")); t.Def != nil {
			(&validate.Checker{Report: r}).Structure(n, t.Def, "")
		}
	}
	return exported(r.Findings)
}

// Document reads a YAML file that is neither a host record nor a role manifest and returns it as JSON. It applies the
// same strict YAML rules (R12). The JSON is nil when there are findings.
func Document(file string, raw []byte) (json.RawMessage, []Finding) {
	r := &document.Report{File: file}
	root := document.Parse(r, raw)
	if root == nil || len(r.Findings) > 0 {
		return nil, exported(r.Findings)
	}
	return root.JSON(), nil
}

// CheckFormat returns an error that wraps drift.ErrNewer if the catalog in dir has a newer format. It is for commands that write to
// a catalog without validating it, so it ignores all other mistakes.
func CheckFormat(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil
	}
	defer root.Close()
	n, _ := (&tree.Directory{Root: root}).Parse(tree.CatalogFile)
	if marker := n.Get("format"); marker != nil {
		found, _ := strconv.Atoi(marker.Text) // only a number is a version
		if err := drift.CheckVersion(found, 1); err != nil {
			return fmt.Errorf("%s: %w", tree.CatalogFile, err)
		}
	}
	return nil
}

// ReplaceField returns a YAML file with another text for one of its fields, or with the field at its end. Comments and everything else
// stay as they are. The file must be valid, and the text ends with a newline.
func ReplaceField(raw []byte, name, text string) []byte {
	r := &document.Report{}
	n := document.Parse(r, raw)
	lines := strings.SplitAfter(string(raw), "\n")
	if n == nil || n.Get(name) == nil {
		if last := lines[len(lines)-1]; last != "" {
			lines = append(lines, "\n")
		}
		return []byte(strings.Join(append(lines, text), ""))
	}
	from, to := 0, len(lines)
	for _, f := range n.Fields {
		if f.Name == name {
			from = f.Line - 1
		} else if from > 0 && f.Line-1 > from && f.Line-1 < to {
			to = f.Line - 1
		}
	}
	for to > from+1 && (strings.TrimSpace(lines[to-1]) == "" || strings.HasPrefix(lines[to-1], "#")) {
		to-- // what follows the field belongs to the next one
	}
	return []byte(strings.Join(lines[:from], "") + text + strings.Join(lines[to:], ""))
}
