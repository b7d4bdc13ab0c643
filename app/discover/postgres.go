package discover

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/backend/postgres"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/system/inventory"
)

const postgresPort = 5432

// cluster is a PostgreSQL server, such as 15/main. err says why it was not read.
type cluster struct {
	version, name string
	port          int
	directory     string
	postgres.Inventory
	grants grants
	err    error
}

// readClusters reads the PostgreSQL servers with their privileges.
func (m *Machine) readClusters(ctx context.Context) {
	m.clusters = m.host.listClusters(ctx, m.facts.Users)
	for i := range m.clusters {
		m.clusters[i].readGrants(ctx, m.host.postgresServer(m.facts.Users))
	}
	m.facts.SetClusters(describeClusters(m.clusters))
	for i := range m.clusters { // every cluster has this role, so only its password is worth declaring
		c := &m.clusters[i]
		c.Roles = slices.DeleteFunc(c.Roles, func(r postgres.ListedRole) bool { return r.Bootstrap && r.Role != nil && r.Verifier == "" })
	}
}

func (h Host) postgresServer(users map[string]inventory.User) postgres.Server {
	return func(ctx context.Context, socket string) (net.Conn, error) {
		account, exists := users[postgres.Superuser]
		if !exists {
			return nil, fmt.Errorf("%s has no user %s", passwd.UsersFile, postgres.Superuser)
		}
		return h.sockets.DialAs(ctx, socket, account.UID)
	}
}

// listClusters asks the servers that Debian's tools have set up.
func (h Host) listClusters(ctx context.Context, users map[string]inventory.User) []cluster {
	if h.sockets == nil {
		return nil
	}
	var clusters []cluster
	server := h.postgresServer(users)
	configs, _ := filepath.Glob(h.path("/etc/postgresql/*/*/postgresql.conf"))
	for _, config := range configs {
		dir := filepath.Dir(config)
		c := cluster{version: filepath.Base(filepath.Dir(dir)), name: filepath.Base(dir), err: postgres.ErrStopped}
		// A lock file has the process id, the data directory, the start time and the port.
		pid, _ := os.ReadFile(h.path("/run/postgresql/" + c.version + "-" + c.name + ".pid"))
		locks, _ := filepath.Glob(h.path("/run/postgresql/.s.PGSQL.*.lock"))
		for _, lock := range locks {
			raw, err := os.ReadFile(lock)
			if lines := strings.Split(string(raw), "\n"); err != nil {
				c.err = err
			} else if len(lines) > 3 && (lines[0] == strings.TrimSpace(string(pid)) || strings.HasSuffix(lines[1], "/"+c.version+"/"+c.name)) {
				c.port, _ = strconv.Atoi(lines[3])
				c.directory = lines[1]
				c.Inventory, c.err = server.List(ctx, c.port)
				break
			}
		}
		clusters = append(clusters, c)
	}
	return clusters
}

// roleOfCluster returns the role that has the server's package.
func (p *proposal) roleOfCluster(c cluster) *Role {
	if of := p.m.packages["postgresql-"+c.version]; of != nil {
		return p.ofPackage(of)
	}
	return p.role("postgresql", "")
}

// databases declares the roles and databases of PostgreSQL.
func (p *proposal) databases() {
	names := map[string]bool{}
	for _, c := range p.m.clusters {
		r, title := p.roleOfCluster(c), "PostgreSQL cluster "+c.version+"/"+c.name
		if c.err != nil {
			r.omit("the roles and databases of "+title, Unsupported, c.err.Error())
			continue
		}
		if c.name != "main" {
			r.omit(title, Unsupported, "create it with pg_createcluster before an apply")
		}
		if len(c.Parameters) > 0 {
			r.omit("ALTER SYSTEM settings of "+title, Unsupported, strings.Join(c.Parameters, ", "))
		}
		if len(c.Tablespaces) > 0 {
			r.omit("tablespaces of "+title, Unsupported, strings.Join(c.Tablespaces, ", "))
		}
		isNew := func(id string) bool {
			if names[id] {
				r.omit(id+" of "+title, Unsupported, "a host can declare each name once")
			}
			again := names[id]
			names[id] = true
			return !again && !p.has(id)
		}
		for _, role := range groupsFirst(c.Roles) {
			if r.omitFromRole(role); isNew("postgres_role:" + role.Name) {
				r.Resources = append(r.Resources, postgresRole(c, role))
			}
		}
		for _, d := range c.Databases {
			if d.Database == nil { // it was dropped meanwhile
				continue
			}
			if r.omitFromDatabase(c, d); (d.Name != postgres.Superuser || len(d.Extensions) > 0) && isNew("postgres_database:"+d.Name) {
				r.Resources = append(r.Resources, postgresDatabase(c, d))
			}
		}
	}
}

// groupsFirst sorts each role after those that it is a member of. PostgreSQL allows no cycles.
func groupsFirst(roles []postgres.ListedRole) (sorted []postgres.ListedRole) {
	seen := map[string]bool{}
	var add func(name string)
	add = func(name string) {
		at := slices.IndexFunc(roles, func(r postgres.ListedRole) bool { return r.Name == name && r.Role != nil })
		if at < 0 || seen[name] {
			return
		}
		seen[name] = true
		for _, group := range roles[at].MemberOf {
			add(group)
		}
		sorted = append(sorted, roles[at])
	}
	for _, r := range roles {
		add(r.Name)
	}
	return sorted
}

func (r *Role) omitFromRole(role postgres.ListedRole) {
	if role.Configured {
		r.omit("ALTER ROLE SET settings of PostgreSQL role "+role.Name, Unsupported, "")
	}
	if why := role.Unmanaged(role.Attributes); why != "" {
		r.omit("membership options of PostgreSQL role "+role.Name, Unsupported, why)
	}
}

func (r *Role) omitFromDatabase(c cluster, d postgres.ListedDatabase) {
	if d.Objects > 0 || !d.AllowConnections {
		r.Omitted = append(r.Omitted, Omission{What: "the contents of PostgreSQL database " + d.Name, Reason: Data, Bytes: d.Bytes, Directory: c.directory})
	}
	if d.Configured {
		r.omit("ALTER DATABASE SET settings of PostgreSQL database "+d.Name, Unsupported, "")
	}
	if !hasPlainLocale(d) {
		r.omit("the locale of PostgreSQL database "+d.Name, Unsupported, d.Locale)
	}
}

func hasPlainLocale(d postgres.ListedDatabase) bool { return !strings.ContainsAny(d.Locale, "/ ") }

// postgresRole declares a role. It gets its password from addLogins.
func postgresRole(c cluster, role postgres.ListedRole) Resource {
	x := NewResource("postgres_role", "name", role.Name)
	x.SetUnless("login", role.Login, true)
	x.SetUnless("superuser", role.Superuser, false)
	x.SetUnless("createdb", role.CreateDB, false)
	x.SetUnless("createrole", role.CreateRole, false)
	x.SetUnless("replication", role.Replication, false)
	x.SetUnless("bypassrls", role.BypassRLS, false)
	x.SetUnless("inherit", role.Inherit, true)
	x.SetUnless("connection_limit", role.ConnectionLimit, -1)
	x.SetUnless("expires", role.Expires, "never")
	x.Set("member_of", append([]string{}, role.MemberOf...))
	x.SetUnless("port", c.port, postgresPort)
	return x
}

func postgresDatabase(c cluster, d postgres.ListedDatabase) Resource {
	x := NewResource("postgres_database", "name", d.Name)
	x.SetUnless("owner", d.Owner, postgres.Superuser)
	if d.Name != postgres.Superuser { // initdb decides for that one
		x.Set("encoding", d.Encoding)
		if hasPlainLocale(d) {
			x.Set("locale", d.Locale)
		}
	}
	if len(d.Extensions) > 0 {
		x.Set("extensions", d.Extensions)
	}
	x.SetUnless("allow_connections", d.AllowConnections, true)
	x.SetUnless("connection_limit", d.ConnectionLimit, -1)
	x.SetUnless("port", c.port, postgresPort)
	return x
}

// takePostgresRole declares a role, and the undeclared ones that it is a member of.
func (p *proposal) takePostgresRole(name string) (*Role, []Resource, error) {
	for _, c := range p.m.clusters {
		if slices.ContainsFunc(c.Roles, func(r postgres.ListedRole) bool { return r.Name == name }) {
			return p.addPostgresRole(c, name), nil, nil
		}
	}
	return nil, nil, p.m.notInPostgres("role " + name)
}

func (p *proposal) addPostgresRole(c cluster, name string) *Role {
	r := p.roleOfCluster(c)
	at := slices.IndexFunc(c.Roles, func(r postgres.ListedRole) bool { return r.Name == name && r.Role != nil })
	if id := "postgres_role:" + name; at >= 0 && !p.has(id) && p.declarer(id) == nil {
		for _, group := range c.Roles[at].MemberOf {
			p.addPostgresRole(c, group)
		}
		r.omitFromRole(c.Roles[at])
		r.Resources = append(r.Resources, postgresRole(c, c.Roles[at]))
	}
	return r
}

// takeDatabase declares a database and its owner.
func (p *proposal) takeDatabase(name string) (*Role, []Resource, error) {
	for _, c := range p.m.clusters {
		for _, d := range c.Databases {
			if d.Name != name || d.Database == nil {
				continue
			}
			r := p.roleOfCluster(c)
			if r.omitFromDatabase(c, d); d.Owner != postgres.Superuser {
				p.addPostgresRole(c, d.Owner)
			}
			return r, []Resource{postgresDatabase(c, d)}, nil
		}
	}
	return nil, nil, p.m.notInPostgres("database " + name)
}

func (m *Machine) notInPostgres(what string) error {
	for _, c := range m.clusters {
		if c.err != nil {
			return fmt.Errorf("cannot look for the %s in PostgreSQL cluster %s/%s: %w", what, c.version, c.name, c.err)
		}
	}
	return fmt.Errorf("no PostgreSQL server on this host has the %s", what)
}
