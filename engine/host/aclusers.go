package host

import (
	"slices"

	"gyrum.ai/internal/effect/access"
	"gyrum.ai/internal/effect/permissions"
	"gyrum.ai/internal/format/passwd"
)

// aclHost returns the host as the warnings about ACLs see it.
func aclHost(r *Reader) permissions.Host {
	return permissions.Host{
		Host: liveReader{r}, Disk: r.cfg.FS, Names: r.cfg.Accounts,
		Users:    func(e permissions.Entry) ([]access.User, error) { return usersOf(r, e) },
		Declares: func(p string) bool { return r.byPath[p] != nil || r.declaredPermissions[p] },
	}
}

// usersOf returns the user of an entry, or the members of its group. It omits those whose groups are unknown.
func usersOf(r *Reader, e permissions.Entry) (users []access.User, err error) {
	names := []string{e.Name}
	if e.Tag == "group" {
		names, err = membersOf(r, e.Name)
		if err != nil {
			return nil, err
		}
	}
	for _, name := range names {
		u, isKnown, err := liveReader{r}.Identity(name)
		if err != nil {
			return nil, err
		}
		if isKnown {
			users = append(users, u)
		}
	}
	return users, nil
}

// membersOf returns the users who have a local group, which may be named by its number.
func membersOf(r *Reader, group string) ([]string, error) {
	gid, exists, err := r.cfg.Accounts.Group(group)
	if err != nil || !exists {
		return nil, err
	}
	text, err := r.readSettings(passwd.GroupsFile)
	if err != nil {
		return nil, err
	}
	groups, _ := passwd.ParseGroups(string(text)) // a malformed line grants nothing
	for _, g := range groups {
		if g.GID == gid {
			entry, err := r.cfg.Accounts.GroupEntry(g.Name)
			return slices.Concat(entry.PrimaryOf, g.Members), err
		}
	}
	return nil, nil
}
