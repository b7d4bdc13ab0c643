package starter

import (
	"bytes"
	"encoding/json"
	"os"
	"path"
	"slices"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/canonical"
)

// valuesSchemas are the schemas of the files that set values.
var valuesSchemas = []string{"schemas/catalog.v1.json", "schemas/host.v1.json"}

// vendoredIn returns what vendored does, with the values of the catalog's roles in the schemas.
func vendoredIn(dir string) []File {
	files := vendored()
	c, err := catalog.Open(dir)
	if err != nil {
		return files // there are no roles yet, or gyrum validate reports why they cannot be read
	}
	defer c.Close()
	roles := c.ValueSchemas()
	for i, f := range files {
		if len(roles) > 0 && slices.Contains(valuesSchemas, f.Path) {
			files[i].Data = withValues(f, roles)
		}
	}
	return files
}

// withValues returns a schema of this program with a further one for the values of each role.
func withValues(schema File, roles map[string]json.RawMessage) []byte {
	type object = map[string]any
	field := func(name string, of any) object { return object{"properties": object{name: of}} }
	values := field("values", object{"properties": roles})
	if path.Base(schema.Path) == "catalog.v1.json" {
		values = field("groups", object{"items": values})
	}
	added, _ := json.MarshalIndent([]object{values}, "  ", "  ") // the roles' schemas are valid JSON
	members := bytes.TrimRight(bytes.TrimSuffix(bytes.TrimSpace(schema.Data), []byte("}")), "\n")
	return slices.Concat(members, []byte(",\n  \"allOf\": "), added, []byte("\n}\n"))
}

// RefreshSchemas writes the values of the catalog's roles into its schemas for editors. It leaves schemas alone that are missing or edited.
func RefreshSchemas(root *os.Root) error {
	rec, err := readRecord(root, recordFile)
	if err != nil || rec.Files == nil {
		return err
	}
	changed := false
	for _, f := range vendoredIn(root.Name()) {
		if !slices.Contains(valuesSchemas, f.Path) {
			continue
		}
		have, err := read(root, f.Path)
		if err != nil || canonical.Digest(have) != rec.Files[f.Path] || bytes.Equal(have, f.Data) {
			continue
		}
		if err := write(root, f); err != nil {
			return err
		}
		rec.Files[f.Path] = canonical.Digest(f.Data)
		changed = true
	}
	if !changed {
		return nil
	}
	return writeRecord(root, rec.file(recordFile))
}
