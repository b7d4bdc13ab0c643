package ansiblerun

import (
	"cmp"
	"strings"

	"gyrum.ai/cmd/gyrum/internal/hostscan"
	"gyrum.ai/engine/adopt"
)

// declareLive declares the state that a step manages outside files, and reports whether that covers the step.
func (d *deriver) declareLive(s *step) bool {
	local := oneOf(cmp.Or(s.arg("login_host", "host"), "localhost"), "localhost 127.0.0.1") && cmp.Or(s.arg("port", "login_port"), "5432") == "5432"
	switch {
	case s.Failed:
		return false
	case s.is("sysctl"):
		d.declareSysctl(s)
	case !local || d.State.Facts["postgres_database postgres"] == nil || !oneOf(cmp.Or(s.arg("state"), "present"), "present absent"):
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
	it := d.declare(s, adopt.NewResource("sysctl", "name", name))
	it.Set("value", typed(value))
	d.notCompared = append(d.notCompared, s.finding(it.ID(), "set in neither copy, since they share this machine's kernel; an apply adds a file to /etc/sysctl.d"))
}

// declarePostgres returns the item for a role or a database with its final attributes, which are nil if it is absent.
func (d *deriver) declarePostgres(s *step, kind, name string) (*item, hostscan.Attributes) {
	it, now := d.declare(s, adopt.NewResource(kind, "name", name)), d.State.Facts[kind+" "+name]
	if now == nil {
		it.Set("state", "absent")
	} else if now["connection_limit"] != "-1" {
		it.Set("connection_limit", number(now["connection_limit"]))
	}
	for _, argument := range strings.Fields("priv expires groups comment configuration tablespace schema version template") {
		if value := s.arg(argument); value != "" && !oneOf(value, "template0 template1 latest") {
			d.refuse(s, it.ID(), "the argument "+argument+" is not converted")
		}
	}
	return it, now
}

func (d *deriver) declarePostgresRole(s *step) {
	it, now := d.declarePostgres(s, "postgres_role", s.arg("name", "user"))
	if now == nil {
		return
	}
	for _, field := range strings.Fields("login inherit superuser createdb createrole replication bypassrls") {
		if value := now[field] == "true"; value != oneOf(field, "login inherit") {
			it.Set(field, value)
		}
	}
	if password := s.arg("password"); strings.HasPrefix(password, "md5") && len(password) == 35 {
		d.refuse(s, it.ID(), "an MD5 password hash is not converted")
	} else if password != "" {
		it.Set("password", d.store(it, "postgres_"+it.Name(), []byte(password)))
	}
}

func (d *deriver) declareDatabase(s *step, name string) {
	it, now := d.declarePostgres(s, "postgres_database", name)
	if now == nil {
		return // without force: a generated role must not drop data
	}
	if now["owner"] != "postgres" {
		it.Set("owner", now["owner"])
	}
	if owner := d.byID["postgres_role:"+now["owner"]]; owner != nil && owner.at > it.at {
		it.at = d.place(s)
	}
	if s.arg("encoding") != "" {
		it.Set("encoding", now["encoding"])
	}
	if s.arg("lc_collate", "lc_ctype") != "" {
		it.Set("locale", now["lc_collate"])
	}
	if s.is("postgresql_ext") {
		it.Set("extensions", strings.Fields(now["extensions"]))
	}
}

// declareCheckout declares a clone of a repository that the copy could reach.
func (d *deriver) declareCheckout(s *step) {
	path := strings.TrimSuffix(s.arg("dest"), "/")
	it, e := d.declare(s, adopt.NewResource("git", "path", path)), d.State.At(path, d.machine)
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
