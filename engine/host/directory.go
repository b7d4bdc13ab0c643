package host

import (
	"context"
	"path"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
)

var directoryCapabilities = []Capability{
	{
		Name: "directory_entries", Side: Read, Keys: []string{"path"}, Handler: ask((*Reader).directoryEntries),
		Doc: "lists the names in a directory. Of a private one it lists only the names that resources declare",
	},
	{
		Name: "directory_make", Side: Write, Keys: []string{"path"}, Requires: declaredPresent, Handler: joint((*Writer).directoryMake),
		Doc: "makes a directory",
	},
	{
		Name: "directory_remove", Side: Write, Keys: []string{"path"}, Requires: declaredAbsent, Handler: joint((*Writer).directoryRemove),
		Doc: "removes a directory. It removes one that is not empty only if the resource declares force",
	},
}

// maxEntries is how many names of a directory a reply contains at most.
const maxEntries = 1000

// entriesReply lists the names in a directory.
type entriesReply struct {
	// Names are sorted.
	Names []string `json:"names"`
	// More reports whether there are others.
	More bool `json:"more"`
}

func (r *Reader) directoryEntries(_ context.Context, q pathRequest) (entriesReply, error) {
	s, err := r.tree.Stat(q.Path)
	if err != nil {
		return entriesReply{}, err
	}
	names, more, err := r.tree.Names(q.Path, maxEntries)
	reply := entriesReply{[]string{}, more}
	for _, name := range names {
		if s.Private && r.byPath[path.Join(q.Path, name)] == nil {
			reply.More = true
			continue
		}
		reply.Names = append(reply.Names, name)
	}
	return reply, err
}

type makeRequest struct {
	Path string `json:"path"`
	Access
}

func (w *Writer) directoryMake(ctx context.Context, q makeRequest) (done, error) {
	if res := w.r.implied[path.Clean(q.Path)]; res != nil {
		return w.makeImplied(ctx, res, q.Mode)
	}
	owner, err := w.ownerOf(q.Access)
	if err != nil {
		return done{}, err
	}
	e := Effect{Resource: w.resourceAt(q.Path), Name: "directory_make", Target: q.Path}
	return w.changeFile(ctx, e, fileChange{when: atOnce, write: on(func(t files.WriteTree) error { return t.MakeDirectory(q.Path, owner) })})
}

func (w *Writer) directoryRemove(ctx context.Context, q pathRequest) (done, error) {
	e := Effect{Resource: w.removerAt(q.Path), Name: "directory_remove", Target: q.Path}
	if w.forced(q.Path) && e.Resource == w.resourceAt(q.Path) { // the force of a successor does not count
		return w.changeFile(ctx, e, removedTree(q.Path))
	}
	return w.changeFile(ctx, e, fileChange{when: inTurn, write: on(func(t files.WriteTree) error { return t.RemoveDirectory(q.Path) })})
}

// removedTree is the removal of a directory with everything in it.
func removedTree(p string) fileChange {
	return fileChange{when: inTurn, final: true, write: on(func(t files.WriteTree) error { return t.RemoveTree(p) })}
}

// Unremovable returns why a forced removal by a resource would be refused now, or "" if nothing
// that can be read says so. A resource removes its directory if it is absent, and otherwise the
// undeclared directories in it. The text has no private name.
func (r *Reader) Unremovable(res *drift.Resource) string {
	dir := path.Clean(res.Text("path"))
	trees := []string{dir}
	if res.Text("state") != "absent" {
		trees = nil
		names, _, _ := r.undeclared(dir) // the observation has reported an error
		for _, name := range names {
			if strings.HasSuffix(name, "/") {
				trees = append(trees, path.Join(dir, name))
			}
		}
	}

	for _, tree := range trees {
		moved, refusal := r.tree.MovedDirectory(tree)
		if refusal == nil {
			continue
		}

		above, err := r.tree.Stat(path.Dir(moved))
		isPublic := moved == dir || err == nil && !above.Private
		if !isPublic {
			return "a non-root user could have moved a directory into " + dir +
				": inspect what this would remove, then remove it yourself"
		}
		return refusal.Error()
	}
	return ""
}

// forced reports whether the resource at a path declares force: that gyrum may remove what it otherwise leaves alone.
func (w *Writer) forced(p string) bool {
	res := w.r.byPath[path.Clean(p)]
	return res != nil && res.Enables("force")
}
