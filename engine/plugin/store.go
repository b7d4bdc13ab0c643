package plugin

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"gyrum.ai/engine/plugin/internal/codecache"
	"gyrum.ai/internal/util/canonical"
)

// CacheConfig sets where compiled modules and traces are stored.
type CacheConfig struct {
	// Dir is the cache folder. The store verifies the folder and its parents before it uses any file in it. An empty
	// Dir disables the cache.
	Dir string
}

// Store holds the plugins of a process. It loads each module at its first use.
type Store struct {
	types  map[string]*pair
	cache  *codecache.Cache
	traces *traceStore // nil without a cache
	limits Limits
	// own is set if the modules given to NewStore are part of the program.
	own bool
	// loading counts the background work of Warm.
	loading sync.WaitGroup
	// warmed is set by the first call of Warm.
	warmed atomic.Bool
	// ctx is canceled by stop when the store is closed.
	ctx  context.Context
	stop context.CancelFunc
}

// pair holds the two modules of a plugin.
type pair struct {
	manifest       *Manifest
	observe, apply *sandbox
	lineage        func() *Lineage
	// read fills in the manifest once. It is nil if the manifest was complete from the start.
	read func() error
}

// StoreOption configures a Store.
type StoreOption func(*Store)

func (p *pair) module(phase Phase) *sandbox {
	if phase == ApplyPhase {
		return p.apply
	}
	return p.observe
}

// ProgramsOwn declares that the modules given to NewStore were built with the program and are as trusted as the program
// itself. The store runs them in this process. It runs all other modules in separate processes; see ServeModule.
func ProgramsOwn() StoreOption { return func(s *Store) { s.own = true } }

// WithLimits replaces the default limits.
func WithLimits(limits Limits) StoreOption { return func(s *Store) { s.limits = limits } }

// NewStore returns a store with the plugins in modules. Each plugin has the files <type>.json, <type>.observe.wasm and
// <type>.apply.wasm. NewStore reads only the manifests, which are the JSON files; with ProgramsOwn, each is read when its
// type is first used. The store calls log with one line for each problem that makes it slower but is not an error.
func NewStore(modules fs.FS, c CacheConfig, log func(string), options ...StoreOption) (*Store, error) {
	s := &Store{types: map[string]*pair{}, limits: DefaultLimits()}
	for _, o := range options {
		o(s)
	}
	s.ctx, s.stop = context.WithCancel(context.Background())
	if s.cache = codecache.Open(c.Dir, log); s.cache.Dir != "" {
		s.traces = &traceStore{cache: s.cache}
	}
	names, err := fs.Glob(modules, "*.json")
	if err != nil {
		return nil, err
	}
	var lineage func() *Lineage
	if s.own {
		lineage = sync.OnceValue(func() *Lineage {
			read, err := readLineage(modules)
			if err != nil {
				log(fmt.Sprintf("cannot recognize other builds of the built-in types: %v", err))
				return &Lineage{}
			}
			return read
		})
	}
	for _, name := range names {
		typ := strings.TrimSuffix(name, ".json")
		p := s.plugin(&Manifest{Type: typ}, modules, s.own)
		p.lineage, p.read = lineage, sync.OnceValue(func() error { return readManifest(modules, name, p.manifest) })
		if s.types[typ] = p; !s.own {
			if err := p.read(); err != nil {
				return nil, err
			}
		}
	}
	return s, nil
}

// readManifest reads the file of a manifest that has only its type so far.
func readManifest(modules fs.FS, name string, into *Manifest) error {
	raw, err := fs.ReadFile(modules, name)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	m, err := ParseManifest(raw)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if m.Type != into.Type {
		return fmt.Errorf("%s: it is the manifest of the type %s and must be called %s.json", name, m.Type, m.Type)
	}
	*into = *m
	return nil
}

// plugin returns the plugin of a type. If own is set, its modules run in this process.
func (s *Store) plugin(m *Manifest, modules fs.FS, own bool) *pair {
	box := func(phase Phase) *sandbox {
		b := &sandbox{manifest: m, phase: phase, modules: modules, cache: s.cache, limits: s.limits,
			idle: make(chan *instance, 8), unused: make(chan *instance, maxSpares), spare: make(chan []byte, maxSpares)}
		if !own {
			b.child = newChild(s.ctx, b)
		}
		return b
	}
	return &pair{manifest: m, observe: box(ObservePhase), apply: box(ApplyPhase)}
}

// Add adds the plugin of a new type to the store. The files in modules have the same names as for NewStore. The modules
// run in separate processes. Add must be called before the first observation.
func (s *Store) Add(m *Manifest, modules fs.FS) error {
	if s.types[m.Type] != nil {
		return fmt.Errorf("type %s: the program has a plugin of this type, and no other takes its place", m.Type)
	}
	s.types[m.Type] = s.plugin(m, modules, false)
	return nil
}

// Close waits until all traces are written to disk and frees the loaded modules. No call may be running.
func (s *Store) Close() {
	s.stop()
	s.loading.Wait()
	if s.traces != nil {
		s.traces.writing.Wait()
	}
	for _, p := range s.types {
		p.observe.close(context.Background())
		p.apply.close(context.Background())
	}
}

// Info describes a plugin.
type Info struct {
	Type     string    `json:"type"`
	Manifest *Manifest `json:"manifest"`
	// Observe and Apply are the digests of the modules, with the prefix "sha256:". A digest is empty if the module
	// cannot be read.
	Observe string `json:"observe"`
	Apply   string `json:"apply"`
	// Lineage is nil unless the type is built into the program.
	Lineage func() *Lineage `json:"-"`
}

// Types returns a description of every plugin, sorted by type. It loads no module. It reads a module file only if the
// manifest has no digest.
func (s *Store) Types() []Info {
	out := make([]Info, 0, len(s.types))
	for _, name := range slices.Sorted(maps.Keys(s.types)) {
		if info, _ := s.Info(name); info.Manifest != nil { // otherwise, using the type fails with the reason
			out = append(out, info)
		}
	}
	return out
}

// Info returns the description of one plugin. If a module cannot be read, it returns an error and the rest of the
// description.
func (s *Store) Info(typ string) (Info, error) {
	p, err := s.pair(typ)
	if err != nil {
		return Info{}, err
	}
	observe, err := p.observe.identity()
	apply, applyErr := p.apply.identity()
	return Info{Type: typ, Manifest: p.manifest, Observe: observe, Apply: apply, Lineage: p.lineage}, errors.Join(err, applyErr)
}

// Observes reports whether the observe module of a type is granted one of the capabilities.
func (s *Store) Observes(typ string, capabilities ...string) bool {
	p, err := s.pair(typ)
	return err == nil && slices.ContainsFunc(capabilities, func(name string) bool { _, granted := p.manifest.Observe[name]; return granted })
}

func (s *Store) pair(typ string) (*pair, error) {
	p, ok := s.types[typ]
	switch {
	case ok && p.read == nil:
		return p, nil
	case ok:
		return p, p.read()
	case len(s.types) == 0:
		return nil, fmt.Errorf("type %s: %w: this gyrum was built without its plugins; run go generate and rebuild it", typ, ErrNoPlugin)
	}
	return nil, fmt.Errorf("type %s: %w; there are %s", typ, ErrNoPlugin, strings.Join(slices.Sorted(maps.Keys(s.types)), ", "))
}

// Inspection describes one module by its imports and exports, which are read from the module file. The imports show
// which capabilities the module can use.
type Inspection struct {
	Type    string   `json:"type"`
	Phase   Phase    `json:"phase"`
	Digest  string   `json:"digest"`
	Size    int      `json:"size"`
	Imports []Import `json:"imports"`
	Exports []Export `json:"exports"`
	// Unused lists the capabilities that the manifest grants but the module does not import.
	Unused []string `json:"unused,omitempty"`
	// Refusal is the reason why the engine would refuse to load the module. It is empty if the module is valid.
	Refusal string `json:"refusal,omitempty"`
}

// Inspect reads the import and export sections of a module without compiling it.
func (s *Store) Inspect(typ string, phase Phase) (*Inspection, error) {
	p, err := s.pair(typ)
	if err != nil {
		return nil, err
	}
	box := p.module(phase)
	raw, err := fs.ReadFile(box.modules, box.file())
	if err != nil {
		return nil, fmt.Errorf("type %s: %w", typ, err)
	}
	in := &Inspection{Type: typ, Phase: phase, Digest: canonical.Digest(raw), Size: len(raw)}
	shape, err := box.judge(raw, in.Digest)
	if err != nil {
		in.Refusal = err.Error()
	}
	if shape == nil {
		return in, nil
	}
	in.Imports, in.Exports = shape.imports, shape.exports
	for _, name := range slices.Sorted(maps.Keys(p.manifest.grants(phase))) {
		if !slices.ContainsFunc(in.Imports, func(i Import) bool { return i.Name == name && strings.HasPrefix(i.Module, "gyrum:") }) {
			in.Unused = append(in.Unused, name)
		}
	}
	return in, nil
}

// Loaded returns the modules that have been loaded so far, such as "file.observe", sorted.
func (s *Store) Loaded() []string {
	var out []string
	for _, p := range s.types {
		for _, box := range []*sandbox{p.observe, p.apply} {
			if box.loaded.Load() || box.interpreted.Load() {
				out = append(out, box.manifest.Type+"."+string(box.phase))
			}
		}
	}
	slices.Sort(out)
	return out
}

// Prime loads the modules of some types, so that the cache has their native code. It returns the
// errors by file name. The error for an unknown type has the type's name as its key.
func (s *Store) Prime(types ...string) map[string]error {
	failed := map[string]error{}
	for _, typ := range types {
		p, err := s.pair(typ)
		if err != nil {
			failed[typ] = err
			continue
		}
		for _, box := range []*sandbox{p.observe, p.apply} {
			if err := box.ready(); err != nil {
				failed[box.file()] = err
			}
		}
	}
	return failed
}

// Cache returns the cache folder for compiled modules and traces. It is empty if the store has no cache.
func (s *Store) Cache() string { return s.cache.Dir }
