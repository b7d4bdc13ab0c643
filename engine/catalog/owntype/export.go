package owntype

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/plugin"
)

// vendored is the folder with the catalog's copy of the definitions, which plain cue vet reads.
const vendored = "cue.mod/pkg/gyrum.ai/cue"

// Export writes the files that are made of the sources of the catalog's own types: plugin.json, type.json, and the definitions for
// plain cue vet if the catalog has any. It returns the paths of the files that changed. With check it writes nothing.
func Export(folder string, program *evaluate.Program, check bool) (changed []string, err error) {
	root, err := os.OpenRoot(folder)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	found, err := fs.Glob(root.FS(), Folder+"/"+catalog.OwnPrefix+"*")
	if err != nil || len(found) == 0 {
		return nil, errors.Join(err, errors.New("the catalog has no custom types; gyrum plugin new x_NAME creates one"))
	}
	sources, digests := map[string]string{}, map[string]string{}
	for _, dir := range found {
		if err := refuseNewer(root, dir); err != nil {
			return nil, err
		}
		for _, file := range []string{pluginCUE, typeCUE} {
			raw, err := readIn(root, path.Join(dir, file), maxText)
			if err != nil {
				return nil, fmt.Errorf("%s/%s cannot be read: %w", dir, file, err)
			}
			sources[path.Join(dir, file)] = string(raw)
		}
		for _, phase := range []plugin.Phase{plugin.ObservePhase, plugin.ApplyPhase} {
			file := path.Join(dir, string(phase)+".wasm")
			raw, err := readIn(root, file, maxModule)
			if err != nil {
				return nil, fmt.Errorf("%s cannot be read: %w; build the modules first: sh %s/build", file, err, dir)
			}
			digests[file] = canonical.Digest(raw)
		}
	}
	files, err := program.Export(sources, digests)
	if err != nil {
		return nil, err
	}
	for _, dir := range found { // a definition can be valid CUE and still more than gyrum can use
		def, err := catalog.ParseOwnType([]byte(files[path.Join(dir, typeJSON)]))
		if err != nil {
			return nil, fmt.Errorf("%s/%s: %w", dir, typeCUE, err)
		}
		m, err := plugin.ParseManifest([]byte(files[path.Join(dir, pluginJSON)]))
		if err != nil {
			return nil, fmt.Errorf("%s/%s: %w", dir, pluginCUE, err)
		}
		if err := checkFields(m, &def); err != nil {
			return nil, fmt.Errorf("%s/%s: %w", dir, pluginCUE, err)
		}
	}
	_, err = root.Stat(vendored)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		have, unread := readIn(root, name, maxText)
		if unread == nil && bytes.Equal(have, []byte(files[name])) || err != nil && strings.HasPrefix(name, vendored) {
			continue
		}
		changed = append(changed, name)
		if check {
			continue
		}
		if err := root.WriteFile(name, []byte(files[name]), 0o644); err != nil {
			return changed, err
		}
	}
	return changed, nil
}

// refuseNewer returns an error if a newer gyrum has exported the type in dir. Missing and damaged files may be written again.
func refuseNewer(root *os.Root, dir string) error {
	raw, _ := readIn(root, path.Join(dir, pluginJSON), maxText)
	if _, err := plugin.ParseManifest(raw); errors.Is(err, drift.ErrNewer) {
		return fmt.Errorf("%s/%s: %w", dir, pluginJSON, err)
	}
	raw, _ = readIn(root, path.Join(dir, typeJSON), maxText)
	if _, err := catalog.ParseOwnType(raw); errors.Is(err, drift.ErrNewer) {
		return fmt.Errorf("%s/%s: %w", dir, typeJSON, err)
	}
	return nil
}
