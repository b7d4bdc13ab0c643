package sshd

import (
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
)

// decisive returns the reason that decides about a key. If the catalog itself keeps the key out,
// nothing else matters. A guess comes last.
func decisive(all []drift.Reason) drift.Reason {
	for _, code := range []string{drift.Overruled, drift.KeyIgnored, drift.Uncertain} {
		at := slices.IndexFunc(all, func(why drift.Reason) bool { return why.Code == code })
		if at >= 0 {
			return all[at]
		}
	}
	return drift.Reason{}
}

// refusal returns the reason for a fact that keeps a key out.
func refusal(isDeclared bool, fact, remedy string) drift.Reason {
	if isDeclared {
		return drift.Reason{Code: drift.Overruled, Text: fact + ", as declared"}
	}
	return drift.Reason{Code: drift.KeyIgnored, Text: fact + "; " + remedy}
}

// refusalBy is refusal for a setting of sshd. Its position completes the remedy.
func (srv *Server) refusalBy(f Key, keyword, fact, remedy string) drift.Reason {
	sources := f.config.Sources(strings.ToLower(keyword))
	isDeclared := slices.ContainsFunc(sources, func(at sshdconfig.Position) bool {
		if at.File == "" {
			return srv.declaresOptions()
		}
		text, err := srv.host.ReadSettings(at.File)
		return err == nil && srv.host.DeclaresLine(at.File, text, at.Line)
	})

	if len(sources) > 0 {
		remedy += " in " + sources[0].String()
	}
	return refusal(isDeclared, fact, remedy+" and reload sshd, or declare the key absent")
}

// openToOthers returns what sshd's StrictModes objects to. Debian's sshd accepts that a user's own
// group can write.
func (srv *Server) openToOthers(f Key) string {
	if f.config.Always("strictmodes", "no", "yes") {
		return ""
	}
	for _, p := range f.keyPaths() {
		s, _, err := srv.host.ResourceTree().Follow(p)
		if err == nil && s.Exists && s.UID != 0 && s.UID != f.User.UID {
			return p // the owner can always write to it
		}
		if err != nil || !s.Exists || s.Mode&0o022 == 0 {
			continue
		}

		group, err := srv.host.GroupName(s.GID)
		if s.Mode&0o002 != 0 || err != nil || group != f.User.Name {
			return p
		}
	}
	return ""
}

// whyIgnored returns the known reasons why sshd will not accept the key although it is in its file.
func (srv *Server) whyIgnored(f Key) (all []drift.Reason) {
	if !f.config.Found {
		return nil
	}

	if !f.read {
		all = append(all, srv.refusalBy(f, "AuthorizedKeysFile", "sshd does not read "+f.Path,
			"add .ssh/authorized_keys to AuthorizedKeysFile"))
	}
	all = append(all, srv.whyExcluded(f)...)
	if srv.revoked(f) {
		list := f.config.Possible("revokedkeys")[0].Args[0]
		all = append(all, refusal(srv.host.Owner(list) != nil, "the key is in sshd's RevokedKeys file",
			"declare it absent, or remove it from "+list))
	}

	if f.config.Always("usepam", "no", "no") {
		entry, err := srv.host.Shadow(f.User.Name)
		if err == nil && entry.Locked() {
			user := srv.host.DeclaredUser(f.User.Name)
			isDeclared := user != nil && string(user.Field("locked")) == "true"
			all = append(all, refusal(isDeclared, "with UsePAM no, sshd refuses the locked account "+f.User.Name,
				"run usermod -p '*' "+f.User.Name+" to allow keys only"))
		}
	}
	return append(all, srv.whyUnreadable(f)...)
}

// whyExcluded returns the settings that keep all keys of the user out, from any address.
func (srv *Server) whyExcluded(f Key) (all []drift.Reason) {
	name := f.User.Name
	if f.config.Always("pubkeyauthentication", "no", "yes") {
		all = append(all, srv.refusalBy(f, "PubkeyAuthentication", "sshd has PubkeyAuthentication no for "+name,
			"set it to yes"))
	}
	if f.User.UID == 0 && f.config.Always("permitrootlogin", "no", "prohibit-password") {
		all = append(all, srv.refusalBy(f, "PermitRootLogin", "sshd has PermitRootLogin no",
			"set it to prohibit-password"))
	}

	keyword, _ := f.config.Excluded() // unknown groups prove nothing
	if keyword != "" {
		all = append(all, srv.refusalBy(f, keyword, "sshd's "+keyword+" keeps "+name+" out", "change that list"))
	}
	return all
}

// whyUnreadable returns why sshd cannot open the key's file.
func (srv *Server) whyUnreadable(f Key) (all []drift.Reason) {
	for _, p := range f.keyPaths() {
		s, real, err := srv.host.ResourceTree().Follow(p)
		if err != nil || !s.Exists {
			continue
		}

		needed := uint32(0o011)
		if p == f.Path {
			needed = 0o044
			have, want, err := srv.host.WrongLabel(real, s.Kind)
			if err == nil && want != "" {
				all = append(all, reason(drift.Uncertain,
					"sshd may be denied %s, whose SELinux label is %s; run restorecon on it", p, have))
			}
		}

		if f.User.UID != 0 && s.UID != f.User.UID && s.Mode&needed == 0 {
			remedy := "run chmod o+rX " + p
			if f.inHome() {
				remedy = "run chown " + f.User.Name + " " + p
			}
			all = append(all, refusal(false, "sshd reads keys as "+f.User.Name+", who has no access to "+p, remedy))
		}
	}
	return all
}

// revoked reports whether sshd's RevokedKeys file lists the key as text. An unreadable list
// proves nothing.
func (srv *Server) revoked(f Key) bool {
	return !slices.ContainsFunc(f.config.Possible("revokedkeys", "none"), func(s sshdconfig.Setting) bool {
		text, err := srv.host.ReadSettings(s.Args[0])
		return err != nil || f.Line.Inspect(text).Managed == 0
	})
}

// whyRefused returns why sshd refuses a login with a key that it finds.
func (srv *Server) whyRefused(f Key) (all []drift.Reason) {
	if !f.config.Found {
		return nil
	}

	allowsKeys := func(s sshdconfig.Setting) bool {
		return s.Args[0] == "any" || strings.Contains(strings.Join(s.Args, " "), "publickey")
	}
	if !slices.ContainsFunc(f.config.Possible("authenticationmethods", "any"), allowsKeys) {
		all = append(all, srv.refusalBy(f, "AuthenticationMethods", "sshd's AuthenticationMethods lacks publickey",
			"add that method"))
	}

	hasCommand := strings.Contains(strings.ToLower(f.Line.Line), `command="`)
	if f.User.UID == 0 && f.config.Always("permitrootlogin", "forced-commands-only", "") && !hasCommand {
		all = append(all, srv.refusalBy(f, "PermitRootLogin",
			"sshd has PermitRootLogin forced-commands-only, and the key has no command option",
			"give the key that option, or set prohibit-password"))
	}

	namesAlgorithms := !f.config.Always("pubkeyacceptedalgorithms", "", "") ||
		!f.config.Always("pubkeyacceptedkeytypes", "", "")
	if strings.Contains(f.Line.Line, "ssh-dss AAAA") && !namesAlgorithms {
		all = append(all, refusal(false, "sshd does not accept DSA keys", "declare an Ed25519 key in its place"))
	}

	name := f.User.Name
	shell, _, err := srv.host.Tree().Follow(f.User.Shell)
	if err == nil && !shell.Exists {
		all = append(all, refusal(false, "sshd refuses "+name+", whose shell "+f.User.Shell+" does not exist",
			"install it, or declare the user with another shell"))
	}

	entry, err := srv.host.Shadow(name)
	if err == nil && entry.Expired(time.Now()) {
		user := srv.host.DeclaredUser(name)
		all = append(all, refusal(user != nil && user.Text("expires") != "", "the account "+name+" has expired",
			"run chage -E -1 "+name+", or declare the key absent"))
	}
	return all
}
