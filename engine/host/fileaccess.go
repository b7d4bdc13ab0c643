package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/fetch"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

var accessCapabilities = []Capability{
	{
		Name: "file_mode", Side: Write, Keys: []string{"path"}, Requires: declaredPresent, Handler: joint((*Writer).fileMode),
		Doc: "changes the mode of what is at a path, if it is of that kind (file or directory)",
	},
	{
		Name: "file_owner", Side: Write, Keys: []string{"path"}, Requires: declaredPresent, Handler: joint((*Writer).fileOwner),
		Doc: "changes owner, group and then the mode, so that set-id bits survive, if what is at the path is of that kind",
	},
}

// Access is the mode (four octal digits), the owner and the group that a path gets.
type Access struct {
	Mode  string `json:"mode"`
	Owner string `json:"owner"`
	Group string `json:"group"`
}

// declaredAccess returns what a resource declares. What it keeps is empty.
func declaredAccess(res *drift.Resource) Access {
	return Access{res.Text("mode"), res.Text("owner"), res.Text("group")}
}

// keepsOmitted reports whether a mode, owner or group that a declared record lacks means keep. That holds only for built-in types.
func keepsOmitted(res *drift.Resource) bool {
	return drift.TraitsOf(res.Type).Render != drift.RenderNone
}

// hasAccountKeep reports whether the host has a user or group named keep.
func (r *Reader) hasAccountKeep(kind drift.ThingKind) (exists bool, err error) {
	if kind == drift.User {
		_, exists, err = r.cfg.Accounts.User(declares.Keep)
	} else {
		_, exists, err = r.cfg.Accounts.Group(declares.Keep)
	}
	return exists, err
}

// orThatOf fills the empty members with what a path has.
func (a Access) orThatOf(s files.Stat) Access {
	id := func(n uint32) string { return strconv.FormatUint(uint64(n), 10) }
	return Access{cmp.Or(a.Mode, Mode(s.Mode)), cmp.Or(a.Owner, id(s.UID)), cmp.Or(a.Group, id(s.GID))}
}

type modeRequest struct {
	Path string `json:"path"`
	Mode string `json:"mode"`
	Kind string `json:"kind"`
}

func (w *Writer) fileMode(ctx context.Context, q modeRequest) (done, error) {
	bits, err := parseMode(q.Mode)
	if err == nil {
		err = checkKind(q.Kind)
	}
	if err != nil {
		return done{}, err
	}
	if replaced, err := w.replaceForeign(ctx, q.Path, q.Kind, Access{Mode: q.Mode}); replaced || err != nil {
		return done{}, err
	}
	e := Effect{Resource: w.resourceAt(q.Path), Name: "file_mode", Target: q.Path}
	access := &accessChange{Owner: files.Owner{Mode: bits, UID: files.Unchanged, GID: files.Unchanged}, isDirectory: q.Kind == fsys.KindDirectory}
	return w.changeFile(ctx, e, fileChange{when: inTurn, access: access, write: on(func(t files.WriteTree) error { return t.Chmod(q.Path, bits, q.Kind) })})
}

func checkKind(kind string) error {
	if kind != fsys.KindFile && kind != fsys.KindDirectory {
		return misusef("kind %q is neither file nor directory", kind)
	}
	return nil
}

type ownerRequest struct {
	Path string `json:"path"`
	Kind string `json:"kind"`
	Access
}

func (w *Writer) fileOwner(ctx context.Context, q ownerRequest) (done, error) {
	if err := checkKind(q.Kind); err != nil {
		return done{}, err
	}
	owner, err := w.ownerOf(q.Access)
	if err != nil {
		return done{}, err
	}
	if replaced, err := w.replaceForeign(ctx, q.Path, q.Kind, q.Access); replaced || err != nil {
		return done{}, err
	}
	e := Effect{Resource: w.resourceAt(q.Path), Name: "file_owner", Target: q.Path}
	access := &accessChange{Owner: owner, isDirectory: q.Kind == fsys.KindDirectory}
	return w.changeFile(ctx, e, fileChange{when: inTurn, access: access, write: on(func(t files.WriteTree) error { return t.Chown(q.Path, owner, q.Kind) })})
}

// refused returns why a directory will not get the owner and mode that its resource declares, or "".
func (r *Reader) refused(p string, s files.Stat) string {
	res := r.byPath[path.Clean(p)]
	if res == nil || res.Traits().Render != drift.RenderDirectory && res.Text("mode") == "" || s.Kind != fsys.KindDirectory || s.Empty == nil || *s.Empty {
		return ""
	}
	a := declaredAccess(res).orThatOf(s)
	mode, err := parseMode(a.Mode)
	uid, user, uerr := r.cfg.Accounts.User(a.Owner)
	gid, group, gerr := r.cfg.Accounts.Group(a.Group)
	if errors.Join(err, uerr, gerr) != nil || !user || !group {
		return "" // there is another reason why nothing will change
	}
	if err := r.tree.Refused(p, files.Owner{Mode: mode, UID: uid, GID: gid}); err != nil {
		return err.Error()
	}
	return ""
}

// aclGrants names those whom an ACL gives more access than the mode that a resource declares, or returns "".
func (r *Reader) aclGrants(p string, s files.Stat) string {
	res := r.byPath[path.Clean(p)]
	if s.Mode>>3&^s.Mode&7 == 0 || res == nil || res.Text("mode") == "" { // the group's bits limit every entry
		return ""
	}
	if r.declaredPermissions[path.Clean(p)] {
		return ""
	}
	acl, _ := r.tree.ACL(p) // a file system may have none
	uids, gids := fsys.NamedInACL(s.Info, acl)
	var names []string
	for _, id := range uids {
		name, _ := r.cfg.Accounts.UserName(id)
		names = append(names, "the user "+cmp.Or(name, fmt.Sprint(id)))
	}
	for _, id := range gids {
		name, _ := r.cfg.Accounts.GroupName(id)
		names = append(names, "the group "+cmp.Or(name, fmt.Sprint(id)))
	}
	return strings.Join(names, ", ")
}

// replaceForeign replaces a file that another user could still have open, instead of changing its owner and mode. The new
// file has the content that the resource declares, since the user could change the old one at any time. replaceForeign
// returns false if the file can keep its place, or if the resource declares no content. An undo of an owner or mode has no content, and
// copies the present one: otherwise the user would keep the file.
func (w *Writer) replaceForeign(ctx context.Context, p, kind string, a Access) (replaced bool, err error) {
	res := w.r.byPath[path.Clean(p)]
	if kind != fsys.KindFile || res == nil {
		return false, nil
	}
	name, content := w.r.newContent(res)
	pinned := res.Traits().Render == drift.RenderDownload && res.Text("sha256") != ""
	if content == nil && !pinned && !(w.r.cfg.Undoing && history.RestoresFiles(res.Role)) {
		return false, nil
	}
	if a.Owner == "" { // only the mode changes
		kept := files.Stat{Info: fsys.Info{UID: w.r.cfg.Self, GID: w.r.cfg.Self}}
		if keepsOmitted(res) {
			if kept, err = w.r.tree.Stat(p); err != nil {
				return false, err
			}
		}
		a = Access{a.Mode, res.Text("owner"), res.Text("group")}.orThatOf(kept)
	}
	owner, err := w.ownerOf(a)
	if err != nil {
		return false, err
	}
	if foreign, err := w.tree.Foreign(p, owner.UID); err != nil || !foreign {
		return false, err
	}
	if content == nil {
		e := Effect{Resource: res.ID, Name: "file_owner", Target: p}
		_, err = w.changeFile(ctx, e, fileChange{when: inTurn, access: &accessChange{Owner: owner}, write: on(func(t files.WriteTree) error {
			return t.ReplaceByCopy(p, owner, res.Text("sha256"), fetch.MaxSize)
		})})
		return true, err
	}
	_, err = w.replace(ctx, name, replaceRequest{ID: res.ID, Path: p, Access: a}, content)
	return true, err
}

// newContent returns how the content that a resource declares is written: the name of the effect, and a function that
// returns the content. The function is nil if the resource declares none, or leaves the old
// one alone.
func (r *Reader) newContent(res *drift.Resource) (string, func(context.Context, *drift.Resource) ([]byte, error)) {
	if r.keepsContent(res) {
		return "", nil
	}
	if _, secret := res.Secrets["content"]; secret || res.Content != nil {
		return "file_replace", r.content
	}
	if declaredVars(res) != nil {
		return "env_replace", r.renderEnv
	}
	return "", nil
}
