package secrets

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Value decrypts a secret.
func (v *Vault) Value(file string) ([]byte, error) {
	sealed, err := v.root.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errors.New("the file does not exist; " + cmp.Or(v.Namesake(file), "create it with gyrum secret set"))
	}
	if err != nil {
		return nil, err
	}
	return v.decrypt(sealed)
}

// Namesake asks whether the user means a host's secret with the same base name as a file. It returns "" if there is none.
func (v *Vault) Namesake(file string) string {
	found, _ := fs.Glob(v.root.FS(), Dir+"/*/"+strings.TrimSuffix(path.Base(file), ".age")+".age") // a name that is a malformed pattern has no namesake
	if len(found) == 0 || slices.Contains(found, file) {
		return ""
	}
	return "did you mean " + strings.Join(found, " or ") + "?"
}

// Editor lets a person edit a value.
type Editor struct {
	// Env is the person's environment. VISUAL or EDITOR has the command.
	Env []string
	// Warn is called if the value has to be written to a disk.
	Warn func(text string)
}

// editorExit is how long an editor may take to end after gyrum was interrupted.
const editorExit = 2 * time.Second

func (e Editor) getenv(name string) string {
	for _, pair := range slices.Backward(e.Env) {
		if value, found := strings.CutPrefix(pair, name+"="); found {
			return value
		}
	}
	return ""
}

// directory returns where the editor's files are created, which is in memory if possible.
func (e Editor) directory() string {
	candidates := []string{e.getenv("XDG_RUNTIME_DIR"), "/dev/shm", os.TempDir()}
	if at := slices.IndexFunc(candidates, isWritableMemory); at >= 0 {
		return candidates[at]
	}
	e.Warn("this machine has no file system in memory, so the value is in " + os.TempDir() + " until the editor ends")
	return os.TempDir()
}

// Edit returns the value as the person has saved it. The editor gets a private directory, so that its swap and backup files are
// removed too. name is that of the file there.
func (e Editor) Edit(ctx context.Context, name string, value []byte) (edited []byte, err error) {
	dir, err := os.MkdirTemp(e.directory(), "gyrum-secret-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	file := filepath.Join(dir, name)
	if err := os.WriteFile(file, value, 0o600); err != nil {
		return nil, err
	}
	command := cmp.Or(e.getenv("VISUAL"), e.getenv("EDITOR"), "vi")
	editor := exec.CommandContext(ctx, "/bin/sh", "-c", "exec "+command+` "$1"`, "editor", file)
	editor.Env, editor.Stdin, editor.Stdout, editor.Stderr = e.Env, os.Stdin, os.Stdout, os.Stderr
	editor.Cancel = func() error { return editor.Process.Signal(syscall.SIGTERM) }
	editor.WaitDelay = editorExit
	if err := editor.Run(); err != nil {
		return nil, fmt.Errorf("the editor %q failed: %w; name another in VISUAL or EDITOR", command, err)
	}
	edited, err = os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if !bytes.Contains(value, []byte("\n")) && bytes.Count(edited, []byte("\n")) == 1 { // editors end the last line
		edited = bytes.TrimSuffix(edited, []byte("\n"))
	}
	return edited, nil
}
