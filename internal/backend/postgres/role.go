package postgres

import (
	"fmt"
	"slices"
	"strings"
)

// Attributes are the settings of a role, with the names that they have in a manifest.
type Attributes struct {
	Login           bool `json:"login"`
	Superuser       bool `json:"superuser"`
	CreateDB        bool `json:"createdb"`
	CreateRole      bool `json:"createrole"`
	Replication     bool `json:"replication"`
	BypassRLS       bool `json:"bypassrls"`
	Inherit         bool `json:"inherit"`
	ConnectionLimit int  `json:"connection_limit"`
	// Expires is never, a date, or a time in UTC.
	Expires string `json:"expires"`
	// MemberOf is nil if memberships are unmanaged.
	MemberOf []string `json:"member_of"`
}

// Role is a role as the server has it.
type Role struct {
	Attributes
	Verifier string
	// Grants has the memberships. From version 16 on, a membership exists once for each grantor.
	Grants []Grant
	// Administers lists the roles that it has only the ADMIN option of, as their creator gets it from version 16 on.
	Administers []string
	// Granted has the memberships of other roles that depend on it as their grantor, from version 16 on.
	Granted []Membership
	// Members lists the roles that are its members.
	Members []string
	// Configured is set if it has settings from ALTER ROLE SET.
	Configured bool
	// UsedIn lists the databases that the role owns, or in which it has objects or privileges.
	UsedIn []string `json:"used_in"`
}

// Grant is a membership in a role.
type Grant struct {
	Role, Grantor string
	// Inherit is nil before version 16. From then on, the member's attribute is only the default for new memberships.
	Inherit *bool
	Admin   bool
}

// Membership names a role and one of its members.
type Membership struct{ Role, Member string }

// A creator's grant does not count as a membership, unless it leads to a superuser or a predefined role: ADMIN lets the holder grant
// the role to itself. The role's grants to itself come first, because they depend on the others.
const roleQuery = `
WITH held AS (
  SELECT pg_get_userbyid(m.roleid) AS role, g.rolname AS grantor, to_jsonb(m) -> 'inherit_option' AS inherit, m.admin_option AS admin,
    a.rolcreaterole AND m.grantor = 10 AND to_jsonb(m) @> '{"admin_option": true, "inherit_option": false, "set_option": false}'
      AND NOT EXISTS (SELECT FROM pg_authid p WHERE (p.rolsuper OR p.rolname ^@ 'pg_' AND p.rolname <> 'pg_database_owner')
        AND pg_has_role(m.roleid, p.oid, 'MEMBER')) AS creator
  FROM pg_auth_members m JOIN pg_authid a ON a.oid = m.member LEFT JOIN pg_authid g ON g.oid = m.grantor
  WHERE a.rolname = $1),
grants AS (SELECT * FROM held WHERE NOT creator)
SELECT json_build_object(
  'login', rolcanlogin, 'superuser', rolsuper, 'createdb', rolcreatedb, 'createrole', rolcreaterole, 'replication', rolreplication,
  'bypassrls', rolbypassrls, 'inherit', rolinherit, 'connection_limit', rolconnlimit, 'verifier', rolpassword,
  'expires', CASE WHEN coalesce(rolvaliduntil, 'infinity') = 'infinity' THEN 'never'
    ELSE replace(to_char(greatest(rolvaliduntil, '0001-01-01'), 'YYYY-MM-DD"T"HH24:MI:SS"Z"'), 'T00:00:00Z', '') END,
  'member_of', ARRAY(SELECT DISTINCT role FROM grants ORDER BY 1), 'grants', (SELECT json_agg(grants ORDER BY grantor <> $1, role) FROM grants),
  'administers', ARRAY(SELECT role FROM held WHERE creator ORDER BY 1),
  'granted', (SELECT json_agg(json_build_object('role', pg_get_userbyid(roleid), 'member', pg_get_userbyid(member)) ORDER BY roleid, member)
    FROM pg_auth_members m WHERE grantor = a.oid AND grantor <> 10 AND member <> a.oid AND to_jsonb(m) ? 'inherit_option'),
  'members', ARRAY(SELECT DISTINCT pg_get_userbyid(member) FROM pg_auth_members WHERE roleid = a.oid ORDER BY 1),
  'configured', EXISTS (SELECT FROM pg_db_role_setting WHERE setrole = a.oid),
  'used_in', ARRAY(SELECT datname FROM pg_database d WHERE EXISTS (
    SELECT FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass AND refobjid = a.oid
      AND (dbid = d.oid OR classid = 'pg_database'::regclass AND objid = d.oid)) ORDER BY 1))
FROM pg_authid a WHERE rolname = $1`

// Role returns a role, or nil if it does not exist.
func (c *Conn) Role(name string) (r *Role, err error) {
	err = c.query(&r, roleQuery, name)
	return r, err
}

// Dependents returns the memberships of other roles that keep the server from revoking those that are not wanted.
func (r *Role) Dependents(want []string) []Membership {
	return slices.DeleteFunc(slices.Clone(r.Granted), func(m Membership) bool {
		return want == nil || slices.Contains(want, m.Role) || !slices.Contains(r.MemberOf, m.Role)
	})
}

// Unmanaged describes an option of a membership that the wanted attributes do not express, or returns "".
func (r *Role) Unmanaged(want Attributes) string {
	for _, g := range r.Grants {
		switch {
		case !slices.Contains(want.MemberOf, g.Role):
		case g.Admin:
			return "it has the ADMIN option of " + g.Role + ", so it can add members; gyrum does not revoke the option"
		case g.Inherit != nil && *g.Inherit != r.Inherit:
			return fmt.Sprintf("its membership in %s has INHERIT %t, which overrides inherit; gyrum does not change the option", g.Role, *g.Inherit)
		}
	}
	if want.MemberOf != nil && len(r.Administers) > 0 {
		return "it has the ADMIN option of " + strings.Join(r.Administers, ", ") + ", as a creator does, so it can make itself a member"
	}
	return ""
}

// MissingRoles returns those of the roles that do not exist.
func (c *Conn) MissingRoles(names ...string) ([]string, error) {
	return c.missing(`SELECT to_json(true) FROM pg_authid WHERE rolname = $1`, names)
}

func (c *Conn) missing(query string, names []string) (missing []string, err error) {
	for _, name := range names {
		found := false
		if err := c.query(&found, query, name); err != nil {
			return nil, err
		}
		if !found {
			missing = append(missing, name)
		}
	}
	return missing, nil
}

// unlogged keeps the following statements of a transaction out of the server's log and statistics.
var unlogged = []string{
	"SET LOCAL log_statement = none", "SET LOCAL log_min_error_statement = panic", "SET LOCAL log_min_duration_statement = -1",
	"SET LOCAL log_min_duration_sample = -1", "SET LOCAL track_activities = off", "SET LOCAL pg_stat_statements.track_utility = off",
}

// PutRole creates or alters a role in one transaction. An empty password is unmanaged. The server receives only its verifier.
func (c *Conn) PutRole(name string, want Attributes, password string) error {
	have, err := c.Role(name)
	if err != nil {
		return err
	}
	role, verb := identifier(name), "ALTER"
	if have == nil {
		have, verb = &Role{}, "CREATE"
	}
	statements := []string{"SET log_transaction_sample_rate = 0", "BEGIN", verb + " ROLE " + role + want.options()}
	for _, g := range have.Grants {
		var by string
		if g.Grantor != "" {
			by = " GRANTED BY " + identifier(g.Grantor)
		}
		if want.MemberOf != nil && !slices.Contains(want.MemberOf, g.Role) {
			statements = append(statements, "REVOKE "+identifier(g.Role)+" FROM "+role+by)
		} else if g.Inherit != nil && have.Inherit != want.Inherit {
			statements = append(statements, fmt.Sprintf("GRANT %s TO %s WITH INHERIT %t%s", identifier(g.Role), role, want.Inherit, by))
		}
	}
	for _, group := range want.MemberOf {
		if !slices.Contains(have.MemberOf, group) {
			statements = append(statements, "GRANT "+identifier(group)+" TO "+role)
		}
	}
	if password != "" && !have.HasPassword(password) {
		v, err := c.newVerifier(password)
		if err != nil {
			return err
		}
		statements = append(append(statements, unlogged...), "ALTER ROLE "+role+" PASSWORD "+literal(v))
	}
	return c.exec(append(statements, "COMMIT")...)
}

func (a Attributes) options() string {
	flag := func(name string, on bool) string {
		if on {
			return " " + name
		}
		return " NO" + name
	}
	until := a.Expires
	if until == "never" {
		until = "infinity"
	}
	return flag("LOGIN", a.Login) + flag("SUPERUSER", a.Superuser) + flag("CREATEDB", a.CreateDB) + flag("CREATEROLE", a.CreateRole) +
		flag("REPLICATION", a.Replication) + flag("BYPASSRLS", a.BypassRLS) + flag("INHERIT", a.Inherit) +
		fmt.Sprintf(" CONNECTION LIMIT %d VALID UNTIL %s", a.ConnectionLimit, literal(until))
}

// DropRole removes a role. The server refuses while the role owns anything.
func (c *Conn) DropRole(name string) error { return c.exec("DROP ROLE IF EXISTS " + identifier(name)) }
