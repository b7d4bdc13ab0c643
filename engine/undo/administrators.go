package undo

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/effect/gates"
	"gyrum.ai/engine/internal/effect/sshdconfig"
	"gyrum.ai/engine/internal/format/authorizedkeys"
	"gyrum.ai/engine/internal/history/kinds"
	"gyrum.ai/internal/lazy"
	"gyrum.ai/internal/passwd"
	"gyrum.ai/internal/sudoers"
)

// losses are the resources that go, with their last declarations or with those that remove them.
type losses struct {
	*logins
	going []*drift.Resource
	// arriving are the declared SSH keys that count as there.
	arriving []*drift.Resource
	// isStrict counts no rule that asks a user for a password which the account lacks. PAM may admit the user in another way.
	isStrict bool
}

// lastWayIn returns those of some things that must stay, because no administrator is known to be able to log in without them. What the
// declared resources remove counts as gone too. With countsNewKeys, the SSH keys among them count as there.
func (l *logins) lastWayIn(things []*thing, declared []drift.Resource, countsNewKeys bool) map[*thing]bool {
	after := losses{logins: l, isStrict: true}
	for _, t := range things {
		after.going = append(after.going, t.builtIn())
	}
	for i := range declared {
		switch r := &declared[i]; {
		case r.Text("state") == "absent":
			after.going = append(after.going, r)
		case countsNewKeys && kinds.Of(r) == kinds.SSHKey:
			after.arriving = append(after.arriving, r)
		}
	}
	// If an administrator has a key, only keys count: nobody may know the passwords any more.
	now := losses{logins: l}
	logsIn := losses.hasKey
	administrators := now.administrators(logsIn)
	if len(administrators) == 0 {
		logsIn = losses.mayUsePassword
		administrators = now.administrators(logsIn)
	}
	if len(after.administrators(losses.hasKey))+len(after.administrators(logsIn)) > 0 {
		return nil
	}
	needed := map[*thing]bool{}
	for _, t := range things {
		needed[t] = after.mayNeed(administrators, t.builtIn())
	}
	return needed
}

// administrators returns the users who are known to be able to log in, and to become root.
func (l losses) administrators(logsIn func(losses, passwd.User) bool) []passwd.User {
	return slices.DeleteFunc(slices.Clone(l.users), func(u passwd.User) bool {
		isOpen := l.unknown == nil && !l.hasExpired(u.Name) && hasShell(u) && !l.has(kinds.Account, "name", u.Name)
		return !isOpen || u.UID != 0 && !l.maySudo(u) || !l.passesSSHD(u) || !logsIn(l, u)
	})
}

// has reports whether a resource of a kind goes that has a value in a field.
func (l losses) has(kind kinds.Kind, field, value string) bool {
	return slices.ContainsFunc(l.going, func(r *drift.Resource) bool { return kinds.Of(r) == kind && r.Text(field) == value })
}

// losesLine reports whether a line of a file goes, alone or with that file.
func (l losses) losesLine(file, line string) bool {
	return slices.ContainsFunc(l.going, func(r *drift.Resource) bool {
		kind, name := r.Owned()
		isOfFile := kind == drift.File && path.Base(name) == path.Base(file) && l.on.realPath(name) == file
		return isOfFile && (!r.Traits().Shared || managesLine(r, line))
	})
}

func (l losses) maySudo(u passwd.User) bool {
	names := []string{u.Name}
	for _, group := range l.groupsOf(u) {
		leaves := slices.ContainsFunc(l.going, func(r *drift.Resource) bool {
			return kinds.Of(r) == kinds.Membership && r.Text("user") == u.Name && r.Text("group") == group
		})
		if !leaves {
			names = append(names, "%"+group)
		}
	}
	allows := func(e sudoers.Entry) bool {
		canAuthenticate := !l.isStrict || e.NeedsNoPassword || l.hasPassword(u)
		return e.IsUnrestricted && canAuthenticate && slices.ContainsFunc(e.Users, func(name string) bool { return slices.Contains(names, name) })
	}
	for file, text := range l.sudoers {
		left := slices.DeleteFunc(slices.Collect(strings.Lines(text)), func(line string) bool { return l.losesLine(file, strings.TrimSpace(line)) })
		if slices.ContainsFunc(sudoers.Parse(strings.Join(left, "")), allows) {
			return true
		}
	}
	return false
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
	stays := func(k storedKey) bool {
		goes := slices.ContainsFunc(l.going, func(r *drift.Resource) bool {
			return kinds.Of(r) == kinds.SSHKey && r.Text("user") == u.Name && authorizedkeys.Blob(r.Text("key")) == authorizedkeys.Blob(k.text)
		})
		return opensShell(k.text) && !goes && !l.losesLine(k.file, k.text)
	}
	arrives := func(r *drift.Resource) bool { return r.Text("user") == u.Name && opensShell(r.Text("key")) }
	keys, err := l.keysOf(u)
	return err == nil && (slices.ContainsFunc(keys, stays) || slices.ContainsFunc(l.arriving, arrives))
}

// mayNeed reports whether one of the administrators may need a resource in order to log in and become root. If none is known, anybody
// may be one.
func (l losses) mayNeed(administrators []passwd.User, r *drift.Resource) bool {
	users := administrators
	if len(users) == 0 {
		users = l.users
	}
	concerns := func(name string) bool {
		return len(administrators) == 0 || slices.ContainsFunc(administrators, func(u passwd.User) bool { return u.Name == name })
	}
	switch kinds.Of(r) {
	case kinds.Account:
		return concerns(r.Text("name"))
	case kinds.Membership:
		return concerns(r.Text("user"))
	case kinds.SSHKey:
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
	return isSudoers || mayBeRead || l.mayBeIncluded(file) || slices.ContainsFunc(users, func(u passwd.User) bool { return l.hasKeyFile(u, file) })
}

// mayBeIncluded reports whether a file has a sudo rule for every command, or an alias, so that sudoers may include it.
func (l *logins) mayBeIncluded(file string) bool {
	text, _ := l.on.read(file) // a file that cannot be read is not pruned
	mayHave := bytes.Contains(text, []byte("ALL")) || bytes.Contains(text, []byte("_Alias"))
	return mayHave && slices.ContainsFunc(sudoers.Parse(string(text)), func(e sudoers.Entry) bool { return e.IsUnrestricted || e.IsAlias })
}
