package undo

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/passwd"
)

// ownerNames replaces the numeric IDs of the journal with names, for those who read the plan.
type ownerNames struct {
	// changing has the accounts that the undo itself changes. Their names may have other IDs afterwards.
	changing map[string]bool
	on       *facts
	known    map[[2]string]string
}

func (f *facts) newOwnerNames(things []*thing) *ownerNames {
	n := &ownerNames{on: f, changing: map[string]bool{"keep": true}, known: map[[2]string]string{}} // keep is a keyword
	for _, t := range things {
		if t.Kind == drift.User || t.Kind == drift.AccountGroup {
			n.changing[t.Name] = true
		}
	}
	return n
}

// name edits the declaration of a path.
func (n *ownerNames) name(declared map[string]any) {
	for _, field := range []string{"owner", "group"} {
		id, _ := declared[field].(string)
		if id == "" || declared["path"] == nil {
			continue
		}
		key := [2]string{field, id}
		if n.known[key] == "" {
			n.known[key] = id
			if name := n.on.accountName(field, id); isPlainName(name) && !n.changing[name] {
				n.known[key] = name
			}
		}
		declared[field] = n.known[key]
	}
}

// accountName returns "" unless the name leads back to the ID.
func (f *facts) accountName(field, id string) string {
	if field == "owner" {
		users, _ := f.users() // the ID stays a number
		if i := slices.IndexFunc(users, func(u passwd.User) bool { return fmt.Sprint(u.UID) == id }); i >= 0 && f.userID(users[i].Name) == id {
			return users[i].Name
		}
		return ""
	}
	groups, _ := f.groups()
	if i := slices.IndexFunc(groups, func(g passwd.Group) bool { return fmt.Sprint(g.GID) == id }); i >= 0 && f.groupID(groups[i].Name) == id {
		return groups[i].Name
	}
	return ""
}

// isPlainName reports whether every manifest accepts the name.
func isPlainName(name string) bool {
	return name != "" && len(name) <= 31 && name[0] > '9' && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_-") == ""
}
