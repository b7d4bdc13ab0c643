package discover

import (
	"errors"
	"os"
	"testing"
	"time"
)

func TestAChangedDirectoryOfAScriptsLinksIsDeclaredWhole(t *testing.T) {
	installed := time.Date(2020, 1, 1, 10, 0, 5, 0, time.Local)
	for changed, isDeclared := range map[time.Time]bool{installed: false, installed.Add(time.Hour): true} {
		h := machine(t, map[string]string{
			"/var/lib/dpkg/info/tree.list":     "/etc/tree\n/etc/tree/enabled\n",
			"/var/lib/dpkg/info/tree.postinst": "link_all /etc/tree/enabled/cpu\n",
			"/etc/tree/available/cpu":          "",
			"/var/log/dpkg.log": "2020-01-01 10:00:00 configure tree:amd64 1 1\n" +
				"2020-01-01 10:00:09 status installed tree:amd64 1\n",
		})
		dir := h.path("/etc/tree/enabled")
		err := errors.Join(
			os.Mkdir(dir, 0o755),
			os.Symlink("../available/cpu", dir+"/cpu"),
			os.Chtimes(dir, changed, changed),
		)
		if err != nil {
			t.Fatal(err)
		}

		parts := []string{"!only_declared"}
		if isDeclared {
			parts = []string{"path: /etc/tree/enabled, only_declared: true}", "path: /etc/tree/enabled/cpu, target:"}
		}
		expectParts(t, string(roleNamed(t, adoptAll(t, readMachine(t, h), Declared{}), "tree").YAML()), parts...)
	}
}
