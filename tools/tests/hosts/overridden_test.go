package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// forget deletes gyrum's state, so that what an earlier case has declared is no dropped access.
const forget = "rm -rf /var/lib/gyrum"

// endsWith applies resources, and asserts the exit code and the reason of the only item that
// remains. It returns the text of that reason.
func (m *managed) endsWith(resources string, exit int, code string) string {
	m.t.Helper()
	m.resources(resources)
	applied := m.apply()
	if applied.code != exit {
		m.t.Fatalf("want the exit code %d: %s", exit, applied)
	}

	o := m.check()
	items := o.last().Items
	if o.code != exit || len(items) != 1 || items[0].Reason.Code != code {
		m.t.Fatalf("want only %s: %s", code, o)
	}
	return items[0].Reason.Text
}

// runAdvice runs the command that ends the text of a problem.
func (m *managed) runAdvice(text string) {
	m.t.Helper()
	_, advice, _ := strings.Cut(text, " run ")
	m.Shell(advice)
}

func TestSSHDUsesADeclarationOrTheHostIsNotInSync(t *testing.T) {
	t.Parallel()
	host := bootInstalled(t, "openssh-server sudo")
	key := host.Shell("cp -a /etc/ssh /root/ssh; " +
		"ssh-keygen -q -t ed25519 -N '' -C test -f /root/key; cat /root/key.pub")

	const (
		main      = "/etc/ssh/sshd_config"
		cloud     = main + ".d/50-cloud-init.conf"
		service   = `- {type: systemd_unit, name: ssh.service, state: started, reload_on: ["file:` + main + `"]}` + "\n"
		passwords = "- {type: line, path: " + main + ", key: pw, line: PasswordAuthentication no}\n" + service
		match     = "printf 'Match User guest\\n  X11Forwarding no\\n' >>" + main
		reload    = "; " + reloadSSHD
		login     = "ssh -i /root/key -o BatchMode=yes -o StrictHostKeyChecking=no -o KexAlgorithms=curve25519-sha256 "
	)
	uses := func(m *managed, user, setting string) {
		m.t.Helper()
		m.holds("sshd -T -C user=" + user + ",host=h,addr=127.0.0.1 | grep -x '" + setting + "'")
	}
	keyOf := func(user string) string {
		return fmt.Sprintf("- {type: ssh_key, user: %s, name: k, key: %q}\n", user, key)
	}
	run := func(name string, test func(m *managed)) {
		t.Run(name, func(t *testing.T) {
			m := host.in(t)
			m.Shell("rm -r /etc/ssh; cp -a /root/ssh /etc/ssh; " + forget +
				"; systemctl reset-failed ssh; systemctl restart ssh")
			test(m)
		})
	}

	run("cloud-init's drop-in", func(m *managed) {
		m.Write(cloud, "PasswordAuthentication yes\n")
		m.mentionsAll(m.endsWith(passwords, 2, "overridden"), cloud+":1", "; remove that line")
		uses(m, "root", "passwordauthentication yes")

		m.Shell("sed -i 1d " + cloud + reload)
		m.warns(nil)
		uses(m, "root", "passwordauthentication no")

		m.Write(cloud, "PasswordAuthentication no\nMatch User guest\nPasswordAuthentication yes\n")
		m.warns(nil)
	})

	run("a new line goes before the first Match", func(m *managed) {
		m.endsWith(`- {type: line, path: `+main+`, key: sftp, block: "Match User sftp\n  MaxSessions 2\n"}`+"\n"+
			passwords+
			`- {type: line, path: `+main+`, key: m, line: Match User guest}
			- {type: line, path: `+main+`, key: body, line: MaxSessions 1}
			- {type: line, path: `+main+`, key: lost, line: MaxSessions 3}`, 0, "overruled")
		uses(m, "root", "passwordauthentication no")
		uses(m, "root", "maxsessions 10")
		uses(m, "sftp", "maxsessions 2")
		uses(m, "guest", "maxsessions 1")
	})

	run("a line that is already after a Match", func(m *managed) {
		m.Shell(match + "; echo PasswordAuthentication no >>" + main + reload + "; cp " + main + " /root/before")
		m.mentionsAll(m.endsWith(passwords, 2, "overridden"), "; move it above the first Match")
		m.holds("cmp /root/before " + main)

		m.Shell("sed -i -e '$d' -e '/^Match/i PasswordAuthentication no' " + main + reload)
		m.converge()
		uses(m, "root", "passwordauthentication no")
	})

	run("a drop-in without Include", func(m *managed) {
		m.Shell("sed -i /^Include/d " + main)
		text := m.endsWith(`- {type: file, path: `+main+`.d/own.conf, content: "MaxSessions 3\n"}`, 2, "overridden")
		m.mentionsAll(text, "; add Include "+main+".d/*.conf at the top")
		uses(m, "root", "maxsessions 10")

		m.Shell("sed -i '1i Include " + main + ".d/*.conf' " + main + reload)
		m.converge()
		uses(m, "root", "maxsessions 3")
	})

	run("keys", func(m *managed) {
		m.Shell("useradd -m ann; chmod 777 /home/ann")
		text := m.endsWith(keyOf("ann"), 2, "key-ignored")
		m.holds("! " + login + "ann@127.0.0.1 true")
		m.endsWith(keyOf("ann")+`- {type: user, name: ann, expires: "2020-01-01"}`, 0, "overruled")
		m.Shell("chage -E -1 ann; " + forget)
		m.resources(keyOf("ann"))
		m.runAdvice(text)
		m.converge()
		m.holds(login + "ann@127.0.0.1 true")

		for _, setting := range []string{"PermitRootLogin no", "AllowUsers ann"} {
			m.Write(cloud, setting+"\n")
			m.Shell(forget + reload)
			m.mentionsAll(m.endsWith(keyOf("root"), 2, "key-ignored"), cloud+":1")
			m.holds("! " + login + "127.0.0.1 true")
			m.endsWith(keyOf("root")+"- {type: line, path: "+cloud+", key: k, line: "+setting+"}", 0, "overruled")
		}
	})

	run("an adopted server", func(m *managed) {
		m.Shell("printf 'PasswordAuthentication no\\nPermitRootLogin no\\n' >>" + main +
			"; install -Dm600 /root/key.pub /root/.ssh/authorized_keys")
		m.Shell("echo PasswordAuthentication yes | tee " + cloud + ".disabled >" + cloud +
			"; chmod 600 " + cloud + reload)
		const adopted = " --catalog /root/adopted --state-dir /root/state"
		m.mentionsAll(m.Shell("gyrum adopt"+adopted), cloud+".disabled", "sshd does not read it")
		m.Shell("gyrum apply --auto-confirm" + adopted)
		m.mentionsAll(m.Shell("gyrum check -v"+adopted), "sets another value that wins, as declared",
			"PermitRootLogin no, as declared")
	})

	run("the library's role without Include", func(m *managed) {
		m.Shell("sed -i /^Include/d " + main + "; echo PasswordAuthentication yes >>" + main + "; " + match + reload)
		for _, name := range []string{"host-roles/sshd.yaml", "host-roles/sshd/files/hardening.conf.tmpl"} {
			text, err := readRepository("examples/" + name)
			if err != nil {
				m.t.Fatal(err)
			}
			m.put(name, string(text))
		}
		m.put("hosts/t.yaml", fmt.Sprintf("name: t\nroles: [sshd]\nvalues: {sshd: {key: %q}}\n", key))

		m.converge()
		m.warns(nil)
		uses(m, "root", "passwordauthentication no")
		uses(m, "root", "x11forwarding no")
		m.holds(login + "ops@127.0.0.1 true")
	})
}

func TestRulesGrantsAndVariablesWithoutEffect(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	host := bootInstalled(t, "postgresql-15")
	host.Shell("systemctl start postgresql@15-main")
	host.sql("", "CREATE ROLE app LOGIN PASSWORD 'x'; CREATE DATABASE shop")
	const psql = "PGPASSWORD=x psql -Xq -h 127.0.0.1 -U app shop -c "

	t.Run("a grant", func(t *testing.T) {
		m := host.in(t)
		m.sql("shop", "CREATE SCHEMA s; CREATE TABLE s.t ()")
		const grant = "- {type: postgres_grant, role: app, database: shop, schema: s, "
		const tables = grant + "objects: tables, privileges: [SELECT]}\n"
		m.mentionsAll(m.endsWith(tables, 2, "grant-unusable"), "objects: schema and privileges: [USAGE]")
		m.holds("! " + psql + "'TABLE s.t'")
		m.endsWith(tables+grant+"objects: schema, state: absent}", 0, "overruled")

		m.sql("", "CREATE ROLE member IN ROLE app")
		m.endsWith(tables, 0, "privileges-indirect")
		m.sql("", "DROP ROLE member")

		m.resources(tables + grant + "objects: schema, privileges: [USAGE]}")
		m.converge()
		m.holds(psql + "'TABLE s.t'")
		m.Shell(forget)
	})

	t.Run("pg_hba.conf", func(t *testing.T) {
		m := host.in(t)
		const hba = "/etc/postgresql/15/main/pg_hba.conf"
		const service = `- {type: systemd_unit, name: postgresql@15-main.service, state: started, ` +
			`reload_on: ["file:` + hba + `"]}` + "\n"
		const reject = "- {type: line, path: " + hba + ", key: r, line: host shop app all reject"
		m.mentionsAll(m.endsWith(reject+"}\n"+service, 2, "overridden"), "; move line", "after: '^# TYPE'")
		m.holds(psql + "''")

		m.Shell("sed -i -e '$d' -e '/^# TYPE/a host shop app all reject' " + hba +
			"; systemctl reload postgresql@15-main")
		const placed = reject + ", after: '^# TYPE'}\n" + service
		m.resources(placed)
		m.converge()
		m.await("! " + psql + "''")

		m.endsWith(placed+"- {type: line, path: "+hba+", key: a, line: host all all all md5, after: '^# TYPE'}",
			0, "overruled")
	})

	t.Run("variables", func(t *testing.T) {
		m := host.in(t)
		const line = "- {type: line, path: /srv/vars, key: a, line: A=1}\n"
		m.Write("/srv/vars", "A=1\nB=1\nA=2\n")
		m.mentionsAll(m.endsWith(line, 2, "overridden"), "; remove line 3 of /srv/vars")
		m.prints(". /srv/vars; echo $A", "2")
		m.endsWith(line+"- {type: line, path: /srv/vars, key: b, line: A=2}", 0, "overruled")
		m.resources(line)
		m.Shell("sed -i 3d /srv/vars")
		m.converge()

		m.Write("/srv/vars", "A=1\nif false; then\nA=2\nfi\n")
		m.endsWith(line, 0, "effect-uncertain")

		const env = `- {type: env, path: /srv/app.env, vars: {PORT: "1"}}
			- {type: systemd_unit, name: app.service, enabled: false}`
		m.unit("app.service", "[Service]\nType=oneshot\nEnvironmentFile=/srv/app.env\nEnvironmentFile=/srv/later.env\n"+
			"ExecStart=sh -c 'printenv PORT >/run/port'\n[Install]\nWantedBy=multi-user.target\n")
		m.Write("/srv/later.env", "PORT=2\n")
		m.endsWith(env, 2, "overridden")
		m.prints("systemctl start app; cat /run/port", "2")
		m.Write("/srv/later.env", "export PORT=2\n")
		m.converge()
		m.prints("systemctl start app; cat /run/port", "1")
	})

	t.Run("a lock that logins do not see", func(t *testing.T) {
		m := host.in(t)
		m.Shell("useradd eve; sed -i 's/^eve:x:/eve::/' /etc/passwd")
		m.runAdvice(m.endsWith("- {type: user, name: eve, locked: true}", 2, "overridden"))
		m.converge()
		m.holds("! runuser -u nobody -- su eve -c true </dev/null")
	})
}
