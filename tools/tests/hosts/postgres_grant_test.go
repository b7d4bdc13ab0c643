package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestPostgreSQLConfirmsGrants(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootInstalled(t, "postgresql-15")
	const (
		odd, quoted = `R'e"p; --`, `"R'e""p; --"`
		base        = "- {type: systemd_unit, name: postgresql@15-main.service, state: started}\n"
		lists       = `SELECT relname, grantee::regrole, privilege_type, is_grantable FROM pg_class, aclexplode(relacl) WHERE oid > 16383 AND grantee <> relowner ORDER BY 1, 2, 3;
			SELECT defaclrole::regrole, defaclacl FROM pg_default_acl ORDER BY 1, defaclobjtype`
	)
	grant := func(objects, fields string) string {
		if objects != "database" {
			fields += ", schema: My App"
		}
		return fmt.Sprintf("- {type: postgres_grant, role: %q, database: shop, objects: %s, %s}\n", odd, objects, fields)
	}
	reach := base + grant("database", "privileges: [connect]") + grant("schema", "privileges: [USAGE]")
	all := reach + grant("tables", "privileges: [SELECT]") + grant("sequences", "privileges: [ALL]") + fmt.Sprintf("- {type: postgres_role, name: %q}\n", odd)
	sql := func(script string) string { return m.sql("shop", `SET search_path = "My App";`+script) }
	may := func(statement string) bool {
		m.Write("/tmp/try.sql", `SET search_path = "My App"; SET ROLE `+quoted+";"+statement)
		return m.Try("runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 shop </tmp/try.sql").Code == 0
	}
	works := func() bool {
		sql("SET ROLE app; DROP TABLE IF EXISTS later; CREATE TABLE later (a int)")
		return may(`SELECT FROM "T.x", parts, v, later; SELECT setval('s', 1)`) && !may(`INSERT INTO "T.x" VALUES (1)`) && !may("DELETE FROM later") &&
			sql("SELECT has_table_privilege('"+strings.ReplaceAll(odd, "'", "''")+"', 'v', 'SELECT WITH GRANT OPTION')") == "f"
	}
	m.Shell("systemctl start postgresql@15-main")
	m.sql("", `CREATE ROLE app; CREATE ROLE eve; CREATE DATABASE shop OWNER app`)
	sql(`SET ROLE app; CREATE SCHEMA "My App"; CREATE TABLE "T.x" (a int); CREATE TABLE parts (a int) PARTITION BY LIST (a); CREATE VIEW v AS SELECT 1; CREATE SEQUENCE s`)

	m.resources(all)
	m.applyOnePass()
	m.reverts("undo", "last")
	if left := sql(lists + "; SELECT rolname FROM pg_roles WHERE rolname ^@ 'R'"); left != "" {
		t.Errorf("the undo left %s", left)
	}
	m.applyOnePass()
	for _, change := range []string{
		"REVOKE SELECT ON parts FROM ", `GRANT INSERT ON "T.x" TO `, `REVOKE USAGE ON SCHEMA "My App" FROM `, "REVOKE UPDATE ON s FROM ",
		`ALTER DEFAULT PRIVILEGES FOR ROLE app IN SCHEMA "My App" REVOKE SELECT ON TABLES FROM `,
		`ALTER DEFAULT PRIVILEGES FOR ROLE app IN SCHEMA "My App" GRANT DELETE ON TABLES TO `,
	} {
		if sql(change + quoted); works() {
			t.Fatalf("%s: has no effect", change)
		}
		if m.applyOnePass(); !works() {
			t.Fatalf("%s: not repaired: %s", change, sql(lists))
		}
	}

	// What the role's own access lists do not show is a warning.
	sql("ALTER ROLE " + quoted + " LOGIN")
	m.acceptDroppedAccess()
	m.resources(base + grant("tables", "privileges: [SELECT]"))
	for _, c := range [][3]string{
		{"GRANT app TO ROLE_", "REVOKE app FROM ROLE_", "still has DELETE"},
		{"GRANT UPDATE ON v TO PUBLIC", "REVOKE UPDATE ON v FROM PUBLIC", "still has UPDATE"},
		{"ALTER DEFAULT PRIVILEGES FOR ROLE app GRANT DELETE ON TABLES TO ROLE_", "ALTER DEFAULT PRIVILEGES FOR ROLE app REVOKE DELETE ON TABLES FROM ROLE_", "gets DELETE on new tables"},
		{"REVOKE CONNECT ON DATABASE shop FROM PUBLIC, ROLE_", "GRANT CONNECT ON DATABASE shop TO PUBLIC, ROLE_", "without CONNECT"},
	} {
		sql(strings.ReplaceAll(c[0], "ROLE_", quoted))
		code := 0
		if c[2] == "without CONNECT" {
			code = 2
		}
		if o := m.check(); o.code != code || !strings.Contains(o.result.Stdout, c[2]) {
			t.Errorf("%s: want the warning %q: %s", c[0], c[2], o)
		}
		sql(strings.ReplaceAll(c[1], "ROLE_", quoted))
	}
	m.warns(nil)
	m.resources(all)
	m.converge()

	// An undo restores each object, and a tape needs no server.
	sql("GRANT SELECT, UPDATE ON v TO " + quoted + " WITH GRANT OPTION; REVOKE ALL ON parts FROM " + quoted + "; CREATE TABLE of_postgres ()")
	before := sql(lists)
	if m.applyOnePass(); !works() || !may("SELECT FROM of_postgres") {
		t.Fatalf("not repaired: %s", sql(lists))
	}
	if m.reverts("undo", "last"); sql(lists) != before {
		t.Errorf("after the undo:\n%s\nwant:\n%s", sql(lists), before)
	}
	m.applyOnePass()
	m.Shell("gyrum check --catalog /c --record /tmp/tape; systemctl stop postgresql@15-main; gyrum check --catalog /c --replay /tmp/tape; sync")
	m.PowerCut()
	m.PowerOn()
	if m.converge(); !works() {
		t.Fatal("after a boot")
	}

	sql(`GRANT USAGE ON SCHEMA "My App" TO eve; GRANT INSERT ON parts TO eve WITH GRANT OPTION; SET ROLE eve; GRANT INSERT ON parts TO ` + quoted)
	m.declines(all, "eve granted INSERT on parts")
	m.resources(reach + grant("tables", "privileges: [SELECT], only_declared: false"))
	m.tolerates("true")
	sql("REVOKE INSERT ON parts FROM eve CASCADE")
	m.declines(base+grant("tables", "privileges: [CONNECT]"), "not a privilege on tables")
	m.declines(base+strings.Replace(grant("tables", "privileges: [SELECT]"), "My App", "typo", 1), "the schema typo does not exist")

	// An owner keeps its privileges, and PUBLIC has some before any GRANT.
	const owner = "- {type: postgres_grant, role: app, database: shop, schema: My App, objects: tables, privileges: [SELECT]}\n"
	m.resources(base + "- {type: postgres_grant, role: eve, database: shop, objects: database, state: absent}\n")
	if o := m.check(); o.code != 0 || !strings.Contains(o.result.Stdout, "still has CONNECT") {
		t.Errorf("a privilege through PUBLIC: %s", o)
	}
	m.resources(all + owner + "- {type: postgres_grant, role: PUBLIC, database: shop, objects: database, privileges: []}\n")
	m.applyOnePass()
	const connects = `SELECT has_database_privilege('eve', 'shop', 'CONNECT'), has_table_privilege('app', '"T.x"', 'INSERT'), has_table_privilege('app', 'of_postgres', 'SELECT')`
	if got := sql(connects); got != "f|t|t" {
		t.Errorf("PUBLIC and the owner: %s", got)
	}
	if m.reverts("undo", "last"); sql(connects) != "t|t|f" {
		t.Errorf("after the undo: %s", sql(connects))
	}

	// What adopt writes is in sync, and sees a change. It has its own state, or a check would warn of all that only the first catalog declares.
	sql(`GRANT CREATE ON SCHEMA public TO eve; CREATE TABLE public.p (); CREATE TABLE public.q (); GRANT SELECT ON public.p, public.q TO eve; GRANT UPDATE ON public.p TO eve`)
	m.Write("/tmp/id", "postgres_grant:"+odd+"#shop.My App.tables")
	m.holds(`new="--catalog /root/new --state-dir /root/state"; gyrum adopt $new; gyrum adopt $new "$(cat /tmp/id)" --role extra; gyrum check $new
		test $(grep -rh 'type: postgres_grant' /root/new/host-roles | wc -l) = 4`)
	sql("DROP TABLE public.p; REVOKE ALL ON public.q FROM eve")
	if r := m.Run("gyrum", "check", "--catalog", "/root/new", "--state-dir", "/root/state"); r.Code != 2 || !strings.Contains(r.Stdout, "grant SELECT on q") {
		t.Errorf("the adopted grants: %s", r)
	}

	m.resources(base)
	m.reverts("cleanup")
	if left := sql(lists + "; SELECT rolname FROM pg_roles WHERE rolname ^@ 'R'"); left != "" {
		t.Errorf("the cleanup left %s", left)
	}
}
