package host

import (
	"context"
	"path"
	"strconv"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
)

var treeOwnerCapabilities = []Capability{
	{
		Name: "tree_owners", Side: Read, Keys: []string{"id"}, DependsOn: []string{"path", "owner", "group", "file_mode", "executable_mode", "directory_mode"}, Handler: ask(byID((*Reader).treeOwners)),
		Doc: "counts the entries below the resource's directory that lack its owner, group or file_mode",
	},
	{
		Name: "tree_chown", Side: Write, Param: "recursive", Keys: []string{"path"}, Handler: joint((*Writer).treeChown),
		Requires: Requirement{Field: "recursive", Value: "true", Explicit: true},
		Doc:      "gives the entries that tree_owners counts the resource's owner, group and file_mode",
	},
}

// misownedReply counts the entries below a directory that have another owner or group.
type misownedReply struct {
	// Count omits mounts and what other resources manage.
	Count int `json:"count"`
	// Unsafe counts those of them that are never changed: devices, and files with a hard link outside the directory.
	Unsafe int `json:"unsafe"`
	// Mounts counts the omitted mount points that have another owner or group and no resource of their own.
	Mounts int `json:"mounts,omitempty"`
	// Modes counts the entries that lack the declared file_mode, executable_mode or directory_mode.
	Modes int `json:"modes,omitempty"`
}

func (r *Reader) treeOwners(ctx context.Context, res *drift.Resource) (misownedReply, error) {
	m, err := r.tree.Misowned(ctx, pathOf(res), r.ownership(res))
	return misownedReply{m.Count, m.Unsafe, m.Mounts, m.Modes}, err
}

// unknownAccount stands for an account that does not exist yet, and so owns nothing.
const unknownAccount = files.Unchanged - 1

// ownership returns what a resource declares for the contents of its directory. Other resources inside it take precedence.
func (r *Reader) ownership(res *drift.Resource) files.Ownership {
	ids := r.withAccess(files.Owner{UID: unknownAccount, GID: unknownAccount}, declaredAccess(res))
	o := files.Ownership{UID: ids.UID, GID: ids.GID, Except: map[string]files.Exception{}}
	if res.Text("owner") == "" {
		o.UID = files.Unchanged
	}
	if res.Text("group") == "" {
		o.GID = files.Unchanged
	}
	// With a source, file_mode is for its files only. Set-id bits are never given to files that a user can have put there.
	if mode, err := strconv.ParseUint(res.Text("file_mode"), 8, 32); err == nil && res.Text("source") == "" && mode&0o6000 == 0 {
		o.FileMode = new(uint32(mode))
	}
	if mode, err := strconv.ParseUint(res.Text("executable_mode"), 8, 32); err == nil && mode&0o6000 == 0 {
		o.ExecutableMode = new(uint32(mode))
	}
	if mode, err := strconv.ParseUint(res.Text("directory_mode"), 8, 32); err == nil {
		o.DirectoryMode = new(uint32(mode))
	}
	known := map[string]string{"/": "/"}
	prefix := r.futurePath(pathOf(res), known) + "/"
	for _, other := range r.ordered {
		if !path.IsAbs(pathOf(other)) || other.Traits().Shared {
			continue
		}
		if rel, inside := strings.CutPrefix(r.futurePath(pathOf(other), known), prefix); inside {
			tree := other.Traits().OwnsA(drift.Directory) && other.Traits().Render != drift.RenderDirectory || other.Enables("unpack") || other.Enables("recursive")
			o.Except[rel] = files.Exception{Owner: tree || other.Text("owner") != "", Group: tree || other.Text("group") != "", Below: tree,
				Mode: other.Text("mode") != ""}
		}
	}
	return o
}

func (w *Writer) treeChown(ctx context.Context, q lineRequest) (done, error) {
	res, err := w.ownedResource(q.ID, q.Path)
	if err != nil {
		return done{}, err
	}
	o := w.r.ownership(res)
	if o.UID == unknownAccount || o.GID == unknownAccount {
		return done{}, fault.New(fault.Invalid, "the owner or group of %s does not exist: declare what creates it before this resource", q.Path)
	}
	return w.changeFile(ctx, Effect{Resource: res.ID, Name: "tree_chown", Target: q.Path}, fileChange{when: inTurn,
		write: func(ctx context.Context, _ *Effect, _ files.WriteTree) error { return w.tree.ChownTree(ctx, q.Path, o) }})
}
