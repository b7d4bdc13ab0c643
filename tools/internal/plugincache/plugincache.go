// Package plugincache shares the compiled built-in plugins between tests. Compiling them
// takes several seconds of CPU time.
package plugincache

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
)

// New returns a cache directory for one test, filled as by Fill.
func New(t testing.TB) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "cache")
	if err := Fill(dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Fill makes dir a cache directory with the native code of the modules in plugins/dist. It holds no cached results, so an earlier run
// cannot answer for a plugin. The files may be hard links: replace them, but do not write to them.
func Fill(dir string) error {
	all, err := entries()
	if err != nil {
		return fmt.Errorf("compile the plugins (run make build first): %w", err)
	}
	for _, entry := range all {
		if err := Link(entry, filepath.Join(dir, filepath.Base(filepath.Dir(entry)), filepath.Base(entry))); err != nil {
			return err
		}
	}
	return nil
}

// entries returns the directory of each module in the cache that is kept between runs.
var entries = sync.OnceValues(func() ([]string, error) {
	root, err := repository()
	if err != nil {
		return nil, err
	}
	shared, err := prime(filepath.Join(root, "bin", "gyrum"))
	if err != nil {
		return nil, err
	}
	modules, err := filepath.Glob(filepath.Join(root, "plugins", "dist", "*.wasm"))
	if err != nil {
		return nil, err
	}
	var all []string
	for _, module := range modules {
		raw, err := os.ReadFile(module)
		if err != nil {
			return nil, err
		}
		found, err := filepath.Glob(filepath.Join(shared, "compiled-*", fmt.Sprintf("%x", sha256.Sum256(raw))))
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
})

// prime compiles what the shared cache lacks and returns its path. Concurrent test processes wait for each other.
func prime(program string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	shared := filepath.Join(cache, "gyrum-tests")
	if err := os.MkdirAll(shared, 0o700); err != nil {
		return "", err
	}
	lock, err := os.Open(shared)
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", err
	}
	if out, err := exec.Command(program, "plugin", "prime", "-v", "--cache-dir", shared).CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w\n%s", err, out)
	}
	return shared, nil
}

// Link recreates a tree with hard links, or with copies on another file system.
func Link(from, to string) error {
	return fs.WalkDir(os.DirFS(from), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		source, target := filepath.Join(from, name), filepath.Join(to, name)
		if d.IsDir() {
			return os.MkdirAll(target, 0o700)
		}
		if err := os.Link(source, target); !errors.Is(err, syscall.EXDEV) {
			return err
		}
		raw, err := os.ReadFile(source)
		if err != nil {
			return err
		}
		return os.WriteFile(target, raw, 0o600)
	})
}

func repository() (string, error) {
	dir, err := os.Getwd()
	for ; err == nil && dir != "/"; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.work")); err == nil {
			return dir, nil
		}
	}
	return "", errors.Join(errors.New("the test does not run inside the repository"), err)
}
