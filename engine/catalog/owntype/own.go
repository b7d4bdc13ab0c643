// Package owntype reads the resource types that a catalog brings itself, in plugins/<type>/. It checks whether each type
// may be used: its files must belong together, its decision record must be accepted, and gyrum.lock must pin it.
//
//	types, err := owntype.Adopt(catalog) // before the first manifest is read
//	defer types.Close()
//
// Verify and Findings also load the modules, in processes of their own: the program must call plugin.ServeModule first. The package
// knows no resources.
package owntype

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"gyrum.ai/internal/util/lazy"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/plugin/lock"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Folder is the folder of a catalog that holds its own types, one folder for each type.
const Folder = "plugins"

// The files of a type besides observe.wasm and apply.wasm. plugin.json and type.json are exported from the CUE files, because gyrum itself cannot read
// CUE.
const (
	pluginCUE  = "plugin.cue"
	typeCUE    = "type.cue"
	pluginJSON = "plugin.json"
	typeJSON   = "type.json"
)

// codeKey is the key in the sources of type.json for the digest of the modules' source. Versions
// before 0.8.0 do not export it.
const codeKey = "code"

// sourceFile matches the files from which modules are built. Others, such as a coverage profile,
// may be missing in a clone.
var sourceFile = lazy.Regexp(`/(build|go\.mod|Cargo\.toml)$|\.(go|ts|rs|zig|c|cc|cpp|h|wat)$`)

// notCode matches the paths in a type's directory that have no influence on its modules.
var notCode = lazy.Regexp(`/(\.|(testdata|node_modules|target)/)|_test\.go$`)

// Size limits of the files, in bytes.
const (
	maxText   = 1 << 20
	maxModule = 64 << 20
)

// Type is one of a catalog's own types.
type Type struct {
	Name string
	// Manifest and Definition are nil when their files cannot be read.
	Manifest   *plugin.Manifest
	Definition *catalog.OwnType
	// Problems are the reasons why the type is not used. There are none when it may be used.
	Problems []Problem
	// Signed names the key and the trusted comment of each signed module, by file name. It is empty if the lock has no keys.
	Signed  map[string]string
	catalog *Catalog
	// verified holds the modules whose digests were checked, by file name. The engine loads these bytes, so a file
	// that changes after the check has no effect.
	verified map[string][]byte
}

// Problem is something wrong with one file of a type.
type Problem struct {
	// File is the path relative to the root of the catalog.
	File string
	Text string
}

// Catalog is the lock and the own types of one catalog.
type Catalog struct {
	path string
	root *os.Root
	// Lock is nil when there is no gyrum.lock or it cannot be read. LockError is set only in the second case.
	Lock      *lock.Lock
	LockError error
	Types     []*Type
}

// Open reads the lock and the own types of the catalog in a folder. It returns an error only when the folder cannot be
// read. Problems with single files are in the returned Catalog.
func Open(root string) (*Catalog, error) {
	r, err := os.OpenRoot(root)
	if err != nil {
		return nil, err
	}
	c := &Catalog{path: root, root: r}
	raw, err := c.read(lock.Name, lock.MaxSize)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		c.LockError = err
	default:
		c.Lock, c.LockError = lock.Parse(raw)
	}
	list, err := fs.ReadDir(r.FS(), Folder)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.Close()
		return nil, err
	}
	for _, e := range list {
		_, err := r.Lstat(path.Join(Folder, e.Name(), pluginJSON))
		if err == nil || strings.HasPrefix(e.Name(), catalog.OwnPrefix) {
			c.Types = append(c.Types, c.open(e.Name(), e.IsDir()))
		}
	}
	return c, nil
}

// Type returns one of the catalog's own types by name, or nil. It also works on a nil Catalog.
func (c *Catalog) Type(name string) *Type {
	if c == nil {
		return nil
	}
	for _, t := range c.Types {
		if t.Name == name {
			return t
		}
	}
	return nil
}

// Close closes the folder of the catalog. Modules can still be loaded afterwards.
func (c *Catalog) Close() error {
	if c == nil {
		return nil
	}
	return c.root.Close()
}

// read returns the content of a regular file in the catalog. It follows no link out of the catalog.
func (c *Catalog) read(name string, limit int64) ([]byte, error) { return readIn(c.root, name, limit) }

func readIn(root *os.Root, name string, limit int64) ([]byte, error) {
	raw, err := tree.ReadRegular(root, name, limit)
	if int64(len(raw)) > limit {
		return nil, fmt.Errorf("it is larger than %d bytes", limit)
	}
	return raw, tree.Bare(err)
}

func (c *Catalog) open(name string, folder bool) *Type {
	t := &Type{Name: name, catalog: c, verified: map[string][]byte{}}
	switch {
	case !strings.HasPrefix(name, catalog.OwnPrefix):
		t.wrong("", "the name of a custom type begins with %s, so that it never replaces one of gyrum's types", catalog.OwnPrefix)
		return t
	case !folder:
		t.wrong("", "it must be a directory")
		return t
	}
	sources := map[string]string{}
	for _, file := range []string{pluginCUE, typeCUE} {
		if raw, err := c.read(t.path(file), maxText); err != nil {
			t.wrong(file, "it cannot be read: %v", err)
		} else {
			sources[file] = canonical.Digest(raw)
		}
	}
	t.readManifest()
	t.readDefinition(sources)
	if t.Manifest != nil {
		t.checkDecision()
		t.checkPin()
	}
	if t.Manifest != nil && t.Definition != nil {
		t.Definition.SetPaths(t.Manifest.Paths())
		t.Definition.SetTraits(t.Manifest.EffectiveTraits())
		if err := checkFields(t.Manifest, t.Definition); err != nil {
			t.wrong(pluginCUE, "%v", err)
		}
	}
	return t
}

func (t *Type) path(file string) string { return path.Join(Folder, t.Name, file) }

func (t *Type) wrong(file, format string, args ...any) {
	t.Problems = append(t.Problems, Problem{t.path(file), fmt.Sprintf(format, args...)})
}

// export is the hint for files that do not match their CUE source.
const export = "run gyrum plugin export"

// otherLetters finds a key with a capital letter, which encoding/json takes for the one in small letters.
var otherLetters = lazy.Regexp(`"\w*[A-Z]\w*":`)

func (t *Type) readManifest() {
	raw, err := t.catalog.read(t.path(pluginJSON), maxText)
	if err == nil {
		raw, err = canonical.Transform(raw) // refuses a key that occurs twice
	}
	if err == nil {
		t.Manifest, err = plugin.ParseManifest(raw)
	}
	if key := otherLetters().Find(raw); err == nil && key != nil {
		err = fmt.Errorf("the key %s does not exist", bytes.TrimSuffix(key, []byte(":")))
	}
	switch {
	case errors.Is(err, drift.ErrNewer):
		t.wrong(pluginJSON, "%v", err)
	case err != nil:
		t.Manifest = nil
		t.wrong(pluginJSON, "%v; it is exported from plugin.cue: %s", err, export)
	case t.Manifest.Type != t.Name:
		t.wrong(pluginJSON, "it is the manifest of the type %s", t.Manifest.Type)
		t.Manifest = nil
	case t.Manifest.Digests[plugin.ObservePhase] == "" || t.Manifest.Digests[plugin.ApplyPhase] == "":
		t.wrong(pluginJSON, "it lacks the digests of the modules: %s", export)
		t.Manifest = nil
	}
}

func (t *Type) readDefinition(sources map[string]string) {
	raw, err := t.catalog.read(t.path(typeJSON), maxText)
	var def catalog.OwnType
	if err == nil {
		def, err = catalog.ParseOwnType(raw)
	}
	switch {
	case errors.Is(err, drift.ErrNewer):
		t.wrong(typeJSON, "%v", err)
	case err != nil:
		t.wrong(typeJSON, "%v; it is exported from type.cue: %s", err, export)
	case def.Name != t.Name:
		t.wrong(typeJSON, "it is the definition of the type %s", def.Name)
	default:
		t.Definition = &def
		for file, now := range sources {
			if def.Sources[file] != now {
				t.wrong(file, "it was changed since it was exported: %s", export)
			}
		}
	}
}

var accepted = lazy.Regexp(`(?m)^Status: Accepted\b`)

var word = lazy.Regexp(`\w+`)

// checkDecision checks that the type has an accepted decision record that names it.
func (t *Type) checkDecision() {
	file := "docs/adr/" + t.Manifest.Decision + ".md"
	raw, err := t.catalog.read(file, maxText)
	text := ""
	switch {
	case err != nil:
		text = fmt.Sprintf("the decision record of the type %s cannot be read: %v", t.Name, err)
	case !accepted().Match(raw):
		text = "the decision record is not accepted: it has no line Status: Accepted"
	case !strings.Contains(string(raw), t.Name):
		text = "the decision record does not name the type " + t.Name
	default:
		return
	}
	t.Problems = append(t.Problems, Problem{file, text})
}

// unreviewed returns where the type differs from its source and from its decision record.
func (t *Type) unreviewed() (problems []Problem) {
	present, _ := sourceDigest(t.catalog.root, t.path(""))
	if present != t.Definition.Sources[codeKey] {
		text := "the modules are not known to be built from the present source: run " + t.path("build")
		problems = append(problems, Problem{t.path(typeJSON), text})
	}

	file := "docs/adr/" + t.Manifest.Decision + ".md"
	record, _ := t.catalog.read(file, maxText) // checkDecision reports the error
	words := word().FindAllString(string(record), -1)
	for _, name := range t.Manifest.Programs.Names() {
		if !slices.Contains(words, name) {
			problems = append(problems, Problem{file, "the decision record does not name the query or change " + name})
		}
	}
	return problems
}

// checkFields returns an error if the manifest names a field that the type does not have.
func checkFields(m *plugin.Manifest, def *catalog.OwnType) error {
	for _, name := range m.Fields() {
		if !def.HasField(name) {
			return fmt.Errorf("it names the field %.70s, which type.cue does not define", name)
		}
	}
	return nil
}

// checkPin checks that the lock accepts the type.
func (t *Type) checkPin() {
	l := t.catalog.Lock
	if l == nil {
		text := "the file does not exist; a custom type is used only when this file pins it: run gyrum lock"
		if t.catalog.LockError != nil {
			text = t.catalog.LockError.Error()
		}
		t.Problems = append(t.Problems, Problem{lock.Name, text})
		return
	}
	for _, why := range l.Check(t.Info()) {
		t.Problems = append(t.Problems, Problem{lock.Name, why})
	}
	if len(l.Keys) > 0 {
		t.checkSignatures(l)
	}
}

// Verify returns all problems of a type. Unlike the field Problems, this includes modules that do not have their digest or that
// cannot be loaded. It loads a type that has no other problem than that gyrum.lock does not pin it.
func (t *Type) Verify() []Problem {
	found := append(slices.Clone(t.Problems), t.Changed()...)
	if slices.ContainsFunc(found, func(p Problem) bool { return p.File != lock.Name && path.Ext(p.File) != signatureSuffix }) || t.Manifest == nil {
		return found
	}
	return append(found, t.load()...)
}

// load returns a problem for each module that gyrum cannot load.
func (t *Type) load() []Problem {
	store, err := plugin.NewStore(embed.FS{}, plugin.CacheConfig{}, func(string) {})
	if err == nil {
		defer store.Close()
		err = store.Add(t.Manifest, t.Modules())
	}
	if err != nil {
		return []Problem{{t.path(pluginJSON), err.Error()}}
	}
	var problems []Problem
	failed := store.Prime(t.Manifest.Type)
	for _, phase := range []plugin.Phase{plugin.ObservePhase, plugin.ApplyPhase} {
		if err := failed[t.Name+"."+string(phase)+".wasm"]; err != nil {
			problems = append(problems, Problem{t.path(string(phase) + ".wasm"), err.Error()})
		}
	}
	return problems
}

// Changed returns a problem for each module that cannot be read or does not have its digest in plugin.json. Modules
// then returns the bytes that were checked here.
func (t *Type) Changed() []Problem {
	if t.Manifest == nil {
		return nil
	}
	var problems []Problem
	for _, phase := range []plugin.Phase{plugin.ObservePhase, plugin.ApplyPhase} {
		file := string(phase) + ".wasm"
		raw, err := t.readModule(file)
		if err != nil {
			problems = append(problems, Problem{t.path(file), fmt.Sprintf("it cannot be read: %v", err)})
			continue
		}
		t.verified[file] = raw
		want := t.Manifest.Digests[phase]
		if got := canonical.Digest(raw); got != want {
			problems = append(problems, Problem{t.path(file),
				fmt.Sprintf("its digest is %s, and plugin.json says %s: run %s", got, want, t.path("build"))})
		}
	}
	return problems
}

// readModule returns the bytes that Changed has checked, or else those of the file.
func (t *Type) readModule(file string) ([]byte, error) {
	if raw, ok := t.verified[file]; ok {
		return raw, nil
	}
	root, err := os.OpenRoot(t.catalog.path) // the catalog may be closed by now
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return readIn(root, t.path(file), maxModule)
}

// Info returns the description of the plugin from its manifest.
func (t *Type) Info() plugin.Info {
	return plugin.Info{Type: t.Name, Manifest: t.Manifest, Observe: t.Manifest.Digests[plugin.ObservePhase],
		Apply: t.Manifest.Digests[plugin.ApplyPhase]}
}

// Modules returns the type's modules as a folder, with the names that plugin.NewStore expects. Its files can be read with
// fs.ReadFile only.
func (t *Type) Modules() fs.FS { return modules{t} }

type modules struct{ t *Type }

func (m modules) ReadFile(name string) ([]byte, error) {
	return m.t.readModule(strings.TrimPrefix(name, m.t.Name+"."))
}

func (m modules) Open(name string) (fs.File, error) {
	return nil, &fs.PathError{Op: "open", Path: name, Err: errors.ErrUnsupported}
}
