package membership

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/internal/shell"
	"gyrum.ai/plugins/internal/warning"
)

// Diff compares one membership with its declaration.
func Diff(in guest.Input) *guest.Decision {
	u, accounts := read.User{Value: in.Facts.Get("user")}, read.Accounts{Value: in.Facts.Get("accounts")}
	user, group := in.Declared.GetText("user"), in.Declared.GetText("group")
	is, absent := member(u, in.Declared), in.Declared.GetText("state") == "absent"
	switch {
	case is && !absent:
		return nil
	case !is && absent && has(u, "retained", group):
		return warning.Retained(shell.Quote(user), []string{group})
	case !is && absent:
		return warning.Decision("account-unverified", u.Unconfirmed())
	}
	d := &guest.Decision{Verb: "write", Params: guest.Record("user", user, "group", group),
		Changes: []guest.Change{{What: "add", To: user + " to " + group}},
		Reason:  guest.Reason{Code: "missing", Text: user + " is not in the group " + group}}
	if absent {
		d.Verb, d.Changes = "remove", []guest.Change{{What: "remove", To: user + " from " + group}}
		d.Reason = guest.Reason{Code: "present", Text: user + " is in the group " + group + ", declared absent"}
		if u.GetText("group") == group {
			d.Blocked = group + " is the primary group of " + user + "; declare another one for the user"
		} else if !has(u, "groups", group) && !has(u, "listed", group) {
			d.Blocked = "the membership comes from another source in nsswitch.conf, or from a group with the same gid; remove it there"
		}
		if !u.Exists() {
			d.Reason.Text = "the group " + group + " still lists " + user + ", so a new account of that name would be a member"
		}
		return d
	}
	if !u.Exists() {
		d.Needs = append(d.Needs, missing(guest.NeedUser, user))
	}
	if !accounts.Group().Exists() {
		d.Needs = append(d.Needs, missing(guest.NeedGroup, group))
	}
	return d
}

// member reports whether a user is in the declared group, which can be the primary one. A leftover in a member list counts against
// an absent membership, but is not enough for a present one.
func member(u read.User, declared guest.Value) bool {
	group := declared.GetText("group")
	return u.Exists() && (u.GetText("group") == group || has(u, "groups", group) || has(u, "indirect", group)) ||
		declared.GetText("state") == "absent" && has(u, "listed", group)
}

func has(u read.User, list, group string) bool { return slices.Contains(u.Get(list).Texts(), group) }

func missing(kind, name string) guest.Need {
	return guest.Need{Kind: kind, Name: name, Text: "the " + kind + " " + name + " does not exist; declare it before this, or the package that creates it"}
}
