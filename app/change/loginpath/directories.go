package loginpath

import (
	"os/user"
	"path"
	"slices"
	"strings"
)

// Holds reports whether a directory contains the keys of a user or the configuration of sshd, sudo or PAM. It serves only a warning
// before a change that no undo could reverse.
func Holds(dir, login string) bool {
	needed := []string{"/etc/ssh/sshd_config.d", "/etc/sudoers.d", "/etc/pam.d"}
	if account, err := user.Lookup(login); err == nil {
		needed = append(needed, path.Join(account.HomeDir, ".ssh"))
	}
	prefix := strings.TrimSuffix(path.Clean(dir), "/") + "/"
	return slices.ContainsFunc(needed, func(p string) bool { return strings.HasPrefix(p+"/", prefix) })
}
