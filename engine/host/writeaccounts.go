package host

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/secret"
)

var accountEffects = []Capability{
	{
		Name: "group_add", Side: Write, Keys: []string{"name"}, Requires: declaredPresent, Handler: do((*Writer).groupAdd),
		Doc: "makes the group as the resource declares it",
	},
	{
		Name: "group_change", Side: Write, Keys: []string{"name"}, Requires: declaredPresent, Handler: do((*Writer).groupChange),
		Doc: "changes the gid of a group to the declared one",
	},
	{
		Name: "group_remove", Side: Write, Keys: []string{"name"}, Requires: declaredAbsent, Handler: do((*Writer).groupRemove),
		Doc: "removes a group that is no user's primary group",
	},
	{
		Name: "member_add", Side: Write, Keys: []string{"user"}, Requires: declaredPresent, Handler: do((*Writer).memberAdd),
		Doc: "adds a user to the group that the resource declares",
	},
	{
		Name: "member_remove", Side: Write, Keys: []string{"user"}, Requires: declaredAbsent, Handler: do((*Writer).memberRemove),
		Doc: "removes a user from the group that the resource declares",
	},
	{
		Name: "user_add", Side: Write, Keys: []string{"name"}, Requires: declaredPresent, Handler: do((*Writer).userAdd),
		Doc: "makes the user as the resource declares it, without a home folder",
	},
	{
		Name: "user_change", Side: Write, Keys: []string{"name"}, Requires: declaredPresent, Handler: do((*Writer).userChange),
		Doc: "changes these fields of a user to what the resource declares: uid, group, groups, home, shell, comment, password, locked, expires",
	},
	{
		Name: "user_remove", Side: Write, Keys: []string{"name"}, Requires: declaredAbsent, Handler: do((*Writer).userRemove),
		Doc: "removes a user and leaves its home folder",
	},
}

// ownRequest names a resource. The values come from what the resource declares, never from the plugin.
type ownRequest struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// declaredAccount is the declared record of a user or a group.
type declaredAccount struct {
	Name   string    `json:"name"`
	GID    *uint32   `json:"gid"`
	UID    *uint32   `json:"uid"`
	Group  string    `json:"group"`
	Groups *[]string `json:"groups"`
	Home   string    `json:"home"`
	Shell  string    `json:"shell"`
	System bool      `json:"system"`

	Comment *string `json:"comment"`
	Locked  *bool   `json:"locked"`
	Expires string  `json:"expires"`
	// password is the hash behind the reference.
	password *secret.Value
}

// declaredAccount returns the declared record of a request's resource. It rejects a request for another name.
func (w *Writer) declaredAccount(ctx context.Context, q ownRequest, typ string) (declaredAccount, error) {
	var d declaredAccount
	res, err := w.r.resource(q.ID)
	if err == nil {
		err = declaredOf(res, &d)
	}
	if err == nil && (d.Name != q.Name || res.Type != typ) {
		err = misusef("%s is not about the %s %q", q.ID, typ, q.Name)
	}
	if err == nil && d.Home != "" {
		err = w.r.tree.CheckFence(d.Home)
	}
	if err != nil {
		return d, err
	}
	d.password, err = w.r.passwordHash(ctx, res)
	return d, err
}

// changeAccount performs an effect on an account and drops the cached accounts afterwards. If err is set, it returns
// that error and performs nothing.
func (w *Writer) changeAccount(q ownRequest, effect string, err error, perform func() error) (done, error) {
	if err != nil {
		return done{}, err
	}
	return done{}, w.effect(Effect{Resource: q.ID, Name: effect, Target: q.Name}, func() error {
		defer w.r.cfg.Accounts.Forget()
		return perform()
	})
}

func (w *Writer) groupAdd(ctx context.Context, q ownRequest) (done, error) {
	d, err := w.declaredAccount(ctx, q, typeGroup)
	return w.changeAccount(q, "group_add", err, func() error {
		return w.cfg.Accounts.AddGroup(ctx, GroupSpec{Name: d.Name, GID: d.GID, System: d.System})
	})
}

func (w *Writer) groupChange(ctx context.Context, q ownRequest) (done, error) {
	d, err := w.declaredAccount(ctx, q, typeGroup)
	if err == nil && d.GID == nil {
		err = misusef("%s declares no gid", q.ID)
	}
	return w.changeAccount(q, "group_change", err, func() error { return w.cfg.Accounts.ChangeGroup(ctx, d.Name, *d.GID) })
}

func (w *Writer) groupRemove(ctx context.Context, q ownRequest) (done, error) {
	d, err := w.declaredAccount(ctx, q, typeGroup)
	return w.changeAccount(q, "group_remove", err, func() error { return w.cfg.Accounts.RemoveGroup(ctx, d.Name) })
}

func (w *Writer) userAdd(ctx context.Context, q ownRequest) (done, error) {
	d, err := w.declaredAccount(ctx, q, typeUser)
	u := UserSpec{Name: d.Name, UID: d.UID, Group: d.Group, Groups: d.Groups, Home: d.Home, Shell: d.Shell, System: d.System,
		Comment: d.Comment, Locked: d.Locked, Expires: d.Expires, Password: d.password}
	if u.System { // by default, nobody can log in to a system account
		u.Home, u.Shell = cmp.Or(u.Home, noHome), cmp.Or(u.Shell, "/usr/sbin/nologin")
	}
	return w.changeAccount(q, "user_add", err, func() error { return w.cfg.Accounts.AddUser(ctx, u) })
}

// userChangeRequest names the fields to change.
type userChangeRequest struct {
	ID     string   `json:"id"`
	Name   string   `json:"name"`
	Fields []string `json:"fields"`
}

func (w *Writer) userChange(ctx context.Context, q userChangeRequest) (done, error) {
	own := ownRequest{q.ID, q.Name}
	d, err := w.declaredAccount(ctx, own, typeUser)
	if err != nil {
		return done{}, err
	}
	u := UserSpec{Name: d.Name}
	for _, field := range q.Fields {
		switch {
		case field == "uid" && d.UID != nil:
			u.UID = d.UID
		case field == "group" && d.Group != "":
			u.Group = d.Group
		case field == "groups" && d.Groups != nil:
			entry, err := w.r.cfg.Accounts.UserEntry(d.Name)
			if err != nil {
				return done{}, err
			}
			all := slices.Concat(*d.Groups, w.r.joined(d.Name, entry.Groups)) // other resources decide about those
			slices.Sort(all)
			all = slices.Compact(all)
			u.Groups = &all
		case field == "comment" && d.Comment != nil:
			u.Comment = d.Comment
		case field == "password" && d.password != nil:
			u.Password = d.password
		case field == "locked" && d.Locked != nil:
			u.Locked = d.Locked
		case field == "expires" && d.Expires != "":
			u.Expires = d.Expires
		case field == "home" && d.Home != "":
			u.Home = d.Home
		case field == "shell" && d.Shell != "":
			u.Shell = d.Shell
		default:
			return done{}, misusef("%s declares no %q that could be changed", q.ID, field)
		}
	}
	if u.Password != nil {
		u.Locked = d.Locked // the new hash is not locked, and a lock that somebody set must stay
		fields, err := w.r.shadow(d.Name)
		if err != nil {
			return done{}, err
		}
		if locked := true; u.Locked == nil && len(fields) > 1 && strings.HasPrefix(fields[1], "!$") {
			u.Locked = &locked
		}
	}
	return w.changeAccount(own, "user_change", nil, func() error { return w.cfg.Accounts.ChangeUser(ctx, u) })
}

func (w *Writer) userRemove(ctx context.Context, q ownRequest) (done, error) {
	d, err := w.declaredAccount(ctx, q, typeUser)
	if err != nil {
		return done{}, err
	}
	entry, err := w.r.cfg.Accounts.UserEntry(d.Name)
	if err == nil && entry.Exists && entry.UID == 0 {
		err = fault.New(fault.Invalid, "%s has the id 0, and gyrum does not remove such a user", d.Name)
	}
	group := w.r.resources[typeGroup+":"+d.Name]
	keepGroup := group != nil && canonical.Members(group.Declared).Text("state") != "absent"
	return w.changeAccount(q, "user_remove", err, func() error { return w.cfg.Accounts.RemoveUser(ctx, d.Name, keepGroup) })
}

// memberRequest names a resource with a membership, and its user.
type memberRequest struct {
	ID   string `json:"id"`
	User string `json:"user"`
}

func (w *Writer) memberAdd(ctx context.Context, q memberRequest) (done, error) {
	return w.setMember(ctx, q, "member_add", true)
}

func (w *Writer) memberRemove(ctx context.Context, q memberRequest) (done, error) {
	return w.setMember(ctx, q, "member_remove", false)
}

func (w *Writer) setMember(ctx context.Context, q memberRequest, effect string, member bool) (done, error) {
	var d struct{ User, Group string }
	res, err := w.r.resource(q.ID)
	if err == nil {
		err = declaredOf(res, &d)
	}
	if err == nil && (d.User != q.User || d.Group == "") {
		err = misusef("%s declares no membership of %s", q.ID, q.User)
	}
	return w.changeAccount(ownRequest{ID: q.ID, Name: d.User + "#" + d.Group}, effect, err, func() error {
		return w.cfg.Accounts.SetMember(ctx, d.User, d.Group, member)
	})
}
