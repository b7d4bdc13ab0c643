package ansiblerun

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/tool"
)

func number(text string) int {
	n, _ := strconv.Atoi(text) // 0 for an empty field
	return n
}

// declareAccounts declares the accounts that a step names or changed, except those that packages create.
func (d *deriver) declareAccounts(s *step) {
	if len(s.Changes.Packages) > 0 || s.is(serviceModules) {
		return
	}
	final := d.State.Facts
	// These have the earlier state of each account. One that a task names without changing it was as it is in the end.
	users := map[string]inventory.User{}
	groups := map[string]inventory.Group{}
	memberships := s.Changes.Names(inventory.KindMembership)
	if name := s.arg("name", "user"); s.is("group") && !s.Failed {
		groups[name] = final.Groups[name]
	} else if s.is("user") && !s.Failed {
		users[name] = final.Users[name]
		for _, group := range s.list("groups") {
			memberships = append(memberships, inventory.Membership{User: name, Group: groupName(final, group)}.Name())
		}
	}
	maps.Copy(users, s.Changes.Users)
	maps.Copy(groups, s.Changes.Groups)

	for _, name := range keys(groups) {
		if _, withUser := users[name]; !withUser {
			d.declareAccount(s, "group", name, "gid", idOfGroup(groups[name]), idOfGroup(final.Groups[name]))
		}
	}
	for _, name := range keys(users) {
		it := d.declareAccount(s, "user", name, "uid", idOfUser(users[name]), idOfUser(final.Users[name]))
		if now, exists := final.Users[name]; exists {
			d.describeUser(it, s, users[name], now)
		}
	}
	slices.Sort(memberships)
	for _, pair := range slices.Compact(memberships) {
		d.declareMembership(s, pair)
	}
}

// groupName returns the name of a group that a task names by its name or its id.
func groupName(f inventory.Facts, group string) string {
	id, err := strconv.ParseUint(group, 10, 32)
	if err != nil {
		return group
	}
	return f.GroupName(uint32(id))
}

func (d *deriver) declareMembership(s *step, pair string) {
	final := d.State.Facts
	user, group, _ := strings.Cut(pair, "#")
	if final.Users[user].Name == "" || final.Groups[group].Name == "" {
		return
	}
	r := discover.NewResource("membership", "user", user)
	r.Set("group", group)
	if _, present := final.Memberships[pair]; !present {
		r.Set("state", "absent")
	}
	d.declare(s, r)
}

// accountID is the uid or gid of an account, if it exists.
type accountID struct {
	number int
	exists bool
}

func idOfUser(u inventory.User) accountID { return accountID{int(u.UID), u.Name != ""} }

func idOfGroup(g inventory.Group) accountID { return accountID{int(g.GID), g.Name != ""} }

func (d *deriver) declareAccount(s *step, kind, name, idField string, old, now accountID) *item {
	it := d.declare(s, discover.NewResource(kind, "name", name))
	if !now.exists {
		it.Set("state", "absent")
		return it
	}
	renumbered := old.exists && old != now
	if s.arg(idField) != "" || oneOf(strconv.Itoa(now.number), s.commandLine()) || renumbered {
		it.Set(idField, now.number)
	}
	createdByCommand := !old.exists && !s.is("user group")
	if s.yes("system") || (createdByCommand && now.number < inventory.FirstRegularID) {
		it.Set("system", true)
	}
	return it
}

func (d *deriver) describeUser(it *item, s *step, old, now inventory.User) {
	if old.Name == "" {
		old = inventory.User{Group: it.Name(), Hash: inventory.NoPassword}
		if s.is("user") && !s.yes("system") { // gyrum has the same defaults, and declaring them would change the account on a host that has it
			old.Home = "/home/" + it.Name()
			old.Shell = "/bin/sh"
		}
	}
	if s.is("user") && s.Args["groups"] != nil && !s.yes("append") {
		it.Set("groups", []string{}) // none except those of membership resources
	}
	setIf := func(field, value string, differs bool) {
		if differs || s.arg(field) != "" {
			it.Set(field, value)
		}
	}
	ownGroupIsDeclared := now.Group == it.Name() && d.byID["group:"+it.Name()] != nil
	setIf("group", now.Group, old.Group != now.Group || ownGroupIsDeclared)
	setIf("home", now.Home, old.Home != now.Home)
	setIf("shell", now.Shell, old.Shell != now.Shell)
	setIf("comment", now.Comment, old.Comment != now.Comment)
	if group := d.byID["group:"+now.Group]; group != nil {
		group.at = min(group.at, it.at)
	}
	hash, locked := strings.CutPrefix(now.Hash, "!")
	if s.arg("password") != "" && s.arg("update_password") == "on_create" {
		d.refuse(s, it.ID(), "its first password is omitted, because an apply would restore it after every change")
	} else if hash != "" && (s.arg("password") != "" || strings.TrimPrefix(old.Hash, "!") != hash) {
		it.Set("password", d.store(it, it.Name()+"_password_hash", []byte(hash)))
	}
	if hash != "" && (s.arg("password_lock") != "" || locked) || locked && s.yes("password_lock") {
		it.Set("locked", locked)
	}
	if s.arg("expires") != "" || old.Expires != now.Expires {
		it.Set("expires", cmp.Or(now.Expires.Date(), "never"))
	}
	if s.arg("password_expire_max", "password_expire_min", "password_expire_warn") != "" {
		d.refuse(s, it.ID(), "gyrum does not manage password aging")
	}
	if s.is("user") {
		d.fillHome(s, it.Name(), now.Home)
	}
}

// keyFile returns the private key that a task for a user generates, or "".
func (s *step) keyFile(home string) string {
	file := cmp.Or(s.arg("ssh_key_file"), ".ssh/id_"+cmp.Or(s.arg("ssh_key_type"), "rsa"))
	switch {
	case !s.yes("generate_ssh_key") || s.arg("ssh_key_passphrase") != "":
		return ""
	case filepath.IsAbs(file):
		return file
	}
	return filepath.Join(home, file)
}

// isInNewHome reports whether a path is a copy from /etc/skel or a generated key, for which fillHome declares commands.
func (d *deriver) isInNewHome(s *step, path string) bool {
	user := d.State.Facts.Users[s.arg("name", "user")]
	home := user.Home
	if key := s.keyFile(home); key != "" && strings.TrimSuffix(path, ".pub") == key {
		return true
	}
	if d.State.At(home, d.machine).UID != user.UID {
		return false // the user cannot copy anything there, as in a chroot for SFTP
	}
	rest, inHome := strings.CutPrefix(path, home+"/")
	_, copied := s.Files[path]
	return inHome && copied && s.arg("skeleton") == "" && d.State.At("/etc/skel/"+rest, d.machine).Kind != hostscan.Absent
}

// fillHome declares the commands that copy /etc/skel and generate a key, so that each host gets a key of its own.
func (d *deriver) fillHome(s *step, user, home string) {
	once := func(name, run, creates string) {
		it := d.declareRun(s, name+" "+user, run)
		it.Set("user", user)
		it.Set("creates", creates)
	}
	key := s.keyFile(home)
	for _, path := range slices.Backward(keys(s.Files)) {
		if d.isInNewHome(s, path) && strings.TrimSuffix(path, ".pub") != key && d.State.At(path, d.machine).Kind != hostscan.Absent {
			once("home", "cp -RTn --preserve=mode /etc/skel "+tool.ShellQuote(home)+" || test -e "+tool.ShellQuote(path), path)
			break
		}
	}
	if key != "" {
		run := "install -d -m 700 " + tool.ShellQuote(filepath.Dir(key)) + " && ssh-keygen -q -N '' -t " + tool.ShellQuote(cmp.Or(s.arg("ssh_key_type"), "rsa"))
		if bits := number(s.arg("ssh_key_bits")); bits > 0 {
			run += " -b " + strconv.Itoa(bits)
		}
		once("ssh key", run+" -f "+tool.ShellQuote(key), key)
	} else if s.yes("generate_ssh_key") && !s.Changed {
		d.refuse(s, "user:"+user, "the existing SSH key is not copied")
	}
}
