package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"gyrum.ai/engine/plugin"
)

// manifests returns the manifest in each record.
func manifests(records []record) ([]*plugin.Manifest, error) {
	var list []*plugin.Manifest
	for _, r := range records {
		m, err := plugin.ParseManifest(fmt.Appendf(nil, `{"plugin": %s}`, r.Plugin))
		if err != nil {
			return nil, fmt.Errorf("plugins/%s/plugin.cue: %w", r.Type, err)
		}
		list = append(list, m)
	}
	return list, nil
}

// export writes each plugin.cue as JSON into dist, with the digests and the runtime of the type's modules.
func (b *build) export() error {
	for _, t := range b.types {
		t.Digests = map[plugin.Phase]string{}
		for _, m := range b.modules {
			if m.Type == t.Type {
				t.Digests[m.Phase] = "sha256:" + m.sum
			}
		}
		raw, err := json.MarshalIndent(map[string]any{"plugin": t, "small_runtime": b.small}, "", "  ")
		if err != nil {
			return err
		}
		if err := b.writeIfOther(filepath.Join(b.dist, t.Type+".json"), append(raw, '\n')); err != nil {
			return err
		}
	}
	return nil
}

// inspect checks the modules as the engine does before it loads them. A module must import exactly what plugin.cue
// grants to its phase.
func (b *build) inspect() error {
	store, err := plugin.NewStore(os.DirFS(b.dist), plugin.CacheConfig{}, func(string) {})
	if err != nil {
		return fmt.Errorf("plugins/dist: %w", err)
	}
	defer store.Close()
	for _, m := range b.modules {
		in, err := store.Inspect(m.Type, m.Phase)
		switch {
		case err != nil:
			return err
		case in.Refusal != "":
			return fmt.Errorf("the engine would not load %s: %s; grant in plugin.cue what it imports, or take the call out", m.file(), in.Refusal)
		case len(in.Unused) > 0:
			return fmt.Errorf("%s does not import %s, which plugin.cue grants to %s; take it out there", m.file(), in.Unused[0], m.Phase)
		}
	}
	return nil
}
