package document

import (
	"bytes"

	"gyrum.ai/internal/manifest/schema"
)

// CutAfter splits a file after the line of a top-level field with an integer, so that the field can
// be read or updated without parsing the rest. head is a document of its own. It is the whole file
// unless the line has only the name and the number.
func CutAfter(raw []byte, name string) (head, rest []byte) {
	end, key := 0, []byte(name+": ")
	for line := range bytes.Lines(raw) {
		end += len(line)
		number, isField := bytes.CutPrefix(bytes.TrimRight(line, "\r\n"), key)
		if !isField {
			continue
		}

		// The line may be a part of a quoted text or of a flow mapping.
		value := Parse(&Report{}, raw[:end]).Get(name)
		if value != nil && value.Kind == schema.Int && value.Text == string(number) {
			return raw[:end], raw[end:]
		}
		break
	}
	return raw, nil
}
