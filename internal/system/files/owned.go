package files

import (
	"fmt"
	"io"
	"path"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// Private is the rule for a file whose content gyrum trusts: only its owner can have written it.
type Private struct {
	// UID must own the file and every directory on the way to it. Directories of root are accepted too.
	UID uint32
	// Deny are the permission bits that the file must not have. No directory on the way may be writable for group or
	// others.
	Deny uint32
	// Limit is the largest size that is read.
	Limit int64
}

// ReadPrivate returns the content of a regular file that follows the rule. It follows no symlinks.
func (t Tree) ReadPrivate(p string, rule Private) ([]byte, error) {
	dir, base, err := t.openPrivateParent(p, rule)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	f, err := dir.Open(base)
	if err != nil {
		return nil, explain(p, err)
	}
	defer f.Close()
	raw, err := io.ReadAll(io.LimitReader(f, rule.Limit+1))
	if err != nil {
		return nil, explain(p, err)
	}
	if int64(len(raw)) > rule.Limit {
		return nil, fault.New(fault.Invalid, "%s is larger than %d bytes", printable(p), rule.Limit)
	}
	return raw, nil
}

// CheckPrivate checks a file by the same rule, without opening it.
func (t Tree) CheckPrivate(p string, rule Private) error {
	dir, _, err := t.openPrivateParent(p, rule)
	if err != nil {
		return err
	}
	return dir.Close()
}

// openPrivateParent opens the directory of p. It checks every directory on the way, and the file itself.
func (t Tree) openPrivateParent(p string, rule Private) (fsys.ReadDir, string, error) {
	p, err := cleanPath(p)
	if err != nil {
		return nil, "", err
	}
	dir, err := t.FS.Root()
	if err != nil {
		return nil, "", explain("/", err)
	}
	names := strings.Split(p[1:], "/")
	for i := 0; ; i++ {
		name := names[i]
		info, err := dir.Stat()
		if err == nil {
			err = rule.directory("/"+path.Join(names[:i]...), info)
		}
		if err == nil {
			info, err = dir.Lstat(name)
		}
		var next fsys.ReadDir
		switch {
		case err != nil:
		case i == len(names)-1:
			if err = rule.file(p, info); err == nil {
				return dir, name, nil
			}
		case info.Kind != fsys.KindDirectory:
			err = fault.New(fault.UnsafePath, "%s is a %s, not a directory", printable("/"+path.Join(names[:i+1]...)), info.Kind)
		default:
			next, err = dir.OpenDir(name)
		}
		dir.Close()
		if err != nil {
			return nil, "", explainOnce(p, err)
		}
		dir = next
	}
}

// explainOnce adds the path to an error that has none yet.
func explainOnce(p string, err error) error {
	if f, ok := err.(*fault.Error); ok {
		return f
	}
	return explain(p, err)
}

func (r Private) directory(p string, info fsys.Info) error {
	if info.UID != 0 && info.UID != r.UID {
		return fault.New(fault.UnsafePath, "%s belongs to user %d, not to %s", printable(p), info.UID, userText(r.UID))
	}
	if info.Mode&0o022 != 0 {
		return fault.New(fault.UnsafePath, "%s can be written to by users other than its owner (mode %04o): chmod go-w", printable(p),
			info.Mode)
	}
	return nil
}

func (r Private) file(p string, info fsys.Info) error {
	switch {
	case info.Kind != fsys.KindFile:
		return fault.New(fault.UnsafePath, "%s is a %s, not a regular file", printable(p), info.Kind)
	case info.UID != r.UID:
		return fault.New(fault.UnsafePath, "%s belongs to user %d, not to %s", printable(p), info.UID, userText(r.UID))
	case info.Mode&r.Deny != 0:
		return fault.New(fault.UnsafePath, "%s has mode %04o: at most %04o is safe", printable(p), info.Mode, info.Mode&^r.Deny)
	}
	return nil
}

func userText(uid uint32) string {
	if uid == 0 {
		return "root"
	}
	return fmt.Sprintf("user %d", uid)
}
