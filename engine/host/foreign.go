package host

import (
	"cmp"
	"context"
	"errors"
	"path"
	"strconv"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/internal/fetch"
)

// refused returns why a directory will not get the owner and mode that its resource declares, or "".
func (r *Reader) refused(p string, s files.Stat) string {
	res := r.byPath[path.Clean(p)]
	if res == nil || s.Kind != fsys.KindDirectory || s.Empty == nil || *s.Empty {
		return ""
	}
	var declared Access
	if err := declaredOf(res, &declared); err != nil {
		return ""
	}
	mode, err := parseMode(declared.Mode)
	uid, user, uerr := r.cfg.Accounts.User(declared.Owner)
	gid, group, gerr := r.cfg.Accounts.Group(declared.Group)
	if errors.Join(err, uerr, gerr) != nil || !user || !group {
		return "" // there is another reason why nothing will change
	}
	if err := r.tree.Refused(p, files.Owner{Mode: mode, UID: uid, GID: gid}); err != nil {
		return err.Error()
	}
	return ""
}

// replaceForeign replaces a file that another user could still have open, instead of changing its owner and mode. The new
// file has the content that the resource declares, since the user could change the old one at any time. replaceForeign
// returns false if the file can keep its place, or if the resource declares no content.
func (w *Writer) replaceForeign(ctx context.Context, p, kind string, a Access) (replaced bool, err error) {
	res := w.r.byPath[path.Clean(p)]
	if kind != fsys.KindFile || res == nil {
		return false, nil
	}
	name, content := w.r.newContent(res)
	var download declaredDownload
	if content == nil && (declaredOf(res, &download) != nil || download.URL == "" || download.SHA256 == "") {
		return false, nil
	}
	if a.Owner == "" { // only the mode changes
		var declared Access
		if err := declaredOf(res, &declared); err != nil {
			return false, err
		}
		self := strconv.FormatUint(uint64(w.r.cfg.Self), 10)
		a.Owner, a.Group = cmp.Or(declared.Owner, self), cmp.Or(declared.Group, self)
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
		_, err = w.changeFile(ctx, e, fileChange{when: inTurn, write: on(func(t files.WriteTree) error {
			return t.ReplaceByCopy(p, owner, download.SHA256, fetch.MaxSize)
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
	var d struct {
		Vars map[string]any `json:"vars"`
	}
	if declaredOf(res, &d) == nil && d.Vars != nil {
		return "env_replace", r.renderEnv
	}
	return "", nil
}
