package hostscan

import (
	"cmp"
	"path/filepath"
	"slices"

	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/util/lazy"
)

var (
	// readable matches files that have no secrets although their mode is restrictive.
	readable = lazy.Regexp(`^/etc/(sudoers|ufw/|cron|ssh/sshd_config|security/limits|postgresql/.*\.conf$)`,
		`/\.ssh/(authorized_keys|known_hosts|[^/]+\.pub)$`, `^`+crontab.UserDir)
	// CredentialFile matches files whose syntax does not reveal that they hold passwords.
	CredentialFile = lazy.Regexp(`/(\.?pgpass|sasl_passwd|passwd\.client|(pap|chap)-secrets|rsyncd\.secrets|pgbouncer/userlist\.txt)$`)
	// DerivedFile matches the files that useradd maintains for each user.
	DerivedFile = lazy.Regexp(`^/etc/sub[ug]id$`)
)

// IsPrivate reports whether a file of a copy may hold a secret, because other users cannot read it.
func (s State) IsPrivate(path string, machine func(string) Entry) bool {
	return s.IsClosed(path, machine) && !readable().MatchString(path)
}

// IsClosed reports whether other users cannot read a file of a copy, which is not one of /etc/skel.
func (s State) IsClosed(path string, machine func(string) Entry) bool {
	const read, search = 4, 1
	othersMay := func(path string, permission byte) bool {
		digit := cmp.Or(s.At(path, machine).Mode, "0000")[3] - '0'
		return digit&permission != 0
	}
	closed := !othersMay(path, read) || slices.ContainsFunc(Parents(path), func(dir string) bool { return !othersMay(dir, search) })
	return closed && s.Files[path].Digest != machine("/etc/skel/"+filepath.Base(path)).Digest
}
