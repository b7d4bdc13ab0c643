package hosttest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
)

// Accounts models the tools that change accounts. Each change is one effect, which writes /etc/passwd and /etc/group.
// The tools are only called for changes that are still to be made, so the model does not look for existing accounts.
type Accounts struct {
	Power *Power
	FS    *FS
	// Running has the uids of the users with running processes.
	Running map[uint32]bool
}

// AddGroup creates a group.
func (a *Accounts) AddGroup(_ context.Context, g host.GroupSpec) error {
	if err := a.Power.Effect(); err != nil {
		return err
	}
	a.addGroup(g)
	return nil
}

func (a *Accounts) addGroup(g host.GroupSpec) {
	groups := a.rows("group")
	a.write("group", append(groups, []string{g.Name, "x", chooseID(groups, g.GID, g.System), ""}))
}

// chooseID returns the requested id, or the next free one for a system or an ordinary account.
func chooseID(rows [][]string, id *uint32, system bool) string {
	if id != nil {
		return fmt.Sprint(*id)
	}
	next, step := 1000, 1
	if system {
		next, step = 999, -1
	}
	for slices.ContainsFunc(rows, func(r []string) bool { return r[2] == fmt.Sprint(next) }) {
		next += step
	}
	return fmt.Sprint(next)
}

// ChangeGroup changes the id of a group.
func (a *Accounts) ChangeGroup(_ context.Context, name string, gid uint32) error {
	if err := a.Power.Effect(); err != nil {
		return err
	}
	groups, users := a.rows("group"), a.rows("passwd")
	group := find(groups, name)
	for _, u := range users {
		if u[3] == group[2] {
			u[3] = fmt.Sprint(gid)
		}
	}
	group[2] = fmt.Sprint(gid)
	a.write("group", groups)
	a.write("passwd", users)
	return nil
}

// RemoveGroup removes a group. It fails if the group is a user's primary one.
func (a *Accounts) RemoveGroup(_ context.Context, name string) error {
	if err := a.Power.Effect(); err != nil {
		return err
	}
	groups := a.rows("group")
	for _, u := range a.rows("passwd") {
		if u[3] == find(groups, name)[2] {
			return fault.New(fault.Failed, "cannot remove the primary group of user %s", u[0])
		}
	}
	a.write("group", slices.DeleteFunc(groups, func(r []string) bool { return r[0] == name }))
	return nil
}

// AddUser creates a user, and the group of the same name if no other group is given.
func (a *Accounts) AddUser(_ context.Context, u host.UserSpec) error {
	if err := a.Power.Effect(); err != nil {
		return err
	}
	if u.Group == "" && find(a.rows("group"), u.Name) == nil {
		a.addGroup(host.GroupSpec{Name: u.Name, System: u.System})
	}
	u.Group = cmp.Or(u.Group, u.Name)
	users := a.rows("passwd")
	row := []string{u.Name, "x", chooseID(users, u.UID, u.System), "", "", "/home/" + u.Name, "/bin/sh"}
	return a.setUser(append(users, row), u)
}

// ChangeUser changes the fields that the spec sets.
func (a *Accounts) ChangeUser(_ context.Context, u host.UserSpec) error {
	if err := a.Power.Effect(); err != nil {
		return err
	}
	return a.setUser(a.rows("passwd"), u)
}

// SetMember changes one membership.
func (a *Accounts) SetMember(_ context.Context, user, group string, member bool) error {
	if err := a.Power.Effect(); err != nil {
		return err
	}
	groups := a.rows("group")
	row := find(groups, group)
	if row == nil || find(a.rows("passwd"), user) == nil {
		return fault.New(fault.Failed, "there is no user %s or no group %s", user, group)
	}
	if member {
		setMember([][]string{row}, user, []string{group})
	} else {
		setMember([][]string{row}, user, nil)
	}
	a.write("group", groups)
	return nil
}

// setShadow writes what /etc/shadow has of a user.
func (a *Accounts) setShadow(u host.UserSpec) {
	rows := a.rows("shadow")
	row := find(rows, u.Name)
	if row == nil {
		row = []string{u.Name, "!", "", "", "", "", "", "", ""}
		rows = append(rows, row)
	}
	if u.Password != nil {
		row[1] = u.Password.Variable()
	}
	if u.Locked != nil {
		row[1] = strings.TrimPrefix(row[1], "!")
		if *u.Locked {
			row[1] = "!" + row[1]
		}
	}
	if day, err := time.Parse(time.DateOnly, u.Expires); err == nil {
		row[7] = fmt.Sprint(day.Unix() / (24 * 60 * 60))
	} else if u.Expires == host.Never {
		row[7] = ""
	}
	a.write("shadow", rows)
}

// setUser writes the users with the fields that the spec sets. It fails if a group does not exist.
func (a *Accounts) setUser(users [][]string, u host.UserSpec) error {
	row, groups := find(users, u.Name), a.rows("group")
	var all []string
	if u.Groups != nil {
		all = *u.Groups
	}
	if u.Group != "" {
		all = append(slices.Clone(all), u.Group)
	}
	for _, g := range all {
		if find(groups, g) == nil {
			return fault.New(fault.Failed, "group %s does not exist", g)
		}
	}
	if u.UID != nil {
		row[2] = fmt.Sprint(*u.UID)
	}
	if u.Group != "" {
		row[3] = find(groups, u.Group)[2]
	}
	row[5], row[6] = cmp.Or(u.Home, row[5]), cmp.Or(u.Shell, row[6])
	if u.Comment != nil {
		row[4] = *u.Comment
	}
	if u.Password != nil || u.Locked != nil || u.Expires != "" {
		a.setShadow(u)
	}
	if u.Groups != nil {
		setMember(groups, u.Name, *u.Groups)
	}
	a.write("passwd", users)
	a.write("group", groups)
	return nil
}

// RemoveUser removes a user and its memberships. It also removes the group of the same name if it has no other
// members, unless keepGroup is set.
func (a *Accounts) RemoveUser(_ context.Context, name string, keepGroup bool) error {
	if err := a.Power.Effect(); err != nil {
		return err
	}
	users, groups := a.rows("passwd"), a.rows("group")
	gid := find(users, name)[3]
	setMember(groups, name, nil)
	a.write("passwd", slices.DeleteFunc(users, func(r []string) bool { return r[0] == name }))
	a.write("group", slices.DeleteFunc(groups, func(r []string) bool { return !keepGroup && r[0] == name && r[2] == gid && r[3] == "" }))
	return nil
}

// setMember makes a user a member of exactly these groups.
func setMember(rows [][]string, user string, groups []string) {
	for _, r := range rows {
		members := slices.DeleteFunc(strings.Split(r[3], ","), func(m string) bool { return m == "" || m == user })
		if slices.Contains(groups, r[0]) {
			members = append(members, user)
		}
		r[3] = strings.Join(members, ",")
	}
}

// find returns the fields of an account, or nil if there is none.
func find(rows [][]string, name string) []string {
	if at := slices.IndexFunc(rows, func(r []string) bool { return r[0] == name }); at >= 0 {
		return rows[at]
	}
	return nil
}

// rows returns the fields of all accounts in a file.
func (a *Accounts) rows(database string) [][]string {
	text, _ := a.FS.Content("/etc/" + database)
	var rows [][]string
	for line := range strings.Lines(text) {
		rows = append(rows, strings.Split(strings.TrimSuffix(line, "\n"), ":"))
	}
	return rows
}

func (a *Accounts) write(database string, rows [][]string) {
	var b strings.Builder
	for _, r := range rows {
		b.WriteString(strings.Join(r, ":") + "\n")
	}
	a.FS.write("/etc/"+database, b.String(), 0o644)
}
