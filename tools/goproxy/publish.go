package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/module"
	"golang.org/x/mod/zip"
)

// shortestCommitID is the length to which git abbreviates a commit in a small repository.
const shortestCommitID = 7

const modulePath = "gyrum.ai"

// packedModule is one version of the module, as a proxy serves it.
type packedModule struct {
	goMod   []byte
	archive []byte
}

// publish adds the module in a directory to the proxy, beside its other versions. It writes nothing
// if the proxy has this version with other content, because the go command would keep its own copy.
func publish(proxy, directory string, t target) error {
	name, err := module.EscapeVersion(t.version)
	if err != nil {
		return err
	}
	m, err := pack(directory, t.version)
	if err != nil {
		return err
	}

	versions := filepath.Join(proxy, modulePath, "@v")
	published, err := os.ReadFile(filepath.Join(versions, name+".zip"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err == nil && !bytes.Equal(published, m.archive) {
		return fmt.Errorf("%s has %s %s with other content, from another commit or another version of Go; "+
			"name the commit, or use a new directory and run go clean -modcache", proxy, modulePath, t.version)
	}

	return m.write(versions, name, t)
}

func pack(directory, version string) (packedModule, error) {
	goMod, err := os.ReadFile(filepath.Join(directory, "go.mod"))
	if err != nil {
		return packedModule{}, err
	}

	var archive bytes.Buffer
	if err := zip.CreateFromDir(&archive, module.Version{Path: modulePath, Version: version}, directory); err != nil {
		return packedModule{}, fmt.Errorf("%s: %w", modulePath, err)
	}
	return packedModule{goMod: goMod, archive: archive.Bytes()}, nil
}

// write writes the module's files, whose names begin with name, and then adds the version to the list.
func (m packedModule) write(directory, name string, t target) error {
	if err := os.MkdirAll(directory, 0o755); err != nil {
		return err
	}
	info := fmt.Appendf(nil, `{"Version":%q,"Time":%q}`, t.version, t.time.Format(time.RFC3339))
	files := map[string][]byte{name + ".zip": m.archive, name + ".mod": m.goMod, name + ".info": info}

	// With these, go install accepts the commit in place of the version, in full or abbreviated as git and go print it.
	files[t.commit+".info"] = info
	for length := shortestCommitID; length <= 12; length++ {
		files[t.commit[:length]+".info"] = info
	}
	for file, content := range files {
		if err := replaceFile(filepath.Join(directory, file), content); err != nil {
			return err
		}
	}

	// The list has pseudo-versions too. The go command uses them for @latest only while it has no other version.
	list, err := os.ReadFile(filepath.Join(directory, "list"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if slices.Contains(strings.Fields(string(list)), t.version) {
		return nil
	}
	return replaceFile(filepath.Join(directory, "list"), append(list, t.version+"\n"...))
}

// replaceFile writes a file by a rename, so that an interrupted run leaves no part of an archive.
func replaceFile(file string, content []byte) error {
	if err := os.WriteFile(file+".new", content, 0o644); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}
