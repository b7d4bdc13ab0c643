package findings

import (
	"encoding/json"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
)

func TestSARIFLocationsAreURIs(t *testing.T) {
	var f catalog.Finding
	f.Pos.File = "hosts/t.yaml"
	for root, want := range map[string]string{
		".": "", "my cat#1": "my%20cat%231/", "50%?": "50%25%3F/", "a:b": "./a:b/", "/srv/ü": "file:///srv/%C3%BC/",
	} {
		raw, err := json.Marshal(sarif(root, []catalog.Finding{f}, []catalog.Rule{{}}))
		if err != nil || !strings.Contains(string(raw), `"uri":"`+want+`hosts/t.yaml"`) {
			t.Errorf("%s: %s, %v", root, raw, err)
		}
	}
}
