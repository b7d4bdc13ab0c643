package hosts

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// stage is the values of a role after one edit, and what its service must answer then.
type stage struct{ values, answer string }

// roleLife is a library role from its first apply to its cleanup.
type roleLife struct {
	role string
	// fill creates data after the first apply. ask prints words that come from the real service, or from that data.
	fill, ask string
	// dropped is optional, and declares the removed entry absent.
	added, removed, renamed, dropped stage
	// cleaned is the answer once the role has left the host and a cleanup has run.
	cleaned string
	// grantsAccess is set if the role's logins are a problem between its removal and the cleanup.
	grantsAccess bool
}

// retires takes some roles through each stage together. It goes on after a fault, so that one run shows them all.
func (m *managed) retires(lives ...roleLife) {
	m.t.Helper()
	var roles []string
	for _, life := range lives {
		roles = append(roles, life.role)
	}
	m.Shell("install -d -m 700 /etc/gyrum /etc/gyrum/secrets; gyrum role add --catalog /r --host t " + strings.Join(roles, " "))
	m.secret("db", "open-sesame")
	m.Write("/r/catalog.yaml", "strict: true\nprune: true\n")
	m.Write("/r/host-roles/t.yaml", "role: t\nversion: 1\nresources: [{type: file, path: /etc/motd, content: Hello}]\n")
	run := func(code int, step, arguments string) string {
		r := m.Try("gyrum " + arguments + " --catalog /r --host t 2>&1")
		m.t.Logf("%s: gyrum %s\n%s", step, arguments, r.Stdout)
		if r.Code != code {
			m.t.Errorf("%s: gyrum %s exits with %d", step, arguments, r.Code)
		}
		return r.Stdout
	}

	for i, step := range []string{"add", "remove", "rename", "drop"} {
		values, answers, changes := "", map[string]string{}, false
		for _, life := range lives {
			s := []stage{life.added, life.removed, life.renamed, life.dropped}[i]
			changes = changes || s != stage{}
			if s == (stage{}) {
				s = life.renamed
			}
			values += fmt.Sprintf("  %s: %s\n", life.role, s.values)
			answers[life.ask] = s.answer
		}
		if !changes {
			continue
		}
		m.Write("/r/hosts/t.yaml", fmt.Sprintf("name: t\nroles: [t, %s]\nvalues:\n%s", strings.Join(roles, ", "), values))
		run(0, step, "apply --auto-confirm")
		for _, life := range lives {
			if i == 0 && life.fill != "" {
				m.Shell(life.fill)
			}
		}
		m.allAnswer(step, answers)
	}

	m.Write("/r/hosts/t.yaml", "name: t\nroles: [t]\n")
	code := 0
	if slices.ContainsFunc(lives, func(life roleLife) bool { return life.grantsAccess }) {
		code = 2
	}
	run(code, "take away", "apply --auto-confirm")
	run(0, "clean up", "cleanup --auto-confirm")
	answers := map[string]string{"systemctl list-units --failed --plain --no-legend": ""}
	for _, life := range lives {
		answers[life.ask] = life.cleaned
	}
	m.allAnswer("clean up", answers)
	last := run(0, "at the end", "check")
	isWarning := func(word string) bool { return strings.Contains(last, word) }
	if slices.ContainsFunc([]string{"warn", "note:", "no longer in the catalog"}, isWarning) {
		m.t.Error("the last check warns")
	}
}

// allAnswer waits until each script prints its words.
func (m *managed) allAnswer(step string, answers map[string]string) {
	m.t.Helper()
	var wrong []string
	allAreRight := func() bool {
		wrong = nil
		for script, want := range answers {
			r := m.Try("set +e; " + script)
			if got := strings.Join(strings.Fields(r.Stdout), " "); got != want {
				wrong = append(wrong, fmt.Sprintf("%s\nprints %q, not %q\n%s", script, got, want, r.Stderr))
			}
		}
		return wrong == nil
	}
	if !poll.Until(allAreRight) {
		m.t.Errorf("%s: %s", step, strings.Join(wrong, "\n"))
	}
}

// isOpen returns a script that prints "open" if a port accepts connections.
func isOpen(port int) string {
	return fmt.Sprintf("bash -c '</dev/tcp/127.0.0.1/%d' && echo open; ", port)
}

// webServerLife is for a role with sites. The pages of a removed site stay on the disk.
func webServerLife(role, fields, curl string) roleLife {
	sites := func(entries ...string) string {
		return "{sites: {" + strings.ReplaceAll(strings.Join(entries, ", "), "FIELDS", fields) + "}}"
	}
	return roleLife{
		role:    role,
		fill:    "for n in a b; do echo page-$n >/srv/www/$n.example.org/index.html; done",
		ask:     isOpen(80) + "for n in a b c; do " + curl + " http://$n.example.org/ && echo at-$n; done; cat /srv/www/a.example.org/index.html",
		added:   stage{sites("a.example.org: {FIELDS}", "b.example.org: {FIELDS}"), "open page-a at-a page-b at-b page-a"},
		removed: stage{sites("b.example.org: {FIELDS}"), "open page-b at-b page-a"},
		renamed: stage{sites("c.example.org: {root: /srv/www/b.example.org, FIELDS}"), "open page-b at-c page-a"},
		cleaned: "page-a",
	}
}

func TestLibraryRetiresSystemRoles(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootForLibrary(t, "t", realhost.Options{}, "openssh-server", "curl")
	m.addAdministrator() // a cleanup spares the last one
	key := func(name string) string {
		return m.Shell("ssh-keygen -q -t ed25519 -N '' -f /root/" + name + "; cat /root/" + name + ".pub")
	}
	ann, bob, eve := key("ann"), key("bob"), key("eve")
	const collectors = "arguments: --collector.disable-defaults --collector.loadavg"
	m.retires(roleLife{
		role:    "sshd",
		ask:     "for k in ann bob eve; do ssh -n -i /root/$k -o BatchMode=yes -o StrictHostKeyChecking=no ops@127.0.0.1 sudo echo $k; done; " + isOpen(22),
		added:   stage{"{key: " + ann + ", other_keys: {bob: {key: " + bob + "}, eve: {key: " + eve + "}}}", "ann bob eve open"},
		removed: stage{"{key: " + ann + ", other_keys: {eve: {key: " + eve + "}}}", "ann eve open"},
		renamed: stage{"{key: " + ann + ", other_keys: {eva: {key: " + eve + "}}}", "ann eve open"},
		cleaned: "open",

		grantsAccess: true,
	}, roleLife{
		role:    "auto_updates",
		ask:     "apt-config dump --format '%v%n' Unattended-Upgrade::Package-Blacklist; command -v unattended-upgrade >/dev/null && echo installed",
		added:   stage{"{exclude: [a, b]}", "a b installed"},
		removed: stage{"{exclude: [b]}", "b installed"},
		renamed: stage{"{exclude: [c]}", "c installed"},
	}, roleLife{
		role:    "fail2ban",
		ask:     "fail2ban-client get sshd ignoreip | grep -o '192[0-9.]*' | sort; pgrep -x fail2ban-server >/dev/null && echo runs",
		added:   stage{"{ignore: [192.0.2.1, 192.0.2.2]}", "192.0.2.1 192.0.2.2 runs"},
		removed: stage{"{ignore: [192.0.2.2]}", "192.0.2.2 runs"},
		renamed: stage{"{ignore: [192.0.2.3]}", "192.0.2.3 runs"},
	}, roleLife{
		role:    "chrony",
		ask:     "chronyc -cn sources | cut -d, -f3; pgrep -x chronyd >/dev/null && echo runs",
		added:   stage{"{set_clock: false, sources: [server 127.0.0.2, server 127.0.0.3]}", "127.0.0.2 127.0.0.3 runs"},
		removed: stage{"{set_clock: false, sources: [server 127.0.0.3]}", "127.0.0.3 runs"},
		renamed: stage{"{set_clock: false, sources: [server 127.0.0.4]}", "127.0.0.4 runs"},
	}, roleLife{
		role:    "node_exporter",
		ask:     `for p in 9100 9101; do curl -s 127.0.0.1:$p/metrics | grep -oE '^node_(load15|uname_info)' && echo $p; done`,
		added:   stage{"{" + collectors + " --collector.uname}", "node_load15 node_uname_info 9100"},
		removed: stage{"{" + collectors + "}", "node_load15 9100"},
		renamed: stage{"{" + collectors + ", port: 9101}", "node_load15 9101"},
	}, webServerLife("caddy", "https: false", "curl -sf --connect-to ::127.0.0.1:"))
}

func TestLibraryRetiresWebRoles(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootForLibrary(t, "t", realhost.Options{}, "openssh-server", "curl")
	m.Shell("apt-get install -qy --no-install-recommends ca-certificates pebble git python3; echo 127.0.0.1 localhost a.example.org b.example.org c.example.org >>/etc/hosts")
	m.startPebble()
	const curl = "curl -sfL --cacert /srv/pebble/root.pem"
	certificates := func(entries string) string {
		return `{agree_to_terms: true, server: "https://localhost:14000/dir", certificates: {` + entries + "}}"
	}
	commit := m.Shell("V=1; " + pythonRepository)
	app := func(name string, port int) string {
		return fmt.Sprintf(`%s: {url: /srv/app.git, commit: %q, command: python -m http.server -b 127.0.0.1 %d, health: "http://127.0.0.1:%[3]d/"}`, name, commit, port)
	}
	m.retires(webServerLife("nginx", "aliases: []", curl), roleLife{
		role:    "certbot",
		ask:     isOpen(443) + "for n in a b c; do " + curl + " -o /dev/null https://$n.example.org/ && echo $n; done; systemctl is-active -q certbot.timer && echo renews",
		added:   stage{certificates("a.example.org: {}, b.example.org: {}"), "open a b renews"},
		removed: stage{certificates("b.example.org: {}"), "open b renews"},
		renamed: stage{certificates("c.example.org: {}"), "open c renews"},
	}, roleLife{
		role:    "python_app",
		fill:    "echo data >/var/lib/shop/data",
		ask:     "for p in 8001 8002; do curl -sfo /dev/null 127.0.0.1:$p && echo $p; done; ps -o user= -C python | sort; cat /var/lib/shop/data",
		added:   stage{"{apps: {" + app("shop", 8001) + ", " + app("blog", 8002) + "}}", "8001 8002 blog shop data"},
		removed: stage{"{apps: {" + app("blog", 8002) + "}}", "8002 blog data"},
		renamed: stage{"{apps: {" + app("diary", 8002) + "}}", "8002 diary data"},
		cleaned: "data",
	})
}

const dbPassword = `password: {secret_ref: "file:/etc/gyrum/secrets/db"}`

func TestLibraryRetiresPostgreSQLAndCompose(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootWithDocker(t, realhost.DebianCompose)
	app := func(name string, port int) string {
		file := fmt.Sprintf(`{volumes: {data: {}}, services: {web: {image: "127.0.0.1:5000/web:1", ports: ["127.0.0.1:%d:80"], volumes: ["data:/data"], restart: always, `+
			`stop_signal: SIGKILL, command: [sh, -c, "echo %s >/data/index.html; exec httpd -f -h /data"]}}}`, port, name)
		return fmt.Sprintf(`%s: {health: "http://127.0.0.1:%d/", file: %q}`, name, port, file)
	}
	const psql = "PGPASSWORD=open-sesame psql -XAtq -h 127.0.0.1 "
	const store = "store: {" + dbPassword + "}"
	m.retires(roleLife{
		role: "postgresql",
		fill: psql + `-U shop shop -c "CREATE TABLE t AS SELECT 'orders'"; ` + psql + `-U report stats -c "CREATE TABLE t AS SELECT 'visits'" ;` +
			"runuser -u postgres -- psql -Xqc CHECKPOINT",
		ask: isOpen(5432) + "for u in shop report store; do " + psql + "-U $u postgres -c 'SELECT user'; done; " +
			"for d in shop stats; do runuser -u postgres -- psql -XAt $d -c 'TABLE t'; done; grep -rqs orders /var/lib/postgresql/*/main/base && echo files",
		added:   stage{"{users: {shop: {" + dbPassword + "}, report: {" + dbPassword + "}}, databases: {shop: {owner: shop}, stats: {owner: report}}}", "open shop report orders visits files"},
		removed: stage{"{users: {shop: {" + dbPassword + "}}, databases: {shop: {owner: shop}}}", "open shop orders visits files"},
		renamed: stage{"{users: {" + store + "}, databases: {shop: {owner: store}}}", "open store orders visits files"},
		dropped: stage{"{users: {" + store + ", report: {state: absent}}, databases: {shop: {owner: store}, stats: {state: absent}}}", "open store orders files"},
		cleaned: "files",

		grantsAccess: true,
	}, roleLife{
		role:    "compose",
		ask:     "for p in 8001 8002; do curl -sf 127.0.0.1:$p; done; docker ps -q | wc -l; cat /var/lib/docker/volumes/shop_data/_data/index.html",
		added:   stage{"{apps: {" + app("shop", 8001) + ", " + app("blog", 8002) + "}}", "shop blog 2 shop"},
		removed: stage{"{apps: {" + app("blog", 8002) + "}}", "blog 1 shop"},
		renamed: stage{"{apps: {" + app("diary", 8002) + "}}", "diary 1 shop"},
		cleaned: "0 shop",
	})
	m.prints("systemctl start postgresql; runuser -u postgres -- psql -XAt shop -c 'TABLE t'", "orders")
}

func TestLibraryRetiresMariaDB(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	user := func(name, database string) string {
		return fmt.Sprintf(`%s: {%s, grants: ["ALL ON %s.*"]}`, name, dbPassword, database)
	}
	bootForMariaDB(t).retires(roleLife{
		role: "mariadb",
		fill: `mariadb -e "CREATE TABLE shop.t AS SELECT 'orders'; CREATE TABLE stats.t AS SELECT 'visits'"`,
		ask: isOpen(3306) + `for u in shop report store; do MYSQL_PWD=open-sesame mariadb -u $u -e 'DO 1' && echo $u; done; ` +
			`for d in shop stats; do mariadb -NB $d -e 'SELECT * FROM t'; done; test -s /var/lib/mysql/shop/t.ibd && echo files`,
		added:   stage{"{users: {" + user("shop", "shop") + ", " + user("report", "stats") + "}, databases: {shop: {}, stats: {}}}", "open shop report orders visits files"},
		removed: stage{"{users: {" + user("shop", "shop") + "}, databases: {shop: {}}}", "open shop orders visits files"},
		renamed: stage{"{users: {" + user("store", "shop") + "}, databases: {shop: {}}}", "open store orders visits files"},
		dropped: stage{"{users: {" + user("store", "shop") + ", report: {state: absent}}, databases: {shop: {}, stats: {state: absent}}}", "open store orders files"},
		cleaned: "files",

		grantsAccess: true,
	})
}
