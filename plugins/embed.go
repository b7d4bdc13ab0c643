// Package plugins embeds the built modules of all resource types and their manifests into the program. The modules are
// not in git. Without them the program still compiles, and at run time it names the command that builds them.
package plugins

import (
	"embed"
	"io/fs"

	"gyrum.ai/plugins/internal/delta"
)

// The pattern leaves out *.wasm, of which dist also has packed copies. One that names the copies would fail until they are built.
//
//go:embed dist/*[^m]
var dist embed.FS

//go:embed */plugin.cue
var manifests embed.FS

//go:embed guest corpus
var sdk embed.FS

// SDK returns a folder with the packages that plugins and their tests are written with: guest and corpus.
func SDK() fs.FS { return sdk }

// Modules returns a folder with <type>.observe.wasm, <type>.apply.wasm and <type>.json for every type that was built,
// and SHA256SUMS.
func Modules() fs.FS {
	sub, err := fs.Sub(dist, "dist")
	if err != nil {
		panic(err) // the name is a constant and valid
	}
	return delta.FS{Packed: sub}
}

// Manifests returns a folder with the source of every type's manifest, as <type>/plugin.cue.
func Manifests() fs.FS { return manifests }
