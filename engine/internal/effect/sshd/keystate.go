package sshd

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/host/lines"
	"gyrum.ai/engine/internal/effect/sshdconfig"
)

// maxKeyFile is the size in bytes of the largest file with keys that is read.
const maxKeyFile = 4 << 20

// KeyState is what sshd makes of a key. The reply of the capability ssh_key_state has the same fields, and describes them.
type KeyState struct {
	lines.State
	Home, Path, Open, Ignored string
	Copies                    []string
	Shared                    string
	Unverified                bool
	Accepted                  string
}

// Inspect finds out whether a key is in the user's files, and whether sshd accepts it.
func (srv *Server) Inspect(f Key) (KeyState, error) {
	reply := KeyState{Path: f.Path}
	if f.Renamed || f.Path == "" { // of a user whom a package or a command creates, the home folder is unknown
		return reply, nil
	}
	var err error
	reply.State, err = srv.inspectKey(f, f.Path)
	if err != nil {
		return reply, err
	}
	if f.inHome() {
		if h, _, err := srv.host.ResourceTree().Follow(path.Clean(f.User.Home)); err != nil {
			return reply, err
		} else if !h.Exists {
			reply.Home = path.Clean(f.User.Home)
		}
	}
	if !f.User.Exists {
		return reply, nil
	}
	reply.Copies, err = srv.keyCopies(f)
	if !f.absent {
		reply.Open, reply.Ignored = srv.openToOthers(f), cmp.Or(srv.whyIgnored(f), srv.whyRefused(f), srv.ignoredByListener(f))
		return reply, nil
	}
	if reply.Managed > 0 || len(reply.Copies) > 0 {
		return reply, nil // an unreadable file must not keep the key in the others
	}
	for _, p := range f.shared {
		text, unread := srv.host.ReadSettings(p)
		err = cmp.Or(err, unread)
		if f.Line.Inspect(text).Managed > 0 {
			reply.Shared = p
		}
	}
	reply.Accepted = srv.acceptedByListener(f)
	reply.Unverified = !f.config.Always("authorizedkeyscommand", "none", "none") && !srv.revoked(f)
	return reply, err
}

// inspectKey counts the lines with the key in a file, which need not exist.
func (srv *Server) inspectKey(f Key, p string) (lines.State, error) {
	s, err := srv.host.ResourceTree().Stat(p)
	switch {
	case s.BadParent != nil:
		return lines.State{}, fault.New(fault.Invalid, "%s is a %s, not a directory", s.BadParent.Path, s.BadParent.Kind)
	case err != nil || !s.Exists:
		return lines.State{}, err
	case s.Kind != fsys.KindFile:
		return lines.State{}, fault.New(fault.Invalid, "%s is a %s, not a file", p, s.Kind)
	}
	text, err := srv.host.ResourceTree().Read(p, maxKeyFile)
	return f.Line.Inspect(text), err
}

// keyCopies returns the other files that must change, and the error of the first one that cannot be read.
func (srv *Server) keyCopies(f Key) (copies []string, unread error) {
	for _, p := range f.others {
		p, err := srv.behindRootsLinks(p)
		var s lines.State
		if err == nil {
			s, err = srv.inspectKey(f, p)
		}
		unread = cmp.Or(unread, err)
		if s.Managed > s.Same || f.absent && s.Managed > 0 {
			copies = append(copies, p)
		}
	}
	return copies, unread
}

// openToOthers returns what sshd's StrictModes objects to. Debian's sshd accepts that a user's own group can write.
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
		if group, err := srv.host.GroupName(s.GID); s.Mode&0o002 != 0 || err != nil || group != f.User.Name {
			return p
		}
	}
	return ""
}

// whyIgnored returns why sshd will not accept the key although it is in its file, or "" if no reason is known.
func (srv *Server) whyIgnored(f Key) string {
	switch refused := refusesUser(f.config, f.User); {
	case !f.config.Found:
		return ""
	case !f.read:
		return "sshd does not read " + f.Path + ": add a per-user file to AuthorizedKeysFile, such as .ssh/authorized_keys or /etc/ssh/keys/%u"
	case f.config.Always("pubkeyauthentication", "no", "yes"):
		return "sshd has PubkeyAuthentication no for " + f.User.Name
	case refused != "":
		return refused
	case srv.revoked(f):
		return "the key is in sshd's RevokedKeys file"
	}
	if f.config.Always("usepam", "no", "no") {
		if entry, err := srv.host.Shadow(f.User.Name); err == nil && entry.Locked() {
			return "with UsePAM no, sshd refuses a locked account: run usermod -p '*' " + f.User.Name + " to allow keys only"
		}
	}
	for _, p := range f.keyPaths() {
		s, real, err := srv.host.ResourceTree().Follow(p)
		if err != nil || !s.Exists {
			continue
		}
		needed := uint32(0o011)
		if p == f.Path {
			needed = 0o044
			if have, want, err := srv.host.WrongLabel(real, s.Kind); err == nil && want != "" {
				return "sshd may be denied " + p + ", whose SELinux label is " + have + ": run restorecon on it"
			}
		}
		if f.User.UID != 0 && s.UID != f.User.UID && s.Mode&needed == 0 {
			return "sshd reads keys as " + f.User.Name + ", who has no access to " + p
		}
	}
	return ""
}

// revoked reports whether sshd's RevokedKeys file lists the key as text. An unreadable list proves nothing.
func (srv *Server) revoked(f Key) bool {
	return !slices.ContainsFunc(f.config.Possible("revokedkeys", "none"), func(s sshdconfig.Setting) bool {
		text, err := srv.host.ReadSettings(s.Args[0])
		return err != nil || f.Line.Inspect(text).Managed == 0
	})
}

// whyRefused returns why sshd refuses a login with a key that it finds, or "".
func (srv *Server) whyRefused(f Key) string {
	if !f.config.Found {
		return ""
	}
	allowsKeys := func(s sshdconfig.Setting) bool {
		return s.Args[0] == "any" || strings.Contains(strings.Join(s.Args, " "), "publickey")
	}
	namesAlgorithms := !f.config.Always("pubkeyacceptedalgorithms", "", "") || !f.config.Always("pubkeyacceptedkeytypes", "", "")
	switch {
	case !slices.ContainsFunc(f.config.Possible("authenticationmethods", "any"), allowsKeys):
		return "sshd's AuthenticationMethods lacks publickey"
	case f.User.UID == 0 && f.config.Always("permitrootlogin", "forced-commands-only", "") && !strings.Contains(strings.ToLower(f.Line.Line), `command="`):
		return "sshd has PermitRootLogin forced-commands-only, and the key has no command option"
	case strings.Contains(f.Line.Line, "ssh-dss AAAA") && !namesAlgorithms:
		return "sshd does not accept DSA keys; use an Ed25519 key"
	}
	if shell, _, err := srv.host.Tree().Follow(f.User.Shell); err == nil && !shell.Exists {
		return "sshd refuses " + f.User.Name + ", whose shell " + f.User.Shell + " does not exist"
	}
	if entry, err := srv.host.Shadow(f.User.Name); err == nil && entry.Expired(time.Now()) {
		return "the account " + f.User.Name + " has expired; renew it, or declare the key absent"
	}
	return ""
}
