package host

import (
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/needs"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/format/passwd"
)

// liveAccounts is an optional interface of Accounts, for a running system.
type liveAccounts interface {
	// HeldGroups returns the gids of a user's processes, with true for those that a login session has.
	HeldGroups(uid uint32) map[uint32]bool
	// Unconfirmed reports whether a source of passwd or group may answer "not found" only because it is offline.
	Unconfirmed(database string) bool
}

// processGroups is another one. It returns the supplementary gids of a user's processes.
type processGroups interface {
	ProcessGroups(uid uint32) map[string][]uint32
}

// unconfirmed returns why something that a database lacks may exist nevertheless, or "".
func (r *Reader) unconfirmed(database string) string {
	if live, is := r.cfg.Accounts.(liveAccounts); !is || !live.Unconfirmed(database) {
		return ""
	}
	return "was not found, but gyrum cannot tell whether sssd is online; install sssd-dbus, and check as root"
}

// retainedGroups returns the groups that a user's processes have although a new login would not. has marks the gids of a login. A unit
// can give a service further groups, so for services only the gids that are in has as false count: those of membership resources.
func (r *Reader) retainedGroups(uid uint32, has map[uint32]bool) (names []string) {
	live, is := r.cfg.Accounts.(liveAccounts)
	if !is {
		return nil
	}
	for gid, inSession := range live.HeldGroups(uid) {
		if member, named := has[gid]; !member && (named || inSession) {
			if name, err := r.cfg.Accounts.GroupName(gid); err == nil {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return names
}

// missingGroups returns the warnings about services that lack a group which a resource declares.
func missingGroups(r *Reader, res *drift.Resource) []drift.Reason {
	live, hasProcesses := r.cfg.Accounts.(processGroups)
	starts, hasServices := r.cfg.Units.(readers.StartTimes)
	if !hasProcesses || !hasServices {
		return nil
	}

	processes := func(user string) map[string][]uint32 {
		entry, _ := r.cfg.Accounts.UserEntry(user) // the resource reports the error
		return live.ProcessGroups(entry.UID)
	}
	return needs.Groups{Host: liveReader{r}, Processes: processes, StartedAt: starts.StartedAt}.Warnings(res)
}

// shadowIgnored returns why logins of a user do not go by /etc/shadow, or "".
func (r *Reader) shadowIgnored(user string, inShadow bool) string {
	if u, _ := r.cfg.Accounts.UserEntry(user); u.Exists && !u.Local && !inShadow {
		return "comes from another source in nsswitch.conf, where gyrum cannot see a lock or an expiry; manage them there"
	}
	users, _ := r.readSettings(passwd.UsersFile)
	if u, found := passwd.FindUser(string(users), user); found && u.Password != "x" {
		return "its password field in /etc/passwd is not x, so logins ignore /etc/shadow; run pwconv"
	}
	return ""
}
