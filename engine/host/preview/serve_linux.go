package preview

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/host/process"
)

// Serve makes the copy and runs the commands if Start started this process for that purpose. In that case it does not
// return. In every other process it returns at once.
func Serve() {
	if len(os.Args) == 0 || os.Args[0] != processName {
		served.Store(true)
		return
	}
	var a answer
	outcomes, err := serve()
	switch {
	case errors.Is(err, unix.EPERM), errors.Is(err, unix.EACCES), errors.Is(err, unix.EINVAL):
		a.NotAllowed = err.Error()
	case err != nil:
		a.Failed = err.Error()
	default:
		a.Outcomes = outcomes
	}
	if json.NewEncoder(os.Stdout).Encode(a) != nil {
		os.Exit(1)
	}
	os.Exit(0)
}

func serve() ([]host.CommandOutcome, error) {
	if err := unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0); err != nil {
		return nil, err
	}
	var o order
	if err := json.NewDecoder(os.Stdin).Decode(&o); err != nil {
		return nil, err
	}
	allowAnyAddress()
	limitAddresses(o.Addresses)
	if err := enterCopy(); err != nil {
		return nil, err
	}
	for _, c := range o.Changes {
		if err := makeChange(c); err != nil {
			return nil, fmt.Errorf("%s: %v", c.Path, err)
		}
	}
	answerNames()
	if err := limitCapabilities(); err != nil {
		return nil, err
	}
	var outcomes []host.CommandOutcome
	for _, spec := range o.Commands {
		outcome, err := process.Commands{}.Run(context.Background(), provide(spec))
		if err != nil {
			return nil, fmt.Errorf("%v", err)
		}
		outcomes = append(outcomes, outcome)
	}
	return outcomes, nil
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
