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
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// vendored is the folder with the catalog's copy of the definitions, which plain cue vet reads.
const vendored = "cue.mod/pkg/gyrum.ai/cue"

// ErrOtherDefinitions means that the definitions of a type cannot be added to the catalog's copy of gyrum's own, because that copy is
// not the one of this version.
var ErrOtherDefinitions = errors.New("the definitions in " + vendored + " are not those of this version of gyrum")

// Export writes the files that are made of the sources of the catalog's own types: plugin.json, type.json, and the definitions for
// plain cue vet if the catalog has any. It returns the paths of the files that changed. With check it writes nothing.
//
// Export never mixes the definitions of two versions. If the catalog has other ones, it leaves them alone, and returns
// ErrOtherDefinitions with the changed files if they lack the present definition of a type.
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
	sources, err := readSources(root, found)
	if err != nil {
		return nil, err
	}
	digests := map[string]string{}
	for _, dir := range found {
		for _, phase := range []plugin.Phase{plugin.ObservePhase, plugin.ApplyPhase} {
			file := path.Join(dir, string(phase)+".wasm")
			raw, err := readIn(root, file, maxModule)
			if err != nil {
				return nil, fmt.Errorf("%s cannot be read: %w; build the modules first: sh %s/build", file, err, dir)
			}
			digests[file] = canonical.Digest(raw)
		}
		digests[dir] = builtFrom(root, dir, check)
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
	changed, mismatch := outdated(root, files)
	if check {
		return changed, mismatch
	}
	for i, name := range changed {
		if err := root.WriteFile(name, []byte(files[name]), 0o644); err != nil {
			return changed[:i+1], err
		}
	}
	return changed, mismatch
}

// builtFrom returns the digest of the source from which the modules in dir were built. That is the
// one of the last export, unless the type's build script exports: that runs in dir, and has written
// a module since the last edit. A new module alone may be an old one that git has checked out.
func builtFrom(root *os.Root, dir string, check bool) string {
	present, hasNewModule := sourceDigest(root, dir)
	here, _ := os.Stat(".") // SameFile is false after an error
	there, _ := root.Stat(dir)
	raw, _ := readIn(root, path.Join(dir, typeJSON), maxText)
	isBuild := !check && hasNewModule && os.SameFile(here, there)
	if isBuild || len(raw) == 0 {
		return present
	}

	last, _ := catalog.ParseOwnType(raw) // a damaged file, as after a merge conflict, has no digest
	return last.Sources[codeKey]
}

// sourceDigest returns one digest of the files from which the modules in dir are built, and reports
// whether a module is newer than all of them.
func sourceDigest(root *os.Root, dir string) (digest string, hasNewModule bool) {
	var listing []byte
	var built, edited int64
	_ = fs.WalkDir(root.FS(), dir, func(name string, _ fs.DirEntry, _ error) error {
		switch info, err := root.Stat(name); {
		case err != nil, info.IsDir(), notCode().MatchString(name):
		case path.Ext(name) == ".wasm":
			built = max(built, info.ModTime().UnixNano())
		case sourceFile().MatchString(name):
			raw, _ := readIn(root, name, maxModule) // the digest changes when the file can be read again
			listing = fmt.Appendf(listing, "%q %s\n", name, canonical.Digest(raw))
			edited = max(edited, info.ModTime().UnixNano())
		}
		return nil
	})
	return canonical.Digest(listing), built > edited
}

// outdated returns the names of the exported files that are to be written. The error is nil or ErrOtherDefinitions.
func outdated(root *os.Root, files map[string]string) (names []string, mismatch error) {
	var definitions []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		have, unread := readIn(root, name, maxText)
		switch {
		case unread == nil && bytes.Equal(have, []byte(files[name])):
		case path.Dir(name) == vendored:
			definitions = append(definitions, name)
		default:
			names = append(names, name)
		}
	}
	_, err := root.Stat(vendored)
	switch {
	case err != nil:
		return names, nil
	case !slices.ContainsFunc(definitions, isGyrums):
		return append(definitions, names...), nil
	case slices.ContainsFunc(definitions, definesOwnType):
		return names, ErrOtherDefinitions
	}
	return names, nil
}

func definesOwnType(name string) bool { return strings.HasPrefix(path.Base(name), catalog.OwnPrefix) }

// isGyrums reports whether a file of the definitions is the same in all catalogs. Older exporters wrote the types' names into role.cue.
func isGyrums(name string) bool {
	return !definesOwnType(name) && path.Base(name) != "role.cue" && path.Base(name) != "judged.cue"
}

// Definitions returns the files of the definitions that depend on the catalog's own types, by their paths. It needs no modules.
func Definitions(folder string, program *evaluate.Program) (map[string]string, error) {
	root, err := os.OpenRoot(folder)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	found, _ := fs.Glob(root.FS(), Folder+"/"+catalog.OwnPrefix+"*") // the pattern is valid
	sources, err := readSources(root, found)
	if err != nil {
		return nil, err
	}
	// A request is one for an export only if it has a digest. The definitions do not depend on digests.
	files, err := program.Export(sources, map[string]string{Folder: ""})
	maps.DeleteFunc(files, func(name, _ string) bool { return path.Dir(name) != vendored || isGyrums(name) })
	return files, err
}

// readSources returns plugin.cue and type.cue of the types in some folders, by their paths.
func readSources(root *os.Root, dirs []string) (map[string]string, error) {
	sources := map[string]string{}
	for _, dir := range dirs {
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
	}
	return sources, nil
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
