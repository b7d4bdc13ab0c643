package unpack

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path"
	"strings"

	"gyrum.ai/internal/backend/archive"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// unsafeBits are the set-id bits and write access for everybody. They are drift even if a list records them.
const unsafeBits = 0o6002

// State is what a check finds in the directory.
type State struct {
	// Foreign reports whether the directory has contents and no list.
	Foreign bool
	// Current reports whether the declared archive was unpacked completely, and for the present owner of the directory.
	Current bool
	// Replaced counts the files of another archive that was unpacked there.
	Replaced int
	// Changed has the entries that differ from the list in kind, content, mode or owners.
	Changed []string
}

// Compare compares the directory with its list.
func (t Target) Compare(tree files.Tree) (State, error) {
	d, err := t.read(tree)
	if err != nil {
		return State{}, err
	}
	defer d.close()
	if !d.listed {
		foreign, err := d.foreign()
		return State{Foreign: foreign}, err
	}
	if !d.trusted {
		return State{Changed: []string{ListName}}, nil
	}
	s := State{Current: d.list.origin == t.Origin && (d.list.owner == "" || d.list.owner == ownerText(d.top.UID, d.top.GID))}
	for _, e := range d.list.sorted() {
		if t.yields(e.Name, e.Kind) {
			continue
		}
		if d.list.origin != t.Origin && e.Kind != fsys.KindDirectory {
			s.Replaced++
		}
		same, err := d.matches(e, d.list.owner)
		if err != nil {
			return State{}, at(path.Join(t.Path, e.Name), err)
		}
		if !same {
			s.Changed = append(s.Changed, e.Name)
		}
	}
	return s, nil
}

// matches reports whether an entry is in its place, apart from what other resources declare about it.
func (d *directory) matches(e archive.Entry, owner string) (bool, error) {
	info, err := d.lstat(e.Name)
	claim := d.Claims[e.Name]
	switch {
	case err != nil || info.Kind != e.Kind:
		return false, err
	case !d.hasAccess(info, e, owner):
		return false, nil
	case e.Kind == fsys.KindFile && claim.Edits != nil:
		return true, nil
	}
	return d.hasContent(info, e)
}

// hasAccess compares those of mode, owner and group that no other resource declares.
func (d *directory) hasAccess(info fsys.Info, e archive.Entry, owner string) bool {
	claim := ClaimAt(d.Claims, e.Name)
	uid, gid, known := strings.Cut(owner, ":")
	if known && (!claim.Owner && uid != fmt.Sprint(info.UID) || !claim.Group && gid != fmt.Sprint(info.GID)) {
		return false
	}
	return claim.Mode || e.Kind == fsys.KindSymlink || info.Mode&unsafeBits == 0 && (e.Mode == anyMode || e.Mode == info.Mode)
}

func (d *directory) hasContent(info fsys.Info, e archive.Entry) (bool, error) {
	switch {
	case info.Kind != e.Kind, e.Kind == fsys.KindFile && info.Size != e.Size:
		return false, nil
	case e.Kind == fsys.KindFile:
		hash := sha256.New()
		_, err := d.copyFile(hash, e.Name, e.Size+1)
		return hex.EncodeToString(hash.Sum(nil)) == e.Content, err
	case e.Kind == fsys.KindSymlink:
		parent, err := d.enter(path.Dir(e.Name))
		if err != nil {
			return false, err
		}
		target, err := parent.Readlink(path.Base(e.Name))
		return target == e.Content, err
	}
	return true, nil
}

// Paths returns the directory, its list, and the paths of what was unpacked there, each directory before its contents.
func (t Target) Paths(tree files.Tree) ([]string, error) {
	d, err := t.read(tree)
	if err != nil {
		return nil, err
	}
	defer d.close()
	paths := []string{t.Path, path.Join(t.Path, ListName)}
	for _, e := range d.list.sorted() {
		paths = append(paths, path.Join(t.Path, e.Name))
	}
	return paths, nil
}
