package postgres

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/util/advice"
)

// Public stands for every role.
const Public = "PUBLIC"

// Scope names a role and the objects on which it may have privileges.
type Scope struct {
	Role     string `json:"role"`
	Database string `json:"database"`
	Schema   string `json:"schema"`
	// Objects is database, schema, tables, sequences or functions, or a single object such as table:orders.
	Objects string `json:"objects"`
	// Except lists the objects for which another resource declares the role's privileges.
	Except []string `json:"except,omitempty"`
}

// kind returns Objects, but the plural in place of a single object.
func (s Scope) kind() string {
	if kind, _, single := strings.Cut(s.Objects, ":"); single {
		return kind + "s"
	}
	return s.Objects
}

// single returns the name of the only object, or "".
func (s Scope) single() string {
	_, name, _ := strings.Cut(s.Objects, ":")
	return name
}

func (s Scope) inSchema() bool {
	return slices.Contains([]string{"tables", "sequences", "functions"}, s.kind())
}

// leaves reports whether an object is in Except. The name of a function is quoted, and has its arguments.
func (s Scope) leaves(object string) bool {
	return slices.ContainsFunc(s.Except, func(name string) bool {
		if s.kind() == "functions" {
			return strings.HasPrefix(object, name+"(") || strings.HasPrefix(object, identifier(name)+"(")
		}
		return object == name
	})
}

// session returns the database in which the privileges are read and changed.
func (s Scope) session() string {
	if s.Objects == "database" {
		return Superuser
	}
	return s.Database
}

// Privileges is what a role may do in a Scope.
type Privileges struct {
	// All lists the privileges that this server has for the kind of object.
	All    []string
	Groups []Holding
	// Creators lists the owners of the database, of the schema and of the objects.
	Creators []string
	// Effective lists what the role may do with any of the objects, also through PUBLIC, a membership or as their owner.
	Effective []string
	// Usable lists what it may do with any table or sequence of another owner, by whatever grant.
	Usable []string
	// Everywhere lists what it gets on new tables or sequences from default privileges for all schemas, or for PUBLIC.
	Everywhere []string
	// Barred reports whether it may log in, but not connect to the database.
	Barred bool
	// Shared reports whether it is PUBLIC or has members.
	Shared bool
	// Columns lists the privileges that it has on single columns.
	Columns []string
	// Reaches reports whether it has USAGE on the schema, and SchemaExists whether there is one.
	Reaches      bool
	SchemaExists bool `json:"schema_exists"`
	// Lacks is what else keeps it from using the objects.
	Lacks Prerequisites
}

// Holding has objects on which a role has the same privileges.
type Holding struct {
	// Names are those of the objects. If Future is set, they name the roles whose new objects get the privileges.
	Names  []string
	Future bool
	// Held lists the privileges. One with the grant option is there twice, the second time with a star.
	Held []string
	// Foreign has the grantor of each privilege that the owner did not grant. Only that role can revoke it.
	Foreign map[string]string
	Owned   bool
	// Passed has the roles to which the role has granted a privilege, and OnColumns the privileges that it has on single columns.
	Passed    map[string]string
	OnColumns []string `json:"on_columns"`
}

// An object without an access list has the default one. Tables include views, partitioned and foreign tables, as in GRANT.
const privilegesQuery = `
WITH grantee AS MATERIALIZED (SELECT oid, rolname FROM pg_authid WHERE rolname = $1::text AND $1 <> 'PUBLIC' UNION ALL SELECT 0::oid, 'public' WHERE $1 = 'PUBLIC'),
db AS (SELECT * FROM pg_database WHERE datname = $2::text),
ns AS (SELECT * FROM pg_namespace WHERE nspname = $3::text),
kind AS (SELECT CASE $4::text WHEN 'database' THEN 'd' WHEN 'schema' THEN 'n' WHEN 'tables' THEN 'r' WHEN 'functions' THEN 'f' ELSE 's' END::"char" AS letter),
known AS (SELECT DISTINCT privilege_type AS privilege FROM kind, aclexplode(acldefault(letter, 10))),
candidates (name, oid, owner, acl, future) AS MATERIALIZED (
  SELECT datname::text, oid, datdba, datacl, false FROM db WHERE $4 = 'database'
  UNION ALL SELECT nspname, oid, nspowner, nspacl, false FROM ns WHERE $4 = 'schema'
  UNION ALL SELECT relname, c.oid, relowner, relacl, false FROM pg_class c JOIN ns ON relnamespace = ns.oid
    WHERE $4 = 'tables' AND relkind IN ('r', 'p', 'v', 'm', 'f') OR $4 = 'sequences' AND relkind = 'S'
  UNION ALL SELECT format('%I(%s)', proname, oidvectortypes(proargtypes)), p.oid, proowner, proacl, false
    FROM pg_proc p JOIN ns ON pronamespace = ns.oid WHERE $4 = 'functions'
  UNION ALL SELECT pg_get_userbyid(defaclrole), NULL, defaclrole, defaclacl, true FROM pg_default_acl JOIN ns ON defaclnamespace = ns.oid
    WHERE $4 = 'tables' AND defaclobjtype = 'r' OR $4 = 'sequences' AND defaclobjtype = 'S' OR $4 = 'functions' AND defaclobjtype = 'f'),
named AS (SELECT *, CASE $4 WHEN 'functions' THEN (SELECT proname::text FROM pg_proc WHERE oid = c.oid) ELSE name END AS short FROM candidates c),
objects AS MATERIALIZED (SELECT * FROM named WHERE $5::text = '' OR NOT future AND short = $5),
judged AS (SELECT * FROM objects WHERE NOT future AND NOT $6::jsonb ? short),
entries AS MATERIALIZED (SELECT o.oid, false AS of_column, a.* FROM objects o, aclexplode(acl) a WHERE a.grantor <> o.owner
  UNION ALL SELECT o.oid, true, a.* FROM objects o JOIN pg_attribute ON attrelid = o.oid AND $4 = 'tables' AND NOT attisdropped, aclexplode(attacl) a),
held AS (
  SELECT o.name, o.future, o.owner IN (SELECT oid FROM grantee) AS owned, h.held, h."foreign",
    (SELECT jsonb_object_agg(privilege_type, roles) FROM (
      SELECT privilege_type, string_agg(DISTINCT CASE e.grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(e.grantee)::text END, ', ') AS roles
      FROM entries e WHERE e.oid = o.oid AND grantor IN (SELECT oid FROM grantee) GROUP BY 1) p) AS passed,
    ARRAY(SELECT DISTINCT privilege_type FROM entries e WHERE e.oid = o.oid AND of_column AND e.grantee IN (SELECT oid FROM grantee) ORDER BY 1) AS on_columns
  FROM objects o, kind, LATERAL (
    SELECT array_agg(DISTINCT privilege_type || star) AS held,
      jsonb_object_agg(privilege_type || star, pg_get_userbyid(a.grantor)) FILTER (WHERE a.grantor <> o.owner) AS "foreign"
    FROM aclexplode(coalesce(o.acl, acldefault(letter, o.owner))) a, unnest(ARRAY['', '*']) star
    WHERE a.grantee IN (SELECT oid FROM grantee) AND (star = '' OR is_grantable)) h)
SELECT json_build_object(
  'all', ARRAY(SELECT privilege FROM known ORDER BY 1), 'schema_exists', EXISTS (SELECT FROM ns),
  'groups', (SELECT json_agg(g ORDER BY future, names) FROM (
    SELECT array_agg(name ORDER BY name) AS names, future, owned, held, "foreign", passed, on_columns FROM held GROUP BY 2, 3, 4, 5, 6, 7) g),
  'creators', ARRAY(SELECT rolname FROM pg_authid WHERE rolname <> 'pg_database_owner'
    AND oid IN (SELECT datdba FROM db UNION SELECT nspowner FROM ns UNION SELECT owner FROM objects WHERE NOT future) ORDER BY 1),
  'effective', ARRAY(SELECT privilege FROM known WHERE (SELECT bool_or(CASE $4
      WHEN 'database' THEN has_database_privilege(rolname, o.oid, privilege) WHEN 'schema' THEN has_schema_privilege(rolname, o.oid, privilege)
      WHEN 'tables' THEN has_table_privilege(rolname, o.oid, privilege) WHEN 'functions' THEN has_function_privilege(rolname, o.oid, privilege)
      ELSE has_sequence_privilege(rolname, o.oid, privilege) END)
    FROM judged o, grantee) ORDER BY 1),
  'usable', ARRAY(SELECT privilege FROM known WHERE (SELECT bool_or(CASE $4
      WHEN 'tables' THEN has_table_privilege(rolname, o.oid, privilege) WHEN 'sequences' THEN has_sequence_privilege(rolname, o.oid, privilege) END)
    FROM judged o, grantee g WHERE o.owner <> g.oid) ORDER BY 1),
  'everywhere', ARRAY(SELECT DISTINCT privilege_type FROM pg_default_acl, aclexplode(defaclacl) a, grantee g
    WHERE ($4 = 'tables' AND defaclobjtype = 'r' OR $4 = 'sequences' AND defaclobjtype = 'S') AND defaclrole <> g.oid AND $5 = ''
      AND (defaclnamespace = 0 AND a.grantee IN (0, g.oid) OR defaclnamespace IN (SELECT oid FROM ns) AND a.grantee = 0 AND g.oid <> 0) ORDER BY 1),
  'barred', (SELECT rolcanlogin AND NOT has_database_privilege(r.oid, db.oid, 'CONNECT') FROM pg_authid r, db WHERE r.oid IN (SELECT oid FROM grantee)),
  'columns', ARRAY(SELECT DISTINCT privilege_type FROM judged o JOIN pg_attribute ON attrelid = o.oid AND $4 = 'tables' AND NOT attisdropped,
    aclexplode(attacl) a WHERE a.grantee IN (SELECT oid FROM grantee) ORDER BY 1),
  'shared', EXISTS (SELECT FROM grantee g WHERE g.oid = 0 OR EXISTS (SELECT FROM pg_auth_members WHERE roleid = g.oid)),
  'reaches', (SELECT has_schema_privilege(rolname, ns.oid, 'USAGE') FROM grantee, ns))`

func (c *Conn) privileges(s Scope) (p *Privileges, err error) {
	except, _ := json.Marshal(append([]string{}, s.Except...)) // it has only strings
	err = c.query(&p, privilegesQuery, s.Role, s.Database, s.Schema, s.kind(), s.single(), string(except))
	if err == nil && p != nil {
		p.Lacks, err = c.prerequisites(s)
	}
	return p, err
}

// grantChange grants or revokes privileges. names and future are those of a Holding.
type grantChange struct {
	revoke, future    bool
	privileges, names []string
}

// statements returns the SQL for a change. The privileges must be among those that the server has named.
func (g grantChange) statements(s Scope) (all []string) {
	role, kind, prefix := Public, strings.ToUpper(strings.TrimSuffix(s.kind(), "s")), ""
	if kind == "FUNCTION" {
		kind = "ROUTINE" // it includes procedures
	}
	if s.Role != Public {
		role = identifier(s.Role)
	}
	if s.inSchema() && !g.future {
		prefix = identifier(s.Schema) + "."
	}
	for names := range slices.Chunk(g.names, 500) {
		var quoted []string
		for _, name := range names {
			if kind != "ROUTINE" || g.future { // the server has quoted the signature of a function
				name = identifier(name)
			}
			quoted = append(quoted, prefix+name)
		}
		alter, on := "", kind+" "+strings.Join(quoted, ", ")
		if g.future {
			alter, on = "ALTER DEFAULT PRIVILEGES FOR ROLE "+strings.Join(quoted, ", ")+" IN SCHEMA "+identifier(s.Schema)+" ", kind+"S"
		}
		for _, p := range g.privileges {
			form := "%sGRANT %s ON %s TO %s"
			p, option := strings.CutSuffix(p, "*")
			switch {
			case g.revoke && option:
				form = "%sREVOKE GRANT OPTION FOR %s ON %s FROM %s"
			case g.revoke:
				form = "%sREVOKE %s ON %s FROM %s"
			case option:
				form += " WITH GRANT OPTION"
			}
			all = append(all, fmt.Sprintf(form, alter, p, on, role))
		}
	}
	return all
}

// describe returns the change for a plan.
func (g grantChange) describe(s Scope) string {
	verb, on := "grant ", advice.Some(g.names, 5)
	if g.revoke {
		verb = "revoke "
	}
	if g.future {
		on = "future " + s.Objects + " of " + on
	}
	return verb + strings.ReplaceAll(strings.Join(g.privileges, ", "), "*", " with grant option") + " on " + on
}
