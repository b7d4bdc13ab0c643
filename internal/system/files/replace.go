package files

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// The names of temporary files begin with a dot, so run-parts, cron, logrotate and shells ignore them. They end in
// .tmp, so no service takes them for a unit or a configuration file.
const (
	tempPrefix = ".gyrum-"
	tempSuffix = ".tmp"
	// maxTemps is how many names a run looks at in one directory. In a shared one anybody can make such names.
	maxTemps = 1000
)

// random returns sixteen hexadecimal digits.
func random() string {
	var b [8]byte
	rand.Read(b[:]) // never fails (crypto/rand)
	return hex.EncodeToString(b[:])
}

// Replace makes p a regular file with this content, owner and mode. After a crash, the path has either the old file
// or the new one. If p is a symlink, the link itself is replaced; any other kind is refused.
//
// The new file gets the ACL and the extended attributes of the old one if only root can have made that. It never gets
// the default ACL of its directory.
func (t WriteTree) Replace(p string, content []byte, o Owner) error {
	return t.ReplaceStream(p, o, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// ReplaceStream is like Replace, with the content that write produces. If write fails, the path stays as it is.
func (t WriteTree) ReplaceStream(p string, o Owner, write func(io.Writer) error) error {
	r, err := t.openParent(p)
	if err != nil {
		return err
	}
	defer r.close()
	attrs, err := t.attributes(r, p, o.UID)
	if err != nil {
		return err
	}
	label, err := t.labelFor(r.location, fsys.KindFile, attrs)
	if err != nil {
		return explain(p, err)
	}
	if label != "" {
		delete(attrs, fsys.LabelName)
	}
	t.removeStaleTemps(r)
	temp := t.TempName()
	if err := writeTemp(r.dir, temp, write, o, attrs, label); err != nil {
		return explain(p, err)
	}
	if err := r.dir.Rename(temp, r.base); err != nil {
		return explain(p, removeTemp(r.dir, temp, err))
	}
	// Without this, a power cut could restore the old file after the journal has recorded the change as done.
	return explain(p, r.dir.Sync())
}

// removeTemp removes a temporary file after an error, and returns that error.
func removeTemp(dir fsys.Dir, temp string, err error) error {
	if rerr := dir.Unlink(temp); rerr != nil && !errors.Is(rerr, fs.ErrNotExist) {
		return fmt.Errorf("%w; and the temporary file %s could not be removed: %v", err, temp, rerr)
	}
	return err
}

// attributes returns the attributes that the new file gets from the old one. There are none if there is no old file, if
// it is a symlink, or if another user could have set them. An ACL among them gives nobody any access before the next chmod.
// The SELinux label also stays if the file keeps its owner, uid.
func (t WriteTree) attributes(r *writableParent, p string, uid uint32) (map[string][]byte, error) {
	info, err := r.dir.Lstat(r.base)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, explain(p, err)
	case info.Kind == fsys.KindSymlink:
		return nil, nil
	case info.Kind != fsys.KindFile:
		return nil, fault.New(fault.Invalid, "%s is a %s: only a file or a symlink is replaced", printable(p), info.Kind)
	case !t.rootMade(r.location, info) && info.UID != uid:
		return nil, nil
	}
	node, err := r.dir.Pin(r.base)
	if err != nil {
		return nil, explain(p, err)
	}
	defer node.Close()
	attrs, err := node.Attributes()
	if err != nil {
		return nil, explain(p, err)
	}
	foreign := !t.rootMade(r.location, info)
	maps.DeleteFunc(attrs, func(name string, _ []byte) bool { return !lasting(name) || foreign && name != fsys.LabelName })
	if acl, ok := attrs[fsys.ACLName]; ok {
		attrs[fsys.ACLName] = fsys.ClosedACL(acl)
	}
	return attrs, nil
}

// lasting reports whether an attribute can go from a file to the one that replaces it. File capabilities and integrity
// signatures belong to the old content. An ACL that is not a POSIX one could give access before the mode is set.
func lasting(name string) bool {
	switch name {
	case fsys.ACLName:
		return true
	case "security.capability", "security.ima", "security.evm":
		return false
	}
	return !strings.HasPrefix(name, "system.")
}

// writeTemp writes the temporary file and makes it durable. At no moment does anybody have more access to it than in the
// end. After an error it is removed.
func writeTemp(dir fsys.Dir, temp string, write func(io.Writer) error, o Owner, attrs map[string][]byte, label string) error {
	f, err := dir.Create(temp, 0o600&o.Mode)
	if err != nil {
		return err
	}
	// The file may have got the default ACL of its directory. With this mode, it gives nobody anything yet.
	err = f.SetAttributes(attrs)
	if err == nil {
		err = setLabel(f, label)
	}
	if err == nil {
		err = write(f)
	}
	if err == nil {
		err = f.Chown(o.UID, o.GID)
	}
	// The mode must be set last: chown clears set-id bits, and the ACL gives access from here on.
	if err == nil {
		err = f.Chmod(o.Mode)
	}
	if err == nil {
		err = f.Sync()
	}
	err = cmp.Or(err, f.Close())
	if err != nil {
		return removeTemp(dir, temp, err)
	}
	return nil
}

// isStaleTemp reports whether a name is that of another run's temporary file, or of a file that a program made beside it: apt renames a
// file with a wrong digest to NAME.FAILED.
func (t WriteTree) isStaleTemp(name string) bool {
	name, ok := strings.CutPrefix(name, tempPrefix)
	name, _, ok2 := strings.Cut(name, tempSuffix)
	run, rest, ok3 := strings.Cut(name, "-")
	return ok && ok2 && ok3 && isRandom(run) && isRandom(rest) && run != t.Run
}

func isRandom(s string) bool {
	b, err := hex.DecodeString(s)
	return err == nil && len(b) == 8
}

// Tidy removes what interrupted runs left beside a path. Every change there does so too, but after some interruptions nothing is left to
// change.
func (t WriteTree) Tidy(p string) {
	if r, err := t.openParent(p); err == nil {
		t.removeStaleTemps(r)
		r.close()
	}
}

// removeStaleTemps removes the temporary files that interrupted runs left in the directory. It does so once for each
// directory and run. Only one run writes at a time, so the files of other runs are not in use. Files that cannot be
// removed do no harm and stay.
func (t WriteTree) removeStaleTemps(r *writableParent) {
	_, done := t.swept.LoadOrStore(r.inode, true)
	if done {
		return
	}
	dir := r.dir
	folder, err := dir.Stat()
	if err != nil {
		return
	}
	ours := t.trusted(folder.UID) && folder.Mode&0o022 == 0 // nobody else can make such a name here
	names, err := dir.Names(tempPrefix, maxTemps)
	if err != nil {
		return
	}
	for _, name := range names {
		if !t.isStaleTemp(name) {
			continue
		}
		info, err := dir.Lstat(name)
		switch {
		case err != nil:
		case info.Kind == fsys.KindFile || info.Kind == fsys.KindSymlink:
			_ = dir.Unlink(name)
		case info.Kind == fsys.KindDirectory && (ours || t.trusted(info.UID)):
			_ = t.removeTree(dir, name, info.Dev)
		}
	}
}
