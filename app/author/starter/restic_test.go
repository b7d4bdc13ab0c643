//go:build linux

package starter

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// standIn replaces a program. It records its arguments in the file "calls", and runs the file PROGRAM.COMMAND if a test has written one.
const standIn = `#!/bin/sh
echo "${0##*/} $*" >>"${0%/*}/calls"
[ ! -f "$0.$1" ] || . "$0.$1"
`

// backupHost is the script of the role restic, with all its files in dir.
type backupHost struct {
	t   *testing.T
	dir string
}

func newBackupHost(t *testing.T, snapshots string) backupHost {
	if _, err := exec.LookPath("jq"); err != nil {
		t.Skip("needs jq")
	}
	h := backupHost{t: t, dir: t.TempDir()}
	h.install("library/host-roles/restic/files")
	for _, program := range strings.Fields("restic systemctl sync getent chown pidof docker findmnt pg_lsclusters pgrep") {
		h.put(program, standIn)
	}
	h.put("getfacl", standIn)
	h.put("setfacl", "#!/bin/sh\ncat >/dev/null")
	h.put("env", "")
	h.put("password", "open-sesame")
	h.put("settings", "host=web repository=s3:bucket paths=() exclude=() keep=(--keep-last=1) ssh_options=() read_back_percent=50\n")
	h.put("findmnt.--fstab", "exit 1")
	h.put("restic.cat", `printf '{"id":"%064d"}\n' 7`)
	h.answers("restic.backup", `{"snapshot_id":"5a7ed000"}`)
	h.answers("restic.snapshots", snapshots)
	return h
}

// install copies the scripts of a version of the role.
func (h backupHost) install(files string) {
	h.t.Helper()
	relocated := strings.NewReplacer("/etc/restic", h.dir, "/usr/local/lib/restic-backup", h.dir,
		"/etc/", h.dir+"/etc/", "/var/", h.dir+"/var/", "/run/", h.dir+"/")
	for name, text := range contents(files) {
		h.put(name, relocated.Replace(text))
	}
}

// put writes an executable file. $DIR stands for the directory.
func (h backupHost) put(name, text string) {
	h.t.Helper()
	path := filepath.Join(h.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		h.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "$DIR", h.dir)), 0o700); err != nil {
		h.t.Fatal(err)
	}
}

// read returns the text of a file, or "" if it is missing.
func (h backupHost) read(name string) string {
	h.t.Helper()
	text, err := os.ReadFile(filepath.Join(h.dir, name))
	if err != nil && !os.IsNotExist(err) {
		h.t.Fatal(err)
	}
	return string(text)
}

// answers makes a command of a stand-in print a text.
func (h backupHost) answers(command, text string) {
	h.t.Helper()
	h.put(command, "cat <<'END'\n"+text+"\nEND\n")
}

func (h backupHost) run(args ...string) (output string, err error) {
	cmd := exec.Command("bash", append([]string{filepath.Join(h.dir, "restic-backup")}, args...)...)
	cmd.Env = []string{"PATH=" + h.dir + ":" + os.Getenv("PATH")}
	raw, err := cmd.CombinedOutput()
	return string(raw), err
}

func (h backupHost) succeeds(args ...string) string {
	h.t.Helper()
	output, err := h.run(args...)
	if err != nil {
		h.t.Fatalf("%q: %v: %s", args, err, output)
	}
	return output
}

func (h backupHost) refuses(message string, args ...string) {
	h.t.Helper()
	output, err := h.run(args...)
	if err == nil || !strings.Contains(output, message) {
		h.t.Fatalf("%q should fail with %q: %v: %s", args, message, err, output)
	}
}

// calls returns the command lines that begin with some words, with $DIR for the directory.
func (h backupHost) calls(words string) string {
	var found strings.Builder
	for line := range strings.Lines(h.read("calls")) {
		if strings.HasPrefix(line, words+" ") {
			found.WriteString(strings.ReplaceAll(line, h.dir, "$DIR"))
		}
	}
	return found.String()
}

// hasCalled reports whether the script has run a command of restic.
func (h backupHost) hasCalled(command string) bool { return h.calls("restic "+command) != "" }

func (h backupHost) notice() string {
	return h.read("var/lib/job-notices/restic-backup.timer")
}

func TestABlankHostDoesNotBackUpOverItsPredecessor(t *testing.T) {
	for name, snapshots := range map[string]string{
		"made by the role": `[{"id":"1","tags":["gyrum","gyrum-0123456789abcdef0123456789abcdef"]}]`,
		"made by hand":     `[{"id":"1"}]`,
	} {
		t.Run(name, func(t *testing.T) {
			h := newBackupHost(t, snapshots)
			output, err := h.run("run")
			if err == nil || h.hasCalled("backup") || h.hasCalled("forget") {
				t.Fatalf("the backup was not refused: %v: %s", err, output)
			}
			if !strings.Contains(h.notice(), "restic-backup restore") {
				t.Errorf("the notice is %q", h.notice())
			}

			h.succeeds("resume")
			output = h.succeeds("run")
			if !h.hasCalled("backup") || !h.hasCalled("forget") || h.notice() != "" {
				t.Errorf("after resume, the notice is %q: %s", h.notice(), output)
			}
		})
	}
}

const oldTag = "gyrum-0123456789abcdef0123456789abcdef"

// oldSnapshots has one snapshot that another machine has made.
const oldSnapshots = `[{"id":"01d00000","paths":["$DIR/data"],"excludes":["cache"],"tags":["gyrum","` + oldTag + `"]}]`

func TestAHostWithSnapshotsOfItsOwnIsNotAdvisedToRestore(t *testing.T) {
	h := newBackupHost(t, "[]")
	h.succeeds("run")
	h.answers("restic.snapshots", oldSnapshots)
	h.refuses("a second machine", "run")
	if strings.Contains(h.notice(), "restore") || !strings.Contains(h.notice(), "restic-backup resume") {
		t.Errorf("the notice is %q", h.notice())
	}
}

func TestTheLostServersLastSnapshotStaysForAWhile(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.succeeds("resume")
	h.succeeds("run")
	const record = "var/lib/restic-backup/record"
	h.put(record, strings.ReplaceAll(h.read(record), "spare "+oldTag+" ", "spare "+oldTag+" 1 "))
	h.succeeds("run")
	forgets := strings.Split(h.calls("restic forget --host=web --tag=gyrum"), "\n")
	if !strings.Contains(forgets[0], "--keep-tag="+oldTag) || strings.Contains(forgets[1], "--keep-tag") {
		t.Errorf("before and after the time has passed: %q", forgets)
	}
}

func TestDamageFailsEachBackupUntilItIsRepaired(t *testing.T) {
	h := newBackupHost(t, "[]")
	h.put("restic.check", "exit 1")
	h.refuses("the repository is damaged", "run")
	if !h.hasCalled("backup") || h.hasCalled("forget") {
		t.Errorf("with damage, the calls are\n%s", h.calls("restic"))
	}
	h.put("restic.check", "")
	for range 3 {
		h.succeeds("run")
	}
	parts := strings.ReplaceAll(h.calls("restic check"), "restic check --quiet --with-cache --read-data-subset=", "")
	if parts != "1/2\n1/2\n2/2\n1/2\n" {
		t.Errorf("the parts are %q", parts)
	}
}

func TestInitGoesOnAfterAnyErrorInOpening(t *testing.T) {
	h := newBackupHost(t, "[]")
	h.refuses("is a repository already", "init")
	h.put("restic.cat", "echo 'Fatal: unheard of' >&2; exit 1")
	h.put("restic.init", "echo created")
	h.refuses("cannot be opened", "test")
	if output := h.succeeds("init"); output != "created\n" {
		t.Errorf("init printed %q", output)
	}
}

func TestAnOldResticDoesNotDropExcludedDumpsSilently(t *testing.T) {
	h := newBackupHost(t, "[]")
	h.withDatabases()
	h.put("dumps/20260101T000000Z.shop.gz", "")
	h.put("settings", h.read("settings")+"exclude=('*.gz')\n")
	h.answers("restic.version", "restic 0.14.0 compiled with go")
	h.succeeds("run")
	h.answers("restic.version", "restic 0.12.1 compiled with go")
	h.refuses("shop.gz is not backed up", "run")
}
