//go:build linux

package starter

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// resticStandIn records its arguments, and has a repository whose snapshots are in the file "snapshots".
const resticStandIn = `#!/bin/sh
echo "$*" >>"$0.calls"
case $1 in
cat) printf '{"id":"%064d"}\n' 7 ;;
snapshots) cat "${0%/*}/snapshots" ;;
esac
`

// backupHost is the script of the role restic, with all its files in dir.
type backupHost struct {
	t   *testing.T
	dir string
}

func newBackupHost(t *testing.T, snapshots string) backupHost {
	h := backupHost{t: t, dir: t.TempDir()}
	script, err := os.ReadFile("library/host-roles/restic/files/restic-backup")
	if err != nil {
		t.Fatal(err)
	}
	relocated := strings.NewReplacer("/etc/restic", h.dir, "/etc/", h.dir+"/etc/", "/var/", h.dir+"/var/", "/run/", h.dir+"/")
	put(t, h.dir, "script", relocated.Replace(string(script)))
	put(t, h.dir, "env", "")
	put(t, h.dir, "password", "open-sesame")
	put(t, h.dir, "settings", "host=web repository=s3:bucket paths=() exclude=() keep=(--keep-last=1) ssh_options=()\n")
	put(t, h.dir, "snapshots", snapshots)
	put(t, h.dir, "restic", resticStandIn)
	if err := os.Chmod(filepath.Join(h.dir, "restic"), 0o700); err != nil {
		t.Fatal(err)
	}
	return h
}

func (h backupHost) run(args ...string) (output string, err error) {
	cmd := exec.Command("bash", append([]string{filepath.Join(h.dir, "script")}, args...)...)
	cmd.Env = []string{"PATH=" + h.dir + ":" + os.Getenv("PATH")}
	raw, err := cmd.CombinedOutput()
	return string(raw), err
}

// hasCalled reports whether the script has run a command of restic.
func (h backupHost) hasCalled(command string) bool {
	return strings.Contains("\n"+contents(h.dir)["restic.calls"], "\n"+command+" ")
}

func (h backupHost) notice() string {
	return contents(h.dir)["var/lib/job-notices/restic-backup.timer"]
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

			if output, err := h.run("resume"); err != nil {
				t.Fatalf("resume: %v: %s", err, output)
			}
			output, err = h.run("run")
			if err != nil || !h.hasCalled("backup") || !h.hasCalled("forget") || h.notice() != "" {
				t.Errorf("after resume: %v, notice %q: %s", err, h.notice(), output)
			}
		})
	}
}
