package ini

import (
	"errors"

	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/lines"
)

// Found returns the values that a text has for the key, one for each of its lines. The error is lines.ErrGone if it has none.
func (e Entry) Found(text []byte) ([]string, error) {
	p, err := e.locate(&format.Text{Bytes: text})
	if err != nil {
		return nil, err
	}
	if len(p.found) == 0 {
		return nil, lines.ErrGone
	}
	var values []string
	for _, a := range p.found {
		if a.bare || a.relation != sameKey {
			return nil, errors.New("the file has the key without a value, or in another spelling")
		}
		values = append(values, a.value)
	}
	return values, nil
}
