package host

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

var undeclaredCapabilities = []Capability{
	{
		Name: "undeclared_entries", Side: Read, Keys: []string{"path"}, Handler: ask((*Reader).undeclaredEntries),
		Doc: "lists what is in a directory although no resource of the host declares it",
	},
	{
		Name: "directory_clean", Side: Write, Param: "remove", Keys: []string{"path"}, Handler: joint((*Writer).directoryClean),
		Requires: Requirement{Field: "only_declared", Value: "true", Explicit: true},
		Doc: "removes what undeclared_entries lists: files and links, and directories only if the resource declares force. It removes " +
			"nothing if the list is not the one that was seen",
	},
}

// undeclaredReply lists what is in a directory although no resource declares it.
type undeclaredReply struct {
	// Names are sorted, and readable text even if a name is not. That of a folder ends in a slash. Of a private directory there is a dot in
	// place of each name. The same holds for the end of a very long list.
	Names []string `json:"names"`
	// More reports whether there are others. Then nothing can be removed.
	More bool `json:"more,omitempty"`
	// Digest is a keyed digest of the names in a private directory, a plain one for a very long
	// list, and "" for others.
	Digest string `json:"digest,omitempty"`
}

func (r *Reader) undeclaredEntries(_ context.Context, q pathRequest) (undeclaredReply, error) {
	names, more, err := r.undeclared(q.Path)
	if err != nil {
		return undeclaredReply{}, err
	}
	s, err := r.tree.Stat(q.Path)
	if err != nil || !s.Private {
		return publicEntries(names, more), err
	}
	reply := undeclaredReply{Names: []string{}, More: more, Digest: r.keyed([]byte(strings.Join(names, "\x00")))}
	for _, name := range names {
		reply.Names = append(reply.Names, hiddenName(name))
	}
	return reply, nil
}

// A list of names with more than maxListed bytes is cut to about shortList bytes, to fit into a
// report.
const (
	maxListed = 16 << 10
	shortList = 2 << 10
)

// publicEntries returns the reply for a directory whose names everybody may read.
func publicEntries(names []string, more bool) undeclaredReply {
	for i, name := range names {
		names[i] = canonical.Text(name)
	}
	all := strings.Join(names, "\x00")
	if len(all) <= maxListed {
		return undeclaredReply{Names: names, More: more}
	}

	firstFolder := slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix(name, "/") })
	size := 0
	for i, name := range names {
		if size > shortList && i != firstFolder {
			names[i] = hiddenName(name)
		}
		size += len(name)
	}
	return undeclaredReply{Names: names, More: more, Digest: canonical.Digest([]byte(all))}
}

// hiddenName returns what a reply has in place of a name.
func hiddenName(name string) string {
	if strings.HasSuffix(name, "/") {
		return "./"
	}
	return "."
}

// Spare keeps things from being removed only because no resource manages them: the paths that resources make besides, and what ignored
// reports. ignored gets a path, and whether a folder is there: a folder is kept for what may be in it. Call Spare before the first question.
func (r *Reader) Spare(made func() []string, ignored func(p string, folder bool) bool) {
	r.made, r.ignored = made, ignored
}

// maxSpared is how many ignored entries, sockets and the like a directory can have besides.
const maxSpared = 100_000

// undeclared returns the names of files, links and folders in a directory that lead to no resource. That of a folder ends in a slash.
func (r *Reader) undeclared(p string) (names []string, more bool, err error) {
	dirs := r.spellings(path.Clean(p))
	declared := map[string]bool{} // the names that lead to a resource, by whatever links a manifest names it
	for _, dir := range dirs {
		maps.Copy(declared, r.managed.get(r)[dir])
	}

	all, more, err := r.tree.Names(p, maxEntries+len(declared)+maxSpared)
	names = []string{}
	for _, name := range all {
		if declared[name] {
			continue
		}
		exists, kind, err := r.tree.Exists(path.Join(p, name))
		folder := kind == fsys.KindDirectory
		switch {
		case err != nil:
			return nil, false, err
		case !exists, r.ignored != nil && slices.ContainsFunc(dirs, func(dir string) bool { return r.ignored(path.Join(dir, name), folder) }):
		case folder:
			names = append(names, name+"/")
		case kind == fsys.KindFile, kind == fsys.KindSymlink: // a socket or a fifo belongs to the program that made it
			names = append(names, name)
		}
		if len(names) > maxEntries {
			return names[:maxEntries], true, nil
		}
	}
	return names, more, err
}

// spellings returns a directory, and the same one without symlinks if that is another path.
func (r *Reader) spellings(dir string) []string {
	if real, err := r.tree.Resolve(dir); err == nil && real != dir {
		return []string{dir, real}
	}
	return []string{dir}
}

// managedPaths has the paths that the resources write or make, as they are declared and without symlinks among their parents.
type managedPaths struct {
	mu  sync.Mutex
	all map[string]map[string]bool // the names in each directory on the way to them; nil until somebody asks
}

func (m *managedPaths) get(r *Reader) map[string]map[string]bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.all != nil {
		return m.all
	}
	m.all = map[string]map[string]bool{}
	folders := map[string]string{} // without symlinks
	add := func(p string) {
		dir := path.Dir(p)
		if folders[dir] == "" {
			folders[dir] = dir
			if real, err := r.tree.Resolve(p); err == nil {
				folders[dir] = path.Dir(real)
			}
		}
		for _, p := range []string{p, path.Join(folders[dir], path.Base(p))} {
			for dir := path.Dir(p); dir != p && !m.all[dir][path.Base(p)]; p, dir = dir, path.Dir(dir) {
				if m.all[dir] == nil {
					m.all[dir] = map[string]bool{}
				}
				m.all[dir][path.Base(p)] = true
			}
		}
	}
	for p := range r.byPath {
		add(p)
	}
	for p := range r.implied {
		add(p)
	}
	if r.made != nil {
		for _, p := range r.made() {
			add(path.Clean(p))
		}
	}
	for _, res := range r.ordered {
		if file := r.KeyFile(res); file != "" {
			add(file)
		}
	}
	return m.all
}

// forget drops the paths, since links may have changed.
func (m *managedPaths) forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.all = nil
}

type undeclaredRequest struct {
	Path string `json:"path"`
	// Names and Digest are those that undeclared_entries returned.
	Names  []string `json:"names"`
	Digest string   `json:"digest"`
}

func (w *Writer) directoryClean(ctx context.Context, q undeclaredRequest) (done, error) {
	now, err := w.r.undeclaredEntries(ctx, pathRequest{q.Path})
	if err != nil {
		return done{}, err
	}
	if now.More || !slices.Equal(now.Names, q.Names) || now.Digest != q.Digest {
		return done{}, fault.New(fault.Busy, "%s has other files than when the plan was made: plan again", q.Path)
	}
	names, _, err := w.r.undeclared(q.Path)
	if err != nil {
		return done{}, err
	}
	for _, name := range names {
		p := path.Join(q.Path, name)
		e, f := Effect{Resource: w.resourceAt(q.Path), Name: "file_remove", Target: p}, removedTree(p)
		if !strings.HasSuffix(name, "/") {
			f = fileChange{when: inTurn, content: true, write: on(func(t files.WriteTree) error { return t.Remove(p) })}
		} else if e.Name = "directory_remove"; !w.forced(q.Path) {
			return done{}, misusef("%s does not declare that directories are removed", q.Path)
		}
		if _, err := w.changeFile(ctx, e, f); err != nil {
			return done{}, err
		}
	}
	return done{}, nil
}
