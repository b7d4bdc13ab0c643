//go:build linux

package starter

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// failsToRestore runs a restore in which restic fails.
func (h backupHost) failsToRestore(options ...string) {
	h.t.Helper()
	h.put("restic.restore", "exit 1")
	h.refuses("Not all files were restored", append([]string{"restore"}, options...)...)
	h.put("restic.restore", ". $DIR/create")
}

func (h backupHost) advises(want string) {
	h.t.Helper()
	if !strings.HasSuffix(h.notice(), "\n"+want+"\n") {
		h.t.Fatalf("the notice is %q, want the advice %q", h.notice(), want)
	}
}

func TestEachFailedSelectionHasItsOwnNotice(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.hasSnapshot("", savedFile("a"), savedFile("b"))
	h.succeeds("resume")

	h.failsToRestore("-i", "a/", "--include=it's *")
	h.failsToRestore("--exclude", "a")
	h.advises("restic-backup restore 01d00000 --exclude a")

	h.succeeds("restore", "--exclude", "a")
	h.advises(`restic-backup restore 01d00000 --include a/ --include 'it'\''s *'`)
	h.refuses("has yet to write the selected files", "run")

	h.failsToRestore()
	h.refuses("01d00000\nThe backup had to wait.", "run")
	h.succeeds("restore", "-i", "it's *", "-i", "a")
	h.advises("restic-backup restore 01d00000")

	h.failsToRestore("--target", "/")
	h.advises("restic-backup restore 01d00000 --target /")
	h.succeeds("restore")
	h.succeeds("run")
}

func TestAFailedSelectionDoesNotStopTheBackups(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.hasSnapshot("", savedFile("a"))
	h.failsToRestore("-i", "a")
	h.refuses("that this machine did not make", "run")

	h.succeeds("resume")
	h.failsToRestore("-i", "a")
	h.refuses("restic-backup resume", "run")
	if !strings.Contains(h.calls("restic backup"), " --tag=gyrum-incomplete,") || h.hasCalled("forget") {
		t.Errorf("want an incomplete snapshot, and none forgotten:\n%s", h.calls("restic"))
	}
	h.advises("restic-backup restore 01d00000 --include a")
}

func TestAnotherSnapshotDoesNotFinishASelection(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.hasSnapshot("", savedFile("a"))
	h.failsToRestore("-i", "a")

	h.answers("restic.snapshots", strings.Replace(oldSnapshots, "01d00000", "07e40000", 1))
	h.succeeds("restore")
	h.advises("restic-backup restore 01d00000 --include a")

	h.succeeds("resume")
	h.succeeds("run")
}

func TestASelectionDoesNotEndTheWaitOfANewServer(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.hasSnapshot("", savedFile("a"))
	h.succeeds("restore", "-i", "a")
	h.advises("restic-backup restore, or restic-backup resume to go on without that data")
}

func TestWhichOpenFilesPreventARestore(t *testing.T) {
	const refused, skipped, restored = "is open for writing. Stop the ", "stays as it is", "are restored"
	for name, c := range map[string]struct{ file, content, redirection, diff, want string }{
		"a file that is read":       {"db", "new", "3<", "M    $DIR/db", restored},
		"a file that is written":    {"db", "new", "3<>", "M    $DIR/db", refused},
		"data that is appended":     {"db.aof", "new", ">>", "M    $DIR/db.aof", refused},
		"an intact file":            {"db", "old", "3<>", "", restored},
		"a journal that would come": {"db", "old", "3<>", "-    $DIR/db-wal", refused},
		"a log":                     {"access.log", "new", "3>>", "M    $DIR/access.log", skipped},
		"standard error":            {"nohup.out", "new", "2>>", "M    $DIR/nohup.out", skipped},
		"a binary journal":          {"tc.log", "new\x00", "3>>", "M    $DIR/tc.log", refused},
		"a database among logs":     {"var/log/db", "SQLite format 3", "3<>", "M    $DIR/var/log/db", refused},
		"a new numbered journal":    {"000003.log", "", "3>>", "M    $DIR/000003.log", refused},
	} {
		t.Run(name, func(t *testing.T) {
			h := newBackupHost(t, oldSnapshots)
			h.hasSnapshot("", savedFile(c.file), savedFile("db-wal"))
			h.put(c.file, c.content)
			h.answers("restic.diff", c.diff)
			h.holdsOpen(c.redirection + filepath.Join(h.dir, c.file))

			output, err := h.run("restore", "--exclude", "nothing")
			isRefused := err != nil && !h.hasCalled("restore")
			if !strings.Contains(output, c.want) || isRefused != (c.want == refused) {
				t.Errorf("want %q: %v: %s", c.want, err, output)
			}

			isSpared := isRefused || strings.Contains(h.calls("restic restore"), "--exclude=$DIR/"+c.file+" ")
			stays := isSpared && h.read(c.file) == c.content
			if stays == (c.redirection == "3<") {
				t.Errorf("the file has %q after\n%s", h.read(c.file), h.calls("restic"))
			}
		})
	}
}

func TestADeletedFileThatIsStillOpen(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.hasSnapshot("", savedFile("app.log"), savedFile("data/db"))
	for _, name := range []string{"app.log", "data/db"} {
		h.put(name, "")
		h.holdsOpen("3>>" + filepath.Join(h.dir, name))
		h.remove(name)
	}

	h.refuses("data/db is open for writing", "restore")
	h.remove("data")
	h.refuses("data/db is open for writing", "restore")

	h.put("restic.restore", "touch $DIR/app.log")
	h.succeeds("restore", "-i", "app.log")
}

func TestARestoreWarnsOfAnOpenFileThatTheSnapshotLacks(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.hasSnapshot("", savedFile("data/manifest"))
	for _, name := range []string{"data/2.aof", "data/app.log", "other/db"} {
		h.put(name, "")
		h.holdsOpen("3>>" + filepath.Join(h.dir, name))
	}

	output := h.succeeds("restore")
	if strings.Count(output, "Warning") != 1 || !strings.Contains(output, "2.aof is open for writing beside") {
		t.Errorf("the output is: %s", output)
	}
}

// holdsOpen starts a process with a redirection of the shell. It ends with the test.
func (h backupHost) holdsOpen(redirection string) {
	h.t.Helper()
	cmd := exec.CommandContext(h.t.Context(), "sh", "-c", "exec 4>&1 "+redirection+"; echo >&4; exec sleep infinity")
	cmd.Stderr = os.Stderr
	ready, err := cmd.StdoutPipe()
	if err != nil {
		h.t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { _ = cmd.Wait() }) // it has been killed

	if _, err := ready.Read(make([]byte, 1)); err != nil {
		h.t.Fatal(err)
	}
}
