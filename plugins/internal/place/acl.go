package place

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/internal/warning"
)

// OrACL returns d. If that is nil, it warns of an ACL that gives more access than the declared mode.
func (p Place) OrACL(d *guest.Decision) *guest.Decision {
	if d != nil || p.Stat.Acl() == "" {
		return d
	}
	return warning.Decision("acl-grants", "an ACL gives "+p.Stat.Acl()+" more access than mode "+p.Stat.Mode()+" shows; if that is intended, declare mode: keep")
}
