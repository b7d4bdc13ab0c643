package baseline

import (
	"encoding/json"
	"maps"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
)

// FileKey is an SSH key in the declared content of a whole file, which is how adopt declares keys.
type FileKey struct {
	Path string `json:"path"`
	// Key is its line without the options.
	Key string `json:"key"`
}

// FileKeys has such keys by sshdconfig.KeyBlob.
type FileKeys map[string]FileKey

// With returns the keys together with those in the whole files among some resources.
func (known FileKeys) With(resources []drift.Resource) FileKeys {
	all := FileKeys{}
	maps.Copy(all, known)
	for i := range resources {
		r := &resources[i]
		if r.Content == nil || r.Traits().Shared || AccessOf(r) != LoginLines {
			continue
		}

		content, _ := r.Content.Open() // its observation reports an error
		for line := range strings.Lines(string(content)) {
			key := sshdconfig.KeyWithoutOptions(line)
			if key != "" {
				all[sshdconfig.KeyBlob(key)] = FileKey{Path: r.Text("path"), Key: key}
			}
		}
	}
	return all
}

// AsResource returns a declaration of the key, whose id has the file and the key's comment.
func (k FileKey) AsResource() drift.Resource {
	_, comment, _ := strings.Cut(k.Key, sshdconfig.KeyBlob(k.Key))
	id := strings.TrimSuffix(string(drift.File)+":"+k.Path+"#"+strings.TrimSpace(comment), "#")
	declared, _ := json.Marshal(map[string]string{"id": id, "key": k.Key}) // texts can be encoded
	return ResourceOf(declared)
}
