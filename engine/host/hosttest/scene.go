package hosttest

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/system/fsys"
)

// Tests use the methods in this file to prepare a host and to check the result. Their changes are durable at once and
// are not counted as effects. They work even if the power is off.

// Add puts an object at a path and replaces what is there. Missing parents are created with mode 0755; root owns
// them.
func (f *FS) Add(p string, info fsys.Info, content string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.syncAll()()
	now := f.clock.tick()
	n := &inode{id: f.next, kind: info.Kind, mode: info.Mode, uid: info.UID, gid: info.GID, mtime: now, ctime: now}
	switch info.Kind {
	case fsys.KindSymlink:
		n.target, n.mode = content, 0o777
	case fsys.KindDirectory:
		n.entries = map[string]uint64{}
	default:
		n.data = []byte(content)
	}
	f.next++
	parent := f.parent(p)
	f.durable[n.id] = n
	f.durable.link(parent, path.Base(p), n.id, now)
}

// write replaces a file as a tool does that makes it durable: it writes a new file, syncs it, renames it and syncs
// the directory. The whole replacement is one step and is not counted. Other pending changes stay pending.
func (f *FS) write(p, content string, mode uint32) {
	f.mu.Lock()
	defer f.mu.Unlock()
	dir := uint64(1)
	for name := range strings.SplitSeq(strings.Trim(path.Dir(p), "/"), "/") {
		dir = f.live[dir].entries[name]
	}
	now, name := f.clock.tick(), path.Base(p)
	n := &inode{id: f.next, kind: fsys.KindFile, mode: mode, data: []byte(content), mtime: now, ctime: now}
	f.next++
	f.durable[n.id], f.live[n.id] = n, n.clone()
	c := &change{call: "rename", inode: dir, name: name, apply: func(k disk) { k.link(dir, name, n.id, now) }}
	c.apply(f.live)
	f.state++
	f.pending = append(f.pending, c)
	f.flush(dir)
}

// syncAll makes all changes durable. The returned function makes later changes of the durable state visible.
func (f *FS) syncAll() (show func()) {
	for _, c := range f.pending {
		c.apply(f.durable)
	}
	f.pending = nil
	return func() {
		f.live = f.durable.clone()
		f.state++
	}
}

// parent returns the id of a path's directory in the durable state. It creates the directory if it is missing, or if
// something else is there. It does not follow links.
func (f *FS) parent(p string) uint64 {
	at := uint64(1)
	for _, name := range strings.Split(strings.Trim(path.Dir(p), "/"), "/") {
		if name == "" {
			continue
		}
		next, ok := f.durable[at].entries[name]
		if !ok || f.durable[next].kind != fsys.KindDirectory {
			n := &inode{id: f.next, kind: fsys.KindDirectory, mode: 0o755, entries: map[string]uint64{}}
			f.next++
			f.durable[n.id] = n
			f.durable.link(at, name, n.id, f.clock.tick())
			next = n.id
		}
		at = next
	}
	return at
}

// AddFile puts a regular file that root owns at a path.
func (f *FS) AddFile(p, content string, mode uint32) {
	f.Add(p, fsys.Info{Kind: fsys.KindFile, Mode: mode}, content)
}

// AddDir puts an empty directory at a path.
func (f *FS) AddDir(p string, mode, uid, gid uint32) {
	f.Add(p, fsys.Info{Kind: fsys.KindDirectory, Mode: mode, UID: uid, GID: gid}, "")
}

// AddLink puts a symlink that belongs to a user at a path.
func (f *FS) AddLink(p, target string, uid uint32) {
	f.Add(p, fsys.Info{Kind: fsys.KindSymlink, UID: uid}, target)
}

// AddHardLink adds a second name to the inode at a path.
func (f *FS) AddHardLink(from, to string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.syncAll()()
	id := f.durable[f.parent(from)].entries[path.Base(from)]
	f.durable.link(f.parent(to), path.Base(to), id, f.clock.tick())
}

// SetAttributes sets the extended attributes of the inode at a path.
func (f *FS) SetAttributes(p string, attrs map[string][]byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.syncAll()()
	f.durable[f.durable[f.parent(p)].entries[path.Base(p)]].attrs = attrs
}

// Content returns the content of the regular file at a path.
func (f *FS) Content(p string) (string, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	at := f.live[1]
	for name := range strings.SplitSeq(strings.Trim(p, "/"), "/") {
		if at = f.live[at.entries[name]]; at == nil {
			return "", false
		}
	}
	return string(at.data), at.kind == fsys.KindFile
}

// Dump describes everything on the file system by path: kind, mode, owner and content, but no times. It leaves out
// everything below the skipped paths.
func (f *FS) Dump(skip ...string) map[string]string {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := map[string]string{}
	f.dump(out, "/", f.live[1], skip)
	return out
}

func (f *FS) dump(out map[string]string, p string, n *inode, skip []string) {
	if slices.Contains(skip, p) {
		return
	}
	out[p] = fmt.Sprintf("%s %04o %d:%d %q%s", n.kind, n.mode, n.uid, n.gid, n.data, n.target)
	for name, id := range n.entries {
		f.dump(out, path.Join(p, name), f.live[id], skip)
	}
}
