package postgres

import (
	"context"
	"slices"
	"strings"
)

// scopesQuery finds the roles with privileges on objects that they do not own, and PUBLIC where it has others than a new database gives it.
// Privileges that initdb or an extension granted are in pg_init_privs.
const scopesQuery = `
WITH db AS (SELECT * FROM pg_database WHERE datname = current_database()),
ns AS (SELECT n.*, initprivs FROM pg_namespace n LEFT JOIN pg_init_privs ON objoid = n.oid AND classoid = n.tableoid
  WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'),
lists (schema, objects, owner, acl, initial) AS (
  SELECT '', 'database', datdba, datacl, acldefault('d', datdba) FROM db
  UNION ALL SELECT nspname::text, 'schema', nspowner, nspacl, initprivs FROM ns
  UNION ALL SELECT nspname::text, CASE relkind WHEN 'S' THEN 'sequences' ELSE 'tables' END, relowner, relacl, i.initprivs
    FROM pg_class c JOIN ns ON relnamespace = ns.oid LEFT JOIN pg_init_privs i ON objoid = c.oid AND classoid = c.tableoid AND objsubid = 0
  UNION ALL SELECT nspname::text, CASE defaclobjtype WHEN 'S' THEN 'sequences' ELSE 'tables' END, defaclrole, defaclacl, NULL
    FROM pg_default_acl JOIN ns ON defaclnamespace = ns.oid WHERE defaclobjtype IN ('r', 'S')),
changed AS (
  SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(grantee) END AS role, current_database() AS database, schema, objects
  FROM lists, LATERAL (SELECT grantee FROM (SELECT grantee, privilege_type FROM aclexplode(acl) UNION ALL SELECT grantee, privilege_type FROM aclexplode(initial)) a
    GROUP BY grantee, privilege_type HAVING count(*) = 1 OR grantee <> 0) g
  WHERE acl IS NOT NULL AND grantee <> owner AND pg_get_userbyid(grantee) <> 'pg_database_owner')
SELECT json_agg(changed ORDER BY role, schema, objects) FROM changed`

// Grants returns declarations for the privileges in a database. partial lists the scopes that they do not cover, because the objects differ.
func (s Server) Grants(ctx context.Context, port int, database string) (all []DeclaredGrant, partial []Scope, err error) {
	ctx, cancel := context.WithTimeout(ctx, 6*ReadTimeout)
	defer cancel()
	_, err = s.firstSession(ctx, port, database, func(c *Conn) error {
		all, partial = nil, nil
		var scopes []Scope
		if err := c.query(&scopes, scopesQuery); err != nil {
			return err
		}
		for _, scope := range scopes {
			p, err := c.privileges(scope)
			if err != nil {
				return err
			}
			d := p.declaration(scope)
			if !d.OnlyDeclared || len(without(p.Columns, d.Privileges)) > 0 {
				partial = append(partial, scope)
			}
			if d.Port = port; d.OnlyDeclared || len(d.Privileges) > 0 {
				all = append(all, d)
			}
		}
		return nil
	})
	return all, partial, err
}

// declaration returns a grant that is in sync. It has the privileges that all objects share.
func (p *Privileges) declaration(scope Scope) DeclaredGrant {
	d := DeclaredGrant{Scope: scope, Privileges: p.All, Future: true, OnlyDeclared: true}
	existing := slices.ContainsFunc(p.Groups, func(g Holding) bool { return !g.Future && !g.Owned })
	for _, g := range p.Groups {
		if !g.Future || !existing && len(g.Held) > 0 {
			d.Privileges = without(d.Privileges, without(d.Privileges, g.Held))
		}
	}
	for _, g := range p.Groups {
		if g.Future && len(d.Privileges) > 0 && len(without(d.Privileges, g.Held)) == 0 {
			d.Creators = append(d.Creators, g.Names...)
		}
	}
	slices.SortFunc(d.Creators, strings.Compare)
	d.Future = d.Creators != nil || !scope.inSchema()
	changes, _ := d.changes(p) // an obstacle comes with a change
	d.OnlyDeclared = len(changes) == 0
	return d
}
