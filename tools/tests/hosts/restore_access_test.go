package hosts

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// In the accounts of both servers, each way to read the orders is withdrawn after the backup. Only
// later gains one. The view of gone needs the privileges of that account.
const (
	postgreSQLAccounts = `CREATE TABLE orders (n int); INSERT INTO orders VALUES (1);
		CREATE ROLE team; GRANT SELECT ON orders TO team;
		CREATE ROLE gone LOGIN PASSWORD 'old' IN ROLE team; CREATE ROLE locked LOGIN PASSWORD 'old' IN ROLE team;
		CREATE ROLE emptied LOGIN PASSWORD 'old' IN ROLE team; CREATE ROLE member LOGIN PASSWORD 'old' IN ROLE team;
		CREATE ROLE boss LOGIN PASSWORD 'old' SUPERUSER;
		CREATE ROLE reader LOGIN PASSWORD 'old'; GRANT SELECT ON orders TO reader;
		CREATE ROLE narrow LOGIN PASSWORD 'old'; GRANT SELECT (n) ON orders TO narrow;
		CREATE ROLE later LOGIN PASSWORD 'old';
		COMMENT ON ROLE gone IS 'two lines;
GRANT team TO member;
';
		CREATE VIEW recent AS TABLE orders; ALTER VIEW recent OWNER TO gone`
	postgreSQLWithdrawals = `DROP OWNED BY gone; DROP ROLE gone; ALTER ROLE locked NOLOGIN;
		ALTER ROLE emptied PASSWORD NULL; REVOKE team FROM member; ALTER ROLE boss NOSUPERUSER;
		REVOKE ALL ON orders FROM reader, narrow; GRANT SELECT ON orders TO later`

	mariaDBAccounts = `CREATE TABLE orders (n int); INSERT orders VALUES (1);
		CREATE USER gone IDENTIFIED BY 'old', locked IDENTIFIED BY 'old', emptied IDENTIFIED BY 'old',
			member IDENTIFIED BY 'old', boss IDENTIFIED BY 'old', reader IDENTIFIED BY 'old',
			narrow IDENTIFIED BY 'old', later IDENTIFIED BY 'old', later@'127.0.0.1' IDENTIFIED BY 'old';
		CREATE ROLE team; GRANT SELECT ON shop.* TO team; GRANT team TO member; SET DEFAULT ROLE team FOR member;
		GRANT SELECT ON orders TO gone, locked, emptied, reader; GRANT ALL ON *.* TO boss;
		GRANT SELECT (n) ON orders TO narrow;
		CREATE DEFINER = gone VIEW recent AS SELECT n FROM orders`
	mariaDBWithdrawals = `DROP VIEW recent; DROP USER gone, later@'127.0.0.1'; ALTER USER locked ACCOUNT LOCK;
		ALTER USER emptied IDENTIFIED VIA mysql_native_password USING 'invalid'; REVOKE team FROM member;
		REVOKE ALL PRIVILEGES, GRANT OPTION FROM boss, reader, narrow; GRANT SELECT ON orders TO later`

	formerReaders = "gone locked emptied member boss reader narrow"
)

// hasReaders asserts who can log in over TCP with the old password, and read the orders.
func (s dumpedServer) hasReaders(want string) {
	s.t.Helper()
	address := "127.0.0.1"
	if s.block == 1 {
		container := strings.TrimSuffix(strings.TrimPrefix(s.service, "container-"), "-backup")
		address = s.Shell("docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' " + container)
	}

	read := "PGPASSWORD=old psql -Xw -h " + address + " -U $user shop -c"
	if s.kind == "MariaDB" {
		read = "mariadb --skip-ssl -h " + address + " -u $user -pold shop -e"
	}
	s.printsWords("for user in "+formerReaders+" later; do\n"+
		"if "+read+" '"+selectOrders+"' >/dev/null 2>&1; then echo $user; fi; done", want)
}

// loadsAll loads the accounts and the database shop from a directory, as the manual says.
func (s dumpedServer) loadsAll(directory string) string {
	s.t.Helper()
	load, _, _ := strings.Cut(s.recipe(replaceHeading), s.dumps)
	return s.Shell("exec 2>&1\n" + load + directory + "/*")
}

// keepsDumps copies the accounts and the database shop of the only set of dumps to /root/new. Those
// in /root/old do not name their instance, like those of 0.11.0.
func (s dumpedServer) keepsDumps() {
	s.t.Helper()
	s.Shell("mkdir -p /root/new/" + s.service + " /root/old; cd " + s.dumps + `
		cp *Z.shop.* $(ls | grep -E 'Z.(globals|accounts)') /root/new/` + s.service + `
		cp -r /root/new/` + s.service + " /root/old; cd /root/old/" + s.service + `
		file=$(ls | grep -v Z.shop); zcat -f $file >/root/text; head -n 1 /root/text | grep '^-- Instance: '
		case $file in *.gz) sed 1d /root/text | gzip ;; *) sed 1d /root/text ;; esac >$file`)
}

// startsAnew gives the server a new cluster, data directory or volume.
func (s dumpedServer) startsAnew() {
	s.t.Helper()
	switch {
	case s.block == 1:
		s.Shell(strings.Replace(s.restart, "restart", "kill", 1) + "; find " + s.data + " -mindepth 1 -delete")
	case s.kind == "MariaDB":
		s.Shell(`systemctl stop mariadb; find /var/lib/mysql -mindepth 1 -delete
			mariadb-install-db --user=mysql --skip-test-db >/dev/null`)
	default:
		s.replacesADamagedCluster()
	}

	s.Shell(s.restart)
	s.await(s.sql(map[string]string{"PostgreSQL": "postgres"}[s.kind], "SELECT 1"))
}

// replacesADamagedCluster takes the manual's steps up to the load.
func (s dumpedServer) replacesADamagedCluster() {
	s.t.Helper()
	page, err := readRepository("docs/reference/backups.md")
	if err != nil {
		s.t.Fatal(err)
	}

	version := s.Shell("ls /etc/postgresql")
	s.Shell("systemctl stop 'postgresql*'; truncate -s 0 /var/lib/postgresql/*/main/global/pg_control")
	s.Shell("! pg_ctlcluster " + version + " main start")
	for _, command := range regexp.MustCompile("pg_(drop|create)cluster [^`]+").FindAllString(string(page), -1) {
		s.Shell(strings.Replace(command, "15", version, 1))
	}
	s.converge()
}

func TestARestoreReturnsNoAccess(t *testing.T) {
	t.Parallel()
	h := bootWithDatabases(t)
	h.Shell(`install -d -m 700 /etc/gyrum /etc/gyrum/secrets; mkdir /srv/cache
		gyrum role add postgresql_dumps mariadb_dumps container_dumps restic --catalog /c --host t
		cd /usr/bin; ln -s ../local/sbin/restic-backup ../local/sbin/mariadb-load ../local/sbin/container-dump .`)
	h.secret("restic", "open-sesame")
	h.put("hosts/t.yaml", hostWithDumps)
	h.converge()

	t.Run("accounts", func(t *testing.T) { resticHost{h.in(t)}.sparesOnlyTheInstanceOfTheDump() })
	t.Run("a lost table", func(t *testing.T) { h.in(t).savesADatabaseWithABrokenView() })
	t.Run("owners", func(t *testing.T) { resticHost{h.in(t)}.givesNoFileToAnotherAccount() })
	t.Run("working directories", func(t *testing.T) { resticHost{h.in(t)}.refusesToRestoreUnderRedis() })
}

func (h resticHost) sparesOnlyTheInstanceOfTheDump() {
	accounts := map[string]string{"PostgreSQL": postgreSQLAccounts, "MariaDB": mariaDBAccounts}
	withdrawals := map[string]string{"PostgreSQL": postgreSQLWithdrawals, "MariaDB": mariaDBWithdrawals}
	servers := slices.Clone(dumpedServers)
	for i := range servers {
		servers[i].managed = h.managed
		s := servers[i]
		s.await(s.sql(map[string]string{"PostgreSQL": "postgres"}[s.kind], "CREATE DATABASE shop"))
		s.Shell(s.sql("shop", accounts[s.kind]))
		s.hasReaders(formerReaders)
	}

	h.Shell("systemctl stop redis-server; restic-backup run")
	for _, s := range servers {
		s.keepsDumps()
		s.Shell(s.sql("shop", withdrawals[s.kind]+"; INSERT INTO orders VALUES (2)"))
	}

	h.exits(0, h.Try("restic-backup restore --replace-databases"),
		`role "gone" is created without a login`, `role "gone" of shop-db-1 is created without a login`,
		"`gone`@`%` is created without a login", "`gone`@`%` of shop-blog-1 is created without a login",
		"`later`@`127.0.0.1` is not created", "stay revoked")
	for _, s := range servers {
		s.hasReaders("later")
		s.prints(s.sql("shop", "SELECT n FROM recent"), "1")

		s.loadsAll("/root/old/" + s.service)
		s.hasReaders("later")

		s.startsAnew()
		s.Shell("systemctl start " + s.service) // the new instance has a name too
		s.loadsAll("/root/new/" + s.service)
		s.hasReaders(formerReaders)
	}

	// The data directory of the test's image is older than any dump, unlike that of the official one.
	for _, s := range servers[:3] {
		s.startsAnew()
		s.loadsAll("/root/old/" + s.service)
		s.hasReaders(formerReaders)
	}
}

func (m *managed) savesADatabaseWithABrokenView() {
	for _, s := range dumpedServers[2:] {
		s.managed = m
		s.Shell(s.sql("shop", "DROP TABLE orders; CREATE TABLE notes AS SELECT 'newer'"))
		output := s.loadsAll("/root/new/" + s.service)
		s.hasOrders("shop", "1")

		s.runsAdvice(output)
		s.prints(s.sql("shop", "SELECT * FROM notes"), "newer")
		s.Shell("! runuser -u nobody ls /var/backups/mariadb-replaced")

		s.Shell("mount -t tmpfs -o ro none /var/backups/mariadb-replaced")
		s.exits(1, s.Try(s.recipe(replaceHeading)))
		s.prints("umount /var/backups/mariadb-replaced; "+s.sql("shop", "SELECT * FROM notes"), "newer")
	}
}

// After the backup, bob gets the numbers of ann, and eve and joe swap theirs.
func (h resticHost) givesNoFileToAnotherAccount() {
	h.Shell(`useradd -u 2001 ann; useradd -u 2002 eve; useradd -u 2003 joe; cd /srv/cache
		install -d -o ann -g ann -m 770 private; touch private/note; install -o ann -g ann -m 6755 /usr/bin/id id
		mkdir -m 700 shared; setfacl -m u:eve:rx,g:ann:rx shared
		install -m 600 /dev/null shared/plain; setfacl -d -m u:eve:r shared; chmod 640 shared/plain
		for user in ann eve; do install -m 600 /dev/null for-$user; setfacl -m u:$user:r for-$user; done
		ln for-eve link; restic-backup run
		rm -r private id for-ann shared/plain; userdel ann; useradd -u 2001 bob
		usermod -u 2009 eve; usermod -u 2002 joe; usermod -u 2003 eve; setfacl -d -m u:eve:r shared`)

	const readable = `cd /srv/cache; for user in bob eve joe; do for path in private shared for-ann for-eve; do
		if runuser -u $user -- test -r $path; then echo $user:$path; fi; done; done`
	for range 2 { // the second restore finds translated numbers on the disk
		h.exits(0, h.Try("restic-backup restore latest --include /srv/cache"), "(ann) has no account here", "go to root")
		h.printsWords(readable, "eve:shared eve:for-eve")
		h.prints("runuser -u bob -- /srv/cache/id -un; runuser -u bob -- /srv/cache/id -gn", "bob\nbob")
		h.printsWords("getfacl -cp /srv/cache/shared /srv/cache/shared/plain | grep -e joe -e default:user:eve",
			"default:user:eve:r--")
	}

	// The directory above a selected file keeps its present ACL.
	h.Shell("cd /srv/cache; setfacl -b shared; setfacl -m u:joe:rx shared; rm shared/plain")
	h.Shell("restic-backup restore latest --include /srv/cache/shared/plain")
	h.printsWords(readable, "eve:for-eve joe:shared")
}

func (h resticHost) refusesToRestoreUnderRedis() {
	const restore = "restic-backup restore latest --include "
	h.Shell(`systemctl start redis-server; redis-cli set key old; redis-cli save; cd /srv/cache
		mkdir code app; echo old | tee code/page app/page app/state; chown nobody app
		for name in code app; do
			systemd-run -q -u $name -p Type=exec -p User=nobody -p WorkingDirectory=$PWD/$name sleep infinity
		done
		restic-backup run; redis-cli del key`)

	// The file still equals the snapshot's.
	h.refuses("restic-backup restore --replace-databases", "of the unit redis-server.service. Stop it.")
	h.refuses(restore+"/var/lib/redis", "of the unit redis-server.service. Stop it.")
	h.exits(0, h.Try(restore+"dump.rdb"), "Warning", "redis-server.service")
	h.Shell("systemctl stop redis-server; " + restore + "/var/lib/redis; systemctl start redis-server")
	h.prints("redis-cli get key", "old")

	// A service that cannot write to its directory, and a part of a directory, stop nothing.
	h.Shell("cd /srv/cache; rm code/page app/page")
	h.refuses(restore+"/srv/cache", "of the unit app.service. Stop it.")
	h.Shell(restore + "/srv/cache/code; " + restore + "/srv/cache/app --exclude state")
	h.prints("cat /srv/cache/code/page /srv/cache/app/page", "old\nold")
}
