package definitions

import (
	"encoding/json"
	"fmt"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/cuecontext"
)

// Plugin returns the record plugin of a plugin.cue as JSON.
func Plugin(file string, source []byte) (json.RawMessage, error) {
	v := cuecontext.New().CompileBytes(source, cue.Filename(file))
	if err := v.Err(); err != nil {
		return nil, located(err)
	}
	raw, err := v.LookupPath(cue.ParsePath("plugin")).MarshalJSON()
	if err != nil {
		return nil, fmt.Errorf("%s: the record plugin: %w", file, err)
	}
	return raw, nil
}
