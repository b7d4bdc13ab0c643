package plugin

import (
	"context"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plugin/internal/codecache"
	"gyrum.ai/internal/util/canonical"
)

// sandbox is one module of a plugin with its own runtime. The runtime offers only the functions of the interface and
// the capabilities that the manifest grants. The module is loaded once, at its first use. See run for its instances.
type sandbox struct {
	manifest *Manifest
	phase    Phase
	modules  fs.FS
	cache    *codecache.Cache
	limits   Limits
	// child runs the module in a separate process. It is nil if the module is part of the program, which runs it in
	// this process.
	child *child
	// standsFor is set in a temporary copy of a module that is interpreted; see firstRun. Loading it sets interpreted in the original.
	standsFor   *sandbox
	interpreted atomic.Bool

	hash   sync.Once
	digest string
	hashed error

	load   sync.Once
	native *codecache.Native
	// brakes is set if the module looks by itself whether it must stop.
	brakes bool
	failed error
	// loaded is set after the module was loaded. It may be read while the module loads.
	loaded atomic.Bool

	// idle holds the started instances that wait for their next call, and unused those that wait
	// for their first. running counts the calls.
	idle    chan *instance
	unused  chan *instance
	running atomic.Int32
	spare   chan []byte // see memory
	// batches is the largest number of batches of one observation.
	batches atomic.Int64
}

func (s *sandbox) file() string { return s.manifest.Type + "." + string(s.phase) + ".wasm" }

// identity returns the digest of the module. It comes from the manifest, and loading the module verifies it. If the
// manifest has no digest, identity computes it from the module file.
func (s *sandbox) identity() (string, error) {
	s.hash.Do(func() {
		if s.digest = s.manifest.Digests[s.phase]; s.digest != "" {
			return
		}
		var raw []byte
		if raw, s.hashed = fs.ReadFile(s.modules, s.file()); s.hashed == nil {
			s.digest = canonical.Digest(raw)
		}
	})
	return s.digest, s.hashed
}

// broken returns an error that describes a failure of this module.
func (s *sandbox) broken(cause string, log []byte) *Broken {
	digest, _ := s.identity()
	return &Broken{Type: s.manifest.Type, Phase: s.phase, Digest: digest, Cause: cause, Log: strings.ToValidUTF8(string(log), "?")}
}

// ready loads the module at the first call. Every call returns the same result.
func (s *sandbox) ready() error {
	s.load.Do(func() {
		if err := s.open(); err != nil {
			s.failed = s.broken(CauseUnloadable+": "+err.Error(), nil)
		}
	})
	return s.failed
}

func (s *sandbox) open() error {
	if n := s.loadCached(); n != nil {
		err := s.adopt(n)
		s.loaded.Store(err == nil)
		return err
	}
	raw, err := fs.ReadFile(s.modules, s.file())
	if err != nil {
		return err
	}
	digest := canonical.Digest(raw)
	shape, err := s.judge(raw, digest)
	if err != nil {
		return err
	}
	s.brakes = shape.hasBrakes()
	if s.child != nil {
		err = s.child.load(raw)
	} else {
		err = s.compile(raw, strings.TrimPrefix(digest, "sha256:"))
	}
	s.loaded.Store(err == nil)
	return err
}

// loadCached returns the native code of a built-in module from the cache, or nil. The cache has it under the module's digest, so the
// module itself need not be unpacked.
func (s *sandbox) loadCached() *codecache.Native {
	if s.child != nil || s.standsFor != nil {
		return nil
	}
	digest, err := s.identity()
	if err != nil {
		return nil
	}
	entry := s.cache.Find(strings.TrimPrefix(digest, "sha256:"))
	if entry == nil {
		return nil
	}
	shape, err := s.judge(entry.Outline, digest)
	if err != nil {
		return nil // the module itself gives the reason
	}
	s.brakes = shape.hasBrakes()
	return s.cache.Load(entry, s.config())
}

// compile prepares the module to run in this process. entry is its name in the cache.
func (s *sandbox) compile(raw []byte, entry string) error {
	// All callers share the loaded module, so loading does not stop when the context of the first caller ends.
	ctx := context.Background()
	var n *codecache.Native
	var err error
	if s.standsFor != nil {
		n, err = codecache.CompileIn(ctx, "", raw, s.config())
		s.standsFor.interpreted.Store(err == nil)
	} else {
		n, err = s.compileCached(ctx, raw, entry)
	}
	if err != nil {
		return err
	}
	return s.adopt(n)
}

// adopt makes compiled code that of this module.
func (s *sandbox) adopt(n *codecache.Native) error {
	ctx := context.Background()
	if err := s.populate(ctx, n.Runtime); err != nil {
		n.Close(ctx)
		return err
	}
	s.native = n
	return nil
}

// config returns the runtime configuration, which enforces the limits.
func (s *sandbox) config() wazero.RuntimeConfig {
	c := wazero.NewRuntimeConfig()
	if s.standsFor != nil {
		c = wazero.NewRuntimeConfigInterpreter()
	}
	return c.
		WithCloseOnContextDone(!s.brakes). // otherwise the only way to stop a loop within the process
		WithMemoryLimitPages(s.maxPages()).
		WithDebugInfoEnabled(false)
}

// judge validates the bytes of a module against the manifest before the module is compiled. If it can read the imports
// and exports, it returns them even when it returns an error.
func (s *sandbox) judge(raw []byte, digest string) (*outside, error) {
	shape, err := parseOutside(raw)
	if err != nil {
		return nil, err
	}
	want, err := s.identity()
	if err != nil {
		return shape, err
	}
	if digest != want {
		return shape, fmt.Errorf("its digest is %s and not %s as the manifest says; rebuild the modules", digest, want)
	}
	return shape, checkOutside(shape, s.manifest, s.phase)
}

// close frees the instances and the native code, and ends the separate process if there is one.
func (s *sandbox) close(ctx context.Context) {
	if s.child != nil {
		s.child.close()
	}
	s.dropIdle(ctx)
	s.dropSpares()
	if s.loaded.Load() && s.native != nil && s.running.Load() == 0 { // a call that host.Attend left behind still needs the native code
		s.native.Close(ctx)
	}
}

// populate defines the functions that the module may import, and no others.
func (s *sandbox) populate(ctx context.Context, r wazero.Runtime) error {
	define := func(b wazero.HostModuleBuilder, name, signature string, f func(ctx context.Context, c *call, m api.Module, stack []uint64)) {
		params, results := parseSignature(signature)
		b.NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(func(ctx context.Context, m api.Module, stack []uint64) {
			c := ctx.Value(callKey{}).(*call)
			if err := ctx.Err(); err != nil {
				c.trap(err) // the runtime does not check the context in a guest that only calls functions
			}
			f(ctx, c, m, stack)
		}), params, results).Export(name)
	}
	calls := r.NewHostModuleBuilder(moduleCall)
	define(calls, "input", callSignatures["input"], func(_ context.Context, c *call, m api.Module, a []uint64) { c.input(m, uint32(a[0])) })
	define(calls, "output", callSignatures["output"], func(_ context.Context, c *call, m api.Module, a []uint64) { c.output(m, uint32(a[0]), uint32(a[1])) })
	define(calls, "take", callSignatures["take"], func(_ context.Context, c *call, m api.Module, a []uint64) { c.take(m, uint32(a[0])) })

	stub := r.NewHostModuleBuilder(moduleWASI)
	for name, signature := range wasiSignatures {
		define(stub, name, signature, func(_ context.Context, c *call, m api.Module, a []uint64) {
			errno, err := c.wasi.call(name, m.Memory(), a)
			if err != nil {
				c.trap(err)
			}
			if len(a) > 0 {
				a[0] = uint64(errno)
			}
		})
	}
	builders := []wazero.HostModuleBuilder{calls, stub}
	for _, side := range []host.Side{host.Read, host.Write} {
		if side == host.Write && s.phase == ObservePhase {
			continue // an observe module must not be able to write
		}
		b := r.NewHostModuleBuilder("gyrum:" + string(side))
		for name := range s.manifest.grants(s.phase) {
			if host.Find(name).Side != side {
				continue
			}
			define(b, name, capabilitySignature, func(_ context.Context, c *call, m api.Module, a []uint64) {
				a[0] = uint64(c.ask(m, name, uint32(a[0]), uint32(a[1])))
			})
		}
		builders = append(builders, b)
	}
	for _, b := range builders {
		if _, err := b.Instantiate(ctx); err != nil {
			return err
		}
	}
	return nil
}

// parseSignature converts a signature such as "(i32, i64) -> i32" to the types of wazero.
func parseSignature(s string) (params, results []api.ValueType) {
	in, out, _ := strings.Cut(s, "->")
	return typesIn(in), typesIn(out)
}

func typesIn(list string) (out []api.ValueType) {
	for _, name := range strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune("(), ", r) }) {
		out = append(out, map[string]api.ValueType{"i32": api.ValueTypeI32, "i64": api.ValueTypeI64}[name])
	}
	return out
}
