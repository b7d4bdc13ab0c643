package discover

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// user and group are lines of /etc/passwd and /etc/group.
type user struct {
	name, comment, home, shell string
	uid, gid                   uint32
}

type group struct {
	name    string
	gid     uint32
	members []string
}

type accounts struct {
	users  []user
	groups []group
	// ours are the names of system accounts that packages create.
	packaged map[string]bool
	// makers has the package whose script creates an account, and scripts the words of each such script.
	makers  map[string]*pkg
	scripts []map[string]bool
	// hashes has the passwords that are set, by user.
	hashes map[string]string
	// baseShells has the shells that Debian gives its own users.
	baseShells map[string]string
	// expiry has the dates on which accounts expire, by user.
	expiry map[string]string
	// hasNetworkGroups is set if a directory server can add users to groups.
	hasNetworkGroups bool
}

// firstPerson and lastPerson are the numbers that Debian gives to people (policy 9.2.2).
const firstPerson, lastPerson = passwd.FirstPerson, passwd.LastPerson

// lastDebian ends the range above those that Debian reserves.
const lastDebian = 65535

// takeAccounts lists the users and groups of the facts in the order of their files.
func (m *Machine) takeAccounts() {
	a := &m.accounts
	for _, u := range slices.SortedFunc(maps.Values(m.facts.Users), func(x, y inventory.User) int { return x.Position - y.Position }) {
		a.users = append(a.users, user{name: u.Name, comment: u.Comment, home: u.Home, shell: u.Shell, uid: u.UID, gid: u.GID})
		if u.Expires.N > 0 {
			a.expiry[u.Name] = u.Expires.Date()
		}
		if strings.HasPrefix(u.Hash, "$") {
			a.hashes[u.Name] = u.Hash
		}
	}
	members := map[string][]string{}
	for _, membership := range m.facts.Memberships {
		members[membership.Group] = append(members[membership.Group], membership.User)
	}
	for _, g := range slices.SortedFunc(maps.Values(m.facts.Groups), func(x, y inventory.Group) int { return x.Position - y.Position }) {
		slices.Sort(members[g.Name])
		a.groups = append(a.groups, group{name: g.Name, gid: g.GID, members: members[g.Name]})
	}
}

// readAccounts finds out which accounts belong to Debian or to a package.
func (m *Machine) readAccounts() {
	a := &m.accounts
	a.packaged, a.makers, a.hashes = map[string]bool{}, map[string]*pkg{}, map[string]string{}
	a.expiry = map[string]string{}
	m.takeAccounts()
	sources, _ := os.ReadFile(m.host.path("/etc/nsswitch.conf")) // without it, all groups are local
	a.hasNetworkGroups = networkGroups().Match(sources)
	users, _ := os.ReadFile(m.host.path("/usr/share/base-passwd/passwd.master")) // without these, more accounts are adopted
	groups, _ := os.ReadFile(m.host.path("/usr/share/base-passwd/group.master"))
	baseUsers, _ := passwd.ParseUsers(string(users))
	baseGroups, _ := passwd.ParseGroups(string(groups))
	a.baseShells = map[string]string{}
	for _, u := range baseUsers {
		a.baseShells[u.Name] = u.Shell
		a.packaged[u.Name] = true
	}
	for _, g := range baseGroups {
		a.packaged[g.Name] = true
	}
	base := maps.Clone(a.packaged)
	read := func(script string, of *pkg) {
		raw, _ := os.ReadFile(script)
		if strings.HasSuffix(script, "inst") && !createsAccount().Match(raw) {
			return
		}
		words := map[string]bool{}
		for _, word := range strings.FieldsFunc(commentLine().ReplaceAllString(string(raw), ""), func(r rune) bool { return strings.ContainsRune(" \t\n\"'=:;{}()", r) }) {
			a.packaged[word], words[word] = true, true
			if known := a.makers[word]; of != nil && !base[word] && (known == nil || similar(of.Name, word) > similar(known.Name, word)) {
				a.makers[word] = of
			}
		}
		a.scripts = append(a.scripts, words)
	}
	definitions, _ := filepath.Glob(m.host.path("/usr/lib/sysusers.d/*.conf"))
	for _, name := range definitions {
		read(name, m.ownerOf(m.host.name(name)))
	}
	for _, script := range pkgdb.Open(m.host.Root).Scripts() {
		if strings.HasSuffix(script.Kind, "inst") {
			read(script.Path, m.packages[script.Package])
		}
	}
}

var (
	createsAccount = lazy.Regexp(`add(user|group)|(user|group)add|usermod|gpasswd|sysuser`)
	networkGroups  = lazy.Regexp(`(?m)^\s*(init)?groups?:[^#\n]*\b(sss|ldap|winbind|nis)\b`)
	commentLine    = lazy.Regexp(`(?m)^\s*#.*$`)
)

// isHome reports whether a directory is the home of root or of a person.
func (m *Machine) isHome(dir string) bool {
	return slices.ContainsFunc(m.accounts.users, func(u user) bool {
		return u.home == dir && (u.uid == 0 || u.uid >= firstPerson && subpath.Within(dir, "/home"))
	})
}

// userName and groupName return the name for a number, or the number itself.
func (a *accounts) userName(uid uint32) string {
	if i := slices.IndexFunc(a.users, func(u user) bool { return u.uid == uid }); i >= 0 {
		return a.users[i].name
	}
	return strconv.Itoa(int(uid))
}

func (a *accounts) groupName(gid uint32) string {
	if i := slices.IndexFunc(a.groups, func(g group) bool { return g.gid == gid }); i >= 0 {
		return a.groups[i].name
	}
	return strconv.Itoa(int(gid))
}

// byHand reports whether somebody made an account, and neither Debian nor a package did.
func (a *accounts) byHand(name string, id uint32) bool {
	return id >= firstPerson && id <= lastPerson || id > lastDebian && id < 1<<32-2 || id > 0 && id < firstPerson && !a.packaged[name]
}

// userResource declares an account.
func (a *accounts) userResource(u user) Resource {
	r := NewResource("user", "name", u.name)
	if a.chosen(u.uid) {
		r.Set("uid", int(u.uid))
	}
	if own := a.groupName(u.gid); own != u.name {
		r.Set("group", own)
	}
	groups := []string{}
	for _, g := range a.groups {
		if slices.Contains(g.members, u.name) {
			groups = append(groups, g.name)
		}
	}
	slices.Sort(groups)
	// An empty list reveals a group that is added later. The groups of a package's account are up to the package.
	hasOnlyChosenGroups := a.byHand(u.name, u.uid) && !a.hasNetworkGroups
	if len(groups) > 0 || hasOnlyChosenGroups {
		r.Set("groups", groups)
	}
	system := u.uid < firstPerson
	if u.home != "/home/"+u.name || system {
		r.Set("home", u.home)
	}
	r.Set("shell", u.shell)
	if strings.Trim(u.comment, ",") != "" {
		r.setComment(u.comment)
	}
	if date := a.expiry[u.name]; date != "" {
		r.Set("expires", date)
	}
	if system {
		r.Set("system", true)
	}
	return r
}

// setComment declares the comment of a user if a manifest can. Otherwise the host keeps it as it is.
func (r *Resource) setComment(comment string) {
	commented := *r
	commented.Set("comment", comment)
	if commented.Invalid() == "" {
		*r = commented
	} else {
		r.Comment = "No manifest can declare the comment of this user, so another host does not get it."
	}
}

// spareIDs is how many accounts of its own another host may have.
const spareIDs = 50

// chosen reports whether an id is beyond those that useradd would assign on another host. Declaring one of those could collide with the
// account of a provider's image.
func (a *accounts) chosen(id uint32) bool {
	next := uint32(firstPerson + spareIDs)
	for _, g := range a.groups {
		if g.gid >= firstPerson {
			next++
		}
	}
	for _, u := range a.users {
		if u.uid >= firstPerson {
			next++
		}
	}
	return id >= next
}

// groupResource declares a group.
func (a *accounts) groupResource(g group) Resource {
	r := NewResource("group", "name", g.name)
	if a.chosen(g.gid) {
		r.Set("gid", int(g.gid))
	}
	if g.gid < firstPerson {
		r.Set("system", true)
	}
	return r
}

// hasEarlierMember reports whether the group of a user's name has a member that is declared before
// that user, and so needs the group first.
func (a *accounts) hasEarlierMember(name string) bool {
	at := slices.IndexFunc(a.groups, func(g group) bool { return g.name == name })
	for _, u := range a.users {
		if at < 0 || u.name == name {
			return false
		}
		if a.byHand(u.name, u.uid) && slices.Contains(a.groups[at].members, u.name) {
			return true
		}
	}
	return false
}

// accountResources declares the groups and users that somebody made, groups first. Those with a declared id come last, since useradd
// continues after the highest one.
func (m *Machine) accountResources(wanted func(name string, id uint32) bool) []Resource {
	a := &m.accounts
	var all []Resource
	for _, chosen := range []bool{false, true} {
		for _, g := range a.groups {
			isUser := slices.ContainsFunc(a.users, func(u user) bool { return u.name == g.name })
			isOwnResource := !isUser || chosen || a.hasEarlierMember(g.name)
			if a.byHand(g.name, g.gid) && a.chosen(g.gid) == chosen && isOwnResource && wanted(g.name, g.gid) {
				all = append(all, a.groupResource(g))
			}
		}
	}
	for _, chosen := range []bool{false, true} {
		for _, u := range a.users {
			if a.byHand(u.name, u.uid) && a.chosen(u.uid) == chosen && wanted(u.name, u.uid) {
				x := a.userResource(u)
				if a.chosen(u.gid) || a.hasEarlierMember(u.name) {
					x.Set("group", a.groupName(u.gid))
				}
				all = append(append(all, x), m.homeOf(u)...)
			}
		}
	}
	return all
}
