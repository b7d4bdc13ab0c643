package document

import (
	"encoding/json"
	"testing"

	"gyrum.ai/internal/util/canonical"
)

// FuzzFromJSON compares what fromJSON reads with what encoding/json reads.
func FuzzFromJSON(f *testing.F) {
	for _, text := range []string{`{"a": [1, -2.5e3, true, false, null], "b\\u00e9\\"": {"c": "x\\ny"}, "": {}}`, `[]`, `" "`, `{"a":}`, `[1,,2]`, ``, `1 2`, ` { "a" : [ ] } `} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		n := FromJSON([]byte(text))
		if valid := json.Valid([]byte(text)); valid != (n != nil) {
			t.Fatalf("valid: %v, read: %v", valid, n != nil)
		}
		if n == nil {
			return
		}
		want, err := canonical.Transform([]byte(text))
		if err != nil {
			return // a name that occurs twice, or text that is not Unicode
		}
		got, err := canonical.Transform(n.JSON())
		if err != nil || string(got) != string(want) {
			t.Errorf("got %s, want %s (%v)", got, want, err)
		}
	})
}
