package initroot

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"sync"

	"gyrum.ai/internal/format/mounttab"
)

var mountinfo = mounttab.InfoPath("1")

// kept is the mount table of PID 1, opened while this process had all its privileges.
var kept struct {
	sync.Mutex
	file *os.File
}

// KeepMountTable opens the mount table of PID 1. Call it before dropping capabilities: if /proc is mounted with hidepid=, opening the file
// can take CAP_SYS_PTRACE, but reading it does not.
func KeepMountTable() {
	kept.Lock()
	defer kept.Unlock()
	if kept.file == nil {
		kept.file, _ = os.Open(mountinfo) // MountTable reports the error
	}
}

// MountTable returns the present mountinfo of PID 1.
func MountTable() ([]byte, error) {
	text, err := os.ReadFile(mountinfo)
	if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
		return text, err
	}
	kept.Lock()
	defer kept.Unlock()
	if kept.file == nil {
		return nil, errors.New("hidepid= hides " + mountinfo + "; run as root, and give gyrum's units the group in /proc's gid= with SupplementaryGroups=")
	}
	if _, err := kept.file.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	return io.ReadAll(kept.file)
}
