package host

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/passwd"
)

var memberCapabilities = []Capability{
	{
		Name: "member_add", Side: Write, Keys: []string{"user"}, Requires: declaredPresent, Handler: do(setMember("member_add", true)),
		Doc: "adds a user to the group that the resource declares",
	},
	{
		Name: "member_remove", Side: Write, Keys: []string{"user"}, Requires: declaredAbsent, Handler: do(setMember("member_remove", false)),
		Doc: "removes a user from the group that the resource declares",
	},
}

// GroupSources is an optional interface of Accounts, for hosts where /etc/group is not the only source of memberships.
type GroupSources interface {
	// OtherGroups returns the gids that the other sources give a user. It fails if a source does not answer.
	OtherGroups(user string) ([]uint32, error)
}

// otherGroups returns the names of the groups that sources other than /etc/group give a user.
func (r *Reader) otherGroups(user string) (names []string, err error) {
	sources, ok := r.cfg.Accounts.(GroupSources)
	if !ok {
		return nil, nil
	}
	gids, err := sources.OtherGroups(user)
	for _, gid := range gids {
		name, err := r.cfg.Accounts.GroupName(gid)
		if err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return names, err
}

// loginGroups returns all groups that a user gets at a login. For a missing user they are the declared ones.
func (r *Reader) loginGroups(user string, u UserEntry) ([]string, error) {
	if !u.Exists {
		d, _ := r.declaredUser(user)
		return append(*cmp.Or(d.Groups, &[]string{}), cmp.Or(d.Group, user)), nil
	}
	primary, err := r.cfg.Accounts.GroupName(u.GID)
	if err != nil {
		return nil, err
	}
	others, err := r.otherGroups(user)
	return slices.Concat([]string{primary}, u.Groups, others), err
}

func (r *Reader) declaredUser(user string) (d declaredAccount, ok bool) {
	res := r.resources[typeUser+":"+user]
	ok = res != nil && declaredOf(res, &d) == nil
	return d, ok
}

// homeOfNew returns the home directory that a declared user will get, or "" if no resource declares the user.
func (r *Reader) homeOfNew(user string) (string, error) {
	d, ok := r.declaredUser(user)
	switch {
	case !ok || d.Home != "":
		return d.Home, nil
	case d.System:
		return passwd.NoHome, nil
	}
	base := "/home"
	defaults, err := r.readSettings("/etc/default/useradd")
	for line := range strings.Lines(string(defaults)) {
		if value, ok := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "HOME="); ok {
			base = value
		}
	}
	return path.Join("/", base, user), err
}

// noteMembership indexes a membership resource by its user.
func (r *Reader) noteMembership(res *drift.Resource) {
	if res.Traits().Checks(drift.ConflictMembership) {
		r.memberships[res.Text("user")] = append(r.memberships[res.Text("user")], res.Text("group"))
	}
}

// hiddenMemberships adds the memberships that a user's entry does not show, if a resource depends on them.
func (r *Reader) hiddenMemberships(user string, u UserEntry, reply *userReply) error {
	open := slices.DeleteFunc(slices.Clone(r.memberships[user]), func(g string) bool { return g == reply.Group || slices.Contains(u.Groups, g) })
	var err error
	if reply.Listed, err = r.listing(user, open); err != nil {
		return err
	}
	if d, _ := r.declaredUser(user); !u.Exists || len(open) == 0 && d.Groups == nil {
		return nil
	}
	all, err := r.loginGroups(user, u)
	if err != nil {
		reply.Unverified = err.Error()
		return nil
	}
	gids := map[uint32]bool{}
	for i, group := range slices.Concat(all, open) {
		gid, exists, err := r.cfg.Accounts.Group(group)
		if err != nil {
			return err
		}
		if !exists {
			continue
		}
		gids[gid] = gids[gid] || i < len(all)
		if gids[gid] && group != reply.Group && !slices.Contains(u.Groups, group) { // two groups can share a gid
			reply.Indirect = append(reply.Indirect, group)
		}
	}
	gids[u.GID] = true
	reply.Retained = r.retainedGroups(u.UID, gids)
	if len(open) > 0 {
		reply.Unconfirmed = r.unconfirmed("group")
	}
	slices.Sort(reply.Indirect)
	reply.Indirect = slices.Compact(reply.Indirect)
	reply.Joined = append(reply.Joined, r.joined(user, reply.Indirect)...)
	return nil
}

// listing returns those of the groups that list a name as a member. A new account of that name would be a member at once, and
// newgrp(1) accepts the members in /etc/gshadow.
func (r *Reader) listing(user string, groups []string) (found []string, err error) {
	if len(groups) == 0 {
		return nil, nil
	}
	public, errPublic := r.readSettings(passwd.GroupsFile)
	private, errPrivate := r.readSettings(passwd.GroupShadowFile)
	for _, err := range []error{errPublic, errPrivate} {
		if err != nil && !errors.Is(err, fs.ErrPermission) { // only root can read gshadow
			return nil, err
		}
	}
	note := func(group string, members []string) {
		listed := slices.ContainsFunc(members, func(member string) bool { return strings.TrimSpace(member) == user })
		if listed && slices.Contains(groups, group) && !slices.Contains(found, group) {
			found = append(found, group)
		}
	}
	entries, _ := passwd.ParseGroups(string(public)) // a malformed line grants nothing
	for _, g := range entries {
		note(g.Name, g.Members)
	}
	shadows, _ := passwd.ParseGroupShadows(string(private))
	for _, g := range shadows {
		note(g.Name, g.Members)
	}
	return found, nil
}

// memberRequest names a resource with a membership, and its user.
type memberRequest struct {
	ID   string `json:"id"`
	User string `json:"user"`
}

func setMember(effect string, member bool) func(*Writer, context.Context, memberRequest) (done, error) {
	return func(w *Writer, ctx context.Context, q memberRequest) (done, error) {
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
}
