package ansible

import (
	"cmp"
	"os"
	"path"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/format/passwd"
)

func group(a *arguments) ([]discover.Resource, error) {
	r := discover.NewResource("group", "name", a.text("name"))
	a.setNumber(&r, "gid")
	if a.flag(false, "system") {
		r.Set("system", true)
	}
	if a.absent() {
		r.Set("state", "absent")
	}
	return []discover.Resource{r}, nil
}

func user(a *arguments) ([]discover.Resource, error) {
	a.ignore("update_password") // it needs password, which is not converted
	a.only(false, "move_home", "force", "remove", "generate_ssh_key", "local", "non_unique")
	name := a.text("name", "user")
	r := discover.NewResource("user", "name", name)
	if a.absent() {
		a.ignore("uid", "group", "groups", "append", "home", "shell", "comment", "system", "create_home", "createhome", "password")
		r.Set("state", "absent")
		return []discover.Resource{r}, nil
	}
	a.setNumber(&r, "uid")
	for _, field := range []string{"group", "home", "shell", "comment"} {
		if a.get(field) != nil {
			r.Set(field, a.text(field))
		}
	}
	if a.flag(false, "system") {
		r.Set("system", true)
	}
	var all []discover.Resource
	if groups := a.list("groups"); a.flag(false, "append") {
		for _, group := range groups {
			m := discover.NewResource("membership", "user", name)
			m.Set("group", group)
			all = append(all, m)
		}
	} else if a.get("groups") != nil {
		r.Set("groups", append([]string{}, groups...))
	}
	p := a.converter.play
	if len(r.Fields()) > 1 || !p.users[name] {
		all = slices.Insert(all, 0, r)
	}
	return append(all, home(a, r)...), nil
}

// home declares the home directory of a user, and notes the defaults of useradd that gyrum does not share.
func home(a *arguments, user discover.Resource) []discover.Resource {
	p, name, dir := a.converter.play, user.Name(), user.Text("home")
	create, system := a.flag(true, "create_home", "createhome"), user.Value("system") != nil
	if dir == "" && (name == "root" || p.users[name]) {
		return nil
	}
	if system && user.Value("shell") == nil {
		a.partly("the default shell: a new system account gets /bin/sh from Ansible and nologin from gyrum")
	}
	switch {
	case dir == "" && system:
		a.partly("the default home: a new system account gets /home/" + name + " from Ansible and /nonexistent from gyrum")
		return nil
	case !create:
		return nil
	case dir == "" && p.isServiceAccount(name):
		a.partly("the home directory: Ansible creates it if it is missing, and its path depends on the existing account")
		return nil
	}
	// A directory resource would take over an existing home, and leave a new one without the files of /etc/skel.
	r := discover.NewResource("command", "id", "command:home-of-"+slug(name))
	r.Set("run", "mkhomedir_helper "+name+` 0022 /etc/skel $(sed -n 's/^HOME_MODE//p' /etc/login.defs)`)
	r.Set("creates", path.Clean(cmp.Or(dir, "/home/"+name)))
	return []discover.Resource{r}
}

// isServiceAccount reports whether an account probably exists with a home outside /home: on this machine, or through a package.
func (v *conversion) isServiceAccount(name string) bool {
	users, _ := os.ReadFile(passwd.UsersFile) // the names below still count
	if u, found := passwd.FindUser(string(users), name); found {
		return u.Home != "/home/"+name
	}
	return oneOf(name, "www-data postgres mysql redis") || slices.ContainsFunc(v.packages, func(p string) bool { return strings.HasPrefix(p, name) })
}
