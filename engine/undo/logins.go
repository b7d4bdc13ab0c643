package undo

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/backend/livekind"
	"gyrum.ai/engine/internal/effect/sshdconfig"
	"gyrum.ai/engine/internal/history/baseline"
	"gyrum.ai/internal/passwd"
)

// endedOn is the day on which a dropped account expires. Unlike a locked password, an expiry also refuses SSH keys.
const endedOn = "1970-01-02"

// loginSwitch is the field by which an account loses its login, and gets it back.
type loginSwitch struct {
	field   string
	off, on any
}

// switchOf returns the switch of an account. Its field is empty for any other resource.
func switchOf(r *drift.Resource) loginSwitch {
	isRole := slices.ContainsFunc(r.Traits().Makes, func(m drift.Thing) bool { return m.Kind == livekind.DatabaseRole })
	switch access := baseline.AccessOf(r); {
	case access == baseline.Account:
		return loginSwitch{field: "expires", off: endedOn, on: "never"}
	case access == baseline.DatabaseAccount && isRole:
		return loginSwitch{field: "login", off: false, on: true}
	case access == baseline.DatabaseAccount && slices.Contains(r.Traits().Restores, "locked"):
		return loginSwitch{field: "locked", off: true, on: false}
	}
	return loginSwitch{}
}

// hasEnded reports whether the thing was last declared without a login.
func (t *thing) hasEnded() bool {
	s := switchOf(t.builtIn())
	return s.field != "" && fieldsOf(t.Declared)[s.field] == s.off
}

// withoutLogin returns the declaration that ends the login of an account.
func (t *thing) withoutLogin() map[string]any {
	declared := fieldsOf(t.Declared)
	if t.Kind == drift.User { // its other fields may name what has gone too
		declared = map[string]any{"type": declared["type"], "name": t.Name}
	}
	delete(declared, "password")
	delete(declared, "member_of")
	s := switchOf(t.builtIn())
	declared[s.field] = s.off
	return declared
}

// builtIn is like resource, but has the id, and no custom traits unless the type is a custom one.
func (t *thing) builtIn() *drift.Resource {
	r := t.resource()
	r.ID, r.View = t.id, t.Declared
	if !t.isCustom() {
		r.CustomTraits = nil
	}
	return r
}

// logins is what decides who can log in to a machine, and who can become root there.
type logins struct {
	on      *facts
	users   []passwd.User
	groups  []passwd.Group
	shadows []passwd.Shadow
	// sudoers has the users and %groups that have a rule, by file.
	sudoers map[string][]string
}

// readLogins reads the accounts. What cannot be read or parsed is missing from the result.
func (f *facts) readLogins() *logins {
	l := &logins{on: f, sudoers: map[string][]string{}}
	l.users, _ = f.users()
	l.groups, _ = f.groups()
	l.shadows, _ = parsed(f, passwd.ShadowFile, passwd.ParseShadows)
	dropIns, _ := f.glob("/etc/sudoers.d/*")
	dropIns = slices.DeleteFunc(dropIns, func(file string) bool { return strings.ContainsAny(path.Base(file), ".~") })
	for _, file := range append(dropIns, "/etc/sudoers") {
		text, _ := f.read(file)
		l.sudoers[file] = unrestrictedIn(string(text))
	}
	return l
}

// unrestrictedIn returns the users and %groups that a sudoers file allows to run every command.
func unrestrictedIn(sudoers string) (names []string) {
	for line := range strings.Lines(sudoers) {
		line, _, _ = strings.Cut(line, "#")
		who, commands, _ := strings.Cut(line, "=")
		words := strings.Fields(strings.ReplaceAll(who, ",", " "))
		if len(words) > 1 && strings.HasSuffix(strings.TrimSpace(commands), "ALL") {
			names = append(names, words[:len(words)-1]...) // the last word is the host
		}
	}
	return names
}

func (l *logins) user(name string) (passwd.User, bool) {
	i := slices.IndexFunc(l.users, func(u passwd.User) bool { return u.Name == name })
	if i < 0 {
		return passwd.User{}, false
	}
	return l.users[i], true
}

func (l *logins) shadow(name string) passwd.Shadow {
	if i := slices.IndexFunc(l.shadows, func(s passwd.Shadow) bool { return s.Name == name }); i >= 0 {
		return l.shadows[i]
	}
	return passwd.Shadow{}
}

func (l *logins) hasExpired(name string) bool { return l.shadow(name).Expired(time.Now()) }

func (l *logins) hasPassword(u passwd.User) bool {
	s := l.shadow(u.Name)
	return s.Name != "" && !s.Locked() && !strings.HasPrefix(s.Hash, "*")
}

// sshdFor returns sshd's configuration for a user, as far as it can be read.
func (l *logins) sshdFor(u passwd.User) *sshdconfig.Config {
	config, _ := sshdconfig.Load(sshdconfig.Source{ // the rest has sshd's defaults
		Read:   func(file string) ([]byte, error) { return l.on.read(file) },
		Glob:   l.on.glob,
		Groups: func() ([]string, error) { return l.groupsOf(u, nil), nil },
	}, "", u.Name)
	return config
}

// keyFiles returns the files in which sshd looks for the keys of a user. One for all users does not count for a user without a shell.
func (l *logins) keyFiles(u passwd.User) (files []string) {
	for _, argument := range l.sshdFor(u).KeyFiles()[0].Args {
		if file, isCommon := sshdconfig.KeyFile(argument, u.Name, u.Home, u.UID); !isCommon || hasShell(u) {
			files = append(files, file)
		}
	}
	return files
}

func (l *logins) rootHasPassword() bool {
	root, _ := l.user("root")
	return l.hasPassword(root)
}

// hasKey reports whether a user has an SSH key after some things have gone.
func (l *logins) hasKey(u passwd.User, going []*thing) bool {
	going = slices.DeleteFunc(slices.Clone(going), func(t *thing) bool { return !l.isPartOfLogin(t, u) })
	return slices.ContainsFunc(l.keyFiles(u), func(file string) bool {
		left, _ := l.on.keysWithout(going, file)
		return !hasPath(going, file) && left != ""
	})
}

// groupsOf returns the names of a user's groups after some things have gone.
func (l *logins) groupsOf(u passwd.User, going []*thing) (names []string) {
	for _, g := range l.groups {
		if g.GID == u.GID || slices.Contains(g.Members, u.Name) && !hasAccess(going, baseline.Membership, u.Name+"#"+g.Name) {
			names = append(names, g.Name)
		}
	}
	return names
}

func hasAccess(things []*thing, kind baseline.Access, key string) bool {
	return slices.ContainsFunc(things, func(t *thing) bool { return baseline.AccessOf(t.builtIn()) == kind && t.key() == key })
}

func hasShell(u passwd.User) bool {
	return !slices.Contains([]string{"nologin", "false"}, path.Base(u.Shell))
}

// works reports whether somebody can log in as a user.
func (l *logins) works(name string) bool {
	u, exists := l.user(name)
	return exists && !l.hasExpired(name) && (l.hasPassword(u) || l.hasKey(u, nil))
}

// mayWork is like works, but a shell is enough: sshd may know other sources of keys. An account that only runs a service has none of these.
func (l *logins) mayWork(name string) bool {
	u, exists := l.user(name)
	return l.works(name) || exists && !l.hasExpired(name) && hasShell(u)
}

// isAdministrator reports whether a user can log in and become root after some things have gone, provided that it has a key or a password.
func (l *logins) isAdministrator(u passwd.User, going []*thing) bool {
	if l.hasExpired(u.Name) || !hasShell(u) || hasAccess(going, baseline.Account, u.Name) {
		return false
	}
	if u.UID == 0 {
		return !slices.Equal(l.sshdFor(u).Possible("permitrootlogin", "yes")[0].Args, []string{"no"})
	}
	names := []string{u.Name}
	for _, group := range l.groupsOf(u, going) {
		names = append(names, "%"+group)
	}
	for file, allowed := range l.sudoers {
		if !hasPath(going, file) && slices.ContainsFunc(names, func(name string) bool { return slices.Contains(allowed, name) }) {
			return true
		}
	}
	return false
}

// sparingLastAdministrator returns the things without those that administrators need for their login, unless one of them keeps it anyway.
// If any administrator has a key, only keys count, since sshd may refuse passwords. A key among the resources counts as there.
func (l *logins) sparingLastAdministrator(going []*thing, resources []drift.Resource) []*thing {
	before := slices.DeleteFunc(slices.Clone(l.users), func(u passwd.User) bool { return !l.isAdministrator(u, nil) })
	hadKey := func(u passwd.User) bool { return l.hasKey(u, nil) }
	usesKeys := slices.ContainsFunc(before, hadKey)
	before = slices.DeleteFunc(before, func(u passwd.User) bool { return usesKeys && !hadKey(u) || !usesKeys && !l.hasPassword(u) })
	remains := func(u passwd.User) bool {
		getsKey := slices.ContainsFunc(resources, func(r drift.Resource) bool {
			return baseline.AccessOf(&r) == baseline.SSHKey && r.Text("user") == u.Name
		})
		return l.isAdministrator(u, going) && (!usesKeys || getsKey || l.hasKey(u, going))
	}
	if len(before) == 0 || slices.ContainsFunc(before, remains) {
		return going
	}
	return slices.DeleteFunc(slices.Clone(going), func(t *thing) bool {
		return len(l.sudoers[t.path()]) > 0 || slices.ContainsFunc(before, func(u passwd.User) bool { return l.isPartOfLogin(t, u) })
	})
}

func (l *logins) isPartOfLogin(t *thing, u passwd.User) bool {
	r := t.builtIn()
	switch baseline.AccessOf(r) {
	case baseline.Account:
		return t.Name == u.Name
	case baseline.SSHKey, baseline.Membership:
		return r.Text("user") == u.Name
	}
	return t.Kind == drift.File && slices.Contains(l.keyFiles(u), t.Name)
}

func (l *logins) isPrimaryGroup(user, group string) bool {
	u, exists := l.user(user)
	return exists && fmt.Sprint(u.GID) == l.on.groupID(group)
}
