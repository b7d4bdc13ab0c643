package jsonfile

import (
	"encoding/json"

	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/lines"
)

// Found returns the value that a text has for the member. The error is lines.ErrGone if it has none.
func (e Entry) Found(text []byte) (json.RawMessage, error) {
	p, err := e.find(&format.Text{Bytes: text})
	if err != nil {
		return nil, err
	}
	if p.missing != nil {
		return nil, lines.ErrGone
	}
	m := p.members[p.index]
	return text[m.value:m.end], nil
}
