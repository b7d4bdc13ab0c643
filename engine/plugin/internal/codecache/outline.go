package codecache

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"

	"github.com/tetratelabs/wazero"
)

// wazero validates a module whenever it loads it, also if the native code comes from the cache. That takes most of the time, and for
// nothing: the native code was made from validated functions, and nobody runs the others. So the cache has the native code under the
// name of the module's outline, which is the same module with empty functions, and the engine loads that.

// OutlineName is the file of an entry that has the outline.
const OutlineName = "outline.wasm"

// errStale is the error for native code that wazero did not use, perhaps because the processor is another one.
var errStale = errors.New("the compiled code is not for this machine")

// loadOutline loads the native code of a module from its folder in the cache.
func loadOutline(ctx context.Context, dir string, outline []byte, before []string, c wazero.RuntimeConfig) (*Native, error) {
	n, err := CompileIn(ctx, dir, outline, c)
	if err == nil && !slices.Equal(before, WrittenIn(dir)) { // the outline itself was compiled
		n.Close(ctx)
		return nil, errStale
	}
	return n, err
}

// WrittenIn lists when each compiled file in a folder was written.
func WrittenIn(dir string) (files []string) {
	for _, path := range compiledIn(dir) {
		if info, err := os.Lstat(path); err == nil {
			files = append(files, fmt.Sprint(path, info.ModTime().UnixNano(), info.Size(), info.Sys().(*syscall.Stat_t).Ino))
		}
	}
	return files
}

// keepForOutline gives the native code of a module in a folder of the cache the name under which wazero looks for the outline's.
func keepForOutline(ctx context.Context, dir string, outline []byte, c wazero.RuntimeConfig) error {
	module := compiledIn(dir)
	if len(module) != 1 {
		return fmt.Errorf("there are %d compiled files and not one", len(module))
	}
	n, err := CompileIn(ctx, dir, outline, c)
	if err != nil {
		return err
	}
	n.Close(ctx)
	for _, name := range compiledIn(dir) {
		if name != module[0] {
			return os.Rename(module[0], name)
		}
	}
	return nil // the module has no functions
}
