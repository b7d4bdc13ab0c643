package undo

import (
	"bytes"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/gates"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/format/sudoers"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/util/lazy"
)

// losses are the resources that go, with their last declarations or with those that remove them.
type losses struct {
	*logins
	// ofUser has the accounts, memberships and SSH keys by their user, and ofFile the resources that
	// own a file or a part of it by its real path.
	ofUser, ofFile map[string][]*drift.Resource
	// lines has single lines that go, and blobs the SSH keys that go from all files.
	lines map[fileLine]bool
	blobs map[string]bool
	// arriving are the declared SSH keys that count as there.
	arriving []*drift.Resource
	// isStrict counts no rule that asks a user for a password which the account lacks. PAM may admit the user in another way.
	isStrict bool
}

// fileLine is a line of the file with a real path.
type fileLine struct{ file, text string }

// add counts a resource as gone.
func (l losses) add(r *drift.Resource) {
	switch history.KindOf(r) {
	case history.Account:
		l.ofUser[r.Text("name")] = append(l.ofUser[r.Text("name")], r)
	case history.Membership, history.SSHKey:
		l.ofUser[r.Text("user")] = append(l.ofUser[r.Text("user")], r)
	}
	if kind, name := r.Owned(); kind == drift.File {
		file := l.on.realPath(name)
		l.ofFile[file] = append(l.ofFile[file], r)
	}
}

// lastWayIn returns those of some things that must stay, because no administrator is known to be able to log in without them. What the
// declared resources remove counts as gone too. With countsNewKeys, the SSH keys among them count as there.
func (l *logins) lastWayIn(things []*thing, declared []drift.Resource, countsNewKeys bool) map[*thing]bool {
	after := l.newLosses()
	for _, t := range things {
		after.add(t.builtIn())
	}
	for i := range declared {
		switch r := &declared[i]; {
		case r.Text("state") == "absent":
			after.add(r)
		case countsNewKeys && history.KindOf(r) == history.SSHKey:
			after.arriving = append(after.arriving, r)
		}
	}
	administrators, isLockedOut := after.lockedOut()
	if !isLockedOut {
		return nil
	}
	needed := map[*thing]bool{}
	for _, t := range things {
		needed[t] = after.mayNeed(administrators, t.builtIn())
	}
	return needed
}

// LastLogins returns the ids of those removals that an administrator may need, if none is known to
// be able to log in after all of them.
func (a Applied) LastLogins(going []drift.Resource) map[string]bool {
	f := a.facts()
	defer f.hold()()
	after := f.logins().newLosses()
	for i := range going {
		after.add(&going[i])
	}

	administrators, isLockedOut := after.lockedOut()
	needed := map[string]bool{}
	for i := range going {
		needed[going[i].ID] = isLockedOut && after.mayNeed(administrators, &going[i])
	}
	return needed
}

func (l *logins) newLosses() losses {
	return losses{
		logins: l, isStrict: true,
		ofUser: map[string][]*drift.Resource{}, ofFile: map[string][]*drift.Resource{},
	}
}

// lockedOut returns the present administrators, and whether none is known after the losses.
func (l losses) lockedOut() (administrators []passwd.User, isLockedOut bool) {
	// If an administrator has a key, only keys count: nobody may know the passwords any more.
	now := losses{logins: l.logins}
	logsIn := losses.hasKey
	administrators = now.administrators(logsIn)
	if len(administrators) == 0 {
		logsIn = losses.mayUsePassword
		administrators = now.administrators(logsIn)
	}
	return administrators, len(l.administrators(losses.hasKey))+len(l.administrators(logsIn)) == 0
}

// administrators returns the users who are known to be able to log in, and to become root.
func (l losses) administrators(logsIn func(losses, passwd.User) bool) []passwd.User {
	rules := l.sudoRules()
	return slices.DeleteFunc(slices.Clone(l.users), func(u passwd.User) bool {
		return !l.isAdministrator(u, rules) || !logsIn(l, u)
	})
}

// isAdministrator reports whether a user is known to need only a key or a password in order to log
// in and become root.
func (l losses) isAdministrator(u passwd.User, rules []sudoers.Entry) bool {
	isOpen := l.unknown == nil && hasShell(u) && !l.hasExpired(u.Name) && !l.losesAccount(u)
	return isOpen && (u.UID == 0 || l.maySudo(u, rules)) && l.passesSSHD(u)
}

func (l losses) losesAccount(u passwd.User) bool {
	return slices.ContainsFunc(l.ofUser[u.Name], func(r *drift.Resource) bool { return history.KindOf(r) == history.Account })
}

func (l losses) losesKey(u passwd.User, k storedKey) bool {
	blob := sshdconfig.KeyBlob(k.text)
	isRemoved := slices.ContainsFunc(l.ofUser[u.Name], func(r *drift.Resource) bool {
		return history.KindOf(r) == history.SSHKey && sshdconfig.KeyBlob(r.Text("key")) == blob
	})
	return isRemoved || l.blobs[blob] || l.losesLine(k.file, k.text)
}

// remainingGroups returns the groups in which a user stays.
func (l losses) remainingGroups(u passwd.User) []string {
	return slices.DeleteFunc(l.groupsOf(u), func(group string) bool {
		return slices.ContainsFunc(l.ofUser[u.Name], func(r *drift.Resource) bool {
			return history.KindOf(r) == history.Membership && r.Text("group") == group
		})
	})
}

// losesLine reports whether a line of a file goes, alone or with that file.
func (l losses) losesLine(file, line string) bool {
	return l.lines[fileLine{file, line}] || slices.ContainsFunc(l.ofFile[file], func(r *drift.Resource) bool {
		return !r.Traits().Shared || managesLine(r, line)
	})
}

// sudoRules returns the entries of sudoers that stay.
func (l losses) sudoRules() (rules []sudoers.Entry) {
	for file, text := range l.sudoers {
		left := slices.DeleteFunc(slices.Collect(strings.Lines(text)), func(line string) bool {
			return l.losesLine(file, strings.TrimSpace(line))
		})
		rules = append(rules, sudoers.Parse(strings.Join(left, ""))...)
	}
	return rules
}

func (l losses) maySudo(u passwd.User, rules []sudoers.Entry) bool {
	names := []string{u.Name}
	for _, group := range l.remainingGroups(u) {
		names = append(names, "%"+group)
	}

	hasPassword := l.hasPassword(u)
	return slices.ContainsFunc(rules, func(e sudoers.Entry) bool {
		canAuthenticate := !l.isStrict || e.NeedsNoPassword || hasPassword
		return e.IsUnrestricted && canAuthenticate && slices.ContainsFunc(e.Users, func(name string) bool { return slices.Contains(names, name) })
	})
}

// passesSSHD reports whether sshd is known not to refuse a user whatever the credentials are.
func (l *logins) passesSSHD(u passwd.User) bool {
	config, err := l.sshdFor(u)
	if err != nil {
		return false
	}
	excluded, err := config.Excluded()
	refusesRoot := slices.Contains([]string{"no", "forced-commands-only"}, valueOf(config, "permitrootlogin", "prohibit-password"))
	return err == nil && excluded == "" && !(u.UID == 0 && refusesRoot)
}

func valueOf(config *sshdconfig.Config, keyword, byDefault string) string {
	return strings.ToLower(strings.Join(config.Possible(keyword, byDefault)[0].Args, " "))
}

// mayUsePassword reports whether a user has a password that sshd accepts. Without sshd, people log in at the console.
func (l losses) mayUsePassword(u passwd.User) bool {
	config, err := l.sshdFor(u)
	isAccepted := valueOf(config, "passwordauthentication", "yes") == "yes" && (u.UID != 0 || valueOf(config, "permitrootlogin", "prohibit-password") == "yes")
	return err == nil && l.hasPassword(u) && (isAccepted || !config.Found)
}

// limitingOption matches the options of an SSH key that runs only one command, or that stops working.
var limitingOption = lazy.Regexp(`(?i)(command|expiry-time)="`)

// hasKey reports whether a user is known to keep or to get an SSH key that opens a shell.
func (l losses) hasKey(u passwd.User) bool {
	opensShell := func(line string) bool { return !limitingOption().MatchString(line) }
	stays := func(k storedKey) bool { return opensShell(k.text) && !l.losesKey(u, k) }
	arrives := func(r *drift.Resource) bool { return r.Text("user") == u.Name && opensShell(r.Text("key")) }
	keys, err := l.keysOf(u)
	return err == nil && (slices.ContainsFunc(keys, stays) || slices.ContainsFunc(l.arriving, arrives))
}

// mayNeed reports whether one of the administrators may need a resource in order to log in and become root. If none is known, anybody
// may be one.
func (l losses) mayNeed(administrators []passwd.User, r *drift.Resource) bool {
	concerns := func(name string) bool {
		return len(administrators) == 0 || slices.ContainsFunc(administrators, func(u passwd.User) bool { return u.Name == name })
	}
	switch history.KindOf(r) {
	case history.Account:
		return concerns(r.Text("name"))
	case history.Membership:
		return concerns(r.Text("user"))
	case history.SSHKey:
		u, isLocal := l.user(r.Text("user"))
		return concerns(r.Text("user")) && !(isLocal && l.hasKey(u))
	}
	kind, name := r.Owned()
	if kind != drift.File {
		return false
	}
	file := l.on.realPath(name)
	_, isSudoers := l.sudoers[file]
	mayBeRead := len(administrators) == 0 && gates.Has(file, gates.HoldsLogins)
	return isSudoers || mayBeRead || l.mayBeIncluded(file) || slices.ContainsFunc(l.keyOwners()[file], concerns)
}

// mayBeIncluded reports whether a file has a sudo rule for every command, or an alias, so that sudoers may include it.
func (l *logins) mayBeIncluded(file string) bool {
	text, _ := l.on.read(file) // a file that cannot be read is not pruned
	mayHave := bytes.Contains(text, []byte("ALL")) || bytes.Contains(text, []byte("_Alias"))
	return mayHave && slices.ContainsFunc(sudoers.Parse(string(text)), func(e sudoers.Entry) bool { return e.IsUnrestricted || e.IsAlias })
}
