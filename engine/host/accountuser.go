package host

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/needs"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/history/withheld"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/secret"
)

var userCapabilities = []Capability{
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
	{
		Name: "user_add", Side: Write, Keys: []string{"name"}, Requires: declaredPresent, Handler: do((*Writer).userAdd),
		Doc: "makes the user as the resource declares it, without a home directory",
	},
	{
		Name: "user_change", Side: Write, Keys: []string{"name"}, Requires: declaredPresent, Handler: do((*Writer).userChange),
		Doc: "changes these fields of a user to what the resource declares: uid, group, groups, home, shell, comment, password, locked, expires",
	},
	{
		Name: "user_remove", Side: Write, Keys: []string{"name"}, Requires: declaredAbsent, Handler: do((*Writer).userRemove),
		Doc: "removes a user and leaves its home directory",
	},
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
	// Unconfirmed is why a user or a membership that was not found may exist nevertheless, else "".
	Unconfirmed string `json:"unconfirmed,omitempty"`
	// Retained are the groups that the user has lost, but that running processes still have.
	Retained []string `json:"retained,omitempty"`
	// TakenBy is the other user that has the declared uid, "" for none.
	TakenBy string `json:"taken_by,omitempty"`
	// Busy reports whether processes of the user run.
	Busy *bool `json:"busy,omitempty"`
	// JoinsGroup reports whether a new user would get an existing, undeclared group of its name as its primary group.
	JoinsGroup bool `json:"joins_group,omitempty"`
	// SudoRule is an undeclared sudoers file with a rule for the group that a new user would get by its name, "" for none.
	SudoRule string `json:"sudo_rule,omitempty"`
	// NewHome is the home directory that a declared but missing user would get, else "".
	NewHome string `json:"new_home,omitempty"`
	// Homeless reports whether that directory neither exists nor is declared.
	Homeless bool `json:"homeless,omitempty"`
}

// checkHome returns an error if the home folder that a resource declares for a user is gyrum's own.
func (r *Reader) checkHome(user string) error {
	if d, ok := r.declaredUser(user); ok && d.Home != "" {
		return r.tree.CheckFence(d.Home)
	}
	return nil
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
			busy = busy && !needs.ProcessesEnd(liveReader{r}, r.resources[typeUser+":"+q.Name], e.UID) // userdel refuses if one remains
			reply.Busy = &busy
		}
	} else if err := r.describeOwnGroup(q.Name, &reply); err != nil {
		return reply, err
	} else {
		reply.Unconfirmed = r.unconfirmed("passwd")

		home, unknown := r.homeOfNew(q.Name) // useradd reports that error
		if unknown == nil && home != "" {
			reply.NewHome = path.Clean(home)
			s, err := r.tree.Stat(reply.NewHome)
			owner := r.byPath[reply.NewHome]
			isDeclared := owner != nil && r.removals[reply.NewHome] != owner
			reply.Homeless = err == nil && !s.Exists && !isDeclared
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
	// Ignored is why logins do not go by these values, else "".
	Ignored string `json:"ignored,omitempty"`
}

func (r *Reader) shadowEntry(ctx context.Context, q ownRequest) (shadowReply, error) {
	res, err := r.resource(q.ID)
	if err != nil {
		return shadowReply{}, err
	}
	reply := shadowReply{Expires: Never}
	want, err := r.passwordHash(ctx, res)
	if err != nil {
		return reply, err
	}
	if want != nil {
		reply.Password = differs
	}
	entry, err := r.shadow(q.Name)
	if err != nil {
		return reply, err
	}
	hash := entry.Hash
	exists := entry.Name != ""
	reply.Expires = cmp.Or(entry.Expires.Date(), Never)
	reply.Ignored = r.shadowIgnored(q.Name, exists)
	reply.Locked = entry.Locked()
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
	place := withheld.Place{Resource: res, Name: "password", Read: func() string {
		entry, _ := r.shadow(res.Text("name")) // shadowEntry reports the error
		return entry.Hash
	}}
	value, err := r.withheld.Value(ctx, place, ref, false)
	if hash := value.Variable(); err == nil && (!strings.HasPrefix(hash, "$") || strings.ContainsAny(hash, ":\n ")) {
		err = fault.New(fault.SecretUnresolved, "%s is not a password hash; make one with mkpasswd", ref)
	}
	return &value, err
}

// shadow returns the entry of a user in /etc/shadow. Its Name is empty if the user has no line there.
func (r *Reader) shadow(name string) (passwd.Shadow, error) {
	raw, err := r.own.Read(passwd.ShadowFile, maxShadow)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return passwd.Shadow{}, err
	}
	entry, err := passwd.FindShadow(string(raw), name)
	if err != nil {
		return passwd.Shadow{}, fault.New(fault.Invalid, "the line of %s in /etc/shadow is damaged: %w; repair it with vipw -s", name, err)
	}
	return entry, nil
}

// maxShadow is the largest size of /etc/shadow that is read.
const maxShadow = 64 << 20

func (w *Writer) userAdd(ctx context.Context, q ownRequest) (done, error) {
	d, err := w.declaredAccount(ctx, q, typeUser)
	u := UserSpec{Name: d.Name, UID: d.UID, Group: d.Group, Groups: d.Groups, Home: d.Home, Shell: d.Shell, System: d.System,
		Comment: d.Comment, Locked: d.Locked, Expires: d.Expires, Password: d.password}
	if u.System { // by default, nobody can log in to a system account
		u.Home, u.Shell = cmp.Or(u.Home, passwd.NoHome), cmp.Or(u.Shell, "/usr/sbin/nologin")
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
		entry, err := w.r.shadow(d.Name)
		if err != nil {
			return done{}, err
		}
		if locked := true; u.Locked == nil && strings.HasPrefix(entry.Hash, "!$") {
			u.Locked = &locked
		}
	}

	before, err := w.r.cfg.Accounts.UserEntry(d.Name)
	return w.changeAccount(own, "user_change", err, func() error {
		err := w.cfg.Accounts.ChangeUser(ctx, u)
		if u.UID == nil {
			return err
		}
		return errors.Join(err, w.handOverCrontab(d.Name, before.UID)) // usermod can fail after the new uid
	})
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
	keepGroup := group != nil && group.Text("state") != "absent"
	return w.changeAccount(q, "user_remove", err, func() error { return w.cfg.Accounts.RemoveUser(ctx, d.Name, keepGroup) })
}
