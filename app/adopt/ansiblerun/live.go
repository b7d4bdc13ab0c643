package ansiblerun

import (
	"cmp"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
)

// declareLive declares the state that a step manages outside files, and reports whether that covers the step.
func (d *deriver) declareLive(s *step) bool {
	local := oneOf(cmp.Or(s.arg("login_host", "host"), "localhost"), "localhost 127.0.0.1") && cmp.Or(s.arg("port", "login_port"), "5432") == "5432"
	switch {
	case s.Failed:
		return false
	case s.is("sysctl"):
		d.declareSysctl(s)
	case !local || d.State.Facts.PostgresDatabases["postgres"].Name == "" || !oneOf(cmp.Or(s.arg("state"), "present"), "present absent"):
		return false
	case s.is("postgresql_user"):
		d.declarePostgresRole(s)
	case s.is("postgresql_db"):
		d.declareDatabase(s, s.arg("name", "db"))
	case s.is("postgresql_ext") && s.arg("state") != "absent":
		d.declareDatabase(s, s.arg("db", "login_db"))
	default:
		return false
	}
	return true
}

// declareSysctl adds the running value to the file that the task wrote.
func (d *deriver) declareSysctl(s *step) {
	name := s.arg("name", "key")
	if s.arg("state") == "absent" || s.yes("ignoreerrors") && d.machine("/proc/sys/"+strings.ReplaceAll(name, ".", "/")).Kind == hostscan.Absent {
		return
	}
	value := strings.TrimSpace(s.arg("value", "val"))
	if s.yes("value", "val") {
		value = "1"
	} else if oneOf(strings.ToLower(value), "false no off n f") {
		value = "0"
	}
	it := d.declare(s, discover.NewResource("sysctl", "name", name))
	it.Set("value", typed(value))
	d.notCompared = append(d.notCompared, s.finding(it.ID(), "set in neither copy, since they share this machine's kernel; an apply adds a file to /etc/sysctl.d"))
}

// declarePostgres returns the item for a role or a database, with what the two have in common.
func (d *deriver) declarePostgres(s *step, kind, name string, exists bool, connectionLimit int) *item {
	it := d.declare(s, discover.NewResource(kind, "name", name))
	if !exists {
		it.Set("state", "absent")
	} else if connectionLimit != -1 {
		it.Set("connection_limit", connectionLimit)
	}
	for _, argument := range strings.Fields("priv expires groups comment configuration tablespace schema version template") {
		if value := s.arg(argument); value != "" && !oneOf(value, "template0 template1 latest") {
			d.refuse(s, it.ID(), "the argument "+argument+" is not converted")
		}
	}
	return it
}

func (d *deriver) declarePostgresRole(s *step) {
	name := s.arg("name", "user")
	now, exists := d.State.Facts.PostgresRoles[name]
	it := d.declarePostgres(s, "postgres_role", name, exists, now.ConnectionLimit)
	if !exists {
		return
	}
	setUnless := func(field string, value, usual bool) {
		if value != usual {
			it.Set(field, value)
		}
	}
	setUnless("login", now.Login, true)
	setUnless("inherit", now.Inherit, true)
	setUnless("superuser", now.Superuser, false)
	setUnless("createdb", now.CreateDB, false)
	setUnless("createrole", now.CreateRole, false)
	setUnless("replication", now.Replication, false)
	setUnless("bypassrls", now.BypassRLS, false)
	if password := s.arg("password"); strings.HasPrefix(password, "md5") && len(password) == 35 {
		d.refuse(s, it.ID(), "an MD5 password hash is not converted")
	} else if password != "" {
		it.Set("password", d.store(it, "postgres_"+it.Name(), []byte(password)))
	}
}

func (d *deriver) declareDatabase(s *step, name string) {
	now, exists := d.State.Facts.PostgresDatabases[name]
	it := d.declarePostgres(s, "postgres_database", name, exists, now.ConnectionLimit)
	if !exists {
		return // without force: a generated role must not drop data
	}
	if now.Owner != "postgres" {
		it.Set("owner", now.Owner)
	}
	if owner := d.byID["postgres_role:"+now.Owner]; owner != nil && owner.at > it.at {
		it.at = d.place(s)
	}
	if s.arg("encoding") != "" {
		it.Set("encoding", now.Encoding)
	}
	if s.arg("lc_collate", "lc_ctype") != "" {
		it.Set("locale", now.Collate)
	}
	if s.is("postgresql_ext") {
		it.Set("extensions", append([]string{}, now.Extensions...))
	}
}

// declareCheckout declares a clone of a repository that the copy could reach.
func (d *deriver) declareCheckout(s *step) {
	path := strings.TrimSuffix(s.arg("dest"), "/")
	it, e := d.declare(s, discover.NewResource("git", "path", path)), d.State.At(path, d.machine)
	it.Set("url", s.arg("repo", "name"))
	it.Set("commit", s.Commit)
	if owner, _ := d.State.Owners(e); owner != "root" {
		it.Set("owner", owner)
	}
	if e.Mode != "0755" {
		it.Set("mode", e.Mode)
	}
	d.notCompared = append(d.notCompared, s.finding(path+"/.git", "the roles pin the commit, and only the work tree is compared"))
}
