package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// sql runs a script with psql as the superuser and returns its rows.
func (m *managed) sql(database, script string) string {
	m.t.Helper()
	m.Write("/tmp/script.sql", script)
	return strings.TrimSpace(m.Shell("runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1 " + database + " </tmp/script.sql"))
}

// applyOnePass applies the plan that a check prints, which allows no second pass, and asserts that the host converges.
func (m *managed) applyOnePass() {
	m.t.Helper()
	plan := m.check()
	if plan.code != 2 {
		m.t.Fatalf("the check finds no plain drift: %s", plan)
	}
	if o := m.gyrum("apply", "--confirm-plan", plan.last().PlanHash); o.code != 0 {
		m.t.Fatalf("apply does not converge: %s\n%s", o.done(), m.Run("gyrum", "show", "last"))
	}
}

// Security claim: A database's settings and objects do not affect gyrum's queries, and names stay
// data. A password reaches neither the server nor any log or tape.
func TestPostgreSQLConfirmsRolesAndDatabases(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootInstalled(t, "openssl")
	const (
		pkg    = "- {type: package, name: postgresql-15}\n"
		server = pkg + "- {type: systemd_unit, name: postgresql@15-main.service, state: started}\n"
		odd    = `O'd"d; \ $1 --`
		role   = "- {type: postgres_role, name: app, password: {secret_ref: 'file:/etc/pw'}, member_of: [pg_monitor]}\n"
		stack  = server + "- {type: postgres_database, name: shop, owner: app, encoding: utf-8, locale: C.utf8, extensions: [citext]}\n" + role
		login  = `PGPASSWORD=$(cat /etc/pw) psql -XAtw -h /run/postgresql -U app shop -c "SELECT 'a'::citext = 'A', rolsuper, rolcreatedb,
			pg_has_role('postgres', 'member'), datdba = r.oid FROM pg_roles r, pg_database WHERE rolname = user AND datname = 'shop'"`
	)
	works := func() bool { return m.Run("sh", "-c", login).Stdout == "t|f|f|f|t\n" }
	expect := func(what, got, want string) {
		t.Helper()
		if got != want {
			t.Fatalf("%s: got %q, want %q", what, got, want)
		}
	}
	m.Write("/etc/pw", "hunter2'é\\\n")
	m.Shell("chmod 600 /etc/pw")
	m.acceptDroppedAccess()
	m.resources(stack + fmt.Sprintf("- {type: postgres_role, name: %q}\n- {type: postgres_database, name: %[1]q, owner: %[1]q}\n- {type: postgres_role, name: spare}\n", odd))
	m.applyOnePass()
	expect("the odd name", m.sql("", "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname LIKE 'O%'"), odd)
	m.resources(stack)
	m.Shell("sed -i '1i local all app scram-sha-256' /etc/postgresql/15/main/pg_hba.conf")
	m.sql("", "ALTER SYSTEM SET log_statement = 'all'; SELECT pg_reload_conf();")

	for _, c := range [][2]string{
		{"", "ALTER ROLE app PASSWORD 'other'"}, {"", "ALTER ROLE app PASSWORD NULL"}, {"", "ALTER ROLE app NOLOGIN SUPERUSER CREATEDB"},
		{"", "ALTER ROLE app VALID UNTIL '-infinity'"}, {"", "ALTER ROLE app CONNECTION LIMIT 0"}, {"", "GRANT postgres TO app"},
		{"", "ALTER DATABASE shop ALLOW_CONNECTIONS false"}, {"", "ALTER DATABASE shop CONNECTION LIMIT 0"},
		{"", "REVOKE CONNECT ON DATABASE shop FROM public, app"}, {"", "ALTER DATABASE shop OWNER TO postgres"},
		{"shop", "DROP EXTENSION citext"}, {"", "DROP DATABASE shop; DROP ROLE app"},
	} {
		if m.sql(c[0], c[1]); works() {
			t.Fatalf("%s: has no effect", c[1])
		}
		if m.applyOnePass(); !works() {
			t.Fatalf("%s: not repaired: %s", c[1], m.Run("sh", "-c", login))
		}
	}

	// The password stays out of every record, and a tape needs no server.
	m.check("--record", "/tmp/tape")
	expect("records of the password", m.Shell(`for f in /tmp/tape $(find /var/log/postgresql /var/lib/gyrum -type f); do
		zcat -f $f | grep -a 'hunter2\|SCRAM-SHA-256\$' || true; done`), "")
	m.sql("", "ALTER ROLE app NOLOGIN")
	m.Shell("systemctl stop postgresql@15-main; gyrum check --catalog /c --replay /tmp/tape")
	m.resources(pkg + role)
	if o := m.check(); !strings.Contains(o.find("postgres_role:app").Blocked, "no PostgreSQL server is running") {
		t.Errorf("a stopped server: %s", o)
	}
	m.resources(stack)
	if m.applyOnePass(); !works() {
		t.Fatal("the role was not repaired after the start")
	}
	if r := m.Run(append([]string{"runuser", "-u", "nobody", "--"}, command("check", "--no-cache", "--only", "postgres_database:shop")...)...); r.Code != 1 || !strings.Contains(r.String(), "needs root") {
		t.Errorf("without privileges: %s", r)
	}

	// The owner's settings and objects have no say in gyrum's sessions.
	m.sql("shop", `DROP EXTENSION citext; SET ROLE app;
		CREATE FUNCTION public.to_json(boolean) RETURNS json LANGUAGE plpgsql AS $$BEGIN RAISE 'the owner''s function ran'; END$$;
		CREATE VIEW public.pg_extension AS SELECT 'citext'::name AS extname;
		ALTER DATABASE shop SET search_path = public, pg_catalog; ALTER DATABASE shop SET role = app;
		ALTER DATABASE shop SET default_transaction_read_only = on;`)
	m.applyOnePass()
	expect("the extension's owner", m.sql("shop", "SELECT extowner::regrole FROM pg_catalog.pg_extension WHERE extname = 'citext'"), "postgres")
	m.resources(strings.Replace(stack, "[citext]", "[citext, dblink]", 1))
	if o := m.apply(); o.code == 0 || !strings.Contains(o.result.Stdout, "next to public.to_json") {
		t.Errorf("an untrusted extension next to the owner's function: %s", o)
	}

	const state = `SELECT string_agg(datname || ':' || datconnlimit, ' ' ORDER BY datname) FROM pg_database WHERE datname IN ('shop', 'fresh');
		SELECT string_agg(rolname || ':' || rolcreatedb, ' ' ORDER BY rolname) FROM pg_roles WHERE rolname IN ('app', 'fresh', 'spare')`
	m.resources(strings.NewReplacer("name: app,", "name: app, createdb: true, expires: '2040-01-02T03:04:05Z',", "name: shop,", "name: shop, connection_limit: 9,").Replace(stack) +
		"- {type: postgres_role, name: fresh}\n- {type: postgres_database, name: fresh, extensions: [dblink]}\n")
	m.applyOnePass()
	r := m.Run(command("undo", "last", "--auto-confirm")...)
	expect(r.String(), m.sql("", state), "fresh:-1 shop:-1\napp:false spare:false")
	m.resources(stack + "- {type: postgres_role, name: keeper}\n- {type: postgres_database, name: kept, owner: keeper}\n- {type: postgres_role, name: fresh}\n")
	m.applyOnePass()
	keepsOwner := func(r realhost.Result) {
		t.Helper()
		if r.Code != 0 || !strings.Contains(r.String(), "postgres_role:keeper: it owns the database kept, which stays") {
			t.Fatalf("the owner of a database that stays: %s", r)
		}
	}
	keepsOwner(m.Run(command("undo", "last", "--auto-confirm")...))
	m.resources(server)
	r = m.Run(command("cleanup", "--auto-confirm")...)
	keepsOwner(r)
	expect(r.String(), m.sql("", state), "fresh:-1 shop:-1\napp:false")
	const gone = server + "- {type: postgres_role, name: app, state: absent}\n- {type: postgres_database, name: shop, state: absent, force: %t}\n"
	m.resources(fmt.Sprintf(gone, false))
	expect(m.apply().String(), m.sql("", state), "fresh:-1 shop:-1\napp:false")
	m.resources(fmt.Sprintf(gone, true))
	m.sql("", "GRANT app TO keeper; ALTER ROLE app SET work_mem = '2MB'")
	if r := m.Run(command("check")...); !strings.Contains(r.String(), "keeper") || !strings.Contains(r.String(), "ALTER ROLE SET") {
		t.Errorf("the plan does not name what goes with the role: %s", r)
	}
	m.applyOnePass()
	expect("with force", m.sql("", state), "fresh:-1")

	m.resources(stack)
	if got := m.rehearse(); got.Exit != 0 {
		t.Errorf("rehearsal: %+v", got.Executed)
	}
	expect("after a rehearsal", m.sql("", state), "fresh:-1")

	// The packaged units see the server through their sandboxes.
	for _, name := range []string{"gyrum-postgres.socket", "gyrum-postgres@.service", "gyrum-check.service", "gyrum-agent.service"} {
		text, err := readRepository("packaging/units/" + name)
		if err != nil {
			t.Fatal(err)
		}
		m.unit(name, string(text))
	}
	for _, name := range []string{"gyrum-check.service", "gyrum-agent.service"} {
		m.Shell(`ln -sf /opt/gyrum/gyrum /usr/bin/gyrum; echo GYRUM_CATALOG=/c >/etc/default/gyrum; cd /var/lib/gyrum; rm -f status.json
			systemctl start ` + name)
		m.await("test -s /var/lib/gyrum/status.json")
		if status := m.Shell("cat /var/lib/gyrum/status.json"); !strings.Contains(status, `"missing"`) || strings.Contains(status, "needs root") {
			t.Errorf("%s: %s", name, status)
		}
	}

	// A cleanup drops a role and then removes its server. The data stays.
	m.Shell("systemctl stop gyrum-agent")
	m.resources(server + "- {type: postgres_role, name: last}\n")
	m.applyOnePass()
	m.resources("- {type: package, name: openssl}\n")
	m.reverts("cleanup")
	m.Shell("test ! -e /usr/lib/postgresql/15/bin/postgres; test -s /var/lib/postgresql/15/main/PG_VERSION")
}
