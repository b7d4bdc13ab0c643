package plugin

import (
	"strings"
	"testing"

	"gyrum.ai/internal/util/canonical"
)

const earlierManifest = `{"abi":1,"apply":{"symlink_make":{"scope":["path"]}},"decision":"0001-a","observe":{},"type":"x_a","verbs":["write"],"version":1}`

func parseWith(manifest, traits string) (*Manifest, error) {
	return ParseManifest([]byte(`{"plugin":{` + traits + manifest[1:] + `}`))
}

func TestDispatchAndTheManifestDigest(t *testing.T) {
	builtIn := strings.Replace(earlierManifest, "x_a", "a", 1)
	for _, tt := range []struct {
		manifest, traits string
		same             bool
	}{{earlierManifest, "", true}, {earlierManifest, `"undo":"never",`, false}, {builtIn, `"undo":"never",`, true}} {
		m, err := parseWith(tt.manifest, tt.traits)
		if err != nil {
			t.Fatal(err)
		}
		if same := m.Digest() == canonical.Digest([]byte(tt.manifest)); same != tt.same {
			t.Errorf("%s with %s: the digest stays: %v", m.Type, tt.traits, same)
		}
		if traits := m.EffectiveTraits(); traits.Render != "symlink" || !traits.Reads("validate") || traits.Reads("vars") {
			t.Errorf("defaults: %+v", traits)
		}
	}
}

func TestInvalidDispatch(t *testing.T) {
	for trait, value := range map[string]string{
		"render": `"ini"`, "interprets": `["uris"]`, "conflicts": `["all"]`, "batch": `"units"`, "undo": `"yes"`, "cleanup": `"restore"`, "restores": `["a"]`,
	} {
		if _, err := parseWith(earlierManifest, `"`+trait+`":`+value+`,`); err == nil || !strings.Contains(err.Error(), "x_a: "+trait) {
			t.Errorf("%s: %v", trait, err)
		}
	}
}
