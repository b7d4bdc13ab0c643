package own

import (
	"path"

	"gyrum.ai/internal/system/fsys"
)

// On returns a file system of package fsys as Places.
func On(system fsys.ReadFS) Places { return tree{system} }

type tree struct{ system fsys.ReadFS }

func (t tree) Lstat(p string) (fsys.Info, error) {
	once := cursor{system: t.system}
	defer once.close()
	return once.Lstat(p)
}

func (t tree) Readlink(p string) (string, error) {
	once := cursor{system: t.system}
	defer once.close()
	return once.Readlink(p)
}

// cursor keeps the directory of its last question open, so that a walk along a path opens each directory once.
type cursor struct {
	system fsys.ReadFS
	dir    fsys.ReadDir
	path   string
}

func (c *cursor) Lstat(p string) (fsys.Info, error) {
	err := c.moveTo(path.Dir(p))
	if err != nil {
		return fsys.Info{}, err
	}
	if p == "/" {
		return c.dir.Stat()
	}
	return c.dir.Lstat(path.Base(p))
}

func (c *cursor) Readlink(p string) (string, error) {
	err := c.moveTo(path.Dir(p))
	if err != nil {
		return "", err
	}
	return c.dir.Readlink(path.Base(p))
}

func (c *cursor) moveTo(dir string) error {
	if dir == c.path {
		return nil
	}
	var next fsys.ReadDir
	var err error
	if path.Dir(dir) == c.path {
		next, err = c.dir.OpenDir(path.Base(dir))
	} else {
		next, err = Open(c.system, dir)
	}
	if err != nil {
		return err
	}
	c.close()
	c.dir = next
	c.path = dir
	return nil
}

func (c *cursor) close() {
	if c.dir != nil {
		c.dir.Close()
	}
}

// Open opens a folder by a path from Resolve. It follows no symlink.
func Open(system fsys.ReadFS, real string) (fsys.ReadDir, error) {
	at, err := system.Root()
	for _, name := range steps(real) {
		if err != nil {
			return nil, err
		}
		var next fsys.ReadDir
		next, err = at.OpenDir(name)
		at.Close()
		at = next
	}
	return at, err
}
