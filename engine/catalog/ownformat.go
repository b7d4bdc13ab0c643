package catalog

import (
	"bytes"
	"encoding/json"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
)

// ownTypeFormat is the newest known version of type.json.
const ownTypeFormat = 1

// currentOwnType returns a type.json with the member names that OwnType decodes. Version 1 exists in two spellings; the earlier one has
// the member "definition". raw must be canonical JSON.
func currentOwnType(raw []byte) ([]byte, error) {
	if err := drift.CheckFormat(raw, "format", ownTypeFormat); err != nil {
		return nil, err
	}
	if m := canonical.Members(raw); m.Get("definition") == nil && m.Get("format") == nil {
		return raw, nil
	}
	var file map[string]any
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	if err := dec.Decode(&file); err != nil {
		return nil, err
	}
	delete(file, "format")
	respell(file)
	return json.Marshal(file)
}

// respelled has the member names whose spellings differ in more than case.
var respelled = map[string]string{"type": "Name", "definition": "Def", "non_empty": "NonEmpty", "min_items": "MinItems"}

// respell renames members at any depth. The names of a type's fields are values, so they stay as they are.
func respell(v any) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			respell(item)
		}
	case map[string]any:
		for from, to := range respelled {
			if value, has := v[from]; has && v[to] == nil {
				v[to] = value
				delete(v, from)
			}
		}
		for _, member := range v {
			respell(member)
		}
	}
}
