package hosts

import (
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const backupTimer = "systemd_unit:restic-backup.timer"

// declareWithDumps gives the host the dumps of PostgreSQL, a backup, and a timer for another job.
func (h resticHost) declareWithDumps(values, accepted string) {
	h.put("hosts/t.yaml", `name: t
roles: [postgresql_dumps, restic, other]
accepted_differences: {`+accepted+`}
values:
  restic: {repository: /srv/repository, password: {secret_ref: "file:/etc/gyrum/secrets/restic"}, `+values+"}\n")
}

// hasBackupProblem asserts that a check and the status exit with 2, and name a problem.
func (h resticHost) hasBackupProblem(code, text string) {
	h.t.Helper()
	h.warns(map[string]string{backupTimer: code})
	h.exits(2, h.Try("gyrum check --save --catalog /c"), text)
	h.exits(2, h.Try("gyrum status"), text)
}

func TestAMissingBackupIsAProblem(t *testing.T) {
	t.Parallel()
	h := resticHost{bootForBackups(t, "t", realhost.Options{}, "restic", "jq", "postgresql", "mariadb-server")}
	h.makeCheapRepository("/srv/repository")
	h.Shell(`install -d -m 700 /etc/gyrum /etc/gyrum/secrets
		gyrum role add postgresql_dumps restic --catalog /c --host t
		ln -s /usr/local/sbin/restic-backup /usr/bin`)
	h.secret("restic", "open-sesame")
	h.unit("other.service", "[Service]\nType=oneshot\nExecStart=/bin/false\n")
	h.unit("other.timer", "[Timer]\nOnCalendar=yearly\n")
	h.put("host-roles/other.yaml", "role: other\nversion: 1\nresources:\n"+
		"  - {type: systemd_unit, name: other.timer, state: started}\n")

	h.reportsAMissedServer()
	h.reportsAStoppedCluster()
	h.dumpsTemplates()
	h.reportsAFailedBackup()
}

func (h resticHost) reportsAMissedServer() {
	h.declareWithDumps("", "")
	h.convergeWith(backupTimer, "not-backed-up")
	h.hasBackupProblem("not-backed-up", "no backup has a dump of the database in /var/lib/mysql")
	h.Shell("systemctl disable -q --now mariadb")
	h.hasBackupProblem("not-backed-up", "no backup has the stopped database in /var/lib/mysql")

	h.declareWithDumps("accept_no_dumps: [mariadb]", "")
	h.converge()
	h.warns(nil)
}

func (h resticHost) reportsAStoppedCluster() {
	version := h.Shell("ls /etc/postgresql")
	h.Shell("pg_createcluster --start-conf=manual -d /srv/second " + version + " second; systemctl start restic-backup")
	h.hasBackupProblem("not-backed-up", `accept its loss with "data:/srv/second"`)

	h.declareWithDumps("accept_no_dumps: [mariadb]", `"data:/srv/second": obsolete`)
	h.warns(nil)
	h.declareWithDumps("accept_no_dumps: [mariadb]", "")
	h.Shell("pg_dropcluster " + version + " second")
	h.warns(nil)
}

const asPostgres = "cd /; runuser -u postgres -- psql -XAtq "

func (h resticHost) dumpsTemplates() {
	const state = asPostgres + `tenant -c 'TABLE t' -c "SELECT datistemplate FROM pg_database WHERE datname = 'tenant'"`
	h.Shell(asPostgres + "-c 'CREATE DATABASE tenant IS_TEMPLATE true'")
	h.Shell(asPostgres + "tenant -c 'CREATE TABLE t AS SELECT 7'; systemctl start restic-backup")

	h.Shell(asPostgres + "tenant -c 'DELETE FROM t'; restic-backup restore --replace-databases")
	h.prints(state, "7\nt")
	h.prints(asPostgres+"-c 'SELECT datname FROM pg_database ORDER BY 1'", "postgres\ntemplate0\ntemplate1\ntenant")
}

func (h resticHost) reportsAFailedBackup() {
	const failed = "the last run of the backup restic-backup.service has failed"
	h.Shell("! systemctl start other")
	h.warns(nil)

	h.Shell(asPostgres + "-c 'ALTER DATABASE tenant ALLOW_CONNECTIONS false'")
	h.Shell("! systemctl start restic-backup")
	h.hasBackupProblem("backup-failed", failed)
	h.prints("gyrum doctor --catalog /c | grep -c 'restic-backup.service has failed'", "1")

	// systemd forgets the failure.
	h.Shell("systemctl reset-failed")
	h.hasBackupProblem("backup-failed", failed)
	h.rebootCleanly()
	h.Shell("systemctl start other.timer")
	h.hasBackupProblem("backup-failed", failed)

	h.declareWithDumps("accept_no_dumps: [mariadb]", `"problem:backup-failed:`+backupTimer+`": known`)
	h.exits(0, h.check().result, "")
	h.declareWithDumps("accept_no_dumps: [mariadb]", "")

	h.await(asPostgres + "-c 'SELECT 1'")
	advice := h.Shell("journalctl -u postgresql-backup -o cat | grep -o 'ALTER DATABASE.*'")
	h.Shell(asPostgres + "-c '" + advice + "'; systemctl start restic-backup")
	h.warns(nil)
}
