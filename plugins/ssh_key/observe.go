// Package sshkey is the resource type ssh_key: a public key with which a user can log in. Other keys of the user are left alone.
package sshkey

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
)

// Observe finds out whether the key is in the user's file.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	user := declared.GetText("user")
	u, err := h.UserEntry(user, guest.Null, false)
	if err != nil {
		return guest.Unobservable(err)
	}
	o := guest.Observation{Facts: guest.Object().With("exists", guest.Bool(u.Exists()))}
	key, err := h.SshKeyState(declared.GetText("id"), user)
	if err != nil {
		return guest.Unobservable(err)
	}
	o.Facts = o.Facts.With("key", key.Value)
	if n, elsewhere := key.Managed(), key.Has("copies") || key.Has("shared"); (n > 0 || elsewhere) && u.Exists() {
		o.Observed = guest.Object().With("exists", guest.Bool(true)).With("same", guest.Bool(n == 1 && key.Same() == 1 && !elsewhere))
	}
	return o
}
