// Package plugincue reads plugin.cue, the manifest of a plugin, as the build exports it for the engine.
package plugincue

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"gyrum.ai/app/evaluator/definitions"
	"gyrum.ai/engine/plugin"
)

// Parse returns the manifest that a plugin.cue holds. The engine's rules apply, and the type must be the name of the folder.
func Parse(file string, source []byte) (*plugin.Manifest, error) {
	record, err := definitions.Plugin(file, source)
	if err != nil {
		return nil, err
	}
	raw, err := json.Marshal(map[string]json.RawMessage{"plugin": record})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	m, err := plugin.ParseManifest(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if folder := filepath.Base(filepath.Dir(file)); m.Type != folder {
		return nil, fmt.Errorf("%s: type is %q, the directory says %q; they must be the same", file, m.Type, folder)
	}
	return m, nil
}
