// Package membership is the resource type membership: one user in one group. It leaves all other memberships alone.
package membership

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
)

// Observe finds out whether the user is in the group.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	u, err := h.UserEntry(declared.GetText("user"), guest.Null, false)
	if err != nil {
		return guest.Unobservable(err)
	}
	a, err := h.Account("", declared.GetText("group"))
	if err != nil {
		return guest.Unobservable(err)
	}
	o := guest.Observation{Facts: guest.Object().With("user", u.Value).With("accounts", a.Value)}
	if member(u, declared) {
		o.Observed = guest.Object().With("exists", guest.Bool(true))
	} else if why := u.Unverified(); why != "" && declared.GetText("state") == "absent" {
		return guest.Unobservable(&guest.Error{Code: "unavailable", Text: why})
	}
	return o
}
