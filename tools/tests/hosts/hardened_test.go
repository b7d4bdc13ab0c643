package hosts

// typesOnAHardenedHost hardens a converged host step by step. Each check must still observe every resource, and an apply must still repair.
func (m *managed) typesOnAHardenedHost() {
	m.Shell("systemctl start postgresql@15-main")
	m.resources(`- {type: mount, path: /srv/hard, device: tmpfs, fstype: tmpfs, options: [size=1M]}
		- {type: locale, name: de_DE.UTF-8}
		- {type: postgres_role, name: hard}
		- {type: postgres_database, name: hard}
		- {type: postgres_grant, role: hard, database: hard, objects: database, privileges: [CONNECT]}`)
	m.converge()

	const psql = "runuser -u postgres -- psql -q "
	for _, hardening := range []string{
		"chmod 600 /etc/fstab",
		"chmod 600 /etc/locale.gen /etc/default/locale",
		"chmod -R o= /etc/postgresql",
		"chmod 700 /usr/bin/mount /usr/bin/umount /usr/bin/findmnt /srv",
		"mount -t tmpfs -o noexec,nosuid,nodev tmpfs /tmp; mount -t tmpfs -o noexec,nosuid,nodev tmpfs /var/tmp",
		"mount -o remount,hidepid=2 /proc",
		"usermod -s /usr/sbin/nologin -e 1 postgres",
		psql + "-c 'REVOKE ALL ON DATABASE postgres, hard FROM PUBLIC' -c 'REVOKE ALL ON SCHEMA public FROM PUBLIC'",
		psql + "-c 'ALTER SYSTEM SET unix_socket_permissions = 0700' -c 'ALTER SYSTEM SET listen_addresses = localhost'; systemctl restart postgresql@15-main",
		psql + `-c "ALTER ROLE postgres PASSWORD 'a:b'"; printf '%s\n' 'localhost:*:*:postgres:a\:b' | install -m 600 -o postgres /dev/stdin ~postgres/.pgpass
			sed -i '1i local all all scram-sha-256' /etc/postgresql/15/main/pg_hba.conf; systemctl restart postgresql@15-main
			if PGPASSFILE=/none ` + psql + "-w -c ''; then exit 1; fi",
	} {
		m.Shell("cd /; " + hardening)
		if o := m.check(); o.code != 0 {
			m.t.Errorf("after %s: %s", hardening, o)
		}
	}

	m.Shell("cd /; umount /srv/hard; sed -i '/hard/d' /etc/fstab; sed -i '/^de_DE/d' /etc/locale.gen; " + psql + "-c 'REVOKE ALL ON DATABASE hard FROM hard'")
	m.converge()
	m.prints("findmnt -no FSTYPE /srv/hard; grep -c hard /etc/fstab; stat -c %a /etc/fstab; grep -c ^de_DE /etc/locale.gen", "tmpfs\n1\n600\n1")
	m.prints("cd /; "+psql+`-At -c "SELECT has_database_privilege('hard', 'hard', 'CONNECT')"`, "t")
}
