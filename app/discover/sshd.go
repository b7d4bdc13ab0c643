package discover

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"gyrum.ai/internal/format/sshdconfig"
)

// withoutUnreadDropIns lists the files in sshd_config.d that sshd does not read, such as a renamed
// one, and returns all other files. Declaring them would be a problem.
func (p *proposal) withoutUnreadDropIns(files []*file) []*file {
	config, err := sshdconfig.LoadAll(sshdconfig.Source{Read: p.m.readLinked, Glob: p.m.glob}, "")
	if err != nil {
		return files // a check says that it cannot tell
	}

	return slices.DeleteFunc(files, func(f *file) bool {
		isUnread := filepath.Dir(f.path) == sshdconfig.Main+".d" && f.info != nil && config.Skips(f.path)
		if !isUnread || slices.Contains(p.known.Paths, f.path) {
			return false
		}
		p.roleOf(f).omit(f.path, Skipped, "sshd does not read it")
		return true
	})
}

// readLinked returns the content of a file, or nil if there is none.
func (m *Machine) readLinked(path string) ([]byte, error) {
	text, err := os.ReadFile(m.host.path(path))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// glob returns the machine's paths that match a pattern.
func (m *Machine) glob(pattern string) ([]string, error) {
	found, err := filepath.Glob(m.host.path(pattern))
	for i, name := range found {
		found[i] = m.host.name(name)
	}
	return found, err
}
