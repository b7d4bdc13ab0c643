package change

import (
	"io/fs"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/journal"
)

// requireModules returns an error if gyrum ssh has uploaded this program without the module of a
// type that some runs have used. What a custom type has made can need any module.
func requireModules(modules fs.FS, logs []*journal.Log) error {
	if modules == nil {
		return nil
	}

	used := map[string]bool{}
	usesAll := false
	for _, log := range logs {
		for i := range log.Items {
			typ := log.Items[i].Resource.Type
			used[typ] = true
			usesAll = usesAll || strings.HasPrefix(typ, catalog.OwnPrefix)
		}
	}

	const suffix = ".observe.wasm"
	names, _ := fs.Glob(modules, "*"+suffix) // the pattern is valid
	for _, name := range names {
		if !usesAll && !used[strings.TrimSuffix(name, suffix)] {
			continue
		}
		if _, err := fs.Stat(modules, name); err != nil {
			return err
		}
	}
	return nil
}
