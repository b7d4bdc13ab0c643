package plugin

import (
	"os"
	"path/filepath"
	"strings"
)

// For a few resources, interpreting a module takes a quarter of the CPU time of compiling it, and the traces then make the module
// unnecessary until something changes. But an interpreted module needs over 20 MB. So only the first reading of a store interprets,
// only if many modules are missing from the cache, and only some of them. Later readings compile what they need.
const (
	alwaysCompiled = 4
	maxInterpreted = 3
	fewResources   = 10
)

// firstRun selects the observe modules that a Reading interprets. The Reading's mutex guards it.
type firstRun struct {
	// undecided holds the modules without native code whose number of resources is not known yet.
	undecided   map[*pair]bool
	interpreted map[*pair]*sandbox
	limit       int
}

// planFirstRun returns the types whose modules may be loaded in advance.
func (r *Reading) planFirstRun(types []string) (load []string) {
	if r.store.warmed.Swap(true) || r.acting || len(types) <= alwaysCompiled {
		return types
	}
	missing := map[*pair]bool{}
	for _, typ := range types {
		if p, err := r.store.pair(typ); err == nil && p.observe.needsCompiling() {
			missing[p] = true
		} else {
			load = append(load, typ)
		}
	}
	if len(missing) <= alwaysCompiled {
		return types
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.first = firstRun{missing, map[*pair]*sandbox{}, min(maxInterpreted, len(missing)-alwaysCompiled)}
	return load
}

// needsCompiling reports whether the module is built in, and neither loaded nor in the cache.
func (s *sandbox) needsCompiling() bool {
	if s.child != nil || s.loaded.Load() {
		return false
	}
	if s.cache.dir == "" {
		return true
	}
	digest, _ := s.identity()
	_, err := os.Lstat(filepath.Join(s.cache.dir, compiledDir, strings.TrimPrefix(digest, "sha256:"), sealName))
	return err != nil
}

// moduleFor returns the observe module that runs a number of resources.
func (r *Reading) moduleFor(p *pair, resources int) *sandbox {
	r.mu.Lock()
	defer r.mu.Unlock()
	f, box := &r.first, p.observe
	if f.undecided[p] && resources <= fewResources && len(f.interpreted) < f.limit {
		// It keeps no instances, so it holds only memory that the garbage collector frees.
		f.interpreted[p] = &sandbox{manifest: box.manifest, phase: box.phase, modules: box.modules, cache: box.cache, limits: box.limits, standsFor: box}
	}
	delete(f.undecided, p)
	if resources <= fewResources && f.interpreted[p] != nil {
		return f.interpreted[p]
	}
	return box
}
