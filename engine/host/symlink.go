package host

import (
	"context"
	"path"

	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/util/canonical"
)

var linkEffects = []Capability{
	{
		Name: "symlink_make", Side: Write, Keys: []string{"path"}, Requires: declaredPresent, Handler: joint((*Writer).symlinkMake),
		Doc: "makes the link as the resource declares it, with an owner and a group",
	},
	{
		Name: "symlink_owner", Side: Write, Keys: []string{"path"}, Requires: declaredPresent, Handler: joint((*Writer).symlinkOwner),
		Doc: "changes owner and group of a symlink, not of its target, by making the declared link again",
	},
	{
		Name: "symlink_remove", Side: Write, Keys: []string{"path"}, Requires: declaredAbsent, Handler: joint((*Writer).symlinkRemove),
		Doc: "removes a symlink, not its target",
	},
}

// linkDigest returns the digest of a symlink's target. The prefix makes it differ from the digest of a file with the
// same content.
func linkDigest(target string) string { return canonical.Digest([]byte("symlink " + target)) }

type linkRequest struct {
	ID    string `json:"id"`
	Path  string `json:"path"`
	Owner string `json:"owner"`
	Group string `json:"group"`
}

// symlinkMake creates a link with the declared target.
func (w *Writer) symlinkMake(ctx context.Context, q linkRequest) (done, error) {
	res, err := w.ownedResource(q.ID, q.Path)
	if err != nil {
		return done{}, err
	}
	target := res.Text("target")
	if target == "" {
		return done{}, misusef("%s declares no target", res.ID)
	}
	owner, err := w.idsOf(q.Owner, q.Group)
	if err != nil {
		return done{}, err
	}
	e := Effect{Resource: res.ID, Name: "symlink_make", Target: q.Path}
	if e.After, err = w.linkDigestAt(q.Path, target); err != nil {
		return done{}, err
	}
	return w.changeFile(ctx, e, fileChange{when: staged, content: true, write: on(func(t files.WriteTree) error {
		return t.Link(q.Path, target, owner.UID, owner.GID, w.forced(q.Path))
	})})
}

type linkOwnerRequest struct {
	Path  string `json:"path"`
	Owner string `json:"owner"`
	Group string `json:"group"`
}

// symlinkOwner makes the link again. Another user could have made the old one, and could lead it elsewhere just before it
// becomes root's.
func (w *Writer) symlinkOwner(ctx context.Context, q linkOwnerRequest) (done, error) {
	return w.symlinkMake(ctx, linkRequest{ID: w.resourceAt(q.Path), Path: q.Path, Owner: q.Owner, Group: q.Group})
}

func (w *Writer) symlinkRemove(ctx context.Context, q pathRequest) (done, error) {
	e := Effect{Resource: w.removerAt(q.Path), Name: "symlink_remove", Target: path.Clean(q.Path)}
	return w.changeFile(ctx, e, fileChange{when: inTurn, content: true, write: on(func(t files.WriteTree) error { return t.RemoveLink(q.Path) })})
}
