package hosts

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// bootWithDatabases starts a host with PostgreSQL, MariaDB and Redis. The first two also run in the
// containers shop-db-1 and shop-blog-1.
func bootWithDatabases(t *testing.T) resticHost {
	registry := realhost.NewRegistry(t)
	options := realhost.DockerOptions(t, realhost.DebianCompose, realhost.NewNetwork(t), registry)
	options.Recipe.Installed = append(options.Recipe.Installed,
		"restic", "jq", "sqlite3", "ca-certificates", "postgresql", "mariadb-server", "redis-server")
	options.Recipe.Archive = options.Recipe.Installed
	h := resticHost{bootWithEmptyCatalog(t, "t", options)}
	h.pushDatabaseImages(registry)
	h.makeCheapRepository("/srv/repository")

	// Each server has a file system of its own, which a test can fill.
	h.Shell(`systemctl stop mariadb 'postgresql*'; mkdir /srv/db /srv/blog
		for data in /var/lib/postgresql /var/lib/mysql /srv/db /srv/blog; do
			mv $data /srv/moved; mkdir $data; mount -t tmpfs -o size=1G data $data
			cp -aT /srv/moved $data; rm -r /srv/moved
		done
		systemctl start mariadb postgresql
		docker run -d --name shop-db-1 -v /srv/db:/var/lib/postgresql/data \
			-e POSTGRES_USER=admin -e POSTGRES_PASSWORD=secret 127.0.0.1:5000/postgres:1
		docker run -d --name shop-blog-1 -v /srv/blog:/var/lib/mysql \
			-e MARIADB_ROOT_PASSWORD=secret -e MARIADB_PASSWORD=secret 127.0.0.1:5000/mariadb:1`)
	return h
}

const hostWithDumps = `name: t
roles: [postgresql_dumps, mariadb_dumps, container_dumps, restic]
values:
  container_dumps:
    containers:
      shop-db-1: {server: postgresql, data: /srv/db}
      shop-blog-1: {server: mariadb, data: /srv/blog}
  restic:
    repository: /srv/repository
    password: {secret_ref: "file:/etc/gyrum/secrets/restic"}
    paths: [/var/lib/redis, /srv/cache]
    read_back_percent: 0
    keep: {last: 0, daily: 0, weekly: 0, monthly: 0}
`

// dumpedServer is a database server with the database shop, whose table orders has numbers.
type dumpedServer struct {
	*managed
	// kind is the server's name in the manual, and block is 0 on the host and 1 in a container.
	kind  string
	block int
	// client takes the name of a database, and reads SQL.
	client string
	// service makes the dumps in the directory dumps. data is the server's own directory.
	service, dumps, data string
	restart              string
}

var dumpedServers = []dumpedServer{
	{
		kind: "PostgreSQL", client: "runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1",
		service: "postgresql-backup", dumps: "/var/backups/postgresql-dumps", data: "/var/lib/postgresql",
		restart: "systemctl restart postgresql",
	},
	{
		kind: "PostgreSQL", block: 1, client: "docker exec -i shop-db-1 psql -U admin -XAtq -v ON_ERROR_STOP=1",
		service: "container-shop-db-1-backup", dumps: "/var/backups/container-dumps/shop-db-1", data: "/srv/db",
		restart: "docker restart shop-db-1",
	},
	{
		kind: "MariaDB", client: "mariadb -NB",
		service: "mariadb-backup", dumps: mariadbDumps, data: "/var/lib/mysql",
		restart: "systemctl restart mariadb",
	},
	{
		kind: "MariaDB", block: 1, client: "docker exec -i shop-blog-1 mariadb -psecret --skip-ssl -NB",
		service: "container-shop-blog-1-backup", dumps: "/var/backups/container-dumps/shop-blog-1", data: "/srv/blog",
		restart: "docker restart shop-blog-1",
	},
}

const selectOrders = "SELECT n FROM orders ORDER BY n"

// sql returns the command that runs some statements.
func (s dumpedServer) sql(database, statements string) string {
	return "echo '" + strings.ReplaceAll(statements, "'", `'\''`) + "' | " + s.client + " " + database
}

func (s dumpedServer) hasOrders(database, want string) {
	s.t.Helper()
	s.printsWords(s.sql(database, selectOrders), want)
}

// recipe returns the manual's command for this server and its newest dump. KIND stands for its kind.
func (s dumpedServer) recipe(heading string) string {
	s.t.Helper()
	stamp := s.Shell("ls " + s.dumps + " | tail -n 1 | cut -d. -f1")
	return s.dumpRecipe(strings.Replace(heading, "KIND", s.kind, 1), s.block, stamp)
}

// dumpRecipe returns a block of commands after a heading of docs/dumps.md, for the dumps of a time.
func (m *managed) dumpRecipe(heading string, block int, stamp string) string {
	m.t.Helper()
	page, err := readRepository("docs/dumps.md")
	if err != nil {
		m.t.Fatal(err)
	}

	_, section, ok := strings.Cut(string(page), "## "+heading+"\n")
	if !ok {
		m.t.Fatalf("docs/dumps.md lacks the heading %q", heading)
	}
	commands := strings.TrimSpace(newRecoveryPage(m, section).blocks[block])
	return "PATH=$PATH:/usr/local/sbin\n" + strings.ReplaceAll(commands, "20261227T023000Z", stamp)
}

const replaceHeading = "Replace a KIND database"

// begin runs a script as a unit, which systemctl stop kills.
func (m *managed) begin(unit, script string) {
	m.t.Helper()
	m.Write("/root/"+unit, script+"\n")
	m.Shell("systemd-run -q --collect -u " + unit + " -p KillSignal=SIGKILL sh -c 'sh /root/" + unit +
		" >/root/" + unit + ".out 2>&1'")
}

// fillDisk leaves the server 2 MB.
func (s dumpedServer) fillDisk() {
	s.t.Helper()
	s.Shell("mount -o remount,size=$(($(df -m --output=used " + s.data + " | tail -n 1) + 2))M " + s.data)
}

func (s dumpedServer) makeRoomAndRestart() {
	s.t.Helper()
	s.Shell("mount -o remount,size=1G " + s.data + "; " + s.restart)
	s.await(s.sql(map[string]string{"PostgreSQL": "postgres"}[s.kind], "SELECT 1"))
}

// In each story, the dump has the order 1, and the live database has the orders 1 and 2.
func TestALoadNeverCostsTheLiveDatabase(t *testing.T) {
	t.Parallel()
	h := bootWithDatabases(t)
	h.Shell(`install -d -m 700 /etc/gyrum /etc/gyrum/secrets
		gyrum role add postgresql_dumps mariadb_dumps container_dumps restic --catalog /c --host t
		cd /usr/bin; ln -s ../local/sbin/restic-backup ../local/sbin/mariadb-load ../local/sbin/container-dump .`)
	h.secret("restic", "open-sesame")
	h.put("hosts/t.yaml", hostWithDumps)
	h.converge()

	for _, s := range dumpedServers {
		t.Run(s.service, func(t *testing.T) {
			s.managed = h.in(t)
			if s.kind == "PostgreSQL" {
				s.postgreSQLStories()
			} else {
				s.mariaDBStories()
			}
		})
	}
	t.Run("a restore", func(t *testing.T) { resticHost{h.in(t)}.restoresAroundObstacles() })
}

func (s dumpedServer) dumpsAndLoadsBeside() {
	s.Shell("systemctl start " + s.service + "; " + s.sql("shop", "INSERT INTO orders VALUES (2)"))
	s.Shell(s.recipe("Copy rows back from a KIND dump"))
	s.hasOrders("scratch", "1")
	s.hasOrders("shop", "1 2")
	s.Shell(s.sql("shop", "DROP DATABASE scratch"))
}

// failsForALock holds a lock with a statement in an idle transaction.
func (s dumpedServer) failsForALock(database, statement, reason string) {
	s.Shell("touch /root/locked")
	s.begin("lock", `{ echo "BEGIN; `+statement+`; SELECT 'held';"; while [ -e /root/locked ]; do sleep 0.5; done; } | `+
		s.client+" -n "+database)
	s.await("grep held /root/lock.out")

	s.exits(1, s.Try(s.recipe(replaceHeading)), reason)
	s.hasOrders("shop", "1 2")
	s.Shell("rm /root/locked /root/lock.out")
	s.await("! systemctl is-active lock")
}

// The orders of postgreSQLShop wait while the role waits exists, and do not load if fails exists.
const postgreSQLShop = `CREATE FUNCTION loads() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
		WHILE EXISTS (SELECT FROM pg_roles WHERE rolname = 'waits') LOOP PERFORM pg_sleep(0.2); END LOOP;
		RETURN NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'fails');
	END $$;
	CREATE TABLE orders (n int CHECK (loads()));
	INSERT INTO orders VALUES (1);
	CREATE TABLE photos AS SELECT repeat('x', 1000) FROM generate_series(1, 6000)`

// runsAdvice runs the first command that a loader has printed.
func (s dumpedServer) runsAdvice(output string) {
	s.t.Helper()
	found := regexp.MustCompile(`run: (.*)`).FindStringSubmatch(output)
	if found == nil {
		s.t.Fatalf("no advice in: %s", output)
	}
	s.Shell(found[1])
}

// getsTheCopyBack follows the advice, and drops what the failed loads have left.
func (s dumpedServer) getsTheCopyBack(output string) {
	s.t.Helper()
	s.runsAdvice(output)
	s.hasOrders("shop", "1 2")
	s.Shell(s.sql("postgres", `SELECT 'DROP DATABASE ' || datname FROM pg_database WHERE datname ~ '_restore_' \gexec`))
}

func (s dumpedServer) postgreSQLStories() {
	s.await(s.sql("postgres", "CREATE DATABASE shop"))
	s.Shell(s.sql("shop", postgreSQLShop))
	s.dumpsAndLoadsBeside()
	s.failsForALock("postgres", "COMMENT ON DATABASE shop IS 'x'", "lock timeout")

	replace := s.recipe(replaceHeading)
	beginLoad := func() {
		s.Shell(s.sql("postgres", "CREATE ROLE waits"))
		s.begin("load", replace)
		s.await(s.sql("postgres", "SELECT wait_event FROM pg_stat_activity") + " | grep PgSleep")
	}

	// A kill, and then a repeat whose dump does not load.
	beginLoad()
	s.hasOrders(s.Shell(`systemctl stop load; grep -o 'before_restore_\w*' /root/load.out`), "1 2")
	s.Shell(s.sql("postgres", "ALTER ROLE waits RENAME TO fails"))
	failed := s.Try(replace)
	s.exits(1, failed, "violates check constraint", "may be only partly loaded")
	s.getsTheCopyBack(failed.Stderr)
	s.Shell(s.sql("postgres", "DROP ROLE fails"))

	// The disk fills during the load.
	beginLoad()
	s.fillDisk()
	s.Shell(s.sql("postgres", "DROP ROLE waits"))
	s.await("! systemctl is-active load")
	s.makeRoomAndRestart()
	output := s.Shell("cat /root/load.out")
	s.mentionsAll(output, "could not extend file")
	s.getsTheCopyBack(output)

	// The disk has room for only one, and later also for one more segment of the write-ahead log.
	s.fillDisk()
	failed = s.Try(replace)
	s.exits(1, failed, "MB free", "dropdb")
	s.hasOrders("shop", "1 2")
	s.runsAdvice(failed.Stderr)
	s.Shell("mount -o remount,size=$(($(df -m --output=size " + s.data + " | tail -n 1) + 16))M " + s.data)
	s.Shell(replace)
	s.makeRoomAndRestart()
	s.hasOrders("shop", "1")

	s.Shell(s.sql("shop", "INSERT INTO orders VALUES (2)") + "\n" + replace)
	s.hasOrders("shop", "1")
	s.printsWords(s.sql("shop", "SELECT count(*) FROM pg_database WHERE datname ~ '_restore_'"), "0")
	s.refusesARenamedDump()
}

func (s dumpedServer) refusesARenamedDump() {
	s.Shell(s.sql("shop", "INSERT INTO orders VALUES (2)"))
	s.Shell("cd " + s.dumps + "; cp *.shop.* $(echo *.shop.* | sed s/shop/scratch/)")
	s.exits(1, s.Try(strings.Replace(s.recipe(replaceHeading), "Z.shop.", "Z.scratch.", 1)), `dump of "scratch"`)
	s.hasOrders("shop", "1 2")
}

// The trigger of mariaDBShop names its database, and the view in stats is loaded before its table.
const mariaDBShop = `CREATE SEQUENCE numbers;
	CREATE TABLE orders (n int DEFAULT nextval(numbers));
	INSERT orders VALUES (1);
	CREATE TABLE images AS SELECT REPEAT('x', 1000) FROM seq_1_to_6000;
	CREATE TRIGGER shop.audit BEFORE DELETE ON shop.orders FOR EACH ROW SET @n = 1;
	CREATE VIEW recent AS SELECT n FROM orders;
	CREATE DATABASE stats;
	CREATE VIEW stats.orders AS SELECT n FROM shop.orders`

// loadsTheSavedFile goes back with the command that a load has printed.
func (s dumpedServer) loadsTheSavedFile(output string) {
	s.t.Helper()
	s.runsAdvice(output)
	s.hasOrders("shop", "1 2")
}

func (s dumpedServer) mariaDBStories() {
	s.await(s.sql("", "CREATE DATABASE shop"))
	s.Shell(s.sql("shop", mariaDBShop))
	s.dumpsAndLoadsBeside()
	s.Shell(s.sql("shop", "DROP TABLE images"))
	s.failsForALock("shop", selectOrders, "Lock wait timeout")

	dump := s.Shell("ls " + s.dumps + "/*.shop.*")
	s.Shell("zcat -f " + dump + " >/root/good.sql")
	for _, option := range []string{"", "--one-database", "--force"} {
		s.mentionsAll(s.Try(s.client+" "+option+" stats </root/good.sql 2>&1 | grep ^ERROR").Stdout,
			"would replace its own database")
		s.hasOrders("shop", "1 2")
	}

	s.Shell(s.sql("", "DROP DATABASE stats"))
	// MariaDB cannot use a sequence under LOCK TABLES.
	s.Shell("zcat -f " + dump + " " + s.dumps + "/*.stats.* | sed '/^LOCK TABLES /d' | " + s.client)
	s.Shell(s.sql("stats", "SELECT n FROM orders") + " | grep -x 1")
	s.Shell(s.sql("shop", "DROP TABLE images; INSERT orders VALUES (2)"))

	replace := s.recipe(replaceHeading)
	editDump := func(script string) {
		s.Shell("sed '" + script + "' /root/good.sql | " + []string{"gzip", "cat"}[s.block] + " >" + dump)
	}

	editDump("/^CREATE TABLE .orders/,$d")
	s.exits(1, s.Try(replace), "not a complete dump")
	s.hasOrders("shop", "1 2")

	editDump("s/ENGINE=InnoDB/NONSENSE/")
	failed := s.Try(replace)
	s.exits(1, failed, "ERROR 1064")
	s.loadsTheSavedFile(failed.Stdout)

	editDump("/^CREATE TABLE .orders/i DO SLEEP(3600);")
	s.begin("load", replace)
	s.await(s.sql("", "SHOW PROCESSLIST") + " | grep 'DO SLEEP'")
	s.Shell("systemctl stop load")
	s.makeRoomAndRestart()
	s.loadsTheSavedFile(s.Shell("cat /root/load.out"))

	editDump("/^EXECUTE IMMEDIATE /d") // as the dumps of earlier releases are
	s.fillDisk()
	failed = s.Try(replace)
	s.exits(1, failed, "ERROR") // a table is full, or the server crashes
	s.makeRoomAndRestart()
	s.loadsTheSavedFile(failed.Stdout)

	s.Shell(replace)
	s.hasOrders("shop", "1")
	s.refusesARenamedDump()
	s.loadsALongRow()
}

// loadsALongRow loads a row that exceeds max_allowed_packet in its dump, and a table after it.
func (s dumpedServer) loadsALongRow() {
	limit := s.sql("", "SELECT @@GLOBAL.max_allowed_packet")
	before := s.Shell(limit)
	s.Shell(s.sql("shop", "CREATE TABLE blobs (b LONGBLOB); INSERT blobs VALUES (REPEAT(CHAR(0), 9000000))"))
	s.Shell("systemctl start " + s.service)
	s.Shell(s.sql("shop", "DELETE FROM blobs; DELETE FROM orders"))

	s.Shell(s.recipe(replaceHeading))
	s.prints(s.sql("shop", "SELECT LENGTH(b) FROM blobs"), "9000000")
	s.hasOrders("shop", "1 2")
	s.prints(limit, before)
	s.Shell(s.sql("shop", "DROP TABLE blobs"))
}

// restoresAroundObstacles restores beside Redis, a container that works in a restored directory, and
// a database server that is down.
func (h resticHost) restoresAroundObstacles() {
	const restore = "restic-backup restore --replace-databases"
	h.Shell("docker run -d --name cache -v /srv/cache:/data -w /data --entrypoint sleep 127.0.0.1:5000/job:done 1d")
	h.Shell("echo old >/srv/cache/rows; redis-cli set key old; redis-cli save; restic-backup run")
	h.prints("ls /var/backups/container-dumps/shop-blog-1 | cut -d. -f2-", "accounts\nblog.dump\nshop.dump\nstats.dump")

	h.Shell("rm /srv/cache/rows; redis-cli flushall; redis-cli save")
	h.exits(0, h.Try("restic-backup restore latest --include rows"), "Warning", "of the container cache")
	h.Shell("rm /srv/cache/rows")
	refused := h.Try(restore)
	h.exits(1, refused, "of the unit redis-server.service", "of the container cache")
	if strings.Count(refused.Stderr, "Stop it") != 2 {
		h.t.Errorf("other programs are named: %s", refused)
	}

	h.prints("ls /var/backups/container-dumps/shop-db-1/*.shop.dump | wc -l", "2") // the good one stays

	servers := slices.Clone(dumpedServers)
	for i := range servers {
		servers[i].managed = h.managed
		h.Shell(servers[i].sql("shop", "DELETE FROM orders"))
	}
	blog := servers[3]
	h.Shell(blog.sql("", "DROP DATABASE shop; DROP DATABASE stats"))
	h.Shell("systemctl stop redis-server; docker kill cache; docker stop shop-blog-1")
	h.refuses(restore, "--include")

	h.Shell("rm /var/lib/restic-backup/record") // as on a new host
	h.refuses(restore, "shop.dump (container-shop-blog-1)")
	h.prints("systemctl start redis-server; redis-cli get key; cat /srv/cache/rows", "old\nold")
	for _, s := range servers[:3] {
		s.hasOrders("shop", "1 2")
	}

	blog.makeRoomAndRestart()
	h.exits(0, h.Try("restic-backup restore"), "the backups go on")
	blog.hasOrders("stats", "1 2")
}
