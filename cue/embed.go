// Package cue carries the definitions of gyrum's catalogs and the JSON schemas, for generators, tests, `gyrum schema`
// and `gyrum init`. It evaluates nothing and imports no CUE.
package cue

import (
	"bytes"
	"compress/gzip"
	"embed"
	"io"
	"io/fs"
	"path"
	"strings"
	"sync"
	"testing/fstest"
)

// Definitions holds the CUE package gyrum as its .cue files. A catalog has them in
// cue.mod/pkg/gyrum.ai/cue/, where plain cue finds them without a network.
//
//go:embed *.cue
var Definitions embed.FS

//go:embed embedded
var embedded embed.FS

// Schemas holds the JSON schemas by file name, such as drift-item.v1.json.
func Schemas() fs.FS {
	files, err := schemas()
	if err != nil {
		panic(err) // the files are embedded
	}
	return files
}

// schemas reads the embedded schemas, and decompresses those whose names end in .gz.
var schemas = sync.OnceValues(func() (fs.FS, error) {
	const dir = "embedded/schemas"
	entries, err := embedded.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	files := fstest.MapFS{}
	for _, entry := range entries {
		raw, err := embedded.ReadFile(path.Join(dir, entry.Name()))
		name, isCompressed := strings.CutSuffix(entry.Name(), ".gz")
		if err == nil && isCompressed {
			raw, err = decompress(raw)
		}
		if err != nil {
			return nil, err
		}
		files[name] = &fstest.MapFile{Data: raw, Mode: 0o444}
	}
	return files, nil
})

func decompress(compressed []byte) ([]byte, error) {
	text, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(text)
}

// CatalogFile is catalog.cue, which lies in a catalog's root and applies the definitions to its files.
func CatalogFile() []byte {
	raw, err := embedded.ReadFile("embedded/catalog.cue.txt")
	if err != nil {
		panic(err) // the file is embedded
	}
	return raw
}
