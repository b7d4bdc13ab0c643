//go:build linux

package starter

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// withContainerDumps installs the scripts of the role, and a Docker whose container has the
// database shop. It mounts the directory volume.
func (h backupHost) withContainerDumps() {
	h.t.Helper()
	relocated := strings.NewReplacer("/etc/", "$DIR/etc/", "/var/", "$DIR/var/", "/usr/local/sbin", "$DIR",
		"/usr/local/lib/container-dump", "$DIR", "! -user root -o -perm /022", "-false")
	library := contents("library/host-roles")
	h.put("container-dump", relocated.Replace(library["container_dumps/files/container-dump"]))
	h.put("postgresql-dump", relocated.Replace(library["postgresql/files/postgresql-backup"]))
	h.put("mariadb-dump", relocated.Replace(library["mariadb/files/mariadb-dump-all"]))

	h.put("etc/backup-dumps/container-db-backup.load", "")
	h.put("docker.ps", "echo 1d")
	h.put("docker.inspect", "echo $DIR/volume")
	h.put("docker.exec", "case $* in *datname* | *schema_name*) echo shop ;; esac")
}

func TestAContainersDataHasOnlyWhatIsDumped(t *testing.T) {
	for name, c := range map[string]struct{ server, data, files, want string }{
		"the mount":             {"postgresql", "volume", "postmaster.pid base/1", ""},
		"a level above":         {"postgresql", "volume", "18/docker/postmaster.pid 18/docker/base/1", ""},
		"uploads beside it":     {"postgresql", "volume", "db/postmaster.pid uploads/a", "own directory, /"},
		"only its directory":    {"postgresql", "volume/db", "db/postmaster.pid uploads/a", ""},
		"another mount":         {"postgresql", "volume", "uploads/a", "uploads/a, which is in no dump"},
		"no mount":              {"postgresql", "volume2", "postmaster.pid", "does not mount"},
		"MariaDB":               {"mariadb", "volume", "ibdata1 mysql/db.opt sys/db.opt shop/db.opt", ""},
		"an invisible database": {"mariadb", "volume", "ibdata1 shop/db.opt wiki/db.opt", "its login sees only 1"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newBackupHost(t, "[]")
			h.withContainerDumps()
			for _, file := range strings.Fields(c.files) {
				h.put("volume/"+file, "")
			}
			h.link("etc/backup-dumps/container-db-backup.data", c.data)

			dump := exec.Command("bash", filepath.Join(h.dir, "container-dump"), c.server, "db", "dump")
			dump.Dir = t.TempDir()
			dump.Env = []string{"PATH=" + h.dir + ":" + os.Getenv("PATH")}
			output, err := dump.CombinedOutput()
			if (err == nil) != (c.want == "") || !strings.Contains(string(output), c.want) {
				t.Errorf("want the failure %q: %v: %s", c.want, err, output)
			}
		})
	}
}
