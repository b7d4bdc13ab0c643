package undo

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/format/sudoers"
)

// logins is what is known about who can log in to a machine, and who can become root there.
type logins struct {
	on      *facts
	users   []passwd.User
	groups  []passwd.Group
	shadows []passwd.Shadow
	// sudoers has the texts of the files that sudo reads.
	sudoers map[string]string
	// unknown is why one of these could not be read, or nil.
	unknown error
	// sshdOptions are those on sshd's command line, if they are known.
	sshdOptions string
	// sshd caches the configuration for each user.
	sshd map[string]func() (*sshdconfig.Config, error)
	// sshdFiles reads each file of that configuration once for all users.
	sshdFiles sshdconfig.Source
	// keyOwners returns the result of findKeyOwners.
	keyOwners func() map[string][]string
}

func (f *facts) readLogins() *logins {
	users, errUsers := f.users()
	groups, errGroups := f.groups()
	shadows, errShadows := parsed(f, passwd.ShadowFile, passwd.ParseShadows)
	files, errFiles := sudoers.Files(f.glob)
	l := &logins{on: f, users: users, groups: groups, shadows: shadows, sudoers: map[string]string{}, sshd: map[string]func() (*sshdconfig.Config, error){}}
	l.sshdFiles = sshdconfig.Source{Read: oncePerPath(f.read), Glob: oncePerPath(f.glob)}
	l.keyOwners = sync.OnceValue(l.findKeyOwners)
	l.unknown = errors.Join(errUsers, errGroups, errShadows, errFiles)
	for _, file := range files {
		text, err := f.read(file)
		l.sudoers[file] = string(text)
		l.unknown = errors.Join(l.unknown, err)
	}
	return l
}

// oncePerPath returns a function that remembers the answers of another one.
func oncePerPath[Answer any](ask func(string) (Answer, error)) func(string) (Answer, error) {
	answers := map[string]func() (Answer, error){}
	return func(name string) (Answer, error) {
		if answers[name] == nil {
			answers[name] = sync.OnceValues(func() (Answer, error) { return ask(name) })
		}
		return answers[name]()
	}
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

func (l *logins) rootHasPassword() bool {
	root, _ := l.user("root")
	return l.hasPassword(root)
}

func hasShell(u passwd.User) bool {
	return !slices.Contains([]string{"nologin", "false"}, path.Base(u.Shell))
}

// groupsOf returns the names of a user's groups.
func (l *logins) groupsOf(u passwd.User) (names []string) {
	for _, g := range l.groups {
		if g.GID == u.GID || slices.Contains(g.Members, u.Name) {
			names = append(names, g.Name)
		}
	}
	return names
}

func (l *logins) isPrimaryGroup(user, group string) bool {
	u, exists := l.user(user)
	return exists && fmt.Sprint(u.GID) == l.on.groupID(group)
}

// sshdFor returns sshd's configuration for a user. After an error, it has sshd's defaults for the rest.
func (l *logins) sshdFor(u passwd.User) (*sshdconfig.Config, error) {
	if l.sshd[u.Name] == nil {
		source := l.sshdFiles
		source.Groups = func() ([]string, error) { return l.groupsOf(u), nil }
		l.sshd[u.Name] = sync.OnceValues(func() (*sshdconfig.Config, error) {
			return sshdconfig.Load(source, l.sshdOptions, u.Name)
		})
	}
	return l.sshd[u.Name]()
}

// keyFiles returns the files in which sshd looks for the keys of a user. One for all users does not count for a user without a shell.
func (l *logins) keyFiles(u passwd.User) (files []string, err error) {
	config, err := l.sshdFor(u)
	for _, argument := range config.KeyFiles()[0].Args {
		if file, isCommon := sshdconfig.KeyFile(argument, u.Name, u.Home, u.UID); !isCommon || hasShell(u) {
			files = append(files, l.on.realPath(file))
		}
	}
	return files, err
}

// findKeyOwners returns the users by the real paths of the files from which sshd is known to read their keys.
func (l *logins) findKeyOwners() map[string][]string {
	owners := map[string][]string{}
	for _, u := range l.users {
		files, _ := l.keyFiles(u) // the default files remain
		for _, file := range files {
			owners[file] = append(owners[file], u.Name)
		}
	}
	return owners
}

// storedKey is a line of a file with SSH keys.
type storedKey struct{ file, text string }

// keysOf returns the keys of a user.
func (l *logins) keysOf(u passwd.User) (keys []storedKey, err error) {
	files, err := l.keyFiles(u)
	for _, file := range files {
		text, unread := l.on.read(file)
		err = errors.Join(err, unread)
		for line := range strings.Lines(string(text)) {
			line = strings.TrimSpace(line)
			if isKeyLine(line) {
				keys = append(keys, storedKey{file, line})
			}
		}
	}
	return keys, err
}

func isKeyLine(line string) bool {
	return sshdconfig.KeyWithoutOptions(line) != ""
}

// works reports whether somebody can log in as a user, or that is unknown.
func (l *logins) works(name string) bool {
	u, exists := l.user(name)
	if !exists || l.hasExpired(name) {
		return !exists && l.unknown != nil
	}
	keys, err := l.keysOf(u)
	return l.hasPassword(u) || len(keys) > 0 || err != nil || l.unknown != nil
}

// mayWork is like works, but a shell is enough: sshd may know other sources of keys. An account that only runs a service has none of these.
func (l *logins) mayWork(name string) bool {
	u, exists := l.user(name)
	return l.works(name) || exists && !l.hasExpired(name) && hasShell(u)
}
