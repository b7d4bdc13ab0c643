// Package codecache keeps the native code of WebAssembly modules in a directory that only this user
// can write to.
package codecache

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

// Cache stores the native code of modules on disk, in one folder for each module. The zero value stores nothing.
//
// The engine runs the code from the cache as it is, so other users must not be able to write to the folder (see
// prepareDir). To detect damage, each entry has a checksum over all of its bytes. The checksum of wazero covers only
// the code.
type Cache struct {
	Dir string // the verified folder, empty if there is no cache
	Log func(string)
}

// CompiledDir is the folder for compiled modules. Its number changes when the layout of the folder changes. wazero adds
// its own version and architecture to the path.
const CompiledDir = "compiled-2"

// unused is how long the cache keeps the native code of a module after its last use.
const unused = 60 * 24 * time.Hour

// Open verifies the cache folder and creates it if it is missing. An unusable folder is not an
// error: the engine works without the cache, only slower, and logs the reason.
func Open(dir string, log func(string)) *Cache {
	k := &Cache{Log: log}
	if dir == "" {
		return k
	}
	dir, err := prepareDir(dir)
	if err != nil {
		log(fmt.Sprintf("working without the cache directory: %v", err))
		return k
	}
	k.Dir = dir
	return k
}

// Folder returns the path of a folder within the cache and creates the folder if it is missing. It returns an empty
// string if there is no cache or the folder is unusable.
func (k *Cache) Folder(names ...string) string {
	dir := k.Dir
	for _, name := range names {
		if dir == "" {
			return ""
		}
		dir = filepath.Join(dir, name)
		if err := ownDir(dir); err != nil {
			k.Log(fmt.Sprintf("working without %s: %v", dir, err))
			return ""
		}
	}
	return dir
}

// Native is a compiled module together with the runtime that holds its code.
type Native struct {
	Runtime wazero.Runtime
	Module  wazero.CompiledModule
	// disk is the cache on disk that holds the code. It is nil if the code is only in memory.
	disk wazero.CompilationCache
}

func (n *Native) Close(ctx context.Context) {
	_ = n.Runtime.Close(ctx)
	if n.disk != nil {
		_ = n.disk.Close(ctx)
	}
}

// Has reports whether the cache seems to have an entry. It verifies nothing.
func (k *Cache) Has(entry string) bool {
	_, err := os.Lstat(filepath.Join(k.Dir, CompiledDir, entry, SealName))
	return err == nil
}

// Entry is an undamaged entry of the cache.
type Entry struct {
	dir     string
	Outline []byte
	// written is the result of writtenIn from before the entry was verified. Another process may replace a file afterwards.
	written []string
}

// Find returns an entry of the cache, or nil if it is missing or damaged.
func (k *Cache) Find(entry string) *Entry {
	if !RunsNativeCode() {
		return nil
	}
	dir := k.Folder(CompiledDir, entry)
	if dir == "" {
		return nil
	}
	written := WrittenIn(dir)
	if !intact(dir) {
		return nil
	}
	outline, err := os.ReadFile(filepath.Join(dir, OutlineName))
	if err != nil {
		return nil
	}
	return &Entry{dir, outline, written}
}

// Load returns the native code of an entry, or nil if the module has to be compiled again.
func (k *Cache) Load(entry *Entry, c wazero.RuntimeConfig) *Native {
	n, err := loadOutline(context.Background(), entry.dir, entry.Outline, entry.written, c)
	if err != nil {
		k.Log(fmt.Sprintf("recompiling: the entry in %s is unusable: %v", entry.dir, err))
		return nil
	}
	own.TouchCached(entry.dir)
	return n
}

// Compile returns the native code of a module, and keeps it in the cache if possible. entry is the name of the module's folder in
// the cache. Modules with different bytes must have different entries.
func (k *Cache) Compile(ctx context.Context, raw, outline []byte, entry string, c wazero.RuntimeConfig) (*Native, error) {
	if k.Dir != "" && !RunsNativeCode() {
		return CompileIn(ctx, "", raw, c)
	}
	dir := k.Folder(CompiledDir, entry)
	workers := beginCompiling()
	defer endCompiling()
	ctx = experimental.WithCompilationWorkers(ctx, workers)
	if dir != "" {
		n, err := k.compileAnew(ctx, dir, raw, outline, c)
		if err != nil {
			k.Log(fmt.Sprintf("cannot keep compiled code in %s: %v", dir, err))
		}
		if n != nil {
			return n, nil
		}
		// The cause may be a full disk, so compile again without the cache. An invalid module fails again.
	}
	return CompileIn(ctx, "", raw, c)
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
func (k *Cache) compileAnew(ctx context.Context, dir string, raw, outline []byte, c wazero.RuntimeConfig) (*Native, error) {
	part, err := os.MkdirTemp(filepath.Dir(dir), "part-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(part)
	n, err := CompileIn(ctx, part, raw, c)
	if err == nil {
		err = keepForOutline(ctx, part, outline, c)
	}
	if err == nil {
		err = own.WriteFile(filepath.Join(part, OutlineName), outline)
	}
	if err == nil {
		err = Seal(part)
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

// CompileIn compiles a module and stores its native code in dir. If dir is empty, the code stays in memory.
func CompileIn(ctx context.Context, dir string, raw []byte, c wazero.RuntimeConfig) (*Native, error) {
	n := &Native{}
	var err error
	if dir != "" {
		if n.disk, err = wazero.NewCompilationCacheWithDir(dir); err != nil {
			return nil, err
		}
		c = c.WithCompilationCache(n.disk)
	}
	n.Runtime = wazero.NewRuntimeWithConfig(ctx, c)
	if n.Module, err = n.Runtime.CompileModule(ctx, raw); err != nil {
		n.Close(ctx)
		return nil, err
	}
	return n, nil
}
