package hosts

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/cgi"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// stackPassword needs escaping in a URL and in SQL.
const stackPassword = `p@ss/w:rd it's 100%`

// bootStack boots db-1, app-1, app-2 and lb-1 of the examples at the addresses in their records. A git server offers the application.
func bootStack(t *testing.T) (hosts []*managed) {
	t.Helper()
	catalog := t.TempDir()
	git, err := exec.LookPath("git")
	if err := errors.Join(err, os.Chmod(catalog, 0o755), os.CopyFS(catalog, os.DirFS(filepath.Join(repository(), "examples")))); err != nil {
		t.Fatal(err)
	}
	publish := exec.Command("sh", "-ec", `git init -q; git add .; git -c user.name=a -c user.email=a@example.org commit -qm first
		sed -i "s|url: .*|url: http://127.0.0.1:9418/app|; s|commit: .*|commit: \"$(git rev-parse HEAD)\"|" ../catalog.yaml`)
	publish.Dir = filepath.Join(catalog, "app")
	if out, err := publish.CombinedOutput(); err != nil {
		t.Fatal(err, string(out))
	}
	server := &cgi.Handler{Path: git, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + catalog, "GIT_HTTP_EXPORT_ALL=1"}}
	recipe, network := realhost.WithArchive(), realhost.NewNetwork(t)
	for _, name := range []string{"db-1", "app-1", "app-2", "lb-1"} {
		m := &managed{t: t, catalog: catalog}
		m.Host = realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: name, Network: network, Binds: []realhost.Bind{
			{Outside: catalog, Inside: "/c"}, ownCache(t), {Outside: program, Inside: "/opt/gyrum"},
		}})
		m.Shell("install -d -m 700 /etc/gyrum /etc/gyrum/secrets")
		m.secret("db-app-password", stackPassword+"\n")
		m.secret("pgbouncer-userlist", `"app" "`+stackPassword+"\"\n")
		listener := m.Listen("127.0.0.1:9418")
		go func() { _ = http.Serve(listener, server) }() // ends with the listener
		hosts = append(hosts, m)
	}
	return hosts
}

// witness is a bash script that succeeds while a service works as declared. It does not ask gyrum.
type witness struct {
	on     *managed
	script string
}

func (w witness) await(t *testing.T, works bool) {
	t.Helper()
	const functions = `get() { timeout 10 bash -c 'exec 3<>/dev/tcp/$0; printf "GET / HTTP/1.0\r\n\r\n" >&3; cat <&3' "$1"; }
		closed() { ! timeout 1 bash -c 'exec 3<>/dev/tcp/$0' "$1"; }
		`
	var r realhost.Result
	if !poll.Until(func() bool {
		r = w.on.RunWith([]string{"PGPASSWORD=" + stackPassword, "PGHOST=127.0.0.1", "PGUSER=app"}, "", "bash", "-c", functions+w.script)
		return (r.Code == 0) == works
	}) {
		t.Fatalf("on %s, want success = %v: %s\n%s", w.on.Name(), works, w.script, r)
	}
}

func TestExampleStack(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	hosts := bootStack(t)
	db, app1, app2, lb := hosts[0], hosts[1], hosts[2], hosts[3]
	for _, m := range []*managed{lb, app1, app2, db} { // each before the hosts that it uses
		plan := m.check("--host", m.Name())
		if plan.code != 2 || strings.Contains(plan.drifted(), "command:") {
			t.Fatalf("check of the bare host: %s", plan)
		}
		if o := m.gyrum("apply", "--host", m.Name(), "--confirm-plan", plan.last().PlanHash); o.code != 0 {
			t.Fatalf("apply: %s", o)
		}
	}
	sql := func(statement string) string { return `runuser -u postgres -- psql -X app -c "` + statement + `"` }
	balanced := func(row string) witness {
		return witness{db, fmt.Sprintf("test $(for i in 1 2 3 4; do get %s/80; done | sort -u | grep -c '^%s from app-[12]$') = 2", lb.Address(), row)}
	}
	serves := func(m *managed) witness { return witness{lb, "get " + m.Address() + "/8080 | grep '^hello from'"} }
	balanced("hello").await(t, true)
	db.Shell(sql("UPDATE greetings SET greeting = 'a new row'"))
	balanced("a new row").await(t, true)
	db.Shell(sql("DELETE FROM greetings"))

	lb.Listen(lb.Address() + ":7000")
	const restart = "; systemctl reset-failed; systemctl restart app"
	for _, c := range []struct {
		name         string
		on           *managed
		change, item string
		witness      witness
	}{
		{"dropped extension", db, sql("DROP EXTENSION unaccent"), "postgres_database:app", serves(app1)},
		{"other owner", db, sql("ALTER DATABASE app OWNER TO postgres"), "postgres_database:app", witness{db, "psql -c 'CREATE SCHEMA s; DROP SCHEMA s'"}},
		{"other password", db, sql("ALTER ROLE app PASSWORD 'other'"), "postgres_role:app", witness{db, "psql -c 'SELECT 1'"}},
		{"superuser", db, sql("ALTER ROLE app SUPERUSER"), "postgres_role:app", witness{db, "psql -c 'TABLE pg_authid' 2>&1 | grep 'permission denied'"}},
		{"dropped database", db, "runuser -u postgres -- dropdb --force app", "postgres_database:app", witness{db, `psql -c "SELECT unaccent('a')"`}},
		{"flushed firewall", db, "nft flush ruleset", "nftables_table:inet#db", witness{lb, "closed " + db.Address() + "/6432"}},
		{"stopped pooler", db, "systemctl stop pgbouncer", "systemd_unit:pgbouncer.service", serves(app1)},
		{"added rule", lb, "nft add rule inet lb input tcp dport 7000 accept", "nftables_table:inet#lb", witness{db, "closed " + lb.Address() + "/7000"}},
		{"running sysctl", lb, "sysctl net.ipv4.ip_local_port_range='40000 41000'", "sysctl:net.ipv4.ip_local_port_range", witness{lb, "sysctl net.ipv4.ip_local_port_range | grep 20000"}},
		{"removed backend", lb, "sed -i /app-2/d /etc/haproxy/haproxy.cfg; systemctl restart haproxy", "file:/etc/haproxy/haproxy.cfg", balanced("hello")},
		{"edited code", app1, "sed -i 's/} from {/} by {/' /srv/app/app.py" + restart, "git:/srv/app", serves(app1)},
		{"other commit", app2, "cd /srv/app; sed -i s/8080/8081/ app.py; git -c user.name=a -c user.email=a@example.org commit -qam port" + restart, "git:/srv/app", serves(app2)},
		{"secret in a file", app1, "sed -i 's|//app:|&x|' /etc/app/app.ini" + restart, "file:/etc/app/app.ini", serves(app1)},
		{"JSON key", app2, `sed -i 's/"en"/"de"/' /var/lib/app/preferences.json` + restart, "setting:/var/lib/app/preferences.json", serves(app2)},
		{"owner of a data file", app1, "chown root: /var/lib/app/preferences.json" + restart, "directory:/var/lib/app", serves(app1)},
		{"removed package", app2, "dpkg -r python3-psycopg2" + restart, "package:python3-psycopg2", serves(app2)},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := c.on.in(t)
			m.Shell(c.change)
			c.witness.await(t, false)
			if o := m.check("--host", m.Name()); o.code != 2 || !strings.Contains(o.drifted(), c.item) {
				t.Errorf("check does not find %s: %s", c.item, o)
			}
			if o := m.apply("--host", m.Name()); o.code != 0 {
				t.Fatalf("apply: %s", o)
			}
			c.witness.await(t, true)
		})
	}
	balanced("hello").await(t, true)
	for _, m := range hosts {
		if o := m.check("--host", m.Name()); o.code != 0 {
			t.Errorf("last check: %s", o)
		}
		if r := m.Try("grep -rlF -e 'p@ss/w' -e 'p%40ss' /var/lib/gyrum /var/log"); r.Stdout != "" {
			t.Errorf("the password is on %s in %s", m.Name(), r.Stdout)
		}
	}
}
