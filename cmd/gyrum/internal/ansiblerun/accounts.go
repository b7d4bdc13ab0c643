package ansiblerun

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/cmd/gyrum/internal/hostscan"
	"gyrum.ai/engine/adopt"
)

const firstRegularID = hostscan.FirstRegularID

func number(text string) int {
	n, _ := strconv.Atoi(text) // 0 for an empty field
	return n
}

// declareAccounts declares the accounts that a step names or changed, except those that packages create.
func (d *deriver) declareAccounts(s *step) {
	if len(s.Facts.Of("package")) > 0 || s.is(serviceModules) {
		return
	}
	managed, final := hostscan.Facts{}, d.State.Facts
	if name := s.arg("name", "user"); s.is("user group") && !s.Failed {
		managed[s.Module+" "+name] = final[s.Module+" "+name]
		for _, group := range s.list("groups") {
			managed["membership "+name+"#"+final.AccountName("group", group)] = nil
		}
	}
	maps.Copy(managed, s.Facts)
	for _, name := range managed.Of("group") {
		if _, withUser := managed["user "+name]; !withUser {
			d.declareAccount(s, "group", name, "gid", managed["group "+name])
		}
	}
	for _, name := range managed.Of("user") {
		if it := d.declareAccount(s, "user", name, "uid", managed["user "+name]); final["user "+name] != nil {
			d.describeUser(it, s, managed["user "+name], final["user "+name])
		}
	}
	for _, pair := range managed.Of("membership") {
		user, group, _ := strings.Cut(pair, "#")
		if final["user "+user] == nil || final["group "+group] == nil {
			continue
		}
		r := adopt.NewResource("membership", "user", user)
		if r.Set("group", group); final["membership "+pair] == nil {
			r.Set("state", "absent")
		}
		d.declare(s, r)
	}
}

func (d *deriver) declareAccount(s *step, kind, name, idField string, old hostscan.Attributes) *item {
	it, now := d.declare(s, adopt.NewResource(kind, "name", name)), d.State.Facts[kind+" "+name]
	if now == nil {
		it.Set("state", "absent")
		return it
	}
	if s.arg(idField) != "" || oneOf(now["id"], s.commandLine()) || old != nil && old["id"] != now["id"] {
		it.Set(idField, number(now["id"]))
	}
	if s.yes("system") || old == nil && !s.is("user group") && number(now["id"]) < firstRegularID {
		it.Set("system", true)
	}
	return it
}

func (d *deriver) describeUser(it *item, s *step, old, now hostscan.Attributes) {
	if old == nil {
		old = hostscan.Attributes{"group": it.Name(), "password": "!"}
		if s.is("user") && !s.yes("system") { // gyrum has the same defaults, and declaring them would change the account on a host that has it
			old["home"], old["shell"] = "/home/"+it.Name(), "/bin/sh"
		}
	}
	if s.is("user") && s.Args["groups"] != nil && !s.yes("append") {
		it.Set("groups", []string{}) // none except those of membership resources
	}
	for _, field := range []string{"group", "home", "shell", "comment"} {
		if s.arg(field) != "" || old[field] != now[field] || field == "group" && now[field] == it.Name() && d.byID["group:"+it.Name()] != nil {
			it.Set(field, now[field])
		}
	}
	if group := d.byID["group:"+now["group"]]; group != nil {
		group.at = min(group.at, it.at)
	}
	hash, locked := strings.CutPrefix(now["password"], "!")
	if s.arg("password") != "" && s.arg("update_password") == "on_create" {
		d.refuse(s, it.ID(), "its first password is omitted, because an apply would restore it after every change")
	} else if hash != "" && (s.arg("password") != "" || strings.TrimPrefix(old["password"], "!") != hash) {
		it.Set("password", d.store(it, it.Name()+"_password_hash", []byte(hash)))
	}
	if hash != "" && (s.arg("password_lock") != "" || locked) || locked && s.yes("password_lock") {
		it.Set("locked", locked)
	}
	if s.arg("expires") != "" || old["expires"] != now["expires"] {
		if it.Set("expires", "never"); now["expires"] != "" {
			it.Set("expires", time.Unix(0, 0).UTC().AddDate(0, 0, number(now["expires"])).Format(time.DateOnly))
		}
	}
	if s.arg("password_expire_max", "password_expire_min", "password_expire_warn") != "" {
		d.refuse(s, it.ID(), "gyrum does not manage password aging")
	}
	if s.is("user") {
		d.fillHome(s, it.Name(), now["home"])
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
	home := d.State.Facts["user "+s.arg("name", "user")]["home"]
	if key := s.keyFile(home); key != "" && strings.TrimSuffix(path, ".pub") == key {
		return true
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
			once("home", "cp -RTn --preserve=mode /etc/skel "+quote(home)+" || test -e "+quote(path), path)
			break
		}
	}
	if key != "" {
		run := "install -d -m 700 " + quote(filepath.Dir(key)) + " && ssh-keygen -q -N '' -t " + quote(cmp.Or(s.arg("ssh_key_type"), "rsa"))
		if bits := number(s.arg("ssh_key_bits")); bits > 0 {
			run += " -b " + strconv.Itoa(bits)
		}
		once("ssh key", run+" -f "+quote(key), key)
	} else if s.yes("generate_ssh_key") && !s.Changed {
		d.refuse(s, "user:"+user, "the existing SSH key is not copied")
	}
}
