package plugin

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/experimental"

	"gyrum.ai/internal/system/own"
)

// CacheConfig sets where compiled modules and traces are stored.
type CacheConfig struct {
	// Dir is the cache folder. The store verifies the folder and its parents before it uses any file in it. An empty
	// Dir disables the cache.
	Dir string
}

// cache stores the native code of modules on disk, in one folder for each module. The zero value stores nothing.
//
// The engine runs the code from the cache as it is, so other users must not be able to write to the folder (see
// prepareDir). To detect damage, each entry has a checksum over all of its bytes. The checksum of wazero covers only
// the code.
type cache struct {
	dir string // the verified folder, empty if there is no cache
	log func(string)
}

// compiledDir is the folder for compiled modules. Its number changes when the layout of the folder changes. wazero adds
// its own version and architecture to the path.
const compiledDir = "compiled-2"

// unused is how long the cache keeps the native code of a module after its last use.
const unused = 60 * 24 * time.Hour

// openCache verifies the cache folder and creates it if it is missing. An unusable folder is not an error: the engine
// works without the cache, only slower, and logs the reason.
func openCache(c CacheConfig, log func(string)) *cache {
	k := &cache{log: log}
	if c.Dir == "" {
		return k
	}
	dir, err := prepareDir(c.Dir)
	if err != nil {
		log(fmt.Sprintf("working without the cache directory: %v", err))
		return k
	}
	k.dir = dir
	return k
}

// folder returns the path of a folder within the cache and creates the folder if it is missing. It returns an empty
// string if there is no cache or the folder is unusable.
func (k *cache) folder(names ...string) string {
	dir := k.dir
	for _, name := range names {
		if dir == "" {
			return ""
		}
		dir = filepath.Join(dir, name)
		if err := ownDir(dir); err != nil {
			k.log(fmt.Sprintf("working without %s: %v", dir, err))
			return ""
		}
	}
	return dir
}

// native is a compiled module together with the runtime that holds its code.
type native struct {
	runtime wazero.Runtime
	module  wazero.CompiledModule
	// disk is the cache on disk that holds the code. It is nil if the code is only in memory.
	disk wazero.CompilationCache
}

func (n *native) close(ctx context.Context) {
	_ = n.runtime.Close(ctx)
	if n.disk != nil {
		_ = n.disk.Close(ctx)
	}
}

// cached is an undamaged entry of the cache.
type cached struct {
	dir     string
	outline []byte
	// written is the result of writtenIn from before the entry was verified. Another process may replace a file afterwards.
	written []string
}

// find returns an entry of the cache, or nil if it is missing or damaged.
func (k *cache) find(entry string) *cached {
	if !runsNativeCode() {
		return nil
	}
	dir := k.folder(compiledDir, entry)
	if dir == "" {
		return nil
	}
	written := writtenIn(dir)
	if !intact(dir) {
		return nil
	}
	outline, err := os.ReadFile(filepath.Join(dir, outlineName))
	if err != nil {
		return nil
	}
	return &cached{dir, outline, written}
}

// load returns the native code of an entry, or nil if the module has to be compiled again.
func (k *cache) load(entry *cached, c wazero.RuntimeConfig) *native {
	n, err := loadOutline(context.Background(), entry.dir, entry.outline, entry.written, c)
	if err != nil {
		k.log(fmt.Sprintf("recompiling: the entry in %s is unusable: %v", entry.dir, err))
		return nil
	}
	own.TouchCached(entry.dir)
	return n
}

// compile returns the native code of a module, and keeps it in the cache if possible. entry is the name of the module's folder in
// the cache. Modules with different bytes must have different entries.
func (k *cache) compile(ctx context.Context, raw []byte, entry string, c wazero.RuntimeConfig) (*native, error) {
	if k.dir != "" && !runsNativeCode() {
		return compileIn(ctx, "", raw, c)
	}
	outline, err := outlineOf(raw)
	if err != nil {
		return nil, err
	}
	dir := k.folder(compiledDir, entry)
	workers := beginCompiling()
	defer endCompiling()
	ctx = experimental.WithCompilationWorkers(ctx, workers)
	if dir != "" {
		n, err := k.compileAnew(ctx, dir, raw, outline, c)
		if err != nil {
			k.log(fmt.Sprintf("cannot keep compiled code in %s: %v", dir, err))
		}
		if n != nil {
			return n, nil
		}
		// The cause may be a full disk, so compile again without the cache. An invalid module fails again.
	}
	return compileIn(ctx, "", raw, c)
}

// Several modules compile at once, because a part of each compilation uses one CPU or waits for the disk. Each worker needs
// memory, so their number is limited whatever the number of CPUs.
const (
	maxCompiling = 2
	maxWorkers   = 2
)

var (
	compiling = make(chan struct{}, maxCompiling)
	// uncompiled counts the modules that compile or wait for their turn.
	uncompiled atomic.Int32
)

// beginCompiling waits until another module may compile, and returns how many workers it gets.
func beginCompiling() int {
	uncompiled.Add(1)
	compiling <- struct{}{}
	return min(maxWorkers, max(1, runtime.GOMAXPROCS(0)/len(compiling)))
}

// endCompiling returns the compiler's memory to the system after the last module.
func endCompiling() {
	<-compiling
	if uncompiled.Add(-1) == 0 {
		debug.FreeOSMemory()
	}
}

// compileAnew compiles a module and replaces its folder in the cache. It works in a folder of its own, since other processes may do the
// same. The module can also be usable if there is an error.
func (k *cache) compileAnew(ctx context.Context, dir string, raw, outline []byte, c wazero.RuntimeConfig) (*native, error) {
	part, err := os.MkdirTemp(filepath.Dir(dir), "part-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(part)
	n, err := compileIn(ctx, part, raw, c)
	if err == nil {
		err = keepForOutline(ctx, part, outline, c)
	}
	if err == nil {
		err = own.WriteFile(filepath.Join(part, outlineName), outline)
	}
	if err == nil {
		err = seal(part)
	}
	if err == nil {
		own.PruneCache(filepath.Dir(dir), unused)
		_ = os.RemoveAll(dir)
		if err = os.Rename(part, dir); errors.Is(err, fs.ErrExist) {
			err = nil // another process was faster
		}
	}
	return n, err
}

// compileIn compiles a module and stores its native code in dir. If dir is empty, the code stays in memory.
func compileIn(ctx context.Context, dir string, raw []byte, c wazero.RuntimeConfig) (*native, error) {
	n := &native{}
	var err error
	if dir != "" {
		if n.disk, err = wazero.NewCompilationCacheWithDir(dir); err != nil {
			return nil, err
		}
		c = c.WithCompilationCache(n.disk)
	}
	n.runtime = wazero.NewRuntimeWithConfig(ctx, c)
	if n.module, err = n.runtime.CompileModule(ctx, raw); err != nil {
		n.close(ctx)
		return nil, err
	}
	return n, nil
}
