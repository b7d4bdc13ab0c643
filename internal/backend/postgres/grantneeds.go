package postgres

import (
	"fmt"
	"slices"

	"gyrum.ai/internal/util/advice"
)

// Prerequisites is what a role lacks, besides privileges on the objects of a Scope, to use those objects.
type Prerequisites struct {
	// Sequences lists those from which a column takes its default, and which the role cannot advance.
	Sequences []string
	// Hidden lists the tables with row-level security and no policy that admits the role.
	Hidden []string
	// Views lists the views that read a table which their owner, or with security_invoker the role, cannot read.
	Views []string
	// ReadOnly is set if the role's transactions in the database are read-only by default.
	ReadOnly bool `json:"read_only"`
	// Refused is set if the role may log in, but its password has expired or its connection limit is 0.
	Refused bool
}

// The parameters are the role, the schema, the name of a single table or "", and the database.
const prerequisitesQuery = `
WITH r AS MATERIALIZED (SELECT * FROM pg_authid WHERE rolname = $1::text),
t AS MATERIALIZED (SELECT c.* FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE nspname = $2::text AND relkind IN ('r', 'p', 'v') AND $3::text IN ('', relname::text))
SELECT json_build_object(
  'sequences', ARRAY(SELECT DISTINCT s.relname FROM r, t JOIN pg_attrdef a ON adrelid = t.oid
    JOIN pg_depend d ON d.classid = a.tableoid AND d.objid = a.oid JOIN pg_class s ON d.refclassid = s.tableoid AND d.refobjid = s.oid
    WHERE CASE WHEN s.relkind = 'S' THEN NOT has_sequence_privilege(r.oid, s.oid, 'USAGE, UPDATE') END ORDER BY 1),
  'hidden', ARRAY(SELECT relname FROM r, t WHERE relrowsecurity AND NOT rolsuper AND NOT rolbypassrls
    AND (relforcerowsecurity OR NOT pg_has_role(r.oid, relowner, 'USAGE'))
    AND NOT EXISTS (SELECT FROM pg_policy, unnest(polroles) admitted WHERE polrelid = t.oid AND polpermissive
      AND CASE admitted WHEN 0 THEN true ELSE pg_has_role(r.oid, admitted, 'USAGE') END) ORDER BY 1),
  'views', ARRAY(SELECT DISTINCT t.relname FROM r, t JOIN pg_rewrite w ON ev_class = t.oid AND t.relkind = 'v'
    JOIN pg_depend d ON d.classid = w.tableoid AND d.objid = w.oid JOIN pg_class base ON d.refclassid = base.tableoid AND d.refobjid = base.oid
    WHERE base.oid <> t.oid AND base.relkind <> 'S' AND NOT has_any_column_privilege(
      CASE WHEN t.reloptions::text ~ 'security_invoker=(t|on|y|1)' THEN r.oid ELSE t.relowner END, base.oid, 'SELECT') ORDER BY 1),
  'read_only', (SELECT split_part(setting, '=', 2)::boolean FROM r, pg_db_role_setting, unnest(setconfig) setting
    WHERE setrole IN (0, r.oid) AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = $4::text))
      AND setting LIKE 'default\_transaction\_read\_only=%' ORDER BY setrole DESC, setdatabase DESC LIMIT 1),
  'refused', (SELECT rolcanlogin AND NOT rolsuper AND (rolconnlimit = 0 OR rolpassword IS NOT NULL AND rolvaliduntil < now()) FROM r))`

func (c *Conn) prerequisites(s Scope) (lacks Prerequisites, err error) {
	schema := ""
	if s.kind() == "tables" {
		schema = s.Schema
	}
	err = c.query(&lacks, prerequisitesQuery, s.Role, schema, s.single(), s.Database)
	return lacks, err
}

func hasAny(privileges []string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(privileges, name) })
}

// ofSessions returns why the role's usual sessions cannot use some of the privileges, or "".
func (p Prerequisites) ofSessions(privileges []string) string {
	switch {
	case p.Refused:
		return "the role cannot log in, because its password has expired or its connection limit is 0"
	case p.ReadOnly && hasAny(privileges, "INSERT", "UPDATE", "DELETE", "TRUNCATE", "CREATE"):
		return "the role cannot write, because default_transaction_read_only is on for it; \\drds in psql shows where"
	}
	return ""
}

// ofTables returns why the role cannot use some of the privileges on some tables, or "".
func (p Prerequisites) ofTables(privileges []string) string {
	switch {
	case len(p.Sequences) > 0 && hasAny(privileges, "INSERT"):
		return "the role cannot insert rows without USAGE on the sequence " + advice.Some(p.Sequences, 5) +
			"; add a grant with objects: sequences and privileges: [USAGE]"
	case len(p.Hidden) > 0 && hasAny(privileges, "SELECT", "INSERT", "UPDATE", "DELETE"):
		return "row-level security hides all rows of " + advice.Some(p.Hidden, 5) +
			" from the role; admit the role with CREATE POLICY"
	case len(p.Views) > 0 && hasAny(privileges, "SELECT"):
		return "the role cannot read the view " + advice.Some(p.Views, 5) +
			"; grant SELECT on the tables in it to its owner, or with security_invoker to the role"
	}
	return ""
}

// revocationObstacle returns why an apply must not revoke a privilege on one of the objects, or nil.
func (g Holding) revocationObstacle(privilege string, option bool, object string) error {
	if grantees := g.Passed[privilege]; grantees != "" {
		return fmt.Errorf("the role has passed %s on %s on to %s; revoke that first, or grant it as the owner", privilege, object, grantees)
	}
	if !option && slices.Contains(g.OnColumns, privilege) {
		return fmt.Errorf("revoking %s on %s would also revoke it on single columns, which an undo cannot restore; revoke it by hand", privilege, object)
	}
	return nil
}
