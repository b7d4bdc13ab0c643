package definitions

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// copyOfSchemas returns a repository that has only the schemas.
func copyOfSchemas(t *testing.T) string {
	t.Helper()
	root := t.TempDir()
	if err := os.CopyFS(filepath.Join(root, "schemas"), os.DirFS("../../../schemas")); err != nil {
		t.Fatal(err)
	}
	return root
}

// beginVersion adds a version of the item schema that is not frozen, and returns the schemas with the types of that version.
func beginVersion(t *testing.T, root string) (*driftSchemas, []string) {
	t.Helper()
	before, err := readDriftSchemas(root)
	if err != nil {
		t.Fatal(err)
	}
	newest := before.files[itemSchemaName(before.newest)]
	if err := os.WriteFile(filepath.Join(root, "schemas", itemSchemaName(before.newest+1)), newest, 0o644); err != nil {
		t.Fatal(err)
	}
	schemas, err := readDriftSchemas(root)
	if err != nil {
		t.Fatal(err)
	}
	types, err := typesIn(newest)
	if err != nil {
		t.Fatal(err)
	}
	return schemas, types
}

func TestANewTypeChangesOnlyTheNewestItemSchema(t *testing.T) {
	schemas, types := beginVersion(t, copyOfSchemas(t))
	before := maps.Clone(schemas.files)
	types = append(types, "hologram")
	if err := schemas.allowTypes(types); err != nil {
		t.Fatal(err)
	}

	newest := itemSchemaName(schemas.newest)
	for name, raw := range schemas.files {
		if name != newest && !bytes.Equal(raw, before[name]) {
			t.Errorf("%s has changed", name)
		}
	}
	if got, err := typesIn(schemas.files[newest]); err != nil || !slices.Equal(got, types) {
		t.Errorf("%s allows %v: %v", newest, got, err)
	}
}

func TestAFrozenSchemaGetsNoNewType(t *testing.T) {
	root := copyOfSchemas(t)
	schemas, types := beginVersion(t, root)
	newest := itemSchemaName(schemas.newest)
	line := fmt.Appendf(nil, "%x  %s\n", sha256.Sum256(schemas.files[newest]), newest)
	if err := os.WriteFile(filepath.Join(root, frozenFile), line, 0o644); err != nil {
		t.Fatal(err)
	}
	schemas, err := readDriftSchemas(root)
	if err != nil {
		t.Fatal(err)
	}

	if err := schemas.allowTypes(types); err != nil {
		t.Errorf("the same types are refused: %v", err)
	}
	want := fmt.Sprintf("begin version %d", schemas.newest+1)
	if err := schemas.allowTypes(append(types, "hologram")); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestAnEditedFrozenSchemaIsRefused(t *testing.T) {
	root := copyOfSchemas(t)
	if err := os.WriteFile(filepath.Join(root, "schemas/drift-report.v2.json"), []byte("{}\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	const want = "drift-report.v2.json is part of a release"
	if _, err := readDriftSchemas(root); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
