package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// sqliteTools has shell functions for databases whose amounts add up to zero between transactions.
const sqliteTools = `
create() {
	sqlite3 "$1" "PRAGMA journal_mode=$2" 'CREATE TABLE t (amount, filler); CREATE INDEX i ON t (filler)' \
		'INSERT INTO t SELECT 0, randomblob(400) FROM generate_series(1, 8000)' >/dev/null
	chown nobody:nogroup "$1"*; chmod 640 "$1"*
}
examine() { sqlite3 "$1" 'PRAGMA integrity_check; SELECT count(*), sum(amount) FROM t'; }
`

// wholeDatabase is what examine prints for a consistent database.
const wholeDatabase = "ok\n8000|0"

// sqliteWriter writes to the database $1 in the journal mode $2, and ends at the first error.
const sqliteWriter = `{
	echo "PRAGMA journal_mode=$2; PRAGMA synchronous=off; PRAGMA wal_autocheckpoint=50;"
	for ((n = 1; ; n = n % 200 + 1)); do
		echo "BEGIN; UPDATE t SET amount = amount + iif(rowid > 4000, 1, -1), filler = randomblob(400)
			WHERE rowid IN (SELECT value FROM generate_series($n, 8000, 200)); COMMIT;" || exit
		sleep 0.05
	done
} | sqlite3 -bail -cmd '.timeout 60000' "$1"
`

func TestSQLiteIsCopiedConsistently(t *testing.T) {
	t.Parallel()
	host := bootForRestores(t)
	host.Write("/usr/local/bin/writer", sqliteWriter)
	story := func(name string, run func(h resticHost)) {
		t.Run(name, func(t *testing.T) {
			h := resticHost{host.in(t)}
			h.Shell("rm -rf /srv/site /srv/copy; install -d -o nobody /srv/site")
			t.Cleanup(func() { h.Shell("systemctl stop 'app-*'; rm -f /usr/local/bin/restic") })
			run(h)
		})
	}

	story("busy databases", resticHost.copiesBusyDatabases)
	story("idle databases", resticHost.keepsIdleDatabases)
	story("a database that wakes up", resticHost.repeatsForALateWrite)
	story("leftover journals", resticHost.restoresOverJournals)
	story("no copy", resticHost.savesWhatItCannotCopy)
	story("MongoDB", resticHost.needsDumpsOfMongoDB)
}

// withSQLite runs a script in the site.
func (h resticHost) withSQLite(script string) string {
	h.t.Helper()
	return h.Shell(sqliteTools + "cd /srv/site\n" + script)
}

// isWhole asserts that a database is consistent. The shell reads its name.
func (h resticHost) isWhole(database string) {
	h.t.Helper()
	h.prints(sqliteTools+"examine "+database, wholeDatabase)
}

// hold starts a program that runs some statements on a database, and keeps it open.
func (h resticHost) hold(database, statements string) {
	h.t.Helper()
	h.Shell(fmt.Sprintf(`rm -f /run/held; systemd-run -q --collect -u app-holder -p KillSignal=SIGKILL \
		sqlite3 %s %q '.shell touch /run/held; sleep 1d'`, database, statements))
	h.await("test -e /run/held")
}

func (h resticHost) copiesBusyDatabases() {
	const volume = "/var/lib/docker/volumes/app/_data"
	modes := strings.Fields("delete truncate persist memory off wal")
	h.Shell("docker volume create app; chown nobody " + volume)

	// The program sees the volume under another path, as in a container.
	start := func(unit, dir, name, mode string) {
		h.withSQLite(fmt.Sprintf(`create %[2]s/%[3]s %[4]s
			systemd-run -q -u %[1]s -p User=nobody -p BindPaths=%[2]s:/mnt bash /usr/local/bin/writer /mnt/%[3]s %[4]s`,
			unit, dir, name, mode))
	}
	var databases []string
	for _, mode := range modes {
		start("app-"+mode, "/srv/site", mode, mode)
		databases = append(databases, "/srv/site/"+mode)
	}
	start("app-volume", volume, "app.db", "wal")
	databases = append(databases, volume+"/app.db")
	h.await("test -s /srv/site/wal-wal && test -s " + volume + "/app.db-wal")

	for range 2 {
		h.Shell("systemctl start restic-backup; rm -rf /srv/copy; restic-backup restore --target /srv/copy")
		h.prints("find /srv/copy -name '*-wal' -o -name '*-shm' -o -name '*-journal'", "")
		for _, database := range databases {
			h.isWhole("/srv/copy" + database)
		}
	}

	h.prints("systemctl list-units --plain --no-legend --state=running 'app-*' | wc -l", "7")
	h.prints("find /srv/site "+volume+" ! -user nobody; ls -A /var/cache/restic-backup", "")
	h.Shell("systemctl stop 'app-*'; docker volume rm app")
}

func (h resticHost) keepsIdleDatabases() {
	const state = "getfacl shared; find . -type f -printf '%p %u:%g %m %T@\n' | sort"
	before := h.withSQLite(`for name in "it's [a] \$HOME *?\\" "$(printf 'caf\351\nb')" ' #"x" ' shared old; do
			create "./$name" wal
		done
		setfacl -m u:daemon:r shared; touch -d '1 hour ago' shared; touch -d 2020-01-01 old
		{ head -c 16 old; yes | head -c 8k; } >damaged; ` + state)
	checksums := h.withSQLite("sha256sum old damaged")

	h.Shell("restic-backup run; restic-backup restore --target /srv/copy")
	h.prints("cd /srv/site; "+state, before)
	h.prints("cd /srv/copy/srv/site; "+state, before)
	h.prints("cd /srv/copy/srv/site; sha256sum old damaged", checksums)

	// The last transaction of each is only in its log.
	h.withSQLite(`rm damaged; for name in *; do
		sqlite3 "./$name" '.dbconfig no_ckpt_on_close on' 'PRAGMA user_version=7'; done`)
	h.Shell("restic-backup run; rm -r /srv/copy; restic-backup restore --target /srv/copy")
	h.prints(`cd /srv/copy/srv/site; find . -name '*-wal' -o -name '*-shm'
		for name in *; do sqlite3 "./$name" 'PRAGMA user_version'; done`, "7\n7\n7\n7\n7")
}

func (h resticHost) repeatsForALateWrite() {
	h.withSQLite("create app.db delete; touch -d 2020-01-01 app.db")
	h.Write("/usr/local/bin/restic", `#!/bin/sh
		[ "$1" != backup ] || systemd-run -q --wait sqlite3 /srv/site/app.db 'PRAGMA user_version=7'
		exec /usr/bin/restic "$@"`)
	snapshots := h.Shell("chmod +x /usr/local/bin/restic; echo $(($(" + countSnapshots + ") + 1))")

	h.exits(0, h.Try("restic-backup run"), "The backup is repeated")
	h.prints(countSnapshots, snapshots)
	h.Shell("rm /usr/local/bin/restic; restic-backup restore --target /srv/copy")
	h.isWhole("/srv/copy/srv/site/app.db")
}

// halfWritten changes more pages than SQLite keeps in memory, and does not commit.
const halfWritten = "PRAGMA cache_size=5; BEGIN; UPDATE t SET amount = 1, filler = randomblob(400)"

func (h resticHost) restoresOverJournals() {
	const restore = "restic-backup restore latest --include /srv/site/app.db"
	for mode, statements := range map[string]string{
		"wal":    "PRAGMA wal_autocheckpoint=0; UPDATE t SET amount = 1",
		"delete": "UPDATE t SET amount = 2; " + halfWritten,
	} {
		h.withSQLite("rm -f app.db*; create app.db " + mode + "; restic-backup run")
		h.hold("/srv/site/app.db", statements)
		h.Shell("systemctl stop app-holder; ls /srv/site/app.db-*; " + restore)
		h.isWhole("/srv/site/app.db")
	}

	// After a crash, a database is whole only with its journal, and the backup must not repair it.
	h.withSQLite("rm app.db*; create app.db delete")
	h.hold("/srv/site/app.db", halfWritten)
	h.withSQLite("systemctl stop app-holder; restic-backup run; rm app.db app.db-journal; " + restore)
	h.isWhole("/srv/site/app.db")
}

func (h resticHost) savesWhatItCannotCopy() {
	h.withSQLite(`create locked wal; create large delete
		mkdir -p /var/cache/restic-backup; mount -t tmpfs -o size=12M copies /var/cache/restic-backup
		sqlite3 large 'CREATE TABLE more AS SELECT zeroblob(9e6)'`)
	h.hold("/srv/site/locked", "PRAGMA locking_mode=exclusive; PRAGMA user_version=7")
	h.set("keep=(--keep-last=1)")

	h.exits(1, h.Try("restic-backup run"), "/srv/site/locked (its program keeps it locked)",
		"/srv/site/large (/var/cache/restic-backup has no room for a copy)")
	h.prints("restic-backup restic snapshots --json --tag gyrum | jq length", "1")
	h.Shell("systemctl stop app-holder; rm /srv/site/*; restic-backup restore")
	h.isWhole("/srv/site/large")
	h.prints("sqlite3 /srv/site/locked 'PRAGMA user_version'", "7")

	h.set("accept_no_dumps=(/srv/site/large)")
	h.Shell("restic-backup run; umount /var/cache/restic-backup")
}

func (h resticHost) needsDumpsOfMongoDB() {
	h.Shell("cp /bin/sleep /usr/local/bin/mongod; systemd-run -q -u app-mongo -p Type=exec mongod 1d")
	h.refuses("restic-backup run", "lacks the databases of: mongod.")
	h.set("accept_no_dumps=(mongod)")
	h.Shell("restic-backup run")

	h.Shell("docker run -d --name shop-mongo-1 --entrypoint sh " + realhost.RegistryAddress + "/job:done " +
		"-c 'printf mongod >/proc/self/comm; while sleep 1d; do :; done'")
	h.await("docker top shop-mongo-1 -o pid,comm | grep -q mongod")
	h.refuses("restic-backup run", "lacks the databases of: shop-mongo-1.")
}
