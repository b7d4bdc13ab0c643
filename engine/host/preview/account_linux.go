package preview

import (
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"gyrum.ai/engine/host"
)

// account returns the user and the groups of a service, or nil if it runs as root or as an unknown user. It sets HOME in vars, and hands the
// service's credentials over to the user.
func (s service) account(vars map[string]string) *host.CommandUser {
	u, err := s.lookUpUser()
	if err != nil || u.Uid == "0" {
		return nil
	}
	account := &host.CommandUser{UID: idOf(u.Uid), GID: idOf(u.Gid)}
	if g, err := user.LookupGroup(s.last("Group")); err == nil {
		account.GID = idOf(g.Gid)
	}
	groups, _ := u.GroupIds() // without them, the test fails before the change too
	for _, name := range s.words("SupplementaryGroups") {
		if g, err := user.LookupGroup(name); err == nil {
			groups = append(groups, g.Gid)
		}
	}
	for _, id := range groups {
		account.Groups = append(account.Groups, idOf(id))
	}
	vars["HOME"] = u.HomeDir
	loaded, _ := filepath.Glob(credentials + "/*")
	for _, file := range append(loaded, credentials) {
		_ = os.Lchown(file, int(account.UID), int(account.GID))
	}
	return account
}

// lookUpUser returns the account in the service's User=, which is a name or a number.
func (s service) lookUpUser() (*user.User, error) {
	u, err := user.Lookup(s.last("User"))
	if err != nil {
		return user.LookupId(s.last("User"))
	}
	return u, nil
}

func idOf(text string) uint32 {
	id, _ := strconv.ParseUint(text, 10, 32) // package user returns decimal numbers
	return uint32(id)
}
