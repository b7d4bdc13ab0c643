package host

import (
	"context"

	"gyrum.ai/internal/system/secret"
)

// Never is the day on which an account expires that does not expire.
const Never = "never"

// Accounts looks up users and groups. Its errors are faults. A failed lookup is an error and never means that the
// account does not exist.
type Accounts interface {
	// User and Group return the id of a name. A name of digits only is an id itself and always exists.
	User(name string) (id uint32, exists bool, err error)
	Group(name string) (id uint32, exists bool, err error)
	// UserName and GroupName return the name of an id, or the id in digits if it has no name.
	UserName(id uint32) (string, error)
	GroupName(id uint32) (string, error)
	// UserEntry and GroupEntry return one account by its name. If it does not exist, the entry is zero and there is
	// no error.
	UserEntry(name string) (UserEntry, error)
	GroupEntry(name string) (GroupEntry, error)
	// Busy reports whether the user has running processes.
	Busy(uid uint32) (bool, error)
	// Forget drops the cached answers. It is called after an action that may have changed accounts.
	Forget()
}

// UserEntry is a user as passwd(5) and group(5) record it.
type UserEntry struct {
	Exists bool
	// Local is set if the user is a line of /etc/passwd, which the tools can change.
	Local    bool
	UID, GID uint32
	// Groups are the supplementary groups, sorted, without the primary one.
	Groups      []string
	Home, Shell string
	// Comment is the field for the full name and other information.
	Comment string
}

// GroupEntry is a group as group(5) records it.
type GroupEntry struct {
	Exists bool
	// Local is set if the group is a line of /etc/group, which the tools can change.
	Local bool
	GID   uint32
	// PrimaryOf are the users of /etc/passwd whose primary group it is, sorted.
	PrimaryOf []string
}

// AccountWriter changes accounts. Its errors are faults. No method changes a home folder or a process.
type AccountWriter interface {
	AddGroup(ctx context.Context, g GroupSpec) error
	ChangeGroup(ctx context.Context, name string, gid uint32) error
	RemoveGroup(ctx context.Context, name string) error
	AddUser(ctx context.Context, u UserSpec) error
	// ChangeUser changes the fields that the spec sets, and nothing else.
	ChangeUser(ctx context.Context, u UserSpec) error
	// SetMember adds a user to a group, or removes it from the group.
	SetMember(ctx context.Context, user, group string, member bool) error
	// RemoveUser keeps the home folder. It removes the group with the user's name that no other user has, unless keepGroup is set.
	RemoveUser(ctx context.Context, name string, keepGroup bool) error
}

// GroupSpec describes a group to create.
type GroupSpec struct {
	Name string
	// GID is nil if the system should choose the id.
	GID *uint32
	// System lets the system choose the id from the range for system accounts.
	System bool
}

// UserSpec describes a user to create or to change. An empty field is left to the system, or stays as it is.
type UserSpec struct {
	Name string
	UID  *uint32
	// Group is the primary group, a name or a gid.
	Group string
	// Groups are all supplementary groups that the user will have.
	Groups      *[]string
	Home, Shell string
	// Comment, Locked and Password are nil if they stay as they are. Password is a hash.
	Comment  *string
	Locked   *bool
	Password *secret.Value
	// Expires is a day in the form 2006-01-02, or Never.
	Expires string
	// System lets the system choose the uid from the range for system accounts. It is used only for a new user.
	System bool
}

var accountCapabilities = []Capability{
	{
		Name: "account", Side: Read, Keys: []string{"user", "group"}, Handler: ask((*Reader).account),
		Doc: "looks up a user and a group, by name or by id; an empty one is left out",
	},
}

type accountRequest struct {
	User  string `json:"user,omitempty"`
	Group string `json:"group,omitempty"`
}

// accountReply is a user or a group.
type accountReply struct {
	// Exists reports whether there is such an account.
	Exists bool `json:"exists"`
	// ID is its uid or gid.
	ID *uint32 `json:"id,omitempty"`
}

// accountsReply is a user and a group.
type accountsReply struct {
	// User is the user that was asked for.
	User *accountReply `json:"user,omitempty"`
	// Group is the group that was asked for.
	Group *accountReply `json:"group,omitempty"`
}

func (r *Reader) account(_ context.Context, q accountRequest) (accountsReply, error) {
	var reply accountsReply
	var err error
	if q.User != "" {
		if reply.User, err = newAccountReply(r.cfg.Accounts.User(q.User)); err != nil {
			return reply, err
		}
	}
	if q.Group != "" {
		reply.Group, err = newAccountReply(r.cfg.Accounts.Group(q.Group))
	}
	return reply, err
}

func newAccountReply(id uint32, exists bool, err error) (*accountReply, error) {
	if err != nil || !exists {
		return &accountReply{}, err
	}
	return &accountReply{Exists: true, ID: &id}, nil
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
