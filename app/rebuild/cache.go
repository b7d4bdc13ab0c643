package rebuild

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	store "gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/own"
)

// maxAge is how long a base is used. Later runs build a new one, with the updates since.
const maxAge = 7 * 24 * time.Hour

// cache is a directory with root file systems. Only root can enter it, because they contain setuid programs.
//
// An entry KEY-RANDOM has the directory root and, once that is complete, the file done. Its users hold a shared lock on the entry.
// Whoever looks up, builds or deletes entries holds an exclusive lock on the cache.
type cache struct {
	dir string
	// waiting is called if another process has the lock.
	waiting func()
}

// entry is a root file system that is not deleted before its lock is closed.
type entry struct {
	root  string
	built bool
	lock  *os.File
}

// get returns the entry with a key, and calls build if there is none. Child processes of build must inherit lock.
func (c cache) get(ctx context.Context, key string, build func(root string, lock *os.File) error) (*entry, error) {
	dir, err := own.Gyrum().MakeFolder(c.dir)
	if err != nil {
		return nil, err
	}
	all, err := store.Lock(dir, store.Exclusive|store.NoWait)
	for ; errors.Is(err, store.ErrLocked); all, err = store.Lock(dir, store.Exclusive|store.NoWait) {
		c.waiting()
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-time.After(250 * time.Millisecond):
		}
	}
	if err != nil {
		return nil, err
	}
	defer all.Close()
	names, err := all.Readdirnames(0)
	if err != nil {
		return nil, err
	}
	found := ""
	for _, name := range names {
		at := filepath.Join(dir, name)
		if done, err := os.Stat(at + "/done"); err != nil || time.Since(done.ModTime()).Abs() > maxAge {
			removeUnused(at)
		} else if strings.HasPrefix(name, key+"-") {
			found = at
		}
	}
	e := &entry{built: found == ""}
	if e.built {
		found = filepath.Join(dir, key+"-"+rand.Text()[:8])
		if err := os.Mkdir(found, 0o700); err != nil {
			return nil, err
		}
	}
	if e.lock, err = store.Lock(found, store.Shared|store.NoWait); err != nil {
		return nil, err
	}
	if e.root = found + "/root"; e.built {
		if err = build(e.root, e.lock); err == nil {
			err = os.WriteFile(found+"/done", nil, 0o600)
		}
	}
	if err != nil {
		e.lock.Close()
		removeUnused(found)
		return nil, err
	}
	return e, nil
}

// removeUnused leaves what it cannot delete to the next run.
func removeUnused(dir string) {
	if f, err := store.Lock(dir, store.Exclusive|store.NoWait); err == nil {
		defer f.Close()
		_ = os.Remove(dir + "/done")
		_ = os.RemoveAll(dir)
	}
}
