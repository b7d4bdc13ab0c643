package discover

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const rootKeys = "/root/.ssh/authorized_keys"

// users makes the role for the accounts that someone has added.
func (p *proposal) users() {
	a, r := &p.m.accounts, p.role(roleUsers, usersText)
	isWanted := func(name string, _ uint32) bool {
		return !p.has("user:"+name) && !p.has("group:"+name) && !p.isLeftAccount(name)
	}
	for _, x := range p.m.accountResources(isWanted) {
		if x.Type == "user" && a.hashes[x.Name()] != "" {
			x.Set("password", r.secret(secretName(x.Name())+"-password", []byte(a.hashes[x.Name()])))
		}
		if x.path() == "" || !p.declares(x.path()) {
			r.Resources = append(r.Resources, x)
		}
	}
	for _, u := range a.users {
		keys := u.home + "/.ssh/authorized_keys"
		if f := p.m.look(keys); f != nil && u.uid != 0 && p.declarer("user:"+u.name) != nil && !p.declares(keys) {
			r.addFile(p.m, f)
		}
	}
	if a.hashes["root"] != "" {
		r.omit("root's password", ThisMachine, "")
	}
	p.rootKeys(r)
	p.memberships(r)
	p.assignedIDs(r)
	p.listChangedShells(r)
}

// listChangedShells lists the accounts of Debian and of packages that someone has given a shell.
func (p *proposal) listChangedShells(r *Role) {
	a := &p.m.accounts
	for _, u := range a.users {
		original, isBase := a.baseShells[u.name]
		isGiven := func(words map[string]bool) bool { return words[u.name] && words[u.shell] }
		admitsLogins := !strings.HasSuffix(u.shell, "/nologin") && !strings.HasSuffix(u.shell, "/false")
		isChanged := isBase && u.shell != original
		if a.makers[u.name] != nil {
			isChanged = admitsLogins && !slices.ContainsFunc(a.scripts, isGiven)
		}

		isDeclared := p.has("user:"+u.name) || p.declarer("user:"+u.name) != nil
		if isChanged && !isDeclared {
			r.omit("the shell "+u.shell+" of the user "+u.name, Skipped, "declare that user with this shell")
		}
	}
}

// assignedIDs lists the numeric ids that the role leaves to each host.
func (p *proposal) assignedIDs(r *Role) {
	var ids []string
	for _, u := range p.m.accounts.users {
		if p.declarer("user:"+u.name) == r && !p.m.accounts.chosen(u.uid) {
			ids = append(ids, fmt.Sprintf("user %s (%d:%d)", u.name, u.uid, u.gid))
		}
	}
	for _, g := range p.m.accounts.groups {
		if p.declarer("group:"+g.name) == r && !p.m.accounts.chosen(g.gid) {
			ids = append(ids, fmt.Sprintf("group %s (%d)", g.name, g.gid))
		}
	}
	if ids != nil {
		r.omit("the numeric IDs of "+strings.Join(ids, ", "), ThisMachine, "another host assigns its own; declare uid and gid if a disk or a backup needs them")
	}
}

// rootKeys declares root's keys one by one, so that another host keeps the key that its provider installed.
func (p *proposal) rootKeys(r *Role) {
	f := p.m.look(rootKeys)
	if f == nil || p.declares(rootKeys) {
		return
	}
	p.claimed[rootKeys] = true
	names := map[string]int{}
	for line := range strings.Lines(string(f.raw)) {
		words := strings.Fields(line)
		if len(words) < 2 || words[0][0] == '#' || strings.Contains(line, "Please login as the user") { // cloud-init refuses root so
			continue
		}
		name := "key"
		if last := words[len(words)-1]; len(last) < 64 {
			name = RoleName(last)
		}
		if names[name]++; names[name] > 1 {
			name += "-" + strconv.Itoa(names[name])
		}
		x := NewResource("ssh_key", "user", "root")
		x.Set("name", name)
		x.Set("key", strings.TrimSpace(line))
		if !p.knownKey(line) {
			p.add(r, x)
		}
	}
}

// knownKey reports whether the catalog declares the key of a line for root, under any name.
func (p *proposal) knownKey(line string) bool {
	for _, res := range p.known.Resources {
		if res.Type == "ssh_key" && res.Text("user") == "root" && slices.ContainsFunc(strings.Fields(res.Text("key")), func(word string) bool {
			return strings.HasPrefix(word, "AAAA") && strings.Contains(line, word)
		}) {
			return true
		}
	}
	return false
}

// memberships declares the groups to which somebody added an account of Debian or of a package.
func (p *proposal) memberships(r *Role) {
	a := &p.m.accounts
	for _, g := range a.groups {
		for _, u := range a.users {
			scripted := func(words map[string]bool) bool { return words[u.name] && words[g.name] }
			if slices.Contains(g.members, u.name) && !a.byHand(u.name, u.uid) && (a.byHand(g.name, g.gid) || !slices.ContainsFunc(a.scripts, scripted)) {
				x := NewResource("membership", "user", u.name)
				x.Set("group", g.name)
				p.add(r, x)
			}
		}
	}
}
