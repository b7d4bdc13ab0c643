// Package definitions reads the CUE definitions of catalogs and writes everything that is generated from them: the table with which
// engine/catalog validates files, the JSON schemas for editors, the definitions for plain cue vet, and the exported files of a
// catalog's own types.
//
//	files, err := definitions.Generate(".") // in gyrum's repository, for tools/schemagen
//	files, err := definitions.Export(sources, digests) // for gyrum plugin export
package definitions

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
)

// compressedSchema is embedded in compressed form, because it would add half a megabyte to the program.
const compressedSchema = "cue/embedded/schemas/role-manifest.v1.json"

// Generate returns all generated files, by path in the repository.
func Generate(root string) (map[string][]byte, error) {
	files, err := gyrums()
	if err != nil {
		return nil, err
	}
	r, err := read(files)
	if err != nil {
		return nil, err
	}
	t, err := r.table()
	if err != nil {
		return nil, err
	}
	out := map[string][]byte{}
	if out["internal/manifest/schema/table_gen.go"], err = goFile(t); err != nil {
		return nil, err
	}
	if out["cue/"+judgedFile], err = r.judged(); err != nil {
		return nil, err
	}
	for name, s := range map[string]object{"role-manifest.v1.json": roleSchema(t), "host.v1.json": hostSchema(t), "catalog.v1.json": catalogSchema(t)} {
		if out["schemas/"+name], err = encode(s); err != nil {
			return nil, err
		}
		out["cue/embedded/schemas/"+name] = out["schemas/"+name]
	}
	out[compressedSchema+".gz"], err = compress(out[compressedSchema], filepath.Join(root, compressedSchema+".gz"))
	if err != nil {
		return nil, err
	}
	delete(out, compressedSchema)
	// Programs embed copies in the package cue, because a package can embed only the files below
	// it.
	drifts, err := readDriftSchemas(root)
	if err != nil {
		return nil, err
	}
	if err := drifts.allowTypes(r.typeNames()); err != nil {
		return nil, err
	}
	for name, raw := range drifts.files {
		out["cue/embedded/schemas/"+name] = raw
		if !drifts.frozen[name] {
			out["schemas/"+name] = raw
		}
	}
	if out["internal/drift/types_gen.go"], err = r.typesFile(drifts); err != nil {
		return nil, err
	}
	if out["cue/embedded/catalog.cue.txt"], err = os.ReadFile(filepath.Join(root, "catalog.cue")); err != nil {
		return nil, err
	}
	return out, nil
}

// compress returns a text in gzip's format. If the existing file has that text, it returns the file, because the compressor's output
// depends on the version of Go.
func compress(text []byte, existing string) ([]byte, error) {
	old, err := os.ReadFile(existing)
	if err == nil && decompressesTo(old, text) {
		return old, nil
	}
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err = w.Write(text)
	err = errors.Join(err, w.Close())
	return b.Bytes(), err
}

func decompressesTo(compressed, text []byte) bool {
	r, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return false
	}
	got, err := io.ReadAll(r)
	return err == nil && bytes.Equal(got, text)
}

// encode returns indented JSON with one newline at the end.
func encode(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	err := e.Encode(v)
	return b.Bytes(), err
}
