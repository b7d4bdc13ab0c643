package owntype

import (
	"fmt"
	"path"
	"slices"

	"gyrum.ai/engine/plugin/lock"
	"gyrum.ai/internal/drift"
)

// Files returns all files that a catalog needs to use some of its own types, by their paths. It leaves out names of other types.
func (c *Catalog) Files(used []string) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, t := range c.Types {
		if !slices.Contains(used, t.Name) || t.Manifest == nil {
			continue
		}
		limits := map[string]int64{
			t.path(pluginCUE): maxText, t.path(typeCUE): maxText, t.path(pluginJSON): maxText, t.path(typeJSON): maxText,
			t.path("observe.wasm"): maxModule, t.path("apply.wasm"): maxModule,
			path.Join("docs/adr", t.Manifest.Decision+".md"): maxText, lock.Name: lock.MaxSize,
		}
		for module := range t.Signed {
			limits[t.path(module+signatureSuffix)] = maxText
		}
		for name, limit := range limits {
			raw, err := c.read(name, limit)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			files[name] = raw
		}
	}
	return files, nil
}

// Removing returns the names of the usable types whose own plugin takes their changes back.
func (c *Catalog) Removing() (names []string) {
	for _, t := range c.Types {
		if len(t.Problems) == 0 && (t.Manifest.Redeclares() || t.Manifest.Cleanup == drift.Redeclare) {
			names = append(names, t.Name)
		}
	}
	return names
}
