package sshd

import (
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/gates"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/util/lazy"
)

var loginCommand = lazy.Regexp(`\b(sshd|ssh\.s\w+|sshd_config|authorized_keys|sudoers|usermod|userdel|deluser|gpasswd|chpasswd|passwd|chage|chsh)\b`)

// AffectsLogin reports whether a resource has one of the names that are known to matter for a user's login by SSH.
// Many other changes lock a user out too, so this is only a guess for the time in which the effect of a change cannot be observed yet.
func (srv *Server) AffectsLogin(ctx context.Context, res *drift.Resource, user string) bool {
	_, _, isTable := nftables.Declared(res)
	if isTable || ufw.Declares(res) || ChangesFirewallOpaquely(res) || srv.ConfiguredBy(ctx, res) {
		return true
	}
	entry, _ := srv.host.User(user) // without it, only the name is known
	switch kind, name := res.Owned(); {
	case kind == drift.Package || kind == drift.Unit:
		return gates.Has(name, gates.AffectsLogin)
	case kind == drift.User:
		return name == user
	case kind == drift.AccountGroup:
		groups, err := entry.Groups()
		return err != nil || slices.Contains(groups, name)
	case res.Traits().Checks(drift.ConflictSSHKey), res.Traits().Checks(drift.ConflictMembership):
		return res.Text("user") == user
	case declares.Path(res) == "":
		return loginCommand().MatchString(declares.Script(res)) || restartsSSHD().MatchString(declares.Script(res))
	}
	p := declares.Path(res)
	if gates.Has(p, gates.AffectsLogin) || p == entry.Shell {
		return true
	}
	if rest, inHome := strings.CutPrefix(p, path.Clean(entry.Home)+"/"); inHome && slices.Contains([]string{".bashrc", ".zshenv", ".cshrc", ".ssh/rc"}, rest) {
		return true
	}
	config, err := srv.configFor(entry)
	f := Key{User: entry, config: config}
	if err == nil {
		err = srv.locate(&f)
	}
	if err != nil {
		return mayConfigure(p)
	}
	for _, setting := range slices.Concat(f.config.Possible("trustedusercakeys", "none"), f.config.Possible("revokedkeys", "none")) {
		f.shared = append(f.shared, setting.Args[0])
	}
	return slices.Contains(slices.Concat(f.keyPaths(), f.others, f.shared), p)
}

// LoginAfterReboot returns why nobody could log in by SSH after a reboot, or "" if no reason is
// known.
func (srv *Server) LoginAfterReboot(ctx context.Context) string {
	if p := srv.portsInFiles(ctx, nil, nil); len(p.configured) > 0 && len(p.boot) == 0 {
		return "neither " + sshService + " nor " + sshSocket + " is enabled"
	}
	return ""
}
