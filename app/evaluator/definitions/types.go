package definitions

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/plugins"
)

// traitsOf returns the traits of each type from its plugin.cue. They describe how the type's resources depend on
// others.
func traitsOf() (map[string]drift.Traits, error) {
	manifests := plugins.Manifests()
	files, err := fs.Glob(manifests, "*/plugin.cue")
	if err != nil {
		return nil, err
	}
	out := map[string]drift.Traits{}
	for _, file := range files {
		source, err := fs.ReadFile(manifests, file)
		if err != nil {
			return nil, err
		}
		raw, err := Plugin("plugins/"+file, source)
		if err != nil {
			return nil, err
		}
		var traits drift.Traits
		if err := json.Unmarshal(raw, &traits); err != nil {
			return nil, fmt.Errorf("plugins/%s: %w", file, err)
		}
		out[path.Dir(file)] = traits.WithDefaults()
	}
	return out, nil
}

func (r *reader) typeNames() []string {
	var names []string
	for _, f := range r.types {
		names = append(names, label(f))
	}
	return names
}

// setsOfTypes returns the CUE source of the definitions that list types.
func (r *reader) setsOfTypes() string {
	names := r.typeNames()
	return fmt.Sprintf(`// The closed set of resource types.
#Type: %s | error("a resource type: %s")

// What restart_on, reload_on and run_on may name: resources, or patterns of them.
#RestartOn: =~"^(%s|x_[a-z0-9_]+):." | error("R9: the id of a resource, such as file:/etc/app.conf")
`, quoteAll(names, " | "), listed(names), strings.Join(names, "|"))
}

// listed joins words as in a sentence, such as "a, b or c".
func listed(words []string) string {
	last := len(words) - 1
	if last < 1 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:last], ", ") + " or " + words[last]
}
