package files

import (
	"container/list"
	"errors"
	"io/fs"
	"path"
	"strings"
	"sync"

	"gyrum.ai/internal/system/fsys"
)

// maxCachedDirs is how many directories stay open.
const maxCachedDirs = 128

// DirCache keeps directories open, so that the way to them is checked only once for all paths below them. It
// caches only the open directory, never its content: every question reads the directory again.
//
// Use it only while gyrum changes nothing. Call Forget before a change.
type DirCache struct {
	mu sync.Mutex
	// recent has the *cachedDir values, the most recently used one last. dirs finds its elements.
	recent list.List
	dirs   map[dirKey]*list.Element
}

// dirKey identifies a cached directory.
type dirKey struct {
	dir       string // the path as the caller wrote it
	unchecked bool
}

// cachedDir is one open directory. It is closed when it has left the cache and nobody uses it any more.
type cachedDir struct {
	key     dirKey
	place   location
	cache   *DirCache
	uses    int
	dropped bool
}

// Forget empties the cache, so that the next path is opened from the root.
func (w *DirCache) Forget() {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.recent.Len() > 0 {
		w.remove(w.recent.Front())
	}
}

// remove takes a directory out of the cache. The caller must hold mu.
func (w *DirCache) remove(e *list.Element) {
	k := w.recent.Remove(e).(*cachedDir)
	delete(w.dirs, k.key)
	k.drop()
}

// drop marks the directory as not cached. The caller must hold mu.
func (k *cachedDir) drop() {
	if k.dropped = true; k.uses == 0 {
		_ = k.place.dir.Close()
	}
}

// get returns the location of a path whose directory is cached, or nil.
func (w *DirCache) get(key dirKey, base string) *location {
	w.mu.Lock()
	defer w.mu.Unlock()
	e := w.dirs[key]
	if e == nil {
		return nil
	}
	w.recent.MoveToBack(e)
	return e.Value.(*cachedDir).borrow(base)
}

// borrow returns the location of a name in the directory. The caller must hold mu.
func (k *cachedDir) borrow(base string) *location {
	k.uses++
	at := k.place
	at.base, at.dir = base, &borrowedDir{ReadDir: k.place.dir, of: k}
	return &at
}

// add puts a directory into the cache and returns it for use.
func (w *DirCache) add(key dirKey, at *location) *location {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.dirs == nil {
		w.dirs = map[dirKey]*list.Element{}
	}
	if e := w.dirs[key]; e != nil { // another goroutine has opened it too
		w.remove(e)
	}
	if w.recent.Len() == maxCachedDirs {
		w.remove(w.recent.Front())
	}
	k := &cachedDir{key: key, place: *at, cache: w}
	w.dirs[key] = w.recent.PushBack(k)
	return k.borrow(at.base)
}

// borrowedDir is a cached directory in use. Its one user closes it once.
type borrowedDir struct {
	fsys.ReadDir
	of *cachedDir
}

// Close returns the directory to the cache.
func (l *borrowedDir) Close() error {
	w := l.of.cache
	w.mu.Lock()
	defer w.mu.Unlock()
	if l.of.uses--; l.of.uses == 0 && l.of.dropped {
		return l.ReadDir.Close()
	}
	return nil
}

// find opens the parent directory of a path for reading. It fails if the path leads over the fence.
func (t Tree) find(p string, unchecked bool) (*location, error) {
	at, err := t.open(p, unchecked)
	if err != nil {
		return nil, err
	}
	if err := t.Fence.checkLocation(p, at); err != nil {
		at.close()
		return nil, err
	}
	return at, nil
}

func (t Tree) open(p string, unchecked bool) (*location, error) {
	t.note(p)
	if t.DirCache == nil {
		return t.openFromRoot(p, unchecked)
	}
	return t.openCached(p, unchecked)
}

func (t Tree) openFromRoot(p string, unchecked bool) (*location, error) {
	w := walker{Tree: t, unchecked: unchecked}
	return w.parents(p)
}

// openCached opens the parent directory of a path, and caches it with its ancestors.
func (t Tree) openCached(p string, unchecked bool) (*location, error) {
	cut := strings.LastIndexByte(p, '/')
	key := dirKey{p[:cut], unchecked}
	if at := t.DirCache.get(key, p[cut+1:]); at != nil {
		return at, nil
	}
	at, err := t.openFromAncestor(p, unchecked)
	if err != nil || at.dir == nil {
		return at, err
	}
	return t.DirCache.add(key, at), nil
}

// openFromAncestor opens the parent directory of a path from the directory above it. So a missing directory costs one system call,
// although its absence is never cached.
func (t Tree) openFromAncestor(p string, unchecked bool) (*location, error) {
	dir, base := path.Dir(p), path.Base(p)
	if dir == "/" {
		return t.openFromRoot(p, unchecked)
	}
	above, err := t.openCached(dir, unchecked)
	if err != nil || above.dir == nil {
		return above, err
	}
	defer above.close()
	info, err := above.dir.Lstat(above.base)
	if errors.Is(err, fs.ErrNotExist) {
		return &location{missing: path.Join(above.real, above.base)}, nil
	}
	if err != nil || info.Kind != fsys.KindDirectory {
		return t.openFromRoot(p, unchecked) // a symlink can lead out of the directory
	}
	w := walkerAt(t, above, unchecked)
	if err := w.descend(above.base); err != nil {
		return nil, err
	}
	return w.leave(base), nil
}

// parentOf opens the parent directory of a path for reading. It fails if there is none.
func (t Tree) parentOf(p string, unchecked bool) (*location, error) {
	p, err := cleanPath(p)
	if err != nil {
		return nil, err
	}
	at, err := t.find(p, unchecked)
	if err != nil {
		return nil, err
	}
	return at, at.parentError(p)
}
