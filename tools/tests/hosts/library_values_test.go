package hosts

import (
	"encoding/json"
	"fmt"
	"strings"

	"gyrum.ai/internal/util/seed"
)

// plausible are values that somebody might write for any value of a role.
var plausible = []any{
	0, -1, 3, 70000, "", strings.Repeat("long", 15), strings.Repeat("long", 70), "a b", "it's", `a"b`, "5%d", `a\d`, "$HOME", "*-dev", "a;b", "a\nb",
	"root", "postgres", "www-data",
}

var plausibleNumbers = []any{0, -1, 3, 2022, 70000, "", "5 days"}

// roleValue is one value of a library role, with a way to ask the real service about it.
type roleValue struct {
	role string
	// values are the role's values in YAML, with VALUE in the place of this one.
	values string
	// prefix begins each generated value.
	prefix string
	// works is a value that the role must accept.
	works any
	// holds is a shell condition: the service does what $V says.
	holds string
	// always has the values that every run tries.
	always []any
}

// asYAML returns a value in JSON, which YAML includes.
func asYAML(value any) string {
	text, _ := json.Marshal(value) // texts and numbers cannot fail
	return string(text)
}

// tryValues gives values to roles. Either the value is refused with an error, or the service does what it says. CI draws two plausible
// values; a full run tries the working value and a few plausible ones for each entry.
func (m *managed) tryValues(all []roleValue) {
	m.t.Helper()
	random := seed.Rand(m.t)
	draw := func(v roleValue) any {
		value := plausible[random.IntN(len(plausible))]
		if _, isNumber := v.works.(int); isNumber {
			value = plausibleNumbers[random.IntN(len(plausibleNumbers))]
		}
		if v.prefix != "" {
			return v.prefix + fmt.Sprint(value)
		}
		return value
	}

	m.Shell("mkdir -p /v; cd /v; gyrum role add $(gyrum role list | cut -d' ' -f1)")
	for _, v := range all {
		for _, value := range v.always {
			m.tryValue(v, value)
		}
		if seed.Full() {
			for range 4 {
				m.tryValue(v, draw(v))
			}
			m.tryValue(v, v.works)
		}
	}
	for range 2 {
		v := all[random.IntN(len(all))]
		m.tryValue(v, draw(v))
	}
}

func (m *managed) tryValue(v roleValue, value any) {
	m.t.Helper()
	values := strings.ReplaceAll(v.values, "VALUE", asYAML(value))
	record := fmt.Sprintf("name: %s\nroles: [%s]\nvalues: {%[2]s: %s}\n", m.Name(), v.role, values)
	m.Write("/v/hosts/"+m.Name()+".yaml", record+droppedAccessIsAccepted)
	if v.role == "certbot" {
		m.Shell("sed -i 's/^roles: .*/roles: [nginx, certbot]/' /v/hosts/*")
	}
	applied := m.Try("gyrum validate --catalog /v && gyrum apply --catalog /v --auto-confirm")
	m.t.Logf("exit %d for %s: %.150s", applied.Code, v.role, values)
	if applied.Code != 0 {
		if value == v.works {
			m.t.Errorf("%s refuses %s: %s", v.role, values, applied)
		}
		return
	}
	asked := m.RunWith([]string{"V=" + fmt.Sprint(value)}, "", "sh", "-ec", v.holds)
	if asked.Code != 0 {
		m.t.Errorf("%s has converged with %s, but this fails: %s\n%s", v.role, values, v.holds, asked)
	}
}

// The conditions for a web server. Old workers may answer for a moment after a reload.
const (
	servesRoot = `mkdir -p "$V"; echo $$ >"$V/index.html"; test "$(curl -sf --retry 5 --retry-all-errors -H 'Host: v.example.org' 127.0.0.1)" = $$`
	servesName = `echo $$ >"/srv/www/$V/index.html"; test "$(curl -sf --retry 5 --retry-all-errors -H "Host: $V" 127.0.0.1)" = $$`
)

func serverValues(key string) []roleValue {
	const updates = `unattended-upgrade --dry-run; apt-config dump | grep -qF -- "\"$V\";"`
	return []roleValue{
		{role: "sshd", values: "{admin: VALUE, key: " + key + "}", works: "deploy", always: []any{"deploy"},
			holds: `test "$(ssh -i /root/ann -o BatchMode=yes "$V@127.0.0.1" sudo -n id -u)" = 0
				test "$(echo ~deploy ~root ~www-data)" = "/srv/deploy /root /var/www"`},
		{role: "sshd", values: "{port: VALUE, key: " + key + "}", works: 22, holds: `ssh-keyscan -p "$V" 127.0.0.1 | grep -q ssh-`},
		{role: "sshd", values: "{tcp_forwarding: VALUE, key: " + key + "}", works: "local", holds: `sshd -T | grep -qxF "allowtcpforwarding $V"`},
		{role: "auto_updates", values: "{exclude: [VALUE]}", works: `linux-\d.*$`, always: []any{"*-dev", `\pL`}, holds: updates},
		{role: "auto_updates", values: "{origins: [VALUE]}", prefix: "origin=", works: "origin=Debian Backports", holds: updates},
		{role: "auto_updates", values: "{reboot_at: VALUE}", works: "23:59", holds: `date -d "$V"; ` + updates},
		{role: "fail2ban", values: "{max_retry: VALUE}", works: 7, holds: awaitJail + `test "$(fail2ban-client get sshd maxretry)" = "$V"`},
		{role: "fail2ban", values: "{ban_time: VALUE}", works: "2d", holds: awaitJail + `test "$(fail2ban-client get sshd bantime)" = "$(fail2ban-client --str2sec "$V" || echo "$V")"`},
		{role: "fail2ban", values: "{ignore: [VALUE]}", works: "203.0.113.0/24", holds: awaitJail + `fail2ban-client get sshd ignoreip | grep -qF -- "$V"`},
		{role: "caddy", values: "{sites: {v.example.org: {https: false, root: VALUE}}}", prefix: "/srv/v/", works: "/srv/v/it's 5%d", holds: servesRoot},
		{role: "caddy", values: "{sites: {VALUE: {https: false}}}", works: "v.example.org", holds: servesName},
	}
}

// awaitJail waits for fail2ban, whose service is active before its jails are.
const awaitJail = "until fail2ban-client status sshd >/dev/null 2>&1; do sleep 0.2; done; "

func serviceValues(commit string) []roleValue {
	const psql = "runuser -u postgres -- psql -XAt "
	app := "url: /srv/app.git, commit: " + asYAML(commit) + `, command: "python -m http.server 0"`
	return []roleValue{
		{role: "postgresql", values: "{keep_days: VALUE}", works: 1, always: []any{-1},
			holds: `cd /var/backups/postgresql-dumps; rm -f ./*
				touch -d "$V days ago 1 hour ago" 20200101T000000Z.old.dump; touch -d "$V days ago 1 hour" 20200101T000000Z.kept.dump
				systemctl start postgresql-backup; ls *.postgres.dump *.kept.dump; test ! -e 20200101T000000Z.old.dump`},
		{role: "postgresql", values: "{backup_directory: VALUE}", prefix: "/srv/v/", works: `/srv/v/it's "5%d" \d $HOME`, always: []any{"/root/dumps"},
			holds: `systemctl start postgresql-backup; cd "$V"; pg_restore -l "$(ls *.postgres.dump | head -1)"`},
		{role: "postgresql", values: "{backup_at: VALUE}", works: "Mon 03:15", holds: `systemctl show -P NextElapseUSecRealtime postgresql-backup.timer | grep -q 20`},
		{role: "postgresql", values: "{settings: {shop.word: VALUE}}", works: `it's "5%d" \d`, holds: `test "$(` + psql + `-c 'SHOW shop.word')" = "$V"`},
		{role: "postgresql", values: "{databases: {VALUE: {}}}", works: `it's "5%d" \d`,
			holds: `test "$(PGDATABASE=$V ` + psql + `-c 'SELECT current_database()')" = "$V"; systemctl start postgresql-backup`},
		{role: "postgresql", values: `{users: {VALUE: {password: {secret_ref: "file:/etc/gyrum/secrets/db"}}}}`, works: "it's",
			holds: `test "$(PGUSER=$V PGPASSWORD=open-sesame psql -XAt -h 127.0.0.1 postgres -c 'SELECT current_user')" = "$V"`},
		{role: "nginx", values: "{sites: {v.example.org: {root: VALUE}}}", prefix: "/srv/w/", works: "/srv/w/it's 5%d;", holds: servesRoot},
		{role: "nginx", values: "{sites: {VALUE: {}}}", works: strings.Repeat("long.", 39) + "org", holds: servesName},
		{role: "certbot", values: `{agree_to_terms: true, server: "https://localhost:14000/dir", email: VALUE}`, works: "ops@example.org",
			holds: `systemctl is-active certbot.timer; case $V in "" | *@*) ;; *) false ;; esac`},
		{role: "node_exporter", values: "{port: VALUE}", works: 9102, holds: `curl -sf -o /dev/null "127.0.0.1:$V/metrics"`},
		{role: "node_exporter", values: "{arguments: VALUE}", prefix: "--collector.textfile.directory=/", works: `--collector.textfile.directory=/5%d\d$HOME*`,
			holds: `grep -qzxF -- "$V" "/proc/$(systemctl show -P MainPID prometheus-node-exporter)/cmdline"`},
		{role: "chrony", values: "{set_clock: false, sources: [VALUE]}", works: "server 127.0.0.1 port 1123", holds: `chronyc -cn sources | grep -q 127.0.0.1`},
		{role: "python_app", values: "{apps: {VALUE: {" + app + "}}}", works: "www-data",
			holds: `test "$(ps -o user:32= -p "$(systemctl show -P MainPID "app-$V")")" = "$V"
				test "$(echo ~www-data ~postgres)" = "/var/www /var/lib/postgresql"; getent passwd postgres | grep -q bash`},
		{role: "python_app", values: "{apps: {worker: {" + app + ", env: {WORD: VALUE}}}}", works: `it's "5%d" \d $HOME`,
			holds: `test "$(grep -z ^WORD= "/proc/$(systemctl show -P MainPID app-worker)/environ" | tr -d '\0')" = "WORD=$V"`},
	}
}
