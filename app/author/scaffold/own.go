package scaffold

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/plugins"
)

//go:embed all:own
var own embed.FS

// sdkFolder is the folder of a catalog with the packages that plugins are written with.
const sdkFolder = "plugins/sdk"

// NewOwn creates a type of a catalog's own: a Go module with the plugin, its definition, its cases and the draft of a decision
// record. It also writes the SDK into the catalog, so that the type builds without a network. If a file of the type exists already,
// it returns an error and changes nothing.
func NewOwn(root, name string, now time.Time) (*Result, error) {
	short := strings.TrimPrefix(name, catalog.OwnPrefix)
	if !isName(short) || len(name) > maxNameLength {
		return nil, fmt.Errorf("%q: %w: write x_ and lower-case letters, digits and single underscores, at most %d", name, ErrName, maxNameLength)
	}
	number := nextNumber(root)
	stem := number + "-" + strings.ReplaceAll(name, "_", "-")
	words := strings.NewReplacer("NAME", name, "PKG", "x"+strings.ReplaceAll(short, "_", ""), "SHORT", short, "STEM", stem, "NUMBER", number,
		"DATE", now.UTC().Format(time.DateOnly))
	t := &newType{root: root, contents: map[string]string{}, result: &Result{Record: "docs/adr/" + stem + ".md"}}
	if err := t.make(own, "own", words); err != nil {
		return nil, err
	}
	if err := WriteSDK(root); err != nil {
		return nil, err
	}
	t.result.Made = append(t.result.Made, sdkFolder)
	return t.result, t.write()
}

// HasSDK reports whether a catalog has a copy of the SDK.
func HasSDK(root string) bool {
	_, err := os.Lstat(filepath.Join(root, sdkFolder))
	return err == nil
}

// WriteSDK replaces the SDK in a catalog by the one of this gyrum.
func WriteSDK(folder string) error {
	root, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := root.RemoveAll(sdkFolder); err != nil {
		return err
	}
	write := func(name string, text []byte) error {
		name = path.Join(sdkFolder, name)
		return errors.Join(root.MkdirAll(path.Dir(name), 0o755), root.WriteFile(name, text, 0o644))
	}
	if err := write("go.mod", []byte("// The packages that plugins are written with. gyrum replaces this directory: do not change anything here.\nmodule gyrum.ai/plugins\n\ngo 1.26.0\n")); err != nil {
		return err
	}
	sdk := plugins.SDK()
	return fs.WalkDir(sdk, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		text, err := fs.ReadFile(sdk, name)
		if err != nil {
			return err
		}
		return write(name, text)
	})
}
