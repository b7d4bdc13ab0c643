package inventory

import (
	"strings"

	"gyrum.ai/internal/format/passwd"
)

// readAccounts reads the local accounts. If a name has several lines, the first one counts, as in glibc.
func (q *query) readAccounts() {
	f := q.facts
	f.Groups = map[string]Group{}
	f.Memberships = map[string]Membership{}
	for position, g := range parseFile(q, passwd.GroupsFile, passwd.ParseGroups, q.fail) {
		if f.Groups[g.Name].Name == "" {
			f.Groups[g.Name] = Group{Name: g.Name, GID: g.GID, Position: position}
		}
		for _, user := range g.Members {
			m := Membership{User: user, Group: g.Name}
			f.Memberships[m.Name()] = m
		}
	}

	shadows := map[string]passwd.Shadow{}
	for _, s := range parseFile(q, passwd.ShadowFile, passwd.ParseShadows, q.failPartly) { // only root can read it
		if shadows[s.Name].Name == "" {
			shadows[s.Name] = s
		}
	}

	f.Users = map[string]User{}
	for position, u := range parseFile(q, passwd.UsersFile, passwd.ParseUsers, q.fail) {
		if f.Users[u.Name].Name != "" {
			continue
		}
		shadow := shadows[u.Name]
		f.Users[u.Name] = User{
			Name:            u.Name,
			UID:             u.UID,
			GID:             u.GID,
			Group:           f.GroupName(u.GID),
			Comment:         u.Comment,
			Home:            u.Home,
			Shell:           u.Shell,
			Hash:            usableHash(shadow.Hash),
			PasswordExpired: shadow.Changed == passwd.Days{N: 0, Set: true},
			Aging:           shadow.Aging,
			Expires:         shadow.Expires,
			Position:        position,
		}
	}
}

// usableHash replaces the spellings of "no password", such as * and !!, by one.
func usableHash(hash string) string {
	if hash != "" && strings.Trim(hash, "!*") == "" {
		return NoPassword
	}
	return hash
}
