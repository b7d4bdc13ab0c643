package download

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"syscall"
)

const nobody = 65534

// dropPrivileges makes a process of root one of the named user, or of nobody if that user does not exist.
func dropPrivileges(name string) error {
	if os.Geteuid() != 0 || name == "root" {
		return nil
	}
	uid, gid := nobody, nobody
	if u, err := user.Lookup(name); err == nil {
		uid, gid = number(u.Uid, nobody), number(u.Gid, nobody)
	}
	if err := errors.Join(syscall.Setgroups(nil), syscall.Setgid(gid), syscall.Setuid(uid)); err != nil {
		return fmt.Errorf("cannot switch to the user %s: %w; in a container with only one user, set APT::Sandbox::User to root", name, err)
	}
	return nil
}
