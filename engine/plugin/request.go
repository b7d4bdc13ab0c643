package plugin

import (
	"encoding/json"
	"fmt"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// These functions build requests as canonical JSON. They join parts that are already canonical.

func observeRequest(rs []drift.Resource) []byte {
	b := []byte(`{"resources":[`)
	for i, r := range rs {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, r.View...)
	}
	return append(b, `]}`...)
}

func diffRequest(in []drift.DiffInput) ([]byte, error) {
	b := []byte(`{"resources":[`)
	for i, d := range in {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, `{"changing":`...)
		if len(d.Changing.Inputs) == 0 && len(d.Changing.Package) == 0 {
			b = append(b, `{}`...)
		} else {
			changing, err := canonical.Marshal(d.Changing)
			if err != nil {
				return nil, err
			}
			b = append(b, changing...)
		}
		b = append(b, `,"declared":`...)
		b = append(b, d.Resource.View...)
		b = appendState(b, d.Observation)
		b = append(b, '}')
	}
	return append(b, `]}`...), nil
}

// applyAllRequest is the request for the actions of a group.
func applyAllRequest(actions []drift.ApplyInput) ([]byte, error) {
	b := []byte(`{"resources":[`)
	for i, a := range actions {
		one, err := applyRequest(a.Resource, a.Observation, a.Action)
		if err != nil {
			return nil, err
		}
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, one...)
	}
	return append(b, `]}`...), nil
}

func applyRequest(r drift.Resource, o drift.Observation, a drift.Action) ([]byte, error) {
	action, err := canonical.Marshal(a)
	if err != nil {
		return nil, err
	}
	b := fmt.Appendf(nil, `{"action":%s,"declared":%s`, action, r.View)
	b = appendState(b, o)
	return append(b, '}'), nil
}

func appendState(b []byte, o drift.Observation) []byte {
	b = append(b, `,"facts":`...)
	b = append(b, orNull(o.Facts)...)
	b = append(b, `,"observed":`...)
	return append(b, orNull(o.Observed)...)
}

func orNull(raw json.RawMessage) json.RawMessage {
	if len(raw) == 0 {
		return json.RawMessage("null")
	}
	return raw
}

func views(rs []drift.Resource) []json.RawMessage {
	out := make([]json.RawMessage, len(rs))
	for i, r := range rs {
		out[i] = r.View
	}
	return out
}
