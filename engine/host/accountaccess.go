package host

import (
	"strconv"

	"gyrum.ai/internal/effect/access"
)

// Identity returns a user with the groups that a login or a unit gives it. The name may be a uid. isKnown is false if there is no such
// user, or if a directory service has it, and may give it further groups.
func (r liveReader) Identity(name string) (u access.User, isKnown bool, err error) {
	accounts := r.cfg.Accounts
	uid, notNumeric := strconv.ParseUint(name, 10, 32)
	if notNumeric == nil {
		name, err = accounts.UserName(uint32(uid))
		if err != nil {
			return u, false, err
		}
	}
	entry, err := accounts.UserEntry(name)
	if err != nil || !entry.Local {
		return u, false, err
	}
	u = access.User{Name: name, UID: entry.UID, GIDs: []uint32{entry.GID}}
	for _, group := range entry.Groups {
		gid, _, err := accounts.Group(group)
		if err != nil {
			return u, false, err
		}
		u.GIDs = append(u.GIDs, gid)
	}
	return u, true, nil
}
