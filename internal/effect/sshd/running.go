package sshd

import (
	"cmp"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
)

// otherListeners returns the running sshd processes whose options are not those in ssh.service, such as one behind a wrapper script.
// A process can choose its title, so they lead to warnings only, never to edits.
func (srv *Server) otherListeners() []sshdconfig.Listener {
	if known := srv.listeners.Load(); known != nil {
		return *known
	}
	var all []sshdconfig.Listener
	if srv.running != nil {
		options, err := srv.Options()
		if err != nil {
			return srv.running.SSHListeners() // none is known to have the unit's options
		}
		all = slices.DeleteFunc(srv.running.SSHListeners(), func(l sshdconfig.Listener) bool { return sshdconfig.SameOptions(l.Options, options) })
	}
	srv.listeners.Store(&all)
	return all
}

// HasOtherListener reports whether an sshd runs with other options than those in ssh.service.
func (srv *Server) HasOtherListener() bool { return len(srv.otherListeners()) > 0 }

// keyFileFor returns where a running sshd looks for a key.
func (srv *Server) keyFileFor(l sshdconfig.Listener, f Key) (Key, error) {
	config, err := srv.configWith(l.Options, f.User)
	if err != nil {
		return Key{}, err
	}
	there := Key{User: f.User, Line: f.Line, config: config}
	err = srv.locate(&there)
	return there, err
}

// fileWithKey returns the first of the files that has the key. If none has it, it returns the error of the first that cannot be read.
func (srv *Server) fileWithKey(f Key, paths ...string) (found string, unread error) {
	for _, p := range paths {
		text, err := srv.host.ReadSettings(p)
		if f.Line.Inspect(text).Managed > 0 {
			return p, nil
		}
		unread = cmp.Or(unread, err)
	}
	return "", unread
}

// acceptedByListener returns why a running sshd accepts a key that is in none of the files of
// ssh.service, or may. The text is empty if none does.
func (srv *Server) acceptedByListener(f Key) (guess drift.Reason) {
	for _, l := range srv.otherListeners() {
		why := srv.acceptedBy(l, f)
		if isProblem(why) {
			return why
		}
		guess = cmp.Or(guess, why)
	}
	return guess
}

func (srv *Server) acceptedBy(l sshdconfig.Listener, f Key) drift.Reason {
	const unverified = "key-unverified"
	sshd := "the sshd that runs in " + l.Unit
	there, err := srv.keyFileFor(l, f)
	if err != nil {
		return reason(unverified, "gyrum cannot read the configuration of %s, which may accept the key", sshd)
	}
	if len(srv.whyExcluded(there)) > 0 || srv.revoked(there) {
		return drift.Reason{}
	}

	p, err := srv.fileWithKey(f, slices.Concat([]string{there.Path}, there.others, there.shared)...)
	switch {
	case err != nil:
		return reason(unverified, "gyrum cannot read the key files of %s, which may accept the key", sshd)
	case p != "":
		return reason("key-accepted", "%s still reads the key from %s; "+
			"remove it there, for example with an absent line", sshd, p)
	case !there.config.Always("authorizedkeyscommand", "none", "none"):
		return reason(unverified, "%s has an AuthorizedKeysCommand, which may still supply the key; "+
			"list it in that sshd's RevokedKeys file", sshd)
	}
	return drift.Reason{}
}

// ignoredByListener returns why the sshd that runs in ssh.service does not accept a key, although
// the unit's files suggest it.
func (srv *Server) ignoredByListener(f Key) (all []drift.Reason) {
	for _, l := range srv.otherListeners() {
		if l.Unit != "ssh.service" {
			continue
		}
		for _, why := range srv.ignoredBy(l, f) {
			why.Text = "the running sshd has other options than ssh.service shows: " + why.Text
			all = append(all, why)
		}
	}
	return all
}

func (srv *Server) ignoredBy(l sshdconfig.Listener, f Key) []drift.Reason {
	there, err := srv.keyFileFor(l, f)
	if err != nil {
		return []drift.Reason{reason(drift.Uncertain, "gyrum cannot read its configuration")}
	}

	if there.Path != f.Path {
		p, err := srv.fileWithKey(f, append(there.shared, there.Path)...)
		switch {
		case err != nil:
			return []drift.Reason{reason(drift.Uncertain, "gyrum cannot read its key files")}
		case p == "":
			remedy := "restart it, or move the options of a wrapper script into the unit"
			return []drift.Reason{refusal(false, "it reads "+there.Path, remedy)}
		}
	}
	return srv.whyIgnored(there)
}
