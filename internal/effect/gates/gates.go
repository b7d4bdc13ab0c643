// Package gates has the names of the files, units and packages that govern who has access to a host. They are one table, with a column
// for each decision that depends on them.
package gates

import (
	"regexp"

	"gyrum.ai/internal/util/lazy"
)

// Use is a column of the table.
type Use int

// The uses.
const (
	// Grants is for a file in which each line admits somebody. An undo that brings a line back restores access.
	Grants Use = 1 << iota
	// Restricts is for a file in which any change may keep somebody out, and for a unit that keeps people out while it runs.
	Restricts
	// HoldsLogins is for a file that may have SSH keys or sudo rules. Only the host knows whether it is read.
	HoldsLogins
	// AffectsLogin is for what a login by SSH is known to depend on.
	AffectsLogin
	// Admits is for a unit through which people log in. An apply never prunes it.
	Admits
)

// table has patterns of paths, and of the names of units and packages. Only a path has a slash.
var table = []struct {
	pattern func() *regexp.Regexp
	uses    Use
}{
	{lazy.Regexp(`/authorized_keys`), Grants | HoldsLogins},
	{lazy.Regexp(`^/etc/ssh/.*keys`), Grants | HoldsLogins},
	{lazy.Regexp(`^/etc/sudoers`), Grants | HoldsLogins},
	{lazy.Regexp(`^/etc/(passwd|shadow|group)$`), Grants | AffectsLogin},
	{lazy.Regexp(`/(authorized_principals[^/]*|[^/]*htpasswd[^/]*|pg_(hba|ident)\.conf|users\.acl)$`), Grants},
	{lazy.Regexp(`^/etc/(exports|dovecot/(users|passwd)|wireguard/.+)$`), Grants},
	{lazy.Regexp(`^/etc/(ssh/sshd_config.*|pam\.d/.+|security/access\..+|hosts\.(allow|deny)|nologin)$`), Restricts | AffectsLogin},
	{lazy.Regexp(`^/etc/(ssh/.*revoked.*|(iptables|ufw)/.+|nftables.*)$`), Restricts},
	{lazy.Regexp(`^/.*\.crl$`), Restricts},
	{lazy.Regexp(`/crl\.pem$`), Restricts},
	{lazy.Regexp(`^/etc/(ssh(/(sshd|ssh_host_).*)?|sudo.*|pam\.d|security(/.*)?|nsswitch\.conf|fail2ban/.*)$`), AffectsLogin},

	{lazy.Regexp(`^(nftables|ufw|firewalld|netfilter-persistent|ip6?tables)\.service$`), Restricts},
	{lazy.Regexp(`^sshd?\.(service|socket)$`), Admits},
	{lazy.Regexp(`^(openssh-server|ssh|sudo(-.*)?|libpam.*|fail2ban(\.service)?)$`), AffectsLogin},
}

// Has reports whether a path, a unit or a package has a use.
func Has(name string, use Use) bool {
	for _, row := range table {
		if row.uses&use != 0 && row.pattern().MatchString(name) {
			return true
		}
	}
	return false
}
