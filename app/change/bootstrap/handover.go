package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/format/systemctl"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/initroot"
	"gyrum.ai/internal/util/tool"
)

// Applied returns the marker of this machine's bootstrap. It is zero if that has not succeeded, or if the state directory is a copy from
// another machine.
func Applied(system fsys.ReadFS, stateDir string) Marker {
	var m Marker
	if _, err := fileOf(Apply).Read(files.Own(system), stateDir, &m); err != nil || m.Machine != journal.Machine(system) {
		return Marker{}
	}
	return m
}

// RestartAgent restarts the agent if it runs, because it reads its catalog directory and host name only when it starts.
func RestartAgent(ctx context.Context) error {
	if initroot.Check() != nil {
		return nil
	}
	state, err := tool.Systemctl(ctx, time.Minute, "is-active", "gyrum-agent.service")
	if err != nil || !systemctl.IsActive(state) {
		return err
	}
	_, err = tool.Systemctl(ctx, time.Minute, "try-restart", "--no-block", "gyrum-agent.service")
	return err
}

// SetCatalog sets GYRUM_CATALOG in an existing environment file of systemd. The other lines stay.
func (b *Bootstrap) SetCatalog(file, dir string) error {
	file, err := filepath.EvalSymlinks(file)
	if err != nil {
		return err
	}
	raw, err := os.ReadFile(file)
	info, statErr := os.Stat(file)
	setting, valueErr := envfile.Write(map[string]string{"GYRUM_CATALOG": dir})
	if err := errors.Join(err, statErr, valueErr); err != nil {
		return err
	}
	assignment := string(setting[strings.Index(string(setting), "GYRUM_CATALOG="):])
	var text strings.Builder
	for line := range strings.Lines(string(raw)) {
		if name, _, _ := strings.Cut(line, "="); strings.TrimSpace(name) == "GYRUM_CATALOG" {
			text.WriteString(assignment)
			assignment = ""
		} else {
			text.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	owner := files.Owner{Mode: uint32(info.Mode().Perm()), UID: uint32(os.Geteuid()), GID: uint32(os.Getegid())}
	return files.NewWriteTree(b.System, owner.UID).Replace(file, []byte(text.String()+assignment), owner)
}

// Copy puts a private copy of the catalog in dir into b.Folder. Like a fetch, it replaces only what a bootstrap has put there.
func (b *Bootstrap) Copy(ctx context.Context, dir string) error {
	if inside, err := filepath.Rel(dir, b.Folder); err == nil && filepath.IsLocal(inside) {
		return fmt.Errorf("%s cannot be copied into itself: make root its owner", dir)
	}
	if err := b.claim(); err != nil {
		return err
	}
	next := b.Folder + ".new"
	if err := errors.Join(os.RemoveAll(next), os.MkdirAll(filepath.Dir(next), 0o755)); err != nil {
		return err
	}
	defer os.RemoveAll(next)
	if err := copyTree(dir, next); err != nil {
		return err
	}
	if err := b.Sync(ctx, next); err != nil {
		return err
	}
	return replace(b.Folder, next)
}

// copyTree copies a catalog and records the digest of its files. It leaves out git's directories, whose configuration can name programs.
func copyTree(from, to string) error {
	root, err := os.OpenRoot(from)
	if err != nil {
		return err
	}
	defer root.Close()
	err = fs.WalkDir(root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		switch target := filepath.Join(to, name); {
		case err != nil:
			return err
		case e.Name() == ".git" && e.IsDir():
			return fs.SkipDir
		case e.Name() == ".git", name == unpacked:
		case e.IsDir():
			return os.Mkdir(target, 0o700)
		case e.Type() == fs.ModeSymlink:
			link, err := root.Readlink(name)
			if err != nil {
				return err
			}
			return os.Symlink(link, target)
		case e.Type().IsRegular():
			info, statErr := e.Info()
			raw, err := root.ReadFile(name)
			if err := errors.Join(statErr, err); err != nil {
				return err
			}
			return os.WriteFile(target, raw, info.Mode()&0o755)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return seal(to)
}
