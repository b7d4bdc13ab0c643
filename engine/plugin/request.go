package plugin

import (
	"encoding/json"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// These functions build requests as canonical JSON. They join parts that are already canonical.

// beginRequest returns the start of a request, with room for a list of about this size.
func beginRequest(size int) []byte {
	const start = `{"resources":[`
	return append(make([]byte, 0, len(start)+size+len(`]}`)), start...)
}

func observeRequest(rs []drift.Resource) []byte {
	size := 0
	for i := range rs {
		size += len(rs[i].View) + 1
	}

	b := beginRequest(size)
	for i, r := range rs {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, r.View...)
	}
	return append(b, `]}`...)
}

func diffRequest(in []drift.DiffInput) ([]byte, error) {
	const names = len(`{"changing":{},"declared":,"facts":null,"observed":null},`)
	size := 0
	for i := range in {
		d := &in[i]
		size += names + len(d.Resource.View) + len(d.Observation.Facts) + len(d.Observation.Observed)
	}

	b := beginRequest(size)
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
	b := beginRequest(len(actions) << 10)
	for i, a := range actions {
		if i > 0 {
			b = append(b, ',')
		}
		var err error
		if b, err = appendApplyRequest(b, a.Resource, a.Observation, a.Action); err != nil {
			return nil, err
		}
	}
	return append(b, `]}`...), nil
}

func appendApplyRequest(b []byte, r drift.Resource, o drift.Observation, a drift.Action) ([]byte, error) {
	b, err := canonical.Append(append(b, `{"action":`...), a)
	if err != nil {
		return nil, err
	}
	b = append(append(b, `,"declared":`...), r.View...)
	return append(appendState(b, o), '}'), nil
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
