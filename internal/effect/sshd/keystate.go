package sshd

import (
	"cmp"
	"path"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/lines"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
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
	Accepted, Code            string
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
		reply.Open = srv.openToOthers(f)
		why := decisive(slices.Concat(srv.whyIgnored(f), srv.whyRefused(f), srv.ignoredByListener(f)))
		if reply.Open == "" || why.Code != drift.Uncertain {
			reply.Ignored, reply.Code = why.Text, why.Code
		}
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
	why := srv.acceptedByListener(f)
	reply.Accepted, reply.Code = why.Text, why.Code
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
