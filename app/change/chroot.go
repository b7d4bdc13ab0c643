package change

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/record/state"
)

// This file prepares a chroot or a container build for an apply, and removes the apply's traces.

const (
	// ChrootStateDir holds the journal for the duration of the apply.
	ChrootStateDir = "/run/gyrum-image"
	// PolicyProgram is the program that Debian's maintainer scripts ask before they start a
	// service.
	PolicyProgram = "/usr/sbin/policy-rc.d"

	savedPolicy = PolicyProgram + ".gyrum-saved"
	// denial is harmless on the booted system if a killed apply leaves it behind.
	denial = "#!/bin/sh\n# Written by gyrum apply --image.\n[ -d " + ChrootStateDir + " ] || exit 0\nexit 101\n"
)

// BeginChroot locks the image and removes what a killed apply left. With deny, packages start no
// services until end is called.
func BeginChroot(deny bool) (end func() error, err error) {
	lock, err := os.Open("/")
	if err != nil {
		return nil, err
	}
	if err := state.LockFile(lock, state.Exclusive|state.NoWait); errors.Is(err, state.ErrLocked) {
		lock.Close()
		return nil, &journal.LockedError{Path: "/"}
	}
	transient := []string{ChrootStateDir}
	for _, dir := range []string{"/var/cache/gyrum", "/var/lib/gyrum"} { // installing gyrum's package fills them
		if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
			transient = append(transient, dir)
		}
	}
	clean := func() error {
		err := restorePolicy()
		for _, dir := range transient {
			err = errors.Join(err, os.RemoveAll(dir))
		}
		return err
	}
	end = func() error { return errors.Join(clean(), lock.Close()) }
	if err = clean(); err == nil && deny {
		if err = os.Rename(PolicyProgram, savedPolicy); err == nil || errors.Is(err, fs.ErrNotExist) {
			err = os.WriteFile(PolicyProgram, []byte(denial), 0o755)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("the image cannot be prepared; --image needs root: %w", errors.Join(err, end()))
	}
	return end, nil
}

// restorePolicy puts the image's own policy back, unless a package or a command has installed another one.
func restorePolicy() error {
	text, err := os.ReadFile(PolicyProgram)
	if err == nil && string(text) != denial {
		return os.RemoveAll(savedPolicy)
	}
	if err := os.Rename(savedPolicy, PolicyProgram); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if string(text) == denial {
		return os.Remove(PolicyProgram)
	}
	return nil
}
