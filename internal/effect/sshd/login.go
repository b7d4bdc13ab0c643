package sshd

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/gates"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/util/lazy"
)

var loginCommand = lazy.Regexp(`\b(sshd|ssh\.s\w+|sshd_config|authorized_keys|sudoers|usermod|userdel|deluser|gpasswd|chpasswd|passwd|chage|chsh)\b`)

// AffectsLogin returns a test of whether a resource has one of the names that are known to matter
// for a user's login by SSH. Many other changes lock a user out too, so this is only a guess for
// the time in which the effect of a change cannot be observed yet. The test reads the account and
// sshd's configuration once, so it serves for one plan.
func (srv *Server) AffectsLogin(ctx context.Context, user string) func(*drift.Resource) bool {
	entry, _ := srv.host.User(user) // without it, only the name is known
	keyFiles := sync.OnceValues(func() ([]string, error) { return srv.keyFilesOf(entry) })

	return func(res *drift.Resource) bool {
		_, _, isTable := nftables.Declared(res)
		if isTable || ufw.Declares(res) || ChangesFirewallOpaquely(res) || srv.ConfiguredBy(ctx, res) {
			return true
		}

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
			script := declares.Script(res)
			return loginCommand().MatchString(script) || restartsSSHD().MatchString(script)
		}

		p := declares.Path(res)
		if gates.Has(p, gates.AffectsLogin) || runsAtLogin(p, entry) {
			return true
		}

		files, err := keyFiles()
		if err != nil {
			return mayConfigure(p)
		}
		return slices.Contains(files, p)
	}
}

// runsAtLogin reports whether a file is a user's shell, or a script that precedes each command.
func runsAtLogin(file string, u User) bool {
	rest, inHome := strings.CutPrefix(file, path.Clean(u.Home)+"/")
	return file == u.Shell || inHome && slices.Contains([]string{".bashrc", ".zshenv", ".cshrc", ".ssh/rc"}, rest)
}

// keyFilesOf returns the files from which sshd reads the keys that it accepts or refuses for a user.
func (srv *Server) keyFilesOf(u User) ([]string, error) {
	config, err := srv.configFor(u)
	if err != nil {
		return nil, err
	}

	f := Key{User: u, config: config}
	if err := srv.locate(&f); err != nil {
		return nil, err
	}

	files := slices.Concat(f.keyPaths(), f.others, f.shared)
	for _, name := range []string{"trustedusercakeys", "revokedkeys"} {
		for _, setting := range config.Possible(name, "none") {
			files = append(files, setting.Args[0])
		}
	}
	return files, nil
}

// LoginAfterReboot returns why nobody could log in by SSH after a reboot, or "" if no reason is
// known.
func (srv *Server) LoginAfterReboot(ctx context.Context) string {
	if p := srv.portsInFiles(ctx, nil, nil); len(p.configured) > 0 && len(p.boot) == 0 {
		return "neither " + sshService + " nor " + sshSocket + " is enabled"
	}
	return ""
}
