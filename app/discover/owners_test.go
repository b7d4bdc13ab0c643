package discover

import (
	"errors"
	"os"
	"testing"
	"time"
)

// ownedByDeploy makes the directories with one name belong to the user deploy.
func ownedByDeploy(name string) {
	ownerOf = func(info os.FileInfo) (uid, gid uint32) {
		if info.IsDir() && info.Name() == name {
			return 1000, 0
		}
		return 0, 0
	}
}

func TestANamedDirectoryOfAPackageKeepsItsOwner(t *testing.T) {
	m := serverWithHistory(t, map[string]string{
		"/var/lib/dpkg/info/alpha.list": "/etc/alpha\n/var/lib/spooled\n",
		"/var/lib/spooled/job":          "",
		"/usr/local/bin/app":            "#!/bin/sh\ndate >/var/lib/spooled/job\n",
	})
	ownedByDeploy("spooled")

	app := roleNamed(t, adoptAll(t, m, Declared{}), "app")
	expectParts(t, string(app.YAML()), "{type: directory, path: /var/lib/spooled, owner: deploy}")
}

func TestRootsDirectoryInAUsersGetsThatUser(t *testing.T) {
	m := serverWithHistory(t, map[string]string{
		"/usr/local/bin/app":        "#!/bin/sh\n. /opt/board/conf/app.conf\nls /opt/board/empty\n",
		"/opt/board/conf/app.conf":  "a=1\n",
		"/opt/board/empty/data.bin": "",
	})
	ownedByDeploy("board")

	app := roleNamed(t, adoptAll(t, m, Declared{}), "app")
	expectParts(t, string(app.YAML()), "path: /opt/board/conf, owner: deploy}", "path: /opt/board/empty}")
	if len(app.Notes) != 1 {
		t.Errorf("the notes are %q", app.Notes)
	}
}

func TestPrivateDataFromTheTimeOfAnInstallationIsNotCovered(t *testing.T) {
	h := machine(t, map[string]string{
		"/var/lib/dpkg/info/tree.postinst": "touch /var/lib/alpha/index\n",

		"/var/lib/alpha/index":    "made by a script",
		"/var/lib/alpha/accounts": "written by the service",
		"/var/log/dpkg.log": "2020-01-01 10:00:00 configure tree:amd64 1 1\n" +
			"2020-01-01 10:00:09 status installed tree:amd64 1\n",
	})
	at := time.Date(2020, 1, 1, 10, 0, 5, 0, time.Local)
	err := errors.Join(
		os.Chmod(h.path("/var/lib/alpha/accounts"), 0o600),
		os.Chtimes(h.path("/var/lib/alpha/accounts"), at, at),
		os.Chtimes(h.path("/var/lib/alpha/index"), at, at),
	)
	if err != nil {
		t.Fatal(err)
	}

	s := adoptAll(t, readMachine(t, h), Declared{})
	if s.Covers("/var/lib/alpha/accounts") || !s.Covers("/var/lib/alpha/index") {
		t.Error("only the public file may count as a package's")
	}
}
