package host

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/secret"
)

var accountQuestions = []Capability{
	{
		Name: "account", Side: Read, Keys: []string{"user", "group"}, Handler: ask((*Reader).account),
		Doc: "looks up a user and a group, by name or by id; an empty one is left out",
	},
	{
		Name: "group_entry", Side: Read, Keys: []string{"name"}, Handler: ask((*Reader).groupEntry),
		Doc: "returns the group with a name. With the declared gid, null for none, it also names the other group that has this gid",
	},
	{
		Name: "shadow_entry", Side: Read, Keys: []string{"name"}, DependsOn: []string{"password"}, Handler: ask((*Reader).shadowEntry),
		Doc: "returns what /etc/shadow has of a user. It compares the hash of the password with the declared one. " +
			"The error has the code secret-unresolved if there is no value behind the reference",
	},
	{
		Name: "user_entry", Side: Read, Keys: []string{"name"}, Handler: ask((*Reader).userEntry),
		Doc: "returns a user. With the declared uid, null for none, it names the other user that has this uid; " +
			"with processes it finds out whether the user has running processes",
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

type groupEntryRequest struct {
	Name string `json:"name"`
	// GID is the declared id, so that the reply can name the group that has it.
	GID *uint32 `json:"gid,omitempty"`
}

// groupReply is a group, or who has its declared gid.
type groupReply struct {
	// Exists reports whether there is such a group.
	Exists bool `json:"exists"`
	// Local reports whether it is a line of /etc/group.
	Local bool    `json:"local"`
	GID   *uint32 `json:"gid,omitempty"`
	// TakenBy is the other group that has the declared gid, "" for none.
	TakenBy string `json:"taken_by,omitempty"`
	// PrimaryOf are the users whose primary group it is.
	PrimaryOf []string `json:"primary_of,omitempty"`
}

func (r *Reader) groupEntry(_ context.Context, q groupEntryRequest) (groupReply, error) {
	e, err := r.cfg.Accounts.GroupEntry(q.Name)
	if err != nil {
		return groupReply{}, err
	}
	reply := groupReply{Exists: e.Exists, Local: e.Local, PrimaryOf: e.PrimaryOf}
	if e.Exists {
		reply.GID = &e.GID
	}
	reply.TakenBy, err = takenBy(r.cfg.Accounts.GroupName, q.Name, q.GID)
	return reply, err
}

type userEntryRequest struct {
	Name string `json:"name"`
	// UID is the declared id, so that the reply can name the user that has it.
	UID *uint32 `json:"uid,omitempty"`
	// Processes asks whether the user has running processes.
	Processes bool `json:"processes,omitempty"`
}

// userReply is a user, or who has its declared uid.
type userReply struct {
	// Exists reports whether there is such a user.
	Exists bool `json:"exists"`
	// Local reports whether it is a line of /etc/passwd.
	Local bool    `json:"local"`
	UID   *uint32 `json:"uid,omitempty"`
	GID   *uint32 `json:"gid,omitempty"`
	// Group is the name of the primary group.
	Group string `json:"group,omitempty"`
	// Groups are the supplementary groups, sorted.
	Groups []string `json:"groups,omitempty"`
	Home   string   `json:"home,omitempty"`
	Shell  string   `json:"shell,omitempty"`
	// Comment is the field for the full name and other information.
	Comment string `json:"comment,omitempty"`
	// Joined are those of the groups that membership resources declare for the user.
	Joined []string `json:"joined,omitempty"`
	// Listed are further groups of membership resources whose member lists have the name, even if there is no such user.
	Listed []string `json:"listed,omitempty"`
	// Indirect are further groups that the user has through another source than /etc/group, or through a shared gid.
	Indirect []string `json:"indirect,omitempty"`
	// Unverified is why those are unknown, "" if they are known.
	Unverified string `json:"unverified,omitempty"`
	// TakenBy is the other user that has the declared uid, "" for none.
	TakenBy string `json:"taken_by,omitempty"`
	// Busy reports whether processes of the user run.
	Busy *bool `json:"busy,omitempty"`
}

// checkHome returns an error if the home folder that a resource declares for a user is gyrum's own.
func (r *Reader) checkHome(user string) error {
	var d declaredAccount
	if res := r.resources[typeUser+":"+user]; res == nil || declaredOf(res, &d) != nil || d.Home == "" {
		return nil
	}
	return r.tree.CheckFence(d.Home)
}

func (r *Reader) userEntry(_ context.Context, q userEntryRequest) (userReply, error) {
	e, err := r.cfg.Accounts.UserEntry(q.Name)
	if err == nil {
		err = r.checkHome(q.Name)
	}
	if err != nil {
		return userReply{}, err
	}
	reply := userReply{Exists: e.Exists, Local: e.Local, Groups: e.Groups, Home: e.Home, Shell: e.Shell, Comment: e.Comment, Joined: r.joined(q.Name, e.Groups)}
	if e.Exists {
		reply.UID, reply.GID = &e.UID, &e.GID
		if reply.Group, err = r.cfg.Accounts.GroupName(e.GID); err != nil {
			return reply, err
		}
		if q.Processes {
			busy, err := r.cfg.Accounts.Busy(e.UID)
			if err != nil {
				return reply, err
			}
			reply.Busy = &busy
		}
	}
	if err := r.hiddenMemberships(q.Name, e, &reply); err != nil {
		return reply, err
	}
	reply.TakenBy, err = takenBy(r.cfg.Accounts.UserName, q.Name, q.UID)
	return reply, err
}

// takenBy returns the other account that has an id, or "" if there is none.
func takenBy(nameOf func(uint32) (string, error), name string, id *uint32) (string, error) {
	if id == nil {
		return "", nil
	}
	owner, err := nameOf(*id)
	if err != nil || owner == name || owner == strconv.FormatUint(uint64(*id), 10) {
		return "", err
	}
	return owner, nil
}

// joined returns those groups in which a membership resource declares the user.
func (r *Reader) joined(user string, groups []string) []string {
	return slices.DeleteFunc(slices.Clone(groups), func(group string) bool { return r.resources[typeMembership+":"+user+"#"+group] == nil })
}

// shadowReply is what /etc/shadow has of a user.
type shadowReply struct {
	// Locked reports whether the password is locked.
	Locked bool `json:"locked"`
	// NoPassword reports whether the account is locked and has no password, so that nothing can be unlocked.
	NoPassword bool `json:"no_password,omitempty"`
	// Expires is the day on which the account expires, or never.
	Expires string `json:"expires"`
	// Password is match or differs, and empty if the resource declares none.
	Password string `json:"password,omitempty"`
}

func (r *Reader) shadowEntry(ctx context.Context, q ownRequest) (shadowReply, error) {
	res, err := r.resource(q.ID)
	if err != nil {
		return shadowReply{}, err
	}
	hash, exists, reply := "", false, shadowReply{Expires: Never}
	want, err := r.passwordHash(ctx, res)
	if err != nil {
		return reply, err
	}
	if want != nil {
		reply.Password = differs
	}
	fields, err := r.shadow(q.Name)
	if err != nil {
		return reply, err
	}
	if len(fields) > 7 {
		hash, exists = fields[1], true
		if days, err := strconv.Atoi(fields[7]); err == nil {
			reply.Expires = time.Unix(int64(days)*24*60*60, 0).UTC().Format(time.DateOnly)
		}
	}
	reply.Locked = strings.HasPrefix(hash, "!")
	reply.NoPassword = reply.Locked && strings.Trim(hash, "!") == ""
	if exists && want != nil && secret.NewValue([]byte(want.Variable())).Equal([]byte(strings.TrimPrefix(hash, "!"))) {
		reply.Password = match
	}
	return reply, nil
}

// passwordHash returns the hash of the password that a resource declares, and nil if it declares none.
func (r *Reader) passwordHash(ctx context.Context, res *drift.Resource) (*secret.Value, error) {
	ref, declared := res.Secrets["password"]
	if !declared {
		return nil, nil
	}
	value, err := r.cfg.Secrets.Resolve(ctx, ref)
	if hash := value.Variable(); err == nil && (!strings.HasPrefix(hash, "$") || strings.ContainsAny(hash, ":\n ")) {
		err = fault.New(fault.SecretUnresolved, "%s is no hash of a password; make one with mkpasswd", ref)
	}
	return &value, err
}

// shadow returns the fields of a user in /etc/shadow, and none if the user has no line there.
func (r *Reader) shadow(name string) ([]string, error) {
	raw, err := r.own.Read("/etc/shadow", maxShadow)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for line := range strings.Lines(string(raw)) {
		if fields := strings.Split(strings.TrimSuffix(line, "\n"), ":"); fields[0] == name {
			return fields, nil
		}
	}
	return nil, nil
}

// maxShadow is the largest size of /etc/shadow that is read.
const maxShadow = 64 << 20
