package remote

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
)

// A program is uploaded hollow, with zeros in place of its embedded modules. start.sh then fills in the modules of the types that the host needs.
// With all of them, the copy equals the original.

// packedSuffix ends the name under which plugins.Modules offers a module as it is embedded.
const packedSuffix = ".delta"

// layout describes the hollow form of a program.
type layout struct {
	Digest string `json:"digest"`
	// Modules has the places of each type's modules.
	Modules map[string][]place `json:"modules"`
}

// place is a part of the program's file.
type place struct {
	Offset int64 `json:"offset"`
	Size   int64 `json:"size"`
}

// layoutOf returns the layout of a program as JSON. A module that the program does not contain has no place.
func layoutOf(path string, modules fs.FS) ([]byte, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	found := layout{Modules: map[string][]place{}}
	next := 0
	for _, module := range packedModules(modules) {
		at := indexFrom(raw, module.content, next)
		if at < 0 {
			continue
		}
		next = at + len(module.content)
		found.Modules[module.typeName] = append(found.Modules[module.typeName], place{Offset: int64(at), Size: int64(len(module.content))})
		clear(raw[at:next])
	}
	found.Digest = digestOf(raw)
	return json.Marshal(found)
}

type packedModule struct {
	typeName string
	content  []byte
}

// packedModules returns the modules by size, which is the order in which the linker stores them.
func packedModules(modules fs.FS) (all []packedModule) {
	if modules == nil {
		return nil
	}
	names, _ := fs.Glob(modules, "*.wasm") // the pattern is valid
	for _, name := range names {
		content, err := fs.ReadFile(modules, name+packedSuffix)
		if err != nil || len(content) == 0 {
			continue // it stays in the program
		}
		typeName, _, _ := strings.Cut(name, ".")
		all = append(all, packedModule{typeName: typeName, content: content})
	}
	slices.SortStableFunc(all, func(a, b packedModule) int { return len(a.content) - len(b.content) })
	return all
}

// indexFrom is like bytes.Index, but looks behind an offset first.
func indexFrom(all, part []byte, offset int) int {
	if at := bytes.Index(all[offset:], part); at >= 0 {
		return offset + at
	}
	return bytes.Index(all, part)
}

// types returns the types whose modules have a place.
func (l layout) types() []string { return slices.Sorted(maps.Keys(l.Modules)) }

func (p *program) readHollow() ([]byte, error) {
	raw, err := os.ReadFile(p.path)
	if err != nil {
		return nil, err
	}
	if int64(len(raw)) != p.size {
		return nil, p.changed()
	}
	for _, places := range p.Modules {
		for _, at := range places {
			clear(raw[at.Offset : at.Offset+at.Size])
		}
	}
	if digestOf(raw) != p.Digest {
		return nil, p.changed()
	}
	return raw, nil
}

func (p *program) changed() error {
	return fmt.Errorf("%s has changed; run the command again", p.path)
}

// readModules returns the modules of some types one after another, and their places.
func (p *program) readModules(types []string) (content []byte, places []place, err error) {
	file, err := os.Open(p.path)
	if err != nil {
		return nil, nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, nil, err
	}
	if !os.SameFile(info, p.info) || !info.ModTime().Equal(p.info.ModTime()) {
		return nil, nil, p.changed()
	}
	for _, name := range p.types() {
		if !slices.Contains(types, name) {
			continue
		}
		for _, at := range p.Modules[name] {
			module := make([]byte, at.Size)
			if _, err := file.ReadAt(module, at.Offset); err != nil {
				return nil, nil, err
			}
			content = append(content, module...)
			places = append(places, at)
		}
	}
	return content, places, nil
}
