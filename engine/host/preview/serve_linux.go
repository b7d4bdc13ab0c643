package preview

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/fsys"
)

// Serve makes the copy and runs the commands if Start started this process for that purpose. In that case it does not
// return. In every other process it returns at once.
func Serve() {
	if len(os.Args) == 0 || os.Args[0] != processName {
		served.Store(true)
		return
	}
	var a answer
	err := serve(json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout))
	switch {
	case errors.Is(err, io.EOF):
		os.Exit(0)
	case errors.Is(err, unix.EPERM), errors.Is(err, unix.EACCES),
		errors.Is(err, unix.EINVAL), errors.Is(err, unix.ENODEV):
		a.NotAllowed = err.Error()
	default:
		a.Failed = err.Error()
	}
	if json.NewEncoder(os.Stdout).Encode(a) != nil {
		os.Exit(1)
	}
	os.Exit(0)
}

// serve answers orders until there is an error, which is io.EOF after the last one.
func serve(orders *json.Decoder, answers *json.Encoder) error {
	if err := unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0); err != nil {
		return err
	}
	var r *room
	for {
		var o order
		err := orders.Decode(&o)
		if err == nil && r == nil {
			r, err = makeCopy(o)
		}
		if err != nil {
			return err
		}
		if err := addAccounts(o.Accounts, r); err != nil {
			return fmt.Errorf("%v", err)
		}
		var a answer
		for _, spec := range o.Commands {
			outcome, err := r.run(provide(spec))
			if err != nil {
				return fmt.Errorf("%v", err)
			}
			a.Outcomes = append(a.Outcomes, outcome)
		}
		if err := answers.Encode(a); err != nil {
			return err
		}
	}
}

// makeCopy moves this process into a copy with the changes of an order.
func makeCopy(o order) (*room, error) {
	o.Network.build()
	r, err := enterCopy()
	if err != nil {
		return nil, err
	}
	for _, c := range o.Changes {
		if err := makeChange(c); err != nil {
			return nil, fmt.Errorf("%s: %v", c.Path, err)
		}
		r.keep(c.Path)
	}
	r.emptyLogs()
	answerNames()
	return r, limitCapabilities()
}

// makeChange makes the change in the copy.
func makeChange(c host.PathChange) error {
	if c.From != "" {
		return os.Rename(c.From, c.Path)
	}
	if c.Kind != "" {
		_ = os.MkdirAll(filepath.Dir(c.Path), 0o755) // an earlier package of the plan may bring the folder
	}
	if c.Kind == fsys.KindDirectory {
		if err := os.Mkdir(c.Path, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		return setOwner(c)
	}
	remove := os.Remove
	if c.Kind == "" {
		remove = os.RemoveAll
	}
	if err := remove(c.Path); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, unix.ENOTDIR) {
		return err
	}
	switch c.Kind {
	case fsys.KindSymlink:
		return os.Symlink(c.Target, c.Path)
	case fsys.KindFile:
		if err := os.WriteFile(c.Path, c.Content, 0o600); err != nil {
			return err
		}
		return setOwner(c)
	}
	return nil
}

func setOwner(c host.PathChange) error {
	if err := os.Lchown(c.Path, int(c.UID), int(c.GID)); err != nil {
		return err
	}
	return unix.Chmod(c.Path, c.Mode)
}
