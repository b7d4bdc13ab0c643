package hosttest

import (
	"errors"
	"path"
	"strings"

	"gyrum.ai/internal/system/files"
)

// unitFile is the part of a unit's definition that the model understands.
type unitFile struct {
	fragment    string
	dropIns     []string
	environment []string          // the paths in EnvironmentFile=
	mtimes      map[string]int64  // of every file that was read
	contents    map[string]string // by path, at the time of reading
}

// unitFolders are searched in this order.
var unitFolders = []string{"/etc/systemd/system", "/run/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"}

// readUnit reads a unit's fragment and drop-ins. It returns nil if there is no fragment.
func readUnit(tree files.Tree, name string) (*unitFile, error) {
	u := &unitFile{mtimes: map[string]int64{}, contents: map[string]string{}}
	for _, folder := range unitFolders {
		p := path.Join(folder, name)
		if u.fragment == "" {
			exists, err := u.read(tree, p)
			if err != nil {
				return nil, err
			}
			if exists {
				u.fragment = p
			}
		}
		dropIns, err := glob(tree, p+".d/*.conf")
		if err != nil {
			return nil, err
		}
		for _, d := range dropIns {
			if _, err := u.read(tree, d); err != nil {
				return nil, err
			}
		}
		u.dropIns = append(u.dropIns, dropIns...)
	}
	prefix, instance, isInstance := strings.Cut(name, "@")
	if u.fragment == "" && isInstance && instance != path.Ext(name) {
		return readUnit(tree, prefix+"@"+path.Ext(name))
	}
	if u.fragment == "" {
		return nil, nil
	}
	return u, nil
}

func (u *unitFile) read(tree files.Tree, p string) (exists bool, err error) {
	s, real, err := tree.Follow(p)
	if err != nil || !s.Exists {
		return false, err
	}
	raw, err := tree.Read(real, 1<<20)
	u.mtimes[p], u.contents[p] = s.MTime, string(raw)
	for line := range strings.Lines(string(raw)) {
		if file, ok := strings.CutPrefix(line, "EnvironmentFile="); ok {
			u.environment = append(u.environment, strings.TrimSpace(file))
		}
	}
	return true, err
}

// glob is like filepath.Glob: it returns only paths that exist, and fails only for a cut machine.
func glob(tree files.Tree, pattern string) ([]string, error) {
	found, err := tree.Glob(pattern)
	if !files.HasWildcard(pattern) {
		found[0] = strings.ReplaceAll(pattern, `\\`, `\`)
		var exists bool
		if exists, _, err = tree.Exists(found[0]); !exists {
			found = nil
		}
	}

	if errors.Is(err, ErrCut) {
		return nil, err
	}
	return found, nil
}
