package definitions

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"

	"cuelang.org/go/cue/errors"
	"cuelang.org/go/cue/parser"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// vendored is the folder in which plain cue finds the definitions that a catalog imports.
const vendored = "cue.mod/pkg/gyrum.ai/cue"

// Export returns the files that programs without CUE read of a catalog's own types, and all files of the catalog's copy of
// the definitions. It reads the types together with gyrum's definitions, as plain cue does. All paths are those in the catalog.
// sources has plugin.cue and type.cue of each type, and digests has the digests of its modules.
// Under the path of the type's directory, it may have the digest of their source.
func Export(sources, digests map[string]string) (map[string]string, error) {
	files, err := gyrums()
	if err != nil {
		return nil, err
	}
	var names []string
	for _, file := range slices.Sorted(maps.Keys(sources)) {
		if _, err := parser.ParseFile(file, sources[file]); err != nil {
			return nil, located(err)
		}
		if name := path.Base(path.Dir(file)); path.Base(file) == "type.cue" {
			names = append(names, name)
			files[name+".cue"] = []byte(sources[file])
		}
	}
	r, err := read(files)
	if err != nil {
		return nil, inType(err)
	}
	t, err := r.table()
	if err != nil {
		return nil, inType(err)
	}
	out := map[string]string{}
	for _, name := range names {
		dir := "plugins/" + name + "/"
		at := slices.IndexFunc(t.Types, func(typ TypeDef) bool { return typ.Name == name })
		if at < 0 {
			return nil, fmt.Errorf("%stype.cue: it lacks #types: %s: {…}", dir, name)
		}
		typ := t.Types[at]
		if out[dir+"plugin.json"], err = pluginJSON(dir, name, sources[dir+"plugin.cue"], typ.Def, digests); err != nil {
			return nil, err
		}
		var record struct{ Plugin drift.Traits }
		if err := json.Unmarshal([]byte(out[dir+"plugin.json"]), &record); err != nil {
			return nil, err
		}
		r.traits[name] = record.Plugin
		row := map[string]any{"name": name, "doc": typ.Doc, "def": typ.Def,
			"sources": map[string]string{"plugin.cue": canonical.Digest([]byte(sources[dir+"plugin.cue"])), "type.cue": canonical.Digest([]byte(sources[dir+"type.cue"]))}}
		if code := digests[path.Clean(dir)]; code != "" {
			row["sources"].(map[string]string)["code"] = code
		}
		if len(typ.Rules) > 0 {
			row["rules"] = typ.Rules
		}
		raw, err := encode(row)
		if err != nil {
			return nil, err
		}
		out[dir+"type.json"] = string(raw)
	}
	for name, raw := range files {
		out[vendored+"/"+name] = string(raw)
	}
	judged, err := r.judged()
	out[vendored+"/"+judgedFile] = string(judged)
	return out, err
}

// located returns the first error of CUE with its file and line.
func located(err error) error {
	first := errors.Errors(err)[0]
	if at := first.Position(); at.IsValid() {
		format, args := first.Msg()
		return fmt.Errorf("%s:%d: %s", at.Filename(), at.Line(), fmt.Sprintf(format, args...))
	}
	return first
}

var ownType = regexp.MustCompile(`^#types\.(x_\w+): `)

// inType returns an error about a catalog's own type with the file that defines the type.
func inType(err error) error {
	if found := ownType.FindStringSubmatch(err.Error()); found != nil {
		return fmt.Errorf("plugins/%s/type.cue: %w", found[1], err)
	}
	return err
}

// pluginJSON returns the evaluated plugin.cue of the type in a folder, with the digests of its modules.
func pluginJSON(dir, name, source string, def Alt, digests map[string]string) (string, error) {
	raw, err := Plugin(dir+"plugin.cue", []byte(source))
	if err != nil {
		return "", err
	}
	var record map[string]any
	if err := json.Unmarshal(raw, &record); err != nil {
		return "", fmt.Errorf("%splugin.cue: %w", dir, err)
	}
	if record["type"] != name {
		return "", fmt.Errorf("%splugin.cue: type is %v, the directory says %s; they must be the same", dir, record["type"], name)
	}
	for _, phase := range []string{"observe", "apply"} {
		if err := checkScopes(def, record[phase]); err != nil {
			return "", fmt.Errorf("%splugin.cue: %s: %w", dir, phase, err)
		}
	}
	record["digests"] = map[string]string{"observe": digests[dir+"observe.wasm"], "apply": digests[dir+"apply.wasm"]}
	raw, err = encode(map[string]any{"plugin": record})
	return string(raw), err
}

// checkScopes returns an error for a capability whose scope names a field that the type does not have.
func checkScopes(def Alt, phase any) error {
	capabilities, _ := phase.(map[string]any) // the engine checks the form
	for _, name := range slices.Sorted(maps.Keys(capabilities)) {
		grant, _ := capabilities[name].(map[string]any)
		scope, _ := grant["scope"].([]any)
		for _, field := range scope {
			if text, ok := field.(string); ok && def.field(text) == nil {
				return fmt.Errorf("%s: the type has no field %s", name, text)
			}
		}
	}
	return nil
}
