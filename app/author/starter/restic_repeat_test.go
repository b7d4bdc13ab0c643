//go:build linux

package starter

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const dumpPrefix = "dumps/20260101T000000Z."

// newRecovery returns a host whose snapshot has a file and the dumps of three databases. Its loader
// gives a database the result in the file result.NAME, and tables unless that is empty.
func newRecovery(t *testing.T) backupHost {
	h := newBackupHost(t, oldSnapshots)
	h.withDatabases()
	h.hasSnapshot("", savedFile("page"),
		savedFile(dumpPrefix+"shop"), savedFile(dumpPrefix+"geo"), savedFile(dumpPrefix+"blog"))

	h.put("loader.occupied", `shift; for f; do [ ! -e "$DIR/tables.${f##*.}" ] || echo "${f##*.}"; done`)
	h.put("loader.load", `shift; status=0
		for f; do
			name=${f##*.}
			result=$(cat "$DIR/result.$name" 2>/dev/null || echo loaded)
			test -e "$f" && echo "$name" | tee -a "$LOAD_RECORD" >>$DIR/loads
			[ -z "$result" ] || { touch "$DIR/tables.$name"; echo "$result" >"$LOAD_RESULTS/${f##*/}"; }
			[ "${result% shared}" = loaded ] || status=1
		done
		exit $status`)
	return h
}

// hasLoaded asserts which databases the loader has got since the last call.
func (h backupHost) hasLoaded(want string) {
	h.t.Helper()
	if got := strings.Join(strings.Fields(h.read("loads")), " "); got != want {
		h.t.Errorf("the loader has got %q, want %q", got, want)
	}
	h.put("loads", "")
}

func (h backupHost) has(name string) bool {
	_, err := os.Lstat(filepath.Join(h.dir, name))
	return err == nil
}

func (h backupHost) remove(name string) {
	h.t.Helper()
	if err := os.Remove(filepath.Join(h.dir, name)); err != nil {
		h.t.Fatal(err)
	}
}

func TestARepeatLoadsOnlyWhatCouldNotBeCreated(t *testing.T) {
	const keepDumps = "var/lib/restic-backup.keep-dumps"
	h := newRecovery(t)
	h.put("result.geo", "")
	h.refuses("not loaded: geo (db)", "restore")
	h.hasLoaded("shop geo blog")
	if !h.has(keepDumps) {
		t.Error("the dumps may expire")
	}

	h.put("calls", "")
	h.put("page", "newer")
	h.remove("result.geo")
	h.remove(dumpPrefix + "geo")
	h.succeeds("restore", "01d00000")
	h.hasLoaded("geo")
	if h.hasCalled("restore") || h.read("page") != "newer" || h.has(keepDumps) || h.notice() != "" {
		t.Errorf("the notice is %q, and the calls are\n%s", h.notice(), h.calls("restic"))
	}

	h.succeeds("restore", "--replace-databases")
	h.hasLoaded("shop geo blog")
	if h.read("page") == "newer" {
		t.Error("a new restore has skipped the files")
	}
}

func TestADatabaseWithErrorsStaysUntilTheUserDecides(t *testing.T) {
	for _, decision := range []string{"resume", "restore --replace-databases"} {
		t.Run(decision, func(t *testing.T) {
			h := newRecovery(t)
			h.put("tables.blog", "")
			h.put("result.blog", "errors")
			h.put("result.geo", "")
			h.refuses("blog (db) was loaded with errors", "restore", "--replace-databases")
			h.hasLoaded("shop geo blog")
			hasBoth := strings.Contains(h.notice(), "load geo (db), and blog (db) was loaded with errors")
			if !hasBoth || !strings.HasSuffix(h.notice(), "\nrestic-backup restore 01d00000\n") {
				t.Errorf("the notice is %q", h.notice())
			}

			h.remove("result.geo")
			h.remove("result.blog")
			for _, want := range []string{"geo", ""} {
				h.refuses("then run: restic-backup resume", "restore")
				h.hasLoaded(want)
			}
			h.refuses("restic-backup resume", "run")

			h.succeeds(strings.Fields(decision)...)
			h.hasLoaded(map[string]string{"restore --replace-databases": "blog"}[decision])
			h.succeeds("run")
		})
	}
}

func TestARepeatSparesADatabaseThatWasMadeByHand(t *testing.T) {
	h := newRecovery(t)
	h.put("result.geo", "")
	h.put("result.blog", "")
	h.refuses("not loaded: geo (db), blog (db)", "restore")
	h.hasLoaded("shop geo blog")

	h.put("tables.geo", "")
	h.remove("result.blog")
	h.refuses("geo (db) is not loaded over a database that has tables", "restore")
	h.hasLoaded("blog")
}

func TestASharedDumpComesWithEachOtherOne(t *testing.T) {
	h := newRecovery(t)
	h.put("result.shop", "loaded shared")
	h.put("result.geo", "")
	h.refuses("not loaded: geo (db).", "restore")
	h.hasLoaded("shop geo blog")

	h.put("result.geo", "errors")
	for _, want := range []string{"geo shop", ""} {
		h.refuses("geo (db) was loaded with errors", "restore")
		h.hasLoaded(want)
	}
}

func TestOnlyARestoreThatBeginsDiscardsTheStepsOfAnother(t *testing.T) {
	h := newRecovery(t)
	h.put("result.geo", "")
	h.refuses("not loaded", "restore")
	h.hasLoaded("shop geo blog")

	other := strings.Replace(oldSnapshots, "01d00000", "07e40000", 1)
	h.answers("restic.snapshots", other)
	h.refuses("Nothing was restored", "restore")
	h.answers("restic.snapshots", oldSnapshots)
	h.refuses("not loaded", "restore")
	h.hasLoaded("geo")

	for _, snapshots := range []string{other, oldSnapshots} {
		h.answers("restic.snapshots", snapshots)
		h.refuses("not loaded", "restore", "--replace-databases")
		h.hasLoaded("shop geo blog")
	}
}

func TestAnUnfinishedRestoreOfVersion2LosesNothing(t *testing.T) {
	h := newRecovery(t)
	load := h.read("loader.load")
	h.install("earlier/0.7.0/host-roles/restic/files")
	h.put("loader.load", "LOAD_RESULTS=$DIR\n"+load)
	h.put("result.geo", "")
	h.refuses("Not all dumps", "restore")
	h.hasLoaded("shop geo blog")

	h.install("library/host-roles/restic/files")
	h.put("loader.load", load)
	h.put("page", "newer")
	h.remove("result.geo")
	h.refuses("restic-backup resume", "restore", "01d00000")
	h.hasLoaded("geo")
	if h.read("page") != "newer" {
		t.Error("the files were restored again")
	}
}

func TestTheGuardForSystemFiles(t *testing.T) {
	for options, isRefused := range map[string]bool{
		"--exclude /page":                       true,
		"--exclude /etc/passwd":                 true,
		"--include /etc":                        true,
		"--include /etc/pass*":                  true,
		"--include /var/lib/postgresql":         true,
		"--target /":                            true,
		"--include /page":                       false,
		"--include /etc/passwd":                 false,
		"--include /var/lib/postgresql/version": false,
		"--include /var/lib/postgresql/dumps":   false,
	} {
		t.Run(options, func(t *testing.T) {
			h := newBackupHost(t, oldSnapshots)
			h.put("etc/.keep", "")
			h.put("var/lib/postgresql/dumps/.keep", "")
			h.hasSnapshot("", savedFile("page"), savedFile("etc/passwd"), savedFile("etc/shadow"),
				saved{kind: "dir", path: "var/lib/postgresql"}, savedFile("var/lib/postgresql/version"),
				savedFile("var/lib/postgresql/"+dumpPrefix+"shop"))

			args := strings.Fields("restore latest " + strings.ReplaceAll(options, "clude /", "clude "+h.dir+"/"))
			if isRefused {
				h.refuses("would overwrite the running system", args...)
			} else {
				h.succeeds(args...)
			}
		})
	}
}

func TestWhatIsRemovedBeforeResticRuns(t *testing.T) {
	const database = "SQLite format 3"
	h := newBackupHost(t, oldSnapshots)
	stays := map[string]bool{
		"etc/hosts": true, "data/page": false, "data/caf\xe9": false, "data/caf\xe8": true,
		"data/travel": false, "data/travel-journal": true,
		"data/app.db": false, "data/app.db-wal": false, "data/app.db-shm": false,
	}
	for name := range stays {
		h.put(name, "newer")
	}
	h.put("data/app.db", database)
	h.hasSnapshot("", savedFile("etc/hosts"), savedFile("data/page"), savedFile(`data/caf\ufffd`),
		savedFile("data/travel"), savedFile("data/app.db"))
	h.hasRawName("data/caf\xe9")

	h.put("restic.restore", "exit 1")
	h.refuses("Not all files were restored", "restore")
	for name, want := range stays {
		if h.has(name) != want {
			t.Errorf("%q should stay: %v", name, want)
		}
	}
	if !strings.Contains(h.calls("restic backup"), " --exclude=!$DIR/data/app.db-wal ") {
		t.Errorf("an exclusion could keep the journal from being saved: %s", h.calls("restic backup"))
	}
}

func TestAnIncludedDatabaseComesWithItsLog(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.hasSnapshot("", savedFile("app.db"), savedFile("app.db-wal"), savedFile("other.db-wal"))
	h.succeeds("restore", "latest", "--include", "*.db")
	h.wantCalls("restic restore", "restic restore --target=/ --include=*.db --include=$DIR/app.db-wal "+
		"--include=!$DIR/var/lib/restic-backup 01d00000\n")
}

func TestABackupFailsLastForAServerWithoutDumps(t *testing.T) {
	const mariadb, first, second = "mariadb.service loaded active", "15 main 5432 online\n", "15 other 5433 "
	for name, c := range map[string]struct{ units, clusters, dumped, accepted, want string }{
		"MariaDB":                 {units: mariadb, want: "gyrum role add mariadb_dumps --host web"},
		"PostgreSQL":              {clusters: first, want: "gyrum role add postgresql_dumps --host web"},
		"only the other is fine":  {units: mariadb, clusters: first, dumped: "postgresql", want: "of: mariadb."},
		"a second cluster":        {clusters: first + second + "online", dumped: "postgresql", want: "@15-other"},
		"a cluster that is down":  {clusters: first + second + "down", dumped: "postgresql"},
		"one on another port":     {clusters: second + "online", dumped: "postgresql"},
		"an accepted loss":        {units: mariadb, accepted: "postgresql mariadb"},
		"a unit that is not here": {units: "mariadb.service not-found inactive"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newBackupHost(t, "[]")
			h.withDatabases()
			h.put("units", c.units)
			h.put("clusters", c.clusters)
			h.put("systemctl.list-units", "cat $DIR/units")
			h.put("pg_lsclusters.--no-header", "cat $DIR/clusters")
			h.backsUpAndJudgesDumps(c.dumped, c.accepted, c.want)
		})
	}
}
