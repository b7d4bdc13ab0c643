package plugin

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/plugin/internal/codecache"
	"gyrum.ai/internal/system/own"
)

// traceStore stores traces on disk, with one file for each request and one folder for each type. Like the rest of the
// cache, the files may be deleted at any time. They need the same protection: a user who could write to them could make
// a drifted resource appear in sync.
type traceStore struct {
	cache   *codecache.Cache
	writing background
	mu      sync.Mutex // one writer at a time
}

// background is like sync.WaitGroup, but one reading may wait while another one starts more work.
type background struct{ running sync.RWMutex }

// Go calls work in a new goroutine.
func (b *background) Go(work func()) {
	b.running.RLock()
	go func() {
		defer b.running.RUnlock()
		work()
	}()
}

// Wait returns once the work that has begun is done.
func (b *background) Wait() {
	b.running.Lock()
	defer b.running.Unlock()
}

// tracesDir is the folder for traces. Its number changes when the layout changes.
const tracesDir = "traces-1"

// Limits of the directory of one type. They grow with the number of batches, so that a check never evicts its own traces.
const (
	maxTraceFiles      = 128
	maxTraceFolder     = 64 << 20
	traceFilesPerBatch = 6
	traceBytesPerBatch = 2 << 20
)

// module returns the prefix of the file names of a module's traces.
func (s *traceStore) module(box *sandbox) string {
	digest, _ := box.identity()
	digest = strings.TrimPrefix(digest, "sha256:")
	return digest[:min(16, len(digest))]
}

func (s *traceStore) file(box *sandbox, key traceKey) string {
	dir := s.cache.Folder(tracesDir, box.manifest.Type)
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, s.module(box)+"-"+hex.EncodeToString(key[:16]))
}

// any reports whether there are traces of a module. If there are, the module is probably not needed.
func (s *traceStore) any(box *sandbox) bool {
	dir := s.cache.Folder(tracesDir, box.manifest.Type)
	if dir == "" {
		return false
	}
	list, _ := os.ReadDir(dir)
	prefix := s.module(box) + "-"
	return slices.ContainsFunc(list, func(e os.DirEntry) bool { return strings.HasPrefix(e.Name(), prefix) })
}

// isEmpty reports whether no type has been observed with this cache.
func (s *traceStore) isEmpty() bool {
	list, _ := os.ReadDir(filepath.Join(s.cache.Dir, tracesDir)) // it may be missing
	return len(list) == 0
}

// load returns the traces of a request. It returns nil if there are none or if the file is damaged.
func (s *traceStore) load(box *sandbox, key traceKey) []*trace {
	path := s.file(box, key)
	if path == "" {
		return nil
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil
	}
	traces, err := decodeTraces(key, raw)
	if err != nil {
		_ = os.Remove(path)
		return nil
	}
	own.TouchCached(path)
	return traces
}

// keep stores a new trace of a request in front of the known ones. It writes the file in the background.
func (s *traceStore) keep(box *sandbox, key traceKey, fresh *trace, known []*trace) {
	s.writing.Go(func() {
		path := s.file(box, key)
		known = slices.DeleteFunc(slices.Clone(known), fresh.equals)
		content := encodeTraces(key, append([]*trace{fresh}, known...))
		if path == "" || content == nil {
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if err := own.WriteFile(path, content); err != nil {
			s.cache.Log(fmt.Sprintf("cannot keep a trace: %v", err))
			return
		}
		// A check of a few resources must not evict the traces of the whole host, so one new file displaces at most two.
		dir, batches := filepath.Dir(path), box.batches.Load()
		list, _ := os.ReadDir(dir)
		shrink(dir, max(maxTraceFiles+traceFilesPerBatch*int(batches), len(list)-2), maxTraceFolder+traceBytesPerBatch*batches)
	})
}

// shrink removes files from a folder until it is within the limits. It removes the files first that were not used for
// the longest time.
func shrink(dir string, files int, size int64) {
	list, _ := os.ReadDir(dir)
	var infos []os.FileInfo
	for _, e := range list {
		if info, err := e.Info(); err == nil {
			infos = append(infos, info)
		}
	}
	slices.SortFunc(infos, func(a, b os.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for i, info := range infos {
		if size -= info.Size(); i >= files || size < 0 {
			_ = os.Remove(filepath.Join(dir, info.Name()))
		}
	}
}

func (t *trace) equals(other *trace) bool {
	sameCall := func(a, b tracedCall) bool {
		return a.reply == b.reply && a.capability == b.capability && bytes.Equal(a.request, b.request)
	}
	sameResult := func(a, b json.RawMessage) bool { return bytes.Equal(a, b) }
	return slices.EqualFunc(t.calls, other.calls, sameCall) && slices.EqualFunc(t.results, other.results, sameResult)
}
