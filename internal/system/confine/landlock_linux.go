package confine

import (
	"errors"
	"fmt"

	"github.com/landlock-lsm/go-landlock/landlock"
	ll "github.com/landlock-lsm/go-landlock/landlock/syscall"
	"golang.org/x/sys/unix"
)

// writeRights are the rights that change something. ioctl(2) on devices stays allowed, since terminals need it.
const writeRights landlock.AccessFSSet = ll.AccessFSWriteFile | ll.AccessFSTruncate | ll.AccessFSRefer |
	ll.AccessFSRemoveDir | ll.AccessFSRemoveFile | ll.AccessFSMakeChar | ll.AccessFSMakeDir | ll.AccessFSMakeReg |
	ll.AccessFSMakeSock | ll.AccessFSMakeFifo | ll.AccessFSMakeBlock | ll.AccessFSMakeSym

// landlockABI returns the version of the kernel's Landlock interface.
func landlockABI() (int, error) {
	abi, err := ll.LandlockGetABIVersion()
	switch {
	case errors.Is(err, unix.ENOSYS):
		return 0, errors.New("the kernel has no Landlock")
	case errors.Is(err, unix.EOPNOTSUPP):
		return 0, errors.New("this kernel has Landlock switched off (see the boot option lsm=)")
	case err != nil:
		return 0, fmt.Errorf("landlock: %w", err)
	}
	return abi, nil
}

// restrictWrites takes the right to write from every thread, except below the folders.
func restrictWrites(folders []string) (abi int, err error) {
	if abi, err = landlockABI(); err != nil {
		return 0, err
	}
	below := landlock.RWDirs(folders...)
	if abi >= 2 { // the first version never lets a file move to another folder
		below = below.WithRefer()
	}
	devices := landlock.RWFiles(writableDevices...).IgnoreIfMissing()
	return abi, landlock.Config{HandledAccessFS: writeRights}.BestEffort().RestrictPaths(below, devices)
}
