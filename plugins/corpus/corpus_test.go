package corpus

import (
	"strings"
	"testing"
	"testing/fstest"
)

// Every unknown key could be a capability, so the message for a misspelled key has to mention both.
func TestAMisspelledKey(t *testing.T) {
	_, err := Load(fstest.MapFS{"a.txt": {Data: []byte("case: a\nwants: in sync\n")}})
	if err == nil || !strings.Contains(err.Error(), "a.txt:2: wants: the reply of a capability must be a JSON object; if this is not a capability, the key is misspelled") {
		t.Error(err)
	}
}
